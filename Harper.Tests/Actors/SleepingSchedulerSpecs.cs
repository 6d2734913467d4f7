using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Harper.Actors.Dispatch;
using Xunit;

namespace Harper.Tests.Actors;

public sealed class SleepingSchedulerSpecs : IDisposable
{
    private readonly SteppedTime _time = new();
    private readonly SleepingScheduler _scheduler;

    public SleepingSchedulerSpecs() =>
        _scheduler = new SleepingScheduler(ConfigurationFactory.ParseString("akka.scheduler.tick-duration = 50ms"), NoLogger.Instance, _time);

    private IAdvancedScheduler Timers => _scheduler;

    public void Dispose() => _scheduler.Dispose();

    [Fact]
    public void Timers_should_fire_in_order_never_early_and_within_a_tick()
    {
        var random = new Random(7);
        var fired = new List<(long Due, long At)>();
        for (var timer = 0; timer < 500; timer++)
        {
            var delay = random.Next(3_000);
            var due = _time.Now + delay;
            Timers.ScheduleOnce(TimeSpan.FromMilliseconds(delay), () => fired.Add((due, _time.Now)));
            _time.Pass(random.Next(20));
        }

        _time.Pass(4_000);
        Assert.Equal(500, fired.Count);
        Assert.All(fired, timer => Assert.InRange(timer.At - timer.Due, 0, 54));
        var ticks = fired.Select(timer => (timer.Due + 49) / 50).ToList();
        Assert.Equal(ticks.Order(), ticks);
    }

    [Fact]
    public void Repeating_timers_should_share_two_wake_ups_a_second_and_keep_their_periods()
    {
        var fired = 0;
        for (var timer = 0; timer < 20; timer++)
        {
            Timers.ScheduleRepeatedly(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), () => fired++);
            _time.Pass(53);
        }

        _time.Pass(2_000);
        (fired, _time.WakeUps) = (0, 0);
        _time.Pass(10_000);
        Assert.Equal((200, 20), (fired, _time.WakeUps));
    }

    [Fact]
    public void A_timer_that_was_cancelled_or_has_failed_should_not_fire_again_and_nothing_should_wake_after_it()
    {
        var (second, fired) = (TimeSpan.FromSeconds(1), 0);
        var cancelled = Timers.ScheduleRepeatedlyCancelable(second, second, () => fired++);
        Timers.ScheduleRepeatedly(second, second, () => throw new InvalidOperationException($"{fired += 10}"));
        _time.Pass(2_500);
        cancelled.Cancel();
        _time.Pass(1_000);
        _time.WakeUps = 0;
        _time.Pass(60_000);
        Assert.Equal((12, 0), (fired, _time.WakeUps));
    }

    [Fact]
    public void A_repeating_timer_should_fire_once_after_the_process_was_paused()
    {
        var fired = 0;
        Timers.ScheduleRepeatedly(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), () => fired++);
        _time.Now += 60_000;
        _time.Pass(500);
        Assert.Equal(1, fired);
    }

    [Fact]
    public void The_end_should_run_what_was_to_run_once_and_refuse_new_timers()
    {
        var ran = new List<string>();
        Timers.ScheduleOnce(TimeSpan.MaxValue, () => ran.Add("once"));
        Timers.ScheduleRepeatedly(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), () => ran.Add("again"));
        _scheduler.Dispose();
        Assert.Equal(["once"], ran);
        Assert.Throws<SchedulerException>(() => Timers.ScheduleOnce(TimeSpan.Zero, () => ran.Add("late")));
    }

    /// <summary>A clock in milliseconds, with one timer that fires while the clock is moved.</summary>
    private sealed class SteppedTime : TimeProvider, ITimer
    {
        private TimerCallback? _fire;
        private long? _due;

        public long Now { get; set; }

        public int WakeUps { get; set; }

        public override long TimestampFrequency => 1_000;

        public override long GetTimestamp() => Now;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _fire = callback;
            return this;
        }

        public void Pass(int milliseconds)
        {
            var end = Now + milliseconds;
            while (_due <= end)
            {
                (Now, _due) = (Math.Max(Now, _due.Value), null);
                WakeUps++;
                _fire!(null);
            }

            Now = end;
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _due = Now + (long)dueTime.TotalMilliseconds;
            return true;
        }

        public void Dispose() => _due = null;

        public ValueTask DisposeAsync() => default;
    }
}
