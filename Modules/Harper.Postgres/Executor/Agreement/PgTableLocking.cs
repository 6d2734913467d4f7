using Harper.Actors.Operations.Sql;
using Harper.Core.Agreement;
using Harper.Core.Permissions;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Runs LOCK TABLE.</summary>
internal static class PgTableLocking
{
    public static async ValueTask<string> RunAsync(PgSession session, PgStatement.LockTables statement, bool isLast, CancellationToken cancellation)
    {
        var transaction = session.Transaction;
        if (isLast) PgCommands.NeedBlock(transaction, "LOCK TABLE");
        await transaction.Locks.TryFindNamesAsync(cancellation).ConfigureAwait(false);
        foreach (var table in TablesOf(session, statement))
        {
            // A dump that has listed its tables from a stale catalog must fail, even if it reads no rows.
            transaction.Isolation?.RefuseStale(table);
            var wanted = WantedLock.OfTable(table.Database, table.Definition.Name, statement.Mode);
            if (!await transaction.Locks.TryTakeAsync(table.Database, [wanted], statement.Wait, cancellation).ConfigureAwait(false))
                throw PgError.Of("55P03", $"could not obtain lock on relation \"{table.Name}\"");
        }

        // Whoever was waited for may have dropped one.
        _ = TablesOf(session, statement);
        return "LOCK TABLE";
    }

    /// <summary>Only a caller who could change any row of a table may keep all others from writing it.</summary>
    public static bool MayStopWriters(PgTable table, PgSession session)
    {
        return (May(Grants.Update, "update") || May(Grants.Delete, "delete")) && !session.IsUnderRule(table);

        bool May(Grants needed, string operation) => table.Permission.Granted.HasFlag(needed) && SqlOperation.IsListed(session.Caller, operation);
    }

    /// <summary>A dump asks for the weakest mode on all tables. That holds up no write, so an ordinary table can do without it.</summary>
    private static List<PgTable> TablesOf(PgSession session, PgStatement.LockTables statement)
    {
        using var host = session.HostOf(statement, default);
        var (catalog, tables) = (session.Transaction.ContextOf(host).Catalog, new List<PgTable>());
        var enough = statement.Mode switch
        {
            LockMode.AccessShare => Grants.Read,
            LockMode.RowExclusive => Grants.Insert | Grants.Update | Grants.Delete,
            _ => Grants.Update | Grants.Delete,
        };
        foreach (var written in statement.Targets)
        {
            var relation = catalog.Find(written.Path) ?? throw catalog.Missing(written.Path);
            if (relation.IsInTemporarySchema) continue;
            if (relation is PgTable known && !IsAllowed(known)) throw PgError.Of("42501", $"permission denied for table {known.Name}");
            if (relation is PgTable { Definition.HasLocks: true } table) tables.Add(table);
            else if (statement.Mode != LockMode.AccessShare)
                throw relation is PgTable other ? LockLowering.NotAgreed(other, "LOCK TABLE") : PgError.NotServed("LOCK TABLE of what is no table");
        }

        return tables;

        bool IsAllowed(PgTable table) => statement.Mode > LockMode.RowExclusive ? MayStopWriters(table, session) : (table.Permission.Granted & enough) != 0;
    }
}
