using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Harper.Core.Keys;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>The words with which the committer refuses a client's write because of the record that is there, or is not.</summary>
internal static class WriteRefusals
{
    public static CommitResult.Rejected Skipped(in LocalWrite write, string place) => new(
        CommitRejection.Skipped,
        $"{place}Table '{write.Table}' has {(write.Mode == WriteMode.Insert ? "a" : "no")} record with the key {TextOf(write.Key)}, so nothing was written. "
        + $"To write the rest without it, say '{WriteSteps.Allowance}': true");

    public static CommitResult.Rejected KeyTaken(in LocalWrite write) => new(
        CommitRejection.KeyTaken,
        $"Another write has taken the generated key {TextOf(write.Key)} of table '{write.Table}', so nothing was written: try again");

    public static CommitResult.Rejected DeleteNotReceived(in LocalWrite write) => new(
        CommitRejection.Overloaded,
        $"Nothing was written, because the leader has a row with the key {TextOf(write.Key)} in table '{write.Table}', and this node does not: "
        + "retry the transaction when replication has caught up");

    public static CommitResult.Rejected Partial(in LocalWrite write, TableDefinition table) =>
        new(CommitRejection.InvalidValue, string.Join(". ", TableEncoder.Of(table).Lacking(write.Value.Shape).Select(AttributeCheck.RequiredProblem)));

    public static CommitResult.Rejected OddKey(in LocalWrite write, TableDefinition table)
    {
        Values.RecordReader.TryFind(write.Value, table.PrimaryKey, out var key);
        return new(CommitRejection.InvalidValue, RecordKeys.Problem(key)!.Message);
    }

    public static CommitResult.Rejected Described(string attribute) => new(
        CommitRejection.InvalidValue,
        $"Property {attribute} has the description of a blob where the record has no blob, or where a list has changed too much to tell which one is meant. "
        + $"Leave the property out of a patch, or send the content as {JsonBlob.Form}");

    public static string TextOf(RecordKey key)
    {
        var text = new ArrayBufferWriter<byte>(64);
        using (var json = new Utf8JsonWriter(text, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            KeyCodec.WriteJson(key.Span, json);
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }
}
