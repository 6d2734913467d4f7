using System.Net;
using System.Runtime.CompilerServices;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Sql;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Postgres;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>What one connection keeps between its messages: its caller, its transaction, its prepared statements and its portals.</summary>
internal sealed class PgSession(PgParts parts, PgLogIn logIn, Caller caller, PgSettings settings, CancellationToken closed) : IAsyncDisposable
{
    private readonly Dictionary<string, PgPrepared> _prepared = [];
    private readonly Dictionary<string, PgPortal> _portals = [];
    private readonly MemoryLease _lease = new(parts.Data.Memory);
    private volatile CancellationTokenSource? _running;
    private volatile bool _isTerminated, _isCancelRequested;
    private CancellationTokenRegistration? _onClose;
    private Caller? _checked;
    private SqlHost? _lastHost, _spareHost;
    private long _bytes, _leased;

    public PgParts Parts => parts;

    public Caller Caller { get; set; } = caller;

    public PgTransaction Transaction => field ??=
        new(parts, settings) { Cursors = _portals.Keys, Portals = _portals.Values, Sessions = Control, Notifications = Notifications, Merges = Merges };

    public required IPEndPoint Remote { get; init; }

    /// <summary>Null for a client of the PostgreSQL ports.</summary>
    public AuditSource? Source { get; init; }

    /// <summary>Sends a warning to the client.</summary>
    public required Action<string> Warn { get; init; }

    public SessionActivity Activity { get; } = new(parts.Sql.Time);

    public SessionNotifications Notifications => field ??= new(this);

    public SessionControl Control => field ??= new(this);

    public SessionSlots Slots => field ??= new(this);

    /// <summary>The client has connected with <c>replication=database</c>.</summary>
    public bool IsReplication { get; init; }

    public SessionMergeReports Merges => field ??= new(this);

    public StatementRunner Runner => field ??= new(this);

    public PlSessionState PlPgSql => field ??= new(this);

    /// <summary>The running statement is one of several in a simple query, which are one transaction.</summary>
    public bool IsInImplicitBlock { get; set; }

    /// <summary>Carries the notices of routines.</summary>
    public PgChannel? Channel { get; set; }

    public RoutineRunner Routines => field ??= new(this);

    /// <summary>Runs a nested statement that is neither a query nor a write, and returns its tag.</summary>
    public Func<PgPortal, ValueTask<string>>? RunNestedUtility { get; set; }

    public TriggerCalls Triggers => field ??= new(this);

    /// <summary>That of the last result, if it has opened no host.</summary>
    public ValueContext? SpareContext { get; set; }

    public DdlAudit Audit => field ??= new(this);

    /// <summary>That of the running statement.</summary>
    public CancellationToken Cancellation => _running?.Token ?? closed;

    public bool IsTerminated => _isTerminated;

    public bool IsActive => _running is not null;

    public bool HasOpenRows
    {
        get
        {
            foreach (var portal in _portals.Values)
                if (portal.Result is { IsOpen: true }) return true;
            return false;
        }
    }

    public static PgFarewell Terminated() => new("57P01", "terminating connection due to administrator command");

    /// <summary>From now on no statement starts and nothing commits. Safe for any thread.</summary>
    public void MarkTerminated() => _isTerminated = true;

    /// <summary>Safe for any thread.</summary>
    public void Cancel()
    {
        if (_running is not { } running) return;
        _isCancelRequested = true;
        _ = running.CancelAsync();
    }

    /// <summary>The error of a cancelled statement. Drivers tell the two causes apart by its text.</summary>
    public OperationError TakeCancellation()
    {
        var isTimeout = !_isCancelRequested && Transaction.Settings.Timeout("statement_timeout") is not null;
        _isCancelRequested = false;
        return PgError.Of("57014", $"canceling statement due to {(isTimeout ? "statement timeout" : "user request")}");
    }

