namespace Harper.Migrate;

/// <summary>Ends a migration. Until the phase changes, a failure leaves it running, and the source remains the primary.</summary>
internal sealed class Cutover(Migration migration, Definition definition, Session source, Session target)
{
    private readonly StateStore _store = new(target);
    private readonly Publisher _publisher = new(source, definition.Name);
    private readonly SourceCatalog _catalog = new(source, definition.Excluded);
    private readonly ReverseReplication _reverse = new(source, definition.Name);

    /// <param name="reverse">How the source reaches the target, if it is to follow it.</param>
    public async Task RunAsync(bool compares, ServerUrl? reverse)
    {
        var phase = (await _store.ReadAsync()).Phase;
        if (phase == Phase.Loading) throw new MigrationException("the initial copy is not complete. Run harper migrate until it follows the source's changes.");
        if (phase == Phase.Following) await SwitchAsync(compares, reverse);
        else if (phase != Phase.CutOver) throw Migration.Ended();

        await Worker.EvictAsync(source, definition.Name);
        await _publisher.DropAsync();
        if (await _reverse.ExistsAsync())
        {
            await _reverse.EnableAsync();
            migration.Print("The source now follows the target. Return to it with --fallback, or end that with --abort.");
        }
        else if (reverse is not null)
        {
            throw new MigrationException("the cutover is already complete. It is too late for --reverse, because the source may have missed writes.");
        }

        migration.Print("The cutover is complete. Connect the application to the target.");
    }

    private static MigrationException StillWritten() =>
        new("the source is still being written. Stop the application, end its open transactions, and run --cutover again.");

    private async Task SwitchAsync(bool compares, ServerUrl? reverse)
    {
        // An interrupted cutover may have left a slot, which would send the source's own changes back to it.
        await _reverse.DropAsync(target);
        var tables = await _catalog.TablesAsync();
        if (reverse is not null) await _reverse.CheckAsync(tables);
        var switchover = new Switchover(source, target, tables, await _catalog.SequencesAsync(), migration.Print);
        var sequences = await switchover.ReadSequencesAsync();
        var state = await CatchUpAsync();
        await Task.WhenAll(switchover.SetSequencesAsync(sequences), Task.Delay(Switchover.QuietPeriod, source.Cancellation));
        await VerifyUnchangedAsync();
        await switchover.RefreshViewsAsync(await _store.StepsAsync());
        if (compares && await switchover.CompareAsync() is [_, ..] differences)
        {
            await VerifyUnchangedAsync();
            throw new MigrationException($"the target differs from the source: {string.Join("; ", differences)}. Keep the application on the source. "
                + "Correct the rows at the target and run --cutover again, or run --abort and start again with an empty target database.");
        }

        try
        {
            if (reverse is not null) await Failures.DuringAsync("setting up reverse replication", _reverse.CreateAsync(target, tables, reverse));
            await VerifyUnchangedAsync();
            if (!await _store.TryEnterAsync(Phase.CutOver, state)) throw StillWritten();
        }
        catch (MigrationException)
        {
            await _reverse.DropAsync(target);
            throw;
        }

        async Task VerifyUnchangedAsync()
        {
            await _catalog.VerifyAsync(definition.Fingerprint, compares);
            await _publisher.VerifyAsync(tables);

            // In this order, a writer is seen either by its locks or by its commit.
            if (await switchover.HasWritersAsync() || !sequences.SequenceEqual(await switchover.ReadSequencesAsync())) throw StillWritten();
            if ((await CatchUpAsync()).Transactions != state.Transactions) throw StillWritten();
        }
    }

    /// <summary>Waits for all of the source's commits so far, and applies them itself unless another command does.</summary>
    private async Task<State> CatchUpAsync()
    {
        const string Late = "the target has not caught up within a minute. Run harper migrate until the lag is small, and then --cutover again.";
        var mark = await _publisher.MarkAsync();
        var supervisor = new Supervisor(migration with { Print = _ => { } }, definition);
        await Tasks.RaceAsync(supervisor.RunAsync, stop => Tasks.UntilAsync(HasArrivedAsync, Late, stop), source.Cancellation);
        return await _store.ReadAsync() is { Phase: Phase.Following } state ? state : throw Migration.Ended();

        async Task<bool> HasArrivedAsync() => (await _store.ReadAsync()).Position >= mark;
    }
}
