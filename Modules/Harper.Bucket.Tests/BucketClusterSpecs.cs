using Harper.Core.Buckets;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Tests.Model.Expected;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Buckets.TestBucket;

namespace Harper.Tests.Buckets;

/// <summary>One moment of several nodes (ADR 25).</summary>
public sealed class BucketClusterSpecs : BucketNodes
{
    private const string Dogs = "SELECT id, walks FROM data.dog ORDER BY id";

    [LongRunFact]
    public async Task Transfers_should_be_whole_while_a_node_joins_from_the_bucket_and_another_leaves()
    {
        var (nodes, bank, moments) = (await StartAsync(3), new Bank(), new List<double>());
        await Bank.OpenAsync(nodes);
        await nodes[1].CallAsync(Bucket.Naming);
        await UntilFollowingAsync(nodes);
        await MoveAsync();

        var joiner = Node();
        await ReachAsync(nodes);
        await Bucket.RestoreAsync(joiner, joins: true);
        await MoveAsync();
        await JoinAsync(await joiner.StartAndWaitAsync(), nodes[0]);
        nodes.Add(joiner);
        await UntilFollowingAsync(joiner);
        await UntilPlacedAsync(nodes);
        await Wait.UntilAsync(async () => await bank.AuditAsync(joiner, Now, Now) is [], "the new node has all");
        Assert.Equal(0, joiner.Databases.Find(DatabaseName.Data)!.Engine.Counts.MergedChanges);
        await MoveAsync();
        await nodes[1].CallAsync(new { operation = "remove_node", hostname = nodes[0].Address });
        await nodes[0].StopAsync();
        nodes.RemoveAt(0);
        await MoveAsync();

        var until = await MomentAsync();
        foreach (var table in new[] { "spread", "agreed" })
        {
            await WriteAsync(nodes[0], $"DELETE FROM data.{table} WHERE id > 3");
            await JobAsync(nodes[0], new { operation = "undo_table", table, until });
        }

        var faults = await bank.AuditAsync(nodes[0], until, until);
        await StopAsync(nodes);
        foreach (var moment in moments.Skip(1))
        {
            var restored = Node();
            await Bucket.RestoreAsync(restored, moment);
            faults.AddRange(await bank.AuditAsync(await restored.StartAndWaitAsync(), moment - 50, moment + 50));
            await restored.StopAsync();
        }

        Assert.True(faults.Count == 0 && bank.Acknowledged > 50, $"Of {bank.Acknowledged}: {string.Join('\n', faults)}");

        Task MoveAsync() => Task.WhenAll(nodes.Select(async (node, place) =>
        {
            for (var i = 0; i < 12; i++)
            {
                await bank.MoveAsync(node, new Random(moments.Count * 1000 + place * 100 + i), isAgreed: i % 4 == 0);
                if (place == 0 && i == 6) moments.Add(Now);
            }
        }));
    }

    [Fact]
    [Slow]
    public async Task Both_sides_of_a_pause_should_count_and_no_survivor_should_reach_the_restored_node()
    {
        var nodes = await StartAsync(2);
        var (a, b) = (nodes[0], nodes[1]);
        await CreateAsync(a, "dog");
        await WriteAsync(a, "INSERT INTO data.dog (id, walks) VALUES (1, 0), (2, 0)");
        await UntilAsync(b, Dogs, "1:0 2:0");
        await a.CallAsync(Bucket.Naming);
        await UntilFollowingAsync(nodes);
        await Wait.UntilAsync(() => HeadOf(b).Known.Contains(HeadOf(a).Chain), "the chains know each other");
        await a.CallAsync(new { operation = "pause_link", hostname = b.Address });

        // With so many additions a row no longer lists them all.
        var walk = new { operation = "update", table = "dog", records = new[] { new { id = 1, walks = new { __op__ = "add", value = 1 } } } };
        await b.CallAsync(walk);
        await Parallel.ForAsync(0, Counter.MaxAdds + 9, async (_, _) => await a.CallAsync(walk));
        await WriteAsync(b, "DELETE FROM data.dog WHERE id = 2");
        var counted = await MomentAsync();
        await CreateAsync(b, "cat");
        await WriteAsync(b, "INSERT INTO data.cat (id) VALUES (5)");
        var until = await MomentAsync();
        await a.CallAsync(new { operation = "resume_link", hostname = b.Address });
        await WriteAsync(b, "INSERT INTO data.dog (id, walks) VALUES (3, 0)");
        await StopAsync(a);
        await UntilFollowingAsync(b);
        Assert.Equal("1:1034", await RestoredAsync(counted, Dogs));

        var restored = NodeAt(a.Address, ("REPLICATION_ROUTES", $"[\"ws://{b.Address}:9933\"]"));
        await Bucket.RestoreAsync(restored, until);
        await restored.StartAgainAsync();
        await Wait.UntilAsync(async () => $"{await b.CallAsync(new { operation = "cluster_status" })}".Contains("was removed"), "the survivor is refused");
        await JoinAsync(b, restored);
        await UntilAsync(b, Dogs, "1:1034");
        Assert.Equal(("1:1034", "5"), (await SqlAsync(restored, Dogs), await SqlAsync(restored, "SELECT id FROM data.cat")));

        await restored.CallAsync(Bucket.Naming);
        await UntilFollowingAsync(restored, b);
        await RefusesAsync("--cluster", Bucket.RestoreAsync(Node()));
    }

