using Harper.Core.Transactions;

namespace Harper.Tests.Simulation;

/// <summary>The cluster's time for production code. Its timers fire as events of the scheduler.</summary>
/// <param name="owner">Gives the wall clock. The timers end with its process.</param>
internal sealed class VirtualTime(SimulatedCluster cluster, SimulatedNode? owner = null) : TimeProvider
{
    /// <summary>The speed of the monotonic clock.</summary>
    public double Rate { get; init; } = 1;

    public override long TimestampFrequency => 1000;

    public override long GetTimestamp() => (long)(cluster.Time * Rate);

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds((long)(owner?.Now ?? cluster.Time));

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(cluster.Calls, owner, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Stands for the thread pool.</summary>
    public void Queue(IThreadPoolWorkItem work) => CreateTimer(_ => work.Execute(), null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);

    private sealed class VirtualTimer(SimulatedCalls calls, SimulatedNode? owner, Action fire) : ITimer
    {
        private int _changes;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            calls.Watch(RunAsync(++_changes, dueTime, period > TimeSpan.Zero ? period : Timeout.InfiniteTimeSpan));
            return true;
        }

        public void Dispose() => _changes++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }

        private async Task RunAsync(int change, TimeSpan delay, TimeSpan period)
        {
            for (; delay >= TimeSpan.Zero && !await calls.WaitAsync(() => _changes != change, delay.TotalMilliseconds, owner); delay = period)
                fire();
        }
    }
}
