using System.Text.Json;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>Four nodes, of which the first and the third are in the north, and the others in the south. Each spec has tables of its own.</summary>
[Slow]
public sealed class StrictSpecs(StrictSpecs.Nodes nodes) : IClassFixture<StrictSpecs.Nodes>
{
    private static readonly object ByRegion = new
    {
        strict = true,
        by = "region",
        places = new object[] { new { value = "north", shard = 1 }, new { value = "south", shard = 0 } },
    };

    private static readonly object InTheNorth = new { strict = true, shard = 1 };

    private RoutedCluster Cluster => nodes.Cluster;

    private ClusterNode North => Cluster[0];

    private ClusterNode South => Cluster[1];

    [Theory]
    [InlineData("""{"strict":true,"copies":2}""", "'strict' needs a border")]
    [InlineData("""{"strict":"yes","shard":1}""", "'strict' must be true or false")]
    public void A_strict_rule_without_a_border_should_be_refused(string rule, string words) =>
        Assert.Contains(words, Assert.Throws<OperationError>(() => ResidencyRule.Read(JsonElement.Parse(rule))).Message);

    [Fact]
    public void A_strict_rule_that_cannot_be_read_should_admit_no_node() =>
        Assert.False(Border.IsInAnyPlace(ResidencyRule.Parse("""{"strict":true,"shard":1,"later":1}"""), new NodeName("a"), 1));

    [Fact]
    public async Task A_node_outside_should_pass_writes_on_and_read_them_without_storing_anything()
    {
        await Cluster.CreateAsync("passed", InTheNorth);

        // The later writes may go to the other node inside, which judges them by its own rows.
        object[] records = [new { id = "KEPT-1", note = "KEPT a", visits = 1 }, new { note = "KEPT b" }];
        var inserted = await South.CallAsync(new { operation = "insert", table = "passed", records, replicatedConfirmation = 1 });
        var counted = inserted.GetProperty("inserted_hashes")[1].GetInt64();
        Assert.Equal("KEPT b", (await ReadAsync(South, "passed", counted)).GetProperty("note").GetString());
        await South.CallAsync(Write("update", "passed", new { id = "KEPT-1", visits = new { __op__ = "add", value = 2 } }));
        Assert.Equal(3, (await ReadAsync(South, "passed", "KEPT-1")).GetProperty("visits").GetInt32());
        Assert.Single((await South.CallAsync(Write("insert", "passed", new { id = "KEPT-1" }))).GetProperty("skipped_hashes").EnumerateArray());
        await South.CallAsync(new { operation = "delete", table = "passed", ids = new[] { counted }, replicatedConfirmation = 1 });

        var located = await South.CallAsync(new { operation = "locate_records", table = "passed", ids = new[] { "KEPT-1" } });
        MissedDeadlineException.ThrowIfHolderWasLate(located.GetRawText());
        var record = located.GetProperty("records")[0];
        Assert.Equal("""["127.0.0.1","127.0.0.3"]""", record.GetProperty("stored_on").GetRawText());
        Assert.Equal("shard 1", record.GetProperty("place").GetString());
        var log = North.Databases.Find(DatabaseName.Data)!.ReadLog(0, int.MaxValue).Transactions;
        Assert.All(log.Where(entry => entry.Changes.Any(each => each.Change.Table.Value == "passed")), entry => Assert.Equal("admin", entry.User));
        AssertOnlyIn(north: true, "KEPT");
        var check = (await South.CallAsync(new { operation = "check_residency", table = "passed" })).GetRawText();
        MissedDeadlineException.ThrowIfHolderWasLate(check);
        Assert.StartsWith("""{"holds":true""", check);
    }

    [Fact]
    public async Task A_plain_write_should_be_split_by_place_and_a_transaction_across_borders_be_refused()
    {
        await Cluster.CreateAsync("split", ByRegion);
        object[] both = [new { id = "SPLITN-1", region = "north" }, new { id = "SPLITS-1", region = "south" }, new { id = "SPLITN-2", region = "north" }];
        await AssertRefusedAsync(new { operation = "transaction", operations = new[] { Write("insert", "split", both) } }, "several strict places");
        await AssertRefusedAsync(Write("insert", "split", both[0], new { id = "SPLITN-3", region = "east" }), "No place of the strict rule");
        await AssertRefusedAsync(Write("upsert", "split", new { id = "SPLITN-3" }), "No place of the strict rule");
        await AssertRefusedAsync(new { operation = "insert", table = "split", records = both[..1], replicateTo = 1 }, "leave 'replicateTo' out");

        Assert.Equal("inserted 3 of 3 records", (await South.CallAsync(Write("insert", "split", both))).GetProperty("message").GetString());
        var updated = await South.CallAsync(
            Write("update", "split", new { id = "SPLITS-1", n = 1 }, new { id = "none", n = 1 }, new { id = "SPLITN-2", n = 1 }));
        Assert.Equal("""["SPLITS-1","SPLITN-2"]""", updated.GetProperty("update_hashes").GetRawText());

        // The record that this insert finds is lent to the south, which must not keep it.
        var twin = await South.CallAsync(Write("insert", "split", new { id = "SPLITN-1", region = "south" }));
        Assert.Single(twin.GetProperty("skipped_hashes").EnumerateArray());
        var deleted = await South.CallAsync(new { operation = "delete", table = "split", ids = new[] { "SPLITN-1", "SPLITS-1" }, replicatedConfirmation = 1 });
        Assert.Equal(2, deleted.GetProperty("deleted_hashes").GetArrayLength());
        AssertOnlyIn(north: true, "SPLITN");
        AssertOnlyIn(north: false, "SPLITS");
    }

