using System.Collections.Immutable;
using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Actors.Routing.Keeping;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Routing.RoutedCluster;

namespace Harper.Tests.Routing;

/// <summary>Rows of a routed table come to lie on their holders and nowhere else, also where no stream brings them.</summary>
[Slow]
public sealed class KeepingSpecs
{
    private static readonly object OnTheFirstTwo = new { nodes = new[] { "127.0.0.1", "127.0.0.2" } };

    [Fact]
    public async Task A_filled_table_should_lose_its_partial_rows_and_a_new_node_should_get_its_share_and_nothing_else_should_move()
    {
        await using var cluster = await StartAsync(3, null);
        var ids = Enumerable.Range(0, 300).ToArray();
        await cluster[0].CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        await WriteAsync(cluster[0], "insert", [.. ids.Select(id => new { id, name = $"dog {id}" })], confirmations: 2);
        await cluster[0].CallAsync(new { operation = "set_residency", table = "dog", replicateTo = 1 });
        await Wait.UntilAsync(() => cluster.Nodes.TrueForAll(node => node.Spread.All.Any()), "all know the rule");
        await cluster.UntilProvenAsync();
        Assert.All(ids, id => Assert.Equal(HoldersOf(cluster, id), Having(cluster, id)));
        await cluster[0].CallAsync(new { operation = "delete", table = "dog", ids = ids[..30], replicatedConfirmation = 2 });
        await Wait.UntilAsync(() => ids.All(id => HoldersOf(cluster, id).SequenceEqual(Having(cluster, id))), "the tombstones are in place");

        var before = cluster.Nodes.ConvertAll(node => Routed(node).Table.Status.Fetched);
        var added = await cluster.AddAsync();
        await cluster.UntilProvenAsync();

        Assert.All(ids, id => Assert.Equal(HoldersOf(cluster, id), Having(cluster, id)));
        Assert.All(ids, id => Assert.All(Having(cluster, id), node => Assert.Equal(id < 30 ? "" : $"id={id} name=dog {id}", Text(node, id))));
        Assert.InRange(ids.Count(id => Stored(added, id) is not null), 100, 200);
        Assert.Equal(before, cluster.Nodes.Take(3).Select(node => Routed(node).Table.Status.Fetched));
    }

    [Fact]
    public async Task A_holder_that_was_away_should_get_from_the_other_what_a_node_wrote_that_is_gone_and_the_tombstone_should_wait_for_all()
    {
        await using var cluster = await StartAsync(3, OnTheFirstTwo, options: given => given with { FailOver = false, IsBrisk = true });
        var (first, second, writer) = (cluster[0], cluster[1], cluster[2]);
        await WriteAsync(writer, "insert", [new { id = 1 }, new { id = 2 }], confirmations: 2);
        await cluster.StopAsync(second);
        await writer.CallAsync(new { operation = "delete", table = "dog", ids = new[] { 1 }, replicatedConfirmation = 1 });
        await WriteAsync(writer, "upsert", [new { id = 2, name = "Rex" }, new { id = 3, name = "Bo" }], confirmations: 1);
        await cluster.StopAsync(writer);
        first = await cluster.StartAgainAsync(first);
        second = await cluster.StartAgainAsync(second);

        await Wait.UntilAsync(() => (Text(second, 1), Text(second, 2), Text(second, 3)) == ("", "id=2 name=Rex", "id=3 name=Bo"), "the holder has all");
        await Wait.UntilAsync(() => !Routed(first).IsBehind && !Routed(second).IsBehind, "both know that they lack nothing");
        Assert.Equal(0, Routed(first).Table.Status.Checked);

        cluster.Nodes.ForEach(node => node.MoveClock((long)(2 * RoutedKeeper.SettleMarginMs)));
        Assert.NotNull(await SettledAsync(first, 1));
        (await cluster.StartAgainAsync(writer)).MoveClock((long)(2 * RoutedKeeper.SettleMarginMs));
        await Wait.UntilAsync(async () => await SettledAsync(first, 1) is null, "the tombstone goes");
    }

