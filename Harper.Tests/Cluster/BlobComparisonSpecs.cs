using System.Text;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Data;
using Harper.Actors.Resources;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Rest;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>Rows with blobs that a comparison brings have their contents, and contents that never came are found by it (rules 24 and 28).</summary>
[Slow]
public sealed class BlobComparisonSpecs : ClusterSpecBase
{
    private static readonly NodeName Gone = new("gone");
    private static readonly string Long = string.Concat(Enumerable.Range(0, 100_000).Select(i => $"{i},"));

    [Fact]
    public async Task Contents_should_be_on_both_nodes_after_a_comparison()
    {
        var (a, b) = (await StartAsync(new ClusterNodeOptions("127.0.94.1")), await StartAsync(new ClusterNodeOptions("127.0.94.2")));
        await b.CallAsync(new { operation = "add_node", url = a.Url, authorization = new { username = ClusterNode.Administrator, password = ClusterNode.Password } });
        await a.InsertAsync("dog", 1, "dog");
        await Wait.UntilAsync(() => b.Has("dog", 1), "the row is on both");
        await UntilCopiesEndedAsync();

        await PutAsync(a, 100, Long);
        await PutAsync(b, 200, "of the other");
        await PutAsync(a, 300, "came to one alone");
        await PutAsync(b, 300, null);
        var verdict = (await a.CallAsync(new { operation = "verify_database", database = "data" })).GetProperty("tables").EnumerateArray().Single();
        Assert.Equal("healed", verdict.GetProperty("state").GetString());
        foreach (var node in (ClusterNode[])[a, b])
        {
            Assert.Equal(Long, await PictureAsync(node, 100));
            Assert.Equal("of the other", await PictureAsync(node, 200));
            Assert.Equal("came to one alone", await PictureAsync(node, 300));
        }

        verdict = (await b.CallAsync(new { operation = "verify_database", database = "data" })).GetProperty("tables").EnumerateArray().Single();
        Assert.Equal("equal", verdict.GetProperty("state").GetString());
    }

    [Fact]
    public async Task A_repair_should_fetch_the_contents_that_a_peer_has_and_count_the_others()
    {
        var (a, b) = (await StartAsync(new ClusterNodeOptions("127.18.2.1")), await StartAsync(new ClusterNodeOptions("127.18.2.2")));
        await b.CallAsync(new { operation = "add_node", url = a.Url, authorization = Credentials });
        await a.InsertAsync("dog", 1, "dog");
        await Wait.UntilAsync(() => b.Has("dog", 1), "the row is on both");
        await UntilCopiesEndedAsync();
        await PutAsync(a, 100, "came to one alone");
        await PutAsync(b, 100, null);
        await PutAsync(b, 200, null);

        var answer = await b.CallAsync(new { operation = "repair_blob_data", database = "data" });
        Assert.Equal((1, 1), (answer.GetProperty("repaired").GetInt32(), answer.GetProperty("failed").GetInt32()));
        Assert.Equal("came to one alone", await PictureAsync(b, 100));
    }

    [Fact]
    public async Task A_copy_should_bring_the_content_of_a_row_that_is_here_without_it()
    {
        var node = await StartAsync(new ClusterNodeOptions("127.18.2.3"));
        await node.InsertAsync("dog", 1, "dog");
        await PutAsync(node, 100, null);
        await PutAsync(node, 100, "at last", isCopied: true);
        Assert.Equal("at last", await PictureAsync(node, 100));
    }

    [Fact]
    public async Task The_tag_of_a_record_with_a_text_beside_it_should_hold_for_a_write()
    {
        var node = await StartAsync(new ClusterNodeOptions("127.18.2.4"));
        await node.InsertAsync("dog", 1, "dog");
        await PutAsync(node, 100, Long);
        var (settings, cancellation) = (new OperationSettings(), TestContext.Current.CancellationToken);
        var dogs = new TableResource(DatabaseName.Data, node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Find(new TableName("dog"))!);
        using var session = new DataAccess(node.Databases, settings, new TableWrites(node.Databases, new NodeName(node.Name), settings)).Open(OperationNode.Admin);
        var request = new ResourceRequest { Method = "GET", Target = new ResourceTarget("100", ""), Data = session, Body = GivenBody.Empty };
        var tag = (await dogs.RunAsync(request, cancellation)).Tag!;

        await dogs.RunAsync(request with { Method = "DELETE", Conditions = RequestConditions.None with { Match = [tag] } }, cancellation);
        await session.CommitAsync(cancellation: cancellation);
        Assert.False(node.Has("dog", 100));
    }

