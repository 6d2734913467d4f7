using System.Diagnostics;
using Harper.Actors.Operations;
using Harper.Core;
using Harper.Core.Operations;

namespace Harper.Actors.Data;

/// <summary>
/// Keeps one long read from holding a thread or a snapshot for too long. The read yields its thread every few milliseconds, and ends at its deadline or when
/// the client has gone.
/// </summary>
internal sealed class ReadSlices(OperationSettings settings, CancellationToken cancellation)
{
    private const int LookEvery = 32;

    private long _since = settings.ReadClock.GetTimestamp();
    private readonly long _slice = (long)(settings.ReadSlice.TotalSeconds * Stopwatch.Frequency);
    private long _resumedAt = Stopwatch.GetTimestamp();
    private int _steps;

    /// <summary>The query that the read belongs to; null: it is none that can be listed or cancelled.</summary>
    public WatchedQuery? Query { get; set; }

    /// <summary>Called once per record that is looked at. True: the caller calls <see cref="PauseAsync"/> next.</summary>
    public bool IsDue()
    {
        if (!Threshold.StepsBeforePause.IsReached(++_steps, LookEvery)) return false;
        _steps = 0;
        return Threshold.TicksBeforePause.IsReached(Stopwatch.GetTimestamp() - _resumedAt, _slice);
    }

    /// <summary>For callers that cannot yield their thread.</summary>
    public void CheckDeadline()
    {
        cancellation.ThrowIfCancellationRequested();
        var now = settings.ReadClock.GetTimestamp();
        Query?.Check(now);
        if (settings.ReadClock.GetElapsedTime(_since, now) >= settings.ReadDeadline)
            throw new OperationError(504, $"The search took longer than {settings.ReadDeadline.TotalSeconds:0} s: search for less, or page with limit and offset");
    }

    public void Restart(CancellationToken next)
    {
        (cancellation, _resumedAt, _steps) = (next, Stopwatch.GetTimestamp(), 0);
        RenewDeadline();
    }

    public void RenewDeadline() => _since = settings.ReadClock.GetTimestamp();

    /// <summary>For a read that polls for the work of another.</summary>
    public Task SleepAsync()
    {
        CheckDeadline();
        return Task.Delay(TimeSpan.FromMilliseconds(1), settings.ReadClock, cancellation);
    }

    public async ValueTask PauseAsync()
    {
        CheckDeadline();
        await Task.Yield();
        _resumedAt = Stopwatch.GetTimestamp();
    }
}
