using System.Text;
using System.Text.Json;
using Harper.Core.Callers;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Routing.RoutedCluster;

namespace Harper.Tests.Routing;

/// <summary>Writes to a routed table through nodes that do not hold its records.</summary>
public sealed class RoutedWriteSpecs(RoutedWriteSpecs.Three three) : IClassFixture<RoutedWriteSpecs.Three>
{
    private static readonly object OnTheFirstTwo = new { nodes = new[] { "127.0.0.1", "127.0.0.2" } };

    [Fact]
    public async Task Any_node_should_judge_writes_as_a_holder_does_and_only_holders_should_hear_of_them()
    {
        var cluster = three.Cluster;
        await cluster.CreateAsync("dog", new { replicateTo = 1 });
        var ids = Enumerable.Range(0, 40).ToArray();
        await cluster[0].CallAsync(new { operation = "insert", table = "dog", records = ids.Select(id => new { id, age = 1 }), replicatedConfirmation = 2 });
        Assert.All(ids, id => Assert.All(HoldersOf(cluster, id), holder => Assert.NotNull(Stored(holder, id))));
        foreach (var node in cluster.Nodes.Skip(1))
        {
            var logged = node.Databases.Find(DatabaseName.Data)!.Engine.ReadLog(0, int.MaxValue).Transactions.SelectMany(entry => entry.Changes);
            var count = logged.Count(each => each.Change.Table.Value == "dog");
            if (count == 0) throw new MissedDeadlineException("The stream was so late that the keeper has handed the rows over.");
            Assert.Equal(ids.Count(id => HoldersOf(cluster, id).Contains(node)), count);
        }

        var again = await cluster[1].CallAsync(new { operation = "insert", table = "dog", records = ids.Append(40).Select(id => new { id, age = 9 }) });
        Assert.Equal([40], Ids(again, "inserted_hashes"));
        var records = ids.Append(41).Select(id => new { id, name = "Rex" });
        var updated = await cluster[2].CallAsync(new { operation = "update", table = "dog", records, replicatedConfirmation = 2 });
        Assert.Equal([41], Ids(updated, "skipped_hashes"));
        Assert.False(updated.TryGetProperty("unchecked_hashes", out _));
        Assert.Equal([0, 1], Ids(await cluster[1].CallAsync(new { operation = "delete", table = "dog", ids = new[] { 0, 1, 41 } }), "deleted_hashes"));

        await Wait.UntilAsync(
            () => ids.All(id => cluster.Nodes.TrueForAll(node => HoldersOf(cluster, id).Contains(node)
                ? Text(Stored(node, id)) == (id < 2 ? null : $"age=1 id={id} name=Rex")
                : Stored(node, id) is null)),
            "each record lies on its holders and nowhere else");
    }

    [Fact]
    public async Task Without_a_holder_only_writes_that_need_no_record_should_be_taken_and_reach_it_later()
    {
        await using var cluster = await StartAsync(3, OnTheFirstTwo);
        var (first, second, writer) = (cluster[0], cluster[1], cluster[2]);
        var records = new[] { new { id = 1, age = 1 }, new { id = 2, age = 1 } };
        await first.CallAsync(new { operation = "insert", table = "dog", records, replicatedConfirmation = 1 });
        await cluster.StopAsync(second);

        // The node that holds nothing of the write confirms its version, which is no copy.
        var confirmed = new { operation = "upsert", table = "dog", records, replicatedConfirmation = 1, replicatedConfirmationTimeout = 900 };
        Assert.Equal(504, (await first.TryCallAsync(confirmed)).Status);
        await cluster.StopAsync(first);

        var insert = new { operation = "insert", table = "dog", records = new[] { new { id = 1, age = 2 } } };
        var (status, refusal) = await writer.TryCallAsync(insert);
        Assert.Equal(502, status);
        Assert.Contains("'upsert'", refusal.GetProperty("error").GetString(), StringComparison.Ordinal);
        Assert.Equal(WriteOutcomeKind.Untouched, RepeatRules.OutcomeOf(status, (await writer.AnswerAsync(insert)).Case));
        var patched = await writer.CallAsync(new { operation = "upsert", table = "dog", records = new[] { new { id = 1, name = "Rex" } } });
        Assert.Equal([1], Ids(patched, "unchecked_hashes"));
        Assert.Equal([2], Ids(await writer.CallAsync(new { operation = "delete", table = "dog", ids = new[] { 2 } }), "unchecked_hashes"));

        writer = await cluster.StartAgainAsync(writer);
        (first, second) = (await cluster.StartAgainAsync(first), await cluster.StartAgainAsync(second));
        await Wait.UntilAsync(
            () => new[] { first, second }.All(node => Text(Stored(node, 1)) == "age=1 id=1 name=Rex" && Text(Stored(node, 2)) is null)
                && Stored(writer, 1) is null && Stored(writer, 2) is null,
            "the holders have both writes, and the writer has nothing");
    }