    [Fact]
    public async Task A_text_beside_its_record_should_stay_a_blob_and_reach_a_peer_when_it_is_written_back()
    {
        var prefix = Loopback.TakePrefix();
        var (a, b) = (await StartAsync(new ClusterNodeOptions(prefix + ".1")), await StartAsync(new ClusterNodeOptions(prefix + ".2")));
        await b.CallAsync(new { operation = "add_node", url = a.Url, authorization = Credentials });
        await a.InsertAsync("dog", 1, "dog");
        await Wait.UntilAsync(() => b.Has("dog", 1), "the row is on both");
        await UntilCopiesEndedAsync();
        await PutAsync(a, 100, Long);

        await a.CallAsync(new { operation = "update", table = "dog", records = (object[])[new { id = 100, pic = await PictureAsync(a, 100) }] });
        await Wait.UntilAsync(() => b.Has("dog", 100), "the update is on both");
        Assert.Equal(Long, await PictureAsync(b, 100));
        using var view = b.Databases.Find(DatabaseName.Data)!.OpenView();
        Assert.Single(BlobValue.Files(view.ReadRow(view.Catalog.Find(new TableName("dog"))!, KeyCodec.FromNumber(100))!.Value)!);
    }

    [Fact]
    public async Task A_node_that_joins_a_routed_table_should_get_the_contents_with_the_rows()
    {
        await using var cluster = await Routing.RoutedCluster.StartAsync(2, new { copies = 1 });
        foreach (var node in cluster.Nodes) await PutAsync(node, 100, Long);

        var joined = await cluster.AddAsync();
        await cluster.UntilProvenAsync();
        Assert.Equal(Long, await PictureAsync(joined, 100));
    }

    [Fact]
    public async Task The_copy_to_a_restored_node_should_keep_its_rows_with_blobs()
    {
        var prefix = Loopback.TakePrefix();
        var (a, b) = (await StartAsync(new ClusterNodeOptions(prefix + ".1")), await StartAsync(new ClusterNodeOptions(prefix + ".2")));
        await b.CallAsync(new { operation = "add_node", url = a.Url, authorization = Credentials });
        await a.InsertAsync("dog", 2, "plain");
        string[] contents = [await Life.DrainSpecs.PutBlobAsync(a, "dog", 1), await Life.DrainSpecs.PutBlobAsync(a, "dog", 3)];
        await Wait.UntilAsync(() => b.Has("dog", 1) && b.Has("dog", 3), "the rows are on both");

        await b.Databases.Find(DatabaseName.Data)!.CommitAsync(new CommitRequest.Positions([new PositionUpdate.Restored()]));
        b = await RestartAsync(b);
        await Wait.UntilAsync(() => b.Databases.Find(DatabaseName.Data)!.Engine.Positions.SetBackAt is null, "the copy is complete");
        Assert.All([1, 2, 3], id => Assert.True(b.Has("dog", id)));
        Assert.All(contents, digest => Assert.True(Life.DrainSpecs.HasBlob(b, digest)));
    }

    /// <summary>Behind the back of the log.</summary>
    /// <param name="content">Null: it never came.</param>
    private static async Task PutAsync(ClusterNode node, int id, string? content, bool isCopied = false)
    {
        var database = node.Databases.Find(DatabaseName.Data)!;
        if (content is not null) await database.CommitAsync(new CommitRequest.LooseBlob(Gone, new BlobPiece("1f", 0, true, null, Encoding.ASCII.GetBytes(content))) { IsCompared = !isCopied });
        byte[] blob = [0x93, 0xDE, 0, 1, 0xA4, .. "type"u8, 0xAA, .. "text/plain"u8, 0, 0xA2, .. content is null ? "20"u8 : "1f"u8];
        var change = new Change(new TableName("dog"), KeyCodec.FromNumber(id), ChangeKind.Put, Records.Record(("id", id), ("pic", (byte[])[0xC7, (byte)blob.Length, 0x0B, .. blob])));
        var row = new CopiedChange(change, new Stamp(1_700_000_000_000 + id, Gone));
        await database.CommitAsync(isCopied ? new CommitRequest.BlobRows([row], Gone) : new CommitRequest.MergeRows([row], Gone));
    }

    private static async Task<string?> PictureAsync(ClusterNode node, int id)
    {
        var rows = await node.CallAsync(new { operation = "search_by_id", database = "data", table = "dog", ids = new[] { id }, get_attributes = new[] { "*" } });
        return rows[0].GetProperty("pic").GetString();
    }
}
