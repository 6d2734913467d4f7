using System.Collections.Concurrent;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Sessions;

namespace Harper.Core.Routing;

/// <summary>
/// Which stretches of this node's changes each peer has confirmed in streams of this node. Only those are sure to have brought the peer's whole share of a
/// routed table, because a relay has just its own, and a copy has none. Safe for any thread.
/// </summary>
internal sealed class DirectStreams
{
    /// <summary>Streams that are older have been counted long since, or leave a gap that the slow path closes.</summary>
    private const int KeptOfPeer = 8;

    private readonly ConcurrentDictionary<NodeName, ImmutableArray<DirectStream>> _streams = new();

    /// <summary>Null: the plan brings no changes of this node, or the peer is no node of ours.</summary>
    /// <param name="copy">The copy that comes before the stream; null: there is none.</param>
    public DirectStream? Begin(NodeName peer, SendPlan plan, NodeName self, CopyPlan? copy = null)
    {
        if (!plan.ByVersion || !plan.Wants(self)) return null;
        var stream = new DirectStream(plan.Starts.GetValueOrDefault(self), plan.Filter, copy?.Only is null ? 0 : copy.StartPosition);
        _streams.AddOrUpdate(peer, [stream], (_, earlier) => [.. earlier.Where(each => each.To > each.From).TakeLast(KeptOfPeer - 1), stream]);
        return stream;
    }

    /// <summary>How far the confirmed stretches lead on without a gap from a version up to which the peer has its share.</summary>
    public double Reach(NodeName peer, TableName table, double from)
    {
        foreach (var stream in _streams.GetValueOrDefault(peer, []))
            if (stream.From <= from && stream.Filter.Allows(table)) from = Math.Max(from, stream.To);
        return from;
    }

    /// <summary>The version after which the latest stream of the table to the peer has begun; 0: there is none.</summary>
    public double LastBegan(NodeName peer, TableName table) =>
        _streams.GetValueOrDefault(peer, []).LastOrDefault(stream => stream.Filter.Allows(table))?.From ?? 0;

    /// <summary>The runs in which each peer has confirmed.</summary>
    public IEnumerable<KeyValuePair<NodeName, ImmutableArray<ReplicaRun>>> Runs =>
        _streams.Select(peer => KeyValuePair.Create(peer.Key, peer.Value.Select(stream => stream.Run).OfType<ReplicaRun>().ToImmutableArray()));

    /// <summary>The highest position that the peer has confirmed in a stream; 0: none.</summary>
    public double ConfirmedBy(NodeName peer) => _streams.GetValueOrDefault(peer, []).Select(stream => stream.To).DefaultIfEmpty().Max();

    /// <summary>Whether the peer has confirmed its share of one transaction.</summary>
    public bool Brought(NodeName peer, double version) => _streams.GetValueOrDefault(peer, []).Any(stream => stream.From < version && version <= stream.To);
}

/// <param name="from">The stream brings the changes of this node after this version.</param>
/// <param name="early">The peer confirms this position at the end of a copy of some tables, before the stream has come there. So it does not count.</param>
internal sealed class DirectStream(double from, TableFilter filter, double early)
{
    private double _to;

    public double From => from;

    public TableFilter Filter => filter;

    /// <summary>What came with the last confirmation. It is set before <see cref="To"/>, so that no reader has a position without its run.</summary>
    public ReplicaRun? Run { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The confirmed position. The versions of this node are positions of its log.</summary>
    public double To
    {
        get => Volatile.Read(ref _to);
        set => Volatile.Write(ref _to, value > early ? value : 0);
    }
}
