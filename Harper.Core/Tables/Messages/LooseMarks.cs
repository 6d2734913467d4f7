using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Rest;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Messages;

/// <summary>
/// How far a reader has got among the entries that were logged out of their origin's order, of which a vector says nothing. It remembers the last one of each
/// origin, and finds that one again in the log of another node by its content.
/// </summary>
/// <param name="Since">Nothing up to this position is new.</param>
internal sealed record LooseMarks(double Since, ImmutableDictionary<NodeName, LooseMarks.Mark> Last)
{
    /// <summary>How much later than this node the reader's last node may have got an entry.</summary>
    private const double LagMs = 120_000;

    private const double SkewMs = 5000;
    private const int StretchBytes = 1 << 20, KeptBytes = 4 << 10;
    private const string SinceName = "~s", PositionName = "~m", IndexName = "~i", ContentName = "~f";

    /// <summary>An empty log has the position 0, which in an id would mean that there are no marks.</summary>
    public static LooseMarks At(double position) => new(Math.Max(position, double.Epsilon), ImmutableDictionary<NodeName, Mark>.Empty);

    /// <summary>Takes the marks out of the origins of an id.</summary>
    public static LooseMarks TakeFrom(ImmutableDictionary<NodeName, double>.Builder origins)
    {
        var marks = At(Take(SinceName));
        var marked = origins.Keys.Select(name => name.Value).Where(name => name.StartsWith(PositionName, StringComparison.Ordinal)).ToList();
        foreach (var origin in marked.Select(name => name[PositionName.Length..]))
        {
            var mark = new Mark(Take(PositionName + origin), (int)Take(IndexName + origin), null, Take(ContentName + origin));
            marks = marks with { Last = marks.Last.SetItem(new NodeName(origin), mark) };
        }

        return marks;

        double Take(string name) => origins.Remove(new NodeName(name), out var value) ? -value : 0;
    }

    /// <summary>The numbers are negative, so that a node of an earlier version takes them for versions that it has.</summary>
    public IEnumerable<(NodeName Name, double Value)> AsOrigins()
    {
        if (Since > 0) yield return (new NodeName(SinceName), -Since);
        foreach (var (origin, mark) in Last.OrderBy(last => last.Key))
        {
            yield return (new NodeName(PositionName + origin.Value), -mark.Position);
            yield return (new NodeName(IndexName + origin.Value), -mark.Index);
            yield return (new NodeName(ContentName + origin.Value), -mark.Content);
        }
    }

    public bool IsNew(LoggedTransaction entry, int index) => entry.Position > Since
        && (!Last.TryGetValue(entry.Stamp.Origin, out var last) || entry.Position > last.Position || (entry.Position == last.Position && index > last.Index));

    public LooseMarks After(LoggedTransaction entry, int index)
    {
        if (index < 0 || !IsNew(entry, index)) return this;
        var mark = new Mark(entry.Position, index, entry.Changes[index].Change, 0);

        // The change would keep all of its entry in memory.
        return this with { Last = Last.SetItem(entry.Stamp.Origin, entry.Bytes > KeptBytes ? mark with { Change = null, Hash = mark.Content } : mark) };
    }

    /// <summary>The same marks in the log of another node. In doubt an entry is new, because a loss is worse than a repetition.</summary>
    /// <param name="reached">The reader's position in the log that it has left.</param>
    public LooseMarks In(Func<double, int, LogStretch> readLog, double reached)
    {
        var since = Math.Max(Since, reached - LagMs);
        var sought = Last.Where(last => last.Value.Position > since - LagMs).ToDictionary(last => last.Key, last => (last.Value.Position, last.Value.Content));
        var found = new Dictionary<NodeName, Mark>();
        for (var after = since; sought.Count > 0 && after < reached + LagMs && readLog(after, StretchBytes) is { Transactions.IsEmpty: false } stretch;)
        {
            foreach (var entry in stretch.Transactions)
                if (sought.TryGetValue(entry.Stamp.Origin, out var mark)) Find(entry, mark.Position, mark.Content, found);
            after = stretch.ReadThrough;
        }

        foreach (var (origin, mark) in sought) found.TryAdd(origin, new Mark(mark.Position - SkewMs, 0, null, mark.Content));
        return new LooseMarks(since, found.ToImmutableDictionary());
    }

    /// <summary>Of several entries with one content, the first of those that are nearest in time counts.</summary>
    private static void Find(LoggedTransaction entry, double position, double content, Dictionary<NodeName, Mark> found)
    {
        var origin = entry.Stamp.Origin;
        if (found.TryGetValue(origin, out var best) && Math.Abs(best.Position - position) <= Math.Abs(entry.Position - position)) return;
        for (var index = 0; index < entry.Changes.Length; index++)
        {
            if (EventMarks.Of(Message.FingerprintOf(entry.Changes[index].Change)) != content) continue;
            found[origin] = new Mark(entry.Position, index, null, content);
            return;
        }
    }

    /// <summary>The content is hashed only when a place is written down, which few are.</summary>
    internal readonly record struct Mark(double Position, int Index, Change? Change, double Hash)
    {
        public double Content => Change is { } change ? EventMarks.Of(Message.FingerprintOf(change)) : Hash;
    }
}
