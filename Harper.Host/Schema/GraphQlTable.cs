using System.Collections.Immutable;
using GraphQLParser.AST;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Vectors;

namespace Harper.Host.Schema;

/// <summary>Reads a type marked <c>@table</c> as the table that it declares.</summary>
internal static class GraphQlTable
{
    private const int MaxName = 250;

    /// <summary>The table; null if the type cannot be one, and then the problems say why.</summary>
    public static DeclaredTable? Read(GraphQLObjectTypeDefinition type, GraphQLDirective directive, GraphQLDocument document, List<string> problems)
    {
        var typeName = type.Name.StringValue;
        var (database, name) = PlaceOf(type, directive);
        if (!IsName(name) || !IsName(database))
        {
            problems.Add($"type {typeName}: '{database}.{name}' cannot be the name of a table: 1 to {MaxName} characters without slash or backtick");
            return null;
        }
        var attributes = new List<AttributeDefinition>();
        var isCluster = Consistency.IsCluster(ConsistencyOf(directive));
        var mayBeUnique = isCluster != false;
        foreach (var field in type.Fields?.Items ?? [])
        {
            var isUnique = GraphQlDirectives.Has(field, "unique");
            if (Attribute(field, isUnique && mayBeUnique) is not { } attribute) continue;
            attributes.Add(attribute);
            if (isUnique && !mayBeUnique)
                problems.Add($"type {typeName}: @unique has no effect on {attribute.Name}, because the table lacks consistency: \"{Consistency.Cluster}\"");
        }
        var derived = GraphQlDerived.Read(type, database, attributes, document, problems);
        var key = attributes.Find(attribute => attribute.IsPrimaryKey) ?? attributes.Find(attribute => attribute.Name == "id");
        var hasAddedKey = key is null;
        if (key is null)
        {
            var isFree = derived.Find("id") is null;
            problems.Add($"type {typeName}: no field is marked @primaryKey, " + (isFree ? "so the table gets the key 'id'" : "and 'id' is not stored"));
            if (!isFree) return null;
            attributes.Insert(0, key = new AttributeDefinition(0, "id", "ID"));
        }
        if (!GraphQlNested.TryRead(type, document, out var nested))
        {
            problems.Add($"type {typeName}: the types below its fields have more than {GraphQlNested.MaxLength} characters together: declare some fields as Any");
            return null;
        }
        // A slip must not make an ordinary table of one that was meant to be agreed.
        if (isCluster is not { } isAgreed)
        {
            problems.Add($"type {typeName} makes no table: {Consistency.Choice}");
            return null;
        }
        nested = ReadLeaseOption.AddTo(nested, GraphQlDirectives.Flag(directive, ReadLeaseOption.Argument));
        var stored = WithKey(attributes, key.Name).Select(attribute => GraphQlDecimals.Resolved(attribute, type, document, problems));
        var spec = new TableSpec(new TableName(name), key.Name, [.. stored])
        {
            SchemaDefined = true,
            Sealed = GraphQlDirectives.Has(type, "sealed"),
            Exported = GraphQlDirectives.Find(type, "export") is { } export && GraphQlDirectives.Flag(export, "rest") != false,
            HasNoTopics = GraphQlDirectives.Find(type, "export") is { } limited && GraphQlDirectives.Flag(limited, "mqtt") == false,
            ExportPath = ExportPath(type, name, problems),
            Derived = derived,
            NestedTypes = FormerNames.AddTo(VectorDeclarations.AddTo(nested, VectorsOf(type)), RenamesOf(type, problems)),
            Residency = GraphQlResidency.Read(type, directive, attributes, problems),
            IsAgreed = isAgreed,
            Replicate = GraphQlDirectives.Flag(directive, "replicate")
                ?? (GraphQlDirectives.Find(type, "replicate") is { } own ? GraphQlDirectives.Flag(own, "if") ?? true : null),
            Audit = GraphQlDirectives.Flag(directive, "audit") ?? true,
            ExpirationSeconds = GraphQlDirectives.Number(directive, "expiration"),
            EvictionSeconds = GraphQlDirectives.Number(directive, "eviction"),
            ScanIntervalSeconds = GraphQlDirectives.Number(directive, "scanInterval"),
        };
        spec = GraphQlDefaults.AddTo(spec, type, problems);
        return new DeclaredTable(new DatabaseName(database), GraphQlIndexes.AddTo(spec, type, problems)) { HasAddedKey = hasAddedKey };
    }

    /// <summary>Database and table of a type marked <c>@table</c>.</summary>
    public static (string Database, string Table) PlaceOf(GraphQLObjectTypeDefinition type, GraphQLDirective table) => (
        GraphQlDirectives.Text(table, "database") ?? GraphQlDirectives.Text(table, "schema") ?? "data",
        GraphQlDirectives.Text(table, "table") ?? type.Name.StringValue);

    private static string? ConsistencyOf(GraphQLDirective table) =>
        table.Arguments?.Any(argument => argument.Name.StringValue == Consistency.Field) == true
            ? GraphQlDirectives.Text(table, Consistency.Field)
            : Consistency.Eventual;

