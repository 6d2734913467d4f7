using System.Diagnostics;

namespace Harper.Actors.Consensus;

/// <summary>The waits of a leader change. They are rare and short, so requests do not pay for signalling them.</summary>
internal static class Polling
{
    private const int PauseMs = 2;

    /// <summary>Returns false if the condition has not become true in time.</summary>
    public static async Task<bool> UntilAsync(Func<bool> condition, TimeSpan timeout)
    {
        var began = Stopwatch.GetTimestamp();
        while (!condition())
        {
            if (Stopwatch.GetElapsedTime(began) >= timeout) return false;
            await Task.Delay(PauseMs).ConfigureAwait(false);
        }

        return true;
    }
}