    [Fact]
    public async Task A_change_that_moves_a_record_should_be_taken_in_its_new_place()
    {
        await Cluster.CreateAsync("moving", ByRegion);
        await North.CallAsync(Write("insert", "moving", new { id = 1, region = "north", name = "Rex", note = "MOVEDN" }));
        await North.CallAsync(Write("update", "moving", new { id = 1, region = "south", note = "MOVEDS" }));
        Assert.Equal("south", (await ReadAsync(North, "moving", 1)).GetProperty("region").GetString());
        await North.CallAsync(Write("update", "moving", new { id = 1, later = "MOVEDS" }));
        await Wait.UntilAsync(
            () => Cluster.Nodes.Select(node => RoutedCluster.Stored(node, 1, "moving") is { Alive: true }).SequenceEqual([false, true, false, true]),
            "the record lies in the south alone");
        JsonElement moved = default;
        await Wait.UntilAsync(
            async () => (moved = await ReadAsync(Cluster[3], "moving", 1)).TryGetProperty("later", out var later) && later.ValueKind != JsonValueKind.Null,
            "the last patch has come");
        Assert.Equal(("Rex", "MOVEDS"), (moved.GetProperty("name").GetString(), moved.GetProperty("later").GetString()));
        AssertOnlyIn(north: false, "MOVEDS");
        AssertOnlyIn(north: true, "MOVEDN");
    }

    [Fact]
    public async Task The_writer_of_a_node_outside_should_store_nothing_whoever_sends_it()
    {
        await Cluster.CreateAsync("guarded", InTheNorth);
        var (database, record) = (South.Databases.Find(DatabaseName.Data)!, new RecordBuilder(new ShapeCache(4)));
        record.SetText("note", "GUARDED");
        var change = new Change(new TableName("guarded"), KeyCodec.FromText("GUARDED"), ChangeKind.Put, record.Build());
        var (peer, now) = (new NodeName("stranger"), database.Now);
        Transaction At(double version) => new(new Stamp(version, peer), null, [change]);
        CommitRequest[] requests =
        [
            new CommitRequest.Remote(At(now), double.NaN, peer, false, null),
            new CommitRequest.Remote(At(double.NaN), double.NaN, peer, false, null),
            new CommitRequest.Quarantine(At(now), peer, "unreadable", null, null) { Previous = double.NaN },
            new CommitRequest.MergeRows([new CopiedChange(change, new Stamp(now, peer))], peer),
            new CommitRequest.BlobRows([new CopiedChange(change, new Stamp(now, peer))], peer),
        ];
        foreach (var request in requests) await database.CommitAsync(request);
        var own = await database.CommitAsync(new CommitRequest.Local([new LocalWrite(change.Table, change.Key, WriteMode.Put, change.Value)], null));
        Assert.IsType<CommitResult.Rejected>(own);
        Assert.Empty(Traces.In(nodes.StoreOf(South), "GUARDED"));
        await database.CommitAsync(new CommitRequest.ClearQuarantine(null));
    }

    [Fact]
    [RaisesAlarm("copies are asked for, but only")]
    public async Task A_place_with_too_few_nodes_should_raise_an_alarm_and_get_no_copy_elsewhere()
    {
        var places = new object[] { new { prefix = "FEW", nodes = new[] { North.Name }, copies = 2 }, new { prefix = "NONE", shard = 7 } };
        await Cluster.CreateAsync("few", new { strict = true, places });
        await South.CallAsync(Write("insert", "few", new { id = "FEW-1" }));
        var (status, refusal) = await South.TryCallAsync(Write("insert", "few", new { id = "FEW-2" }, new { id = "NONE-1" }));
        Assert.Equal(502, status);
        Assert.Contains("No node of the strict place (shard 7) of 'few' answers, so nothing was written", refusal.GetProperty("error").GetString());
        Assert.Equal(WriteCase.Unavailable, (await South.AnswerAsync(Write("insert", "few", new { id = "NONE-1" }))).Case);
        Assert.Equal([true, false, false, false], Cluster.Nodes.Select(node => Traces.In(nodes.StoreOf(node), "FEW-").Count > 0));
        Assert.Empty(Traces.In(nodes.StoreOf(North), "FEW-2"));
        await Wait.UntilAsync(
            async () => (await South.CallAsync(new { operation = "residency_status", table = "few" })).GetRawText().Contains("2 copies are asked for"),
            "an alarm names the place");
    }

