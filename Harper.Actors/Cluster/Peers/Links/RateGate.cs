using System.Diagnostics;
using Harper.Core.Links;

namespace Harper.Actors.Peers.Links;

/// <summary>Makes the connections of one direction of a link wait for its rate, each in its turn.</summary>
internal sealed class RateGate
{
    /// <summary>A limit that was raised or lifted counts after this time at the latest.</summary>
    private const double LookAgainMs = 200;

    private readonly RateBucket _bucket = new();
    private readonly SemaphoreSlim _turn = new(1);
    private long _waitedTicks;

    public TimeSpan Waited => TimeSpan.FromTicks(Interlocked.Read(ref _waitedTicks));

    public async ValueTask PassAsync(long bytes, Func<long> rate, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            while (rate() is > 0 and var limit && _bucket.Take(bytes, limit, PeerLink.NowMs) is > 0 and var wait)
            {
                var began = Stopwatch.GetTimestamp();
                await Task.Delay((int)Math.Ceiling(Math.Min(wait, LookAgainMs)), cancellation).ConfigureAwait(false);
                Interlocked.Add(ref _waitedTicks, Stopwatch.GetElapsedTime(began).Ticks);
            }
        }
        finally
        {
            _turn.Release();
        }
    }
}
