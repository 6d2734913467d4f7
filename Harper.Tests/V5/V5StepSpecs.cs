using System.Text.Json;
using System.Text.Json.Nodes;
using Akka.Actor;
using Harper.Actors.Cluster;
using Harper.Actors.Peers;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Sessions;
using Harper.Core.Wire.Control;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.V5;

/// <summary>
/// A whole node of ours and a scripted one of v5 (<see cref="V5Node"/>), step by step: what v5 waits for, what would make it copy again and again, and what it writes that 4.7 does not.
/// Proves rules 13, 14, 16, 18, 21 and 24 towards v5.
/// </summary>
[Slow]
public sealed class V5StepSpecs : ClusterSpecBase
{
    private const string V5 = "127.0.0.5", Here = "127.0.0.9", Other = "127.0.0.10";
    private static readonly string[] Counted = ["dog"];

    [Fact]
    public async Task A_first_request_should_be_acknowledged_and_answered_with_a_copy_and_the_next_one_with_the_log()
    {
        var (node, peer) = (await StartAsync(), new V5Node(V5));
        for (var id = 1; id <= 3; id++) await node.InsertAsync("dog", id, $"row {id}");
        double cursor;
        await using (var first = await DialAsync(peer))
        {
            var setup = await first.AskAsync(0);
            await Wait.UntilAsync(() => first.All<ControlFrame.CopyComplete>().Any(), "the copy ends");
            Assert.True(first.IsAcknowledged(setup));
            var order = first.Frames.Select(frame => frame.GetType().Name).Distinct().ToList();
            Assert.Equal(
                [nameof(ControlFrame.PeerName), nameof(ControlFrame.DbSchema), nameof(ControlFrame.NodeNameToIdMap), nameof(ControlFrame.CopyStart), nameof(ControlFrame.TableFixedStructure), nameof(ControlFrame.CopyComplete)],
                order);
            Assert.Equal(first.All<ControlFrame.CopyStart>().Single().StartTime, first.Cursor);
            Assert.Equal("row 2", peer.Row("dog", 2)!["name"]!.GetValue<string>());
            cursor = first.Cursor;
            await Wait.UntilAsync(() => Positions(node).Confirmed.GetValueOrDefault(peer.Name) == cursor, "the confirmation is kept");
        }

        await node.InsertAsync("dog", 4, "row 4");
        await using var second = await DialAsync(peer);
        await second.AskAsync(cursor);
        await Wait.UntilAsync(() => peer.Row("dog", 4) is not null, "what is new comes");
        Assert.Empty(second.All<ControlFrame.CopyStart>());
    }

    [Fact]
    public async Task A_copy_that_was_cut_should_go_on_after_its_key()
    {
        var (node, peer) = (await StartAsync(), new V5Node(V5));
        for (var id = 1; id <= 5; id++) await node.InsertAsync("dog", id, $"row {id}");
        double start;
        await using (var first = await DialAsync(peer))
        {
            await first.AskAsync(0);
            await Wait.UntilAsync(() => first.All<ControlFrame.CopyComplete>().Any(), "the copy ends");
            start = first.All<ControlFrame.CopyStart>().Single().StartTime;
        }

        var again = new V5Node(V5);
        await using var second = await DialAsync(again);
        await second.AskAsync(0, new CopyResume(start, new TableName("dog"), KeyCodec.FromNumber(3), CopyWalk.OrderVersion));
        await Wait.UntilAsync(() => second.All<ControlFrame.CopyComplete>().Any(), "the copy ends");
        Assert.Null(again.Row("dog", 3));
        Assert.NotNull(again.Row("dog", 4));
        Assert.Equal(start, second.All<ControlFrame.CopyStart>().Single().StartTime);
    }

