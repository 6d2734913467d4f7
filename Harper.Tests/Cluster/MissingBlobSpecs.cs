using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>A node knows which blob contents it lacks, says so, and asks every peer for them.</summary>
[Slow]
public sealed class MissingBlobSpecs : ClusterSpecBase
{
    private readonly string _prefix = Loopback.TakePrefix();
    private readonly TransportFaults _faultsOfFirst = new();

    [Fact]
    [RaisesAlarm("Blob contents are missing on this node")]
    public async Task A_content_should_be_reported_missing_until_the_only_node_that_has_it_returns()
    {
        var (a, b, digest) = await StartPairAsync();
        await b.DisposeAsync();
        await a.LoseBlobAsync(digest);
        Assert.True(await HasAlarmAsync(a));
        var c = await AddAsync();
        await Wait.UntilAsync(async () => c.Has("dog", 2) && await HasAlarmAsync(c), "the new node has the row and the alarm");
        c = await RestartAsync(c);
        Assert.True(await HasAlarmAsync(c));

        await RestartAsync(b);
        await Wait.UntilAsync(async () => !await HasAlarmAsync(a) && !await HasAlarmAsync(c), "the alarms end");
        Assert.True(a.HasBlob(digest) && c.HasBlob(digest));
    }

    [Fact]
    public async Task The_node_with_the_only_copy_should_neither_stop_nor_leave_before_a_peer_has_it()
    {
        var (a, b, digest) = await StartPairAsync();
        _faultsOfFirst.Unreachable = true;
        await a.LoseBlobAsync(digest);
        Assert.True(await SaysAsync(b, "ok_to_stop", "lacks blob contents"));
        Assert.False(await SaysAsync(b, "verify_database", "1 of 1 comparisons found equal"));
        var removal = b.TryCallAsync(new { operation = "remove_node", hostname = b.Name });
        await Wait.UntilAsync(() => SaysAsync(b, "node_state", "lacks blob contents"), "the drain waits");

        _faultsOfFirst.Unreachable = false;
        Assert.Equal(200, (await removal).Status);
        Assert.True(a.HasBlob(digest));
    }

    [Fact]
    public async Task A_repair_should_fetch_a_content_although_the_rows_are_equal()
    {
        var (a, _, digest) = await StartPairAsync();
        await a.LoseBlobAsync(digest);
        var answer = await a.CallAsync(new { operation = "repair_blob_data" });
        Assert.Equal(0, answer.GetProperty("failed").GetInt32());
        Assert.True(a.HasBlob(digest));
    }

    [Fact]
    public async Task A_content_that_no_node_has_should_block_no_stop_and_be_reported_until_its_row_is_deleted()
    {
        var (a, b, digest) = await StartPairAsync();
        _faultsOfFirst.Unreachable = true;
        await a.LoseBlobAsync(digest);
        await b.LoseBlobAsync(digest);
        _faultsOfFirst.Unreachable = false;
        Assert.False(await SaysAsync(a, "verify_database", "1 of 1 comparisons found equal"));
        await b.CallAsync(new { operation = "ok_to_stop", wait = Wait.Seconds });

        await a.CallAsync(new { operation = "delete", table = "dog", ids = (int[])[2] });
        await Wait.UntilAsync(async () => !await HasAlarmAsync(a) && !await HasAlarmAsync(b), "the alarms end");
    }

    private static Task<bool> HasAlarmAsync(ClusterNode node) => SaysAsync(node, "cluster_status", "Blob contents are missing");

    private static async Task<bool> SaysAsync(ClusterNode node, string operation, string words) =>
        (await node.TryCallAsync(new { operation })).Body.GetRawText().Contains(words, StringComparison.Ordinal);

    private async Task<(ClusterNode A, ClusterNode B, string Digest)> StartPairAsync()
    {
        var (a, b) = (await AddAsync(), await AddAsync());
        await a.InsertAsync("dog", 1, "plain");
        var digest = await a.PutBlobAsync("dog", 2, 600_000);
        await Wait.UntilAsync(() => b.Has("dog", 2), "the row is on both");
        await b.InsertAsync("dog", 3, "back");
        await Wait.UntilAsync(() => a.Has("dog", 3) && Nodes.All(node => node.Others.WhyNotInStep() is null), "both are in step");
        return (a, b, digest);
    }

    private async Task<ClusterNode> AddAsync()
    {
        var options = new ClusterNodeOptions($"{_prefix}.{Nodes.Count + 1}") { Network = Network, IsBrisk = true };
        if (Nodes.Count == 0) return await StartAsync(options with { Faults = _faultsOfFirst });
        var node = await StartAsync(options);
        await node.CallAsync(new { operation = "add_node", url = Nodes[0].Url, authorization = Credentials });
        return node;
    }
}
