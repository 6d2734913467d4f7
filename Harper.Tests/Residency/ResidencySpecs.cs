using System.Text;
using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Metrics;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Residency;
using Harper.Core.Search;
using Harper.Core.Values;
using Harper.Core.Wire.Control;
using Harper.Tests.Cluster;
using Harper.Tests.Routing;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Residency;

/// <summary>Proves R-SHD-01 to 03 and 05 to 12 with whole nodes over a network in memory. Rows are partial unless a spec says otherwise.</summary>
public sealed class ResidencySpecs : ScriptedPeerSpecBase
{
    private const int Rows = 400;

    private static readonly TableName Dog = new("dog");
    private static readonly ResidencySettings Quick = RoutedCluster.Quick with { RouteToHolders = false };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [SlowData(false)]
    [InlineData(true)]
    [Sampled]
    [Slow]
    public async Task Every_node_should_answer_as_if_it_held_every_record(bool routes)
    {
        var a = await StartClusterAsync(4, new { replicateTo = 1 }, Quick with { RouteToHolders = routes });
        await a.CallAsync(new { operation = "create_table", table = "plain", primary_key = "id" });
        await InsertAsync(a, "plain");
        await UntilCopiesAsync(2);
        foreach (var table in new[] { "dog", "plain" })
        {
            await Wait.UntilAsync(() => Nodes[1].Has("plain", Rows - 1), "the rows are there");
            await Nodes[1].CallAsync(new { operation = "update", table, records = Enumerable.Range(0, 50).Select(id => new { id, name = "renamed", age = new { __op__ = "add", value = 2 } }) });
            await Nodes[1].CallAsync(new { operation = "delete", table, ids = new[] { 60, 61, 62 } });
            if (!routes || table == "plain") await SameAsync(table);
        }

        await UntilCopiesAsync(2, Rows - 3);
        await SameAnswersAsync();
        var here = await a.CallAsync(new { operation = "search_by_value", table = "dog", search_attribute = "name", search_value = "*", replicateFrom = false });
        Assert.Equal(Held(a).Count, here.GetArrayLength());
        Assert.All(await a.Comparison.RunAsync(a.Comparison.All, inStep: false, Cancellation), verdict => Assert.Contains("equal", verdict.ToString(), StringComparison.Ordinal));

        await StopAsync(Nodes[3]);
        await SameAnswersAsync();

        // A node that has just started has to find out anew what the absent one held.
        var restarted = await RestartAsync(Nodes[2]);
        await Wait.UntilAsync(() => restarted.Connected.Length == 2, "it is connected again");
        await SameAnswersAsync();
    }

    [Fact]
    [Slow]
    public async Task The_share_of_a_lost_node_should_be_copied_again_and_go_back_when_it_returns()
    {
        var a = await StartClusterAsync(4, null, Quick with { ReplicateTo = _ => 1, RepairAfter = TimeSpan.FromMilliseconds(500) });
        await UntilCopiesAsync(2);
        var (lost, share) = (Nodes[3], Held(Nodes[3]));

        await StopAsync(lost);
        await UntilCopiesAsync(2);
        Assert.Equal("lost", (await StatusAsync(a)).GetProperty("nodes").GetProperty(lost.Name).GetString());
        await a.CallAsync(new { operation = "update", table = "dog", records = share.Select(id => new { id, name = "meanwhile" }) });

        Nodes.Add(await lost.StartAgainAsync());
        await SameAsync();
        await UntilCopiesAsync(2);
        Assert.Equal(share, Held(Nodes[3]));

        var joined = await StartAsync(Options(5, Quick with { ReplicateTo = _ => 1 }));
        await MeetAsync(joined);
        await UntilCopiesAsync(2);
        Assert.InRange(Held(joined).Count, Rows / 4, Rows / 2);
    }

