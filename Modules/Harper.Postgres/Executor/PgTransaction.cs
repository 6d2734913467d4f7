using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Harper.Actors.Agreement;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Sql;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Postgres;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

/// <summary>
/// The transaction of a session. Its writes wait here, and are committed at once on the condition that their records are unchanged. In agreed tables its
/// locks see to that.
/// </summary>
/// <param name="first">The settings that the session began with.</param>
internal sealed class PgTransaction(PgParts parts, PgSettings first)
{
    private const int MostRepeated = 1000;

    private readonly List<(string Name, State State, long Number, int Locks)> _savepoints = [];
    private readonly List<TableStage> _stages = [];
    private State _before = new(PendingRows.None, first, first), _now = new(PendingRows.None, first, first);
    private DateTimeOffset? _began;
    private long _repeatedBytes;
    private Func<string, string?, bool, string>? _set;

    /// <summary>Its writes with what the client was told of each; null: the client has seen more, so they cannot run again.</summary>
    private List<(PgWrite Write, PgWritten Told)>? _repeated = [];

    public PgSettings First { get; } = first;

    /// <inheritdoc cref="PgContext.Cursors"/>
    public IEnumerable<string> Cursors { get; init; } = [];

    /// <inheritdoc cref="PgContext.Sessions"/>
    public ISessionControl? Sessions { get; init; }

    public IMergeReports? Merges { get; init; }

    /// <summary>Null if the transaction belongs to no session.</summary>
    public SessionNotifications? Notifications { get; init; }

    public PendingNotifications PendingNotifications
    {
        get => _now.Notifications;
        set => _now = ReferenceEquals(value, _now.Notifications) ? _now : _now with { Notifications = value };
    }

    public LockedRows LockedRows
    {
        get => _now.LockedRows;
        set => _now = _now with { LockedRows = value };
    }

    public IEnumerable<PgPortal> Portals { get; init; } = [];

    public TemporaryMemory TemporaryMemory => field ??= new(parts, () => _savepoints.Select(point => point.State.Pending.Temporary)
        .Append(_before.Pending.Temporary)
        .Concat(Portals.Select(portal => portal.Result?.Temporary)));

    public PgLocks Locks => field ??= new(parts, this);

    public LargeTransaction Large => field ??= new(parts, this);

    public RewriteFences Fences => field ??= new(parts, Locks);

    public SeenReplication Replication { get; } = new(parts);

    public IntentWaits IntentWaits => field ??= new(parts, this);

    public TriggerState TriggerState { get; set; } = TriggerState.None;

    public PgSequences Sequences { get; } = new(parts);

    /// <summary>Null: each statement reads a moment of its own, or none has run yet.</summary>
    public PgIsolation? Isolation { get; private set; }

    /// <summary>Its level of isolation is fixed.</summary>
    public bool HasQueried { get; private set; }

    /// <summary>Its next query takes the snapshot that all its statements read.</summary>
    public bool NeedsSnapshot => !HasQueried && Settings.ReadsOneMoment;

    /// <summary>It keeps writes, locks or a snapshot, so its client may not be silent for long.</summary>
    public bool HoldsAnything => Pending.HasChanges || Locks.Depth > 0 || Isolation is not null;

    /// <summary>Whether its writes can run again without the client noticing.</summary>
    public bool CanReplay => _repeated is not null;

    public bool HasSavepoints => _savepoints.Count > 0;

    public int SavepointDepth => _savepoints.Count;

    /// <summary>A write is waiting for a function. It has not locked its rows yet, so they must stay in the buffer.</summary>
    public bool HasUnfinishedWrite { get; set; }

    /// <summary>A SECURITY DEFINER function runs, and a spill would check its caller's buffered writes with the owner's rights.</summary>
    public bool HasUncheckedCallerWrites { get; set; }

    /// <summary>Savepoints are numbered through the whole connection.</summary>
    public long LastSavepoint { get; private set; }

    public PgSettings Settings => _now.Settings;

    public PendingRows Pending => _now.Pending;

    public long Bytes => Pending.Bytes + Pending.Deferred.TriggerBytes + _repeatedBytes + PendingNotifications.MemoryBytes + LockedRows.Bytes;

    /// <summary>False: it ends with its query, or at the next Sync.</summary>
    public bool IsInBlock { get; set; }

