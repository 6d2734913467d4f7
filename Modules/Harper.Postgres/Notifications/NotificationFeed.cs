using Harper.Actors.Databases;
using Harper.Actors.TransactionLog;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Postgres;
using Harper.Core.Sql.Postgres;
using Harper.Core.TransactionLog;
using static Harper.Core.Sql.Postgres.NotificationQueue;

namespace Harper.Actors.Postgres;

/// <summary>Follows the transaction log of one database while it has listeners on this node (ADR 56). Safe for any thread.</summary>
internal sealed class NotificationFeed(IDatabaseDirectory databases, IDatabaseHandle database)
{
    /// <summary>How soon an idle feed notices that its database is closed.</summary>
    private const int PollMs = 1000;

    private readonly Lock _lock = new();
    private readonly NotificationQueue _queue = new(PgLimits.NotificationQueueBytes);

    /// <summary>For each origin, the version of the last transaction that was read.</summary>
    private Dictionary<NodeName, double> _read = [];

    /// <summary>Null while nobody listens.</summary>
    private LogFollower? _log;

    public double Usage
    {
        get
        {
            lock (_lock) return _queue.Usage;
        }
    }

    /// <summary>The listener starts after everything that this node has applied.</summary>
    public Listener Add(IEnumerable<string> channels, Action wake)
    {
        lock (_lock)
        {
            CatchUp();
            var listener = _queue.Add(wake);
            listener.Channels = [.. channels];
            if (_log is not null) return listener;
            var positions = database.Engine.Positions;
            var log = _log = new LogFollower(database, positions, positions.Head);
            _read = new(positions.Through);
            _ = Task.Run(() => FollowAsync(log));
            return listener;
        }
    }

    public void SetChannels(Listener listener, IEnumerable<string> channels)
    {
        lock (_lock)
        {
            CatchUp();
            listener.Channels = [.. channels];
        }
    }

    public void Remove(Listener listener)
    {
        lock (_lock)
        {
            _queue.Remove(listener);
            if (!_queue.HasListeners) _log = null;
        }
    }

    public byte[]? Take(Listener listener)
    {
        lock (_lock) return listener.Take();
    }

    public bool HasUnread(Listener listener)
    {
        lock (_lock) return listener.LastRead?.Next is not null;
    }

    public (string State, string Reason)? FailureOf(Listener listener)
    {
        lock (_lock) return listener.Failure;
    }

    /// <summary>Queues the notifications of all transactions that this node has applied.</summary>
    public void CatchUp()
    {
        lock (_lock)
        {
            try
            {
                if (_log is not null) Read(_log);
            }
            catch (Exception failure)
            {
                Fail($"the transaction log cannot be read ({failure.Message})");
            }
        }
    }

    private bool HasNoGap(Dictionary<NodeName, double> read, ReplicationPositions positions) =>
        positions.Floor.All(floor => !MayNotify(floor.Key) || floor.Value <= read.GetValueOrDefault(floor.Key));

    private bool MayNotify(NodeName origin) => AgreedOrigin.Is(origin) || database.Engine.Catalog.HasLocalLocks;

    private async Task FollowAsync(LogFollower log)
    {
        using var stopping = new CancellationTokenSource();
        var wait = new LogWait(database, stopping.Token);
        while (Volatile.Read(ref _log) == log)
        {
            wait.Listen();
            CatchUp();
            await wait.UntilAsync(log, PollMs).ConfigureAwait(false);
        }

        await stopping.CancelAsync().ConfigureAwait(false);
    }

    private void Read(LogFollower log)
    {
        if (databases.Find(database.Name) != database)
        {
            Fail($"database \"{database.Name}\" was closed");
            return;
        }

        if (database.Engine is { Positions.ReceivesFilteredRows: true, Catalog.IsFullyLocal: false })
        {
            Fail("this node now receives the database through a row filter");
            return;
        }

        for (var head = database.Engine.Positions.Head; ;)
        {
            // The check follows the read, because the log may be trimmed in between.
            var entries = log.ReadEntries(head).Transactions;
            if (!log.IsWhole(_read, HasNoGap))
            {
                Fail("this node's transaction log has a gap, as after a full copy");
                return;
            }

            foreach (var entry in entries) Queue(entry);
            if (entries.IsEmpty || (log.After = entries[^1].Position) >= head) return;
        }
    }

    /// <summary>A transaction can be logged in pieces, or again after a replication filter has changed.</summary>
    private void Queue(LoggedTransaction entry)
    {
        var (version, origin) = entry.Stamp;
        if (version <= _read.GetValueOrDefault(origin)) return;
        var batch = NotificationBatch.FindIn(entry);
        if (batch is not null) _queue.Append(batch);
        if (batch is not null || !double.IsNaN(entry.Previous)) _read[origin] = version;
    }

    private void Fail(string reason)
    {
        _queue.FailAll("08006", reason);
        _log = null;
    }
}
