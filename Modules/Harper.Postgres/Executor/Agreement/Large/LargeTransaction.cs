using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Sql;
using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

/// <summary>Moves a transaction's buffered writes to write intents when they outgrow the buffer, and prepares their commit (ADR 46).</summary>
internal sealed class LargeTransaction(PgParts parts, PgTransaction transaction) : IDisposable
{
    /// <summary>A commit is durable before its intents are resolved, so its client waits only while the resolution makes progress.</summary>
    private static readonly TimeSpan ProgressPatience = TimeSpan.FromSeconds(15);

    private readonly List<(LargeScope Scope, TableName Table)> _created = [];

    /// <summary>For each intent table its number of rows, or null if it has more than inserts.</summary>
    private readonly Dictionary<TableName, long?> _inserted = [];

    private ScratchFile? _scratch;
    private string? _obstacle;
    private (IDatabaseHandle Database, OwnIntents Intents)? _committing;

    public ScratchFile Scratch => _scratch ??= new ScratchFile(parts.Sql.ScratchFolder);

    /// <summary>A statement with <see cref="BufferedSteps"/> is running, whose buffered rows may not satisfy their constraints yet.</summary>
    public bool PostponesChecks { get; set; }

    public bool HasLeftovers => _created.Count > 0;

    public static bool CanHaveIntents(TableDefinition table) => table is { IsAgreed: true, Declaration: not null };

    public bool IsAvailable(DatabaseName name, Caller caller) =>
        parts.Data.Databases.Find(name) is { } database && (_obstacle = FindObstacle(database, caller)) is null;

    /// <summary>Adds to the error of a size limit why the transaction could not use intents. Returns null for any other error.</summary>
    public OperationError? ExplainLimit(OperationError error)
    {
        if (_obstacle is null || (transaction.Pending.First is var (_, table) && !CanHaveIntents(table))) return null;
        var message = PgError.MessageOf(error);
        if (message != Proposal.TooLarge && !message.EndsWith(PgError.AdviceForLargeWrites, StringComparison.Ordinal)) return null;
        return new OperationError(error.Status, $"{message}. Large transactions are unavailable because {_obstacle}") { Sql = error.Sql };
    }

    public LargeScope ScopeOf(DatabaseName database, Caller caller, string text, CancellationToken cancellation) =>
        new(parts, transaction, caller, parts.Data.Databases.Require(database, 404), text, cancellation);

    /// <param name="isSavepoint">Intents under a savepoint need a table of their own, so before one a half-full buffer is spilled.</param>
    public Task SpillIfFullAsync(Caller caller, bool isSavepoint, CancellationToken cancellation)
    {
        var (pending, factor) = (transaction.Pending, isSavepoint ? 2 : 1);
        return pending.First is var (database, _) && PendingRows.ExceedsBuffer(factor * pending.Count, factor * pending.Bytes) && IsAvailable(database, caller)
            ? SpillAsync(ScopeOf(database, caller, "", cancellation))
            : Task.CompletedTask;
    }