    public bool HasFailed { get; private set; }

    public DateTimeOffset Began => _began ??= parts.Sql.Time.GetUtcNow();

    public static OperationError Overtaken() =>
        PgError.Of("40001", "could not serialize access due to concurrent update: nothing was written, so repeat the transaction");

    public PgContext ContextOf(ISqlHost host, IStatementLocks? locks = null) => new(host, Settings, Began)
    {
        Pending = Pending,
        Set = _set ??= Set,
        Locks = locks,
        Trigger = TriggerState,
        Counters = Sequences,
        Cursors = Cursors,
        Sessions = Sessions,
        Merges = Merges,
        Notifications = Notifications,
    };

    /// <param name="value">Null: the one that the session began with.</param>
    public string Set(string name, string? value, bool isLocal)
    {
        var isLevel = name.Equals(PgSettings.Isolation, StringComparison.OrdinalIgnoreCase);
        if (isLevel && HasQueried && !Settings[PgSettings.Isolation].Equals(value, StringComparison.OrdinalIgnoreCase))
            throw PgError.Of("25001", "SET TRANSACTION ISOLATION LEVEL must be called before any query");
        if (name == "transaction_read_only" && value == "off" && Settings[name] == "on" && (HasQueried || _savepoints.Count > 0))
            throw PgError.Of("25001", "transaction read-write mode must be set before any query or savepoint");
        Set(settings => settings.With(name, value ?? First.Find(name) ?? ""), isLocal || isLevel);
        if (!isLocal) _now = _now with { SessionSets = SessionSets.After(name) };
        return Settings[name];
    }

    public void ResetAll() => _now = _now with { Settings = First, Lasting = First, SessionSets = SessionSets.AfterResetAll() };

    public void Set(Func<PgSettings, PgSettings> change, bool isLocal) =>
        _now = _now with { Settings = change(Settings), Lasting = isLocal ? _now.Lasting : change(_now.Lasting) };

    /// <summary>Its writes would not meet the same modes if they ran again.</summary>
    public void SetConstraints(DeferredChecks deferred) => (_now, _repeated) = (_now with { Pending = Pending with { Deferred = deferred } }, null);

    public SessionSets SessionSets => _now.SessionSets;

    /// <summary>Returns an action that undoes all later changes of settings.</summary>
    public Action SaveSettings()
    {
        var saved = _now;
        return () => _now = _now with { Settings = saved.Settings, Lasting = saved.Lasting, SessionSets = saved.SessionSets };
    }

    public void RefuseReadOnly()
    {
        if (Settings.IsReadOnly) throw PgError.Of("25006", "cannot write in a read-only transaction");
    }

    /// <summary>In PostgreSQL the earlier writes would have locked their rows during this read.</summary>
    public void NoteRead() => _repeated = Pending.Count > 0 ? null : _repeated;

    /// <summary>A routine decides by what it reads, so its writes cannot simply run again at the commit.</summary>
    public void ForbidReplay() => _repeated = null;

    /// <summary>The first query fixes the level of isolation, and the moment that the higher levels read.</summary>
    /// <param name="current">The databases that have just caught up. Required if <see cref="NeedsSnapshot"/>.</param>
    public void NoteQuery(SnapshotBounds? current)
    {
        if (HasQueried) return;
        (Isolation, HasQueried) = (NeedsSnapshot ? PgIsolation.Begin(parts, this, current!) : null, true);
        if (Isolation is not null) _repeated = null;
    }

    /// <summary>As in PostgreSQL, what can only be rolled back holds no locks.</summary>
    public void Fail()
    {
        Locks.ReleaseTo(_savepoints is [.., var last] ? last.Locks : 0);
        if (IsInBlock) HasFailed = true;
        else RollBack();
    }

    public void RollBack()
    {
        (_now, _began, _repeatedBytes, IsInBlock, HasFailed) = (_before, null, 0, false, false);
        (_repeated ??= []).Clear();
        _savepoints.Clear();
        Locks.EndTransaction();
        Sequences.EndTransaction(Pending.Temporary?.Schema);
        Replication.Clear();
        Large.Dispose();
        Isolation?.Dispose();
        (Isolation, HasQueried) = (null, false);
    }

