using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using Harper.Core.Devices;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Devices;

/// <summary>Gives the values of a queued change the names and forms that its table has now.</summary>
internal static class QueuedValues
{
    private static readonly JsonDocumentOptions Deep = new() { MaxDepth = OperationEnvelope.MaxDepth };

    /// <summary>Comes before all checks, so that a value under a former name meets the type, the roles and the rules of the present one.</summary>
    public static DeviceChange Renamed(DeviceChange change, TableDefinition table) => FormerNames.RenamingOf(table) is not { } renaming ? change : change with
    {
        Value = Renamed(change.Value, renaming),
        Seen = Renamed(change.Seen, renaming),
        Files = Renamed(change.Files, renaming),
        SeenFiles = Renamed(change.SeenFiles, renaming),
    };

    public static DeviceSight SightOf(DeviceChange change, TableDefinition table, bool needsRecord)
    {
        var seen = MembersOf(change.Seen);
        Dictionary<string, byte[]>? converted = null;
        foreach (var (name, value) in seen)
        {
            if (table.Find(name) is { } attribute and ({ Type: "Date" or "BigInt" } or { Column.Narrows: true }) && Converted(attribute, value) is { } stored)
                (converted ??= [])[name] = stored;
        }

        var files = change.SeenFiles.ValueKind == JsonValueKind.Object ? MembersOf(change.SeenFiles) : null;
        return new DeviceSight(seen, needsRecord) { Converted = converted, Files = files };
    }

    /// <summary>
    /// A page that is older than the rename writes the former name into records that it has read with the present one, so the former wins. The name of a
    /// dropped attribute stays, and is judged as in any other write.
    /// </summary>
    private static JsonElement Renamed(JsonElement record, Renaming renaming)
    {
        var members = MembersOf(record);
        if (!members.Keys.Any(renaming.Former.ContainsKey)) return record;
        foreach (var name in members.Keys.ToList())
            if (renaming.Former.GetValueOrDefault(name) is { } present && members.Remove(name, out var value)) members[present] = value;

        var renamed = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(renamed))
        {
            json.WriteStartObject();
            foreach (var (name, value) in members)
            {
                json.WritePropertyName(name);
                json.WriteRawValue(JsonMarshal.GetRawUtf8Value(value), skipInputValidation: true);
            }

            json.WriteEndObject();
        }

        return JsonElement.Parse(renamed.WrittenSpan, Deep);
    }

    /// <summary>Null: the attribute would not take the value.</summary>
    private static byte[]? Converted(AttributeDefinition attribute, JsonElement value)
    {
        var json = new Utf8JsonReader(JsonMarshal.GetRawUtf8Value(value), new JsonReaderOptions { MaxDepth = Deep.MaxDepth });
        var (stored, problems) = (new RecordBuffer(64), new List<string>());
        try
        {
            json.Read();
            AttributeCheck.Write(attribute, null, ref json, stored, problems);
            return problems.Count == 0 ? stored.Written.ToArray() : null;
        }
        catch (Exception odd) when (odd is JsonException or OperationError)
        {
            return null;
        }
    }

    private static Dictionary<string, JsonElement> MembersOf(JsonElement record)
    {
        Dictionary<string, JsonElement> members = [];
        if (record.ValueKind != JsonValueKind.Object) return members;
        foreach (var member in record.EnumerateObject()) members[member.Name] = member.Value;
        return members;
    }
}
