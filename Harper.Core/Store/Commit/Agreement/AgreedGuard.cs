using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>Lets clients write an agreed table only through a draft, and notes what other nodes have written without one.</summary>
internal sealed class AgreedGuard : WriteGuard
{
    public static readonly AgreedGuard Instance = new();

    public override byte Format => MetaKeys.AgreedFormat;

    /// <summary>An expired row must outlast a clock that is ahead, or its node would give its key away early.</summary>
    public override double GraceMs => Eviction.RenewalMs;

    /// <summary>Whether a copy from this hub would bring an edge rows from before its last Raft commit, which no vector would show there (rule 49).</summary>
    public static bool IsBehindEdge(ReplicationPositions positions, DatabaseCatalog catalog, Edges.RowFilter filter, IEnumerable<Stamp> edgeVector)
    {
        // A copy from a hub that lacks rows removes none, so the edge would keep those that the copied commits have deleted or moved.
        var lacksRows = new ReplicaState(positions).LacksAsSource > MissingCause.Restore;
        var applied = lacksRows ? 0 : Agreement.AgreedOrigin.LatestIn(positions.Through);
        return edgeVector.Any(stamp => Agreement.AgreedOrigin.Is(stamp.Origin) && stamp.Version > applied)
            && filter.Down.Keys.Any(table => catalog.Find(table) is { IsAgreed: true });
    }

    /// <summary>
    /// Whether an edge has applied Raft commits that a copy from its hub lacks. The copy could bring back rows that have left the filter since.
    /// </summary>
    public static bool HasOvertaken(ReplicationPositions positions, ImmutableDictionary<NodeName, double> copyVector) =>
        Agreement.AgreedOrigin.LatestIn(copyVector) is > 0 and var copied && LatestCommit(positions) > copied;

    /// <summary>Includes the commits that have come only with copied rows, or with a copy of some tables.</summary>
    private static double LatestCommit(ReplicationPositions positions) =>
        Math.Max(Agreement.AgreedOrigin.LatestIn(positions.Through), Agreement.AgreedOrigin.LatestIn(positions.Seen));

    /// <summary>
    /// Whether a hub takes committed rows from an edge's copy. That copy has no declarations, so its table names are valid only if the edge is not ahead.
    /// Only a hub that has lost rows needs them.
    /// </summary>
    public static bool TakesFromEdge(CommitGroup group, EdgeVector edge, in CopiedChange copied)
    {
        if (!Agreement.AgreedOrigin.Is(copied.Stamp.Origin)) return true;
        var (positions, table) = (group.Positions, copied.Change.Table);
        return positions.Missing is { Cause: MissingCause.Repair } && group.State.Tables.ContainsKey(table)
            && Agreement.AgreedOrigin.LatestIn(edge.Versions) <= LatestCommit(positions);
    }

    public override CommitResult.Rejected? Admit(CommitGroup group, CommitRequest.Local request, TableDefinition table, in LocalWrite write, bool isDraft) =>
        isDraft || write.Mode is WriteMode.Check or WriteMode.Publish ? null
        : new(CommitRejection.Overloaded, $"The cluster now decides the writes to '{write.Table}', so nothing was written: try again")
        { Case = Operations.WriteCase.Replan };

    public override void OnReceived(CommitGroup group, PendingRow row, Stamp stamp) => UndecidedWrite.Note(group, row, stamp);

    public override void OnMerged(CommitGroup group, TransactionChanges changes, Stamp stamp) => UndecidedWrite.NoteTwins(group, changes, stamp);
}
