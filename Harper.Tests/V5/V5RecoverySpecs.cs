using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Sessions;
using Harper.Core.Wire.Control;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.V5;

/// <summary>What one side lost or never had comes back from the other, and what both have makes no noise (rules 14, 16, 18, 23 towards v5).</summary>
[Slow]
public sealed class V5RecoverySpecs : ClusterSpecBase
{
    private const string V5 = "127.0.0.5", Second = "127.0.0.6", Third = "127.0.0.7", Here = "127.0.0.9";

    /// <summary>After a power cut the log here ends before what v5 has of it: v5 says so when asked, and in its own request.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Own_writes_that_only_v5_has_should_be_fetched_back(bool byItsStatus)
    {
        var received = 0.0;
        var peer = new V5Node(V5) { Operation = (operation, _) => operation == "cluster_status" && received > 0 ? Status(received) : null }.Listen(Network);
        peer.Put("dog", 1, new JsonObject { ["id"] = 1 });
        var node = await StartAsync(V5);

        // The end of the copy is an entry of the log. If it came later, the log would no longer end before the lost write.
        await Wait.UntilAsync(() => node.Has("dog", 1) && Engine(node).Positions.Copy is null && node.Connected.Contains(V5), "the copy has ended");
        await node.InsertAsync("dog", 2, "own");

        var lost = peer.Put("dog", 50, new JsonObject { ["id"] = 50, ["name"] = "lost" }, Math.Max(peer.Tick(), Engine(node).Positions.Head + 1), Here);
        await using var dialled = await DialAsync(peer);
        if (byItsStatus)
        {
            received = lost;
            await peer.Subscribed.Single().CutAsync();
        }
        else
        {
            await dialled.AskAsync(lost);
        }

        await Wait.UntilAsync(() => node.Has("dog", 50), "the lost row is back");
        await node.InsertAsync("dog", 51, "next");
        Assert.True(Engine(node).Positions.Head > lost);
        Assert.Equal(2, peer.Copies);
    }

    [Fact]
    public async Task Own_writes_that_only_v5_has_should_be_fetched_back_although_the_log_has_gone_on()
    {
        var peer = new V5Node(V5).Listen(Network);
        peer.Put("dog", 1, new JsonObject { ["id"] = 1 });
        var before = await StartAsync(V5);
        await Wait.UntilAsync(() => before.Has("dog", 1) && before.Connected.Contains(V5), "the copy is here");
        await before.InsertAsync("dog", 2, "own");
        await before.DisposeAsync();
        var lost = peer.Put("dog", 50, new JsonObject { ["id"] = 50 }, origin: Here);

        await using var node = await before.StartAgainAsync();
        peer.Put("dog", 3, new JsonObject { ["id"] = 3 });
        await Wait.UntilAsync(() => node.Has("dog", 3), "the log has passed what is lost");
        await using var dialled = await DialAsync(peer);
        await dialled.AskAsync(lost);
        await Wait.UntilAsync(() => node.Has("dog", 50), "the lost row is back");
    }

