using System.Text.Json;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Routing.RoutedKennel;

namespace Harper.Tests.Routing;

/// <summary>Reads of a routed table are whole or fail while nodes come and go, and while their own node writes.</summary>
[Slow]
public sealed class RoutedAbsenceSpecs
{
    private static readonly string Count = Statement("SELECT COUNT(*) AS n FROM data.TABLE");
    private static readonly string Keys = Search(""" "conditions":[{"attribute":"id","comparator":"greater_than","value":-1}] """, """["id"]""");
    private static readonly string Indexed = Search(""" "conditions":[{"attribute":"name","comparator":"greater_than","value":""}] """, """["id"]""");

    [Fact]
    public async Task Reads_should_be_whole_without_one_holder_and_fail_without_a_place_unless_they_name_another()
    {
        await using var kennel = new RoutedKennel();
        await kennel.InitializeAsync();
        var (cluster, reader) = (kennel.Cluster, kennel.Cluster[0]);
        var (second, fourth) = (cluster[1], cluster[3]);
        await cluster.StopAsync(second);
        foreach (var request in new[] { Count, Keys, Indexed })
        {
            foreach (var table in new[] { "dog", "cat" })
                Assert.Equal(await AnswerAsync(reader, request, "whole"), await AnswerAsync(reader, request, table));
        }

        await cluster.StopAsync(fourth);
        string[] north =
        [
            Search(""" "conditions":[{"attribute":"region","value":"north"},{"attribute":"age","value":3}] """),
            Statement("SELECT age, COUNT(*) AS n FROM data.TABLE WHERE region = 'north' GROUP BY age"),
            """{"operation":"search_by_id","table":"TABLE","ids":[3,6],"get_attributes":["name"]}""",
        ];
        foreach (var request in north) Assert.Equal(await AnswerAsync(reader, request, "whole"), await AnswerAsync(reader, request, "cat"));

        // Both nodes of the north may be behind for some seconds after the south has gone.
        cluster.Nodes.ForEach(node => RoutedCluster.Routed(node, "cat").IsBehind = true);
        var reading = AnswerAsync(reader, north[2], "cat");
        await Wait.PassAsync(TimeSpan.FromMilliseconds(300), reading);
        cluster.Nodes.ForEach(node => RoutedCluster.Routed(node, "cat").IsBehind = false);
        Assert.Equal(await AnswerAsync(reader, north[2], "whole"), await reading);

        string[] needy =
        [
            Count, Keys, Indexed, """{"operation":"describe_table","table":"TABLE","exact_count":true}""",
            JsonSerializer.Serialize(new { operation = "search_by_id", table = "TABLE", ids = Enumerable.Range(0, 100), get_attributes = new[] { "id" } }),
        ];
        foreach (var request in needy)
        {
            foreach (var table in new[] { "dog", "cat" }) Assert.Equal(502,
                await StatusAsync(reader, request.Replace("TABLE", table, StringComparison.Ordinal)));
        }

        await reader.CallAsync(new { operation = "describe_table", table = "dog" });
    }

