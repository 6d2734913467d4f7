using System.Globalization;
using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Vectors;

namespace Harper.Actors.Operations.Schema;

/// <summary>Describes tables as the original does, and adds <c>primary_key</c> with the value of <c>hash_attribute</c>.</summary>
internal static class TableDescription
{
    /// <summary>How far back the log is read for the last change of a table without an index on its updated time.</summary>
    private const int LogLookBackBytes = 1 << 20;

    public static void WriteAll(Utf8JsonWriter json, IDatabaseHandle database, RolePermission sight, RecordCounts counts, bool computed)
    {
        using var view = database.OpenView();
        json.WriteStartObject();
        foreach (var table in view.Catalog.Tables.Values.Where(table => sight.Sees(database.Name, table.Name)).OrderBy(table => table.Id))
        {
            json.WritePropertyName(table.Name.Value);
            Write(json, database, view, table, sight, counts, computed);
        }
        json.WriteEndObject();
    }

    public static void WriteOne(Utf8JsonWriter json, IDatabaseHandle database, TableName name, RolePermission sight, RecordCounts counts, bool computed)
    {
        using var view = database.OpenView();
        var table = view.Catalog.Find(name) ?? throw OperationError.NotFound($"Table '{database.Name}.{name}' does not exist");
        Write(json, database, view, table, sight, counts, computed);
    }

    private static void Write(
        Utf8JsonWriter json, IDatabaseHandle database, IReadView view, TableDefinition table, RolePermission sight, RecordCounts counts, bool computed)
    {
        var (statistics, hidesRows) = (database.Engine.Statistics, counts.HidesRows(view));
        json.WriteStartObject();
        json.WriteString("schema", database.Name.Value);
        json.WriteString("name", table.Name.Value);
        json.WriteString("hash_attribute", table.PrimaryKey);
        json.WriteString("primary_key", table.PrimaryKey);
        json.WriteBoolean("audit", table.Audit);
        json.WriteBoolean("schema_defined", table.SchemaDefined);
        json.WriteStartArray("attributes");
        // A role that may read the whole table sees its attributes here; the original shows it none (D38).
        var permission = sight.On(database.Name, table.Name);
        foreach (var attribute in table.WithAllIndexes.Attributes)
            if (permission.Knows(attribute.Name, attribute.IsPrimaryKey)) WriteAttribute(json, table, attribute);
        foreach (var attribute in computed ? table.Derived.Items : [])
            if (attribute.Relationship is null && permission.Knows(attribute.Name, false)) WriteComputed(json, attribute);
        json.WriteEndArray();
        var indexes = table.WithAllIndexes.Indexes.Where(index => !index.IsInternal)
            .Where(index => index.Attributes.All(name => permission.Knows(name, name == table.PrimaryKey))).ToList();
        WriteIndexes(json, [.. indexes.Where(index => !index.IsOfWords)]);
        WriteWordIndexes(json, table, indexes.FindAll(index => index.IsOfWords));
        if (sight.SuperUser) WriteBuilds(json, table, statistics.Rows.GetValueOrDefault(table.Name));
        json.WriteNumber("db_size", hidesRows ? 0 : statistics.Bytes);
        if (table.Replicate is { } replicate) json.WriteBoolean("replicate", replicate);
        if (table.ExpirationSeconds is { } expiration) json.WriteString("expiration", expiration.ToString(CultureInfo.InvariantCulture) + "s");
        if (table.Residency is { } residency && sight.SuperUser)
        {
            json.WritePropertyName("residency");
            json.WriteRawValue(residency.Rule.Json);
        }
        if (sight.SuperUser && RuleBinding.FileRuleOf(table) is { } rule)
        {
            json.WritePropertyName(TableRule.Field);
            rule.Json.WriteTo(json);
        }
        if (table.IsAgreed) json.WriteString(Consistency.Field, Consistency.Cluster);
        if (ReadLeaseOption.TablesOf(database.Engine.Catalog).Contains(table.Name)) json.WriteBoolean(ReadLeaseOption.Field, true);
        if (table.Declaration is not null) json.WriteBoolean("defined_by_sql", true);
        if (table.Sealed) json.WriteBoolean("sealed", true);
        if (table.Replicate is null)
        {
            json.WriteStartArray("sources");
            json.WriteEndArray();
        }
        var count = counts.Of(view, table);
        json.WriteNumber("record_count", count);
        if (!database.Replica().Allows(Core.Positions.ReplicaUse.Read, table)) json.WriteBoolean("incomplete", true);
        json.WriteNumber("table_size", hidesRows ? 0 : TableBytes(statistics, table.Name));
        json.WriteNumber("db_audit_size", hidesRows ? 0 : statistics.LogBytes);
        if (count > 0 && counts.LastUpdated(view, table, () => LastUpdated(database, view, table)) is { } updated)
            json.WriteNumber("last_updated_record", updated);
        json.WriteEndObject();
    }

