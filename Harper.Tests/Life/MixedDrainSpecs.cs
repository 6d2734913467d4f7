using Harper.Tests.Components;
using Harper.Tests.Consensus;
using Harper.Tests.Interop;
using Harper.Tests.Mqtt;
using Harper.Tests.Releases;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Life;

/// <summary>A node drains into members that know nothing of draining.</summary>
[StartsProcesses]
public sealed class MixedDrainSpecs : IAsyncDisposable
{
    private readonly MixedCluster _cluster = new();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongRunFact]
    public async Task A_node_should_leave_all_its_writes_with_an_original()
    {
        var (original, ours) = (_cluster.Original(1), _cluster.Ours(2));
        await _cluster.StartAsync();
        foreach (var node in _cluster.Nodes) await node.CallAsync(new { operation = "create_table", database = "data", table = "dog", primary_key = "id" });
        await MixedCluster.InsertAsync(original, "dog", 0);
        await MixedCluster.IntroduceAsync(ours, original);
        await _cluster.UntilMeshedAsync("system", "data");

        var written = await LeaveUnderWritesAsync(ours, "dog");

        await _cluster.UntilCountsAsync(original, "dog", written[0] + 1);
    }

    [LongRunFact]
    public async Task A_node_should_leave_its_writes_its_share_and_its_vote_with_nodes_of_the_last_release()
    {
        var (first, second, ours) = (_cluster.OurProcess(1), _cluster.OurProcess(2), _cluster.Ours(3));
        first.Program = second.Program = await ReleasedNode.BuildAsync("355cc100");
        foreach (var node in _cluster.Nodes)
        {
            BrokerNode.GiveSchema(node, Passengers.Schema);
            node.GiveKey();
            node.Start(node == first ? [] : ["--join", $"{(await first.CallAsync(new { operation = "create_join_token" })).GetProperty("token")}"]);
            await node.WaitUntilAnsweringAsync();
        }

        await VoterCluster.UntilAnsweredAsync(ours, new { operation = "residency_status" }, "\"in place\",\"routed\":true");
        var held = await VoterCluster.GrantAsync(ours);

        var written = await LeaveUnderWritesAsync(ours, Passengers.Tables);

        await VoterCluster.AssertHeldAsync(second, held);
        foreach (var (table, count) in Passengers.Tables.Zip(written))
            await VoterCluster.UntilAnsweredAsync(first, new { operation = "sql", sql = $"SELECT COUNT(*) AS n FROM data.{table}" }, $"\"n\":{count}}}");
    }

    /// <returns>For each table, how many records the node has acknowledged.</returns>
    private static async Task<int[]> LeaveUnderWritesAsync(TestNode node, params string[] tables)
    {
        var written = new int[tables.Length];
        var writers = Task.WhenAll(tables.Select(WriteAsync));
        await Wait.UntilAsync(() => written.Min() > 20 || writers.IsCompleted, "clients write");
        var answer = await new NodeAt(node.Address).TryAsync(new { operation = "remove_node", hostname = node.Address });
        Assert.Equal($$"""200 {"message":"Successfully removed '{{node.Address}}' from cluster"}""", answer);
        Assert.All(await writers, refusal => Assert.Matches("is draining|was removed", refusal));
        await node.StopAsync();
        return written;

        async Task<string> WriteAsync(string table, int index)
        {
            for (; ; written[index]++, await Wait.PassAsync(TimeSpan.FromMilliseconds(10)))
            {
                var (status, body) = await node.RunAsync(new { operation = "insert", table, records = new[] { new { id = written[index] + 1 } } });
                if (status != 200) return $"{body}";
            }
        }
    }
}