    [Fact]
    public async Task Patches_that_cross_a_copy_should_end_on_both_sides_although_sockets_are_cut()
    {
        var peer = new V5Node(V5).Listen(Network);
        for (var id = 1; id <= 2; id++) peer.Put("dog", id, new JsonObject { ["id"] = id });
        var node = await StartAsync(V5);
        await Wait.UntilAsync(() => node.Has("dog", 2) && node.Connected.Contains(V5), "the copy is here");

        // The copy erases the two older patches, and the newer one makes v5 drop the copied row.
        var (older, last) = (Unsent(1), Unsent(1));
        for (var id = 1; id <= 2; id++) await PatchAsync(node, new { id, b = 2 });
        var newer = Unsent(2);
        var cursor = await CopyAsync(node, peer);
        peer.Log(older);
        peer.Log(newer);
        ControlFrame.CopyStart again;
        await using (var dialled = await DialAsync(peer))
        {
            await dialled.AskAsync(cursor);
            await UntilRowAsync(peer, 1, """{"b":2,"id":1,"n":5}""");
            await UntilRowAsync(peer, 2, """{"b":2,"id":2,"n":5}""");
            await Wait.UntilAsync(() => !dialled.AwaitsPosition, "a position follows the rows");
            again = dialled.All<ControlFrame.CopyStart>().Last();
        }

        // v5 asks like this when it was cut before the end of those rows.
        peer.Log(last);
        await using var resumed = await DialAsync(peer);
        await resumed.AskAsync(0, new CopyResume(again.StartTime, new TableName("dog"), KeyCodec.FromNumber(1), again.OrderVersion));
        await UntilRowAsync(peer, 1, """{"b":2,"id":1,"n":10}""");
        Assert.Empty(resumed.Frames.TakeWhile(frame => frame is not ControlFrame.CopyComplete).OfType<ControlFrame.TableFixedStructure>());

        V5Change Unsent(int id)
        {
            var patch = new V5Change(peer.Tick(), peer.Name, peer.Table("dog"), V5Node.KeyOf(id), 0x25, new JsonObject { ["n"] = new JsonObject { ["__op__"] = "add", ["value"] = 5 } });
            peer.Merge(patch);
            return patch;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_that_is_removed_should_cause_no_copy(bool isWritten)
    {
        var (peer, node, cursor) = await BesideExcludedAsync(isWritten);
        await node.CallAsync(new { operation = "remove_node", hostname = Second });
        await Wait.UntilAsync(() => !Engine(node).Positions.Cursors.ContainsKey(new NodeName(Second)), "it is forgotten");
        Assert.False((await ReadOnAsync(node, peer, cursor, 4)).WasCopied);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_that_only_reads_should_be_confirmed_so_that_a_removal_causes_no_copy_on_the_kept_socket(bool isStreamed)
    {
        var (peer, second, node) = (new V5Node(V5), new V5Node(Second).Listen(Network), await StartAsync(V5));
        await node.InsertAsync("dog", 1, "own");
        var cursor = await CopyAsync(node, peer);
        await using var dialled = await DialAsync(peer);
        await dialled.AskAsync(cursor, null, null, null, Second);
        second.Put("dog", 2, new JsonObject { ["id"] = 2 });
        await KnowAsync(node, Second);
        await Wait.UntilAsync(() => node.Has("dog", 2) && Engine(node).Positions.Copy is null, "the other is copied from");
        if (isStreamed) second.Put("dog", 3, new JsonObject { ["id"] = 3 });

        // Not the head: if the session of the first socket outlives the copy, it moves the head without an entry (V5OwedCopy.AwaitsNewHead).
        await Wait.UntilAsync(
            () => node.Has("dog", 3) == isStreamed && Engine(node).ReadLog(Engine(node).Positions.Confirmed[peer.Name], 1).Transactions.IsEmpty,
            "v5 confirms the whole log");

        await node.CallAsync(new { operation = "remove_node", hostname = Second });
        await Wait.UntilAsync(() => !Engine(node).Positions.Cursors.ContainsKey(second.Name), "it is forgotten");
        await dialled.SendAsync(new ControlFrame.SubscriptionUpdate([], [second.Name]));
        await StreamAsync(node, peer, 4);
        await StreamAsync(node, peer, 5);
        Assert.DoesNotContain(dialled.All<ControlFrame.CopyStart>(), start => start.OrderVersion == CopyWalk.OrderVersion);
    }

    [Fact]
    public async Task Two_nodes_that_meet_with_the_same_row_should_end_equal_also_when_the_copy_from_v5_comes_last()
    {
        var (peer, node) = (new V5Node(V5), await StartAsync(V5));
        await node.InsertAsync("dog", 1, "own");
        peer.Put("dog", 1, new JsonObject { ["id"] = 1, ["y"] = 1 }, Engine(node).Positions.Head + 0.5);
        await Wait.UntilAsync(() => V5Node.Now > Engine(node).Positions.Head + 1, "the clock has passed the row of v5");
        await PatchAsync(node, new { id = 1, z = 1 });
        await Wait.UntilAsync(() => V5Node.Now > Engine(node).Positions.Head + 2, "the patch is too old to cross the copy");
        await node.InsertAsync("dog", 2, "later");
        var known = new V5Node(V5);
        known.Merge(new V5Change(peer.Rows(new("dog"))[0].Row.Version, known.Name, known.Table("dog"), V5Node.KeyOf(1), 0x11, peer.Row("dog", 1)));

        // The walk of v5 has read its row before the one from here is stored, so two scripted nodes stand for it.
        await using var dialled = await DialAsync(known);
        await dialled.AskAsync(0);
        await UntilRowAsync(known, 1, """{"id":1,"name":"own","z":1}""");
        peer.Listen(Network);

        await UntilRowAsync(known, 1, """{"id":1,"y":1,"z":1}""");
        Assert.Equal("""{"id":1,"y":1,"z":1}""", Sorted(JsonNode.Parse(Text(node))!.AsObject()));
    }

    [Fact]
    public async Task Changes_that_only_v5_has_of_a_member_that_stays_away_should_come()
    {
        var peer = new V5Node(V5).Listen(Network);
        peer.Put("dog", 1, new JsonObject { ["id"] = 1 });
        var node = await StartAsync(V5, Second);
        await Wait.UntilAsync(() => node.Has("dog", 1) && Engine(node).Positions.Copy is null && node.Connected.Contains(V5), "the copy has ended");
        peer.Put("dog", 2, new JsonObject { ["id"] = 2 }, origin: Second);

        await Wait.UntilAsync(() =>
        {
            if (peer.All<ControlFrame.SubscriptionRequest>().Count() == 1 && node.Connected.Contains(V5)) node.MoveClock(1_000);
            return node.Has("dog", 2);
        }, "v5 relays it");
        Assert.Equal(1, peer.Copies);
    }

    [Fact]
    public async Task Two_of_ours_that_copied_from_an_idle_v5_should_not_copy_from_each_other_when_it_goes()
    {
        var peer = new V5Node(V5).Listen(Network);
        peer.Put("dog", 1, new JsonObject { ["id"] = 1 });
        var first = await StartAsync(V5);
        await Wait.UntilAsync(() => first.Has("dog", 1) && first.Connected.Contains(V5), "the first has its copy");
        var second = await StartAsync(Options(Second).With(V5));
        await Wait.UntilAsync(() => second.Has("dog", 1) && second.Connected.Contains(V5), "the second has its copy");
        await Wait.UntilAsync(() => new[] { first, second }.All(node => Engine(node).Positions.Through.ContainsKey(peer.Name)), "both copies have ended");
        var (here, there) = (Engine(first).Positions, Engine(second).Positions);
        Assert.True(here.Through[peer.Name] < there.Through[peer.Name]);

        var request = RequestPlanner.ForOurs(new(Here), new(Second), here, TableFilter.All, [], null, copy: false, null);
        var context = new SendingContext(new(Second), Guid.Empty, new(Here), DatabaseName.Data, true, true, TableFilter.All);
        var plan = Assert.IsType<SendAnswer.Stream>(SendPlanner.Plan(context, new(Here), PeerKind.Ours, request, there)).Plan;

        peer.Put("dog", 2, new JsonObject { ["id"] = 2 });
        await Wait.UntilAsync(() => second.Has("dog", 2), "v5 writes again");
        var selected = new LogSelection(plan, new(Second)).Select(Engine(second).ReadLog(plan.After, int.MaxValue), Engine(second).Catalog, there.Floor, drained: true);
        Assert.Null(selected.Gap);
        Assert.Single(selected.Send.SelectMany(transaction => transaction.Changes));
    }

    /// <summary>What <c>safeCopyAudit</c> promises: without it 5.3 looks every row up here before it sends a copy.</summary>
    [Fact]
    public async Task What_is_here_already_should_be_neither_logged_nor_sent_on_when_it_is_copied_again()
    {
        var (first, second) = (new V5Node(V5).Listen(Network), new V5Node(Second).Listen(Network));
        for (var id = 1; id <= 20; id++)
        {
            var row = new JsonObject { ["id"] = id, ["name"] = $"row {id}" };
            second.Put("dog", id, (JsonObject)row.DeepClone(), first.Put("dog", id, row), V5);
        }

        var node = await StartAsync(V5, Third);
        await Wait.UntilAsync(() => node.Has("dog", 20) && node.Connected.Contains(V5), "the copy is here");
        var before = Logged(node);
        await using var follower = await DialAsync(new V5Node(Third));
        await follower.AskAsync(0);
        await Wait.UntilAsync(() => Engine(node).Positions.Confirmed.ContainsKey(new NodeName(Third)), "a node that relies on this one has its copy");
        var copied = follower.Changes;
        await KnowAsync(node, Second);
        await Wait.UntilAsync(() => second.Copies == 1 && node.Connected.Contains(Second), "the other is copied from too");
        second.Put("dog", 21, new JsonObject { ["id"] = 21 });
        await Wait.UntilAsync(() => node.Has("dog", 21), "it streams");
        Assert.Equal(before + 1, Logged(node));
        await Wait.UntilAsync(() => follower.Cursor >= Engine(node).Positions.Head, "the follower stands at the head");
        Assert.Equal(copied + 1, follower.Changes);
        Assert.All(first.All<ControlFrame.PeerName>(), name => Assert.True(name.V5!.SafeCopyAudit));
    }

    /// <summary>A later version may say more than is known here: that is passed over, and told.</summary>
    [Fact]
    public async Task A_node_of_5_3_should_give_its_copy_and_what_it_adds_be_passed_over_and_counted()
    {
        var peer = new V5Node(V5) { CopiesOnlyToSafePeers = true }.Listen(Network);
        peer.Put("dog", 1, new JsonObject { ["id"] = 1 });
        var node = await StartAsync(V5);
        await Wait.UntilAsync(() => node.Has("dog", 1) && node.Connected.Contains(V5), "the copy is here");

        // A command, one more element of a position and of a schema, and two types of changes.
        var socket = peer.Subscribed.Single();
        await socket.SendAsync([0x92, 0xCC, 150, 0x01]);
        await socket.SendAsync([0x93, 0xCC, 143, 0x01, 0x80]);
        await socket.SendAsync([0x95, 0xCC, 145, 0x90, 0xA4, .. "data"u8, 0xC0, 0x90]);
        foreach (var type in (uint[])[12, 13]) peer.Log(new V5Change(peer.Tick(), peer.Name, peer.Table("dog"), V5Node.KeyOf(1), type, null));
        peer.Put("dog", 2, new JsonObject { ["id"] = 2 });
        await Wait.UntilAsync(() => node.Has("dog", 2), "the socket goes on");
        Assert.True(node.Has("dog", 1));
        await UntilUnknownAsync(node, 5);
    }

    /// <summary>5.3 has a map of its own behind the start of a copy, where ours describe its source, and behind a request.</summary>
    [Theory]
    [InlineData(new byte[] { 0x81, 0xA1, (byte)'a', 0x01 })]
    [InlineData(new byte[] { 0x91, 0x01 })]
    public async Task What_5_3_adds_to_a_copy_and_to_a_request_should_be_passed_over_and_counted(byte[] element)
    {
        var peer = new V5Node(V5) { Added = element }.Listen(Network);
        peer.Put("dog", 1, new JsonObject { ["id"] = 1 });
        var node = await StartAsync(V5);
        await Wait.UntilAsync(() => node.Has("dog", 1) && node.Connected.Contains(V5), "the copy is here");
        await UntilUnknownAsync(node, 1);

        await node.InsertAsync("dog", 2, "own");
        await using var dialled = await DialAsync(peer);
        await dialled.AskAsync(0);
        await Wait.UntilAsync(() => peer.Row("dog", 2) is not null, "the request is served");
        await UntilUnknownAsync(node, 2);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_database_that_is_announced_again_should_be_dialled_whenever_its_DISCONNECT_arrives(bool isLate)
    {
        var peer = new V5Node(V5).Listen(Network);
        peer.Put("dog", 1, new JsonObject { ["id"] = 1 });
        var node = await StartAsync(new ClusterNodeOptions(Here) { IsBrisk = true, Network = Network, Databases = ["data", "system"] }.With(V5));
        await Wait.UntilAsync(
            () => node.Has("dog", 1) && peer.Subscribed.Count(socket => socket.Confirmed > 0) == 2 && peer.Subscribed.Count == 2, "both databases are copied");
        var (system, data) = (peer.Subscribed.Single(socket => socket.Database.IsSystem), peer.Subscribed.Single(socket => !socket.Database.IsSystem));

        if (!isLate) await DisconnectAsync();
        await system.SendAsync(new ControlFrame.DbSchema([], DatabaseName.Data));
        await system.SendAsync(new ControlFrame.DbSchema([peer.Table("cat").Announced], DatabaseName.Data));
        await Wait.UntilAsync(() => Engine(node).Catalog.Find(new TableName("cat")) is not null, "the announcement is here");
        if (isLate) await DisconnectAsync();

        peer.Put("cat", 2, new JsonObject { ["id"] = 2 });
        await Wait.UntilAsync(() => node.Has("cat", 2), "it is dialled again");

        async Task DisconnectAsync()
        {
            await data.SendAsync(ControlFrame.Disconnect.Instance);
            await Wait.UntilAsync(() => !peer.Sockets.ContainsKey(data), "the socket is gone");
        }
    }

    private static Task UntilUnknownAsync(ClusterNode node, int count) => Wait.UntilAsync(
        async () => (await node.CallAsync(new { operation = "cluster_status" })).GetRawText().Contains($"\"unknownMessages\":{count}", StringComparison.Ordinal), "the status says so");

    private static object Status(double received) =>
        new { connections = new[] { new { name = Here, database_sockets = new[] { new { database = "data", lastReceivedVersion = received } } } } };

    private Task<ClusterNode> StartAsync(params string[] peers) => StartAsync(Options(Here).With(peers));

    private ClusterNodeOptions Options(string name) => new(name) { IsBrisk = true, Network = Network, Databases = ["data"] };

    private static Task KnowAsync(ClusterNode node, string other) => node.WriteNodeRecordAsync($$"""{"name":"{{other}}","url":"ws://{{other}}:9933","replicates":true}""");

    /// <summary>Lets v5 take a copy over a socket of its own; returns its cursor.</summary>
    private async Task<double> CopyAsync(ClusterNode node, V5Node peer)
    {
        await using var dialled = await DialAsync(peer);
        await dialled.AskAsync(0);
        await Wait.UntilAsync(() => Engine(node).Positions.Confirmed.GetValueOrDefault(peer.Name) > 0, "the copy is confirmed");
        return dialled.Cursor;
    }

    /// <summary>Row 2 is copied here from a second member, while v5 excludes that member and follows this log to its end.</summary>
    private async Task<(V5Node Peer, ClusterNode Node, double Cursor)> BesideExcludedAsync(bool isWritten)
    {
        var (peer, node) = (new V5Node(V5), await StartAsync(V5));
        await node.InsertAsync("dog", 1, "own");
        var cursor = await CopyAsync(node, peer);
        new V5Node(Second).Listen(Network).Put("dog", 2, new JsonObject { ["id"] = 2 });
        await KnowAsync(node, Second);
        await Wait.UntilAsync(() => node.Has("dog", 2) && Engine(node).Positions.Copy is null, "the other is copied from");
        await using var dialled = await DialAsync(peer);
        await dialled.AskAsync(cursor, null, null, null, Second);
        if (isWritten) await StreamAsync(node, peer, 10);

        // Not the head: if the session of the first socket outlives the copy, it moves the head without an entry (V5OwedCopy.AwaitsNewHead).
        var copiedAt = Engine(node).Positions.CopiedAt.Values.DefaultIfEmpty().Max();
        await Wait.UntilAsync(() => dialled.Cursor >= copiedAt && Engine(node).ReadLog(dialled.Cursor, 1).Transactions.IsEmpty, "v5 has read the whole log");
        return (peer, node, dialled.Cursor);
    }

    /// <summary>Lets v5 go on from its cursor over a new socket, until it has confirmed a new row.</summary>
    private async Task<(double Cursor, bool WasCopied)> ReadOnAsync(ClusterNode node, V5Node peer, double cursor, int id)
    {
        await node.InsertAsync("dog", id, "new");
        var written = Engine(node).Positions.Through[new NodeName(Here)];
        await using var dialled = await DialAsync(peer);
        await dialled.AskAsync(cursor);
        await Wait.UntilAsync(() => Engine(node).Positions.Confirmed.GetValueOrDefault(peer.Name) >= written, "the new row is confirmed");
        await Wait.UntilAsync(() => !Engine(node).Positions.CopiedTo[peer.Name].IsOwed, "no copy is owed");
        return (dialled.Cursor, dialled.All<ControlFrame.CopyStart>().Any(start => start.OrderVersion == CopyWalk.OrderVersion));
    }

    private static async Task StreamAsync(ClusterNode node, V5Node peer, int id)
    {
        await node.InsertAsync("dog", id, "new");
        await Wait.UntilAsync(() => Engine(node).Positions.Confirmed[peer.Name] >= Engine(node).Positions.Through[new NodeName(Here)], "the new row is confirmed");
    }

    private static Task UntilRowAsync(V5Node peer, int id, string expected) =>
        Wait.UntilAsync(() => Sorted(peer.Row("dog", id)!) == expected, $"v5 has {expected}", seen: () => Sorted(peer.Row("dog", id)!));

    private async Task<V5Receiving> DialAsync(V5Node peer) => new(peer, new NodeName(Here), await Network.DialAsync(peer.Name.Value, Here));

    private static Task<JsonElement> PatchAsync(ClusterNode node, object record) => node.CallAsync(new { operation = "update", database = "data", table = "dog", records = new[] { record } });

    private static Harper.Core.Commit.IDatabaseEngine Engine(ClusterNode node) => node.Databases.Find(DatabaseName.Data)!.Engine;

    private static int Logged(ClusterNode node) => Engine(node).ReadLog(0, int.MaxValue).Transactions.Sum(transaction => transaction.Changes.Length);

    private static string Text(ClusterNode node)
    {
        using var view = node.Databases.Find(DatabaseName.Data)!.OpenView();
        return view.Catalog.Find(new TableName("dog")) is { } table && view.TryRead(table, KeyCodec.FromNumber(1), out var row) ? V5Receiving.JsonOf(row.Record).ToJsonString() : "";
    }

    /// <summary>Without the times that this system sets.</summary>
    private static string Sorted(JsonObject row) => new JsonObject(row.Where(property => !property.Key.StartsWith("__", StringComparison.Ordinal))
        .OrderBy(property => property.Key, StringComparer.Ordinal).Select(property => KeyValuePair.Create(property.Key, property.Value?.DeepClone()))).ToJsonString();
}
