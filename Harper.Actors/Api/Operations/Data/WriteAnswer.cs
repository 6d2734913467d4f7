using System.Text.Json;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Operations.Writes;
using Harper.Core.Transactions;

namespace Harper.Actors.Operations.Data;

/// <summary>
/// Writes the answers of the data operations: counts, the keys that were written and the keys that were skipped, in the original's words for each operation.
/// </summary>
internal static class WriteAnswer
{
    private static readonly JsonEncodedText[] OneOfOne = Array.ConvertAll(Enum.GetValues<WriteMode>(), mode => JsonEncodedText.Encode(Message(mode, 1, 1)));

    /// <summary>Writes the whole answer of one data operation.</summary>
    public static void Write(Utf8JsonWriter json, WriteMode mode, WriteList writes, CommitResult.Written result)
    {
        json.WriteStartObject();
        WriteProperties(json, mode, writes, result, 0, writes.Count);
        WriteExtras(json, result, withTable: false);
        json.WriteEndObject();
    }

    /// <summary>Writes the message and the keys for a range of the writes, into an open JSON object.</summary>
    public static void WriteProperties(Utf8JsonWriter json, WriteMode mode, WriteList writes, CommitResult.Written result, int first, int count)
    {
        var done = 0;
        for (var index = first; index < first + count; index++)
            if (result.Done[index]) done++;
        if (count == 1 && done == 1) json.WriteString("message"u8, OneOfOne[(int)mode]);
        else json.WriteString("message"u8, Message(mode, done, count));
        WriteKeys(json, KeysName(mode), writes, result, first, count, wanted: true);
        if (mode is not (WriteMode.Upsert or WriteMode.Publish)) WriteKeys(json, "skipped_hashes"u8, writes, result, first, count, wanted: false);
        if (result.Unchecked?.Where(index => index >= first && index < first + count).Order().ToList() is not [_, ..] blind) return;
        json.WriteStartArray("unchecked_hashes"u8);
        foreach (var index in blind) KeyCodec.WriteJson(writes[index].Key.Span, json);
        json.WriteEndArray();
    }

    /// <summary>Writes the fields that the original's answers lack (D40): the transaction's version and the attributes that it added.</summary>
    public static void WriteExtras(Utf8JsonWriter json, CommitResult.Written result, bool withTable)
    {
        if (result.Stamp.Version > 0) json.WriteNumber("txn_time"u8, result.Stamp.Version);
        json.WriteStartArray("new_attributes"u8);
        foreach (var attribute in result.NewAttributes)
            json.WriteStringValue(withTable ? attribute : attribute[(attribute.IndexOf('.', StringComparison.Ordinal) + 1)..]);
        json.WriteEndArray();
    }

    private static void WriteKeys(
        Utf8JsonWriter json, ReadOnlySpan<byte> name, WriteList writes, CommitResult.Written result, int first, int count, bool wanted)
    {
        json.WriteStartArray(name);
        for (var index = first; index < first + count; index++)
            if (result.Done[index] == wanted) KeyCodec.WriteJson(writes[index].Key.Span, json);
        json.WriteEndArray();
    }

    private static string Message(WriteMode mode, int done, int count) => mode switch
    {
        WriteMode.Insert => $"inserted {done} of {count} records",
        WriteMode.Update => $"updated {done} of {count} records",
        WriteMode.Upsert => $"upserted {done} of {count} records",
        WriteMode.Publish => $"published {done} of {count} messages",
        _ => $"{done} of {count} {(count == 1 ? "record" : "records")} successfully deleted",
    };

    private static ReadOnlySpan<byte> KeysName(WriteMode mode) => mode switch
    {
        WriteMode.Insert => "inserted_hashes"u8,
        WriteMode.Update => "update_hashes"u8,
        WriteMode.Upsert => "upserted_hashes"u8,
        WriteMode.Publish => "published_hashes"u8,
        _ => "deleted_hashes"u8,
    };
}
