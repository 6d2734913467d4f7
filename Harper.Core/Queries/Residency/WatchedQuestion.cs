using System.Buffers;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Routing;

namespace Harper.Core.Residency;

/// <summary>A commit in one run of a node.</summary>
/// <param name="Versions">Tells a later run whether anything was written since.</param>
internal readonly record struct CommitMark(double Life, long Commit, ulong Versions)
{
    public static ulong HashOf(ReplicationPositions positions) =>
        positions.Through.Values.Concat(positions.Seen.Values).Aggregate(0UL, (all, version) => all + StableHash.Mix(BitConverter.DoubleToUInt64Bits(version)));

    public static CommitMark Read(ref StoredReader from) => new(from.Double(), (long)from.Double(), RoutingBytes.ReadId(ref from));

    public void Write(StoredWriter to)
    {
        to.Double(Life);
        to.Double(Commit);
        RoutingBytes.WriteId(to, Versions);
    }
}

/// <summary>Wraps a question of a search, and also asks for the rows that the node has replaced since its last answer to that search.</summary>
/// <param name="Since">Default: this is the first question.</param>
/// <param name="Attributes">Only rows count in which one of them has changed. Empty: any.</param>
/// <param name="Inner">A <see cref="HolderQuestion"/>; empty: none.</param>
internal sealed record WatchedQuestion(CommitMark Since, string[] Attributes, ReadOnlyMemory<byte> Inner)
{
    /// <exception cref="InvalidDataException">The bytes are no such question.</exception>
    public static WatchedQuestion Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        from.Byte();
        var (since, attributes) = (CommitMark.Read(ref from), new string[from.Count()]);
        for (var i = 0; i < attributes.Length; i++) attributes[i] = from.Text();
        return new(since, attributes, from.Rest());
    }

    public ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>(Inner.Length + 64);
        var to = new StoredWriter(bytes);

        // An earlier version reads this as the number of keys, and then says that it does not know the question.
        to.Byte(0);
        Since.Write(to);
        to.Number(Attributes.Length);
        foreach (var name in Attributes) to.Text(name);
        to.Bytes(Inner.Span);
        return bytes.WrittenMemory;
    }
}

/// <param name="Mark">Where the next question goes on.</param>
/// <param name="Replaced">The oldest first. Null: the node no longer has them all.</param>
/// <param name="HasChangedLately">See <see cref="Commit.ReplacedRows.HasChangedLately"/>.</param>
internal sealed record WatchedAnswer(CommitMark Mark, List<(RecordKey Key, Row Row)>? Replaced, bool HasChangedLately, ReadOnlyMemory<byte> Inner)
{
    private const int Lost = 1, Changed = 2;

    /// <exception cref="InvalidDataException">The bytes are no such answer.</exception>
    public static WatchedAnswer Read(ReadOnlyMemory<byte> bytes)
    {
        var (from, rows, replaced) = (new StoredReader(bytes), default(SentRows), new List<(RecordKey, Row)>());
        var (mark, flags) = (CommitMark.Read(ref from), from.Number());
        for (var left = from.Count(); left > 0; left--)
        {
            var key = new RecordKey(from.Counted().ToArray());
            var row = (rows ??= new SentRows()).Read(ref from) ?? throw new InvalidDataException("A replaced row is missing.");

            // The row is kept longer than the answer, which may be large.
            replaced.Add((key, row with { Value = row.Value with { Values = row.Value.Values.ToArray() } }));
        }

        return new(mark, (flags & Lost) == 0 ? replaced : null, (flags & Changed) != 0, from.Rest());
    }

    public ReadOnlyMemory<byte> Write()
    {
        var (bytes, rows) = (new ArrayBufferWriter<byte>(Inner.Length + 64), default(SentRows));
        var to = new StoredWriter(bytes);
        Mark.Write(to);
        to.Number((Replaced is null ? Lost : 0) | (HasChangedLately ? Changed : 0));
        to.Number(Replaced?.Count ?? 0);
        foreach (var (key, row) in Replaced ?? [])
        {
            to.Counted(key.Span);
            (rows ??= new SentRows()).Write(to, row);
        }

        to.Bytes(Inner.Span);
        return bytes.WrittenMemory;
    }
}
