using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>Proves rules 48 to 51 on the real engine and sessions: after any history each edge has exactly its rows. What fails is a seed.</summary>
public sealed class EdgeModelSpecs
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(1, true)]
    [InlineData(2, true)]
    public void Edges_should_end_with_exactly_their_rows_and_never_hear_of_others(int hubsOfEdges, bool changesFilters)
    {
        var count = int.TryParse(Environment.GetEnvironmentVariable("HARPER_SEEDS"), out var many) ? many : LongRun.Scale(3, 25);
        var seeds = int.TryParse(Environment.GetEnvironmentVariable("HARPER_SEED"), out var only) ? [only] : Enumerable.Range(0, count).ToList();
        var (rows, refused) = (0, 0L);
        foreach (var seed in seeds)
        {
            var world = new EdgeWorld(seed, hubsOfEdges);
            for (var round = 0; round < 2; round++)
            {
                world.Run(new Random(seed).Next(50, 400), changesFilters);
                var wrong = world.Differences(compares: hubsOfEdges > 1);
                Assert.True(wrong is null, $"seed {seed}, round {round}: {wrong}");
                world.AssertNoEdgePassesForWhole();
                world.SettleSome();
            }

            (rows, refused) = (rows + world.RowsOnEdges, refused + world.Refused);
        }

        Assert.True(seeds.Count == 1 || (rows > 0 && refused > 0), $"edges had {rows} rows, and hubs refused {refused} writes");
    }
}