    public void Save(string name) => _savepoints.Add(
        _savepoints.Count < PgLimits.Savepoints ? (name, _now, ++LastSavepoint, Locks.Depth)
            : throw PgError.Of("54000", $"a transaction has at most {PgLimits.Savepoints} savepoints: release some"));

    /// <summary>Whether a rollback could return to these intents, so that they must stay as they are.</summary>
    public bool SavepointHas(TableDefinition intents) =>
        _savepoints.Exists(point => point.State.Pending.Intents?.Live.Exists(table => table.Name == intents.Name) == true);

    /// <returns>The number of the savepoint.</returns>
    /// <param name="keepsLocks">What is undone is about to be retried.</param>
    public long Release(string name, bool isUndone, bool keepsLocks = false)
    {
        var place = _savepoints.FindLastIndex(point => point.Name == name);
        if (place < 0) throw PgError.Of("3B001", $"savepoint \"{name}\" does not exist");
        var number = _savepoints[place].Number;
        var readOnly = _savepoints[place].State.Settings["transaction_read_only"];
        if (readOnly != Settings["transaction_read_only"]) Set(settings => settings.With("transaction_read_only", readOnly), isLocal: true);
        Isolation?.EndSubtransactions(place, releasesLocks: isUndone && !keepsLocks);
        if (isUndone && !keepsLocks) Locks.ReleaseTo(_savepoints[place].Locks);
        if (isUndone) (_now, _repeated, HasFailed) = (_savepoints[place++].State, null, false);
        _savepoints.RemoveRange(place, _savepoints.Count - place);
        return number;
    }

    /// <param name="isLast">No statement follows before the transaction ends by itself.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<PgWritten> WriteAsync(PgWrite write, bool isLast, CancellationToken cancellation)
    {
        // As in PostgreSQL, the first write gives the transaction an ID that other sessions can see.
        if (!Pending.HasChanges) _ = Settings.TransactionId(Began);
        await Large.SpillIfFullAsync(write.Caller, isSavepoint: false, cancellation).ConfigureAwait(false);
        var notifications = PendingNotifications;
        var isAlone = isLast && !IsInBlock && Pending is { HasChanges: false, Temporary: null } && notifications.IsEmpty && !Settings.ReadsOneMoment;
        using var running = write;
        var (pending, told) = await write.RunAsync(Pending, isAlone, cancellation).ConfigureAwait(false);
        if (write.Steps is { } steps) await steps.EndAsync().ConfigureAwait(false);
        else if (!ReferenceEquals(pending.Temporary, Pending.Temporary)) Define(pending);
        else _now = _now with { Pending = pending };
        if (_repeated?.Count == MostRepeated || !Pending.UncheckedTables.IsEmpty) _repeated = null;
        if (!ReferenceEquals(notifications, PendingNotifications)) _repeated = null;
        _repeated?.Add((write, told));
        _repeatedBytes = _repeated is null ? 0 : _repeatedBytes + write.Bytes + SqlValue.Size(told.Rows, depth: -2);
        return told;
    }

    /// <summary>Takes a change of schema. The writes before it cannot run again, because their tables have changed.</summary>
    public void Define(PendingRows pending)
    {
        if (!ReferenceEquals(pending.Temporary, Pending.Temporary)) TemporaryMemory.Reserve(pending.Temporary);
        (_now, _repeated) = (_now with { Pending = pending }, null);
    }

    /// <summary>Begins to gather the rows of a table's next life.</summary>
    public TableStage BeginStage(DatabaseName name, TableDeclaration table, Caller caller)
    {
        var database = parts.Data.Databases.Require(name, 404);
        _stages.Add(new TableStage(parts.Data, name, table, writes => Locks.CommitAsync(caller, database, writes, isLast: Locks.Depth == 0, default)));
        return _stages[^1];
    }

    /// <summary>Removes the rows that transactions have gathered, and have not committed. None may be open.</summary>
    public async ValueTask DiscardStagesAsync()
    {
        if (_stages is [] && !Large.HasLeftovers && Fences.IsEmpty) return;
        await Fences.DropAsync().ConfigureAwait(false);
        foreach (var stage in _stages) await stage.DiscardAsync().ConfigureAwait(false);
        await Large.DiscardAsync().ConfigureAwait(false);
        _stages.Clear();

        // A removal may have taken locks and then failed. The idle session would renew them for good.
        Locks.EndTransaction();
    }

