using Harper.Tests.Model.Steps;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Model;

/// <summary>Generated histories run against a model of the whole product and against real nodes (docs/internals/model.md).</summary>
[Slow]
public sealed partial class ProductModelSpecs(Searcher searcher) : IClassFixture<Searcher>
{
    [Fact]
    public async Task A_put_should_begin_a_counter_of_a_spread_table_at_any_node_and_replace_none() =>
        Assert.Null(await searcher.SearchAsync([.. "abc".Select(node => new BeginCounter(node))]));

    [Theory]
    [InlineData(6, "cuts", "expiry")]
    [InlineData(3, "cuts", "spread tables", "subscribers")]
    [SlowData(1, "cuts", "records that move", "subscribers")]
    [SlowData(2, "paused links", "subscribers", "messages")]
    [SlowData(1, "paused links", "spread tables")]
    [SlowData(3, "restarts", "expiry", "generated keys")]
    [SlowData(1, "restarts", "agreed tables", "subscribers")]
    [InlineData(4, "deployments", "expiry")]
    [SlowData(1, "trimmed logs", "subscribers", "many records")]
    [SlowData(1, "questions after a start", "near vectors", "many records")]
    [SlowData(3, "spread tables", "near vectors", "many records", "open records", "counters", "counts and groups")]
    [SlowData(2, "words", "spread tables", "many records", "subscribers", "row rules")]
    [SlowData(1, "a bucket", "cuts", "records that move", "stored blobs")]
    [SlowData(1, "undos and drops")]
    [SlowData(2, "row rules", "records that move", "strict tables", "agreed tables", "subscribers")]
    [InlineData(2, "rules with paths", "records that move", "agreed tables", "subscribers", "expiry")]
    [SlowData(3, "confirmations by default", "spread tables", "records that move", "agreed tables", "messages")]
    [SlowData(2, "cuts", "locks")]
    [SlowData(3, "cuts", "migrations")]
    [SlowData(1, "trimmed logs", "migrations")]
    [SlowData(1, "a leaf", "migrations")]
    [SlowData(3, "a leaf", "messages", "counters")]
    [SlowData(3, "a leaf", "agreed tables", "locks")]
    [SlowData(2, "a leaf", "spread tables", "strict tables", "subscribers")]
    [SlowData(1, "a leaf", "cuts", "expiry")]
    [SlowData(1, "a new node", "expiry", "spread tables")]
    [SlowData(1, "a node that is removed", "counters", "subscribers")]
    [SlowData(1, "a node that is replaced", "agreed tables", "spread tables")]
    [Sampled]
    public async Task Nodes_that_come_and_go_should_keep_the_laws(int histories, params string[] features)
    {
        for (var seed = 0; seed < SampledAttribute.Share(histories); seed++)
            if (await searcher.SearchAsync(Feature.History(seed, features)) is { } story) Assert.Fail($"Seed {seed}:\n{story}");
    }

    [Theory]
    [InlineData(4, "writing back", "loads and exports", "subscribers")]
    [SlowData(4, "spread tables", "agreed tables", "row rules")]
    [Sampled]
    public Task Uploads_and_downloads_should_keep_the_laws(int histories, params string[] features) =>
        Nodes_that_come_and_go_should_keep_the_laws(histories, ["files", .. features]);

    [Theory]
    [InlineData(3, "agreed tables")]
    [SlowData(1, "cuts", "restarts")]
    [Sampled]
    public Task Constraints_should_hold_on_every_road(int histories, params string[] features) =>
        Nodes_that_come_and_go_should_keep_the_laws(histories, ["constraints", .. features]);

    [LongRunFact]
    public Task Undos_drops_and_restores_in_any_order_should_keep_the_laws() =>
        Nodes_that_come_and_go_should_keep_the_laws(20, "undos and drops", "restores", "spread tables", "agreed tables");

    [LongRunFact]
    [Sampled]
    public Task Members_that_come_and_go_at_random_should_keep_the_laws() =>
        Nodes_that_come_and_go_should_keep_the_laws(4, "members that come and go", "spread tables", "agreed tables", "subscribers");
}
