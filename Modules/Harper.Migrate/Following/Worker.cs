using System.Diagnostics;

namespace Harper.Migrate;

/// <summary>One attempt to continue a migration from its stored state: the remaining steps, and then the changes.</summary>
internal sealed class Worker(Migration migration, Definition definition, Progress progress)
{
    // A step can take hours, and the supervisor notices a server that hangs.
    private readonly Server _source = migration.Source with { ApplicationName = definition.Name, Timeout = TimeSpan.Zero };
    private readonly Server _target = migration.Target with { Timeout = TimeSpan.Zero };

    /// <summary>Disconnects the workers of all commands from the source, and keeps them out for as long as this session lasts.</summary>
    public static Task EvictAsync(Session source, string name) => Tasks.UntilAsync(
        async () =>
        {
            var isLocked = await TryLockAsync(source, name);
            await source.ExecuteAsync("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = $1", name);
            return isLocked;
        },
        "another harper migrate is still running. Stop it, and try again.",
        source.Cancellation);

    public async Task RunAsync(CancellationToken cancellation)
    {
        await using var source = await _source.OpenAsync(cancellation);
        while (!await TryLockAsync(source, definition.Name))
        {
            progress.Activity = "Another harper migrate is running. This one takes over if it stops.";
            await Task.Delay(4 * Tasks.PollInterval, cancellation);
        }

        var catalog = new SourceCatalog(source, definition.Excluded);
        var tables = await catalog.TablesAsync();
        await using (var target = await _target.OpenAsync(cancellation))
        {
            var state = await new StateStore(target).ReadAsync();
            if (!state.IsActive) throw MigrationException.ConcurrentUpdate();
            await catalog.VerifyAsync(definition.Fingerprint);
            await PrepareSlotAsync(source, target, state, tables);
            if (state.Phase == Phase.Loading) await LoadAsync(source, target, tables);
        }

        migration.Print("Following the source's changes. To switch, stop the application's writes and run the command with --cutover.");
        await FollowAsync(tables, ulong.MaxValue, cancellation);
    }

    private static Task<bool> TryLockAsync(Session source, string name) => source.IsTrueAsync("SELECT pg_try_advisory_lock(hashtextextended($1, 0))", name);

    private static async Task CreateAsync(Session target, Step step)
    {
        await target.BeginDdlAsync();
        await new StateStore(target).MarkDoneAsync(step);
        await target.ExecuteDdlAsync(step.Sql);
        await target.ExecuteAsync("COMMIT");
    }

    private async Task PrepareSlotAsync(Session source, Session target, State state, List<Table> tables)
    {
        var (publisher, store) = (new Publisher(source, definition.Name), new StateStore(target));
        if (state.Position == 0)
        {
            progress.Activity = "Creating the replication slot. This waits for the source's open transactions.";
            await publisher.DropAsync();
            await publisher.PublishAsync(tables);
            await store.UpdateAsync(state, state with { Position = await publisher.CreateSlotAsync() });
        }

        var confirmed = await publisher.ConfirmedAsync();
        var position = (await store.ReadAsync()).Position;
        var problem = confirmed == 0 ? "was dropped or invalidated"
            : confirmed > position ? "is ahead of the target, which may have been restored from a backup"
            : position > await publisher.MarkAsync() ? "belongs to a source that was restored to an earlier time"
            : null;
        if (problem is not null) throw new MigrationException($"the replication slot {definition.Name} {problem}. {MigrationException.StartOver}");
        await publisher.VerifyAsync(tables);
    }

    private async Task LoadAsync(Session source, Session target, List<Table> tables)
    {
        var store = new StateStore(target);
        var pending = (await store.StepsAsync()).FindAll(step => !step.IsDone);
        var copies = pending.Where(step => step.Kind == StepKind.Copy).Join(tables, step => step.Name, table => table.Name, ValueTuple.Create).ToList();
        if (copies.Count > 0)
        {
            var elapsed = Stopwatch.StartNew();
            var rows = await new SnapshotCopy(_source, source, target, progress).RunAsync(copies);
            migration.Print($"Copied {rows:n0} rows in {elapsed.Elapsed.TotalSeconds:0.0} s (tables: {copies.Count}).");
        }

        foreach (var step in pending)
        {
            if (step.Kind == StepKind.Ddl)
            {
                progress.Activity = $"Creating {step.Name}.";
                await Failures.DuringAsync($"creating {step.Name}", CreateAsync(target, step));
            }
            else if (step.Kind == StepKind.CatchUp)
            {
                var latest = (await store.StepsAsync()).Max(copy => copy.Snapshot);
                await FollowAsync(tables, latest, source.Cancellation);
                await store.MarkDoneAsync(step);
            }
        }

        var state = await store.ReadAsync();
        await store.UpdateAsync(state with { Phase = Phase.Loading }, state with { Phase = Phase.Following });
    }

    private async Task FollowAsync(List<Table> tables, ulong until, CancellationToken cancellation)
    {
        State state;
        Dictionary<string, ulong> snapshots;
        await using (var target = await _target.OpenAsync(cancellation))
        {
            var store = new StateStore(target);
            state = await store.ReadAsync();
            snapshots = (await store.StepsAsync()).Where(step => step.Kind == StepKind.Copy).ToDictionary(step => step.Name, step => step.Snapshot);
        }

        if (!state.IsActive) throw MigrationException.ConcurrentUpdate();
        progress.Activity = "Connecting.";
        await using var connection = await _source.OpenReplicationAsync(cancellation);
        var stream = new ChangeStream(connection, tables.ToDictionary(table => table.Id, table => (table, snapshots[table.Name])));
        await Tasks.RaceAsync(ReadAsync, ApplyAsync, cancellation);

        Task ReadAsync(CancellationToken stop) => Failures.AtAsync(_source.Role, stream.ReadAsync(definition.Name, state.Position, stop));

        async Task ApplyAsync(CancellationToken stop)
        {
            await using var target = await _target.OpenAsync(stop);
            await new Applier(target, stream, state, progress).RunAsync(until);
        }
    }
}
