using System.Globalization;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Permissions;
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
    public static List<RecordFile> Read(ComponentManifest manifest) => [.. manifest.Files(ComponentManifest.Data).Select(file => Read(manifest.Folder, file.Path))];

    /// <summary>Creates the tables that no schema declares, with the key <c>id</c>.</summary>
    public async Task CreateTablesAsync(IEnumerable<RecordFile> files)
    {
        foreach (var file in files)
        {
            var (database, _) = await databases.CreateAsync(file.Database).ConfigureAwait(false);
            if (database.Engine.Catalog.Find(file.Table) is not null) continue;
            var table = new TableSpec(file.Table, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]);
            if (await database.CommitAsync(new CommitRequest.Schema([new SchemaEdit.CreateTable(table)])).ConfigureAwait(false)
                is CommitResult.Rejected { Reason: not CommitRejection.TableExists } refusal) throw OperationError.Bad($"{file.Path}: {refusal.Message}");
        }
    }

    /// <summary>Writes one transaction for each database and kind of table, after all records were checked.</summary>
    public async Task LoadAsync(IEnumerable<RecordFile> files, IReadOnlyList<RecordFile> before, CancellationToken cancellation)
    {
        using var session = data.Open(new Caller(null, SuperUser: true));
        using var agreed = session.Beside();
        foreach (var file in files)
        {
            try
            {
                var loaded = before.Where(old => old.Database == file.Database && old.Table == file.Table).SelectMany(old => old.Records);
                var standsApart = databases.Find(file.Database)?.Engine.Catalog.Find(file.Table)?.Allows(TableFeature.MixedTransaction) == false;
                await AddAsync(standsApart ? agreed : session, file, loaded, cancellation).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is OperationError or KeyFormatException)
            {
                throw OperationError.Bad($"{file.Path}: {failure.Message}");
            }
        }
        try
        {
            await agreed.CommitAsync(default, cancellation).ConfigureAwait(false);
        }
        catch
        {
            session.Discard();
            throw;
        }
        await session.CommitAsync(default, cancellation).ConfigureAwait(false);
    }

    private static RecordFile Read(string folder, string path)
    {
        var file = ComponentDocument.Read(folder, path);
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

    private static async Task AddAsync(DataSession session, RecordFile file, IEnumerable<JsonElement> loaded, CancellationToken cancellation)
    {
        var table = session.Table(file.Database, file.Table, Grants.Insert);
        var key = table.Definition.PrimaryKey;
        var before = loaded.DistinctBy(NameOf).ToDictionary(NameOf);
        foreach (var record in file.Records)
        {
            var isNew = !before.TryGetValue(NameOf(record), out var old);
            if (isNew || (!JsonElement.DeepEquals(old, record) && await IsUntouchedAsync(session, table, old, cancellation).ConfigureAwait(false)))
                session.Write(table, isNew ? WriteMode.Insert : WriteMode.Update, JsonSerializer.SerializeToUtf8Bytes<JsonElement[]>([record]));
        }

        string NameOf(JsonElement record) => JsonSerializer.Serialize(record.TryGetProperty(key, out var id) ? id : record);
    }

    private static async Task<bool> IsUntouchedAsync(DataSession session, TableAccess table, JsonElement loaded, CancellationToken cancellation)
    {
        var key = KeyName.Of(loaded.GetProperty(table.Definition.PrimaryKey), table.Definition.KeyType);
        if (await session.FindAsync(table, key, cancellation).ConfigureAwait(false) is not { } found) return false;
        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text)) JsonRecordWriter.Write(found.Record, json);
        var stored = JsonElement.Parse(text.ToArray());
        return loaded.EnumerateObject().All(attribute => stored.TryGetProperty(attribute.Name, out var value) && IsSame(attribute.Value, value));
    }

    /// <summary>A declared type may have turned a number into a text, or a text into a date.</summary>
    private static bool IsSame(JsonElement written, JsonElement stored) =>
        JsonElement.DeepEquals(written, stored) || written.ToString() == stored.ToString() || (DateOf(written) is { } date && date == DateOf(stored));

    private static DateTimeOffset? DateOf(JsonElement value) =>
        DateTimeOffset.TryParse(value.Text(), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var date) ? date : null;
}