    /// <summary>Works on a portal until the client cancels that, goes away, or has waited as long as it wants to.</summary>
    public async ValueTask<T> WatchAsync<T>(PgPortal portal, Func<ValueTask<T>> work)
    {
        using var running = Watch(portal);
        try
        {
            return await work().ConfigureAwait(false);
        }
        catch
        {
            await portal.FailAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Lets the client, a timeout and the end of the connection cancel a portal, until the result is disposed.</summary>
    public RunningPortal Watch(PgPortal portal)
    {
        if (portal.HasFailed) throw PgError.Of("55000", "the portal has failed, and cannot be run");

        // A nested statement is cancelled and timed with the outermost one.
        if (_running is not null) return default;
        _onClose ??= closed.Register(Cancel);
        Interlocked.Exchange(ref _running, portal.Cancelling);
        if (_isTerminated) throw Terminated();
        if (closed.IsCancellationRequested) portal.Cancelling.Cancel();
        if (Transaction.Settings.Timeout("statement_timeout") is not { } timeout) return new RunningPortal(this, timer: null);
        var timer = Parts.Sql.Time.CreateTimer(
            static cancelling => ((CancellationTokenSource)cancelling!).Cancel(), portal.Cancelling, timeout, Timeout.InfiniteTimeSpan);
        return new RunningPortal(this, timer);
    }

    /// <summary>Each statement and each commit has the rights that the user has then. What was begun under others is given up.</summary>
    public ValueTask CheckRightsAsync()
    {
        var asking = logIn();
        if (!asking.IsCompletedSuccessfully) return CheckRightsAsync(asking);
        var now = asking.Result;
        return ReferenceEquals(now, _checked) ? default : CheckRightsAsync(new(now));
    }

    private async ValueTask CheckRightsAsync(ValueTask<Caller> asking)
    {
        var before = Caller;
        try
        {
            SqlOperation.CheckListed(Caller = await asking.ConfigureAwait(false), "sql");
            _checked = Caller;
        }
        catch (OperationError refusal) when (refusal.Status is 401 or 403)
        {
            throw new PgFarewell("28000", $"terminating connection because its log-in no longer holds: {refusal.Message}");
        }

        if (!ReferenceEquals(before, Caller) && (Transaction.Pending.HasChanges || HasOpenRows))
            throw new PgFarewell("28000", "terminating connection because the user's permissions have changed within a transaction, which has written nothing");
    }

    public ValueTask CommitAsync()
    {
        if (_isTerminated || Audit.HasPending || !Transaction.TryCommitUnchanged()) return CommitChangesAsync();
        HoldCursors();
        return default;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask CommitChangesAsync()
    {
        if (Transaction.Pending.HasChanges) await CheckRightsAsync().ConfigureAwait(false);
        if (!Transaction.Pending.Deferred.Triggers.IsEmpty) await Triggers.BeforeCommitAsync().ConfigureAwait(false);
        var builds = Transaction.Pending.Schema is var (name, changes) && Parts.Data.Databases.Find(name) is { } database
            ? new IndexBuildWait(database, changes.Tables) { Owner = new(Transaction.Settings.ProcessId, IsConcurrent: false) } : null;
        if (_isTerminated) throw Terminated();
        try
        {
            await Transaction.CommitAsync(Caller).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            Audit.FailCommit(failure);
            throw;
        }

        Audit.Commit();
        await Transaction.Large.AwaitResolutionAsync(closed).ConfigureAwait(false);
        if (builds is not null) await ((Task)builds.WaitAsync(closed)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        HoldCursors();
    }

    private void HoldCursors()
    {
        foreach (var portal in _portals.Values) portal.IsHeld = portal.IsWithHold;
    }

    public SqlHost HostOf(PgStatement statement, CancellationToken cancellation) => HostOf(statement.Text, cancellation);

    public SqlHost HostOf(string text, CancellationToken cancellation)
    {
        var host = TransactionHosts.Open(parts, Caller, text, Transaction.Pending, cancellation, Transaction.Isolation?.Snapshot, _spareHost);
        (_lastHost, _spareHost) = (host, null);
        return host;
    }

    /// <summary>Whether a rule by row limits what the caller reads or writes in a table.</summary>
    public bool IsUnderRule(PgTable table) =>
        parts.Data.Databases.Find(table.Database) is not { } database || Caller.Rules?.On(database.Engine.Catalog, table.Definition) is not null;

    public PgPrepared Prepared(ReadOnlySpan<char> name) => _prepared.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out var prepared)
        ? prepared : throw PgError.Of("26000", $"prepared statement \"{name}\" does not exist");

    public PgPortal Portal(string name) => _portals.GetValueOrDefault(name) ?? throw PgError.Of("34000", $"cursor \"{name}\" does not exist");

    public void Add(string name, PgPrepared prepared)
    {
        if (name.Length > 0 && _prepared.Count >= PgLimits.Prepared)
            throw PgError.Of("54000", $"a connection has at most {PgLimits.Prepared} prepared statements");
        Hold(prepared.Bytes);
        _bytes += _prepared.TryAdd(name, prepared) ? prepared.Bytes : throw PgError.Of("42P05", $"prepared statement \"{name}\" already exists");
    }

    public async ValueTask AddAsync(string name, PgPortal portal)
    {
        if (name.Length == 0) await ClosePortalAsync(name).ConfigureAwait(false);
        Add(name, portal);
    }

    public void Add(string name, PgPortal portal)
    {
        if (name.Length > 0 && _portals.Count >= PgLimits.Portals)
            throw PgError.Of("54000", $"a connection has at most {PgLimits.Portals} cursors: close some");
        Hold(portal.Bytes + portal.Prepared.Bytes);
        portal.Savepoint = Transaction.LastSavepoint;
        _bytes += _portals.TryAdd(name, portal) ? portal.Bytes + portal.Prepared.Bytes : throw PgError.Of("42P03", $"cursor \"{name}\" already exists");
    }

    public void Forget(string name) => _bytes -= _prepared.Remove(name, out var gone) ? gone.Bytes : 0;

    public void ForgetAll() => _prepared.Keys.ToList().ForEach(Forget);

    public ValueTask ClosePortalAsync(string name)
    {
        if (!_portals.Remove(name, out var gone)) return default;
        _bytes -= gone.Bytes + gone.Prepared.Bytes;
        return gone.DisposeAsync();
    }

    public async ValueTask ClosePortalsAsync(Func<PgPortal, bool> isClosed)
    {
        foreach (var (name, portal) in _portals)
            if (isClosed(portal)) await ClosePortalAsync(name).ConfigureAwait(false);
    }

    public ValueTask ClosePortalsOfTransactionAsync() => _portals.Count == 0 ? default : ClosePortalsAsync(static portal => !portal.IsHeld);

    /// <summary>Takes from the node's memory what the session keeps, and so many bytes more until the next <see cref="Release"/>.</summary>
    public void Hold(long more)
    {
        _lease.Need(_bytes + Transaction.Bytes + more);
        _leased = Math.Max(_leased, _bytes + Transaction.Bytes + more);
    }

    public void Release()
    {
        RecycleHost();
        Transaction.TemporaryMemory.Trim(Transaction.Pending.Temporary);
        if (_bytes + Transaction.Bytes >= _leased / 2) return;
        _lease.Dispose();
        _leased = 0;
        Hold(0);
    }

    public async ValueTask DisposeAsync()
    {
        _onClose?.Unregister();
        Notifications.SetChannels([]);
        Transaction.RollBack();
        Transaction.TemporaryMemory.ReleaseAll();
        Audit.RollBack();
        Transaction.Locks.ReleaseAllOfSession();
        using (_lease) await ClosePortalsAsync(static _ => true).ConfigureAwait(false);
        await Transaction.DiscardStagesAsync().ConfigureAwait(false);
        await Transaction.Locks.TellReleasesAsync().ConfigureAwait(false);
        await Slots.CloseAsync().ConfigureAwait(false);
    }

    /// <summary>Called between the client's statements. Within one, its parts may still refer to a host that is disposed.</summary>
    private void RecycleHost()
    {
        if (_lastHost is not null && !HasOpenRows && _lastHost.TryClear()) _spareHost = _lastHost;
        _lastHost = null;
    }

    public readonly struct RunningPortal(PgSession? session, ITimer? timer) : IDisposable
    {
        public void Dispose()
        {
            timer?.Dispose();
            session?._running = null;
            session?.RecycleHost();
        }
    }
}
