using System.Diagnostics;
using System.Text;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>What <c>./test.sh --soak</c> and <c>./test.sh --seed</c> run.</summary>
public sealed class SoakSpecs
{
    private const int SearchedSeeds = 300_000;

    [LongRunFact]
    public void Fresh_seeds_should_pass()
    {
        var (campaign, clock) = (new Campaign(), Stopwatch.StartNew());
        var next = Random.Shared.Next(int.MaxValue / 2);
        var required = Enum.Parse<Feature>(Environment.GetEnvironmentVariable("HARPER_FEATURES") ?? nameof(Feature.None));
        var isPossible = Enumerable.Range(next, SearchedSeeds).Any(seed => Setup.Of(seed).Features.HasFlag(required));
        Assert.True(isPossible, $"None of {SearchedSeeds} seeds has all features that HARPER_FEATURES names: name fewer.");
        Parallel.For(0, Environment.ProcessorCount, _ =>
        {
            while (clock.Elapsed < LongRun.Budget)
            {
                var setup = Setup.Of(Interlocked.Increment(ref next));
                if (setup.Features.HasFlag(required)) campaign.Add(History.Of(setup));
            }
        });

        var failures = campaign.DescribeFailures(shrinking: LongRun.Budget / 10);
        File.WriteAllText(Path.Combine(Campaign.Folder, "simulation.txt"), $"{failures}{campaign.Summary()}\n");
        Assert.True(campaign.Histories > 0, "The time was too short to find a seed with all features that HARPER_FEATURES names.");
        Assert.True(failures == "", "Some histories have failed: see simulation.txt among the results.");
    }

    [LongRunFact]
    public void The_named_seeds_should_pass()
    {
        var campaign = new Campaign();
        var lines = (Environment.GetEnvironmentVariable("HARPER_SEED") ?? "0").Split(' ').Select(text =>
        {
            var trace = new StringBuilder();
            var history = History.Of(Setup.Parse(text), trace);
            File.WriteAllText(Path.Combine(Campaign.Folder, $"seed-{history.Setup.Seed}.trace"), trace.ToString());
            campaign.Add(history);
            return $"{history.Setup} has the fingerprint {history.Cluster.Fingerprint}\n";
        });

        Console.Write(string.Concat(lines));
        var failures = campaign.DescribeFailures(shrinking: LongRun.Budget);
        File.WriteAllText(Path.Combine(Campaign.Folder, "replay.txt"), failures);
        Assert.True(failures == "", "A history has failed: see replay.txt among the results.");
    }
}