    [Fact]
    public async Task A_record_whose_only_holder_is_away_should_be_an_error_and_an_alarm_and_still_take_writes()
    {
        var a = await StartClusterAsync(2, new { copies = 1 });
        await UntilCopiesAsync(1);
        var (b, id) = (Nodes[1], Held(Nodes[1])[0]);
        Assert.Equal(409, (await b.TryCallAsync(new { operation = "ok_to_stop" })).Status);
        await Wait.UntilAsync(() => Gauge(a, MetricCatalogue.CopiesShort) == 0, "no copy is missed");

        await StopAsync(b);
        Assert.Equal(409, (await a.TryCallAsync(new { operation = "remove_node", hostname = b.Name })).Status);
        Assert.Equal(409, (await a.TryCallAsync(new { operation = "remove_node", hostname = a.Name })).Status);
        var error = await Assert.ThrowsAsync<OperationError>(() => ReadAsync(a, id));
        Assert.Equal(502, error.Status);
        Assert.StartsWith($"No connection to any other nodes are available: {b.Name}", error.Message, StringComparison.Ordinal);
        error = await Assert.ThrowsAsync<OperationError>(() => a.CallAsync(new { operation = "search_by_value", table = "dog", search_attribute = "age", search_value = 3 }));
        Assert.Equal(502, error.Status);
        Assert.Contains(b.Name, (await a.CallAsync(new { operation = "cluster_status" })).GetProperty("alarms").GetRawText(), StringComparison.Ordinal);
        Assert.Equal(1, Gauge(a, MetricCatalogue.CopiesShort));

        await a.CallAsync(new { operation = "update", table = "dog", records = new[] { new { id, age = 99 } } });
        Nodes.Add(b = await b.StartAgainAsync());
        await SameAsync();
        var record = await ReadAsync(b, id);
        Assert.Equal(($"dog {id}", 99), (record.GetProperty("name").GetString(), record.GetProperty("age").GetInt32()));

        await b.CallAsync(new { operation = "set_residency", table = "dog", replicateTo = 0 });
        await UntilCopiesAsync(2);
        await a.CallAsync(new { operation = "remove_node", hostname = b.Name });
    }

