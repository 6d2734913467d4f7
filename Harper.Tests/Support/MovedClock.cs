using Harper.Core.Time;

namespace Harper.Tests.Support;

/// <summary>A wall clock that runs, and that a spec can put forward. Nodes in this process take it as <c>HarperConfigLoader.Clock</c>.</summary>
internal sealed class MovedClock : IClock
{
    private long _aheadTicks;

    public double NowMs => (DateTime.UtcNow.AddTicks(Interlocked.Read(ref _aheadTicks)) - DateTime.UnixEpoch).TotalMilliseconds;

    public void Move(TimeSpan by) => Interlocked.Add(ref _aheadTicks, by.Ticks);
}
