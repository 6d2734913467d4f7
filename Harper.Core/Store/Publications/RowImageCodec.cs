using Harper.Core.Commit;
using Harper.Core.Records;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.TransactionLog;

/// <summary>The stored form of row images, which follow the value of their change in a log entry.</summary>
internal static class RowImageCodec
{
    private const int HasBefore = 1, HasAfter = 2, AfterIsValue = 4, HasCommit = 8;

    /// <param name="value">The logged value. That of an insert is the new row, which is not stored twice.</param>
    public static void Write(LogEntryWriter entry, RowImages images, in EncodedRecord value, IRowDictionary shapes)
    {
        var after = images.After is null ? 0 : RowImageCapture.AreEqual(images.After, value) ? AfterIsValue : HasAfter;
        entry.Open.Byte((byte)((images.Before is null ? 0 : HasBefore) | after | (images.CommittedAt > 0 ? HasCommit : 0)));
        if (images.CommittedAt > 0) entry.Open.Double(images.CommittedAt);
        if (images.Before is { } before) Write(entry, before, shapes);
        if (after == HasAfter) Write(entry, images.After!.Value, shapes);
        entry.Passed();
    }

    public static RowImages Read(ReadOnlyMemory<byte> entry, ref ByteParser parser, in EncodedRecord value, IRowDictionary shapes)
    {
        var flags = parser.Byte();
        var committedAt = (flags & HasCommit) != 0 ? parser.Double() : 0;
        EncodedRecord? before = (flags & HasBefore) != 0 ? ReadRow(entry, ref parser, shapes) : null;
        EncodedRecord? after = (flags & HasAfter) != 0 ? ReadRow(entry, ref parser, shapes) : null;
        return new RowImages(before, (flags & AfterIsValue) != 0 ? value : after, committedAt);
    }

    private static void Write(LogEntryWriter entry, in EncodedRecord row, IRowDictionary shapes)
    {
        LogEntryCodec.WriteShape(entry.Open, row.Shape, shapes);
        entry.Open.Number(row.Values.Length);
        entry.Bytes(row.Values.Span);
    }

    private static EncodedRecord ReadRow(ReadOnlyMemory<byte> entry, ref ByteParser parser, IRowDictionary shapes) =>
        new(LogEntryCodec.ReadShape(ref parser, shapes), LogEntryCodec.Memory(entry, ref parser));
}