    /// <summary>Turns the buffered writes to SQL tables into intents. The leader no longer checks these, so the session does that again.</summary>
    public async Task SpillAsync(LargeScope scope)
    {
        var pending = transaction.Pending;
        var catalog = pending.Schema?.Changes.Over(scope.Database.Engine.Catalog) ?? scope.Database.Engine.Catalog;
        var tables = pending.Tables.Select(table => catalog.Find(table.Name)).OfType<TableDefinition>().Where(CanHaveIntents).ToList();
        if (tables is []) return;

        // Another node has made the table strongly consistent since the write, and may have renamed its columns too.
        if (pending.Tables.Any(written => written.HasLocalLocks && tables.Exists(table => table.Name == written.Name && !table.IsPending)))
            throw PgIsolation.ConcurrentUpdate();
        transaction.Define(pending);
        var writer = new IntentWriter(scope, session: null);
        var writes = pending.Writes.Select(one => one.Write).ToLookup(write => write.Table);
        var changed = tables.ConvertAll(table => new ChangeList(Scratch, table));
        foreach (var constrained in changed)
        {
            var name = constrained.Table.Name;
            var inserted = writes[name].Where(write => write.Mode == WriteMode.Insert).Select(write => write.Key).ToHashSet();
            var conditions = writes[name].Where(write => write.Condition is not null).ToLookup(write => write.Key);

            // As in PostgreSQL, no policy applies to the actions of foreign keys.
            var named = writes[name].Where(write => write.Source != WriteSource.Action).Select(write => write.Key).ToHashSet();
            foreach (var batch in IntentWriter.Batches(pending.Of(scope.Database.Name, name).LastForms(), form => IntentWriter.SizeOf(form.Record)))
            {
                var written = await writer.WriteAsync(name, latest =>
                {
                    var changes = latest.ChangesOf(name, batch, inserted, conditions);
                    var policy = IntentPolicy.OfBufferedRows(scope, name);
                    foreach (var change in changes.Where(one => named.Contains(one.Key))) policy?.Check(change, inserted.Contains(change.Key));
                    return Task.FromResult(changes);
                }).ConfigureAwait(false);
                foreach (var change in written.Select(writer.Constrained.Reduce).OfType<RowChange>()) constrained.Add(change);
            }
        }

        // The net changes are deferred in place of the single ones, unless session_replication_role exempts some of them.
        var exempt = pending.UncheckedTables;
        var rest = transaction.Pending.WithoutBuffered([.. tables.Select(table => table.Name)]);
        transaction.Define(exempt.IsEmpty ? rest with { Deferred = rest.Deferred with { Waiting = [] } } : rest);
        await new LargeChecks(scope).CheckAsync(changed.FindAll(list => list.Count > 0), IsEnforced, PostponesChecks).ConfigureAwait(false);

        bool IsEnforced(Reference reference) => !exempt.Contains(reference.Child.Name.Value) && !exempt.Contains(reference.Parent.Name.Value);
    }

    /// <inheritdoc cref="IntentWriter.ReindexAsync"/>
    public Task ReindexAsync(DatabaseName database, TableName table, Caller caller, CancellationToken cancellation) =>
        new IntentWriter(ScopeOf(database, caller, "", cancellation), session: null).ReindexAsync(table);

    public Task CheckDeferredAsync(Caller caller, Predicate<SpilledCheck> isMeant, CancellationToken cancellation) =>
        transaction.Pending is { Deferred.Spilled.IsEmpty: false, Schema: var (database, _) }
            ? new LargeChecks(ScopeOf(database, caller, "SET CONSTRAINTS", cancellation)).CheckDeferredAsync(isMeant)
            : Task.CompletedTask;

    /// <summary>Leaves a transaction with intents nothing that the leader would have to check against them.</summary>
    public async Task PrepareCommitAsync(Caller caller)
    {
        await SpillIfFullAsync(caller, isSavepoint: false, default).ConfigureAwait(false);
        if (transaction.Pending is not { Intents: not null, Schema: var (name, _) }) return;
        var scope = ScopeOf(name, caller, "COMMIT", default);
        await SpillAsync(scope).ConfigureAwait(false);
        await CheckDeferredAsync(caller, static _ => true, default).ConfigureAwait(false);
        foreach (var intents in transaction.Pending.Intents!.Live)
            await InitialLoad.TrySwapAsync(scope, intents, _inserted.GetValueOrDefault(intents.Name) ?? 0).ConfigureAwait(false);

        var pending = transaction.Pending;
        var own = pending.Intents!;
        var schema = pending.Schema!.Value.Changes.Over(scope.Database.Engine.Catalog).Schema;
        var written = own.Live.Concat(own.Superseded).Select(table => table.Declaration!.Name).ToHashSet();
        var children = written.SelectMany(schema.ReferencesTo).Select(reference => reference.Child.Name);
        transaction.Define(pending with { UncheckedTables = pending.UncheckedTables.Union(written.Concat(children)) });
        _committing = (scope.Database, own);
    }

