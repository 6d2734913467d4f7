using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Routing;

namespace Harper.Actors.Routing;

/// <summary>
/// How far each peer durably has its share of what this node wrote to a routed table, and what follows from that: passing rows go. Safe for any thread.
/// </summary>
internal sealed class Deliveries(RoutedTable routed)
{
    /// <summary>The keeper may make a row passing whose version was just swept. So each stretch of this length is swept once more, later.</summary>
    private const double LookBackMs = 20_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeName, double> _reached = [];

    /// <summary>For each peer, the position up to which the rebalancer has checked this node's rows with it.</summary>
    private readonly Dictionary<NodeName, double> _placed = [];

    /// <summary>The last version that some peer has got from the rebalancer instead of a stream.</summary>
    private double _handedTo;
    private (ulong Layout, double Since) _under;
    private volatile Sweep? _swept;

    /// <summary>Origin → the version up to which the other nodes have made up for it, because it is away.</summary>
    private volatile ImmutableDictionary<NodeName, double> _served = [];

    /// <summary>
    /// A relay or a copy has moved this node's vector over changes of which their origin does not yet know this node to have its share. After a start that
    /// is assumed of all.
    /// </summary>
    public bool IsBehind
    {
        get
        {
            if (routed.Routing is not { } routing || routing.Layout.IndexOf(routed.Self) < 0) return false;
            var (indirect, reports) = (Database.Engine.Counts.Shares.Indirect, routed.Reports);
            foreach (var node in routing.Layout.Nodes)
            {
                if (node.Name == routed.Self || !indirect.TryGetValue(node.Name, out var version) || version <= _served.GetValueOrDefault(node.Name)) continue;
                if (version > (reports.GetValueOrDefault(node.Name)?.Delivered.GetValueOrDefault(routed.Self) ?? 0)) return true;
            }

            return false;
        }
    }

    /// <summary>The origins for whose sake this node is behind, each with its last version that came by a relay or a copy.</summary>
    public IEnumerable<KeyValuePair<NodeName, double>> Unserved => !IsBehind ? [] : Database.Engine.Counts.Shares.Indirect.Where(origin =>
        origin.Key != routed.Self && routed.Layout.IndexOf(origin.Key) >= 0 && origin.Value > _served.GetValueOrDefault(origin.Key));

    private IDatabaseHandle Database => routed.Table.Database;

    /// <summary>The version of this node's last write of which the peer has a share. Of later versions the peer hears only after a moment.</summary>
    public double OwedTo(NodeName peer) => Database.Engine.Counts.Shares.OwedTo(peer);

    /// <summary>The version up to which the peer has its share under the present layout. What came before that layout is the matter of the walk.</summary>
    public double To(NodeName peer) => routed.Routing is { } routing ? To(peer, routing) : 0;

    /// <summary>The end of the versions that the peer is not known to have, and that no stream will bring it; 0: there are none.</summary>
    public double GapTo(NodeName peer) => Database.Streams?.LastBegan(peer, routed.Table.Name) is { } began && began > To(peer) ? began : 0;

    public ImmutableDictionary<NodeName, double> ToAll() => routed.Routing is { } routing ? ToAll(routing) : [];

    /// <summary>Closes gaps: the slow path has brought the peer all rows of this node's log up to a position.</summary>
    public void Placed(NodeName peer, ulong layoutId, double position)
    {
        if (routed.Routing is not { } routing || routing.Layout.Id != layoutId) return;
        lock (_lock)
        {
            var streamed = To(peer, routing);
            (_reached[peer], _placed[peer]) = (Math.Max(Reached(peer, routing), position), position);
            if (To(peer, routing) is var handed && handed > streamed) _handedTo = Math.Max(_handedTo, handed);
        }
    }

    /// <summary>The other nodes have brought all that they have of these origins up to these versions. One call at a time.</summary>
    public void Served(ImmutableDictionary<NodeName, double> versions) => _served = _served.SetItems(versions);

    /// <summary>Comes before a walk, which knows only ordinary rows.</summary>
    public async Task ListOldPassingRowsAsync()
    {
        if (routed.Routing is { } routing && !await SweepAsync(new CommitRequest.SweepPassing(routed.Table.Name, 0, routing.Since)).ConfigureAwait(false))
            throw new Core.Operations.OperationError(503, Database.RefusesWrites ?? "the database is stopping");
    }

