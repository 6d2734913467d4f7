using Harper.Core.Keys;

namespace Harper.Core.Reading;

internal static class RecordCopies
{
    /// <summary>The record in memory of its own, which stays valid when its cursor moves on.</summary>
    public static VisibleRecord Copy(this VisibleRecord record) =>
        record with { Key = new RecordKey(record.Key.Span.ToArray()), Record = record.Record with { Values = record.Record.Values.ToArray() } };
}
