using System.Diagnostics;
using Harper.Actors.Dispatch;
using Harper.Core.Commit;

namespace Harper.Actors.Commit;

/// <summary>The wait of an idle writer for further clients, as <see cref="WritingPace"/> decides it. No thread waits: the last client to come wakes the writer.</summary>
/// <param name="lookAgain">Called when the time is up and no client came to notice it.</param>
internal sealed class Gathering(Action lookAgain)
{
    private const int LongestMs = 2;

    private WritingPace _pace;
    private long _took;
    private long _until;
    private int _isWatched;

    /// <summary>Called by the writer when a group is durable.</summary>
    /// <param name="clients">As in <see cref="WritingPace.After"/>.</param>
    public void Synced(int clients, long started)
    {
        _pace = _pace.After(clients, beganInTime: started <= _until);
        _took = Math.Min(Stopwatch.GetTimestamp() - started, LongestMs * Stopwatch.Frequency / 1000);
    }

    /// <summary>Called by the writer when it has answered the group.</summary>
    public void Begin() => Volatile.Write(ref _until, _pace.Awaited > 0 ? Stopwatch.GetTimestamp() + _took : 0);

    /// <summary>Whether the writer shall stay idle although these writes wait. If so, it looks again in time.</summary>
    public bool Holds(int waiting)
    {
        if (waiting >= _pace.Awaited || Stopwatch.GetTimestamp() >= Volatile.Read(ref _until)) return false;
        if (Interlocked.Exchange(ref _isWatched, 1) == 0) _ = WatchAsync();
        return true;
    }

    private async Task WatchAsync()
    {
        await Beat.PauseAsync(LongestMs).ConfigureAwait(false);
        Interlocked.Exchange(ref _isWatched, 0);
        lookAgain();
    }
}