    /// <summary>It waits two and a half minutes for that, and then dials anew with growing pauses.</summary>
    [Fact]
    public async Task A_request_should_be_acknowledged_while_this_database_is_copied_to_here()
    {
        const string slow = "127.0.0.12";
        var copying = new TaskCompletionSource();
        Network.Listen($"{slow}:9933", new(), async (socket, _) =>
        {
            await using var source = new ScriptedSource(socket);
            await source.UntilAsync<ControlFrame.PeerName>(_ => true);
            await source.SendAsync(new ControlFrame.PeerName(new NodeName(slow), DatabaseName.Data, [new V5Table(1, "dog").Announced], new V5Capabilities(true, 150_000)));
            var request = await source.RequestAsync();
            await source.SendAsync(new ControlFrame.DbSchema([], DatabaseName.Data, request.SetupRequestId));
            await source.SendAsync(new ControlFrame.CopyStart(V5Node.Now, 1));
            copying.TrySetResult();
            await Wait.ForeverAsync(TestContext.Current.CancellationToken);
        });
        var node = await StartAsync(new ClusterNodeOptions(Here) { IsBrisk = true, Network = Network, Databases = ["data"] }.With(slow, V5));
        await copying.Task.WaitAsync(Wait.Deadline);
        await Wait.UntilAsync(() => Positions(node).Copy is not null, "the copy has begun");

        await using var peer = await DialAsync(new V5Node(V5));
        var setup = await peer.AskAsync(V5Node.Now);
        await Wait.UntilAsync(() => peer.IsAcknowledged(setup), "it is acknowledged");
        Assert.Empty(peer.All<ControlFrame.CopyStart>());
        Assert.NotNull(Positions(node).Copy);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Requests_should_name_the_peer_alone_and_exclude_this_node_and_no_reconnect_or_change_of_members_should_make_a_copy(bool isEarly)
    {
        var peer = new V5Node(V5) { IsEarly = isEarly }.Listen(Network);
        var old = V5Node.Now - (5 * 86_400_000.0);
        peer.Put("dog", 1, new JsonObject { ["id"] = 1, ["name"] = "old" }, old);
        peer.Put("dog", 2, new JsonObject { ["id"] = 2, ["name"] = "of a node that is gone" }, old, "127.0.0.77");
        var node = await StartAsync(new ClusterNodeOptions(Here) { IsBrisk = true, Network = Network, Databases = ["data"] }.With(V5, Other));
        await Wait.UntilAsync(() => node.Has("dog", 1) && node.Has("dog", 2), "the copy is here");
        await Wait.UntilAsync(
            () => Positions(node).Cursors.TryGetValue(peer.Name, out var start) && peer.Subscribed.Single().Confirmed == start, "its start is confirmed");
        await node.InsertAsync("dog", 3, "own");
        for (var round = 0; round < 10; round++)
        {
            V5Sending[] sockets = [];
            await Wait.UntilAsync(() => node.Connected.Contains(V5) && (sockets = [.. peer.Subscribed]).Length == 1, "it is connected by one socket");

            // Who comes and goes is a member that was never there, and one that is.
            await node.WriteNodeRecordAsync($$"""{"name":"127.0.0.{{100 + round}}","url":"ws://127.0.0.{{100 + round}}:9933","replicates":true}""");
            peer.Put("dog", 10 + round, new JsonObject { ["id"] = 10 + round, ["name"] = "new" });
            await Wait.UntilAsync(() => node.Has("dog", 10 + round) && node.Members.Contains($"127.0.0.{100 + round}"), "it streams, and the member is known");
            if (round % 2 == 1) await node.CallAsync(new { operation = "remove_node", hostname = $"127.0.0.{100 + round}" });
            await sockets[0].CutAsync();
            await Wait.UntilAsync(() => !peer.Sockets.ContainsKey(sockets[0]), "the socket is gone");
        }

        await using var third = await StartAsync(new ClusterNodeOptions(Other) { IsBrisk = true, Network = Network, Databases = ["data"] }.With(Here));
        await third.InsertAsync("dog", 99, "third");
        await Wait.UntilAsync(() => node.Has("dog", 99), "a third node comes directly");
        Assert.Equal((1, 0), (peer.Copies, peer.Forced));
        var requests = peer.All<ControlFrame.SubscriptionRequest>().Where(request => !request.Entries.IsEmpty).ToList();
        Assert.True(requests.Count >= 10);
        Assert.All(requests, request =>
        {
            Assert.Equal(peer.Name, request.Entries.Single().Name);
            Assert.Contains(new NodeName(Here), request.ExcludedNodes);
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_backlog_that_yields_to_a_copy_from_another_node_should_lose_nothing_and_need_no_copy(bool isEarly)
    {
        var (peer, other) = (new V5Node(V5) { IsEarly = isEarly }.Listen(Network), new V5Node(Other).Listen(Network));
        peer.Put("dog", 1, new JsonObject { ["id"] = 1 });
        other.Put("dog", 9, new JsonObject { ["id"] = 9 });
        var node = await StartAsync();
        await Wait.UntilAsync(() => peer.Sockets.Keys.Any(socket => socket.Confirmed > 0), "the copy is confirmed");
        var congestion = peer.Subscribed.Single().Congestion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        for (var id = 2; id <= 4; id++) peer.Put("dog", id, new JsonObject { ["id"] = id });
        await Wait.UntilAsync(() => congestion.Task.IsCompleted, "a change is read and not sent");

        await node.WriteNodeRecordAsync($$"""{"name":"{{Other}}","url":"ws://{{Other}}:9933","replicates":true}""");
        await Wait.UntilAsync(() => node.Has("dog", 9) && node.Has("dog", 4), "the copy and the end of the backlog are here");
        Assert.True(node.Has("dog", 2) && node.Has("dog", 3));
        Assert.Equal((1, 1), (peer.Copies, other.Copies));
    }

    [Fact]
    public async Task A_copy_that_v5_begins_unasked_should_be_asked_for_once_on_the_next_socket()
    {
        var peer = new V5Node(V5).Listen(Network);
        peer.Put("dog", 1, new JsonObject { ["id"] = 1 });
        var node = await StartAsync();
        await Wait.UntilAsync(() => peer.Sockets.Keys.Any(socket => socket.Confirmed > 0), "the copy is confirmed");
        var first = peer.Subscribed.Single();
        first.Congestion = new();
        peer.Put("dog", 2, new JsonObject { ["id"] = 2 });
        peer.Purge(peer.Put("dog", 3, new JsonObject { ["id"] = 3 }));
        await first.CutAsync();

        await Wait.UntilAsync(() => node.Has("dog", 2), "the row that the log has lost is copied");
        Assert.Equal([true, false, true], peer.All<ControlFrame.SubscriptionRequest>().Select(request => request.Entries is [{ StartTime: 0 }]));
    }

    [Fact]
    public async Task A_database_that_v5_makes_later_should_come_whole_and_stop_no_other_stream_meanwhile()
    {
        var made = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var (peer, late) = (new V5Node(V5).Listen(Network), new V5Node(Other) { Made = made.Task }.Listen(Network));
        peer.Put("dog", 1, new JsonObject { ["id"] = 1 });
        var node = await StartAsync();
        await Wait.UntilAsync(() => peer.Sockets.Keys.Any(socket => socket.Confirmed > 0), "the copy is confirmed");
        await node.WriteNodeRecordAsync($$"""{"name":"{{Other}}","url":"ws://{{Other}}:9933","replicates":true}""");
        await Wait.UntilAsync(() => late.All<ControlFrame.SubscriptionRequest>().Any(), "the other is asked");
        peer.Put("dog", 2, new JsonObject { ["id"] = 2 });
        await Wait.UntilAsync(() => node.Has("dog", 2), "the first streams on");
        Assert.Single(peer.All<ControlFrame.PeerName>());
        await Wait.UntilAsync(() => node.Connected.Contains(Other), "a database that is not there is no lost connection");

        late.Put("dog", 3, new JsonObject { ["id"] = 3 });
        made.SetResult();
        await Wait.UntilAsync(() => node.Has("dog", 3), "the row from before the answer is here");
        Assert.Equal((1, 0), (late.Copies, late.Forced));
    }

    [Fact]
    public async Task Records_with_ids_of_two_bytes_should_become_rows_and_patches_and_fill_no_quarantine()
    {
        var peer = new V5Node(V5).Listen(Network);
        for (var id = 1; id <= 100; id++) peer.Put("dog", id, new JsonObject { ["id"] = id, [$"own{id}"] = id, ["nested"] = new JsonObject { [$"deep{id}"] = new JsonArray(new JsonObject { ["x"] = id }, new JsonObject { ["x"] = 2 }) } });
        var node = await StartAsync();
        await Wait.UntilAsync(() => node.Has("dog", 100), "the copy is here");
        for (var id = 101; id <= 300; id++) peer.Put("dog", id, new JsonObject { ["id"] = id, [$"own{id}"] = "x" });
        for (var id = 1; id <= 20; id++) peer.Patch("dog", id, new JsonObject { [$"patched{id}"] = true, ["sum"] = new JsonObject { ["__op__"] = "add", ["value"] = id } });
        await Wait.UntilAsync(() => node.Has("dog", 300) && Text(node, 20).Contains("patched20", StringComparison.Ordinal), "the log is here");
        for (var id = 1; id <= 300; id++) Assert.Equal(peer.Row("dog", id)!.ToJsonString(), Text(node, id));
        Assert.Equal(0, node.Databases.Find(DatabaseName.Data)!.Engine.Statistics.QuarantinedTransactions);
    }

    [Fact]
    public async Task Node_records_with_ids_of_two_bytes_should_make_members()
    {
        var peer = new V5Node(V5) { Database = DatabaseName.System }.Listen(Network);
        for (var shape = 0; shape < 32; shape++) peer.Table("hdb_nodes").Write(new JsonObject { [$"former{shape}"] = true });
        void Add(string name) => peer.Put("hdb_nodes", name, new JsonObject { ["name"] = name, ["url"] = $"ws://{name}:9933", ["replicates"] = true });
        Add(V5);
        Add(Other);
        var node = await StartAsync(new ClusterNodeOptions(Here) { IsBrisk = true, Network = Network }.With(V5));
        await Wait.UntilAsync(() => node.Members.Contains(Other), "the copy names a member");
        Add("127.0.0.11");
        await Wait.UntilAsync(() => node.Members.Contains("127.0.0.11"), "the log names another");
        Assert.Equal(0, node.Databases.Find(DatabaseName.System)!.Engine.Statistics.QuarantinedTransactions);
    }

    /// <summary>After six closes v5 waits 30 s before each dial.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task One_socket_should_be_served_when_its_database_appears_and_after_a_copy_to_here(bool isEarly)
    {
        var (node, peer) = (await StartAsync(), new V5Node(V5) { IsEarly = isEarly });
        await using var socket = await DialAsync(peer);
        await socket.AskAsync(0);
        await Wait.UntilAsync(() => socket.All<ControlFrame.PeerName>().Any(), "it is answered");
        await node.InsertAsync("dog", 1, "first");
        await Wait.UntilAsync(() => peer.Row("dog", 1) is not null, "the first row comes");

        new V5Node(Other).Listen(Network).Put("dog", 2, new JsonObject { ["id"] = 2 });
        await node.WriteNodeRecordAsync($$"""{"name":"{{Other}}","url":"ws://{{Other}}:9933","replicates":true}""");
        await Wait.UntilAsync(() => node.Has("dog", 2), "another node was copied from");
        await node.InsertAsync("dog", 3, "later");
        await Wait.UntilAsync(() => peer.Row("dog", 2) is not null && peer.Row("dog", 3) is not null, "the copied row and the later one come", seen: () => $"{peer.Row("dog", 2)} {peer.Row("dog", 3)}");
        Assert.False(socket.Ended.IsCompleted);
    }

    [Fact]
    public async Task A_position_that_is_days_old_should_not_take_the_cursor_back()
    {
        var peer = new V5Node(V5).Listen(Network);
        peer.Put("dog", 1, new JsonObject { ["id"] = 1 });
        var node = await StartAsync();
        await Wait.UntilAsync(() => node.Connected.Contains(V5), "it is connected");
        peer.Put("dog", 2, new JsonObject { ["id"] = 2 });
        await Wait.UntilAsync(() => node.Has("dog", 2), "it streams");
        var before = Positions(node).Cursors[peer.Name];
        var socket = peer.Subscribed.Single();
        await socket.SendAsync(new ControlFrame.SequenceIdUpdate(V5Node.Now - (3 * 86_400_000.0)));
        peer.Put("dog", 3, new JsonObject { ["id"] = 3 }, V5Node.Now - (2 * 86_400_000.0), "127.0.0.77");
        await Wait.UntilAsync(() => node.Has("dog", 3), "what it relays is old, and so is its position");
        await socket.CutAsync();
        await Wait.UntilAsync(() => peer.All<ControlFrame.SubscriptionRequest>().Count(request => !request.Entries.IsEmpty) > 1, "it asks again");
        Assert.True(peer.All<ControlFrame.SubscriptionRequest>().Last().Entries[0].StartTime >= before);
        Assert.Equal(1, peer.Copies);
    }

    [Fact]
    public async Task What_is_confirmed_on_a_socket_for_a_third_nodes_log_should_not_count_for_our_changes()
    {
        var (node, peer) = (await StartAsync(), new V5Node(V5));
        await node.InsertAsync("dog", 1, "a");
        await using var first = await DialAsync(peer);
        await first.AskAsync(0);
        await Wait.UntilAsync(() => Positions(node).Confirmed.ContainsKey(peer.Name), "the copy is confirmed");
        first.Confirms = false;
        var confirmed = Positions(node).Confirmed[peer.Name];
        await node.InsertAsync("dog", 2, "b");
        await Wait.UntilAsync(() => peer.Row("dog", 2) is not null, "it is sent, and not confirmed");

        await using var second = new V5Receiving(peer, new NodeName(Here), await Network.DialAsync(V5, Here)) { Confirms = false };
        await second.AskAsync(V5Node.Now - 60_000, null, new NodeName("127.0.0.7"), null, Here);
        await second.SendAsync(new ControlFrame.CommittedUpdate(V5Node.Now + 1_000_000));
        await second.SendAsync(new ControlFrame.OperationRequest(9, "{\"operation\":\"system_information\"}"u8.ToArray()));
        await Wait.UntilAsync(() => second.All<ControlFrame.OperationResponse>().Any(), "it was heard");
        await node.InsertAsync("dog", 3, "c");
        await Wait.UntilAsync(() => peer.Row("dog", 3) is not null, "the first socket is served still");
        Assert.Equal((long)confirmed / 1000, (long)(await ConfirmedAsync(node))! / 1000);
        await second.DisposeAsync();
        await first.DisposeAsync();
        await Wait.UntilAsync(() => !node.Board.All.Single().Databases["data"].Sending!.Connected, "both are gone, and what they confirmed is kept");
        Assert.Equal(confirmed, Positions(node).Confirmed[peer.Name]);
    }

    /// <summary>v5 fails the whole call, which it has run on all others by then, when one node answers with an error.</summary>
    [Fact]
    public async Task A_forwarded_operation_that_is_not_served_here_should_say_so_and_not_fail()
    {
        _ = await StartAsync();
        await using var peer = await DialAsync(new V5Node(V5));
        await peer.AskAsync(0);
        await peer.SendAsync(new ControlFrame.OperationRequest(1, "{\"operation\":\"install_node_modules\",\"project\":\"site\",\"package\":\"x\",\"replicated\":false}"u8.ToArray()));
        await peer.SendAsync(new ControlFrame.OperationRequest(2, "{\"operation\":\"no_such_thing\"}"u8.ToArray()));
        await Wait.UntilAsync(() => peer.All<ControlFrame.OperationResponse>().Count() == 2, "both are answered");
        var answers = peer.All<ControlFrame.OperationResponse>().OrderBy(answer => answer.RequestId).ToList();
        Assert.Null(answers[0].Error);
        Assert.Contains("\"skipped\":true", System.Text.Encoding.UTF8.GetString(answers[0].Json.Span), StringComparison.Ordinal);
        Assert.Contains("not found", answers[1].Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Directions_of_an_introduction_by_v5_should_be_the_callers_own()
    {
        var peer = new V5Node(V5).Listen(Network);
        peer.Put("dog", 7, new JsonObject { ["id"] = 7 });
        var node = await StartAsync(new ClusterNodeOptions(Here) { IsBrisk = true, Network = Network, Databases = ["data"] });
        await node.InsertAsync("dog", 1, "ours");
        await using (var stranger = new V5Receiving(peer, new NodeName(Here), await Network.DialAsync(V5, Here, new KeyValuePair<string, string>("Authorization", ClusterNode.Authorization))))
        {
            _ = stranger.ListenAsync();
            await stranger.SendAsync(new ControlFrame.OperationRequest(1, JsonSerializer.SerializeToUtf8Bytes(new
            {
                operation = "add_node_back", hostname = V5, target_hostname = Here, url = $"ws://{V5}:9933", authorization = (string?)null, subscriptions = (string?)null,
                receivesFrom = new[] { new { database = "data" } },
            })));
            await Wait.UntilAsync(() => stranger.All<ControlFrame.OperationResponse>().Any(), "it is answered");
            Assert.Null(stranger.All<ControlFrame.OperationResponse>().Single().Error);
        }

        await using var socket = await DialAsync(peer);
        await socket.AskAsync(0);
        await Wait.UntilAsync(() => peer.Row("dog", 1) is not null, "it gets our rows");
        Assert.Empty(peer.All<ControlFrame.SubscriptionRequest>());
        Assert.False(node.Has("dog", 7));
    }

    /// <summary>The lists of v5's <c>add_node_back</c> are the caller's own side; what the operator here said is told back.</summary>
    [Theory]
    [InlineData(V5)]
    [InlineData("127.0.0.6")]
    public async Task Directions_of_an_introduction_by_us_should_reach_v5_in_the_lists_that_it_reads(string dialled)
    {
        JsonElement heard = default;
        var peer = new V5Node(dialled) { Operation = (operation, body) => operation != "add_node_back" ? null : Keep(body) }.Listen(Network);
        var node = await StartAsync(new ClusterNodeOptions(Here) { IsBrisk = true, Network = Network, Databases = ["data"] });
        var answer = await node.CallAsync(new { operation = "add_node", hostname = dialled, authorization = Credentials, sendsTo = new[] { new { database = "data" } } });
        Assert.Equal($"Successfully added 'ws://{dialled}:9933' to cluster", answer.GetProperty("message").GetString());
        Assert.Equal($"{Here} sends 'data' to {V5}, and receives nothing from it", answer.GetProperty("directions").GetString());
        Assert.Equal($$"""[{"target":"{{V5}}","database":"data"}]""", heard.GetProperty("sendsTo").GetRawText());
        Assert.Equal("[]", heard.GetProperty("receivesFrom").GetRawText());
        Assert.Contains("the other way round", answer.GetProperty("warning").GetString(), StringComparison.Ordinal);

        // As v5 means it: the lists are the other node's, which shows where this node is the target.
        answer = await node.CallAsync(new { operation = "add_node", hostname = dialled, sendsTo = new[] { new { target = Here, database = "data" }, new { target = Other, database = "secret" } } });
        Assert.Equal($"{Here} sends nothing to {V5}, and receives 'data' from it", answer.GetProperty("directions").GetString());
        Assert.Equal($$"""[{"source":"{{V5}}","database":"data"}]""", heard.GetProperty("receivesFrom").GetRawText());
        Assert.False(answer.TryGetProperty("warning", out _));

        answer = await node.CallAsync(new { operation = "configure_cluster", connections = new[] { new { hostname = V5, url = $"ws://{dialled}:9933", sendsTo = new[] { new { database = "data" } } } } });
        Assert.Equal($"{Here} sends 'data' to {V5}, and receives nothing from it", answer.GetProperty("connections")[0].GetProperty("directions").GetString());

        object Keep(JsonElement body)
        {
            heard = body.Clone();
            return new { nodeName = V5 };
        }
    }

    /// <summary>For <c>add_node_back</c>, v5 swaps the operator's lists and leaves their entries as they are.</summary>
    [Theory]
    [InlineData("add_node", "source", Here)]
    [InlineData("add_node_back", "source", Here)]
    [InlineData("add_node_back", "source", "alias")]
    [InlineData("add_node_back", "target", V5)]
    public void Directions_for_a_third_node_should_allow_the_peer_nothing(string operation, string field, string end)
    {
        using var body = JsonDocument.Parse($$"""
            {"hostname":"{{V5}}","target_hostname":"alias","receivesFrom":[{"{{field}}":"{{end}}","database":"data"},{"{{field}}":"{{Other}}","database":"secret"}]}
            """);
        var flow = NodeChange.Parse(body.RootElement, operation, new MembershipSettings { Self = new NodeName(Here), Url = null }).Flow!;
        Assert.Equal(["data"], (operation == "add_node" ? flow : flow.Mirror()).SendsTo!.Value.Select(entry => entry.Database.ToString()));
    }

    [Theory]
    [InlineData("", false)]
    [InlineData($"\"source\":\"{Here}\",", true)]
    public void A_table_that_v5_excludes_without_naming_a_node_should_be_known_to_stop_both_ways(string name, bool flowsBack)
    {
        using var body = JsonDocument.Parse($$"""
            {"hostname":"{{V5}}","receivesFrom":[{{{name}}"database":"data","excludeTables":["cat"]}],"sendsTo":[{"database":"data"},{"database":"other"}]}
            """);
        var flow = NodeChange.Parse(body.RootElement, "add_node_back", new MembershipSettings { Self = new NodeName(Here), Url = null }).Flow!.Mirror();

        Assert.False(flow.SendsFor(new(V5), DatabaseName.Data).Allows(new("cat")));
        Assert.Equal(flowsBack, flow.ReceivesFor(new(V5), DatabaseName.Data).Allows(new("cat")));
        Assert.True(flow.ReceivesFor(new(V5), new("other")).Allows(new("cat")));
    }

    [Fact]
    public async Task A_table_that_was_named_in_a_refused_read_should_be_known_by_its_number()
    {
        var node = await StartAsync();
        await node.CallAsync(new { operation = "create_table", database = "data", table = "cat", primary_key = "id", replicate = false });
        await using var socket = await DialAsync(new V5Node(V5));
        _ = socket.ListenAsync();
        var answers = () => socket.All<ControlFrame.GetRecordResponse>().Select(answer => answer.Record is not null).ToList();
        await socket.SendAsync(new ControlFrame.PeerName(new NodeName(V5), DatabaseName.Data, []));
        await socket.SendAsync(new ControlFrame.GetRecord(1, 5, KeyCodec.FromNumber(1), new TableName("cat")));
        await Wait.UntilAsync(() => answers().Count == 1, "it is refused");
        await node.CallAsync(new { operation = "drop_table", database = "data", table = "cat" });
        await node.CallAsync(new { operation = "create_table", database = "data", table = "cat", primary_key = "id" });
        await node.InsertAsync("cat", 1, "row");
        await socket.SendAsync(new ControlFrame.GetRecord(2, 5, KeyCodec.FromNumber(1), null));
        await Wait.UntilAsync(() => answers().Count == 2, "it is answered");
        Assert.Equal([false, true], answers());
        Assert.Equal(5, socket.All<ControlFrame.TableFixedStructure>().Single().TableId);
    }

    [Fact]
    public async Task The_record_of_a_leader_should_stay_on_its_node_while_its_rows_reach_all()
    {
        var leader = new V5Node(V5) { Operation = (operation, _) => operation == "add_node_back" ? new { nodeName = V5 } : null }.Listen(Network);
        leader.Put("dog", 1, new JsonObject { ["id"] = 1 });
        var bridge = await StartAsync(new ClusterNodeOptions(Here) { IsBrisk = true, Network = Network, Databases = ["data", "system"] });
        var early = await JoinAsync(Other);
        await bridge.CallAsync(new { operation = "add_node", hostname = V5, authorization = Credentials, isLeader = true });
        await bridge.CallAsync(new { operation = "update_node", hostname = V5, shard = 3 });
        var late = await JoinAsync("127.0.0.11");

        ClusterNode[] members = [early, late];
        await Wait.UntilAsync(() => members.All(member => member.Has("dog", 1) && member.Members.Length >= 3), "the members have its rows and know each other");
        Assert.All(members, member => Assert.DoesNotContain(V5, member.Members));

        await bridge.CallAsync(new { operation = "update_node", hostname = V5, isLeader = false });
        await Wait.UntilAsync(() => members.All(member => member.Records.Find(leader.Name) is { IsUsable: true, Shard: 3 }), "the whole record spreads");

        const string former = "127.0.0.6";
        new V5Node(former) { Operation = (_, _) => new { nodeName = former } }.Listen(Network);
        await bridge.CallAsync(new { operation = "add_node", hostname = former, authorization = Credentials, isLeader = true });
        await Wait.UntilAsync(() => bridge.Records.Find(new NodeName(Here))!.Terms is [{ IsBridge: true }], "it is a bridge");
        await bridge.CallAsync(new { operation = "remove_node", hostname = former });
        await Wait.UntilAsync(() => bridge.Records.Find(new NodeName(Here))!.Terms.IsEmpty, "the bridge ends with the removal");

        // Between nodes of this system the flag hides nobody.
        async Task<ClusterNode> JoinAsync(string name)
        {
            var node = await StartAsync(new ClusterNodeOptions(name) { IsBrisk = true, Network = Network });
            await bridge.CallAsync(new { operation = "add_node", hostname = name, authorization = Credentials, isLeader = true });
            await Wait.UntilAsync(() => node.Connected.Contains(Here), "it has joined");
            return node;
        }
    }

    [Fact]
    public async Task A_plan_that_is_older_than_the_database_should_not_close_its_socket()
    {
        var (node, peer) = (await StartAsync(), new V5Node(V5));
        await node.InsertAsync("dog", 1, "first");
        await using var socket = await DialAsync(peer);
        await socket.AskAsync(0);
        await Wait.UntilAsync(() => socket.Cursor > 0 && node.Board.Find(peer.Name)!.Plan.Links.ContainsKey(DatabaseName.Data), "the copy ends");

        var plan = node.Board.Find(peer.Name)!.Plan;
        new ActorSelection(node.Running.Root, $"peers/{V5}").Tell(new PeerProtocol.PlanChanged(plan with { Links = plan.Links.Remove(DatabaseName.Data) }));
        await Wait.UntilAsync(() => !ReferenceEquals(node.Board.Find(peer.Name)!.Plan, plan), "the plan is followed");
        await node.InsertAsync("dog", 2, "second");

        await Wait.UntilAsync(() => peer.Row("dog", 2) is not null, "the socket goes on");
    }

    /// <summary>v5 logs an error for each attribute that its own table of node records lacks.</summary>
    [Fact]
    public async Task Node_records_should_be_announced_with_no_attribute_that_v5_does_not_declare()
    {
        string[] declared = ["name", "subscriptions", "system_info", "url", "routes", "ca", "ca_info", "replicates", "revoked_certificates", "__createdtime__", "__updatedtime__"];
        await StartAsync(new ClusterNodeOptions(Here) { IsBrisk = true, Network = Network }.With(V5));
        await using var socket = await DialAsync(new V5Node(V5) { Database = DatabaseName.System });
        await socket.AskAsync(0, database: DatabaseName.System);
        await Wait.UntilAsync(() => socket.All<ControlFrame.TableFixedStructure>().Any(), "a node record comes");

        Assert.Empty(socket.All<ControlFrame.DbSchema>().SelectMany(schema => schema.Tables).SelectMany(table => table.Attributes)
            .Concat(socket.All<ControlFrame.TableFixedStructure>().SelectMany(table => table.Attributes)).Select(attribute => attribute.Name).Except(declared));
    }

    [Fact]
    public async Task A_stranger_should_be_told_what_is_missing_however_many_tables_its_first_message_lists()
    {
        await StartAsync();
        var stranger = new V5Node("127.0.0.66");
        for (var table = 0; table < 200; table++) stranger.Table($"table{table}");
        await using var socket = new V5Receiving(stranger, new NodeName(Here), await Network.DialAsync(stranger.Name.Value, Here));
        _ = socket.ListenAsync();
        await socket.SendAsync(new ControlFrame.PeerName(stranger.Name, DatabaseName.Data, [.. stranger.Tables.Select(table => table.Announced)], stranger.Capabilities));

        var close = await socket.Ended.WaitAsync(Wait.Deadline);
        Assert.Equal(1008, close.Code);
        Assert.Contains("no hdb_nodes entry", close.Reason, StringComparison.Ordinal);
    }

    private Task<ClusterNode> StartAsync() => StartAsync(new ClusterNodeOptions(Here) { IsBrisk = true, Network = Network, Databases = ["data"] }.With(V5));

    private async Task<V5Receiving> DialAsync(V5Node peer) => new(peer, new NodeName(Here), await Network.DialAsync(V5, Here));

    private static Harper.Core.Positions.ReplicationPositions Positions(ClusterNode node) => node.Databases.Find(DatabaseName.Data)!.Engine.Positions;

    private static string Text(ClusterNode node, int id)
    {
        using var view = node.Databases.Find(DatabaseName.Data)!.OpenView();
        return view.Catalog.Find(new TableName(Counted[0])) is { } table && view.TryRead(table, KeyCodec.FromNumber(id), out var row) ? V5Receiving.JsonOf(row.Record).ToJsonString() : "";
    }

    private static async Task<double?> ConfirmedAsync(ClusterNode node)
    {
        var status = await node.CallAsync(new { operation = "cluster_status" });
        foreach (var connection in status.GetProperty("connections").EnumerateArray())
            foreach (var socket in connection.GetProperty("database_sockets").EnumerateArray())
                if (connection.GetProperty("name").GetString() == V5 && socket.TryGetProperty("lastCommitConfirmed", out var time))
                    return DateTimeOffset.Parse(time.GetString()!, System.Globalization.CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();
        return null;
    }
}