    [Fact]
    public async Task A_search_that_names_its_place_should_fail_without_the_holder_of_a_list_that_may_match()
    {
        var places = new[] { new { value = "north", nodes = new[] { "127.0.0.1" } } };
        await using var cluster = await RoutedCluster.StartAsync(2, new { by = "region", places, nodes = new[] { "127.0.0.2" } });
        var search = new { operation = "search_by_value", table = "dog", attribute = "region", value = "north", get_attributes = new[] { "id" } };
        var holder = cluster[1];
        await cluster[0].CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 1, region = "north" } } });
        await holder.CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 2, region = new[] { "east", "north" } } } });
        Assert.Equal(2, (await cluster[0].CallAsync(search)).GetArrayLength());
        await UntilListHoldersAsync(1);
        await StopHolderAsync();
        Assert.Equal(502, await StatusAsync(cluster[0], JsonSerializer.Serialize(search)));
        Assert.Equal(1, (await cluster[0].CallAsync(new { operation = "sql", sql = "SELECT id FROM data.dog WHERE region = 'north'" })).GetArrayLength());
        Assert.Equal(502, await StatusAsync(await cluster.StartAgainAsync(cluster[0]), JsonSerializer.Serialize(search)));

        // A node looks through its rows at each start.
        holder = await cluster.StartAgainAsync(holder);
        await cluster.UntilProvenAsync();
        var table = RoutedCluster.Routed(holder).Table;
        await Wait.UntilAsync(() => !table.Database.Engine.NotesOf(table.Definition!)!.Lists.Seen.IsEmpty, "the stored list is found");
        await holder.CallAsync(new { operation = "delete", table = "dog", ids = new[] { 2 } });
        holder = await cluster.StartAgainAsync(holder);
        await cluster.UntilProvenAsync();
        await UntilListHoldersAsync(0);
        await StopHolderAsync();
        Assert.Equal(1, (await cluster[0].CallAsync(search)).GetArrayLength());

        // A node that still lacks changes of the holder cannot vouch even for its own rows.
        async Task StopHolderAsync()
        {
            var written = VersionOfHolderAt(holder);
            await Wait.UntilAsync(() => VersionOfHolderAt(cluster[0]) >= written, "the holder's changes have arrived");
            await UntilCalmAsync(cluster);
            await cluster.UntilProvenAsync();
            await cluster.StopAsync(holder);
        }

        double VersionOfHolderAt(ClusterNode node) => RoutedCluster.Routed(node).Table.Database.Engine.Positions.Through.GetValueOrDefault(new(holder.Name));

        Task UntilListHoldersAsync(int count) =>
            Wait.UntilAsync(() => RoutedCluster.Routed(cluster[0]).Routing!.ListHolders.Length == count, $"{count} nodes are known to have lists");
    }

    [Fact]
    public async Task A_search_for_a_beginning_should_find_a_text_that_is_too_long_for_its_place()
    {
        var residency = new { by = "path", places = new[] { new { prefix = "north", nodes = new[] { "127.0.0.1" } } }, nodes = new[] { "127.0.0.2" } };
        await using var cluster = await RoutedCluster.StartAsync(2, null);
        var attributes = new object[] { new { name = "id", is_primary_key = true }, new { name = "path", type = "String", indexed = true } };
        await cluster[0].CallAsync(new { operation = "create_table", table = "dog", attributes, residency });
        await cluster.UntilProvenAsync();
        await cluster[1].CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 1, path = "north" + new string('x', 2000) } } });
        var search = new { operation = "search_by_value", table = "dog", attribute = "path", value = "north*", get_attributes = new[] { "id" } };
        await Wait.UntilAsync(async () => (await cluster[0].CallAsync(search)).GetArrayLength() == 1, "it is found");
    }

    [Fact]
    public async Task A_node_should_find_its_own_writes_at_once_though_no_holder_has_them_yet()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, new { nodes = new[] { "127.0.0.2" } });
        var writer = cluster[0];
        for (var id = 0; id < LongRun.Amount(6, 200); id++)
        {
            RoutedCluster.Routed(writer).IsBehind = id % 2 == 1;
            await writer.CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id, name = "new" } } });
            if (id > 0) await writer.CallAsync(new { operation = "update", table = "dog", records = new[] { new { id = id - 1, name = "old" } } });
            var found = await writer.CallAsync(new
            {
                operation = "search_by_value",
                table = "dog",
                attribute = "name",
                value = "new",
                get_attributes = new[] { "id" }
            });
            Assert.Equal($$"""[{"id":{{id}}}]""", found.GetRawText());
            Assert.Equal($$"""[{"n":{{id + 1}}}]""", await AnswerAsync(writer, Count, "dog"));
        }
    }

    [Fact]
    public async Task Reads_should_be_whole_while_a_new_node_takes_its_share()
    {
        await using var cluster = await RoutedCluster.StartAsync(3, new { replicateTo = 1 }, RoutedCluster.Quick with { RepairRate = 200 });
        await cluster[0].CallAsync(new { operation = "insert", table = "dog", records = Enumerable.Range(0, 100).Select(Record) });
        var requests = new[] { Count, Keys, Indexed };
        var expected = await Task.WhenAll(requests.Select(request => AnswerAsync(cluster[0], request, "dog")));
        Assert.Equal("""[{"n":100}]""", expected[0]);
        var moving = JoinAsync();
        do
        {
            foreach (var (request, answer) in requests.Zip(expected)) Assert.Equal(answer, await AnswerAsync(cluster[0], request, "dog"));
            await Wait.PassAsync(TimeSpan.FromMilliseconds(100), moving);
        }
        while (!moving.IsCompleted);
        await moving;
        foreach (var (request, answer) in requests.Zip(expected)) Assert.Equal(answer, await AnswerAsync(cluster[3], request, "dog"));

        async Task JoinAsync()
        {
            await cluster.AddAsync();
            await cluster.UntilProvenAsync();
        }
    }

    [Fact]
    public async Task Records_that_patches_move_should_be_found_and_counted_once_each()
    {
        await using var cluster = await RoutedCluster.StartAsync(4, new { by = "region", copies = 2 });
        await cluster[0].CallAsync(new { operation = "insert", table = "dog", records = Enumerable.Range(0, 20).Select(Record) });
        var requests = new[] { Count, Keys, Indexed };
        var expected = await Task.WhenAll(requests.Select(request => AnswerAsync(cluster[0], request, "dog")));
        Assert.Equal("""[{"n":20}]""", expected[0]);
        for (var round = 0; round < LongRun.Amount(4, 200); round++)
        {
            var moving = cluster[0].CallAsync(
                new { operation = "update", table = "dog", records = Enumerable.Range(0, 20).Select(id => new { id, region = $"place {id + round}" }) });
            foreach (var (request, answer) in requests.Zip(expected)) Assert.Equal(answer, await AnswerAsync(cluster[0], request, "dog"));
            await moving;
        }
    }

    [Theory]
    [InlineData("id")]
    [InlineData("region")]
    public async Task A_comparison_should_heal_the_holders_of_a_record_and_bring_it_to_no_other_node(string by)
    {
        await using var cluster = await RoutedCluster.StartAsync(3, by == "id" ? new { copies = 2 } : new { by, copies = 2 });
        await cluster[0].CallAsync(new { operation = "insert", table = "dog", records = Enumerable.Range(0, 30).Select(Record) });
        await Wait.UntilAsync(() => Enumerable.Range(0, 30).All(id => HoldersOf(id).Count == 2), "each record is on its two holders");
        foreach (var node in cluster.Nodes) await Wait.UntilAsync(async () => await VerifyAsync(node) is ["equal", "equal"], "all compare as equal");

        // One holder gets a change and a delete that no log shows.
        var holders = HoldersOf(1);
        var deleted = Enumerable.Range(2, 28).First(id => HoldersOf(id).SequenceEqual(holders));
        var (routed, row) = (RoutedCluster.Routed(holders[0]), RoutedCluster.Stored(holders[0], 1)!);
        var later = row.Base with { Version = row.Base.Version + 1 };
        await routed.Table.Database.CommitAsync(new CommitRequest.TakeRows(routed.Table.Name, routed.Layout,
            [(KeyCodec.FromNumber(1), row with { Base = later }), (KeyCodec.FromNumber(deleted), new(later, false, EncodedRecord.Empty, [], [], null))]));

        await VerifyAsync(holders[by == "id" ? 0 : 1]);
        Assert.Equal(later, RoutedCluster.Stored(holders[1], 1)!.Base);
        Assert.False(RoutedCluster.Stored(holders[1], deleted)!.Exists);
        Assert.Equal(holders, HoldersOf(1));
        Assert.Equal(["equal", "equal"], await VerifyAsync(holders[0]));

        List<ClusterNode> HoldersOf(int id) => cluster.Nodes.FindAll(node => RoutedCluster.Stored(node, id) is { IsPassing: false });

        static async Task<string[]> VerifyAsync(ClusterNode node)
        {
            var tables = (await node.CallAsync(new { operation = "verify_database" })).GetProperty("tables");
            return [.. tables.EnumerateArray().Select(table => table.GetProperty("state").GetString()!)];
        }
    }

    private static async Task<int> StatusAsync(ClusterNode node, string request)
    {
        try
        {
            return (await node.TryCallAsync(request)).Status;
        }
        catch (OperationError failure)
        {
            return failure.Status;
        }
    }
}
