using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Host.Components.Parts;

/// <summary>The records of one <c>dataLoader</c> file.</summary>
internal sealed record RecordFile(string Path, DatabaseName Database, TableName Table, JsonElement[] Records);

/// <summary>
/// Loads the records that a component brings. Only what differs from the files of the version before is written, so a load can be repeated, and records that
/// users have made, changed or deleted stay as they are.
/// </summary>
internal sealed class ComponentRecords(DataAccess data, IDatabaseDirectory databases)
{
    public static List<RecordFile> Read(ComponentManifest manifest) => [.. manifest.Files(ComponentManifest.Data).Select(file => Read(manifest, file.Path))];

    /// <summary>Creates the tables that no schema declares, with the key <c>id</c>. Returns the files whose tables are new.</summary>
    public async Task<List<RecordFile>> CreateTablesAsync(IEnumerable<RecordFile> files)
    {
        var created = new List<RecordFile>();
        foreach (var file in files)
        {
            var (database, _) = await databases.CreateAsync(file.Database).ConfigureAwait(false);
            if (database.Engine.Catalog.Find(file.Table) is not null) continue;
            var table = new TableSpec(file.Table, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]);
            if (await database.CommitAsync(new CommitRequest.Schema([new SchemaEdit.CreateTable(table)])).ConfigureAwait(false)
                is CommitResult.Rejected { Reason: not CommitRejection.TableExists } refusal) throw OperationError.Bad($"{file.Path}: {refusal.Message}");
            created.Add(file);
        }
        return created;
    }

    /// <summary>Writes one transaction for each database and kind of table, after all records were checked.</summary>
    public async Task LoadAsync(IEnumerable<RecordFile> files, IReadOnlyList<RecordFile> before, List<string> warnings, CancellationToken cancellation)
    {
        using var session = data.Open(new Caller(null, SuperUser: true));
        using var agreed = session.Beside();
        var seen = new HashSet<(DatabaseName, TableName, string)>();
        foreach (var file in files)
        {
            try
            {
                var loaded = before.Where(old => old.Database == file.Database && old.Table == file.Table).SelectMany(old => old.Records);
                var standsApart = databases.Find(file.Database)?.Engine.Catalog.Find(file.Table)?.Allows(TableFeature.MixedTransaction) == false;
                await AddAsync(standsApart ? agreed : session, file, loaded, seen, warnings, cancellation).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is OperationError or KeyFormatException)
            {
                throw OperationError.Bad($"{file.Path}: {failure.Message}");
            }
        }
        try
        {
            // The application has these records in its files, and the first node of a cluster must load them too.
            await agreed.CommitAsync(ConfirmationWish.Unconfirmed, cancellation).ConfigureAwait(false);
        }
        catch
        {
            session.Discard();
            throw;
        }
        await session.CommitAsync(ConfirmationWish.Unconfirmed, cancellation).ConfigureAwait(false);
    }

    private static RecordFile Read(ComponentManifest manifest, string path)
    {
        var file = ComponentDocument.Read(manifest.Folder, path, manifest.Warnings);
        if (file.Member("records") is not { ValueKind: JsonValueKind.Array } records || records.EnumerateArray().Any(record => record.ValueKind != JsonValueKind.Object))
            throw OperationError.Bad($"{path}: needs 'table', and 'records' with a list of objects");
        var check = new FieldCheck(OperationFields.ParseObject(JsonSerializer.SerializeToUtf8Bytes(file)));
        var (database, table) = (new DatabaseName(check.Database()), new TableName(check.RequiredName("table")));
        if (database.IsSystem) check.Problem("the database 'system' takes no records");
        try
        {
            check.Throw();
        }
        catch (OperationError error)
        {
            throw OperationError.Bad($"{path}: {error.Message}");
        }
        return new RecordFile(path, database, table, [.. records.EnumerateArray()]);
    }

    /// <summary>Tells the records of two versions apart, however a file spells their keys or orders their attributes.</summary>
    private static string NameOf(JsonElement record, TableDefinition table) => record.Member(table.PrimaryKey) switch
    {
        _ when !HasValue(record, table.PrimaryKey) =>
            JsonSerializer.Serialize(record.EnumerateObject().OrderBy(member => member.Name, StringComparer.Ordinal).Select(member => new { member.Name, member.Value })),
        { ValueKind: JsonValueKind.String } id when table.KeyType is not (null or "Any") => id.ToString(),
        var id => JsonSerializer.Serialize(id),
    };

    private static JsonElement JsonOf(VisibleRecord record)
    {
        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text)) JsonRecordWriter.Write(record.Record, json);
        return JsonElement.Parse(text.ToArray());
    }

    private static bool HasValue(JsonElement record, string name) => record.Member(name).ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null);

    private static bool Has(JsonElement record, string name, JsonElement value) =>
        record.TryGetProperty(name, out var own) && (JsonElement.DeepEquals(value, own) || value.ToString() == own.ToString());

    /// <param name="seen">The keys of the files so far.</param>
    private async Task AddAsync(
        DataSession session, RecordFile file, IEnumerable<JsonElement> loaded, HashSet<(DatabaseName, TableName, string)> seen, List<string> warnings,
        CancellationToken cancellation)
    {
        var table = session.Table(file.Database, file.Table, Grants.Insert);
        var definition = table.Definition;
        var before = loaded.DistinctBy(record => NameOf(record, definition)).ToDictionary(record => NameOf(record, definition));
        var (repeated, replaced) = (new List<string>(), new List<string>());
        foreach (var record in file.Records)
        {
            var (name, hasKey) = (NameOf(record, definition), HasValue(record, definition.PrimaryKey));
            if (hasKey && !seen.Add((file.Database, file.Table, name))) repeated.Add(name);
            else if (!before.TryGetValue(name, out var old)) Write(WriteMode.Insert);
            else if (hasKey && !JsonElement.DeepEquals(old, record) && await UntouchedAsync(session, table, old, cancellation).ConfigureAwait(false) is { } stored)
            {
                Write(WriteMode.Update);
                replaced.AddRange(
                    from attribute in record.EnumerateObject()
                    where !old.TryGetProperty(attribute.Name, out _) && HasValue(stored, attribute.Name) && !Has(stored, attribute.Name, attribute.Value)
                    select $"'{attribute.Name}' of {name}");
            }

            void Write(WriteMode mode) => session.Write(table, mode, JsonSerializer.SerializeToUtf8Bytes<JsonElement[]>([record]));
        }
        if (repeated is [var key, ..]) warnings.Add($"{file.Path}: {repeated.Count} records repeat an earlier key and are left out, the first {key}");
        if (replaced is [var first, ..]) warnings.Add($"{file.Path}: {replaced.Count} values that are new in the file replace stored ones, the first {first}");
    }

    /// <summary>The stored record, if it has what the version before has loaded.</summary>
    private async Task<JsonElement?> UntouchedAsync(DataSession session, TableAccess table, JsonElement loaded, CancellationToken cancellation)
    {
        var key = KeyName.Of(loaded.GetProperty(table.Definition.PrimaryKey), table.Definition.KeyCastType);
        if (await session.FindAsync(table, key, cancellation).ConfigureAwait(false) is not { } found) return null;
        var stored = JsonOf(found);
        var differing = loaded.EnumerateObject().DistinctBy(attribute => attribute.Name).Where(attribute => !Has(stored, attribute.Name, attribute.Value)
            && table.Definition.Find(attribute.Name)?.IsWriteTime != true)
            .ToDictionary(attribute => attribute.Name, attribute => attribute.Value);
        if (differing.Count == 0) return stored;

        // A declared type may have changed the form of a value.
        var typed = JsonOf(UnstoredRecord.Of(data, table, key, JsonSerializer.SerializeToUtf8Bytes(differing)));
        return differing.Keys.All(name => typed.TryGetProperty(name, out var value) && Has(stored, name, value)) ? stored : null;
    }
}
