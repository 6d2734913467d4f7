using System.Collections.Concurrent;
using Harper.Actors.Operations;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Postgres;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Sql.Syntax;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

/// <summary>Creates, acquires and drops replication slots for one session.</summary>
internal sealed class SessionSlots(PgSession session) : ISlotControl
{
    private const string ScopeSetting = "harper.slot_scope";
    private const int MaxNameLength = 63;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>A consumer that reconnects at once may arrive before its last session has released the slot.</summary>
    private static readonly TimeSpan ReleaseWait = TimeSpan.FromSeconds(1);

    private readonly PgParts _parts = session.Parts;
    private bool _hasTemporary;

    public SlotSession Self => new(_parts.Sessions.Self, session.Transaction.Settings.ProcessId);

    public SlotStore Store => _parts.Data.Databases.Find(Database) is { } found && found.Engine.Catalog.FindStored(HiddenTables.Sequences) is not null
        ? new SlotStore(_parts.Data, found)
        : throw PgError.Of("55000", $"database \"{Database}\" has no publication: run CREATE PUBLICATION first");

    private DatabaseName Database => new(session.Transaction.Settings.Database);

    public static void RequirePermission(Caller caller, string database)
    {
        if (!caller.SuperUser && !(caller.Role.MayReplicate && caller.Role.Sees(new DatabaseName(database))))
            throw PgError.Of("42501", "permission denied to use replication slots: the role needs \"replication\": true, and access to the database");
    }

    public async Task<List<SlotStatus>> ListAsync()
    {
        await TryCatchUpAsync().ConfigureAwait(false);
        var all = _parts.Data.Databases.All.Where(one => session.Caller.Sight.Sees(one.Name)).SelectMany(one => SlotMonitor.Read(one, Self.Node)).ToList();
        var live = await LiveSessionsAsync(all.Select(status => status.Slot)).ConfigureAwait(false);
        return all.ConvertAll(status => live.Contains(status.Slot.Session) ? status : status with { Slot = status.Slot with { Session = null } });
    }

    public async Task<Lsn> CurrentLsnAsync()
    {
        await TryCatchUpAsync().ConfigureAwait(false);
        if (!session.Caller.Sight.Sees(Database) || _parts.Data.Databases.Find(Database)?.Engine is not { } engine) return default;
        return Lsn.After(IsNodeScope(engine) == true ? engine.Shown.Head : AgreedOrigin.LatestIn(engine.Shown.Through));
    }

    public Task<Lsn> CreateAsync(string name, string plugin, bool isTemporary) => CreateAsync(name, plugin, isTemporary, [], 0);