    [Theory]
    [InlineData("true")]
    [SlowData("false")]
    [Sampled]
    [Slow]
    public async Task A_record_that_moved_between_two_bases_should_be_restored_and_a_lacking_share_refused(string routes)
    {
        var nodes = await StartAsync(2, ("REPLICATION_ROUTETOHOLDERS", routes));
        var (a, b) = (nodes[0], nodes[1]);
        await CreateAsync(a, "dog", new { nodes = new[] { a.Address } });
        await WriteAsync(a, "INSERT INTO data.dog (id, walks) VALUES (1, 4), (2, 5)");
        await UntilAsync(b, Dogs, "1:4 2:5");
        if (routes == "true") await UntilPlacedAsync(nodes);
        await UntilHoldsAsync(b, 0);
        await a.CallAsync(Bucket.Naming);
        await UntilFollowingAsync(nodes);
        await a.CallAsync(new { operation = "set_residency", table = "dog", residency = new { nodes = new[] { b.Address } } });
        await UntilHoldsAsync(a, 0);
        var moved = Now;
        await a.Databases.Find(DatabaseName.Data)!.CommitAsync(new CommitRequest.KeepJournal(null));
        await Wait.UntilAsync(async () => (await StatusAsync(a)).TryGetProperty("since", out var since) && since.GetDouble() > moved, "a new base");
        var (until, chain) = (await MomentAsync(), $"{(await StatusAsync(b)).Member("chain")}");
        await StopAsync(nodes);

        Assert.Equal("1:4 2:5", await RestoredAsync(until, Dogs));
        Directory.Delete(Path.Combine(Objects, chain), recursive: true);
        await RefusesAsync(chain, Bucket.RestoreAsync(Node(), until));
        Assert.Contains("lay only on", await Bucket.RestoreAsync(Node(), until, wish => wish with { AcceptsLoss = true }), StringComparison.Ordinal);
    }

    [Fact]
    [Slow]
    [RaisesAlarm("is strict, so this node writes nothing of")]
    public async Task A_strict_table_should_go_only_to_a_bucket_of_its_place_and_only_to_a_node_there()
    {
        var inside = await Node(("REPLICATION_SHARD", "1")).StartAndWaitAsync();
        await CreateAsync(inside, "dog", new { strict = true, shard = 1 });
        await WriteAsync(inside, "INSERT INTO data.dog (id, walks) VALUES (1, 4)");
        await inside.CallAsync(Bucket.Naming);
        await Wait.UntilAsync(async () => $"{(await StatusAsync(inside)).Member("alarms")}".Contains("storage.bucket.inPlace"), "an alarm");
        await StopAsync(inside);
        await RefusesAsync("storage.bucket.inPlace", Bucket.RestoreAsync(Node(), wish: wish => wish with { Shard = 1 }));

        inside.Start("--STORAGE_BUCKET_INPLACE", "true");
        await inside.WaitUntilAnsweringAsync();
        await Wait.UntilAsync(async () => $"{(await StatusAsync(inside)).Member("alarms")}".Contains("is strict"), "the former bucket is still refused");
        await inside.CallAsync(Bucket.Naming);
        await UntilFollowingAsync(inside);
        await StopAsync(inside);
        await RefusesAsync("strict table", Bucket.RestoreAsync(Node()));
        var restored = Node(("REPLICATION_SHARD", "1"));
        await Bucket.RestoreAsync(restored, wish: wish => wish with { Shard = 1 });
        await UntilAsync(await restored.StartAndWaitAsync(), Dogs, "1:4");
    }

