using System.Runtime.CompilerServices;
using Harper.Actors.Describe;

namespace Harper.Tests.Support;

/// <summary>Makes the actors of this process late at random. <c>HARPER_SLOW_ACTORS=5</c> does that to one message in five, in all specs.</summary>
internal static class ActorDelays
{
    private const int LongestMs = 60;

    /// <summary>Null: actors run at their own speed.</summary>
    public static Action? OfAllSpecs { get; } =
        int.TryParse(Environment.GetEnvironmentVariable("HARPER_SLOW_ACTORS"), out var odds) ? Of(odds, LongestMs, seed: 0) : null;

    /// <summary>The delay blocks, so that each actor still takes its messages in their order.</summary>
    public static Action Of(int odds, int longestMs, int seed)
    {
        var random = new Random(seed);
        return () =>
        {
            int delay;
            lock (random) delay = random.Next(odds) == 0 ? random.Next(1, longestMs + 1) : 0;
            if (delay > 0) Thread.Sleep(delay);
        };
    }

    [ModuleInitializer]
    public static void Restore() => DescribedActor.BeforeMessage = OfAllSpecs;
}
