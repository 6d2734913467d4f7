using Harper.Actors.Operations.Conflicts;
using Harper.Core.Constraints;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Lists violations and conflicts with the rights of a session's user (ADR 72).</summary>
internal sealed class SessionMergeReports(PgSession session) : IMergeReports
{
    /// <summary>The scan after DDL can take longer than a client waits for its connection.</summary>
    private static readonly TimeSpan DumpTimeout = TimeSpan.FromSeconds(5);

    public Task<IEnumerable<ListedViolation>> ReadViolationsAsync(PgCatalog catalog) => ReportOf(catalog).ViolationsAsync(session.Cancellation);

    public Task<List<ListedConflict>> ReadConflictsAsync(PgCatalog catalog) => ReportOf(catalog).ConflictsAsync(session.Parts.Conflicts, session.Cancellation);

    /// <summary>Without --verbose, pg_dump prints only the warnings that it gets while it connects.</summary>
    public async Task WarnDumpAsync()
    {
        var settings = session.Transaction.Settings;
        if (settings["application_name"] != "pg_dump" || !session.Parts.Data.Databases.All.Any(one => one.Engine.Catalog.HasLocalLocks)) return;

        using var timeout = new CancellationTokenSource(DumpTimeout);
        using var host = session.HostOf("", default);
        try
        {
            var violations = await ReportOf(new PgCatalog(host, settings)).ViolationsAsync(timeout.Token, maxPerTable: 1).ConfigureAwait(false);
            foreach (var violation in violations)
            {
                session.Warn($"table \"{violation.Table}\" has rows that violate its constraints, so restoring its data will fail: "
                    + "repair the rows in harper_constraint_violations, and dump again");
            }
        }
        catch (OperationCanceledException)
        {
            session.Warn("some tables are still being checked for constraint violations: read harper_constraint_violations before you rely on this dump");
        }
    }

    private MergeReport ReportOf(PgCatalog catalog)
    {
        var listed = catalog.Databases.Append(catalog.Settings.Database).ToHashSet();
        return new(session.Parts.Data, session.Caller, (database, _) => listed.Contains(database.Value), session.Warn);
    }
}
