using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.TransactionLog;

namespace Harper.Actors.TransactionLog;

/// <summary>
/// Lets a reader of the log wait for changes of some origins only. The stream to a peer is then not woken by every transaction that the peer gets directly from
/// its origin: it skips those later, many at once. The reader waits once at a time. The fields belong to the log's tail and are guarded by its gate.
/// </summary>
/// <param name="wants">Whether a change of this origin wakes the reader at once. Also called on the writer's thread.</param>
/// <param name="patience">How long after the first skipped transaction the reader is woken all the same, so that it can tell the peer up to where it has read
/// the log.</param>
public sealed class LogEar(Func<NodeName, bool> wants, TimeSpan patience)
{
    /// <summary>The reader is woken earlier when it skipped more bytes than this. They are few enough to be still in the tail.</summary>
    internal const long MaxPassedBytes = 128 << 10;

    /// <summary>How long changes gather: briefly after a pause, and longer while they keep coming.</summary>
    private const long SoonMs = 10, BusyMs = 60;

    private Timer? _timer;
    private bool _isDueSoon, _isTimedSoon;
    private TaskCompletionSource? _bell;
    private long _passed, _wokenAt;

    /// <summary>True when the last wait ended because its time was up: all new transactions were ones that the reader skips.</summary>
    public bool EndedByTime { get; private set; }

    /// <summary>Of the origins that the reader wants, those whose changes may gather for a moment before they wake it; null: none.</summary>
    internal Func<NodeName, bool>? Gathers { get; init; }

    /// <summary>Whether those changes may wait as long as skipped ones, because the peer gets them another way too.</summary>
    internal Func<bool>? GathersLong { get; init; }

    /// <summary>Of the transactions of wanted origins, those that have something for the reader; null: all.</summary>
    internal Func<LoggedTransaction, bool>? Concerns { get; init; }

    /// <summary>The node that gets what the reader reads; null: it cannot ask for haste.</summary>
    internal NodeName? Peer { get; init; }

    /// <summary>The peer waits for a version, so the next wait ends as soon as the log has anything.</summary>
    internal bool IsHurried { get; set; }

    /// <summary>The position after which the reader has last waited.</summary>
    internal double After { get; private set; }

    internal Task Listen(double after)
    {
        After = after;
        EndedByTime = false;
        _passed = 0;
        _bell = new TaskCompletionSource();
        return _bell.Task;
    }

    /// <summary>True when this transaction wakes the reader now.</summary>
    internal bool Hears(LoggedTransaction entry)
    {
        if (wants(entry.Stamp.Origin) && Concerns?.Invoke(entry) != false)
        {
            if (Gathers?.Invoke(entry.Stamp.Origin) != true) return true;
            _isDueSoon = true;
        }

        return (_passed += entry.Bytes) > MaxPassedBytes;
    }

    internal bool Hears(ImmutableArray<LoggedTransaction> logged)
    {
        foreach (var entry in logged)
            if (Hears(entry)) return true;
        return false;
    }

    /// <summary>Called when the reader skips a transaction: starts the time after which it is woken all the same.</summary>
    internal void Passed(Action<LogEar> timeIsUp)
    {
        _timer ??= new Timer(_ => timeIsUp(this), null, patience, Timeout.InfiniteTimeSpan);
        if (_isDueSoon && !_isTimedSoon && GathersLong?.Invoke() != true)
            _isTimedSoon = _timer.Change(Environment.TickCount64 - _wokenAt < 2 * SoonMs ? BusyMs : SoonMs, Timeout.Infinite);
    }

    /// <summary>Ends the wait. The caller completes the returned source outside the gate.</summary>
    internal TaskCompletionSource? Take(bool byTime)
    {
        EndedByTime = byTime;
        if (_isDueSoon) _wokenAt = Environment.TickCount64;
        _timer?.Dispose();
        (_timer, _isDueSoon, _isTimedSoon) = (null, false, false);
        (var bell, _bell) = (_bell, null);
        return bell;
    }
}
