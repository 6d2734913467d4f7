using Harper.Core.Identity;
using Harper.Core.Messages;
using Harper.Core.Records;

namespace Harper.Core.Commit;

/// <summary>
/// What the committer remembers of the messages of other nodes, so that it seldom has to read the log to find a repeated one. Nothing of it is stored.
/// </summary>
/// <param name="head">The log may have any message up to here.</param>
/// <param name="isBesideOriginals">It may have some that came out of order, too.</param>
internal sealed class HeardMessages(double head, bool isBesideOriginals)
{
    private readonly Dictionary<(NodeName Origin, NodeName Via), MessageWay> _ways = [];
    private readonly Dictionary<NodeName, (double Any, double Unordered)> _last = [];

    public MessageWay WayOf(NodeName origin, NodeName via, MessageRun run) =>
        _ways.TryGetValue((origin, via), out var way) && way.Run == run ? way : _ways[(origin, via)] = new MessageWay(origin, run);

    /// <summary>The log has no message of the origin after this position.</summary>
    public double LastOf(NodeName origin, bool isUnordered) =>
        _last.TryGetValue(origin, out var last) ? isUnordered ? last.Unordered : last.Any : isUnordered && !isBesideOriginals ? 0 : head;

    /// <summary>Whether a relay may have brought the messages of a transaction before it came in the order of its origin.</summary>
    public bool MayHaveEarlyCopies(Stamp stamp) => LastOf(stamp.Origin, isUnordered: true) is > 0 and var last && last > stamp.Version - MessageWay.ClocksMs;

    public void Note(NodeName origin, NodeName? via, double position, bool inOrder)
    {
        _last[origin] = (position, inOrder ? LastOf(origin, isUnordered: true) : position);
        if (via is { } peer && _ways.TryGetValue((origin, peer), out var way)) way.Brought(position);
    }
}
