using System.Security.Cryptography;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Links;

/// <summary>Replication makes progress although no connection lasts long enough for one blob, row or transaction.</summary>
[Slow]
public sealed class ResettingLinkSpecs : ClusterSpecBase
{
    private const int BytesPerConnection = 200_000, Large = 1_500_000;

    private readonly TransportFaults _faults = new() { ResetAfterBytes = BytesPerConnection };

    [Theory]
    [InlineData("large blobs", false)]
    [InlineData("large blobs", true)]
    [InlineData("many blobs", true)]
    [InlineData("large rows", false)]
    [InlineData("large rows", true)]
    [InlineData("large transactions", false)]
    [RaisesAlarm("Replication from X keeps losing its connection")]
    public async Task Data_should_arrive_and_the_link_should_raise_an_alarm(string load, bool isFullCopy)
    {
        var prefix = Loopback.TakePrefix();
        var a = await StartAsync(new ClusterNodeOptions(prefix + ".1") { Network = Network, IsBrisk = true });
        var b = await StartAsync(new ClusterNodeOptions(prefix + ".2") { Network = Network, IsBrisk = true, Faults = _faults });
        var join = new { operation = "add_node", url = a.Url, authorization = Credentials };
        foreach (var table in (string[])["cat", "dog", "last"]) await a.InsertAsync(table, 0, "first");
        if (!isFullCopy)
        {
            await b.CallAsync(join);
            await Wait.UntilAsync(() => b.Has("last", 0) && b.Others.WhyNotInStep() is null, "the log is streamed");
        }

        string[] digests = [.. await WriteAsync(a, "cat", load), .. await WriteAsync(a, "dog", load)];
        await a.InsertAsync("last", 1, "later");
        if (isFullCopy) await b.CallAsync(join);

        const long MostBytes = 16 * Large;
        await Wait.UntilAsync(async () =>
        {
            // A full copy then reads other bytes in front of the large row on each connection.
            var changing = new { id = 0, name = Text(Random.Shared.Next(1, 100)) };
            await a.CallAsync(new { operation = "update", table = "dog", records = new[] { changing } });
            return b.Has("last", 1) || _faults.Received > MostBytes;
        }, "the later write arrives");
        Assert.True(b.Has("last", 1), $"{_faults.Received} bytes were not enough");
        Assert.All(digests, digest => Assert.True(b.HasBlob(digest)));
        var status = await b.CallAsync(new { operation = "cluster_status" });
        Assert.Contains("keeps losing its connection", status.GetRawText(), StringComparison.Ordinal);
        await SameAsync("cat");
        await SameAsync("dog");
    }

    private static string Text(int length) => RandomNumberGenerator.GetHexString(length);

    private static async Task<List<string>> WriteAsync(ClusterNode node, string table, string load)
    {
        List<string> digests = [];
        var count = load switch { "many blobs" => 150, "large transactions" => 1500, _ => 1 };
        var ids = Enumerable.Range(1, count);
        if (load is "large blobs" or "many blobs")
            foreach (var id in ids) digests.Add(await node.PutBlobAsync(table, id, 2 * Large / count));
        else await node.CallAsync(new { operation = "insert", table, records = ids.Select(id => new { id, name = Text(Large / count) }) });
        return digests;
    }
}
