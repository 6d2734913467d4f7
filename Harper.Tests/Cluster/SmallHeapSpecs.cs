using System.Text;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>
/// Proves rule 27 for nodes with little memory, with processes: what a node cannot take in is refused with cause and remedy while it goes on, and a large node's transaction arrives
/// whatever its size.
/// </summary>
[StartsProcesses]
public sealed class SmallHeapSpecs
{
    /// <summary>In hexadecimal, as the runtime reads it: 120 MB.</summary>
    private const string SmallHeap = "0x7800000";

    [Fact]
    public async Task A_node_with_little_memory_should_refuse_what_it_cannot_take_and_take_in_what_a_large_peer_has_taken()
    {
        var records = LongRun.Scale(50_000, 90_000);
        await using var large = new LocalNode("127.0.67.2", ("REPLICATION_ROUTES", "[\"127.0.67.3\"]"));
        await using var small = new HostProcess("127.0.67.3", ("REPLICATION_ROUTES", "[\"127.0.67.2\"]"), ("DOTNET_GCHeapHardLimit", SmallHeap));
        await Task.WhenAll(large.StartAndWaitAsync(), small.StartAndWaitAsync());
        await large.CallAsync(new { operation = "create_table", table = "rows", primary_key = "id" });
        await Wait.UntilAsync(async () => await CountAsync(small) == 0, "the table is there", seconds: 60);

        var (status, refusal) = await small.RunAsync(Records(0, 90_000));
        Assert.Equal(413, status);
        Assert.Contains("send the records in several requests, or give the node more memory", refusal.GetProperty("error").GetString(), StringComparison.Ordinal);
        await small.CallAsync(Records(1_000_000, 1000));

        await large.CallAsync(Records(0, records));
        await Wait.UntilAsync(async () => await CountAsync(small) == records + 1000, "the large node's transaction is on the small one", seconds: 120);
        await small.CallAsync(Records(2_000_000, 1000));
        await Wait.UntilAsync(async () => await CountAsync(large) == records + 2000, "what the small node took is on the large one", seconds: 60);

        await small.StopAsync();
        await small.StartAgainAsync();
        Assert.Equal(records + 2000, await CountAsync(small));
    }

    private static async Task<int> CountAsync(TestNode node)
    {
        var (status, table) = await node.RunAsync(new { operation = "describe_table", table = "rows" });
        return status == 200 ? table.GetProperty("record_count").GetInt32() : -1;
    }

    private static string Records(int first, int count)
    {
        var text = new string('x', 500);
        var body = new StringBuilder("{\"operation\":\"upsert\",\"table\":\"rows\",\"records\":[");
        for (var i = 0; i < count; i++) body.Append(i == 0 ? "" : ",").Append("{\"id\":").Append(first + i).Append(",\"n\":").Append(i % 100).Append(",\"text\":\"").Append(text).Append("\"}");
        return body.Append("]}").ToString();
    }
}