    [Fact]
    public async Task A_node_without_the_table_should_not_remove_a_holder_that_is_away()
    {
        await StartClusterAsync(2, new { copies = 1 });
        var outsider = await StartAsync(Options(3, Quick) with { Databases = ["system"] });
        await MeetAsync(outsider);
        await Wait.UntilAsync(() => outsider.Connected.Length == 2, "it knows both");
        await StopAsync(Nodes[1]);

        Assert.Equal(409, (await outsider.TryCallAsync(new { operation = "remove_node", hostname = NameOf(2) })).Status);
        await outsider.CallAsync(new { operation = "remove_node", hostname = NameOf(2), force = true });
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    [Slow]
    public async Task A_write_should_say_where_its_records_lie(bool routes)
    {
        var a = await StartClusterAsync(3, routes ? new { copies = 3 } : null, Quick with { RouteToHolders = routes });
        await a.CallAsync(Upsert(1, 1, 1));
        await a.CallAsync(Upsert(2, new[] { Nodes[2].Name }));
        await a.CallAsync(Upsert(3, Array.Empty<string>()));
        await Wait.UntilAsync(() => HoldersOf(1).Length == 2 && HoldersOf(2) == "02" && HoldersOf(3) == "0" && HoldersOf(4) == "012", "the records lie as wished");

        await Nodes[1].CallAsync(new { operation = "update", table = "dog", records = new[] { new { id = 3, age = 5 } } });
        Assert.DoesNotContain(Placement.Attribute, (await ReadAsync(Nodes[1], 3)).GetRawText(), StringComparison.Ordinal);
        await Nodes[1].CallAsync(Upsert(2, "*"));
        await Wait.UntilAsync(() => HoldersOf(2) == "012" && HoldersOf(3) == "0", "a wish holds until the next one");

        foreach (var wrong in new[] { Upsert(1, 1, 2), Upsert(1, new[] { "stranger" }), Upsert(1, -1), Upsert(1, "many") }) Assert.Equal(400, (await a.TryCallAsync(wrong)).Status);
        var (writes, database) = a.Data.Writes.Begin(DatabaseName.Data, 404);
        var refusal = await Assert.ThrowsAsync<OperationError>(() => a.Data.CommitAsync(new Caller("reader", false), database, writes, ConfirmationWish.ParseHeader("1"), Cancellation));
        Assert.Equal(403, refusal.Status);

        static object Upsert(int id, object replicateTo, int replicatedConfirmation = 0) =>
            new { operation = "upsert", table = "dog", records = new[] { new { id, name = "placed" } }, replicateTo, replicatedConfirmation };
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    [Slow]
    [RaisesAlarm("Shard ... is not defined")]
    public async Task A_record_should_move_whole_when_what_decides_its_place_changes(bool routes)
    {
        object[] places = [new { prefix = "dog", nodes = new[] { NameOf(2) } }, new { value = "cat", shard = 1 }];
        var a = await StartClusterAsync(3, new { by = "name", copies = 1, places }, Quick with { RouteToHolders = routes });
        await Wait.UntilAsync(() => HoldersOf(7) == "1", "the prefix decides");
        await a.CallAsync(new { operation = "update", table = "dog", records = new[] { new { id = 7, name = "cat" } } });
        await Wait.UntilAsync(() => HoldersOf(7) == "02", "the record is with its shard");
        Assert.Equal(7, (await ReadAsync(Nodes[1], 7)).GetProperty("age").GetInt32());

        var byAge = new ResidencyFunction(
            (found, _) => new(RecordReader.TryFind(found.Record, "age", out var age) ? new Placement { Shard = (int)new ValueReader(age).ReadNumber() } : null), ByKey: false);
        foreach (var node in Nodes) await node.Data.SetResidencyAsync(DatabaseName.Data, Dog, byAge);
        await Wait.UntilAsync(() => HoldersOf(0) == "1" && HoldersOf(1) == "02" && HoldersOf(7) == "012", "the application decides");
        await Wait.UntilAsync(async () => (await StatusAsync(a)).GetRawText().Contains("Shard 7 is not defined", StringComparison.Ordinal), "the unknown shard is named");
        await a.CallAsync(new { operation = "update", table = "dog", records = new[] { new { id = 0, age = 1 } } });
        await Wait.UntilAsync(() => HoldersOf(0) == "02", "the record has moved");
    }

    [Fact]
    public async Task An_original_should_get_whole_records_from_a_node_that_does_not_hold_them()
    {
        var a = await StartClusterAsync(2, new { copies = 1 });
        await UntilCopiesAsync(1);
        await a.CallAsync(new { operation = "update", table = "dog", records = new[] { new { id = Held(a)[0] } }, replicateTo = 1 });
        var elsewhere = KeyCodec.FromNumber(Held(Nodes[1])[^1]);
        await a.WriteNodeRecordAsync($$"""{"name":"{{NameOf(9)}}","url":"ws://{{NameOf(9)}}:9933","replicates":true}""");
        await Wait.UntilAsync(() => a.Board.Find(new NodeName(NameOf(9))) is not null, "the original is a member");

        await using var original = await DialAsync(NameOf(9), a.Name);
        await original.SendAsync(new ControlFrame.GetRecord(1, 5, elsewhere, Dog));
        await original.SendAsync(new ControlFrame.GetRecord(2, 5, KeyCodec.FromNumber(-1), null));
        await original.SendAsync(new ControlFrame.GetRecord(3, 6, elsewhere, null));
        var answers = original.Frames.OfType<ControlFrame.GetRecordResponse>().OrderBy(answer => answer.RequestId);
        await original.UntilAsync(() => answers.Count() == 3);
        Assert.Equal([(true, false), (false, false), (false, true)], answers.Select(answer => (answer.Record is not null, answer.Error is not null)));
        Assert.Contains($"dog {Held(Nodes[1])[^1]}", Encoding.Latin1.GetString(answers.First().Record!.Value.Span), StringComparison.Ordinal);
        Assert.Equal(5, original.Frames.TakeWhile(frame => !ReferenceEquals(frame, answers.First())).OfType<ControlFrame.TableFixedStructure>().Single().TableId);

        await original.AskAsync(a.Name, 0);
        await original.UntilAsync(() => original.Rows.Count == Rows);
        Assert.All(original.Values, value => Assert.True(PartialRow.IsWhole(value) && !value.Shape.NamesHolders));
    }

    [Fact]
    public async Task A_search_without_an_index_should_fetch_only_what_the_holders_find()
    {
        var a = await StartClusterAsync(2, new { nodes = new[] { NameOf(2) } });
        await UntilCopiesAsync(1);
        var database = a.Databases.Find(DatabaseName.Data)!;
        using var view = new SpreadView(database.OpenView(), database, a.Data.Spread);
        var condition = new SearchCondition.Comparison(["name"], Comparator.EndsWith, SearchOperand.Of("99"));
        var plan = new SearchPlan(view.Catalog.Find(Dog)!, new AccessPath.KeyScan(ValueRanges.All), condition, false, []);

        // The first batch is fetched whole, and so is one whose holder is slow to answer.
        await Wait.UntilAsync(async () => await FetchedAsync() == 32 + 4, "only the four that are found follow the first batch");

        async Task<int> FetchedAsync()
        {
            var fetched = 0;
            using var records = (SpreadCursor)view.For(plan).Scan(plan.Table);
            while (await records.NextAsync(Cancellation) is { } record) fetched += PartialRow.IsWhole(record.Record) ? 1 : 0;
            return fetched;
        }
    }

    private static double Gauge(ClusterNode node, Metric metric)
    {
        var reading = new MetricReading(0);
        ResidencyReport.AddTo(reading, node.Data.Spread.All.Single());
        return reading.Of(metric).Single().Value;
    }

    private static string NameOf(int number) => $"127.13.0.{number}";

    private static Task<JsonElement> InsertAsync(ClusterNode node, string table) => node.CallAsync(new
    {
        operation = "insert", table,
        records = Enumerable.Range(0, Rows).Select(id => new { id, name = $"dog {id}", age = id % 9, tags = new[] { id % 3, id % 5 }, home = new { floor = id % 4 } }),
    });

    private static async Task<JsonElement> ReadAsync(ClusterNode node, int id) =>
        (await node.CallAsync(new { operation = "search_by_id", table = "dog", ids = new[] { id }, get_attributes = new[] { "*" } }))[0];

    private static async Task<JsonElement> StatusAsync(ClusterNode node) =>
        (await node.CallAsync(new { operation = "residency_status" })).GetProperty("tables").EnumerateArray().FirstOrDefault();

    private static List<int> Held(ClusterNode node)
    {
        using var view = node.Databases.Find(DatabaseName.Data)?.OpenView();
        return view?.Catalog.Find(Dog) is { } table
            ? [.. Enumerable.Range(0, Rows).Where(id => view.ReadRow(table, KeyCodec.FromNumber(id)) is { Exists: true } row && PartialRow.IsWhole(row.Value))] : [];
    }

    /// <summary>The numbers of the nodes that have the record whole, as digits.</summary>
    private string HoldersOf(int id) => string.Concat(Enumerable.Range(0, Nodes.Count).Where(index => Held(Nodes[index]).Contains(id)));

    private ClusterNodeOptions Options(int number, ResidencySettings settings) => new(NameOf(number)) { Network = Network, Residency = settings, Shard = number % 2 };

    private Task<JsonElement> MeetAsync(ClusterNode node) => node.CallAsync(new { operation = "add_node", url = Nodes[0].Url, authorization = Credentials });

    private async Task<ClusterNode> StartClusterAsync(int nodes, object? residency, ResidencySettings? settings = null)
    {
        var first = await StartAsync(Options(1, settings ?? Quick));
        await first.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", residency });
        await InsertAsync(first, "dog");
        for (var number = 2; number <= nodes; number++) await MeetAsync(await StartAsync(Options(number, settings ?? Quick)));
        await Wait.UntilAsync(() => Nodes.TrueForAll(node => node.Connected.Length == nodes - 1), "all are connected");
        await Wait.UntilAsync(
            () => Task.FromResult(Nodes.TrueForAll(IsReady)), "all have the table",
            ask: async () => string.Join('\n', await Task.WhenAll(Nodes.Select(StatusAsync))));
        return first;

        bool IsReady(ClusterNode node) => settings is not { RouteToHolders: true } ? node.Has("dog", Rows - 1)
            : node.Spread.All.FirstOrDefault()?.Routed is { IsProven: true } routed && routed.Layout.Nodes.Length == nodes;
    }

    private async Task StopAsync(ClusterNode node)
    {
        Nodes.Remove(node);
        await node.DisposeAsync();
    }

    private Task UntilCopiesAsync(int copies, int rows = Rows) => Wait.UntilAsync(
        async () => Nodes.SelectMany(Held).CountBy(id => id).Count(record => record.Value == copies) == rows
            && (await Task.WhenAll(Nodes.Select(StatusAsync))).All(status => status.ToString().Contains("in place", StringComparison.Ordinal)
                && Nodes.TrueForAll(node => status.ToString().Contains($"{node.Name}\":\"present", StringComparison.Ordinal))),
        $"each record has {copies} copies", ask: async () => string.Join('\n', await Task.WhenAll(Nodes.Select(StatusAsync))));

    private async Task SameAnswersAsync()
    {
        string[] searches =
        [
            """ "search_by_id", "ids": [399, 3, 60, 3, 1000, 17, 18, 19] """,
            """ "search_by_value", "search_attribute": "id", "search_value": "*" """,
            """ "search_by_value", "search_attribute": "name", "search_value": "*1*" """,
            """ "search_by_value", "search_attribute": "age", "search_value": 4 """,
            """ "search_by_conditions", "conditions": [{"attribute": "name", "comparator": "contains_any_case", "value": "NAMED"}] """,
            """ "search_by_conditions", "conditions": [{"attribute": "tags", "comparator": "greater_than", "value": 0}] """,
            """ "search_by_conditions", "conditions": [{"attribute": ["home", "floor"], "comparator": "equals", "value": 2}], "sort": {"attribute": "name"} """,
            """ "search_by_conditions", "conditions": [{"attribute": "age", "comparator": "between", "value": [2, 9]}], "sort": {"attribute": "age", "descending": true}, "offset": 30, "limit": 150 """,
            """ "search_by_conditions", "operator": "or", "conditions": [{"attribute": "age", "comparator": "equals", "value": 2}, {"attribute": "name", "comparator": "equals", "value": "renamed"}] """,
            """ "search_by_conditions", "operator": "or", "conditions": [{"attribute": ["home", "floor"], "comparator": "between", "value": [1, 2]}, {"attribute": "name", "comparator": "ends_with", "value": "7"}] """,
            """ "search_by_conditions", "conditions": [{"attribute": "id", "comparator": "lt", "value": 300}, {"attribute": ["home", "floor"], "comparator": "gt", "value": 0}, {"attribute": ["home", "floor"], "comparator": "le", "value": 2}] """,
            """ "search_by_conditions", "conditions": [{"attribute": "age", "comparator": "gt", "value": 1}, {"attribute": ["home", "floor"], "comparator": "ne", "value": 3}, {"attribute": ["home", "lift"], "comparator": "eq", "value": null}] """,
        ];
        foreach (var search in searches)
        {
            var expected = await Nodes[0].CallAsync(Of("plain"));
            Assert.NotEqual(0, expected.GetArrayLength());
            foreach (var node in Nodes[^2..]) Assert.Equal(expected.GetRawText(), (await node.CallAsync(Of("dog"))).GetRawText());

            string Of(string table) => $$"""{"operation": {{search}}, "table": "{{table}}", "get_attributes": ["id", "name", "age", "tags", "home"]}""";
        }
    }
}
