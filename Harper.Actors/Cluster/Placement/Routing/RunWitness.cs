using System.Collections.Immutable;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;

namespace Harper.Actors.Routing;

/// <summary>
/// Both sides of <see cref="SetBackReplica"/> for one table: gathers and stores the runs of the replicas, and checks those that peers have seen of this node.
/// Safe for any thread.
/// </summary>
internal sealed class RunWitness(RoutedTable routed)
{
    private ImmutableDictionary<NodeName, ImmutableArray<ReplicaRun>> _noted = [];
    private PositionUpdate.RunsLost? _lost;
    private int _hasBegunLife;

    /// <summary>A peer has shown that this node's files were set back, and the writer has yet to store what follows.</summary>
    public bool IsSetBack => Volatile.Read(ref _lost) is not null;

    private IDatabaseHandle Database => routed.Table.Database;

    /// <summary>
    /// What this node tells its peers, with what it has only heard from others. Say A and B have lost the same rows, and only A has met the witness. B then
    /// hears of its own loss together with A's new life. Otherwise each would vouch for the other's, and no loss would be reported.
    /// </summary>
    public ImmutableDictionary<NodeName, ImmutableArray<ReplicaRun>> Show()
    {
        var seen = WithUnstored(Database.Engine.Positions.SeenRuns);
        return Database.Engine.Counts.SyncedRun is { } own ? seen.SetItem(routed.Self, [own]) : seen;
    }

    /// <summary>Takes what a peer shows.</summary>
    public void Hear(ImmutableDictionary<NodeName, ImmutableArray<ReplicaRun>> shown)
    {
        Note(shown);
        if (SetBackReplica.Lost(Database.Engine.Positions, shown.GetValueOrDefault(routed.Self, [])) is [_, ..] lost)
            Volatile.Write(ref _lost, new PositionUpdate.RunsLost(lost));
    }

    public void Note(IEnumerable<KeyValuePair<NodeName, ImmutableArray<ReplicaRun>>> runs) =>
        ImmutableInterlocked.Update(ref _noted, noted => SetBackReplica.Unite(noted, runs));

    /// <summary>Comes before this node gives up rows on the word of a replica. False: the writer has refused.</summary>
    public async ValueTask<bool> StoreAsync()
    {
        var stored = Database.Engine.Positions.SeenRuns;
        var seen = WithUnstored(stored);
        return ReferenceEquals(seen, stored)
            || await Database.CommitAsync(new CommitRequest.Positions([new PositionUpdate.RunsSeen(seen)])).ConfigureAwait(false) is not CommitResult.Rejected;
    }

    /// <summary>Begins a new life if <see cref="IsSetBack"/> calls for one. False: it was not set. One call at a time.</summary>
    /// <exception cref="Core.Operations.OperationError">The writer has refused.</exception>
    public async ValueTask<bool> AcceptLossAsync()
    {
        if (Volatile.Read(ref _lost) is not { } lost) return false;
        var life = routed.Table.Life;
        var seen = new PositionUpdate.RunsSeen(WithUnstored(Database.Engine.Positions.SeenRuns));
        await Database.CommitOrThrowAsync<CommitResult.Applied>(new CommitRequest.Positions([seen, lost])).ConfigureAwait(false);
        if (routed.Table.Life != life) Volatile.Write(ref _hasBegunLife, 1);
        Interlocked.CompareExchange(ref _lost, null, lost);
        return true;
    }

    /// <summary>True once for each new life, so that the operator is warned.</summary>
    public bool TakeNewLife() => Interlocked.Exchange(ref _hasBegunLife, 0) == 1;

    /// <summary>Only the nodes of the layout count, so that one which was removed and forgotten does not come back with the word of a peer.</summary>
    private ImmutableDictionary<NodeName, ImmutableArray<ReplicaRun>> WithUnstored(ImmutableDictionary<NodeName, ImmutableArray<ReplicaRun>> stored)
    {
        if (routed.Routing is not { Layout: var layout }) return stored;
        var unstored = Volatile.Read(ref _noted).Concat(Database.Streams?.Runs ?? []);
        return SetBackReplica.Unite(stored, unstored.Where(each => each.Key != routed.Self && layout.Names(each.Key)));
    }
}
