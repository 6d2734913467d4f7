using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Event;
using Harper.Actors.Databases;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.TransactionLog;

namespace Harper.Actors.TransactionLog;

/// <summary>
/// ④ Looks after the log of a database: removes entries that are old enough and confirmed, and settles tombstones and counters that every member has confirmed.
/// Subscriptions read the tail and wait for its bell without this actor. Child of DatabaseActor. After a failure it is restarted and begins with a new mark:
/// everything that it holds can be made again.
/// </summary>
internal sealed class TransactionLogActor : DescribedActor, IWithTimers
{
    /// <summary>The log waits for a bucket or a replication slot as for a member that is connected. No node has these names.</summary>
    private static readonly NodeName Bucket = new("~bucket"), Slot = new("~slot");

    private readonly DatabaseHandle _database;
    private readonly LogTail _tail;
    private readonly LogHolds _holds;
    private readonly NodeServices _services;
    private readonly LogSettings _settings;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly LogOnDisk? _disk;
    private LogAllowance? _allowance;
    private double _reclaimedBefore;
    private SettlementMark _mark;
    private double _markedAt;
    private readonly HashSet<(NodeName Name, double Confirmed)> _cutOff = [];
    private double? _trimmedTo;
    private long _trimmed;
    private double? _settledTo;
    private bool _trimming;
    private bool _toldShort;
    private bool _settling;

    public TransactionLogActor(DatabaseHandle database, LogTail tail, LogHolds holds, NodeServices services, LogOnDisk? disk)
    {
        _disk = disk;
        _database = database;
        _tail = tail;
        _holds = holds;
        _services = services;
        _settings = services.Settings.Log;
        (_markedAt, _mark) = (services.Clock.NowMs, tail.Mark());
        Receive<RetentionDue>(_ => OnRetentionDue());
        Receive<LogAllowance>(allowance =>
        {
            // While a trim runs, the disk does not show yet what it frees.
            // A store that cannot write may be closed, so its log cannot be read either.
            if (_trimming || _database.Refusal.Failure is not null) return;
            _allowance = allowance;
            OnRetentionDue();
        });
        Receive<Trimmed>(OnTrimmed);
        Receive<Reclaimed>(reclaimed =>
        {
            _trimming = false;
            if (reclaimed.Failure is { } failure) _log.Warning("Database [{0}] could not free the files of its trimmed log: {1}", _database.Name, failure);
        });
        Receive<TailDue>(_ => _tail.DropBefore(_services.Clock.NowMs - _settings.TailAge.TotalMilliseconds));
        Receive<SettlementDue>(_ => OnSettlementDue());
        Receive<FarAnswered>(answered =>
        {
            _settling = false;
            if (answered.HaveAll) OnSettlementDue(farHaveAll: true);
        });
        Receive<Settled>(OnSettled);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(DatabaseHandle database, LogTail tail, LogHolds holds, NodeServices services, LogOnDisk? disk) =>
        ActorProps.Of(() => new TransactionLogActor(database, tail, holds, services, disk))
            .OnDispatcher("harper.dispatchers.storage");

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(nameof(RetentionDue), RetentionDue.Instance, _settings.RetentionInterval);
        Timers.StartPeriodicTimer(nameof(TailDue), TailDue.Instance, _settings.TailAge / 2);
        Timers.StartPeriodicTimer(nameof(SettlementDue), SettlementDue.Instance, _settings.SettleInterval);
        _disk?.Room.AddLog(Self, () => _database.Engine.Counts.LogBytes);
    }

    protected override void PostStop()
    {
        _disk?.Room.RemoveLog(Self);
        base.PostStop();
    }

