using Npgsql;

namespace Harper.Migrate;

/// <summary>Creates the schema at the target in a transaction that is rolled back, so that the node itself says what it refuses.</summary>
internal sealed class SchemaTrial(Session target, Action<Finding> report)
{
    private const string Relations = """
        SELECT relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = 'public' AND relkind IN ('r', 'v', 'm') LIMIT 1
        """;

    // A transaction cannot write to both kinds of table.
    private const string ConsistencyProbe = "CREATE TABLE harper_migrate.probe (id int PRIMARY KEY); INSERT INTO harper_migrate.probe VALUES (1)";

    private readonly HashSet<string> _refusedTables = [];

    /// <returns>The entries that the target accepts.</returns>
    public async Task<List<DumpEntry>> RunAsync(IEnumerable<DumpEntry> entries)
    {
        await target.BeginDdlAsync();
        var accepted = new List<DumpEntry>();
        if (await CheckDatabaseAsync() is { } unsuitable)
        {
            report(unsuitable);
        }
        else
        {
            foreach (var entry in entries.OrderBy(entry => !entry.PrecedesRows))
            {
                if (await TryCreateAsync(entry)) accepted.Add(entry);
            }

            await CheckBodiesAsync(accepted.Where(entry => entry.Type is "FUNCTION" or "PROCEDURE"));
        }

        await target.ExecuteAsync("ROLLBACK");
        return accepted;
    }

    private async Task<Finding?> CheckDatabaseAsync()
    {
        const string Subject = "the target database", Remedy = "Use a new database from CREATE DATABASE.";
        if (await target.ValueAsync("SHOW is_superuser") != "on")
            return Finding.Error("the target's user", "only a super_user can apply rows without firing triggers", "Name a super_user in --to.");
        if (await target.ValueAsync(Relations) is { Length: > 0 } name) return Finding.Error(Subject, $"it is not empty, but has {name}", Remedy);
        if (await TryAsync(StateStore.Schema) is { } refusal) return Finding.Error(Subject, refusal, Remedy);
        return await TryAsync(ConsistencyProbe) is null ? null : Finding.Error(Subject, "its new tables are not strongly consistent", Remedy);
    }

    private async Task<bool> TryCreateAsync(DumpEntry entry)
    {
        target.Connection.Notice += OnNotice;
        var refusal = await TryAsync(entry.Sql);
        target.Connection.Notice -= OnNotice;
        if (refusal is null) return true;

        // A refused table's indexes and constraints would only repeat its error.
        if (_refusedTables.Any(table => refusal.StartsWith($"relation \"{table}\" does not exist", StringComparison.Ordinal))) return false;
        if (entry.Type == "TABLE") _refusedTables.Add(entry.Name);
        report(entry.Type is "COMMENT" or "STATISTICS"
            ? Finding.Warning(entry.Title, refusal, "It is left out, which affects no query result.")
            : Finding.Error(entry.Title, refusal, $"Change it at the source, or leave it out with --exclude '{entry.Name}'."));
        return false;

        void OnNotice(object sender, NpgsqlNoticeEventArgs notice)
        {
            if (entry.Type != "EXTENSION") report(Finding.Warning(entry.Title, notice.Notice.MessageText, "Test the queries that use it."));
        }
    }

    /// <summary>A dump creates functions before the tables that they use, so their bodies can be checked only at the end.</summary>
    private async Task CheckBodiesAsync(IEnumerable<DumpEntry> routines)
    {
        await target.ExecuteAsync("SET LOCAL check_function_bodies = on; SET LOCAL search_path = public");
        foreach (var routine in routines)
        {
            if (await TryAsync("CREATE OR REPLACE" + routine.Sql["CREATE".Length..]) is { } refusal)
                report(Finding.Warning(routine.Title, $"calls may fail: {refusal}", "Rewrite it if the application uses it."));
        }
    }

    private async Task<string?> TryAsync(string sql)
    {
        await target.ExecuteAsync("SAVEPOINT trial");
        try
        {
            await target.ExecuteDdlAsync(sql);
            await target.ExecuteAsync("RELEASE trial");
            return null;
        }
        catch (PostgresException error) when (!Failures.IsTransient(error))
        {
            await target.ExecuteAsync("ROLLBACK TO trial; RELEASE trial");
            return Failures.Describe(error);
        }
    }
}
