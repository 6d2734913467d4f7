using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Resources;
using Harper.Core.Callers;
using Harper.Core.Devices;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Devices;

/// <summary>Turns the changes of a device into the writes that REST would make of them, for one session.</summary>
/// <param name="mostFileBytes">The value of <c>http.maxFileSize</c>.</param>
internal sealed class DeviceWrites(DataSession session, ResourceDirectory resources, long mostFileBytes)
{
    private readonly Dictionary<(string, Grants), TableAccess> _opened = [];
    private readonly List<(SentFiles Files, TableAccess Table)> _files = [];

    /// <summary>Gives a file its type as an upload does, from the one that was sent and from its name.</summary>
    public required Func<string?, string, UploadedType> TypeOf { get; init; }

    /// <summary>Says what a device must know of a table to queue its writes and to show them, or why the caller has no such table.</summary>
    /// <param name="doubt">Why this node cannot say that there is no such table; null: it can.</param>
    public void Describe(string path, NodeName self, OperationError? doubt, Utf8JsonWriter json)
    {
        json.WriteStartObject(path);
        try
        {
            if (doubt is not null) throw doubt;
            var (database, name) = TableAt(path);
            var needed = session.Caller.On(database, name).Granted;
            Describe(path, session.Table(database, name, needed == Grants.None ? Grants.Read : needed), self, json);
        }
        catch (OperationError error) when (error.Status < 500 || error == doubt)
        {
            json.WriteNumber("status", error.Status);
            json.WriteString("refusal", error.Message);
        }

        json.WriteEndObject();
    }

    /// <param name="deleteNeedsRecord">The record of a delete may be on its way to this node, so its absence proves nothing.</param>
    /// <exception cref="OperationError">The change is refused.</exception>
    public void Add(DeviceChange change, DatabaseName database, bool deleteNeedsRecord)
    {
        var table = Open(change.Table, change.Mode switch { WriteMode.Insert => Grants.Insert, WriteMode.Delete => Grants.Delete, _ => Grants.Update });
        if (table.DatabaseName != database) throw OperationError.Bad($"/{change.Table} lies in another database than the rest of its transaction");
        change = QueuedValues.Renamed(change, table.Definition);
        var needsRecord = change.Mode switch
        {
            WriteMode.Update => true,
            WriteMode.Put => change.Seen.ValueKind == JsonValueKind.Object,
            WriteMode.Delete => deleteNeedsRecord,
            _ => false,
        };
        var key = KeyOf(change.Key, table);
        var condition = (change.Mode == WriteMode.Insert ? WriteCondition.Freed : new WriteCondition()) with
        {
            Device = QueuedValues.SightOf(change, table.Definition, needsRecord),
            Seen = table.Readable,
            MayCreate = change.Mode != WriteMode.Put || table.Permission.Granted.HasFlag(Grants.Insert),
        };
        if (change.Mode == WriteMode.Delete) session.Delete(table, key, condition);
        else session.Write(table, change.Mode, key, RecordOf(change, key, table), condition);
    }

    /// <inheritdoc cref="SentFiles.StoreAsync"/>
    public async Task StoreFilesAsync(CancellationToken cancellation)
    {
        foreach (var (files, table) in _files) await files.StoreAsync(table.Database, cancellation).ConfigureAwait(false);
    }

    private static OperationError OwnCode(string path) => new(405, Exclusions.WordsOf(TableFeature.QueuedWriteToClass, path));

    private static KeyName KeyOf(JsonElement key, TableAccess table)
    {
        try
        {
            return KeyName.Of(key, table.Definition.KeyType);
        }
        catch (KeyFormatException error)
        {
            throw OperationError.Bad(error.Message);
        }
    }

