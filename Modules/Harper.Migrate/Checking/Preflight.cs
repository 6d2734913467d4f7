namespace Harper.Migrate;

/// <summary>Runs all checks, and changes neither server.</summary>
internal sealed class Preflight(Migration migration, Session source, Session target)
{
    private readonly SourceCatalog _catalog = new(source, migration.Excluded);
    private int _errors, _warnings;

    /// <returns>The objects to create at the target.</returns>
    public async Task<List<DumpEntry>> RunAsync()
    {
        migration.Print($"Checking {migration.Source.Url} and {migration.Target.Url}.");
        await foreach (var finding in SourceChecks.RunAsync(_catalog)) Report(finding);
        await CheckReplicationAsync();
        await CheckTimeZoneAsync();
        await CheckSchemaNamesAsync();
        var entries = await new SchemaTrial(target, Report).RunAsync(await DumpAsync());
        var tables = await _catalog.TablesAsync();
        foreach (var table in tables)
        {
            foreach (var finding in await ValueChecks.RunAsync(source, table)) Report(finding);
        }

        if (_errors > 0) throw new MigrationException($"the check failed (errors: {_errors}, warnings: {_warnings}). Nothing was changed.");
        migration.Print($"The check passed (tables: {tables.Count}, warnings: {_warnings}).");
        return entries;
    }

    private async Task<List<DumpEntry>> DumpAsync()
    {
        var relations = await _catalog.QueryAsync("SELECT name, nspname || '.' || relname FROM named JOIN schemas s ON s.oid = relnamespace WHERE excluded");
        var entries = await SchemaDump.ReadAsync(migration.PgDump, migration.Source.Url, relations.Select(row => row[0]), source.Cancellation);
        foreach (var name in migration.Excluded.Except(relations.Select(row => row[1])))
        {
            if (entries.RemoveAll(entry => entry.Name == name) == 0)
                Report(Finding.Error($"--exclude {name}", "the source has no such object", "Write the name with its schema, and without SQL quotes."));
        }

        return entries;
    }

    /// <summary>Hosted services grant replication through roles of their own, so only an attempt can tell.</summary>
    private async Task CheckReplicationAsync()
    {
        try
        {
            await using var connection = await migration.Source.OpenReplicationAsync(source.Cancellation);
        }
        catch (MigrationException failure)
        {
            Report(Finding.Error("replication", failure.Message, "Run ALTER ROLE ... REPLICATION for the user, and keep one of max_wal_senders free."));
        }
    }

    private async Task CheckTimeZoneAsync()
    {
        await using var session = await (migration.Source with { KeepsDefaults = true }).OpenAsync(source.Cancellation);
        if (await session.ValueAsync("SHOW TimeZone") is not ("UTC" or "Etc/UTC" or "GMT") and var zone)
            Report(Finding.Warning($"time zone {zone}", "the target's sessions start in UTC", "Set TimeZone in the application's connections."));
    }

    /// <summary>On a node, the name of the database is a second name of its schema <c>public</c>.</summary>
    private async Task CheckSchemaNamesAsync()
    {
        const string Remedy = "Create a target database with another name, and use that in --to.";
        var database = await target.ValueAsync("SELECT current_database()");
        if (database != "public" && (await _catalog.ColumnAsync("SELECT nspname FROM schemas")).Contains(database))
            Report(Finding.Error($"schema {database}", "the target database has the same name, so its objects would be stored in public", Remedy));
    }

    private void Report(Finding finding)
    {
        if (finding.IsError) _errors++;
        else _warnings++;
        migration.Print(finding.ToString());
    }
}