    /// <summary>Drops the passing rows that have reached their holders since the last call.</summary>
    public async Task TendAsync()
    {
        if (routed.Routing is not { } routing) return;
        var before = _swept is { } last && last.Under.Since == routing.Since && last.Under.Layout.Id == routing.Layout.Id ? last : null;
        var delivered = await HeldWrites.AppliedAsync(routed, ToAll(routing), before?.Delivered ?? []).ConfigureAwait(false);
        if (!await routed.Witness.StoreAsync().ConfigureAwait(false)) return;

        var now = Database.Now;
        var next = before is null ? new Sweep(routing, delivered, delivered, [], now)
            : now - before.MarkedAt < LookBackMs ? before with { Delivered = delivered }
            : new Sweep(routing, delivered, delivered, before.Marked, now);
        var swept = before is null ? [] : next.MarkedAt == before.MarkedAt ? before.Delivered : before.MarkedBefore;

        // A row can go only when one of its holders has just passed it, so rows that wait for a node that is away are not looked at again and again.
        var (after, upTo) = (double.PositiveInfinity, 0d);
        foreach (var (peer, version) in delivered)
        {
            var from = swept.GetValueOrDefault(peer);
            if (version > from && OwedTo(peer) > from) (after, upTo) = (Math.Min(after, from), Math.Max(upTo, version));
        }

        var request = new CommitRequest.SweepPassing(routed.Table.Name, after, upTo) { Under = routing, Delivered = delivered, Kept = Unchecked(routing) };
        if (after >= upTo || await SweepAsync(request).ConfigureAwait(false)) _swept = next;
    }

    /// <summary>
    /// The versions whose rows may have an older copy on a node that is down (rule 44). A replica looks for such copies only if it got the change from a
    /// stream, so this node keeps the rows until it has looked itself.
    /// </summary>
    private (double After, double UpTo) Unchecked(TableRouting routing)
    {
        if (!routing.Layout.IsScattered) return default;
        var peers = routing.Layout.Nodes.Where(node => node.Name != routed.Self);
        lock (_lock) return (peers.Select(peer => _placed.GetValueOrDefault(peer.Name)).DefaultIfEmpty().Min(), _handedTo);
    }

    private ImmutableDictionary<NodeName, double> ToAll(TableRouting routing) =>
        routing.Layout.Nodes.Where(node => node.Name != routed.Self).ToImmutableDictionary(node => node.Name, node => To(node.Name, routing));

    private double To(NodeName peer, TableRouting routing)
    {
        var counts = Database.Engine.Counts;
        lock (_lock)
        {
            var reached = Reached(peer, routing);
            reached = Database.Streams?.Reach(peer, routed.Table.Name, reached) ?? reached;
            if (counts.Shares.OwedTo(peer) <= reached) reached = Math.Max(reached, counts.OwnVersion);
            _reached[peer] = reached;

            // Positions also move with the changes of other nodes, and the peers need not hear of that.
            return Math.Min(reached, Math.Max(routing.Since, counts.OwnVersion));
        }
    }

    private double Reached(NodeName peer, TableRouting routing)
    {
        if (_under != (routing.Layout.Id, routing.Since))
        {
            _reached.Clear();
            _placed.Clear();
            _handedTo = 0;
        }

        _under = (routing.Layout.Id, routing.Since);
        return Math.Max(_reached.GetValueOrDefault(peer), routing.Since);
    }

    /// <summary>False: the writer has refused.</summary>
    private async Task<bool> SweepAsync(CommitRequest.SweepPassing request)
    {
        while (await Database.CommitAsync(request).ConfigureAwait(false) is CommitResult.Swept swept)
        {
            if (swept.Next is not { } next) return true;
            request = request with { After = next };
        }

        return false;
    }

    /// <param name="Marked">What was delivered at the last look back.</param>
    /// <param name="MarkedBefore">What was delivered at the one before, where the next one begins.</param>
    private sealed record Sweep(
        TableRouting Under, ImmutableDictionary<NodeName, double> Delivered, ImmutableDictionary<NodeName, double> Marked,
        ImmutableDictionary<NodeName, double> MarkedBefore, double MarkedAt);
}