    private void Describe(string path, TableAccess table, NodeName self, Utf8JsonWriter json)
    {
        var definition = table.Definition;
        json.WriteString("database", table.DatabaseName.Value);
        json.WriteString("node", HolderStart.HolderOf(self, table.Database));
        json.WriteString("key", definition.PrimaryKey);
        json.WriteString("keyType", definition.KeyType);
        if (RefusalOf(path, definition) is { } refusal)
        {
            json.WriteNumber("status", refusal.Status);
            json.WriteString("refusal", refusal.Message);
        }

        json.WriteStartObject("times");
        foreach (var time in definition.Attributes.Where(attribute => attribute.IsWriteTime && table.MayRead(attribute.Name)))
            json.WriteString(time.Name, $"{time.Assigned} {time.Type}");
        json.WriteEndObject();

        json.WriteStartObject("filled");
        var (defaults, filled) = (TableEncoder.Of(definition).Defaults, new HashSet<string>());
        foreach (var attribute in definition.Attributes) Fill(attribute.Name, defaults is null ? default : defaults.Find(attribute.Name));
        foreach (var (name, value) in session.Caller.Rules?.On(table.Database.Engine.Catalog, definition)?.Fills ?? []) Fill(name, value);
        json.WriteEndObject();

        json.WriteStartArray("derived");
        foreach (var derived in definition.Derived.Items.Where(derived => table.MayRead(derived.Name))) json.WriteStringValue(derived.Name);
        json.WriteEndArray();

        json.WriteStartObject("words");
        foreach (var field in FullTextFields.Of(definition).Where(field => field.Sources.All(table.MayRead)))
        {
            json.WriteStartArray(field.Name);
            foreach (var source in field.Sources) json.WriteStringValue(source);
            json.WriteEndArray();
        }

        json.WriteEndObject();
        new DeviceSchema(session, resources, table, json).Write();

        void Fill(string name, ReadOnlySpan<byte> value)
        {
            if (value.IsEmpty || !table.MayRead(name) || !filled.Add(name)) return;
            json.WritePropertyName(name);
            JsonRecordWriter.WriteValue(value, json);
        }
    }

    /// <summary>The checks of a class would not run, so a device may not write past them.</summary>
    private OperationError? RefusalOf(string path, TableDefinition table) =>
        resources.All.GetValueOrDefault(path) is not { WritesAsTable: true } ? OwnCode(path)
        : table.Refuses(TableFeature.QueuedWrite) is { } words ? OperationError.Bad(words) : null;

    private (DatabaseName Database, TableName Table) TableAt(string path) =>
        (resources.All.GetValueOrDefault(path) ?? throw OperationError.NotFound($"No table is exported as /{path}")).ShownTable ?? throw OwnCode(path);

    private TableAccess Open(string path, Grants needed)
    {
        if (_opened.TryGetValue((path, needed), out var table)) return table;
        var (database, name) = TableAt(path);
        table = session.Table(database, name, needed);
        return _opened[(path, needed)] = RefusalOf(path, table.Definition) is { } refusal ? throw refusal : table;
    }

    private byte[] RecordOf(DeviceChange change, KeyName key, TableAccess table)
    {
        var (value, definition) = (change.Value, table.Definition);
        if (value.ValueKind != JsonValueKind.Object) throw OperationError.Bad("A record must be an object");

        // A put adds to the stored number, which lacks the earlier writes of the round.
        if (change.Mode == WriteMode.Put && value.EnumerateObject().Any(member => RepeatRules.IsAddition(member.Value)))
            throw OperationError.Bad("A put of a device cannot add: send a patch, or put the number itself");

        // A device that has never heard of the table has made a key, although the record has its own.
        if (change.Mode == WriteMode.Insert && value.TryGetProperty(definition.PrimaryKey, out var own) && own.ValueKind != JsonValueKind.Null
            && KeyOf(own, table).Key != key.Key)
            throw OperationError.Bad($"The device did not know that '{definition.PrimaryKey}' is the key of /{change.Table}: insert the record again");
        if (change.Files.ValueKind != JsonValueKind.Object) return JsonMarshal.GetRawUtf8Value(value).ToArray();

        var (files, record) = (new SentFiles(definition, FileLimit.Of(definition, mostFileBytes)), new ArrayBufferWriter<byte>());
        using (var json = new Utf8JsonWriter(record))
        {
            json.WriteStartObject();
            foreach (var member in value.EnumerateObject())
            {
                json.WritePropertyName(member.Name);
                json.WriteRawValue(JsonMarshal.GetRawUtf8Value(member.Value), skipInputValidation: true);
            }

            foreach (var file in change.Files.EnumerateObject())
            {
                var (type, content) = FileOf(file.Value);
                files.Write(file.Name, type, content, json);
            }

            json.WriteEndObject();
        }

        _files.Add((files, table));
        return record.WrittenSpan.ToArray();
    }

    private (UploadedType Type, byte[] Content) FileOf(JsonElement file)
    {
        try
        {
            return (TypeOf(file.GetProperty("type").GetString(), $"{file.GetProperty("name")}"), file.GetProperty("base64").GetBytesFromBase64());
        }
        catch (Exception failure) when (failure is InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw OperationError.Bad("A file must have a 'name', a 'type', and its content as 'base64'");
        }
    }
}
