using Harper.Actors.Databases;
using Harper.Actors.Writing;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Residency;
using Harper.Core.Transactions;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>The forward stage between three nodes. Each spec has a table of its own, whose writes a policy sends where the spec wishes.</summary>
public sealed class ForwardingSpecs(ForwardingSpecs.Nodes nodes) : IClassFixture<ForwardingSpecs.Nodes>
{
    private ClusterNode A => nodes.Cluster[0];

    private ClusterNode B => nodes.Cluster[1];

    private ClusterNode C => nodes.Cluster[2];

    [Fact]
    public async Task A_write_should_pass_an_unavailable_node_and_answer_with_the_keys_that_the_next_has_counted()
    {
        await CreateAsync("next");
        A.Data.Writes.Pipeline.Add(new Detour("next", B, C));
        B.Data.Writes.Pipeline.Add(new Detour("next") { Failure = new(503, "it may or may not come back") { Case = WriteCase.Unavailable } });
        var inserted = await A.CallAsync(Insert("next", new { id = 1 }, new { name = "counted" }));
        await Wait.UntilAsync(() => A.Has("next", 1), "the record has come back");
        Assert.Equal(C.Name, RoutedCluster.Stored(A, 1, "next")!.Base.Origin.Value);
        var found = await A.CallAsync(
            new { operation = "search_by_id", table = "next", ids = inserted.GetProperty("inserted_hashes"), get_attributes = new[] { "*" } });
        Assert.Equal("counted", found[1].GetProperty("name").GetString());
    }

    [Fact]
    public async Task A_write_whose_outcome_is_unknown_should_go_to_no_further_node()
    {
        await CreateAsync("doubt");
        A.Data.Writes.Pipeline.Add(new Detour("doubt", B, C));
        B.Data.Writes.Pipeline.Add(new Detour("doubt") { Failure = new(503, "try again") });
        var answer = await A.AnswerAsync(Insert("doubt", new { id = 1 }));
        Assert.Equal((503, WriteCase.Unknown, false), (answer.Status, answer.Case, C.Has("doubt", 1)));
    }

    [Fact]
    public async Task A_partial_result_should_come_back_through_two_nodes_with_its_lists()
    {
        await CreateAsync("chain");
        A.Data.Writes.Pipeline.Add(new Detour("chain", B));
        B.Data.Writes.Pipeline.Add(new Detour("chain", C));
        C.Data.Writes.Pipeline.Add(new Detour("chain") { Failure = new PartlyWritten([true, false], [], [1], "away").ToError() });
        var (status, body) = await A.TryCallAsync(Insert("chain", new { id = 1 }, new { id = 2 }));
        Assert.Equal((502, "[0]", "[1]"), (status, body.GetProperty("written").GetRawText(), body.GetProperty("not_written").GetRawText()));
    }

    [Fact]
    public async Task A_write_that_goes_round_in_a_circle_should_end_as_unavailable()
    {
        await CreateAsync("circle");
        A.Data.Writes.Pipeline.Add(new Detour("circle", B));
        B.Data.Writes.Pipeline.Add(new Detour("circle", A));
        Assert.Equal(WriteCase.Unavailable, (await A.AnswerAsync(Insert("circle", new { id = 1 }))).Case);
    }

    [Fact]
    public async Task A_node_that_does_not_announce_writes_should_get_only_those_into_a_strict_place()
    {
        await CreateAsync("plain");
        await nodes.Cluster.CreateAsync("strict", new { strict = true, nodes = new[] { B.Name } });
        var earlier = new PeerAnnouncement(WireCapabilities.All.Remove(WireCapabilities.Writes), Guid.NewGuid(), Guid.NewGuid(), 1);
        C.Spread.Peers.Met(new NodeName(B.Name), new ControlFrame.PeerName(new NodeName(B.Name), DatabaseName.Data, [], null, earlier));
        C.Data.Writes.Pipeline.Add(new Detour("plain", B));
        Assert.Contains("it runs an earlier version", (await C.TryCallAsync(Insert("plain", new { id = 1 }))).Body.GetRawText(), StringComparison.Ordinal);
        await C.CallAsync(Insert("strict", new { id = 1 }));
        Assert.Equal((true, false), (B.Has("strict", 1), C.Has("strict", 1)));
    }

    [Theory]
    [InlineData("system", "hdb_nodes", 403)]
    [InlineData("data", "local", 400)]
    public async Task A_node_should_refuse_a_passed_write_to_a_table_whose_changes_it_does_not_take(string database, string table, int status)
    {
        if (database == "data") await B.CallAsync(new { operation = "create_table", table, primary_key = "id", replicate = false });
        var write = new LocalWrite(new TableName(table), KeyCodec.FromNumber(1), WriteMode.Insert, Records.Record(("id", 1)));
        var passed = new PassedWrite(new DatabaseName(database), new CommitRequest.Local([write], null), default) { Sender = new NodeName(A.Name) };
        var answer = await B.Spread.Forwarded!.AnswerAsync(B.Databases.Find(passed.Database)!, A.Name, passed.Write(), TestContext.Current.CancellationToken);
        Assert.Equal((status, false), (PassedOutcome.Read(answer.Span).Result.Error?.Status, B.Has(database, table, 1)));
    }

    [Fact]
    public async Task A_wait_should_be_woken_by_a_commit_that_logs_nothing_and_end_with_its_patience()
    {
        var (database, isReached) = (A.Databases.Find(DatabaseName.Data)!, false);
        var waiting = database.WaitUntilAsync(() => Volatile.Read(ref isReached), TimeSpan.FromHours(1), TestContext.Current.CancellationToken).AsTask();
        Volatile.Write(ref isReached, true);
        await database.CommitAsync(new CommitRequest.Sync());
        Assert.True(await waiting.WaitAsync(Wait.Deadline, TestContext.Current.CancellationToken));
        Assert.False(await database.WaitForVersionAsync(new(1, new NodeName("nobody")), TimeSpan.FromMilliseconds(20), TestContext.Current.CancellationToken));
    }

    private static object Insert(string table, params object[] records) => new { operation = "insert", table, records };

    private async Task CreateAsync(string table)
    {
        await A.CallAsync(new { operation = "create_table", table, primary_key = "id" });
        await Wait.UntilAsync(
            () => nodes.Cluster.Nodes.TrueForAll(node => node.Databases.Find(DatabaseName.Data)?.Engine.Catalog.Find(new TableName(table)) is not null),
            "all have the table");
    }

    public sealed class Nodes : IAsyncLifetime
    {
        internal RoutedCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() => await (Cluster = await RoutedCluster.StartAsync(3, null)).UntilStreamingAsync();

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }

    private sealed class Detour(string table, params ClusterNode[] to) : WritePolicy
    {
        public OperationError? Failure { get; init; }

        public override bool Concerns(IDatabaseHandle database, WriteList writes) => writes[0].Table.Value == table;

        public override ValueTask<WritePlan?> PlanAsync(PendingWrite write) =>
            new(to.Length == 0 ? null : WritePlan.To([.. to.Select(node => new NodeName(node.Name))], "hub") with { ComesBack = true });

        public override Task<CommitResult>? DecideAsync(PendingWrite write, CommitRequest.Local request) => Failure is null ? null : throw Failure;
    }
}