    [Fact]
    public async Task A_restored_holder_should_not_bring_back_a_record_whose_tombstone_has_gone()
    {
        await using var cluster = await StartAsync(2, OnTheFirstTwo, options: given => given with { IsBrisk = true });
        var (first, second) = (cluster[0], cluster[1]);
        await WriteAsync(first, "insert", [new { id = 1 }, new { id = 2 }], confirmations: 1);
        var backup = Stored(second, 1)!;
        await first.CallAsync(new { operation = "delete", table = "dog", ids = new[] { 1 }, replicatedConfirmation = 1 });
        cluster.Nodes.ForEach(node => node.MoveClock((long)(2 * RoutedKeeper.SettleMarginMs)));
        await Wait.UntilAsync(async () => await SettledAsync(first, 1) is null && await SettledAsync(second, 1) is null, "the tombstones go");

        var (table, layout) = (Routed(second).Table, Routed(second).Layout);
        var unsent = backup with { Base = backup.Base with { Version = table.Database.LogEnd + 1 } };
        await table.Database.CommitAsync(new CommitRequest.TakeRows(table.Name, layout, [(KeyCodec.FromNumber(1), backup), (KeyCodec.FromNumber(3), unsent)]));
        await table.Database.CommitAsync(new CommitRequest.Positions([new PositionUpdate.Restored()]));
        (await cluster.StartAgainAsync(second)).MoveClock((long)(2 * RoutedKeeper.SettleMarginMs));
        await cluster.UntilProvenAsync();

        Assert.Empty(Having(cluster, 1));
        Assert.All([2, 3], id => Assert.Equal(cluster.Nodes, Having(cluster, id)));
        Assert.DoesNotContain("doubted_ids", $"{await cluster[1].CallAsync(new { operation = "residency_status" })}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_record_should_follow_its_deciding_value_and_two_puts_in_two_places_should_become_one_record()
    {
        string[] names = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];
        var places = names.Select((name, i) => new { value = i, nodes = new[] { name } });
        await using var cluster = await StartAsync(3, new { by = "home", copies = 1, places }, options: given => given with { IsBrisk = true });
        await WriteAsync(cluster[0], "insert", [new { id = 1, home = 1, name = "Rex" }], confirmations: 1);
        await WriteAsync(cluster[0], "update", [new { id = 1, home = 2 }]);
        await UntilOnlyAsync(cluster, 1, 2, "home=2 id=1 name=Rex");

        var (first, second) = (cluster[0], cluster[1]);
        await WriteAsync(second, "insert", [new { id = 2, home = 1, name = "old" }, new { id = 3, home = 1 }]);
        await cluster.StopAsync(second);
        await WriteAsync(first, "insert", [new { id = 2, home = 2, name = "new" }], confirmations: 1);
        await first.CallAsync(new { operation = "delete", table = "dog", ids = new[] { 3 } });
        second = await cluster.StartAgainAsync(second);

        await UntilOnlyAsync(cluster, 2, 2, "home=2 id=2 name=new");
        await Wait.UntilAsync(() => Text(second, 3) == "", "the delete has reached the record");
    }

    [Fact]
    public async Task A_hot_counter_should_stay_exact_and_short_while_a_holder_is_away()
    {
        await using var cluster = await StartAsync(3, OnTheFirstTwo, options: given => given with { IsBrisk = true });
        var (first, second, writer) = (cluster[0], cluster[1], cluster[2]);
        await WriteAsync(first, "insert", [new { id = 1, visits = 1000 }], confirmations: 1);
        await cluster.StopAsync(second);
        var (add, added) = (CrowdingAdd(1), 0);

        await Wait.UntilAsync(
            async () =>
            {
                for (var i = 0; i < 20; i++, added++) await WriteAsync(i % 2 == 0 ? first : writer, "update", [add]);
                return new[] { first, writer }.All(node => Stored(node, 1)!.Adds.Count(each => each is { IsSum: true, Name: "visits" }) == 2);
            },
            "each writer has summed its adds, and has the sum of the other");
        Assert.InRange(Stored(first, 1)!.Adds.Count(each => each.Name == "visits"), 2, added - 1);
        second = await cluster.StartAgainAsync(second);

        await Wait.UntilAsync(
            () => Stored(writer, 1) is null && new[] { first, second }.All(node => Text(node, 1) == $"id=1 visits={1000 + added}"),
            "both holders have every add once",
            seen: () => $"{Text(first, 1)}, {Text(second, 1)}, {added} added");
    }

    [Fact]
    [RaisesAlarm("Counters may include additions")]
    public async Task A_reset_that_comes_after_the_sum_should_need_a_full_row_and_be_an_alarm_until_the_rule_is_set()
    {
        await using var cluster = await StartAsync(2, OnTheFirstTwo, options: given => given with { IsBrisk = true });
        var (first, second, add) = (cluster[0], cluster[1], new { __op__ = "add", value = 1 });
        object[] adds = [CrowdingAdd(1), CrowdingAdd(2)], roomy = [new { id = 3, visits = add }];
        await WriteAsync(first, "upsert", [.. adds, .. roomy], confirmations: 1);
        await WriteAsync(first, "upsert", roomy, confirmations: 1);
        await cluster.StopAsync(first);
        await WriteAsync(second, "upsert", [new { id = 1, visits = 0 }, new { id = 2, name = "no reset" }, new { id = 3, visits = 0 }]);
        await cluster.StopAsync(second);
        first = await cluster.StartAgainAsync(first);
        var added = 0;
        for (; added < 40; added++) await WriteAsync(first, "upsert", roomy);
        await Wait.UntilAsync(
            async () =>
            {
                await WriteAsync(first, "upsert", [.. adds, .. roomy]);
                added++;
                return Enumerable.Range(1, 2).All(id => Stored(first, id)!.Adds.Any(each => each is { IsSum: true, Amount: > 1 }));
            },
            "the additions are summed");

        await cluster.StartAgainAsync(second);
        await Wait.UntilAsync(() => Text(first, 2)!.Contains("no reset", StringComparison.Ordinal), "the late write is there");
        Assert.Equal($"id=3 visits={added}", Text(first, 3));
        await AssertDoubtAsync(await cluster.StartAgainAsync(first), "Counters may", "counters");
    }

    [Fact]
    public async Task A_counter_should_be_summed_early_while_all_writers_are_heard()
    {
        await using var cluster = await StartAsync(2, new { copies = 1 }, options: given => given with { IsBrisk = true });
        await Wait.UntilAsync(
            async () =>
            {
                await WriteAsync(cluster[0], "upsert", [new { id = 1, visits = new { __op__ = "add", value = 1 } }]);
                return Stored(cluster[0], 1)?.Adds.Any(add => add is { IsSum: true, Amount: < Counter.MaxAdds / 2 }) == true;
            },
            "the additions are summed");
    }

    [Fact]
    [RaisesAlarm("Deleted records may be back")]
    public async Task A_restored_node_should_withhold_an_old_record_that_its_new_holder_lacks_and_name_a_young_one()
    {
        await using var cluster = await StartAsync(3, OnTheFirstTwo, options: given => given with { IsBrisk = true });
        await WriteAsync(cluster[0], "insert", [new { id = 2 }], confirmations: 1);
        var (routed, earlier) = (Routed(cluster[1]), Routed(cluster[1]).Layout);
        await cluster[0].CallAsync(new { operation = "set_residency", table = "dog", residency = new { nodes = new[] { "127.0.0.2", "127.0.0.3" } } });
        await cluster.UntilProvenAsync();

        // The backup has the earlier layout, and a record of which no node has a trace any more. Nothing is proven while the others are away.
        var (database, others) = (routed.Table.Database, new[] { cluster[0], cluster[2] });
        foreach (var node in others) await cluster.StopAsync(node);
        await Wait.UntilAsync(() => others.All(node => !routed.IsPresent(new(node.Name))), "the others are away");
        var stamp = new Stamp(routed.Table.Now - (2 * RoutedKeeper.SettleMarginMs), routed.Self);
        var old = ((int[])[4, 5]).Select(id => (KeyCodec.FromNumber(id), new Row(stamp, true, Records.Record(("id", id), ("name", "old")), [], [], null)));
        await database.CommitAsync(new CommitRequest.TakeRows(routed.Table.Name, routed.Layout, [(KeyCodec.FromNumber(1), Stored(cluster[0], 2)!), .. old]));
        await database.CommitAsync(new CommitRequest.Positions([new PositionUpdate.Restored()]));
        await database.CommitAsync(new CommitRequest.Schema([new SchemaEdit.Route(routed.Table.Name, routed.Routing! with { Relied = [earlier] })]));
        foreach (var node in others.Prepend(cluster[0])) await cluster.StartAgainAsync(node);
        await cluster.UntilProvenAsync();

        Assert.Equal(cluster.Nodes[1..], Having(cluster, 1));
        Assert.All([4, 5], id => Assert.Empty(Having(cluster, id)));
        await AssertDoubtAsync(cluster[1], "Deleted records may be back", "restored");

        var listing = new { operation = "get_quarantine" };
        Assert.Equal(2, (await cluster[1].CallAsync(listing)).GetArrayLength());
        await WriteAsync(cluster[1], "insert", [new { id = 5, name = "new" }]);
        Assert.Equal(1, await ReviveAsync(cluster[1]));
        await Wait.UntilAsync(() => cluster.Nodes[1..].TrueForAll(node => (Text(node, 4), Text(node, 5)) == ("id=4 name=old", "id=5 name=new")), "it is back");
        Assert.Equal(0, (await cluster[1].CallAsync(listing)).GetArrayLength());
    }

    [Fact]
    public async Task A_search_should_give_a_record_once_that_moves_ahead_in_its_index()
    {
        await using var cluster = await StartAsync(2, new { copies = 1 });
        await WriteAsync(cluster[0], "insert", [.. Enumerable.Range(0, 300).Select(id => new { id, age = id })], confirmations: 1);
        var (table, found) = (Routed(cluster[0]).Table, new List<RecordKey>());
        using var view = new SpreadView(table.Database.OpenView(), table.Database, cluster[0].Spread);
        using var records = view.Routed(table.Definition!)!.Scan(new IndexWalk("age", default, Descending: false));
        while (await records.NextAsync(default) is { } record)
        {
            found.Add(record.Key);
            if (found.Count == 1) await WriteAsync(cluster[0], "update", [new { id = 0, age = 1000 }], confirmations: 1);
        }

        Assert.Equal(Enumerable.Range(0, 300).Select(id => KeyCodec.FromNumber(id)), found);
    }

    [Fact]
    public async Task A_walk_should_also_find_a_leaving_row_that_was_put_after_it_began()
    {
        await using var cluster = await StartAsync(2, OnTheFirstTwo);
        await WriteAsync(cluster[0], "insert", [new { id = 1 }]);
        var (routed, present) = (Routed(cluster[0]), new HashSet<NodeName> { new(cluster[1].Name) });
        var elsewhere = new Layout(ResidencyRule.Parse("""{"nodes":["127.0.0.2"]}"""), 0, routed.Layout.Nodes);

        Assert.Empty(new TableWalk(routed, routed.Layout, head: 0, present).Next(_ => { }));
        Assert.Single(new TableWalk(routed, elsewhere, head: 0, present).Next(_ => { }));
    }

    [Fact]
    public async Task A_rebalancing_should_resume_its_scan_when_a_replica_returns()
    {
        await using var cluster = await StartAsync(2, OnTheFirstTwo);
        await WriteAsync(cluster[0], "insert", [new { id = 0 }], confirmations: 1);
        var (routed, row, ids) = (Routed(cluster[0]), Stored(cluster[0], 0)!, Enumerable.Range(1, 4 * HolderQuestion.MaxKeys));
        await KeeperAnswers.TakeAsync(routed, routed.Layout, [.. ids.Select(id => (KeyCodec.FromNumber(id), row))], null, default);
        var shift = new KeeperShift(routed, routed.Routing!, stored: null);

        for (var step = 0; step < 40 && !shift.HasWalked; step++)
        {
            HashSet<NodeName> present = step % 2 == 0 ? [new(cluster[1].Name)] : [];
            shift.Meet(present);
            await shift.StepAsync(new SlowPath(routed, shift.Routing, present, default), routed.Table.Notes!);
        }

        Assert.True(shift.HasWalked);
        Assert.DoesNotContain(ids, id => Stored(cluster[1], id) is null);
    }

    [Fact]
    public async Task A_replica_that_merges_a_full_copy_should_not_be_reported_as_down()
    {
        var faults = new TransportFaults();
        await using var cluster = await StartAsync(2, new { copies = 1 }, options: given => given with { Faults = faults });
        await cluster.UntilStreamingAsync();
        faults.Hold = new HeldReading("data", frame => frame is Harper.Core.Wire.Control.ControlFrame.CopyStart);

        var resync = Wait.UntilAsync(
            () => cluster[1].AnswersAsync(new { operation = "resync_database", database = "data", from = cluster[0].Name }), "the copy is requested");
        await Wait.UntilAsync(() => !Routed(cluster[0]).IsPresent(new(cluster[1].Name)), "the replica stops counting");
        var alarms = string.Concat(ResidencyReport.AlarmsOf(Routed(cluster[0]).Table));
        faults.Hold.Release();
        await resync;

        Assert.Contains("is still copying", alarms, StringComparison.Ordinal);
        Assert.DoesNotContain("All holders", alarms, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_should_not_wait_for_a_stream_that_has_begun_behind_its_change()
    {
        await using var cluster = await StartAsync(2, OnTheFirstTwo);
        await WriteAsync(cluster[0], "insert", [new { id = 1 }], confirmations: 1);
        var first = await cluster.StartAgainAsync(cluster[0]);
        await cluster.UntilProvenAsync();
        await WriteAsync(first, "insert", [new { id = 2 }], confirmations: 1);

        // The keeper of the node itself may have closed the gap by now.
        var (started, present) = (new RoutedTable(Routed(first).Table), new HashSet<NodeName> { new(cluster[1].Name) });
        var duty = new LogDuty(started, started.Routing!, started.Routing!.Since);
        Assert.Equal([KeyCodec.FromNumber(1)], duty.Next(present, started.Table.Database.Engine.NotesOf(started.Table.Definition!)!).Keys);
    }

    /// <summary>A stretch that ends before a large entry has few bytes, so its size does not tell whether the log has more.</summary>
    [Fact]
    public async Task A_keeper_should_read_on_after_a_short_stretch_that_ends_before_a_large_entry()
    {
        await using var cluster = await StartAsync(2, new { copies = 1, by = "name" });
        var routed = Routed(cluster[0]);
        await WriteAsync(cluster[0], "insert", [new { id = 1, name = "Bo" }]);
        await WriteAsync(cluster[0], "insert", [new { id = 2, name = "Rex", story = new string('x', 1 << 20) }]);
        var (duty, notes) = (new LogDuty(routed, routed.Routing!, routed.Routing!.Since), routed.Table.Database.Engine.NotesOf(routed.Table.Definition!)!);
        var first = duty.Next(new HashSet<NodeName>(), notes);
        duty.Pass(first.Through);
        var second = duty.Next(new HashSet<NodeName>(), notes);
        Assert.Equal((KeyCodec.FromNumber(1), true), (Assert.Single(first.Keys), first.HasMore));
        Assert.Equal((KeyCodec.FromNumber(2), false), (Assert.Single(second.Keys), second.HasMore));
    }

    /// <summary>The two rows are stored without the log, so that no keeper unites them before they are read.</summary>
    [Fact]
    public async Task A_session_should_read_the_later_of_two_records_that_a_cut_has_left_in_two_places()
    {
        object[] places = [new { value = "one", nodes = new[] { "127.0.0.1" } }, new { value = "two", nodes = new[] { "127.0.0.2" } }];
        await using var cluster = await StartAsync(3, new { by = "home", copies = 2, places });
        var (key, here, gone) = (KeyCodec.FromNumber(1), Routed(cluster[0]), new NodeName(cluster[2].Name));
        await cluster.StopAsync(cluster[2]);
        await Wait.UntilAsync(() => !here.IsPresent(gone) && here is { IsProven: true, IsBehind: false }, "one node is away");
        foreach (var (routed, home, age) in new[] { (here, "one", 2000), (Routed(cluster[1]), "two", 1000) })
        {
            var row = new Row(new Stamp(routed.Table.Now - age, routed.Self), true, Records.Record(("home", home)), [], [], null);
            await KeeperAnswers.TakeAsync(routed, routed.Layout, [(key, row)], null, default);
        }

        var session = new LookupOptions { AtLeast = ImmutableDictionary<NodeName, double>.Empty.Add(new(cluster[1].Name), 0) };
        Assert.Equal(cluster[1].Name, (await RoutedLookup.FindAsync(here.Table, [key], session, default))[0]!.Base.Origin.Value);
    }

    /// <summary>Rule 8. The origin of the write is down, so no passing row stands in.</summary>
    [Fact]
    public async Task A_session_should_be_refused_by_a_replica_that_defers_its_write()
    {
        await using var cluster = await StartAsync(3, new { nodes = new[] { "127.0.0.1" } });
        var (replica, origin) = (Routed(cluster[0]), new NodeName(cluster[2].Name));
        await cluster.StopAsync(cluster[2]);
        var (put, version) = (Records.Put("rex") with { Table = replica.Table.Name }, replica.Table.Now + 600_000);
        Assert.IsType<CommitResult.Applied>(await replica.Table.Database.CommitAsync(TestDatabase.Remote(origin, version, null, put)));
        var tables = cluster.Nodes.ConvertAll(node => Routed(node));
        await Wait.UntilAsync(
            () => tables.TrueForAll(table => !table.IsPresent(origin) && RoutedReads.IsCalm(table.Header(), table.Layout)),
            "the other nodes serve reads without the origin");

        var session = new LookupOptions { AtLeast = [new(origin, version)], Patience = TimeSpan.FromSeconds(10) };
        foreach (var routed in tables)
        {
            var found = await RoutedLookup.FindAsync(routed.Table, [put.Key], session, default);
            Assert.Equal(503, found.Failure?.Status);
        }
    }

    /// <summary>An addition to <c>visits</c>, and to so many hidden counters that a few of them fill the row.</summary>
    internal static Dictionary<string, object> CrowdingAdd(int id) => new(Enumerable.Range(0, 30).Select(at => $"__{at}").Append("visits")
        .ToDictionary(name => name, object (_) => new { __op__ = "add", value = 1 }))
    {
        ["id"] = id,
    };

    private static Task<int> ReviveAsync(ClusterNode node) => Revival.RunAsync(Routed(node).Table.Database, node.Data.Writes, null, null, default);

    private static async Task AssertDoubtAsync(ClusterNode node, string alarm, string kind)
    {
        var status = new { operation = "residency_status" };
        Assert.Contains(alarm, $"{await node.CallAsync(new { operation = "cluster_status" })}", StringComparison.Ordinal);
        var table = (await node.CallAsync(status)).GetProperty("tables")[0];
        Assert.Equal($$"""{"{{kind}}":[1]}""", table.GetProperty("doubted_ids").GetRawText());
        await node.CallAsync(new { operation = "set_residency", table = "dog", residency = table.GetProperty("residency") });
        Assert.DoesNotContain(alarm, $"{await node.CallAsync(status)}", StringComparison.Ordinal);
    }

    private static Task WriteAsync(ClusterNode node, string operation, object[] records, int confirmations = 0) =>
        node.CallAsync(new { operation, table = "dog", records, replicatedConfirmation = confirmations });

    private static async Task<Row?> SettledAsync(ClusterNode node, int id)
    {
        var database = Routed(node).Table.Database;
        await database.CommitAsync(new CommitRequest.Settle(database.LogEnd));
        return Stored(node, id);
    }

    private static Task UntilOnlyAsync(RoutedCluster cluster, int id, int holder, string text) => Wait.UntilAsync(
        () => Having(cluster, id).SequenceEqual([cluster[holder]]) && Text(cluster[holder], id) == text,
        $"only node {holder} has {text}",
        seen: () => string.Join("; ", cluster.Nodes.Select(node => Text(node, id))));

    private static List<ClusterNode> HoldersOf(RoutedCluster cluster, int id) =>
        cluster.Nodes.FindAll(node => Routed(node).Layout.Holds(new NodeName(node.Name), KeyCodec.FromNumber(id), null));

    private static List<ClusterNode> Having(RoutedCluster cluster, int id) => cluster.Nodes.FindAll(node => Stored(node, id) is not null);

    /// <summary>Empty for a tombstone; null: there is no row.</summary>
    private static string? Text(ClusterNode node, int id) => Stored(node, id) is not { } row ? null
        : !PartialRow.IsWhole(row.Value) ? "partial"
        : string.Join(' ', Records.Text(Counter.Visible(row)).Split(' ').Where(part => !part.StartsWith("__", StringComparison.Ordinal)));
}