    /// <summary>Commits a transaction that has nothing to store. Returns false for any other.</summary>
    public bool TryCommitUnchanged()
    {
        if (!ReferenceEquals(_now, _before) || HoldsAnything) return false;
        Locks.RefuseLost();
        RollBack();
        return true;
    }

    /// <summary>The transaction ends, whatever comes of it.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask CommitAsync(Caller caller)
    {
        ImmutableList<string>? channels = null, committed = null;
        var altered = Pending.Schema is { } declared ? parts.Data.Databases.Find(declared.Database) : null;
        var earlierSchema = altered?.Engine.Catalog.Schema;
        try
        {
            Locks.RefuseLost();
            _savepoints.Clear();
            if (Pending.HasChanges) await Large.PrepareCommitAsync(caller).ConfigureAwait(false);
            if ((channels = PendingNotifications.Channels) is not null) await Notifications!.PrepareListeningAsync(channels).ConfigureAwait(false);
            if (Pending.HasChanges || !PendingNotifications.Outgoing.IsEmpty) await CommitChangesAsync(caller).ConfigureAwait(false);
            else if (Isolation is { } isolation) await isolation.ValidateReadOnlyAsync(caller).ConfigureAwait(false);
            committed = channels;
            _before = new State(Pending.AfterCommit(), _now.Lasting, _now.Lasting);
        }
        finally
        {
            RollBack();
            if (channels is not null) Notifications!.SetChannels(committed);
        }

        if (altered is null || !parts.Data.Writes.Agreed!.Sequences.MustAnnounce(altered, earlierSchema!)) return;
        await Locks.TellReleasesAsync().ConfigureAwait(false);
        await parts.Data.Writes.Agreed.Sequences.RefillEverywhereAsync(altered).ConfigureAwait(false);
    }

    /// <summary>No client can cancel a commit, since it would not learn what became of it.</summary>
    /// <param name="cancellation">Ends only a wait for locks.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Stamp> StoreAsync(PendingRows pending, Caller caller, bool isOptimistic, CancellationToken cancellation = default)
    {
        LocalWrite? notifying = PendingNotifications.Outgoing.IsEmpty ? null : await Notifications!.PrepareWriteAsync(pending).ConfigureAwait(false);
        var target = notifying is null ? pending.Schema?.Database ?? pending.First?.Database : new DatabaseName(Settings.Database);
        if (target is not { } name) return default;
        var (writes, database) = parts.Data.Writes.Begin(name, 404);
        var received = database.Engine.Readable;
        var declarations = pending.Schema?.Changes.HavingReceived(database.Engine.Catalog.Schema, received, Replication.In(name, received));
        foreach (var write in declarations?.Writes ?? []) writes.Add(write);
        if (pending.Schema is var (_, changes) && database.Engine.Catalog is var stored)
            foreach (var write in Sequences.WritesOfCommit(stored.Schema, changes.Over(stored.Schema))) writes.Add(write);
        pending.AddTo(writes);
        if (notifying is { } message) writes.Add(message);
        try
        {
            var commit = new LockRequest(LockStep.Commit) { IsOptimistic = isOptimistic, UncheckedTables = [.. pending.UncheckedTables] };
            var stamp = await Locks.CommitAsync(caller, database, writes, commit, cancellation).ConfigureAwait(false);
            PendingNotifications = PendingNotifications.None;
            return stamp;
        }
        catch (OperationError broken) when (broken is { Status: 412, Violation: { Kind: ViolationKind.HasChildren } unseen } && LacksRowsOf(unseen.Table))
        {
            throw Violations.Unfollowed(unseen.Table, unseen.Constraint!);
        }
        catch (OperationError broken) when (broken is { Status: not 412, Violation: { Kind: ViolationKind.NoParent } orphan } && MayBeMissedChild(orphan))
        {
            throw PgIsolation.ConcurrentUpdate();
        }
        catch (OperationError broken) when (broken.Violation is { } violation && (broken.Status != 412 || pending.Deferred.Awaits(violation.Constraint)))
        {
            // Only a value that another write has just taken is worth another run, in which ON CONFLICT finds it.
            var mayBeNew = violation.Kind == ViolationKind.Taken && !pending.Deferred.Awaits(violation.Constraint);
            throw Described(broken, caller, mayBeNew ? 409 : 400);
        }
        catch (OperationError taken) when (taken is { Status: 409, Case: WriteCase.Refused })
        {
            throw Violations.OfCommit(taken, name.Value, pending);
        }
        catch (OperationError failure) when (failure.Case is not (WriteCase.Refused or WriteCase.Unavailable))
        {
            throw PgError.Of("40003", $"the transaction may have been committed, so check before you retry: {failure.Message}");
        }

        // After DDL, an action finds only the children in the transaction's snapshot. A retry acts on the newer ones too.
        bool MayBeMissedChild(Violation orphan) => pending.Schema is { Changes.IsEmpty: false } && !pending.Deferred.Awaits(orphan.Constraint)
            && Isolation?.HasChanged(name, new TableName(orphan.Table)) == true;

        bool LacksRowsOf(string table) =>
            database.Engine.Catalog.Find(new TableName(table)) is null || database.Engine.Positions.HasOnlySomeRows(new TableName(table));
    }

