using Harper.Actors.Operations.Conflicts;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Who learns of the violations that merges have left, and what finding them costs (ADR 72).</summary>
[Slow]
public sealed class ViolationReportSpecs(Sites sites) : IClassFixture<Sites>
{
    [Fact, StartsProcesses]
    [RaisesAlarm("has constraint violations after a merge")]
    public async Task The_alarm_the_metric_the_operation_and_a_dump_should_report_a_violation_until_it_is_repaired()
    {
        const string alarm = "'data.stock' has constraint violations after a merge (1)";
        await sites.PrepareAsync("CREATE TABLE stock (id int PRIMARY KEY, n int CHECK (n >= 0)); INSERT INTO stock VALUES (1, 1)");
        await MergeAsync("UPDATE stock SET n = n - 1", "UPDATE stock SET n = n - 1");

        foreach (var node in sites.Nodes.All) await node.UntilRaisedAsync(alarm);
        var metrics = (await sites.Shop.CallAsync(new { operation = "get_metrics" })).GetProperty("metrics").GetProperty("harper_constraint_violations");
        Assert.Equal(1, metrics.EnumerateArray().Single(one => one.GetProperty("table").GetString() == "stock").GetProperty("value").GetInt32());
        var listed = await sites.Shop.CallAsync(new { operation = "get_constraint_violations", table = "stock" });
        Assert.Equal("""[{"id":1,"n":-1}]""", Assert.Single(listed.GetProperty("violations").EnumerateArray()).GetProperty("rows").GetRawText());
        Assert.Contains("table \"stock\" has rows that violate its constraints", await DumpAsync(), StringComparison.Ordinal);

        await sites.PrepareAsync("UPDATE stock SET n = 0");
        foreach (var node in sites.Nodes.All) await node.UntilClearedAsync(alarm);
        Assert.DoesNotContain("stock", await DumpAsync(), StringComparison.Ordinal);

        async Task<string> DumpAsync()
        {
            using var folder = new TemporaryFolder();
            return await Kennel.RunAsync(sites.Shop.Address, "pg_dump", ["--table", "stock", "--file", folder.Below("dump.sql")]);
        }
    }

    [Fact]
    [RaisesAlarm("had concurrent inserts of the same primary key")]
    public async Task An_overwritten_insert_should_raise_an_alarm_until_its_conflict_is_cleared()
    {
        await sites.PrepareAsync("CREATE TABLE seat (id int PRIMARY KEY, guest text)");
        await MergeAsync("INSERT INTO seat VALUES (1, 'Ann')", "INSERT INTO seat VALUES (1, 'Bo')");
        await sites.Shop.UntilRaisedAsync("'data.seat' had concurrent inserts of the same primary key (1)");

        await sites.Office.CallAsync(new { operation = "clear_conflicts", database = "data", table = "seat" });
        await sites.Shop.UntilClearedAsync("'data.seat' had concurrent inserts");
    }

    [Fact]
    public async Task An_overwritten_insert_should_be_listed_once_if_its_log_was_trimmed()
    {
        await sites.PrepareAsync("CREATE TABLE berth (id int PRIMARY KEY, guest text)");
        await sites.PartitionedAsync(async () =>
        {
            await Sites.RunAsync(sites.Shop, "INSERT INTO berth VALUES (1, 'Ann')");
            await Sites.RunAsync(sites.Office, "INSERT INTO berth VALUES (1, 'Bo')");
            var database = sites.Shop.Databases.Find(DatabaseName.Data)!;
            await database.CommitAsync(new CommitRequest.TrimLog(database.Engine.Positions.Head));
        });

        await sites.ExpectAsync("SELECT lost_values ->> 'guest', won_values ->> 'guest' FROM harper_conflicts WHERE table_name = 'berth'", "Ann|Bo");
    }