    /// <summary>Writes only the properties that are set, like the original.</summary>
    private static void WriteAttribute(Utf8JsonWriter json, TableDefinition table, AttributeDefinition attribute)
    {
        json.WriteStartObject();
        json.WriteString("attribute", attribute.Name);
        if (attribute.Type is { } type) json.WriteString("type", type);
        if (attribute.Unchecked.Name() is { } expected) json.WriteString(UncheckedTypes.Field, expected);
        if (attribute.Column is { } column) json.WriteString("column_type", column.ToString());
        if (attribute.Elements is { } elements) json.WriteString("elements", elements);
        if (attribute.IsPrimaryKey) json.WriteBoolean("is_primary_key", true);
        else VectorDeclarations.Describe(table, attribute, json);
        if (!attribute.Nullable && !attribute.IsPrimaryKey) json.WriteBoolean("nullable", false);
        if (attribute.IsUnique) json.WriteBoolean("unique", true);
        WriteDefault(json, table, attribute.Name);
        // The time attributes of dynamic tables are known by their names. The original marks only declared ones.
        if (attribute.Assigned == AssignedTime.Updated && attribute.Name != CreateTableArguments.UpdatedTime) json.WriteBoolean("assigned_updated_time", true);
        if (attribute.Assigned == AssignedTime.Created && attribute.Name != CreateTableArguments.CreatedTime) json.WriteBoolean("assigned_created_time", true);
        if (attribute.Assigned == AssignedTime.ExpiresAt) json.WriteBoolean("expires_at", true);
        json.WriteEndObject();
    }

    private static void WriteDefault(Utf8JsonWriter json, TableDefinition table, string attribute)
    {
        if (table.Declaration?.Find(attribute) is { HasDefault: true } column)
            json.WriteString("default_expression", column.Default ?? $"nextval('{column.Sequence}')");
        if (!AttributeDefaults.In(table.NestedTypes).TryGetValue(attribute, out var value)) return;
        json.WritePropertyName(AttributeDefaults.Field);
        value.WriteTo(json);
    }

    private static void WriteIndexes(Utf8JsonWriter json, DeclaredIndex[] indexes)
    {
        if (indexes.Length == 0) return;
        json.WriteStartArray("indexes");
        foreach (var index in indexes)
        {
            json.WriteStartObject();
            json.WriteStartArray("attributes");
            foreach (var name in index.Attributes) json.WriteStringValue(name);
            json.WriteEndArray();
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    private static void WriteBuilds(Utf8JsonWriter json, TableDefinition table, long rows)
    {
        if (table.Builds.IsEmpty) return;
        json.WriteStartArray("index_builds");
        foreach (var build in table.Builds)
        {
            // The nulls of a column are indexed along with its values.
            if (table.Builds.Length > 1 && build.IndexIn(table) is { } index && TypedIndex.HoldsNulls(index)) continue;
            json.WriteStartObject();
            json.WriteString("index", build.IndexIn(table)?.Name);
            json.WriteNumber("records_done", Math.Min(build.RowsDone, rows));
            json.WriteNumber("records_total", rows);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    /// <summary>Writes an index once for each FullText field that it serves. One that an operation has made has no name.</summary>
    private static void WriteWordIndexes(Utf8JsonWriter json, TableDefinition table, List<DeclaredIndex> indexes)
    {
        if (indexes.Count == 0) return;
        var described =
            from index in indexes
            from field in FullTextFields.Of(table).Where(field => field.Sources.SequenceEqual(index.Attributes)).DefaultIfEmpty()
            select (field?.Name, index.Attributes, table.Indexes.Contains(index));
        json.WriteStartArray("full_text_indexes");
        foreach (var (name, attributes, isReady) in described)
        {
            json.WriteStartObject();
            if (name is not null) json.WriteString("name", name);
            json.WritePropertyName("fields");
            JsonSerializer.Serialize(json, attributes.Select(attribute => new { name = attribute }));
            json.WritePropertyName("query_modes");
            json.WriteRawValue("""["any","all","prefix"]""");
            json.WritePropertyName("readiness");
            json.WriteRawValue(isReady ? """{"state":"ready"}""" : """{"state":"building"}""");
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    private static void WriteComputed(Utf8JsonWriter json, DerivedAttribute attribute)
    {
        json.WriteStartObject();
        json.WriteString("attribute", attribute.Name);
        json.WriteString("type", attribute.IsList ? AttributeTypes.Array : attribute.Type);
        if (attribute.IsList) json.WriteString("elements", attribute.Type);
        json.WriteBoolean("computed", true);
        json.WriteEndObject();
    }

    /// <summary>The table's share of the bytes of all rows, by its number of rows: the store knows sizes only per family.</summary>
    internal static long TableBytes(EngineStatistics statistics, TableName table)
    {
        var all = statistics.Rows.Values.Sum();
        return all == 0 ? 0 : (long)((double)statistics.RowBytes * statistics.Rows.GetValueOrDefault(table) / all);
    }

    /// <summary>Reads the index on the updated time if there is one, else the end of the log; null: the last change is further back.</summary>
    private static double? LastUpdated(IDatabaseHandle database, IReadView view, TableDefinition table)
    {
        if (table.Attributes.FirstOrDefault(attribute => attribute is { Assigned: AssignedTime.Updated, Indexed: true }) is { } updated)
        {
            using var cursor = view.ScanIndex(table, updated, default, descending: true);
            if (cursor.MoveNext()) return cursor.Current.Version;
        }
        return LoggedChanges.Of(database.Engine, LogLookBackBytes).Versions.TryGetValue(table.Name, out var last) ? last : null;
    }
}
