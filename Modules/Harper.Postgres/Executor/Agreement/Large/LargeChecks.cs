using Harper.Actors.Operations.Sql;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>
/// Checks unique keys and foreign keys for changes that are stored as intents. Earlier writers have ended (<see cref="BatchLocks"/>),
/// and the leader checks each later write against those intents (ADR 46).
/// </summary>
internal sealed class LargeChecks(LargeScope scope)
{
    private readonly PgTransaction _transaction = scope.Transaction;

    /// <summary>Checks the constraints that are due at the end of a statement, and leaves the others to the transaction.</summary>
    /// <param name="isUnfinished">The changes include a part of a running statement, so nothing is due yet.</param>
    public async Task CheckAsync(List<ChangeList> changes, Func<Reference, bool> isEnforced, bool isUnfinished = false)
    {
        var deferred = _transaction.Pending.Deferred;
        foreach (var list in changes)
        {
            HashSet<(string Constraint, bool IsDeferred)> postponed = [];
            await RunAsync(list.Table.Name, list.ReadAll, IsDue, isEnforced).ConfigureAwait(false);
            var checks = postponed.Select(one => new SpilledCheck(one.Constraint, list.Table.Name, list.ReadAll, !one.IsDeferred));
            deferred = deferred with { Spilled = deferred.Spilled.AddRange(checks) };

            bool IsDue(string constraint, Deferral declared)
            {
                var isDeferred = deferred.Defers(constraint, declared);
                if (!isDeferred && !isUnfinished) return true;
                postponed.Add((constraint, isDeferred));
                return false;
            }
        }

        _transaction.SetConstraints(deferred);
    }

    public async Task CheckDeferredAsync(Predicate<SpilledCheck> isMeant)
    {
        var deferred = _transaction.Pending.Deferred;
        foreach (var check in deferred.Spilled.FindAll(isMeant))
            await RunAsync(check.Table, check.Changes, (name, _) => name == check.Constraint, static _ => true).ConfigureAwait(false);
        _transaction.SetConstraints(deferred with { Spilled = deferred.Spilled.RemoveAll(isMeant) });
    }

    private async Task RunAsync(
        TableName name, Func<IEnumerable<RowChange>> changes, Func<string, Deferral, bool> isDue, Func<Reference, bool> isEnforced)
    {
        Func<TableDefinition, string, Deferral, bool> isKeyDue = (_, constraint, declared) => isDue(constraint, declared);
        Func<Reference, bool> isReferenceDue = reference => isEnforced(reference) && isDue(reference.Key.Name, reference.Key.Deferral);

        // A check that has passed stays valid, so after a wait the pass continues where it was.
        using var rest = changes().GetEnumerator();
        var hasMore = rest.MoveNext();
        await scope.ReadAsync(async latest =>
        {
            latest.NoteWrite(name);
            using var snapshot = scope.OpenSnapshot();
            var inSnapshot = snapshot is null ? null : JudgeOfSnapshot(snapshot, latest, name);
            for (var table = latest.Table(name); hasMore; hasMore = rest.MoveNext())
            {
                var change = rest.Current with { Table = table };
                latest.Judge.CheckKeys(change, isKeyDue);
                inSnapshot?.CheckReferences(change, reference => reference.Child.Name == name && isReferenceDue(reference));
                try
                {
                    latest.Judge.CheckReferences(change, isReferenceDue);
                }
                catch (OperationError error) when (inSnapshot is not null && error.Violation is { Kind: ViolationKind.NoParent })
                {
                    throw PgIsolation.ConcurrentUpdate();
                }
                catch (OperationError error) when (snapshot is not null && HasMissedChild(snapshot, latest, change, error.Violation))
                {
                    throw PgIsolation.ConcurrentUpdate();
                }

                await latest.Host.PauseIfDueAsync().ConfigureAwait(false);
            }

            return true;
        }).ConfigureAwait(false);
    }

    /// <summary>After DDL, an action finds only the children in the transaction's snapshot. A retry acts on the newer ones too.</summary>
    private bool HasMissedChild(SqlHost snapshot, LatestRows latest, RowChange parent, Violation? violation) =>
        violation is { Kind: ViolationKind.HasChildren }
        && latest.Judge.Of(parent.Table).Children.Exists(reference => reference.Key.Name == violation.Constraint
            && reference.ActionOn(parent) > ReferentialAction.Restrict
            && snapshot.Session.HasChanged(scope.Database.Name, reference.Child.Name));

    /// <summary>Above READ COMMITTED, a parent must also be in the transaction's snapshot. Null if no parent has changed since.</summary>
    private ConstraintJudge? JudgeOfSnapshot(SqlHost snapshot, LatestRows latest, TableName child)
    {
        var rows = new SessionRows(scope.Database.Name, _transaction.ContextOf(snapshot), snapshot.Session, sequences: null);
        var hasChanged = latest.Judge.Of(latest.Table(child)).Parents.Exists(reference => rows.HasChanged(reference.Parent));
        return hasChanged ? new ConstraintJudge(latest.Judge.Rows) { Snapshot = rows } : null;
    }
}
