using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>Proves rules 48 to 51 on the real engine and sessions: after any history each edge has exactly its rows. What fails is a seed.</summary>
[Slow]
public sealed class EdgeModelSpecs
{
    /// <summary>A lagging hub sends a row that was given away (65, 251) or copies with an old vector (83, 153). A delete leaves patches (235).</summary>
    private static readonly int[] Rare = [65, 251, 83, 153, 235];

    [Theory]
    [SlowData(1, false)]
    [SlowData(2, false)]
    [SlowData(1, true)]
    [InlineData(2, true)]
    [Sampled]
    public void Edges_should_end_with_exactly_their_rows_and_never_hear_of_others(int hubsOfEdges, bool changesFilters)
    {
        var count = int.TryParse(Environment.GetEnvironmentVariable("HARPER_SEEDS"), out var many) ? many : LongRun.Scale(6, 300);
        var named = Environment.GetEnvironmentVariable("HARPER_SEED")?.Split(' ').Select(seed => int.Parse(seed, null));
        var seeds = (named ?? Enumerable.Range(0, count).Union(Rare)).ToList();
        if (named is null) seeds = seeds[..SampledAttribute.Share(seeds.Count)];
        var (rows, refused, failures) = (0, 0L, new List<string>());
        foreach (var seed in seeds)
        {
            if (ReplicationTrace.IsOn) Console.WriteLine($"seed {seed} with {hubsOfEdges} hubs, {changesFilters}");
            var world = new EdgeWorld(seed, hubsOfEdges);
            for (var round = 0; round < 2; round++)
            {
                world.Run(new Random(seed).Next(50, 400), changesFilters);
                var wrong = world.Differences();
                if (wrong is not null) failures.Add($"seed {seed}, round {round}: {wrong}");
                if (wrong is not null) break;
                world.AssertNoEdgePassesForWhole();
                world.SettleSome();
            }

            (rows, refused) = (rows + world.RowsOnEdges, refused + world.Refused);
        }

        var heads = failures.Select(failure => string.Join(" | ", failure.Split('\n').Take(4)));
        Assert.True(failures.Count == 0, $"{string.Join('\n', heads)}\n\n{failures.FirstOrDefault()}");
        Assert.True(seeds.Count == 1 || (rows > 0 && refused > 0), $"edges had {rows} rows, and hubs refused {refused} writes");
    }
}
