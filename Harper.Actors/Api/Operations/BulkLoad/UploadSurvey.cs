using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Operations.Data;
using Harper.Core.BulkLoad;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>Reads a whole file as a load would, writes nothing, and says what it holds: the answer of <c>describe_upload</c>.</summary>
/// <param name="table">Null: the table does not exist yet.</param>
/// <param name="key">The key that the caller wants for a new table; null: one is proposed.</param>
internal sealed class UploadSurvey(ICsvReader csv, TableWrites writes, LoadInput input, LoadOptions options, TableDefinition? table, string? key)
{
    private const int PreviewRecords = 20;

    private static readonly JsonDocumentOptions Deep = new() { MaxDepth = OperationFields.MaxDepth + 1 };

    /// <summary>Opens the database of <c>table</c>.</summary>
    public required Func<IReadView> OpenView { get; init; }

    public JsonObject Run()
    {
        try
        {
            var planned = table ?? Planned(key ?? "id");
            var file = RecordLoad.Recognise(csv, input, planned, table is null && key is null ? options with { GenerateKeys = true } : options)
                ?? throw OperationError.Bad("The file is empty");
            var (columns, account) = Read(file);

            // The first pass guesses each cell by itself. A table gets the types that the cells have once their whole column is known.
            if (file.Learn() || account.Refused > 0 || (table is null ? columns.HasMixed : ColumnWidening.AppliesTo(table))) (columns, account) = Read(file);
            return Describe(file, columns, account);
        }
        catch (DecoderFallbackException wrong)
        {
            throw input.Undecodable(wrong);
        }
    }

    private static TableDefinition Planned(string primaryKey) => new()
    {
        Id = 0,
        Name = new TableName("new"),
        PrimaryKey = primaryKey,
        Incarnation = Guid.Empty,
        Attributes = CreateTableArguments.Dynamic(primaryKey),
    };

    /// <summary>
    /// Finds what a new table would refuse, so that no table is made for a load that fails. A key that is proposed is fit, so none of the columns is checked
    /// as one.
    /// </summary>
    private RecordCheck CheckOfNewTable()
    {
        var planned = Planned(key ?? "__key__");
        return new RecordCheck(writes, new LoadArguments(new DatabaseName("data"), planned.Name, WriteMode.Insert, options)) { Planned = planned };
    }

    private (FileColumns Columns, LoadAccount Account) Read(IRecordFile file)
    {
        var columns = new FileColumns(table?.PrimaryKey ?? key) { AreNumbered = file is CsvRecordFile { HasHeader: false } };
        var account = new LoadAccount();
        var check = table is null ? CheckOfNewTable() : null;
        foreach (var read in file.Batches())
        {
            var batch = check?.Sift(read, account) ?? read;
            foreach (var refused in batch.Refused) account.Refuse(refused);
            if (batch.Count > 0) columns.Add(batch.Json.Span);
        }
        return (columns, account);
    }

    private JsonObject Describe(IRecordFile file, FileColumns columns, LoadAccount account)
    {
        var found = JsonNode.Parse(account.ToJson(file.Describe).Span)!.AsObject();
        var types = found["types"]?.AsObject().ToDictionary(column => column.Key, column => column.Value!.GetValue<string>()) ?? [];
        foreach (var name in (string[])["types", "loaded", "skipped"]) found.Remove(name);
        string TypeOf(string name) => types.GetValueOrDefault(name) is { } type and not "Any" ? type : table?.Find(name)?.Type ?? columns.TypeOf(name);
        var names = types.Keys.Union(columns.Names).ToList();
        var chosen = table?.PrimaryKey ?? key ?? (options.GenerateKeys ? null : columns.ProposeKey(TypeOf));
        var notes = NotesOnTypes(columns).Concat(input.Notes).Concat(file.Notes).Prepend(input.File?.Note).Concat(columns.NotesOnKeys(chosen));
        found["encoding"] = input.File?.Encoding.WebName;
        found["records"] = columns.Records + account.Refused;
        found["columns"] = JsonSerializer.SerializeToNode(names.Select(name => new { name, type = TypeOf(name) }));
        found["primary_key"] = chosen ?? FreeKey(names);
        found["generate_keys"] = chosen is null || options.GenerateKeys;
        if (table is null)
        {
            var own = chosen ?? FreeKey(names);
            string? Declared(string name) =>
                name.StartsWith("__", StringComparison.Ordinal) || (name == own && options.GenerateKeys) ? null
                : columns.Declared(name, TypeOf(name), name == own);
            var all = CreateTableArguments.Dynamic(own).Select(attribute => attribute.Name).Union(columns.Names);
            found["attributes"] = JsonSerializer.SerializeToNode(all.Select(name => new { name, unchecked_type = Declared(name), indexed = true }));
        }

        found["table_exists"] = table is not null;
        found["notes"] = JsonSerializer.SerializeToNode(LoadAccount.Shortened([.. notes.OfType<string>()]));
        found["preview"] = Preview(file);
        if (table is null && key is not null && !options.GenerateKeys && !options.SkipRefused && columns.Lacking(key) is > 0 and var lacking)
            throw OperationError.Bad($"{lacking} of {columns.Records} records have no value in '{key}', which is to be the key");
        return found;
    }

    private List<string> NotesOnTypes(FileColumns columns)
    {
        if (table is null || !ColumnWidening.AppliesTo(table)) return [];
        using var view = OpenView();
        return [.. ColumnWidening.Notes(ColumnWidening.For(columns, view, table), table)];
    }

    private static string FreeKey(List<string> names)
    {
        var name = names.Contains("id", StringComparer.OrdinalIgnoreCase) ? "row_id" : "id";
        while (names.Contains(name)) name = "_" + name;
        return name;
    }

    private static JsonArray Preview(IRecordFile file) =>
    [
        .. file.Batches().Where(batch => batch.Count > 0).Take(1)
            .SelectMany(batch => JsonElement.Parse(batch.Json.Span, Deep).EnumerateArray().Take(PreviewRecords))
            .Select(Plain).Where(CanBeShown).Select(record => JsonObject.Create(record)),
    ];

    /// <summary>The option <c>types</c> makes dates and bytes, which are shown as a search would show them.</summary>
    private static JsonElement Plain(JsonElement record)
    {
        if (!JsonMarshal.GetRawUtf8Value(record).Contains((byte)0xFF)) return record;
        var plain = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(plain))
        {
            json.WriteStartObject();
            foreach (var field in record.EnumerateObject())
            {
                json.WritePropertyName(field.Name);
                var value = JsonMarshal.GetRawUtf8Value(field.Value);
                if (value is [(byte)'"', .. var text, _] && ExactValue.Is(text)) JsonRecordWriter.WriteValue(ExactValue.Read(text), json);
                else json.WriteRawValue(value, skipInputValidation: true);
            }
            json.WriteEndObject();
        }
        return JsonElement.Parse(plain.WrittenSpan, Deep);
    }

    /// <summary>A record with half a surrogate pair, or one that is nested as deeply as is allowed, does not fit into an answer.</summary>
    private static bool CanBeShown(JsonElement record)
    {
        try
        {
            JsonSerializer.SerializeToElement(new { preview = new[] { record } });
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
