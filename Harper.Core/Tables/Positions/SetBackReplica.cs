using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Positions;

/// <summary>
/// Finds out that the files of a replica are older than they were (rule 47). Its vector cannot show that: copies and relays move it without bringing a routed
/// table, and hand-overs bring rows without moving it. So the replica tells how far its run is on its disk, and its peers store that and show it again.
/// Say run 7 had come to 12:05 when the disk of 12:00 was put back. The replica now knows run 7 up to 12:00, so any peer that has seen more proves the loss.
/// </summary>
internal static class SetBackReplica
{
    /// <summary>Only the latest runs are kept. A replica keeps more of its own, because a witness may have been away for several of them.</summary>
    private const int MostSeen = 8, MostOwn = 64;

    /// <summary>The positions of a batch that changes a routed table.</summary>
    public static ReplicationPositions Changed(ReplicationPositions positions, int runId, double now)
    {
        var (run, earlier) = (positions.Run, positions.EarlierRuns);
        if (run is not null && run.Id != runId) earlier = Unite(earlier, [run], MostOwn);
        var before = Math.Max(run?.ChangedAt ?? 0, earlier is [.., var last] ? last.ChangedAt : 0);
        return positions with { Run = new ReplicaRun(runId, Math.Max(now, Math.BitIncrement(before))), EarlierRuns = earlier };
    }

    /// <summary>Those of the runs that a peer has seen of this node which its files lack, in whole or in part.</summary>
    public static ImmutableArray<ReplicaRun> Lost(ReplicationPositions positions, ImmutableArray<ReplicaRun> seen) =>
        seen.RemoveAll(run => positions.Run?.Includes(run) == true || Has(positions.EarlierRuns, run, MostOwn));

    /// <summary>Peers go on showing lost runs. Those count as this node's own from now on, so that each loss is found once.</summary>
    public static ReplicationPositions Accept(ReplicationPositions positions, ImmutableArray<ReplicaRun> lost) =>
        positions with { EarlierRuns = Unite(positions.EarlierRuns, lost, MostOwn) };

    /// <returns>The same object if nothing is new.</returns>
    public static ImmutableDictionary<NodeName, ImmutableArray<ReplicaRun>> Unite(
        ImmutableDictionary<NodeName, ImmutableArray<ReplicaRun>> seen, IEnumerable<KeyValuePair<NodeName, ImmutableArray<ReplicaRun>>> more)
    {
        foreach (var (replica, runs) in more)
        {
            var known = seen.GetValueOrDefault(replica, []);
            if (Unite(known, runs, MostSeen) is var united && united != known) seen = seen.SetItem(replica, united);
        }

        return seen;
    }

    private static ImmutableArray<ReplicaRun> Unite(ImmutableArray<ReplicaRun> known, ImmutableArray<ReplicaRun> more, int most)
    {
        foreach (var run in more)
            if (!Has(known, run, most)) known = [.. known.Where(each => each.Id != run.Id).Append(run).OrderBy(each => each.ChangedAt).TakeLast(most)];
        return known;
    }

    /// <summary>A run from before the oldest one of a full list may have been in that list.</summary>
    private static bool Has(ImmutableArray<ReplicaRun> known, ReplicaRun run, int most) =>
        known.Any(each => each.Includes(run)) || (known.Length >= most && run.ChangedAt <= known[0].ChangedAt);
}
