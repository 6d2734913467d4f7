using Npgsql;

namespace Harper.Migrate;

/// <summary>A publication, and the replication slot of the same name.</summary>
internal sealed class Publisher(Session session, string name)
{
    /// <summary>FOR ALL TABLES would make updates fail in any later table without a replica identity.</summary>
    public Task PublishAsync(IEnumerable<Table> tables) =>
        session.ExecuteAsync($"CREATE PUBLICATION {name} FOR TABLE {string.Join(", ", tables.Select(table => table.Name))}");

    public Task<ulong> CreateSlotAsync() => session.LsnAsync("SELECT lsn FROM pg_create_logical_replication_slot($1, 'pgoutput')", name);

    /// <summary>Zero if the slot is missing or invalidated.</summary>
    public Task<ulong> ConfirmedAsync() =>
        session.LsnAsync("SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = $1 AND wal_status <> 'lost'", name);

    /// <summary>Returns an LSN after all commits so far. Writing a record flushes the asynchronous commits before it, so that they are sent.</summary>
    public Task<ulong> MarkAsync() => session.LsnAsync("SELECT pg_logical_emit_message(true, $1, '')", name);

    public async Task VerifyAsync(IEnumerable<Table> tables)
    {
        const string Published = """
            SELECT prrelid FROM pg_publication p JOIN pg_publication_rel ON prpubid = p.oid
            WHERE pubname = $1 AND pubinsert AND pubupdate AND pubdelete AND pubtruncate
            """;
        if (!(await session.ColumnAsync(Published, name)).Select(uint.Parse).ToHashSet().SetEquals(tables.Select(table => table.Id)))
            throw new MigrationException($"the publication {name} was dropped or altered. {MigrationException.StartOver}");
    }

    public async Task DropAsync()
    {
        await Tasks.UntilAsync(TryDropSlotAsync, $"the replication slot {name} is still in use. Stop its consumer, and try again.", session.Cancellation);
        await session.ExecuteAsync($"DROP PUBLICATION IF EXISTS {name}");
    }

    private async Task<bool> TryDropSlotAsync()
    {
        try
        {
            if (await session.IsTrueAsync("SELECT true FROM pg_replication_slots WHERE slot_name = $1", name))
                await session.ExecuteAsync("SELECT pg_drop_replication_slot($1)", name);
            return true;
        }
        catch (PostgresException error) when (error.SqlState is PostgresErrorCodes.ObjectInUse or PostgresErrorCodes.UndefinedObject)
        {
            return false;
        }
    }
}
