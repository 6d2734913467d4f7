using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Schema;

namespace Harper.Core.Positions;

/// <summary>What a caller wants of a replica.</summary>
internal enum ReplicaUse
{
    /// <summary>Answer a read that may be stale. Without a table: any such read.</summary>
    Read,

    /// <summary>Answer a linearizable read, once the replica has applied the leader's last commit.</summary>
    ReadCurrent,

    /// <summary>Conclude from an absent row that its record does not exist.</summary>
    TrustAbsence,

    /// <summary>Validate writes as the Raft leader.</summary>
    Lead,

    /// <summary>Provide a full copy or a backup that counts as complete.</summary>
    Copy,

    /// <summary>Count as a full replica, for a consistency check or before another node stops or leaves.</summary>
    Count,

    /// <summary>Move rows of a sharded table, or confirm to another node that it may discard its copies of them.</summary>
    Rebalance,
}

/// <summary>What keeps a replica from a use.</summary>
internal enum ReplicaGap
{
    None,

    /// <summary>Rows are missing. <see cref="ReplicationPositions.Missing"/> has the cause.</summary>
    Rows,

    /// <summary>The rows may show parts of transactions, as during a full copy.</summary>
    Commits,

    /// <summary>Rows refer to blobs whose contents are missing.</summary>
    Blobs,
}