    /// <summary>After a commit, waits until the rows are unlocked, so that the client's next write finds them free through any API.</summary>
    public async ValueTask AwaitResolutionAsync(CancellationToken cancellation)
    {
        if (_committing is not var (database, own)) return;
        _committing = null;
        var (engine, time) = (database.Engine, parts.Sql.Time);
        for (var (began, seen) = (time.GetTimestamp(), -1L); Progress() > seen && time.GetElapsedTime(began) < parts.Limits.LockWait;)
        {
            seen = Progress();
            Task waiting = database.WaitUntilAsync(IsResolved, ProgressPatience, cancellation).AsTask();
            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (IsResolved() || cancellation.IsCancellationRequested) return;
        }

        bool IsResolved() => !own.Live.Exists(table => engine.Catalog.FindStored(table.Name) is { Declaration.Intents.IsCommitted: true });

        long Progress() => own.Targets.Select(engine.Catalog.Find).OfType<TableDefinition>().Select(engine.ChangedIn).DefaultIfEmpty().Max();
    }

    public void NoteWritten(TableName intents, List<RowChange> changes) =>
        _inserted[intents] = changes.TrueForAll(change => change.Before is null) ? _inserted.GetValueOrDefault(intents, 0) + changes.Count : null;

    public void NoteCopied(TableName intents) => _inserted[intents] = null;

    public void NoteCreated(LargeScope scope, TableName intents) => _created.Add((scope, intents));

    /// <summary>Drops the uncommitted intents of ended transactions. If that fails, the leader drops them a moment later.</summary>
    public async Task DiscardAsync()
    {
        foreach (var (scope, name) in _created)
        {
            var catalog = scope.Database.Engine.Catalog;
            if (catalog.Hidden.GetValueOrDefault(name) is not { Declaration.Intents.IsCommitted: false } table) continue;
            var writes = parts.Data.Writes.NewList();
            writes.Add(IntentResolution.Drop(catalog, [table]).Writes[0]);
            var request = new LockRequest(LockStep.Commit) { IsOptimistic = true };
            Task dropping = transaction.Locks.CommitAsync(scope.Caller, scope.Database, writes, request, default).AsTask();
            await dropping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!dropping.IsCompletedSuccessfully) break;
        }

        _created.Clear();
    }

    /// <summary>Called at the end of each transaction.</summary>
    public void Dispose()
    {
        _scratch?.Dispose();
        _inserted.Clear();
        _scratch = null;
        _obstacle = null;
    }

    private string? FindObstacle(IDatabaseHandle database, Caller caller)
    {
        if (transaction.HasUncheckedCallerWrites) return "a SECURITY DEFINER function was called after writes of its caller";
        if (transaction.HasUnfinishedWrite) return "the function was called by an INSERT, UPDATE or DELETE";
        if (IntentPolicy.FindObstacle(caller.Rules, database.Engine.Catalog) is { } policy) return policy;
        if (transaction.Pending.Intents is not null) return null;
        if (!transaction.Pending.LoadedTables.IsEmpty) return "this transaction has rewritten a table for a bulk load";
        if (!parts.Data.ClusterRuns(ClusterVersion.V040))
            return "a member may run a release before 0.4.0 (see cluster_version in cluster_status)";
        var agreed = parts.Data.Writes.Agreed!;
        if (!agreed.ExchangesAllTables(database)) return "this node replicates only a part of the database";

        // An edge could not read such a table until the intents are resolved.
        var filtered = agreed.FilteredTables(database).Select(database.Engine.Catalog.Find).OfType<TableDefinition>().FirstOrDefault(CanHaveIntents);
        return filtered is null ? null : $"table \"{filtered.Name}\" is replicated with a row filter";
    }
}
