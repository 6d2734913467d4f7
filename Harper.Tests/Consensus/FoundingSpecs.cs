using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Consensus.VoterCluster;

namespace Harper.Tests.Consensus;

/// <summary>What nodes do while they cannot reach a majority of their voters (ADR 22). Each refusal takes its ten seconds.</summary>
[Slow]
public sealed class FoundingSpecs
{
    [Fact]
    public async Task Nodes_that_have_lost_their_logs_should_found_no_second_group_for_locks()
    {
        await using var cluster = await JoinedAsync(3);
        await GrantAsync(cluster.Nodes[0]);
        await UntilVotersAsync(cluster.Nodes);
        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));
        foreach (var node in cluster.Nodes[1..])
        {
            Directory.Delete(Path.Combine(node.Root, "consensus"), recursive: true);
            await node.StartAgainAsync();
        }

        await AssertRefusedAsync(cluster.Nodes[1], "may have a group already");
    }

    [Fact]
    [RaisesAlarm("alone, and may lack records of it")]
    public async Task A_replicated_drop_without_a_majority_should_drop_the_table_where_it_arrives_and_give_no_key_twice()
    {
        await using var cluster = await JoinedAsync(4);
        var (here, away) = (cluster.Nodes[0], cluster.Nodes[2..]);
        var create = new { operation = "create_table", table = "seat", primary_key = "id", consistency = "cluster" };
        var insert = new { operation = "insert", table = "seat", records = new[] { new { id = 1 } } };
        await here.CallAsync(create);
        await cluster.UntilAllHaveTableAsync("seat");
        await UntilVotersAsync(cluster.Nodes);
        foreach (var node in away) Assert.Equal(200, (await DecideAsync(node, () => insert)).Status);
        await Task.WhenAll(away.Select(node => node.StopAsync()));

        Assert.Contains("failed", (await here.CallAsync(new { operation = "drop_table", table = "seat", replicated = true })).ToString());
        await here.CallAsync(create);
        foreach (var node in cluster.Nodes[..2]) await UntilAlarmAsync(node, "alone, and may lack records");
        await Task.WhenAll(away.Select(node => node.StartAgainAsync()));
        Assert.Equal(0, (await DecideAsync(here, () => insert)).Body.GetProperty("inserted_hashes").GetArrayLength());
    }

    [Fact]
    public async Task A_node_that_has_dropped_a_table_alone_without_a_mark_should_answer_no_current_read_until_it_has_the_records()
    {
        await using var cluster = await JoinedAsync(3);
        var create = new { operation = "create_table", table = "seat", primary_key = "id", consistency = "cluster" };
        var insert = new { operation = "insert", table = "seat", records = new[] { new { id = 1, row = 7 } } };
        var read = new { operation = "sql", sql = "SELECT id, `row` FROM data.seat", consistency = "cluster" };
        await cluster.Nodes[0].CallAsync(create);
        await cluster.UntilAllHaveTableAsync("seat");
        await UntilVotersAsync(cluster.Nodes);
        foreach (var each in cluster.Nodes) Assert.Equal(200, (await DecideAsync(each, () => insert)).Status);
        await using var leaf = new LocalNode($"{cluster.Nodes[0].Address}0", ("REPLICATION_HUBS", cluster.Nodes[0].Address));
        await leaf.StartAgainAsync();
        await JoinAsync(leaf, cluster.Nodes[0]);
        const string Whole = """[{"id":1,"row":7}]""";
        await UntilAnsweredAsync(leaf, read, Whole);
        var follower = (await StatusAsync(cluster.Nodes[2])).GetProperty("consensus").GetProperty("state").GetString() == "leader" ? 1 : 2;
        foreach (var (node, peers) in new[] { (leaf, 1), (cluster.Nodes[follower], 2) })
        {
            var database = node.Databases.Find(DatabaseName.Data)!;
            await Wait.UntilAsync(() => database.Engine.Positions is { Copy: null } has && has.PeerIncarnations.Count == peers, "no copy brings the record");

            // Earlier versions drop a table so. The update then brings a part of the record back, so that all count the same.
            await database.CommitAsync(new CommitRequest.Schema([new SchemaEdit.DropTable(new TableName("seat"))]));
            await node.CallAsync(create);
            await DecideAsync(node, () => new { operation = "update", table = "seat", records = new[] { new { id = 1, peers } } });
            await node.RunAsync(new { operation = "create_attribute", table = "seat", attribute = "row" });
            var (status, body) = await node.RunAsync(read);
            Assert.True(status == 503 || body.GetRawText() == Whole, $"{node.Address}: {status} {body}");

            await node.CallAsync(new { operation = "verify_database", database = "data" });
            Assert.Equal(Whole, (await DecideAsync(node, () => read)).Body.GetRawText());
        }
    }

    private static async Task<VoterCluster> JoinedAsync(int nodes)
    {
        var cluster = new VoterCluster(nodes);
        await cluster.StartAsync();
        foreach (var node in cluster.Nodes[1..]) await JoinAsync(node, cluster.Nodes[0]);
        await Wait.UntilAsync(
            () => cluster.Nodes.All(node => node.Databases.All.Any(database => database.Engine.Positions.PeerIncarnations.Count == nodes - 1)), "all have met");
        return cluster;
    }
}
