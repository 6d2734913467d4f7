using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;

namespace Harper.Core.Commit;

/// <summary>
/// While rows that a copy has brought wait in the quarantine for the clock, keeps the replica incomplete and limits its session tokens (rule 8, ADR 60).
/// </summary>
internal static class DeferredRows
{
    /// <summary>Called when the replica may have stopped waiting for a copy.</summary>
    /// <param name="lacked">What it lacked until then.</param>
    public static void KeepIncomplete(CommitGroup group, MissingRows? lacked)
    {
        if (lacked is not { Cause: > MissingCause.Behind } || group.Positions.Missing?.Cause > MissingCause.Behind) return;
        group.Positions = ReplicaTransitions.OnRowsDeferred(group.Positions, lacked, TablesIn(group));
    }

    /// <summary>Refuses the session tokens that only this copy would meet, because a deferred row may have overwritten a write of any origin.</summary>
    /// <param name="before">The vector before the copy ended.</param>
    public static void OnCopyEnd(CommitGroup group, ImmutableDictionary<NodeName, double> before)
    {
        if (group.Positions.DeferredCopies.IsEmpty || !TablesIn(group).Any()) return;
        foreach (var (origin, version) in group.Positions.Through)
        {
            var shown = before.GetValueOrDefault(origin);
            if (version > shown) group.Positions = ShownUpTo(group.Positions, origin, shown);
        }
    }

    /// <summary>Repeats <see cref="OnCopyEnd"/> for a database that opens with deferred rows. The vector from before the copy is not stored.</summary>
    public static ReplicationPositions OnOpen(ReplicationPositions positions) =>
        positions.CopiedAt.Keys.Aggregate(positions, (limited, origin) => ShownUpTo(limited, origin, 0));

    /// <summary>Refuses the session token of a change that came without its value, if the change that superseded it may be deferred here (rule 9).</summary>
    public static void OnStubs(CommitGroup group, CommitRequest.Remote request)
    {
        var stamp = request.Transaction.Stamp;
        if (request.Stubs.IsEmpty || !group.Positions.DefersChanges) return;
        foreach (var stub in request.Stubs)
        {
            if (!group.State.Tables.TryGetValue(stub.Table, out var table) || group.Find(table, stub.Key).Current?.Base >= stamp) continue;
            group.Positions = group.Positions.WithDeferredCopy(stamp);
            return;
        }
    }

    public static void OnReleased(CommitGroup group)
    {
        if (new ReplicaState(group.Positions).AwaitsDeferredRows) group.Positions = ReplicaTransitions.OnRowsReleased(group.Positions, TablesIn(group));
    }

    private static ReplicationPositions ShownUpTo(ReplicationPositions positions, NodeName origin, double version) =>
        positions.WithDeferredCopy(new Stamp(Math.BitIncrement(version), origin));

    /// <summary>A deferred transaction of a stream does not count, because without it the replica only lags.</summary>
    private static IEnumerable<TableName> TablesIn(CommitGroup group) =>
        group.Quarantine.Deferred().Where(stored => stored.Copied).SelectMany(stored => stored.Entry.Transaction.Changes).Select(change => change.Table);
}
