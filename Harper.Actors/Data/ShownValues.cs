using System.Buffers;
using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Queries;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Values;

namespace Harper.Actors.Data;

/// <summary>Reads computed and related attributes with the rights of a writer, so that a write that is taken reveals nothing that a read would not.</summary>
internal sealed class ShownValues(DataAccess data, Caller caller, DatabaseName database) : IDerivedValues
{
    public bool Shows(TableDefinition table, KeyName key, EncodedRecord written, DerivedAttribute attribute, ReadOnlySpan<byte> value)
    {
        using var session = data.Open(caller);
        IQueryScope scope = session;
        if (scope.Find(database, table.Name) is null) return false;
        var isStored = scope.View(database).TryRead(table, key, out var stored);

        // An earlier read may have shown the value that the record got before the attribute became a derived one.
        if (isStored && RecordReader.TryFind(stored.Record, attribute.Name, out var old) && old.SequenceEqual(value)
            && scope.MayRead(database, table, attribute.Name)) return true;
        var text = new ArrayBufferWriter<byte>(value.Length + 16);
        using (var json = new Utf8JsonWriter(text)) JsonRecordWriter.WriteValue(value, json);
        var sent = JsonElement.Parse(text.WrittenSpan);
        return (isStored && IsShownFor(stored)) || IsShownFor(new VisibleRecord(key.Key, written, 0, null));

        bool IsShownFor(VisibleRecord record)
        {
            text.ResetWrittenCount();
            try
            {
                using var json = new Utf8JsonWriter(text);
                if (!SelectionWriter.TryWriteOne(record, attribute.Name, database, table, scope, json)) return false;
            }
            catch (OperationError error) when (error.Status is 400 or 500)
            {
                // An expression may fail on a patch, which has only some of the attributes.
                return false;
            }
            var shown = JsonElement.Parse(text.WrittenSpan);
            return attribute.Relationship is null ? JsonElement.DeepEquals(sent, shown) : IsPartOf(sent, shown);
        }
    }

    /// <summary>A read may have selected fewer attributes of related records, or further derived ones, so only those that both have are compared.</summary>
    private static bool IsPartOf(JsonElement sent, JsonElement shown) => (sent.ValueKind, shown.ValueKind) switch
    {
        (JsonValueKind.Array, JsonValueKind.Array) =>
            sent.GetArrayLength() == shown.GetArrayLength() && sent.EnumerateArray().Zip(shown.EnumerateArray()).All(pair => IsPartOf(pair.First, pair.Second)),
        (JsonValueKind.Object, JsonValueKind.Object) =>
            sent.EnumerateObject().All(member => !shown.TryGetProperty(member.Name, out var value) || IsPartOf(member.Value, value)),
        _ => JsonElement.DeepEquals(sent, shown),
    };
}