    [Fact]
    public async Task Records_whose_new_place_has_no_node_should_still_be_read_on_every_node()
    {
        await Cluster.CreateAsync("placeless", new { strict = true, nodes = new[] { North.Name } });
        await North.CallAsync(Write("insert", "placeless", new { id = 1, name = "Rex" }));
        await North.CallAsync(new { operation = "set_residency", table = "placeless", residency = new { strict = true, shard = 7 } });
        var (north, south) = (RoutedCluster.Routed(North, "placeless"), RoutedCluster.Routed(South, "placeless"));
        await Wait.UntilAsync(
            () => south.Routing is { Layout.Rule.Otherwise.Shard: 7 } routing && south.HasWalked(routing)
                && north.Table.Status is { Followed: > 0 } status && status.Rule == routing.Layout.Rule.Json,
            "both have gone through their rows");
        Assert.True(north.Table.Status.IsChecking);
        Assert.Equal("Rex", (await ReadAsync(South, "placeless", 1)).GetProperty("name").GetString());
        await North.CallAsync(new { operation = "set_residency", table = "placeless", residency = InTheNorth });
    }

    [Fact]
    public async Task Records_should_leave_the_log_and_the_rows_of_a_node_that_their_place_has_lost()
    {
        await Cluster.CreateAsync("narrowed", new { strict = true, by = "region", nodes = new[] { North.Name, South.Name } });
        await South.CallAsync(Write("insert", "narrowed", new { id = "NARROWN", region = "north" }, new { id = "NARROWS", region = "south" }));
        await South.CallAsync(Write("update", "narrowed", new { id = "NARROWN", note = "NARROWN" }));
        await North.CallAsync(new { operation = "set_residency", table = "narrowed", residency = ByRegion });
        var told = "";
        await Wait.UntilAsync(
            async () => (told = $"{await North.CallAsync(new { operation = "check_residency", table = "narrowed" })}").StartsWith("""{"holds":true"""),
            "the rule holds", seen: () => told);
        AssertOnlyIn(north: true, "NARROWN");
        AssertOnlyIn(north: false, "NARROWS");
        Assert.Equal("NARROWN", (await ReadAsync(South, "narrowed", "NARROWN")).GetProperty("note").GetString());
    }

    [Fact]
    public async Task A_split_write_that_fails_should_say_which_records_were_written()
    {
        await Cluster.CreateAsync("partly", ByRegion);

        // The writer in the south refuses the reserved name.
        var records =
            new object[] { new { id = 1, region = "north" }, new { id = 2, region = "south", __harper_holders__ = "" }, new { id = 3, region = "north" } };
        var (status, answer) = await North.TryCallAsync(Write("upsert", "partly", records));
        Assert.Equal(502, status);
        Assert.Equal(("[0,2]", "[]", "[1]"), (Raw("written"), Raw("unknown"), Raw("not_written")));

        string Raw(string name) => answer.GetProperty(name).GetRawText();
    }

    private static object Write(string operation, string table, params object[] records) => new { operation, table, records };

    private static async Task<JsonElement> ReadAsync(ClusterNode node, string table, object id) =>
        Assert.Single((await node.CallAsync(new { operation = "search_by_id", table, ids = new[] { id }, get_attributes = new[] { "*" } })).EnumerateArray());

    private async Task AssertRefusedAsync(object operation, string words)
    {
        var (status, answer) = await South.TryCallAsync(operation);
        Assert.Contains(words, answer.GetProperty("error").GetString());
        Assert.Equal(400, status);
    }

    private void AssertOnlyIn(bool north, string text)
    {
        var (inside, outside) = north ? (0, 1) : (1, 0);
        Assert.NotEmpty(Traces.In(nodes.StoreOf(Cluster[inside]), text).Concat(Traces.In(nodes.StoreOf(Cluster[inside + 2]), text)));
        Assert.Empty(Traces.In(nodes.StoreOf(Cluster[outside]), text).Concat(Traces.In(nodes.StoreOf(Cluster[outside + 2]), text)));
    }

    public sealed class Nodes : IAsyncLifetime
    {
        private readonly Dictionary<string, ClusterNodeOptions> _options = [];

        internal RoutedCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() =>
            Cluster = await RoutedCluster.StartAsync(4, null, options: given => _options[given.Name] = given with { IsBrisk = true });

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();

        internal Harper.Core.Storage.IOrderedStore StoreOf(ClusterNode node) => _options[node.Name].Stores.Open("/databases/data");
    }
}
