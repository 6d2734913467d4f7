using Npgsql;

namespace Harper.Migrate;

/// <summary>The subscription with which PostgreSQL follows the target after the cutover.</summary>
internal sealed class ReverseReplication(Session source, string migrationName)
{
    public const string Suffix = "_reverse";

    private readonly string _name = migrationName + Suffix;

    public Task<bool> ExistsAsync() => source.IsTrueAsync("SELECT true FROM pg_subscription WHERE subname = $1", _name);

    public async Task CheckAsync(List<Table> tables)
    {
        if (!await source.IsTrueAsync("SELECT current_setting('is_superuser') = 'on'"))
            throw new MigrationException("--reverse needs a superuser at the source. Change the user of --from, or cut over without --reverse.");

        // PostgreSQL finds a row without a key by comparing all columns, and its subscription stalls if one has no equality.
        foreach (var table in tables.Where(table => table.Key.Length == 0))
        {
            try
            {
                await source.ExecuteAsync($"SELECT DISTINCT * FROM {table.Name} LIMIT 0");
            }
            catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.UndefinedFunction)
            {
                throw new MigrationException($"PostgreSQL cannot follow {table.Name}, which has no key: {error.MessageText}. "
                    + "Cut over without --reverse, or add a primary key and migrate again.");
            }
        }
    }

    /// <summary>The subscription starts disabled, so that the two directions never run at the same time.</summary>
    public async Task CreateAsync(Session target, List<Table> tables, ServerUrl url)
    {
        await new Publisher(target, _name).PublishAsync(tables);
        var connection = SqlText.Literal("connect_timeout=15 " + url.ForLibpq(withPassword: true));

        // If the statement failed, PostgreSQL would write it to its log, with the password.
        await source.ExecuteAsync("SET log_min_error_statement = panic");
        await source.ExecuteAsync($"CREATE SUBSCRIPTION {_name} CONNECTION {connection} PUBLICATION {_name} WITH (copy_data = false, enabled = false)");

        // PostgreSQL only warns of a missing publication, and creates its slot wherever the URL leads.
        const string HasSlot = "SELECT true FROM pg_replication_slots WHERE slot_name = $1 AND database = current_database()";
        if (await target.IsTrueAsync(HasSlot, _name)) return;
        await source.ExecuteAsync($"DROP SUBSCRIPTION {_name}");
        throw new MigrationException($"from the source, {url} is not the target database. Name it with --reverse-url, and run --cutover again.");
    }

    /// <summary>How to replicate the tables that were created after the cutover. Empty if there are none.</summary>
    public async Task<string> AdviceForNewTablesAsync(Session target, List<Table> tables)
    {
        const string Published = "SELECT format('%I.%I', schemaname, tablename) FROM pg_publication_tables WHERE pubname = $1";
        var names = string.Join(", ", tables.Select(table => table.Name).Except(await target.ColumnAsync(Published, _name)));
        if (names.Length == 0) return "";
        return $" New tables do not replicate by themselves. Empty {names} at the source, run ALTER PUBLICATION {_name} ADD TABLE {names} "
            + $"at the target, and then ALTER SUBSCRIPTION {_name} REFRESH PUBLICATION at the source.";
    }

    public Task EnableAsync() => source.ExecuteAsync($"ALTER SUBSCRIPTION {_name} ENABLE");

    public async Task CatchUpAsync(Session target)
    {
        var mark = await target.LsnAsync("SELECT pg_current_wal_lsn()");
        var late = $"the subscription {_name} has not caught up within a minute. Look for errors in PostgreSQL's log, and try again.";
        await Tasks.UntilAsync(async () => await new Publisher(target, _name).ConfirmedAsync() >= mark, late, source.Cancellation);
    }

    /// <param name="target">Null if it is unavailable.</param>
    public async Task DropAsync(Session? target)
    {
        if (await ExistsAsync())
        {
            // Without its slot, a subscription can be dropped even if the source cannot reach the target.
            await source.ExecuteAsync($"ALTER SUBSCRIPTION {_name} DISABLE");
            await source.ExecuteAsync($"ALTER SUBSCRIPTION {_name} SET (slot_name = NONE)");
            await source.ExecuteAsync($"DROP SUBSCRIPTION {_name}");
        }

        if (target is not null && await target.IsTrueAsync("SELECT true FROM pg_publication WHERE pubname = $1", _name))
            await new Publisher(target, _name).DropAsync();
    }
}
