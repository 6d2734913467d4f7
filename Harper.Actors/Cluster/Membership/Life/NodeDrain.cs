using Harper.Actors.Cluster;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Membership;

/// <summary>
/// Takes a node out of its cluster once its fence is closed: first its writes go, then its rows and its vote, and last its record. Each step looks at
/// everything anew, so a drain that a kill has cut short just begins again. One step runs at a time.
/// </summary>
/// <param name="markDrained">Stores that the cluster has all that this node had.</param>
internal sealed class NodeDrain(LifeParts parts, Func<Task> markDrained)
{
    public const string ClientsMove = "its clients are moving to other nodes";

    private const long YoungMs = 3000, StalledMs = 60_000;

    private static readonly TimeSpan CallDeadline = TimeSpan.FromSeconds(5);

    private readonly long _began = Environment.TickCount64;
    private double _movedAt = parts.Clock.NowMs;
    private volatile string[] _awaited = [ClientsMove];
    private OwedLog[]? _logs;
    private OwedLog? _records;

    public IReadOnlyList<string> Awaited => _awaited;

    public bool IsYoung => Environment.TickCount64 - _began < YoungMs;

    public IEnumerable<string> Alarms => parts.Clock.NowMs - Volatile.Read(ref _movedAt) < StalledMs ? []
        : [$"This node is draining, and has waited for a minute: {string.Join("; ", _awaited)}. remove_node takes 'cancel' and 'force'."];

    /// <summary>Why a drain should not begin.</summary>
    public static IEnumerable<string> Obstacles(LifeParts parts)
    {
        var known = parts.View.Current;
        var staying = known.Plan.Peers.Values.Where(peer => peer.Record is not { IsLeaving: true }).ToList();
        if (staying.Count == 0) return ["all other members are leaving"];
        var leaves = staying.Where(peer => peer.Hubs.Contains(parts.Self) && !staying.Exists(other => peer.Hubs.Contains(other.Peer)));
        return parts.Databases.All.Where(database => !database.Name.IsSystem)
            .SelectMany(database => LogHandOver.Stranded(known.Settings, known.Records, staying, LocalDatabase.Of(database.Engine.Catalog)))
            .Union(leaves.Select(leaf => leaf.Peer))
            .Select(peer => $"{peer} reaches the cluster only through it: remove that node first, or give it another hub or peer")
            .Concat(parts.Rows.Obstacles);
    }

    /// <summary>Has the members delete the record of this node. False: none could be told.</summary>
    public static async Task<bool> SignOffAsync(LifeParts parts, CancellationToken cancellation)
    {
        var (request, isTold) = (new { Operation = "remove_node_back", Name = parts.Self.Value }, false);
        var isMesh = parts.View.Settings.Databases.Gossips
            && parts.View.Current.Records.All.All(record => record is { Terms: [], Replicates.IsDirectional: false });
        var reachable = parts.Board.All.Where(peer => peer.IsReachable && peer.Plan.Record is not { IsLeaving: true });
        foreach (var peer in reachable.OrderBy(peer => parts.Others.IsOriginal(peer.Peer) || peer.Plan.IsLeaf).ToList())
        {
            try
            {
                await parts.Others.CallAsync(peer.Peer, request, CallDeadline, cancellation).ConfigureAwait(false);
                isTold = true;

                // Each deletion has a time of its own, and a late one could undo a rejoining. So where all hear each other, one is enough.
                if (isMesh) break;
            }
            catch (PeerCallException failure)
            {
                // A peer that refuses has no record of this node, or has just deleted it.
                isTold |= failure is { Answered: true, AsksForAnotherTry: false };
            }
        }

        return isTold;
    }

    public async Task StepAsync(CancellationToken cancellation)
    {
        var awaited = await AdvanceAsync(cancellation).ConfigureAwait(false);
        if (!awaited.SequenceEqual(_awaited)) Volatile.Write(ref _movedAt, parts.Clock.NowMs);
        _awaited = awaited;
    }

    private async Task<string[]> AdvanceAsync(CancellationToken cancellation)
    {
        if (parts.Databases.Closed.Select(name => $"its database '{name}' is closed").ToArray() is [_, ..] closed) return closed;
        if (_logs is null && parts.Databases.All.Any(database => database.HasLocalWrites)) return ["its last writes are being stored"];
        var databases = parts.Databases.All.Where(database => !database.Name.IsSystem);
        _logs ??= await Task.WhenAll(databases.Select(database => OwedLog.WholeAsync(parts, database))).ConfigureAwait(false);
        if (_logs.Select(log => log.Awaited).OfType<string>().ToArray() is [_, ..] unconfirmed) return unconfirmed;
        if (await parts.IncompletePeers.ObstaclesAsync(cancellation).ConfigureAwait(false) is [_, ..] incomplete) return incomplete;

        // Replicas miss lost changes only of nodes that have a share, so the share must outlast the writes.
        if (parts.View.Current.Records.Find(parts.Self) is { IsLeaving: true, IsDrained: false })
        {
            await parts.Membership.WriteAsync(parts.Self, [NodeField.Flag(NodeRecord.Drained, true)], cancellation).ConfigureAwait(false);
            parts.Rows.Wake();
        }

        // A member that deleted the record before it has the marks could get a remnant of it back. Records need not flow at all, so this wait is short.
        if (_records is null && parts.Databases.Find(DatabaseName.System) is { } system)
            _records = await OwedLog.WholeAsync(parts, system).ConfigureAwait(false);
        if (_records is { AgeMs: < YoungMs, Awaited: { } records }) return [records];
        if (parts.Rows.Awaited.ToArray() is [_, ..] rows) return rows;
        if (await parts.Others.Blobs.WhyNeededAsync(databases, cancellation).ConfigureAwait(false) is [_, ..] blobs) return blobs;
        if (await parts.Consensus.HandOverVoteAsync(cancellation).ConfigureAwait(false) is { } vote) return [vote];

        // The mark comes before any deletion of the record, because a node that is killed without it would not rejoin through its seeds.
        await markDrained().ConfigureAwait(false);
        if (!await SignOffAsync(parts, cancellation).ConfigureAwait(false)) return ["no member that stays can be reached to remove it"];

        // A member's deletion can arrive before its answer. The node may then be rejoining already, and a second deletion would undo that.
        if (parts.View.Current.Records.Find(parts.Self) is { IsLeaving: true } or { IsUsable: false })
            await parts.Membership.DeleteAsync(parts.Self, cancellation).ConfigureAwait(false);
        parts.Log.LogInformation("This node has handed everything over, and has left its cluster");
        return [];
    }
}