    [LongRunFact]
    public async Task The_buckets_of_two_places_should_come_back_together_or_one_after_the_other()
    {
        var other = new TestBucket("file://" + Directory.CreateDirectory(Folder.Below("other")).FullName);
        var (eu, us) = (await In(1).StartAndWaitAsync(), await In(2).StartAndWaitAsync());
        await JoinAsync(us, eu);
        await CreateAsync(eu, "dog", new { strict = true, by = "region", places = new[] { new { value = "eu", shard = 1 }, new { value = "us", shard = 2 } } });
        await UntilPlacedAsync(eu, us);
        await WriteAsync(eu, "INSERT INTO data.dog (id, walks, region) VALUES (1, 4, 'eu')");
        await WriteAsync(us, "INSERT INTO data.dog (id, walks, region) VALUES (2, 5, 'us')");
        await Task.WhenAll(eu.CallAsync(Bucket.Naming), us.CallAsync(other.Naming));
        await UntilFollowingAsync(eu, us);
        await WriteAsync(eu, "INSERT INTO data.dog (id, walks, region) VALUES (3, 6, 'us')");
        var (until, cluster) = (await MomentAsync(), HeadOf(us).Chain);
        await StopAsync(eu, us);

        await RefusesAsync($"lay only on {us.Address}", Bucket.RestoreAsync(Node(), until, wish => wish with { Shard = 1, CrossesBorders = true }));
        foreach (var isTogether in new[] { true, false })
        {
            var (first, next, both) = (In(1), In(2), new TestBucket(Bucket.Url) { Others = [other.Url] });
            await both.RestoreAsync(first, until, wish => wish with { Shard = 1, CrossesBorders = isTogether });
            await UntilAsync(await first.StartAndWaitAsync(), Dogs, isTogether ? "1:4 2:5 3:6" : "1:4");
            await JoinAsync(await next.StartAndWaitAsync(), first);
            await UntilPlacedAsync(first, next);
            if (!isTogether)
            {
                await next.CallAsync(other.Naming);
                await JobAsync(next, new { operation = "undo_table", table = "dog", until, cluster, delete_newer = true });
            }

            await UntilAsync(first, Dogs, "1:4 2:5 3:6");
            await Task.WhenAll(UntilHoldsAsync(first, 1), UntilHoldsAsync(next, 2));
            await Task.WhenAll(first.StopAsync(), next.StopAsync());
        }

        LocalNode In(int shard) => Node(("REPLICATION_SHARD", $"{shard}"), ("STORAGE_BUCKET_INPLACE", "true"));
    }

    [Fact]
    public async Task An_undo_should_read_the_chain_of_a_member_that_no_segment_names_yet()
    {
        // With so long an interval, no round tells the nodes of each other.
        (string, string)[] keys = [("STORAGE_BUCKET_INTERVAL", "60000"), ("REPLICATION_DATABASES", "[\"data\"]")];
        var (a, b) = (await Node(keys).StartAndWaitAsync(), await Node(keys).StartAndWaitAsync());
        await CreateAsync(a, "dog", database: "local");
        await Task.WhenAll(a.CallAsync(Bucket.Naming), b.CallAsync(Bucket.Naming));
        await UntilFollowingAsync(a, b);
        var undo = new { operation = "undo_table", database = "local", table = "dog", until = await MomentAsync() };
        await ReachAsync(a, b);
        await JoinAsync(b, a);

        await RefusesAsOwnAsync(b, undo);
    }

    [LongRunFact]
    public async Task A_cluster_should_be_restored_after_one_of_its_nodes_has_lost_a_segment()
    {
        var nodes = await StartAsync(2, ("STORAGE_BUCKET_RETENTION", "4s"));
        await CreateAsync(nodes[0], "dog", new { nodes = new[] { nodes[1].Address } });
        await UntilPlacedAsync(nodes);
        await WriteAsync(nodes[0], "INSERT INTO data.dog (id, walks) VALUES (1, 4)");
        await nodes[0].CallAsync(Bucket.Naming);
        await UntilFollowingAsync(nodes);
        var chain = HeadOf(nodes[1]).Chain;
        await Wait.UntilAsync(
            () =>
            {
                File.Delete(Path.Combine(Objects, ObjectNames.Segment(chain, HeadOf(nodes[1]).Number - 1)));
                return HeadOf(nodes[1]).Chain != chain;
            },
            "a new chain");
        await WriteAsync(nodes[0], "INSERT INTO data.dog (id, walks) VALUES (2, 5)");
        await UntilFollowingAsync(nodes);
        await StopAsync(nodes);

        Assert.Equal("1:4 2:5", await RestoredAsync(null, Dogs));
    }