    protected override string DescribeState() => _trimming ? "trimming" : _settling ? "settling" : "keeping";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures()
    {
        var (count, bytes, from) = _tail.Held;
        return
        [
            Figure("head", _tail.Last), Figure("bytes", _database.Engine.Statistics.LogBytes), Figure("tailTransactions", count),
            Figure("tailBytes", bytes), Figure("tailFrom", double.IsFinite(from) ? from : null), Figure("copiesServed", _holds.Count),
            Figure("trimmedTo", _trimmedTo), Figure("trimmedTransactions", _trimmed), Figure("maxBytes", _settings.MaxBytes), Figure("settledTo", _settledTo),
        ];
    }

    private void OnRetentionDue()
    {
        if (_trimming || Members() is not { } members) return;
        var oldest = _database.Engine.ReadLog(0, 1).Transactions;
        if (oldest.IsEmpty)
        {
            Reclaim(Math.BitIncrement(_tail.Last));
            return;
        }

        var confirmed = _database.Engine.Positions.Confirmed;
        var state = new LogState(
            _services.Clock.NowMs, oldest[0].Position, _tail.Last, _database.Engine.Statistics.LogBytes,
            _settings.Retention.TotalMilliseconds, _settings.MaxBytes, _settings.AwayGrace.TotalMilliseconds, _settings.CapGrace.TotalMilliseconds);
        var readers = members.Select(member => new LogReader(member.Name, Confirmed(confirmed, member.Name), member.AwaySinceMs)).ToList();
        if (_database.Engine.Journal is { } bucket) readers.Add(new LogReader(Bucket, bucket.Position, null));
        readers.AddRange(ReplicationSlot.Retaining(_database.Engine).Select(slot => new LogReader(Slot, slot.Confirmed, null)));
        var forRoom = _allowance is null ? null : RetentionPolicy.MakeRoom(state, _allowance, readers, _holds.Positions);
        if ((forRoom ?? RetentionPolicy.Decide(state, readers, _holds.Positions)) is not { } trim)
        {
            Reclaim(state.Oldest);
            return;
        }

        if (!_toldShort && forRoom?.UpTo > state.Now - state.RetentionMs)
        {
            _toldShort = true;
            _log.Warning("The disk has no room to keep the log of database [{0}] for logging.auditRetention, so the audit log and a restore to a time reach "
                + "less far back. Give it a larger disk, take backups more often, or set logging.auditMaxSize", _database.Name);
        }

        var why = forRoom is null ? Words(trim.Cause) : $"the disk has room for {_allowance!.Cap >> 20} MiB of it (logging.auditMaxSize sets a size instead)";
        _trimming = true;
        _database.CommitAsync(new CommitRequest.TrimLog(trim.UpTo)).PipeTo(Self, success: result => new Trimmed(trim, why, result));
    }

    /// <summary>Ends the trims for an allowance. Where the disk has room, the store frees the files in its own time.</summary>
    private void Reclaim(double oldest)
    {
        if (_allowance is null) return;
        _allowance = null;
        if (oldest == _reclaimedBefore) return;
        (_trimming, _reclaimedBefore) = (true, oldest);
        _disk!.ReclaimAsync().PipeTo(Self, success: () => new Reclaimed(null), failure: error => new Reclaimed(error.GetBaseException().Message));
    }

    private void OnTrimmed(Trimmed message)
    {
        _trimming = false;
        if (message.Result is not CommitResult.Maintained { Count: var count and > 0 })
        {
            _allowance = null;
            return;
        }

        var trim = message.Trim;
        _trimmedTo = trim.UpTo;
        _trimmed += count;
        var what = $"{count} transactions up to {Time(trim.UpTo)} left the log of database '{_database.Name}': {message.Why}";
        _log.Info("{What}", what);
        Publish("retention", what);
        foreach (var reader in trim.CutOff)
        {
            if (reader.Name == Bucket || reader.Name == Slot || !_cutOff.Add((reader.Name, reader.Confirmed ?? 0))) continue;
            var who = $"Node {reader.Name} will need a copy of database '{_database.Name}' when it comes back: the log no longer has what follows "
                + $"{Time(reader.Confirmed ?? 0)}, which it confirmed last" + (reader.AwaySinceMs is { } since ? $"; it is away since {Time(since)}" : "");
            _log.Warning("{Who}", who);
            Publish("retention", who);
        }
        // One trim removes a bounded number of entries, so look again until nothing more may be removed.
        OnRetentionDue();
    }

