namespace Harper.Migrate;

/// <summary>Makes the source the primary again, after a cutover with reverse replication.</summary>
internal sealed class Fallback(Migration migration, Definition definition, Session source, Session target)
{
    private const string StopWrites = "Stop the application, end its open transactions, and run --fallback again.";

    /// <summary>The OIDs below this are the same on every server.</summary>
    private const uint FirstUserOid = 16384;

    private const string IsUserSchema = """
        nspname NOT IN ('pg_catalog', 'information_schema', 'harper_migrate')
        AND (nspname = 'public' OR nspname NOT IN (SELECT datname FROM pg_database))
        """;

    private readonly StateStore _store = new(target);
    private readonly ReverseReplication _reverse = new(source, definition.Name);

    public async Task RunAsync()
    {
        var state = await _store.ReadAsync();
        if (state.Phase != Phase.FallenBack)
        {
            if (state.Phase != Phase.CutOver || !await _reverse.ExistsAsync())
                throw new MigrationException("the source does not follow the target. --fallback needs an earlier --cutover --reverse.");
            await SwitchAsync();
            await _store.UpdateAsync(state, state with { Phase = Phase.FallenBack });
        }

        await _reverse.DropAsync(target);
        migration.Print("The fallback is complete. Connect the application to the source.");
    }

    private async Task SwitchAsync()
    {
        // The cutover may have been interrupted before these steps.
        await Worker.EvictAsync(source, definition.Name);
        await new Publisher(source, definition.Name).DropAsync();
        await _reverse.EnableAsync();

        var catalog = new SourceCatalog(source, definition.Excluded);
        var tables = await catalog.TablesAsync();
        await VerifyColumnsAsync(tables);
        var sequenceNames = await catalog.SequencesAsync();
        await VerifySequencesAsync(sequenceNames);
        var switchover = new Switchover(target, source, tables, sequenceNames, migration.Print);
        var sequences = await switchover.ReadSequencesAsync();
        var applied = await CatchUpAsync();
        await Task.Delay(Switchover.QuietPeriod, source.Cancellation);
        var differences = await switchover.CompareAsync();
        await switchover.SetSequencesAsync(sequences);
        await switchover.RefreshViewsAsync(await _store.StepsAsync());
        if (await switchover.HasWritersAsync() || !sequences.SequenceEqual(await switchover.ReadSequencesAsync()) || await CatchUpAsync() != applied)
            throw new MigrationException($"the target is still being written. {StopWrites}");
        if (differences.Count == 0) return;
        var advice = await _reverse.AdviceForNewTablesAsync(target, tables);
        throw new MigrationException($"the source differs from the target: {string.Join("; ", differences)}. Keep the application on the target.{advice}");
    }

    /// <returns>The LSN of the last transaction that the subscription has applied.</returns>
    private async Task<ulong> CatchUpAsync()
    {
        const string Applied = "SELECT remote_lsn FROM pg_replication_origin_status JOIN pg_subscription s ON external_id = 'pg_' || s.oid WHERE subname = $1";
        await _reverse.CatchUpAsync(target);
        return await source.LsnAsync(Applied, definition.Name + ReverseReplication.Suffix);
    }

    /// <summary>The comparison reads the source's tables and columns, so it would overlook those that only the target has.</summary>
    private async Task VerifyColumnsAsync(List<Table> tables)
    {
        const string Columns = $"""
            SELECT format('%I.%I', nspname, relname) || '.' || attname, atttypid
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid
            WHERE relkind = 'r' AND attnum > 0 AND {IsUserSchema}
            """;
        var known = tables.SelectMany(table => table.AllColumns, (table, column) => ($"{table.Name}.{column.Name}", column.TypeId)).ToDictionary();
        var columns = (await target.QueryAsync(Columns)).ToDictionary(row => row[0], row => uint.Parse(row[1]));
        if (columns.Keys.Except(known.Keys).ToList() is [_, ..] added)
            throw new MigrationException($"only the target has {string.Join(", ", added)}. Add these columns and their data to the source, or drop them.");

        foreach (var name in columns.Keys.Where(name => known[name] < FirstUserOid && known[name] != columns[name]))
            migration.Print($"Warning: {name} has another type on the target. If the source does not catch up, change the type there too.");
    }

    private async Task VerifySequencesAsync(List<string> known)
    {
        const string Sequences = $"""
            SELECT format('%I.%I', nspname, relname) FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relkind = 'S' AND {IsUserSchema}
            """;
        var sequences = await target.ColumnAsync(Sequences);
        var unmatched = sequences.Except(known).Select(name => $"only the target has the sequence {name}")
            .Concat(known.Except(sequences).Select(name => $"only the source has the sequence {name}"))
            .ToList();
        if (unmatched.Count > 0)
            throw new MigrationException($"{string.Join("; ", unmatched)}. Create, rename or drop sequences at the source to match the target.");
    }
}