    [Fact]
    [Slow]
    public async Task An_undo_should_wait_for_a_member_that_is_briefly_out_of_reach()
    {
        var nodes = await StartAsync(2);
        var (a, b) = (nodes[0], nodes[1]);
        await CreateAsync(b, "dog");
        await WriteAsync(b, "INSERT INTO data.dog (id, walks) VALUES (1, 4)");
        await UntilAsync(a, Dogs, "1:4");
        await a.CallAsync(Bucket.Naming);
        await UntilFollowingAsync(nodes);
        await Wait.UntilAsync(() => HeadOf(b).Peers.GetValueOrDefault(a.Address) is { Chain: not null, IsAway: false }, "a segment names the member");
        await a.Running.Bucket.StopAsync();
        var until = await MomentAsync();
        await WriteAsync(b, "DELETE FROM data.dog");
        await ReachAsync(b);
        await a.StopAsync();

        var undo = JobAsync(b, new { operation = "undo_table", table = "dog", until });
        await Wait.PassAsync(TimeSpan.FromSeconds(1), undo);
        await Task.WhenAll(undo, a.StartAgainAsync());
        Assert.Equal("1:4", await SqlAsync(b, Dogs));
    }

    [Fact]
    [Slow]
    [RaisesAlarm("so it is written only after set_bucket")]
    public async Task What_a_node_does_not_share_should_be_undone_from_no_other_and_a_restricted_peer_should_get_no_passphrase()
    {
        var nodes = await StartAsync(2, ("REPLICATION_DATABASES", "[\"data\"]"));
        var (a, b, restricted) = (nodes[0], nodes[1], await Node().StartAndWaitAsync());
        object[] flow = [new { database = "system" }, new { database = "data", excludeTables = (string[])["secrets"] }];
        var authorization = new { username = "admin", password = "Abc1234!" };
        await restricted.CallAsync(new { operation = "add_node", url = $"ws://{a.Address}:9933", authorization, receivesFrom = flow, sendsTo = flow });
        foreach (var node in nodes) await CreateAsync(node, "dog", database: "local");
        Assert.Contains(restricted.Address, $"{(await a.CallAsync(Bucket.Naming)).Member("incomplete")}", StringComparison.Ordinal);
        await UntilFollowingAsync(nodes);

        var undo = new { operation = "undo_table", database = "local", table = "dog", until = await MomentAsync() };
        await RefusesAsOwnAsync(b, undo);
        Assert.Contains("does not replicate", $"{(await StatusAsync(b)).Member("alarms")}", StringComparison.Ordinal);
        Assert.Equal("none", $"{(await StatusAsync(restricted)).Member("state")}");
        await b.CallAsync(new TestBucket(Bucket.Url, "another key", "and its secret").Naming);
        Assert.True((await StatusAsync(a)).Member("has_users").GetBoolean());
    }

    [LongRunFact]
    [StartsProcesses]
    public async Task What_an_original_wrote_should_be_restored()
    {
        var prefix = Loopback.TakePrefixForOriginals();
        await using var original = new OriginalNode($"{prefix}.2");
        await original.StartAgainAsync();
        var (a, b) = (await NodeAt($"{prefix}.3").StartAndWaitAsync(), await NodeAt($"{prefix}.4").StartAndWaitAsync());
        await CreateAsync(original, "dog");
        await WriteAsync(original, "INSERT INTO data.dog (id, walks) VALUES (1, 0), (2, 0)");
        await JoinAsync(b, a);
        await a.CallAsync(Bucket.Naming);
        await JoinAsync(a, original);
        foreach (var node in new[] { a, b }) await UntilAsync(node, Dogs, "1:0 2:0");
        await UntilFollowingAsync(a, b);
        await original.CallAsync(new { operation = "update", table = "dog", records = new[] { new { id = 1, walks = 5 } } });
        await original.CallAsync(new { operation = "delete", table = "dog", ids = (int[])[2] });
        foreach (var node in new[] { a, b }) await UntilAsync(node, Dogs, "1:5");
        await StopAsync(a, b);
        Assert.Equal("1:5", await RestoredAsync(null, Dogs));
    }

    private static async Task RefusesAsOwnAsync(TestNode node, object undo)
    {
        var said = $"{(await JobAsync(node, undo, "ERROR")).Member("message")}";
        Assert.True(said.Contains("this node's own", StringComparison.Ordinal), $"{said}\n{node.Output}");
    }

    private static Task UntilHoldsAsync(TestNode node, int count) => Wait.UntilAsync(
        async () => $"{(await node.CallAsync(new { operation = "residency_status", exact_count = true })).Member("tables")[0].Member("held")}" == $"{count}",
        $"{node.Address} holds {count} records");

    private async Task<List<LocalNode>> StartAsync(int count, params (string, string)[] keys)
    {
        List<LocalNode> nodes = [.. await Task.WhenAll(Enumerable.Range(0, count).Select(_ => Node(keys).StartAndWaitAsync()))];
        foreach (var node in nodes.Skip(1)) await JoinAsync(node, nodes[0]);
        return nodes;
    }
}
