using Harper.Actors.Operations;
using Harper.Actors.Operations.Sql;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Postgres;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Runs SET CONSTRAINTS, and the checks that were deferred.</summary>
internal static class PgConstraintModes
{
    public static async ValueTask<string> RunAsync(
        PgSession session, PgStatement.SetConstraints statement, PgReplies replies, bool isLast, CancellationToken cancellation)
    {
        var transaction = session.Transaction;
        if (!transaction.IsInBlock && isLast) replies.Warning("25P01", "SET CONSTRAINTS can only be used in transaction blocks");
        using var host = session.HostOf(statement, cancellation);
        var context = transaction.ContextOf(host);
        foreach (var path in statement.Constraints) RefuseUnknown(context.Catalog, path, statement.IsDeferred);
        var names = statement.Constraints.ConvertAll(path => path[^1].Value);
        if (!statement.IsDeferred)
        {
            await session.Triggers.FireDeferredAsync(names, cancellation).ConfigureAwait(false);
            await transaction.Large.CheckDeferredAsync(session.Caller, check => names is [] || names.Contains(check.Constraint), cancellation)
                .ConfigureAwait(false);
        }

        var pending = statement.IsDeferred ? transaction.Pending
            : await CheckAsync(session.Parts, transaction, session.Caller, transaction.Pending, names, cancellation).ConfigureAwait(false);
        transaction.SetConstraints(pending.Deferred.Setting(names, statement.IsDeferred));
        return "SET CONSTRAINTS";
    }

    /// <summary>Runs deferred checks under their locks, and returns the writes without those checks.</summary>
    /// <param name="names">The constraints to check, or none for all.</param>
    public static async Task<PendingRows> CheckAsync(
        PgParts parts, PgTransaction transaction, Caller caller, PendingRows pending, List<string> names, CancellationToken cancellation)
    {
        if (pending.Deferred.Waiting.IsEmpty || pending.First is not var (database, first)) return pending;
        if (!first.HasLocalConstraints) await transaction.Locks.CatchUpAsync(database, cancellation).ConfigureAwait(false);
        var locks = new PgWriteLocks(transaction.Locks, cancellation);
        return await Restarts.RunAsync<PendingRows>(parts, transaction, async _ =>
        {
            using var host = SqlHost.Of("SET CONSTRAINTS", null, parts.Data, caller, parts.Sql);
            host.Session.PendingSchema = pending.Schema;

            // The snapshot lacks the rows of a rewrite or a large load.
            host.Session.Snapshot = pending.Schema is null ? transaction.Isolation?.Snapshot.Share() : null;
            host.Begin(cancellation);
            var context = new PgContext(host, transaction.Settings, transaction.Began) { Pending = pending };
            using var run = new WriteDependencies(database, context, isDeclared: true);
            var constraints = new PgConstraints(database, context, dependencies: run);
            OperationError? violation = null;
            try
            {
                constraints.JudgeDeferred(names);
            }
            catch (OperationError broken) when (broken.Violation is not null)
            {
                violation = Violations.Described(broken, context);
            }

            transaction.Isolation?.LockedReads?.Add(run.Locks);
            await locks.AcquireAsync(run).ConfigureAwait(false);
            return violation is null ? new(constraints.Rows.Pending) : throw violation;
        }, cancellation).ConfigureAwait(false);
    }

    private static void RefuseUnknown(PgCatalog catalog, PgName[] path, bool isDeferred)
    {
        var deferrals = (
            from home in catalog.SchemasOf(path)
            from table in catalog.SchemaOf(home.Database).Tables
            where catalog.HomeOf(home.Database, table.Name) == home && catalog.Sight.Sees(new DatabaseName(home.Database), new TableName(table.Name))
            from constraint in ConstraintsOf(table)
            where constraint.Name == path[^1].Value
            select constraint.Deferral).ToList();
        if (deferrals is []) throw PgError.Of("42704", $"constraint \"{path[^1]}\" does not exist");
        if (isDeferred && deferrals.Contains(Deferral.NotDeferrable)) throw PgError.Of("42809", $"constraint \"{path[^1]}\" is not deferrable");
    }

    private static IEnumerable<(string Name, Deferral Deferral)> ConstraintsOf(TableDeclaration table) =>
    [
        .. table.Indexes.Where(index => index.Role >= IndexRole.UniqueConstraint).Select(index => (index.Name, index.Deferral)),
        .. table.ForeignKeys.Select(key => (key.Name, key.Deferral)),
        .. table.AllTriggers.Where(trigger => trigger.Deferral is not null).Select(trigger => (trigger.Name, trigger.Deferral!.Value)),
        .. table.OwnChecks.Select(check => (check.Name, Deferral.NotDeferrable)),
    ];
}
