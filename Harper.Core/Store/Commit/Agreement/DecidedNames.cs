using System.Collections.Immutable;
using Harper.Core.Callers;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Agreement;

/// <summary>The name under which the cluster decides a client's write once, whichever nodes propose it.</summary>
/// <param name="Began">When the client first sent the write.</param>
/// <param name="IsInDoubt">It is a repeat, and no node could say what became of an earlier attempt.</param>
internal sealed record WriteName(string Text, long Began, bool IsInDoubt)
{
    /// <summary>The writer of an ordinary table refuses the write after this time, by the system's clock. The leader is not told.</summary>
    public long NotAfter { get; init; } = long.MaxValue;

    public static WriteName Of(in RequestId id, bool isInDoubt) => new($"{id.Name}/{id.Body}/{id.User}", id.Began, isInDoubt);

    public static ByteBuilder Write(ByteBuilder to, WriteName? name) =>
        name is null ? to.Text(null) : to.Text(name.Text).Number(name.Began).Byte(name.IsInDoubt ? (byte)1 : (byte)0);

    public static WriteName? Read(ref ByteParser parser) => parser.Text() is { } text ? new WriteName(text, parser.Number(), parser.Byte() != 0) : null;
}

/// <param name="Verdict">As <see cref="Agreement.Verdict.Write"/> gives it.</param>
internal sealed record NamedVerdict(WriteName Name, ReadOnlyMemory<byte> Verdict);

/// <summary>
/// The verdicts on the latest named writes, as the log of the consensus gives them to every voter. So any later leader can answer a repeat. Those of repeats
/// are few and stay longer, because the first attempt may still be waiting in a paused node.
/// </summary>
internal sealed class DecidedNames
{
    private const int MostBytes = 8 << 20, MostBytesOfRepeats = 256 << 10, EntryBytes = 300;

    /// <summary>A node takes a first attempt whose time is so far ahead of its clock.</summary>
    private const long AheadMs = 2000;

    /// <summary>In a snapshot this name stands for the repeats that were forgotten. No write has it, so earlier versions keep it without effect.</summary>
    private const string ForgottenName = "forgotten";

    private readonly Dictionary<string, NamedVerdict> _verdicts = new(StringComparer.Ordinal);
    private readonly Queue<NamedVerdict> _firsts = new(), _repeats = new();
    private long _firstBytes, _repeatBytes;

    /// <summary>Of the writes that began up to this time, some verdicts may be missing here.</summary>
    public long Forgotten { get; private set; }

    /// <summary>The same for the verdicts on repeats, whose first attempts may still come.</summary>
    private long ForgottenRepeats { get; set; }

    /// <summary>What a node that begins with a snapshot of this one has <see cref="Forgotten"/>.</summary>
    public long Newest { get; private set; }

    /// <summary>What a snapshot keeps.</summary>
    public ImmutableArray<NamedVerdict> Repeats =>
        ForgottenRepeats == 0 ? [.. _repeats] : [new(new WriteName(ForgottenName, ForgottenRepeats, IsInDoubt: true), default), .. _repeats];

    public Verdict? Find(WriteName name) => _verdicts.TryGetValue(name.Text, out var found) ? Verdict.Read(found.Verdict.Span) : null;

    /// <summary>Whether another attempt of the write may have been decided, although there is no verdict here.</summary>
    public bool MayHaveForgotten(WriteName name) => name.Began <= (name.IsInDoubt ? Forgotten : ForgottenRepeats);

    public void Take(Decision decision)
    {
        Forgotten = Math.Max(Forgotten, decision.Forgotten);
        Newest = Math.Max(Newest, Forgotten);
        foreach (var verdict in decision.Names)
        {
            if (verdict.Name.Text == ForgottenName)
            {
                ForgottenRepeats = Math.Max(ForgottenRepeats, verdict.Name.Began);
                continue;
            }

            (_verdicts[verdict.Name.Text], Newest) = (verdict, Math.Max(Newest, verdict.Name.Began));
            var dropped = verdict.Name.IsInDoubt
                ? Keep(verdict, _repeats, ref _repeatBytes, MostBytesOfRepeats) : Keep(verdict, _firsts, ref _firstBytes, MostBytes);
            Forgotten = Math.Max(Forgotten, dropped);

            // A repeat may name any time, and one far ahead must not hold back all writes until then.
            var now = Math.Max(decision.Time, (long)decision.Last.Version);
            if (verdict.Name.IsInDoubt) ForgottenRepeats = Math.Max(ForgottenRepeats, dropped <= now + AheadMs ? dropped : now);
        }
    }

    /// <returns>When the latest of the writes began that had to make room; 0: none had to.</returns>
    private long Keep(NamedVerdict verdict, Queue<NamedVerdict> line, ref long bytes, long most)
    {
        var dropped = 0L;
        line.Enqueue(verdict);
        for (bytes += EntryBytes + verdict.Verdict.Length; bytes > most;)
        {
            var oldest = line.Dequeue();
            bytes -= EntryBytes + oldest.Verdict.Length;
            if (ReferenceEquals(_verdicts.GetValueOrDefault(oldest.Name.Text), oldest)) _verdicts.Remove(oldest.Name.Text);
            dropped = Math.Max(dropped, oldest.Name.Began);
        }

        return dropped;
    }
}
