using System.Diagnostics;
using Harper.Actors.Databases;
using Harper.Core.Records;

namespace Harper.Actors.Agreement;

/// <summary>Waits until a database has a decided change, whichever way it comes: from the log of the consensus, in a peer's stream or by a copy.</summary>
internal static class Arrival
{
    /// <summary>A copy rings no bell, so the wait looks again by itself.</summary>
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(100);

    public static double VersionOf(IDatabaseHandle database, Stamp last) => database.Engine.Positions.Through.GetValueOrDefault(last.Origin);

    /// <returns>False: the deadline came first.</returns>
    public static async ValueTask<bool> WaitAsync(IDatabaseHandle database, Stamp last, TimeSpan deadline, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            var end = database.LogEnd;
            if (VersionOf(database, last) >= last.Version) return true;
            cancellation.ThrowIfCancellationRequested();
            if (Stopwatch.GetElapsedTime(began) > deadline) return false;
            using var look = new CancellationTokenSource(LookAgain);
            await database.WaitForLogAsync(end, look.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // The bell rings on the writer's thread, which must go on. That of a closed database rings all the time.
            if (database.LogEnd > end || look.IsCancellationRequested) await Task.Yield();
            else await Task.Delay(LookAgain, cancellation).ConfigureAwait(false);
        }
    }
}