    [Fact]
    public async Task A_conflict_should_list_only_the_increments_that_did_not_count()
    {
        await sites.PrepareAsync("CREATE TABLE bin (id int PRIMARY KEY, n int, m int, v text); INSERT INTO bin VALUES (1, 5, 5, 'old')");
        await MergeAsync("UPDATE bin SET n = n - 1, m = m - 1, v = 'first'", "UPDATE bin SET m = 9, v = 'second'");

        await sites.ExpectAsync("SELECT n, m FROM bin", "4|9");
        await sites.ExpectAsync(
            "SELECT lost_values -> 'n', lost_values -> 'm' ->> 'value', lost_values ->> 'v' FROM harper_conflicts WHERE table_name = 'bin'", "null|-1|first");
    }

    [Fact]
    public async Task A_user_should_see_only_the_rows_and_columns_that_it_may_read()
    {
        await sites.PrepareAsync(
            "CREATE TABLE note (id int PRIMARY KEY, owner text, title text UNIQUE, pin int UNIQUE); CREATE TABLE secret (id int PRIMARY KEY, n int UNIQUE)",
            "ALTER TABLE note ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON note USING (owner = current_user)");
        await MergeAsync(
            "INSERT INTO note VALUES (1, 'ann', 'a', 1), (2, 'ann', 'b', 2), (8, 'ann', 'c', 8), (9, 'bo', 'd', 9); INSERT INTO secret VALUES (1, 1), (3, 3)",
            "INSERT INTO note VALUES (3, 'ann', 'a', 1), (4, 'bo', 'b', 4), (8, 'bo', 'e', 6), (9, 'ann', 'f', 7); INSERT INTO secret VALUES (2, 1), (3, 4)");
        var columns = ((string[])["owner", "title"]).Select(name => new { attribute_name = name, read = true, insert = false, update = false });
        var note = new { read = true, insert = false, update = false, delete = false, attribute_permissions = columns };
        await sites.Office.CallAsync(new { operation = "add_role", role = "clerk", permission = new { data = new { tables = new { note } } } });
        await sites.Office.CallAsync(new { operation = "add_user", role = "clerk", username = "ann", password = SecuredNode.Password, active = true });

        using var ann = await PgProbe.LogInAsync(sites.Office.Address, "ann");
        Assert.Equal("3; SELECT 1", await Sites.AskAsync(sites.Office, CountOf("note")));
        Assert.Equal(
            """[{"id": 1, "owner": "ann", "title": "a"}, {"id": 3, "owner": "ann", "title": "a"}]""",
            await ann.RowsAsync("SELECT rows FROM harper_constraint_violations"));
        Assert.Equal("""{"id": 8, "owner": "ann", "title": "c"}|null""", await ann.RowsAsync("SELECT lost_values, won_values FROM harper_conflicts"));
    }

    [Fact]
    public async Task A_node_should_check_only_changed_rows_even_after_a_restart()
    {
        await using var own = await StartAsync();
        await own.PrepareAsync(
            "CREATE TABLE tag (id int PRIMARY KEY, name int UNIQUE, n int)", "INSERT INTO tag SELECT i, i, 0 FROM generate_series(1, 5000) i");
        await own.PartitionedAsync(async () =>
        {
            await Sites.RunAsync(own.Office, "UPDATE tag SET name = 0 WHERE id = 1");
            await Sites.RunAsync(own.Shop, "UPDATE tag SET name = 0 WHERE id = 2");
        });
        await own.ExpectAsync(CountOf("tag"), "1");

        await own.Shop.StopAsync();
        await own.Shop.StartAgainAsync();
        await own.PrepareAsync("UPDATE tag SET n = n + 1");
        await own.Shop.UntilRaisedAsync("'data.tag' has constraint violations after a merge (1)");
        await own.ExpectAsync(CountOf("tag"), "1");
        Assert.InRange(ViolationChecker.Of(own.Shop.Databases.Find(DatabaseName.Data)!).CheckedRows, 1, 1000);
    }

