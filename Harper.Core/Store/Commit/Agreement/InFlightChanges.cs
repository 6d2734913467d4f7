using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>Lets a dry run see the Raft entries before it that are not applied yet (ADR 50).</summary>
internal static class InFlightChanges
{
    /// <summary>Whether they lead from the database's version to the basis of the draft.</summary>
    public static bool Continue(CommitRequest.Draft draft, double through) => draft.InFlight.IsEmpty
        ? through == draft.Basis.Version
        : through == draft.InFlightAfter || draft.InFlight.Any(transaction => transaction.Stamp.Version == through);

    /// <summary>The rows are rolled back with the rest of the dry run.</summary>
    public static void Apply(CommitGroup group, CommitRequest.Draft draft, double through)
    {
        foreach (var transaction in draft.InFlight)
        {
            if (transaction.Stamp.Version <= through) continue;
            foreach (ref readonly var change in transaction.Changes.AsSpan())
            {
                if (change.Kind != ChangeKind.Message && TableChanges.FindOrMake(group, change.Table) is { } table)
                    group.Apply(group.Find(table, change.Key), change, transaction.Stamp);
            }
        }
    }
}