    /// <param name="views">Receives <paramref name="count"/> views of the rows that precede the slot's first change.</param>
    public Task<Lsn> CreateAsync(string name, string plugin, bool isTemporary, ConcurrentQueue<IReadView> views, int count) =>
        AuditedAsync("CREATE_REPLICATION_SLOT", name, async () =>
        {
            if (plugin != "pgoutput") throw PgError.NotServed($"the output plugin \"{SqlText.Short(plugin)}\"", "use pgoutput");
            var slot = await ReserveAsync(name).ConfigureAwait(false);
            var store = Store;
            try
            {
                var positions = await store.OpenViewsAsync(views, count).ConfigureAwait(false);
                slot = slot.StartingAt(positions) with { IsTemporary = isTemporary, Session = isTemporary ? Self : null };
                LogCursor.RequireComplete(positions, slot, slot.Confirmed);
                if (slot.Node is not null) await store.SyncAsync().ConfigureAwait(false);
                return Lsn.After((await store.TryWriteAsync(slot).ConfigureAwait(false) ?? throw SlotStore.Missing(name)).Confirmed);
            }
            catch (OperationError)
            {
                await ((Task)store.TryWriteAsync(slot, WriteMode.Delete)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                throw;
            }
        });

    public Task<Lsn> AdvanceAsync(string name, Lsn to) => AuditedAsync("pg_replication_slot_advance", name, async () =>
    {
        var advanced = await WhenIdleAsync(name, ReleaseWait, async (store, slot) =>
        {
            RequireReadable(store, slot);
            var end = slot.Node is null ? slot.EndOf(store.Database.Engine.Positions) : await store.SyncAsync().ConfigureAwait(false);
            return await store.TryWriteAsync(slot with { Confirmed = Math.Max(slot.Confirmed, Math.Min(to.Position, end)) }).ConfigureAwait(false);
        }).ConfigureAwait(false);
        return Lsn.After(advanced.Confirmed);
    });

    public Task DropAsync(string name, bool waits) => AuditedAsync("DROP_REPLICATION_SLOT", name, () =>
        WhenIdleAsync(name, waits ? _parts.Limits.LockWait : ReleaseWait, (store, slot) => store.TryWriteAsync(slot, WriteMode.Delete)));

    /// <summary>The caller removes a node slot from <see cref="NodeSlots.InUse"/> when it is done.</summary>
    public Task<ReplicationSlot> AcquireAsync(string name) => AuditedAsync("START_REPLICATION", name, () => WhenIdleAsync(name, ReleaseWait, (store, slot) =>
    {
        RequireReadable(store, slot);
        if (slot.Node is null) return store.TryWriteAsync(slot with { Session = Self });
        return Task.FromResult(_parts.Slots.InUse.TryAdd(slot.Id, Self.Pid) ? slot : null);
    }));

    /// <summary>Drops the session's temporary slots. If that fails, the next creation of a slot drops them.</summary>
    public async Task CloseAsync()
    {
        if (_hasTemporary) await DropTemporaryAsync(slot => slot.Session == Self).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Task<bool> TryCatchUpAsync() => session.Transaction.Locks.TryCatchUpAsync(Database, session.Cancellation);

    private async Task DropTemporaryAsync(Func<ReplicationSlot, bool> hasEnded)
    {
        foreach (var slot in ReplicationSlot.AllIn(Store.Database.Engine).Where(slot => slot.IsTemporary && hasEnded(slot)))
            await Store.TryWriteAsync(slot, WriteMode.Delete).ConfigureAwait(false);
    }

    private void RequireReadable(SlotStore store, ReplicationSlot slot)
    {
        if (slot.Node is { } node && node != Self.Node)
            throw PgError.Of("55000", $"replication slot \"{slot.Name}\" belongs to node {node}: connect to that node");
        LogCursor.RequireReadable(store.Database.Engine, slot);
    }

    /// <summary>Takes the name with a temporary slot. That commit also moves the log past any earlier gap.</summary>
    private async Task<ReplicationSlot> ReserveAsync(string name)
    {
        if (name.Length is 0 or > MaxNameLength || !name.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter == '_'))
            throw PgError.Of("42602", $"the name of a replication slot must have 1 to {MaxNameLength} lower case letters, digits and underscores");
        if (!_parts.Data.ClusterRuns(ClusterVersion.V050))
            throw PgError.NotServed("a replication slot while a member may run a release before 0.5.0", "upgrade and connect all nodes");
        await TryCatchUpAsync().ConfigureAwait(false);
        var engine = Store.Database.Engine;
        var temporary = ReplicationSlot.AllIn(engine).FindAll(slot => slot.IsTemporary);
        var live = await LiveSessionsAsync(temporary).ConfigureAwait(false);
        await DropTemporaryAsync(slot => temporary.Contains(slot) && !live.Contains(slot.Session)).ConfigureAwait(false);
        if (ReplicationSlot.AllIn(engine).Count >= PgLimits.ReplicationSlots)
            throw PgError.Of("53400", $"all {PgLimits.ReplicationSlots} replication slots of this database are in use: drop one");
        var isOfNode = IsNodeScope(engine) ?? throw PgError.Of("55000",
            $"this database has publications or slots for both kinds of table: connect with options='-c {ScopeSetting}=cluster' "
            + $"to read only strongly consistent tables, or with {ScopeSetting}=node");
        _hasTemporary = true;
        var reserved = new ReplicationSlot(name, Guid.NewGuid(), 0) { Node = isOfNode ? Self.Node : null, IsTemporary = true, Session = Self };
        return await Store.TryWriteAsync(reserved).ConfigureAwait(false) ?? throw PgError.Of("42710", $"replication slot \"{name}\" already exists");
    }

    /// <summary>Null if the scope is ambiguous. A subscriber compares the LSNs of its slots, so the default must not change while it has one.</summary>
    private bool? IsNodeScope(IDatabaseEngine engine)
    {
        if (session.Transaction.Settings.Find(ScopeSetting) is [_, ..] scope)
            return scope is "node" or "cluster" ? scope == "node" : throw PgError.BadArgument($"{ScopeSetting} must be cluster or node");
        var schema = engine.Catalog.Schema;
        var scopes = schema.Tables.Where(schema.Publishes).Select(table => !table.Placement.IsByCluster)
            .Union(ReplicationSlot.AllIn(engine).Select(slot => slot.Node is not null)).ToList();
        return scopes.Count > 1 ? null : scopes.FirstOrDefault(!schema.Database.Placement.IsByCluster);
    }

    /// <summary>A session on a node that does not answer counts as ended. It can no longer confirm a slot that was taken from it.</summary>
    private async Task<HashSet<SlotSession?>> LiveSessionsAsync(IEnumerable<ReplicationSlot> slots)
    {
        if (slots.All(slot => slot.Session is null || slot.Session.Node == Self.Node))
            return [.. _parts.Sessions.Local!.List().Select(one => Self with { Pid = one.Pid })];
        var activity = await _parts.Sessions.ReadAsync(SlotStore.NodeCaller, session.Cancellation).ConfigureAwait(false);
        return [.. activity.Sessions.Select(one => new SlotSession(one.Node, one.Pid))];
    }

    /// <param name="attempt">Returns null if another session was faster.</param>
    private async Task<ReplicationSlot> WhenIdleAsync(string name, TimeSpan patience, Func<SlotStore, ReplicationSlot, Task<ReplicationSlot?>> attempt)
    {
        var time = _parts.Sql.Time;
        for (var began = time.GetTimestamp(); ; await Task.Delay(PollInterval, time, session.Cancellation).ConfigureAwait(false))
        {
            var isLast = time.GetElapsedTime(began) > patience;
            await TryCatchUpAsync().ConfigureAwait(false);
            var store = Store;
            var slot = store.Find(name) ?? throw SlotStore.Missing(name);
            var user = _parts.Slots.InUse.TryGetValue(slot.Id, out var pid) ? Self with { Pid = pid } : slot.Session;
            var isIdle = user is null || user == Self || !(await LiveSessionsAsync([slot]).ConfigureAwait(false)).Contains(user);
            if (isIdle && await attempt(store, slot).ConfigureAwait(false) is { } result) return result;
            if (isLast) throw PgError.Of("55006", $"replication slot \"{name}\" is active for {(user is null ? "another session" : $"PID {user.Pid}")}");
        }
    }

    private async Task<T> AuditedAsync<T>(string action, string name, Func<Task<T>> work)
    {
        var audited = session.Audit.EventOf(action, $"database={AuditedOperations.Quote(Database.Value)} slot={AuditedOperations.Quote(name)}");
        try
        {
            RequirePermission(session.Caller, Database.Value);
            var result = await work().ConfigureAwait(false);
            _parts.Audit.Write(audited, AuditOutcome.Success);
            return result;
        }
        catch (Exception failure)
        {
            session.Audit.Fail(audited, failure);
            throw;
        }
    }
}