/// <summary>What a replica of a database knows that it lacks, and the one decision that follows from it (ADR 60).</summary>
/// <param name="MissingBlobs">The number of blob contents that rows refer to and that the replica lacks.</param>
internal readonly record struct ReplicaState(ReplicationPositions Positions, long MissingBlobs = 0)
{
    /// <summary>Whether every read is allowed, whatever its table.</summary>
    public bool ServesAllReads => Positions is { Missing: null, Copy: null, Rest: null } && !HasPartialCommit;

    /// <summary>
    /// Whether rows of a Raft commit have come ahead of that commit, as from a repaired replica or a consistency check. An edge is exempt, because rows
    /// that enter its filter always do, and it must serve while it is offline.
    /// </summary>
    public bool HasPartialCommit
    {
        get
        {
            var seen = Positions.Seen.IsEmpty ? 0 : AgreedOrigin.LatestIn(Positions.Seen);
            if (seen <= Positions.AnyLossUpTo || Positions.ReceivesFilteredRows) return false;
            var applied = AgreedOrigin.LatestIn(Positions.Through);

            // An earlier release has recorded no loss after a repair that found no complete replica.
            var isAfterOwnRepair = applied == 0 && AgreedOrigin.LatestIn(Positions.Floor) >= seen;
            return seen > applied && !isAfterOwnRepair;
        }
    }

    /// <summary>No running copy will bring the rest of the partial commit.</summary>
    public bool AwaitsPartialCommit => Positions is { Copy: null, Rest: null } && HasPartialCommit;

    /// <summary>What this replica tells the receiver of a copy about itself.</summary>
    public MissingCause LacksAsSource => Allows(ReplicaUse.Copy) ? MissingCause.None : Positions.Missing!.Cause;

    /// <summary>The replica is new to its peers, and takes their earlier writes from their logs instead of a copy.</summary>
    public bool AwaitsBacklog => Positions is { Missing.Cause: MissingCause.Behind, Copy: null, Rest: null };

    /// <summary>The replica's copy has ended, but some of the copied rows are ahead of its clock (rule 8).</summary>
    public bool AwaitsDeferredRows => Positions is { Missing.Cause: MissingCause.AddedTables, Copy: null, SetBackAt: null };

    /// <summary>Raft commits do not count, because a single node has them too.</summary>
    public bool HasOnlyWritesOf(NodeName self) => Positions.Cursors.IsEmpty && Positions.Through.Keys.All(origin => origin == self || AgreedOrigin.Is(origin));

    public bool Allows(ReplicaUse use, TableDefinition? table = null) => GapFor(use, table) == ReplicaGap.None;

    /// <param name="table">Null: the question is about the whole database.</param>
    public ReplicaGap GapFor(ReplicaUse use, TableDefinition? table = null)
    {
        if (Positions.Missing is { } missing && LacksRows(missing, use, table)) return ReplicaGap.Rows;
        var isUnordered = Positions is not { Copy: null, Rest: null } || HasPartialCommit;
        if (isUnordered && LacksCommits(use, table)) return ReplicaGap.Commits;
        if (use == ReplicaUse.ReadCurrent && Positions.ReceivesFilteredRows && HasRowsAheadOfRaft()) return ReplicaGap.Commits;
        return MissingBlobs > 0 && use == ReplicaUse.Count ? ReplicaGap.Blobs : ReplicaGap.None;
    }

    private bool LacksRows(MissingRows missing, ReplicaUse use, TableDefinition? table)
    {
        if (table is not null && !IsFilledByCopy(table)) return false;

        // A copy of the whole database also brings rows of the tables that stay readable, and so does the log that follows it.
        var mayGetRows = Positions.Copy is { IsPartial: false } || (AwaitsDeferredRows && Positions.Rest is not null);
        if (table is not null && !missing.Tables.Allows(table.Name)) return use == ReplicaUse.TrustAbsence && mayGetRows;
        return use switch
        {
            ReplicaUse.Read => missing.Cause > MissingCause.Behind,

            // If only some tables are missing, each read of one of them is refused by itself.
            ReplicaUse.ReadCurrent => missing.Cause > MissingCause.Behind && (table is not null || missing.Tables == TableFilter.All),

            // After any other cause, the version vector shows whether the leader has all commits.
            ReplicaUse.Lead => missing.Cause == MissingCause.Repair,
            ReplicaUse.Rebalance => missing.Cause == MissingCause.Repair,
            ReplicaUse.Copy => missing.Cause >= MissingCause.Restore,
            ReplicaUse.Count => missing.Cause > MissingCause.Behind || Positions.Copy is not null,
            _ => true,
        };
    }

    /// <summary>No peer has the rows of a local table, and the replicas of a fully sharded table track their shares themselves (rule 43).</summary>
    public static bool IsFilledByCopy(TableDefinition table) => table is { Replicate: not false, IsRouted: false } and not { IsPending: true, Id: 0 };

    private bool LacksCommits(ReplicaUse use, TableDefinition? table) => use switch
    {
        ReplicaUse.Read => table is { IsAgreed: true } ? HasRowsAheadOfRaft() : IsRewrittenAheadOfRaft(table),
        ReplicaUse.TrustAbsence => table is { IsAgreed: false } && IsRewrittenAheadOfRaft(table),
        ReplicaUse.ReadCurrent => HasRowsAheadOfRaft() || CopiesSkippedCommits(),
        ReplicaUse.Lead => Positions.IsFirstCopyRunning,

        // The rows of a copy are not synced before its end.
        ReplicaUse.Rebalance => Positions.Copy is not null,
        _ => false,
    };

    /// <summary>A copy that brings nothing new leaves the rows at one commit, so an established voter keeps serving while it merges.</summary>
    private bool HasRowsAheadOfRaft() => AgreedOrigin.LatestIn(Positions.Seen) > AgreedOrigin.LatestIn(Positions.Through);

    /// <summary>A copy brings all declarations first, so a rewritten table is empty until the rest of the copy, or the log, has brought its new rows.</summary>
    private bool IsRewrittenAheadOfRaft(TableDefinition? table) => table?.Declaration?.Life.SwappedAt > AgreedOrigin.LatestIn(Positions.Through);

    /// <summary>The vector of a node with a filter has passed over commits that the running copy may still bring.</summary>
    private bool CopiesSkippedCommits()
    {
        if (Positions.Copy is not { } copy) return false;
        foreach (var (origin, covered) in Positions.Covers)
        {
            // A change of the row filter narrows the copy, which may already have removed rows as of a later commit.
            if (AgreedOrigin.Is(origin) && (Positions.ReceivesFilteredRows || !covered.Includes(copy.Filter))) return true;
        }

        return false;
    }
}