    /// <summary>Awaits a part of a write, and reports a violated constraint as PostgreSQL does.</summary>
    public async ValueTask<T> DescribedAsync<T>(Caller caller, ValueTask<T> writing)
    {
        try
        {
            return await writing.ConfigureAwait(false);
        }
        catch (OperationError broken) when (broken.Violation is { Kind: not ViolationKind.Other })
        {
            throw Described(broken, caller, 400);
        }
    }

    private OperationError Described(OperationError broken, Caller caller, int status)
    {
        using var host = TransactionHosts.Open(parts, caller, "", Pending, CancellationToken.None);
        return Violations.Described(broken, ContextOf(host), status);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask CommitChangesAsync(Caller caller)
    {
        // Deferred checks are left to the leader, unless it lacks their snapshot, would skip them, or finds one of their locks busy.
        var pending = Pending;
        var skipsChecks = !pending.UncheckedTables.IsEmpty
            || (pending.Schema is not null && pending.Deferred.Waiting.Exists(check => check.Change.Table.HasLocalConstraints));
        if (Isolation is not null || skipsChecks) pending = await CheckDeferredAsync(caller, pending).ConfigureAwait(false);
        if (Isolation is { } isolation) await isolation.ValidateAsync(Locks, pending, caller).ConfigureAwait(false);
        await Restarts.RunAsync(parts, this, AttemptAsync, default).ConfigureAwait(false);

        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        async ValueTask<Attempt<Stamp>> AttemptAsync(RestartReason? reason)
        {
            if (reason == RestartReason.LockBusy) pending = await CheckDeferredAsync(caller, pending).ConfigureAwait(false);
            else if (reason is not (null or RestartReason.IndexBuilding or RestartReason.TableRewriting)) pending = await AgainAsync().ConfigureAwait(false);
            return new(await StoreAsync(pending, caller, isOptimistic: !pending.Deferred.Waiting.IsEmpty).ConfigureAwait(false));
        }
    }

    private Task<PendingRows> CheckDeferredAsync(Caller caller, PendingRows pending) => PgConstraintModes.CheckAsync(parts, this, caller, pending, [], default);

    /// <summary>If each write gives the answer that the client has, it is as if they had waited for a lock until now.</summary>
    private async Task<PendingRows> AgainAsync()
    {
        var pending = _before.Pending;
        foreach (var (write, told) in _repeated ?? throw Overtaken())
        {
            (pending, var now) = await write.RunAsync(pending, isAlone: false, default).ConfigureAwait(false);
            if (now.Tag != told.Tag || SqlOrder.Compare(now.Rows, told.Rows) != 0) throw Overtaken();
        }

        return pending;
    }

    /// <param name="Lasting">The settings without those of SET LOCAL.</param>
    private sealed record State(PendingRows Pending, PgSettings Settings, PgSettings Lasting)
    {
        public PendingNotifications Notifications { get; init; } = PendingNotifications.None;

        public SessionSets SessionSets { get; init; } = SessionSets.None;

        public LockedRows LockedRows { get; init; } = LockedRows.None;
    }
}
