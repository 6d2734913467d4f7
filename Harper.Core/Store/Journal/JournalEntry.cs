using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Journal;

/// <param name="Row">Null: the node has none.</param>
internal readonly record struct RowImage(TableName Table, RecordKey Key, Row? Row);

/// <summary>The rows that one request has changed without the log. Its bytes can be read without their database.</summary>
/// <param name="After">It follows the entries of the log up to this position.</param>
internal sealed record JournalEntry(long Number, double After, double Time, ReadOnlyMemory<byte> Bytes)
{
    private const int HeadBytes = 3 * sizeof(double);

    public static JournalEntry Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        return new JournalEntry((long)from.Double(), from.Double(), from.Double(), bytes);
    }

    /// <param name="copied">The vector at the end of a copy; otherwise empty.</param>
    public static ReadOnlyMemory<byte> Write(long number, double after, double time, List<RowImage> rows, ImmutableDictionary<NodeName, double> copied)
    {
        var (names, body, one) = (new NameList(), new ByteBuilder(), new ByteBuilder());
        body.Number(copied.Count);
        foreach (var (origin, version) in copied) body.Number(names.OriginId(origin)).Double(version);
        foreach (var (table, key, row) in rows)
        {
            one.Clear();
            if (row is not null) RowCodec.Write(row, one, names);
            body.Number(names.IdOf(table.Value)).Number(key.Length).Bytes(key.Span).Number(one.Length).Bytes(one.Written);
        }

        var whole = new ByteBuilder(body.Length + 256).Double(number).Double(after).Double(time);
        names.Write(whole);
        return whole.Bytes(body.Written).WrittenMemory;
    }

    public CommitRequest.PutRows Open()
    {
        var from = new StoredReader(Bytes[HeadBytes..]);
        var (names, copied, rows) = (NameList.Read(ref from), ImmutableDictionary<NodeName, double>.Empty, new List<RowImage>());
        for (var left = from.Count(); left > 0; left--) copied = copied.Add(names.Origin(from.Number()), from.Double());
        while (!from.AtEnd)
        {
            var (table, key, row) = (new TableName(names[from.Number()]!), new RecordKey(from.Counted()), from.Counted());
            rows.Add(new RowImage(table, key, row.IsEmpty ? null : RowCodec.Read(row, names)));
        }

        return new CommitRequest.PutRows(rows) { Copied = copied, Bytes = Bytes.Length };
    }
}
