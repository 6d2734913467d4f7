using System.Collections.Concurrent;
using System.Globalization;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Model;

/// <summary>Generated histories run against a model of the whole product and against real nodes (docs/internals/model.md).</summary>
public sealed class ProductModelSpecs(Searcher searcher) : IClassFixture<Searcher>
{
    private static readonly string? Seeds = Environment.GetEnvironmentVariable("HARPER_MODEL_SEEDS");
    private static readonly string[] Sure = Environment.GetEnvironmentVariable("HARPER_MODEL_FEATURES")?.Split(',') ?? [];

    [Theory]
    [InlineData(6, "cuts", "expiry")]
    [InlineData(3, "cuts", "spread tables", "subscribers")]
    [InlineData(1, "cuts", "records that move", "subscribers")]
    [InlineData(2, "paused links", "subscribers", "messages")]
    [InlineData(1, "paused links", "spread tables")]
    [InlineData(3, "restarts", "expiry", "generated keys")]
    [InlineData(1, "restarts", "agreed tables", "subscribers")]
    [InlineData(4, "deployments", "expiry")]
    [InlineData(1, "a new node", "expiry", "spread tables")]
    public async Task Nodes_that_come_and_go_should_keep_the_laws(int histories, params string[] features)
    {
        for (var seed = 0; seed < histories; seed++)
            if (await searcher.SearchAsync(Feature.History(seed, features)) is { } story) Assert.Fail($"Seed {seed}:\n{story}");
    }

    /// <summary><c>HARPER_MODEL_SEEDS=FIRST,COUNT,CLUSTERS</c> runs other seeds than the usual ones, on so many clusters at once.</summary>
    [Fact]
    public async Task Any_mix_of_features_should_keep_the_laws()
    {
        var asked = Seeds?.Split(',').Select(number => int.Parse(number, CultureInfo.InvariantCulture)).ToArray();
        var (first, count, clusters) = asked is null ? (0, LongRun.Scale(300, 500_000), LongRun.Scale(1, 4)) : (asked[0], asked[1], asked[2]);
        var (seeds, stories) = (new ConcurrentQueue<int>(Enumerable.Range(first, count)), new ConcurrentQueue<string>());
        var done = 0;
        await Task.WhenAll(Enumerable.Range(1, clusters - 1).Select(async number =>
        {
            await using var another = new Searcher { Routes = searcher.Routes && number != 3 };
            await SearchAsync(another);
        }).Append(SearchAsync(searcher)));
        Assert.True(stories.IsEmpty, $"Of {done} histories:\n{string.Join("\n\n", stories)}");

        async Task SearchAsync(Searcher by)
        {
            while (stories.Count < 5 && seeds.TryDequeue(out var seed))
            {
                if (await by.SearchAsync(Feature.History(seed, Sure)) is { } story) Tell(stories, $"Seed {seed}:\n{story}");
                if (Interlocked.Increment(ref done) % 1000 == 0) Console.WriteLine($"{done} histories, {stories.Count} break a law");
            }
        }
    }

    /// <summary>A run of hours says at once what it has found.</summary>
    private static void Tell(ConcurrentQueue<string> stories, string story)
    {
        stories.Enqueue(story);
        Console.WriteLine(story);
    }
}
