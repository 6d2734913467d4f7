using System.Security.Cryptography;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Routing;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Routing.RoutedSubscriberSpecs;

namespace Harper.Tests.Life;

/// <summary>Nodes leave with and without draining, over a network in memory.</summary>
public sealed class DrainSpecs
{
    private const int Rows = 60;

    private static readonly object Credentials = new { username = ClusterNode.Administrator, password = ClusterNode.Password };

    [Fact]
    public async Task A_removal_should_wait_for_writes_behind_a_paused_link_and_go_on_after_a_restart()
    {
        await using var cluster = await StartAsync(2, null);
        var (a, b) = (cluster[0], cluster[1]);
        await b.CallAsync(new { operation = "ok_to_stop", wait = Wait.Seconds });
        await a.CallAsync(new { operation = "pause_link", hostname = b.Name });
        await b.CallAsync(Upsert("probe", Rows));
        await RefusesAsync(b, new { operation = "ok_to_stop" }, 409, "its writes to 'data'");

        await RefusesAsync(a, new { operation = "remove_node", hostname = b.Name, wait = 0 }, 409, "is draining");
        await UntilSaysAsync(b, "resume_link");
        await RefusesAsync(b, Upsert("probe", 1), 503, "is draining");
        await a.CallAsync(new { operation = "remove_node", hostname = b.Name, cancel = true });
        await b.CallAsync(Upsert("probe", Rows + 1));
        await Wait.UntilAsync(() => !a.Records.Find(new(b.Name))!.IsLeaving, "the member knows that it stays");

        await RefusesAsync(b, new { operation = "remove_node", hostname = b.Name, wait = 0 }, 409, "is draining");
        await Wait.UntilAsync(() => a.Records.Find(new(b.Name))!.IsLeaving, "the member knows of the drain");
        await cluster.StopAsync(b);
        await RefusesAsync(a, new { operation = "remove_node", hostname = b.Name, wait = 0 }, 409, "was draining");
        await a.CallAsync(new { operation = "resume_link", hostname = b.Name });
        await UntilSaysAsync(await cluster.StartAgainAsync(b), "\"removed\"");
        await Wait.UntilAsync(() => a.Members.Length == 1, "the member has let it go");
        await a.CallAsync(new { operation = "remove_node", hostname = b.Name });
        Assert.Equal(Rows + 1, await CountAsync(a, "probe"));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    [Slow]
    public async Task Nodes_that_leave_together_should_hand_over_records_of_which_they_have_the_only_copy(bool routes)
    {
        await using var cluster = await StartAsync(3, routes ? new { copies = 1 } : null, routes);
        if (!routes) await cluster[0].CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", residency = new { copies = 1 } });
        await cluster[0].CallAsync(Upsert("dog", Rows));
        await Wait.UntilAsync(
            async () => (await cluster[0].CallAsync(new { operation = "residency_status", exact_count = true })).GetProperty("tables")[0]
                .GetProperty("held").GetInt32() < Rows,
            "other nodes hold records");

        var leaving = cluster.Nodes[1..];
        var answers = await Task.WhenAll(leaving.Select(node => node.CallAsync(new { operation = "remove_node", hostname = node.Name })));
        Assert.All(answers, answer => Assert.False(answer.TryGetProperty("warning", out _)));
        foreach (var node in leaving) await cluster.StopAsync(node);
        await Wait.UntilAsync(async () => !(await cluster[0].CallAsync(new { operation = "cluster_status" })).TryGetProperty("alarms", out _), "no alarm");
        Assert.Equal(Rows, await CountAsync(cluster[0], "dog"));
    }

    [Fact]
    [Slow]
    public async Task Nodes_that_were_removed_while_away_should_stop_and_hand_in_once_what_only_they_have()
    {
        await using var cluster = await StartAsync(4, new { copies = 1 });
        var (a, b, c, d) = (cluster[0], cluster[1], cluster[2], cluster[3]);
        await a.CallAsync(Upsert("dog", Rows));
        await Wait.UntilAsync(
            () => Enumerable.Range(0, Rows).All(id =>
                cluster.Nodes.Select(node => RoutedCluster.Stored(node, id)).OfType<Row>().ToList() is [{ IsPassing: false }]),
            "each record is on one node");
        await c.CallAsync(new { operation = "pause_link", hostname = "*" });
        await c.CallAsync(new { operation = "upsert", table = "probe", records = new[] { new { id = 1, visits = new { __op__ = "add", value = 5 } } } });
        foreach (var node in new[] { c, d }) await cluster.StopAsync(node);
        var forced = await a.CallAsync(new { operation = "remove_node", hostname = c.Name, force = true });
        Assert.Contains("the records of data.dog", forced.GetProperty("warning").GetString());
        await a.CallAsync(new { operation = "remove_node", hostname = d.Name, force = true });

        await Wait.UntilAsync(() => b.Members.Length == 2 && RoutedCluster.Routed(a).Layout.Nodes.Length == 2, "the others go on");
        await cluster.UntilProvenAsync();
        c = await cluster.StartAgainAsync(c, options => options with { Network = new() });
        await c.WriteAsync("late", "news", 7);
        (c, d) = (await cluster.StartAgainAsync(c, options => options with { Network = cluster.Network }), await cluster.StartAgainAsync(d));
        foreach (var node in new[] { c, d, c })
        {
            await UntilSaysAsync(node, "\"removed\"");
            await RefusesAsync(node, Upsert("probe", 1), 503, "was removed from its cluster");
            await node.CallAsync(new { operation = "hand_in_writes", hostname = a.Name, authorization = Credentials });
        }

        var counter = new { operation = "sql", sql = "SELECT * FROM data.probe" };
        await Wait.UntilAsync(async () => b.Has("late", "news", 7) && $"{await b.CallAsync(counter)}".Contains("\"visits\":5"), "the writes are relayed");
        Assert.Equal((5, Rows), ((await a.CallAsync(counter))[0].GetProperty("visits").GetInt32(), await CountAsync(b, "dog")));
        await RefusesAsync(c, new { operation = "hand_in_writes", hostname = a.Name, authorization = "Basic eDp5" }, 502, "Unauthorized");
        await RefusesAsync(a, new { operation = "take_writes", origin = b.Name, database = "data" }, 409, "not known as removed");
        await c.CallAsync(new { operation = "add_node", url = a.Url, authorization = Credentials });
        await Wait.UntilAsync(() => c.Has("probe", 1), "the pause has ended with the removal, and the node is copied");
        await RefusesAsync(await cluster.StartAgainAsync(d, options => options with { Network = new() }), Upsert("probe", 1), 503, "was removed");
    }

    [Theory]
    [InlineData(null), InlineData(false), InlineData(true)]
    [Slow]
    public async Task A_hand_in_should_revive_no_deleted_record_and_ask_where_the_log_cannot_tell(bool? revive)
    {
        await using var cluster = await StartAsync(2, null);
        var (a, b) = (cluster[0], cluster[1]);
        await b.CallAsync(Upsert("probe", 3));
        await Wait.UntilAsync(() => a.Has("probe", 2), "both have the records");
        b = await cluster.StartAgainAsync(b, options => options with { Network = new() });
        await PutBlobAsync(b, "probe", 0);
        var content = await PutBlobAsync(b, "probe", 1);
        await b.InsertAsync("probe", 3, "new");
        await a.CallAsync(new { operation = "remove_node", hostname = b.Name, force = true });
        await a.CallAsync(new { operation = "delete", table = "probe", ids = (int[])[0] });
        var data = a.Databases.Find(DatabaseName.Data)!;
        await data.CommitAsync(new CommitRequest.Settle(data.Engine.Positions.Head));
        Assert.Null(RoutedCluster.Stored(a, 0, "probe"));
        await UntilSaysAsync(b = await cluster.StartAgainAsync(b, options => options with { Network = cluster.Network }), "\"removed\"");
        if (revive is not null)
        {
            await data.CommitAsync(new CommitRequest.TrimLog(data.Engine.Positions.Head));
            await RefusesAsync(b, new { operation = "hand_in_writes", hostname = a.Name, authorization = Credentials }, 502, "'revive'");
        }

        var answer = await b.CallAsync(new { operation = "hand_in_writes", hostname = a.Name, authorization = Credentials, revive });

        Assert.Equal((revive == true, true, true), (a.Has("probe", 0), HasBlob(a, content), a.Has("probe", 3)));
        Assert.Equal(revive == true ? 0 : 1, answer.GetProperty("left_out").GetInt32());
    }

    [Fact]
    public async Task Single_copies_that_are_handed_in_should_bring_their_blobs_reach_subscribers_and_obey_deletes()
    {
        await using var cluster = await StartAsync(3, new { copies = 1 });
        var (a, c) = (cluster[0], cluster[2]);
        var own = Enumerable.Range(0, Rows).Where(id => RoutedCluster.Routed(c).Layout.Holds(new(c.Name), KeyCodec.FromNumber(id), null)).ToList();
        var content = await PutBlobAsync(c, "dog", own[0]);
        await c.InsertAsync("dog", own[1], "deleted");
        await c.InsertAsync("probe", 7, "last");
        await Wait.UntilAsync(() => cluster.Nodes.TrueForAll(node => node.Has("probe", 7)), "the others have passed these versions");
        await cluster.StopAsync(c);
        await cluster[1].CallAsync(new { operation = "delete", table = "dog", ids = own[1..2] });
        await a.CallAsync(new { operation = "remove_node", hostname = c.Name, force = true });
        await Wait.UntilAsync(() => RoutedCluster.Routed(a).Layout.Nodes.Length == 2, "the others go on");
        await cluster.UntilProvenAsync();
        await using var reader = await Reader.BeginAsync(cluster[1]);
        await UntilSaysAsync(c = await cluster.StartAgainAsync(c), "\"removed\"");

        var answer = await c.CallAsync(new { operation = "hand_in_writes", hostname = a.Name, authorization = Credentials });

        Assert.True(cluster.Nodes[..2].Exists(node => node.Has("dog", own[0]) && HasBlob(node, content)), $"{answer}");
        Assert.Equal(1, answer.GetProperty("left_out").GetInt32());
        await reader.UntilAsync(() => reader.Of(own[0]) is [.., "put blob"]);
    }

    [Fact]
    public async Task A_subscriber_that_was_away_while_both_replicas_of_a_record_left_should_not_go_on_without_it()
    {
        await using var cluster = await StartAsync(4, new { copies = 2 });
        var early = await Reader.BeginAsync(cluster[0]);
        await early.DisposeAsync();
        await cluster[3].CallAsync(Upsert("dog", Rows));
        foreach (var node in cluster.Nodes[2..])
        {
            await cluster[0].CallAsync(new { operation = "remove_node", hostname = node.Name });
            await cluster.StopAsync(node);
        }

        await using var back = await Reader.BeginAsync(cluster[0], early.Place);
        await back.UntilAsync(1, resets: 1);
        Assert.Single(back.Resets);
        await Wait.UntilAsync(() => Enumerable.Range(0, Rows).All(id => back.Of(id).Length > 0), "the subscriber has all records");
    }

    [Fact]
    public async Task A_node_without_the_table_should_remove_no_holder_while_the_nodes_that_could_tell_are_silent()
    {
        await using var cluster = await StartAsync(2, new { copies = 1 });
        var outsider = await cluster.AddAsync(options => options with { Databases = ["system"] });
        await Wait.UntilAsync(() => outsider.Connected.Length == 2, "it knows both");
        foreach (var holder in cluster.Nodes[..2]) await cluster.StopAsync(holder);
        var removal = new { operation = "remove_node", hostname = "127.0.0.2" };

        await RefusesAsync(outsider, removal, 409, "127.0.0.1 does not say");
        await RefusesAsync(await cluster.StartAgainAsync(outsider), removal, 409, "127.0.0.1 does not say");
    }

    [LongRunFact]
    public async Task No_write_should_fail_and_no_subscriber_begin_anew_while_four_nodes_join_and_four_leave()
    {
        await using var cluster = await StartAsync(3, new { copies = 2 });
        var (failures, written) = (new List<string>(), 0);
        await using var reader = await Reader.BeginAsync(cluster[0]);
        for (var changing = ChangeAsync(); !changing.IsCompletedSuccessfully; await Wait.PassAsync(TimeSpan.FromMilliseconds(30)))
        {
            if (changing.IsFaulted) await changing;
            var node = cluster[Random.Shared.Next(cluster.Nodes.Count)];
            if (node.Members.Length < 2 || !$"{await node.CallAsync(new { operation = "node_state" })}".Contains("serving")) continue;
            var answer = await node.TryCallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = written, name = "a" } } });
            if (answer.Status == 200) written++;
            else if (!$"{answer}".Contains("is draining")) failures.Add($"{node.Name}: {answer}");
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures.Concat(reader.Resets)));
        await reader.UntilAsync(written);
        Assert.Equal(Enumerable.Range(0, written), reader.Events.Select(each => each.Id!.Value).Order());

        async Task ChangeAsync()
        {
            while (cluster.Nodes.Count < 7) await cluster.AddAsync();
            await cluster.UntilProvenAsync();
            foreach (var pair in cluster.Nodes[3..].Chunk(2))
                await Task.WhenAll(pair.Select(node => cluster[0].CallAsync(new { operation = "remove_node", hostname = node.Name })));
        }
    }

    [Fact]
    public async Task The_last_node_of_a_strict_place_should_stay_and_go_on_serving()
    {
        await using var cluster = await StartAsync(2, new { strict = true, nodes = new[] { "127.0.0.2" } });
        await RefusesAsync(cluster[0], new { operation = "remove_node", hostname = cluster[1].Name }, 409, "add one in their place");
        await RefusesAsync(cluster[1], new { operation = "run_alone" }, 409, "was not removed");
        await cluster[1].CallAsync(Upsert("dog", 1));
    }

    private static async Task<RoutedCluster> StartAsync(int nodes, object? residency, bool routes = true)
    {
        var settings = RoutedCluster.Quick with { RouteToHolders = routes };
        var cluster = await RoutedCluster.StartAsync(nodes, residency, settings, options => options with { IsBrisk = true });
        await cluster.UntilStreamingAsync();
        return cluster;
    }

    /// <summary>Puts a record whose blob lies beside it, as those of an original do.</summary>
    /// <returns>The digest of the content.</returns>
    internal static async Task<string> PutBlobAsync(ClusterNode node, string table, int id)
    {
        var (database, content) = (node.Databases.Find(DatabaseName.Data)!, RandomNumberGenerator.GetBytes(300_000));
        var digest = Convert.ToHexStringLower(SHA256.HashData(content));
        byte[] blob = [0x93, 0xDE, 0, 1, 0xA4, .. "type"u8, 0xA9, .. "image/png"u8, 0, 0xA1, (byte)'1'];
        var record = BlobValue.Rename(
            Records.Record(("id", id), ("name", "blob"), ("pic", (byte[])[0xC7, (byte)blob.Length, 0x0B, .. blob])),
            new Dictionary<string, (string, long)> { ["1"] = (digest, content.Length) });
        await database.CommitAsync(new CommitRequest.LooseBlob(new("original"), new BlobPiece("1", 0, true, null, content)) { IsAwaited = true });
        var put = new CommitRequest.Local([new LocalWrite(new(table), KeyCodec.FromNumber(id), WriteMode.Put, record)], null);
        if (database.Engine.Catalog.Find(new TableName(table))!.Routing is { } routing)
            put = put with { Loans = [new(new(table), routing.Layout.Id, database.Engine.Counts.Commits, database.Now)] };
        Assert.IsType<CommitResult.Written>(await database.CommitAsync(put));
        return digest;
    }

    internal static bool HasBlob(ClusterNode node, string digest)
    {
        using var view = node.Databases.Find(DatabaseName.Data)!.OpenView();
        return view.ReadBlob(digest, 0) is not null;
    }

    private static object Upsert(string table, int rows) =>
        new { operation = "upsert", table, records = Enumerable.Range(0, rows).Select(id => new { id, name = $"dog {id}" }) };

    private static async Task<int> CountAsync(ClusterNode node, string table) =>
        (await node.CallAsync(new { operation = "sql", sql = $"SELECT * FROM data.{table}" })).EnumerateArray()
            .Count(record => record.GetProperty("name").ValueEquals($"dog {record.GetProperty("id")}"));

    private static Task UntilSaysAsync(ClusterNode node, string words) => Wait.UntilAsync(
        async () => (await node.CallAsync(new { operation = "node_state" })).GetRawText().Contains(words, StringComparison.Ordinal), $"{node.Name}: {words}");

    private static async Task RefusesAsync(ClusterNode node, object operation, int status, string words)
    {
        var answer = await node.TryCallAsync(operation);
        Assert.True(answer.Status == status && answer.Body.GetProperty("error").GetString()!.Contains(words, StringComparison.Ordinal), $"{answer}");
    }
}
