using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Harper.Actors.Dispatch;

/// <summary>
/// Runs the timers of an actor system, and sleeps until one is due. Akka's own scheduler wakes at every tick, which keeps an idle node busy. A timer never
/// fires early. It fires at the next tick, and one that repeats joins the others on a coarser beat, so that one wake-up serves all of them.
/// </summary>
internal sealed class SleepingScheduler : SchedulerBase, IDisposable
{
    private static readonly TimeSpan Beat = TimeSpan.FromMilliseconds(250);

    /// <summary>The runtime's timers follow a coarse clock, and would wake before the fine one says that it is time.</summary>
    private static readonly TimeSpan Coarseness = TimeSpan.FromMilliseconds(4);

    /// <summary>The runtime's timers take no delay above 49 days.</summary>
    private static readonly TimeSpan LongestSleep = TimeSpan.FromDays(1);

    private readonly SortedSet<Entry> _entries = new(Comparer<Entry>.Create((a, b) => (a.Due, a.Number).CompareTo((b.Due, b.Number))));
    private readonly TimeProvider _time;
    private readonly TimeSpan _tick;
    private readonly ITimer _timer;
    private TimeSpan _wakesAt = TimeSpan.MaxValue;
    private TimeSpan _leastInterval;
    private long _numbers;
    private bool _isRunning, _isEnded;

    public SleepingScheduler(Config config, ILoggingAdapter log)
        : this(config, log, TimeProvider.System)
    {
    }

    internal SleepingScheduler(Config config, ILoggingAdapter log, TimeProvider time)
        : base(config, log)
    {
        (_time, _tick) = (time, config.GetTimeSpan("akka.scheduler.tick-duration"));
        using var unbound = ExecutionContext.SuppressFlow();
        _timer = time.CreateTimer(_ => RunDue(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public override TimeSpan MonotonicClock => HighResMonotonicClock;

    /// <summary>All systems of a process share this clock, and so their beat.</summary>
    public override TimeSpan HighResMonotonicClock => _time.GetElapsedTime(0);

    protected override DateTimeOffset TimeNow => _time.GetUtcNow();

    /// <summary>Lets timers that repeat fire at most this often, all together. Zero gives them their own intervals back.</summary>
    public void Stretch(TimeSpan leastInterval)
    {
        lock (_entries)
        {
            if (_isEnded || _leastInterval == leastInterval) return;
            _leastInterval = leastInterval;
            var now = HighResMonotonicClock;
            foreach (var entry in _entries.Where(entry => entry.Interval > leastInterval && entry.Due > now + entry.Interval + Beat).ToList())
            {
                _entries.Remove(entry);
                entry.Due = After(now, entry.Interval, entry);
                _entries.Add(entry);
            }

            Arm();
        }
    }

    /// <summary>Runs the actions that were to run once, because Akka ends the threads of its dispatchers by such actions.</summary>
    public void Dispose()
    {
        Entry[] left;
        lock (_entries)
        {
            (left, _isEnded) = ([.. _entries], true);
            _entries.Clear();
            _timer.Dispose();
        }

        foreach (var entry in left.Where(entry => entry.RunsAtEnd)) Run(entry);
    }

    protected override void InternalScheduleTellOnce(TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        Add(delay, new Entry(() => receiver.Tell(message, sender), TimeSpan.Zero, cancelable));

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        Add(initialDelay, new Entry(() => receiver.Tell(message, sender), interval, cancelable));

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable? cancelable) =>
        Add(delay, new Entry(action, TimeSpan.Zero, cancelable) { RunsAtEnd = true });

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable? cancelable) =>
        InternalScheduleOnce(delay, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable? cancelable) =>
        Add(initialDelay, new Entry(action, interval, cancelable));

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable? cancelable) =>
        InternalScheduleRepeatedly(initialDelay, interval, action.Run, cancelable);

    /// <summary>The first moment on the entry's beat that is at least <paramref name="delay"/> after <paramref name="from"/>.</summary>
    private TimeSpan After(TimeSpan from, TimeSpan delay, Entry entry)
    {
        var step = (entry.Interval < Beat || delay < Beat ? _tick : entry.Interval.Ticks % (2 * Beat.Ticks) == 0 && delay > Beat ? 2 * Beat : Beat).Ticks;
        if (entry.Interval > TimeSpan.Zero && entry.Interval <= _leastInterval) step = _leastInterval.Ticks;
        var due = from.Ticks + Math.Min(delay.Ticks, long.MaxValue / 2);
        return TimeSpan.FromTicks((due + step - 1) / step * step);
    }

    private void Add(TimeSpan delay, Entry entry)
    {
        lock (_entries)
        {
            if (_isEnded) throw new SchedulerException("cannot enqueue after timer shutdown");
            (entry.Due, entry.Number) = (After(HighResMonotonicClock, delay, entry), _numbers++);
            _entries.Add(entry);
            Arm();
        }

        // A cancelled timer leaves at once, so that deadlines which are set and cancelled for each request do not pile up.
        entry.Cancellation.UnsafeRegister(_ => Remove(entry), null);
    }

    private void Remove(Entry entry)
    {
        lock (_entries) _entries.Remove(entry);
    }

    private void Arm()
    {
        if (_isRunning || _entries.Min is not { } first || first.Due >= _wakesAt) return;
        _wakesAt = first.Due;
        _timer.Change(TimeSpan.FromTicks(Math.Clamp((first.Due - HighResMonotonicClock).Ticks, 0, LongestSleep.Ticks)) + Coarseness, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Only one thread runs entries at a time, so they run in the order in which they are due.</summary>
    private void RunDue()
    {
        lock (_entries)
        {
            if (_isRunning) return;
            _isRunning = true;
        }

        while (TakeDue() is { } entry)
            if (!Run(entry)) Remove(entry);
    }

    private Entry? TakeDue()
    {
        lock (_entries)
        {
            var now = HighResMonotonicClock;
            if (_entries.Min is not { } first || first.Due > now)
            {
                (_isRunning, _wakesAt) = (false, TimeSpan.MaxValue);
                Arm();
                return null;
            }

            _entries.Remove(first);
            if (first.Interval == TimeSpan.Zero) return first;

            // After a pause of the process a timer fires once, and not once for each period that it missed.
            first.Due = After(first.Due + first.Interval > now ? first.Due : now, first.Interval, first);
            _entries.Add(first);
            return first;
        }
    }

    /// <summary>False: the entry was cancelled or has failed, and does not run again.</summary>
    private bool Run(Entry entry)
    {
        try
        {
            if (entry.Cancellation.IsCancellationRequested) return false;
            entry.Action();
            return true;
        }
        catch (Exception failure)
        {
            if (failure is not SchedulerException) Log.Error(failure, "A timer failed");
            return false;
        }
    }

    private sealed class Entry(Action action, TimeSpan interval, ICancelable? cancelable)
    {
        public Action Action { get; } = action;

        public TimeSpan Interval { get; } = interval;

        public CancellationToken Cancellation { get; } = cancelable?.Token ?? default;

        public bool RunsAtEnd { get; init; }

        public TimeSpan Due { get; set; }

        public long Number { get; set; }
    }
}