    [Fact]
    public async Task More_orphans_than_one_step_takes_should_all_be_found()
    {
        await sites.PrepareAsync("CREATE TABLE box (id int PRIMARY KEY); CREATE TABLE toy (box int REFERENCES box)", "INSERT INTO box VALUES (1)");
        await sites.ExpectAsync(CountOf("toy"), "0");
        await MergeAsync("DELETE FROM box", "INSERT INTO toy SELECT 1 FROM generate_series(1, 21000)");
        foreach (var node in sites.Nodes.All) Assert.Equal("21000; SELECT 1", await Sites.AskAsync(node, CountOf("toy")));

        await sites.PrepareAsync("INSERT INTO box VALUES (1)");
        await sites.ExpectAsync(CountOf("toy"), "0");
    }

    [Fact, StartsProcesses]
    public async Task A_copy_and_a_restore_should_have_the_violations_but_an_edge_should_not_miss_filtered_parents()
    {
        const string types = "SELECT string_agg(constraint_type, ',' ORDER BY constraint_type) FROM harper_constraint_violations";
        await using var own = await StartAsync();
        await own.PrepareAsync(
            "CREATE TABLE customer (id int PRIMARY KEY, region text); CREATE TABLE sale (customer int REFERENCES customer, receipt int UNIQUE)",
            "INSERT INTO customer VALUES (1, 'east'), (2, 'west'), (3, 'west')");
        await own.PartitionedAsync(async () =>
        {
            await Sites.RunAsync(own.Office, "INSERT INTO sale VALUES (1, 1), (2, 2); DELETE FROM customer WHERE id = 3");
            await Sites.RunAsync(own.Shop, "INSERT INTO sale VALUES (3, 1)");
        });

        using var folder = new TemporaryFolder();
        await CommandAsync("backup");
        await own.Shop.StopAsync();
        await CommandAsync("restore");
        await own.Shop.StartAgainAsync();
        await Sites.ExpectAsync(own.Shop, types, "FOREIGN KEY,UNIQUE");

        var (copy, edge) = (own.Nodes.Start(("REPLICATION_HUBS", own.Office.Address)), own.Nodes.Start());
        await Task.WhenAll(copy.WaitUntilAnsweringAsync(), edge.WaitUntilAnsweringAsync());
        await copy.CallAsync(LinkedNodes<LocalNode>.Introduction(own.Office));
        await copy.UntilRaisedAsync("'data.sale' has constraint violations after a merge (2)");

        object[] flow = [new { database = "system" }, new { database = "data", edge = edge.Address, where = new { customer = new { region = "east" } } }];
        var authorization = new { username = "admin", password = SecuredNode.Password };
        await edge.CallAsync(new { operation = "add_node", url = CuttableLinks.UrlOf(own.Office.Address), authorization, sendsTo = flow, receivesFrom = flow });
        await edge.UntilRaisedAsync("'data.sale' has constraint violations after a merge");
        await Sites.ExpectAsync(edge, "SELECT (SELECT count(*) FROM customer), count(*) FROM sale", "1|3");
        using var probe = await PgProbe.LogInAsync(edge.Address);
        await Wait.UntilAsync(async () => await probe.RowsAsync(types) == "UNIQUE" && probe.Notices is [], "the edge's complete list has no orphan");

        async Task CommandAsync(string command)
        {
            var (code, output, error) = await HarperCommand.RunAsync(own.Shop.Root, command, folder.Below("backup.tar"));
            Assert.True(code == 0, output + error);
        }
    }

    private static string CountOf(string table) => $"SELECT count(*) FROM harper_constraint_violations WHERE table_name = '{table}'";

    private static async Task<Sites> StartAsync()
    {
        var started = new Sites();
        await started.InitializeAsync();
        return started;
    }

    private Task MergeAsync(string atOffice, string atShop) => sites.PartitionedAsync(async () =>
    {
        await Sites.RunAsync(sites.Office, atOffice);
        await Sites.RunAsync(sites.Shop, atShop);
    });
}