    [Fact]
    public async Task A_counted_key_should_pass_over_those_that_only_other_nodes_hold()
    {
        var (cluster, table) = (three.Cluster, "counted");
        await cluster.CreateAsync(table, OnTheFirstTwo);
        var first = Keys(await cluster[2].CallAsync(new { operation = "insert", table, records = new[] { new { age = 1 } } })).Single();
        var taken = Enumerable.Range(1, 50).Select(step => new { id = first + step, age = 2 });
        await cluster[0].CallAsync(new { operation = "insert", table, records = taken, replicatedConfirmation = 1 });
        var next = await cluster[2].CallAsync(new { operation = "insert", table, records = new[] { new { age = 3 }, new { age = 3 } } });
        Assert.Equal([first + 51, first + 52], Keys(next));
    }

    [Fact]
    public async Task An_upsert_elsewhere_should_be_refused_only_if_it_would_create_a_record_that_may_not_be()
    {
        var (cluster, table) = (three.Cluster, "typed");
        object[] attributes = [new { name = "id", type = "ID" }, new { name = "name", type = "String", nullable = false }, new { name = "age", type = "Int" }];
        await cluster[0].CallAsync(new { operation = "create_table", table, primary_key = "id", attributes, residency = OnTheFirstTwo });
        await cluster.UntilProvenAsync(table);
        using (var session = cluster[0].Data.Open(OperationNode.Admin))
        {
            var access = session.Table(DatabaseName.Data, new TableName(table), Grants.All);
            foreach (var key in (string[])["rex", "null"]) session.Write(access, WriteMode.Put, KeyCodec.FromText(key), """{"name":"Rex"}"""u8.ToArray());
            await session.CommitAsync(new ConfirmationWish(1, null), TestContext.Current.CancellationToken);
        }

        object[] records = [new { id = "rex", age = 1 }, new { id = "new", age = 1 }, new { id = "null", name = "A" }, new { id = "undefined", name = "A" }];
        var answers = await Task.WhenAll(records.Select(one => cluster[2].TryCallAsync(new { operation = "upsert", table, records = new[] { one } })));
        Assert.Equal([200, 400, 200, 400], answers.Select(answer => answer.Status));

        // The short way of the other tables must not end with the first routed one.
        await cluster[2].CallAsync(new { operation = "create_table", table = "cat", primary_key = "id" });
        Assert.NotNull(cluster[2].Data.Bind(DatabaseName.Data, new TableName("cat")));
        Assert.Null(cluster[2].Data.Bind(DatabaseName.Data, new TableName(table)));
    }

    [Fact]
    public async Task Of_inserts_of_one_key_through_one_node_exactly_one_should_be_taken_while_passing_rows_go()
    {
        var (cluster, table) = (three.Cluster, "raced");
        await cluster.CreateAsync(table, OnTheFirstTwo);
        var ids = Enumerable.Range(0, LongRun.Scale(60, 20_000)).ToList();
        var inserted = await Task.WhenAll(Enumerable.Range(0, 4).Select(writer => Task.Run(async () =>
        {
            var taken = new List<int>();
            foreach (var id in ids)
            {
                var answer = await cluster[2].CallAsync(new { operation = "insert", table, records = new[] { new { id, writer } } });
                taken.AddRange(Ids(answer, "inserted_hashes"));
                if (writer == 0) await Routed(cluster[2], table).Deliveries.TendAsync();
            }

            return taken;
        })));
        Assert.Equal(ids, inserted.SelectMany(taken => taken).Order());
    }

    [Fact]
    public async Task A_wish_of_a_single_write_should_bring_its_record_to_the_named_nodes()
    {
        var (cluster, table) = (three.Cluster, "wished");
        await cluster.CreateAsync(table, OnTheFirstTwo);
        var records = new[] { new { id = 1, age = 1 } };
        await cluster[2].CallAsync(new { operation = "insert", table, records, replicateTo = new[] { cluster[1].Name }, replicatedConfirmation = 1 });
        await Wait.UntilAsync(
            () => cluster.Nodes.TrueForAll(node => Routed(node, table) is { IsProven: true, Layout.IsScattered: true })
                && Stored(cluster[0], 1, table) is null && Stored(cluster[1], 1, table) is not null && Stored(cluster[2], 1, table) is { IsPassing: false },
            "it lies as wished");
        await cluster[0].CallAsync(new { operation = "update", table, records = new[] { new { id = 1, age = 2 } }, replicatedConfirmation = 2 });
        Assert.All(cluster.Nodes.Skip(1), node => Assert.Equal("age=2 id=1", Text(Stored(node, 1, table))));
    }

