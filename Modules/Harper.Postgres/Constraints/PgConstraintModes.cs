using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Postgres;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Runs SET CONSTRAINTS.</summary>
internal static class PgConstraintModes
{
    public static async ValueTask<string> RunAsync(
        PgSession session, PgStatement.SetConstraints statement, PgReplies replies, bool isLast, CancellationToken cancellation)
    {
        var transaction = session.Transaction;
        if (!transaction.IsInBlock && isLast) replies.Warning("25P01", "SET CONSTRAINTS can only be used in transaction blocks");
        var judged = statement.IsDeferred || transaction.Pending.Deferred.Waiting.IsEmpty ? null : transaction.Pending.First?.Database;
        if (judged is { } name) await transaction.Locks.CatchUpAsync(name, cancellation).ConfigureAwait(false);
        using var host = session.HostOf(statement, cancellation);
        var context = transaction.ContextOf(host);
        foreach (var path in statement.Constraints) RefuseUnknown(context.Catalog, path, statement.IsDeferred);
        var names = statement.Constraints.ConvertAll(path => path[^1].Value);
        var pending = judged is { } database ? Judged(new PgConstraints(session.Parts, database, context), names, context) : transaction.Pending;
        transaction.SetConstraints(pending.Deferred.Setting(names, statement.IsDeferred));
        return "SET CONSTRAINTS";
    }

    private static PendingRows Judged(PgConstraints constraints, List<string> names, PgContext context)
    {
        try
        {
            constraints.JudgeDeferred(names);
            return constraints.Rows.Pending;
        }
        catch (OperationError broken) when (broken.Violation is not null)
        {
            throw Violations.Described(broken, context);
        }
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
        .. table.Checks.Select(check => (check.Name, Deferral.NotDeferrable)),
    ];
}