    private string Words(TrimCause cause) => cause switch
    {
        TrimCause.Age => $"older than {_settings.Retention}",
        TrimCause.Size => $"the log is larger than its cap of {_settings.MaxBytes >> 20} MiB",
        _ => $"the log is more than twice as large as its cap of {_settings.MaxBytes >> 20} MiB, nobody is waited for",
    };

    private static string Time(double milliseconds) =>
        DateTimeOffset.UnixEpoch.AddMilliseconds(Math.Clamp(milliseconds, 0, 253402300799999)).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    private void OnSettlementDue(bool farHaveAll = false)
    {
        if (_settling || Members() is not { } members) return;
        var confirmed = _database.Engine.Positions.Confirmed;
        _mark = _tail.Since(_mark);
        var settleTo = SettlementPolicy.SettleTo(_mark, members.Select(member => new SettlementMember(Confirmed(confirmed, member.Name), member.InStep)));
        if (settleTo is not { } upTo) return;
        if (!farHaveAll && (_services.Members.DependsOnHubs(_database.Name) || !_database.Engine.Positions.LeftOut.IsEmpty))
        {
            // What comes from far members meanwhile lowers the mark, so it is judged again afterwards.
            _settling = true;
            _services.Members.FarHaveAsync(_database.Name).PipeTo(Self, success: have => new FarAnswered(have), failure: _ => new FarAnswered(false));
            return;
        }

        // Evicted rows become due while nothing is written, and a request that finds nothing to do writes nothing.
        var request = new CommitRequest.Settle(upTo) { QuietTo = _mark.QuietTo(_markedAt), Leaves = _services.Members.Leaves };
        (_markedAt, _mark) = (_services.Clock.NowMs, _tail.Mark());
        if (upTo > 0) Settle(request);
    }

    private void Settle(CommitRequest.Settle request)
    {
        _settling = true;
        _database.CommitAsync(request).PipeTo(Self, success: result => new Settled(request, result));
    }

    private void OnSettled(Settled message)
    {
        _settling = false;
        // One commit settles a bounded number of rows, so ask again until none is left.
        if (message.Result is CommitResult.Maintained { Count: > 0 }) Settle(message.Request);
        else if (message.Result is CommitResult.Maintained) _settledTo = Math.Max(_settledTo ?? 0, message.Request.UpTo);
        _log.Debug("Database [{0}]: settled to [{1}]: {2}", _database.Name, message.Request.UpTo, message.Result);
    }

    private ImmutableArray<MemberPresence>? Members() => _services.Members.Of(_database.Name);

    private static double? Confirmed(ImmutableDictionary<NodeName, double> confirmed, NodeName member) =>
        confirmed.TryGetValue(member, out var position) ? position : null;

    private sealed record RetentionDue : INotInfluenceReceiveTimeout, IDeadLetterSuppression
    {
        public static readonly RetentionDue Instance = new();
    }

    private sealed record TailDue : INotInfluenceReceiveTimeout, IDeadLetterSuppression
    {
        public static readonly TailDue Instance = new();
    }

    private sealed record SettlementDue : INotInfluenceReceiveTimeout, IDeadLetterSuppression
    {
        public static readonly SettlementDue Instance = new();
    }

    private sealed record FarAnswered(bool HaveAll) : IDeadLetterSuppression;

    private sealed record Trimmed(LogTrim Trim, string Why, CommitResult Result);

    private sealed record Reclaimed(string? Failure) : IDeadLetterSuppression;

    private sealed record Settled(CommitRequest.Settle Request, CommitResult Result);
}