    /// <summary>The node still has the passing row of its own write, and has not heard of the change after it.</summary>
    [Fact]
    public async Task A_record_that_moves_to_a_node_with_an_older_form_of_it_should_be_read_there_with_all_its_changes()
    {
        var (table, north, south) = ("returning", three.Cluster[0], three.Cluster[1]);
        object[] places = [new { value = "north", nodes = new[] { north.Name } }, new { value = "south", nodes = new[] { south.Name } }];
        await three.Cluster.CreateAsync(table, new { by = "region", places });
        for (var id = 0; id < 6; id++)
        {
            await south.CallAsync(new { operation = "insert", table, records = new[] { new { id, region = "north", age = 1 } }, replicatedConfirmation = 1 });
            await north.CallAsync(new { operation = "update", table, records = new[] { new { id, age = 2 } } });
            await north.CallAsync(new { operation = "update", table, records = new[] { new { id, region = "south" } }, replicatedConfirmation = 1 });
            var found = await south.CallAsync(id % 2 == 0
                ? new { operation = "search_by_id", table, ids = new[] { id }, get_attributes = (string[])["age"] }
                : new { operation = "sql", sql = $"SELECT age FROM data.{table} ORDER BY id DESC LIMIT 1" });
            Assert.Equal("""[{"age":2}]""", found.GetRawText());
        }
    }

    [Fact]
    [Slow]
    public async Task A_node_that_has_lost_its_disk_should_get_its_share_back_and_count_no_key_again()
    {
        await using var cluster = await StartAsync(3, new { replicateTo = 1 });
        var insert = new { operation = "insert", table = "dog", records = Enumerable.Repeat(new { age = 1 }, 30), replicatedConfirmation = 2 };
        var before = Keys(await cluster[2].CallAsync(insert)).ToList();
        var lost = cluster[2];
        await cluster.StopAsync(lost);
        var again = await cluster.AddAsync(options => options with { Name = lost.Name, Shard = 1 });
        await cluster.UntilProvenAsync();
        Assert.True(Keys(await again.CallAsync(insert)).Min() > before.Max());
        await Wait.UntilAsync(() => cluster.Nodes.Sum(Listed) == 2 * 60, "each record has two copies");
    }

    [Fact]
    public async Task A_write_that_its_holders_set_aside_for_its_time_should_stay_with_its_node_until_they_apply_it()
    {
        await using var cluster = await StartAsync(3, OnTheFirstTwo);
        await cluster.UntilStreamingAsync();
        cluster[2].MoveClock(100_000);
        var insert = new { operation = "insert", table = "dog", records = new[] { new { id = 1 } }, replicatedConfirmation = 2 };
        await cluster[2].CallAsync(insert);
        await Routed(cluster[2]).Deliveries.TendAsync();
        Assert.Null(Stored(cluster[0], 1));
        Assert.Equal([1], Ids(await cluster[2].CallAsync(insert), "skipped_hashes"));

        foreach (var holder in cluster.Nodes.Take(2)) holder.MoveClock(100_000);
        await cluster[0].InsertAsync("dog", 2, "Rex");
        await Wait.UntilAsync(() => Stored(cluster[2], 1) is null, "the passing row has gone");
        Assert.All(cluster.Nodes.Take(2), holder => Assert.NotNull(Stored(holder, 1)));
    }

    private static long Listed(ClusterNode node) => node.Databases.Find(DatabaseName.Data)!.Engine.Counts.Rows[new TableName("dog")];

    private static List<ClusterNode> HoldersOf(RoutedCluster cluster, int id) =>
        cluster.Nodes.FindAll(node => Routed(node).Layout.Holds(new NodeName(node.Name), KeyCodec.FromNumber(id), null));

    private static IEnumerable<int> Ids(JsonElement answer, string name) => answer.GetProperty(name).EnumerateArray().Select(id => id.GetInt32());

    private static IEnumerable<long> Keys(JsonElement answer) => answer.GetProperty("inserted_hashes").EnumerateArray().Select(id => id.GetInt64());

    private static string? Text(Row? row) => row is { Exists: true }
        ? string.Join(' ', Records.Text(row.Value).Split(' ').Where(part => !part.StartsWith("__", StringComparison.Ordinal)))
        : null;

    /// <summary>The nodes of the specs that stop none of them.</summary>
    public sealed class Three : IAsyncLifetime
    {
        internal RoutedCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() => await (Cluster = await StartAsync(3, residency: null)).UntilStreamingAsync();

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