    /// <summary>The path of an exported table; null if it has none or if the path is the table's name.</summary>
    private static string? ExportPath(GraphQLObjectTypeDefinition type, string table, List<string> problems)
    {
        if (GraphQlDirectives.Find(type, "export") is not { } export) return null;
        var path = (GraphQlDirectives.Text(export, "name") ?? type.Name.StringValue).Trim('/');
        if (path.Length <= MaxName && !path.Contains("//", StringComparison.Ordinal)) return path == table ? null : path;
        problems.Add($"type {type.Name.StringValue}: '{path}' cannot be the path of an export; the table is served as '{table}'");
        return null;
    }

    private static ImmutableArray<AttributeDefinition> WithKey(List<AttributeDefinition> attributes, string key) =>
        [.. attributes.Select(attribute => attribute.Name == key
            ? attribute with { IsPrimaryKey = true, Indexed = false, Nullable = false, IsUnique = false }
            : attribute with { IsPrimaryKey = false })];

    private static ImmutableDictionary<string, string?> RenamesOf(GraphQLObjectTypeDefinition type, List<string> problems)
    {
        var former = FormerNames.None;
        foreach (var field in type.Fields?.Items ?? [])
        {
            if (GraphQlDirectives.Find(field, "renamed") is not { } renamed) continue;
            var name = field.Name.StringValue;
            if (GraphQlDirectives.Text(renamed, "from") is { Length: > 0 } old && old != name && !former.ContainsKey(old) && !GraphQlDerived.Is(field))
                former = former.Add(old, name);
            else problems.Add($"type {type.Name.StringValue}: @renamed has no effect on {name}: 'from' must be a former name of this stored field alone");
        }

        return former;
    }

    /// <summary>The attribute that a field declares; null if records do not store the field.</summary>
    private static AttributeDefinition? Attribute(GraphQLFieldDefinition field, bool isUnique = false)
    {
        var name = field.Name.StringValue;
        if (GraphQlDerived.Is(field)) return null;
        var (typeName, elements, nullable) = TypeOf(field.Type);
        var assigned = GraphQlDirectives.Has(field, "createdTime") ? AssignedTime.Created
            : GraphQlDirectives.Has(field, "updatedTime") ? AssignedTime.Updated
            : GraphQlDirectives.Has(field, "expiresAt") ? AssignedTime.ExpiresAt
            : AssignedTime.None;
        var attribute = new AttributeDefinition(
            0, name, typeName, isUnique || GraphQlDirectives.Has(field, "indexed"), GraphQlDirectives.Has(field, "primaryKey"), nullable, assigned, elements)
        { IsUnique = isUnique };
        return IndexType(field) is { } type && !VectorDeclarations.IsOrdinary(attribute, type, DistanceOf(field))
            ? attribute with { Indexed = false } : attribute;
    }

    /// <summary>The measure of the field's index of vectors; null: it has none.</summary>
    /// <param name="problem">Not empty: what the field gets in place of the index that it asks for, and why.</param>
    public static VectorMeasure? MeasureOf(GraphQLFieldDefinition field, out string problem)
    {
        problem = "";
        if (IndexType(field) is not { } type) return null;
        if (Attribute(field) is not { } attribute)
        {
            problem = $"gets no index: an index of type {type} needs a stored field";
            return null;
        }

        var measure = VectorDeclarations.Read(attribute, type, DistanceOf(field), out var why);
        if (measure is null) problem = $"gets {(attribute.Indexed ? "an ordinary" : "no")} index: {why}";
        return measure;
    }

    private static Dictionary<string, VectorMeasure> VectorsOf(GraphQLObjectTypeDefinition type)
    {
        var vectors = new Dictionary<string, VectorMeasure>(StringComparer.Ordinal);
        foreach (var field in type.Fields?.Items ?? [])
            if (MeasureOf(field, out _) is { } measure) vectors[field.Name.StringValue] = measure;
        return vectors;
    }

    /// <summary>The special kind of index that a field asks for, such as HNSW; null: none.</summary>
    private static string? IndexType(GraphQLFieldDefinition field) =>
        GraphQlDirectives.Find(field, "indexed") is { } indexed ? GraphQlDirectives.Text(indexed, "type") : null;

    private static string? DistanceOf(GraphQLFieldDefinition field) => GraphQlDirectives.Text(GraphQlDirectives.Find(field, "indexed")!, "distance");

    public static (string Type, string? Elements, bool Nullable) TypeOf(GraphQLType type) => type switch
    {
        GraphQLNonNullType required => TypeOf(required.Type) with { Nullable = false },
        GraphQLListType list => (AttributeTypes.Array, TypeOf(list.Type).Type, true),
        GraphQLNamedType named => (named.Name.StringValue, null, true),
        _ => ("Any", null, true),
    };

    private static bool IsName(string name) =>
        name.Length is > 0 and <= MaxName && !name.AsSpan().ContainsAny('/', '`') && name is not ("." or "..");
}
