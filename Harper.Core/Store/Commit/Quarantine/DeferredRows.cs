using Harper.Core.Identity;
using Harper.Core.Positions;

namespace Harper.Core.Commit;

/// <summary>Keeps a replica incomplete while rows that a copy has brought wait in the quarantine for its clock (rule 8, ADR 60).</summary>
internal static class DeferredRows
{
    /// <summary>Called when the replica may have stopped waiting for a copy.</summary>
    /// <param name="lacked">What it lacked until then.</param>
    public static void KeepIncomplete(CommitGroup group, MissingRows? lacked)
    {
        if (lacked is not { Cause: > MissingCause.Behind } || group.Positions.Missing?.Cause > MissingCause.Behind) return;
        group.Positions = ReplicaTransitions.OnRowsDeferred(group.Positions, lacked, TablesIn(group));
    }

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

    /// <summary>A deferred transaction of a stream does not count, because without it the replica only lags.</summary>
    private static IEnumerable<TableName> TablesIn(CommitGroup group) =>
        group.Quarantine.Deferred().Where(stored => stored.Copied).SelectMany(stored => stored.Entry.Transaction.Changes).Select(change => change.Table);
}
