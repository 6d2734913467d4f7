using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.Sites;

namespace Harper.Tests.Postgres;

/// <summary>DDL on tables with local constraints, with and without the other site (ADR 68).</summary>
[Slow]
public sealed class SiteMigrationSpecs(Sites sites) : IClassFixture<Sites>
{
    [Fact]
    public async Task Writes_under_the_old_schema_should_arrive_through_a_migration()
    {
        await sites.PrepareAsync(
            "CREATE TABLE migration (name text PRIMARY KEY); CREATE TABLE sale (id int PRIMARY KEY, total int)",
            "CREATE TABLE item (id int PRIMARY KEY, title varchar(9), note text, stock int); INSERT INTO item VALUES (1, 'tea', 'old', 10)");

        await sites.PartitionedAsync(async () =>
        {
            await RunAsync(sites.Shop, "INSERT INTO sale VALUES (1, 5)", "UPDATE item SET stock = stock - 1");
            await RunAsync(
                sites.Office, "BEGIN", "ALTER TABLE sale ADD state text NOT NULL DEFAULT 'paid'", "ALTER TABLE sale ALTER state DROP DEFAULT",
                "CREATE INDEX ON sale (state)", "ALTER TABLE item RENAME title TO name", "ALTER TABLE item RENAME stock TO amount",
                "ALTER TABLE item ADD remark text DEFAULT ''", "UPDATE item SET remark = note, amount = amount + 100",
                "ALTER TABLE item DROP note, ALTER remark SET NOT NULL, ADD UNIQUE (name), ALTER name TYPE text",
                "ALTER TABLE sale ADD item int REFERENCES item", "INSERT INTO migration VALUES ('second')", "COMMIT");
            await RunAsync(sites.Shop, "INSERT INTO sale VALUES (2, 6)", "INSERT INTO item VALUES (2, 'jam', 'new', 3)", "UPDATE item SET stock = stock - 1");
        });

        await sites.ExpectAsync("SELECT * FROM item ORDER BY id", "1|tea|108|old; 2|jam|2|");
        await sites.ExpectAsync("SELECT id FROM item WHERE name = 'jam'", "2");
        await sites.ExpectAsync("SELECT sum(total), (SELECT name FROM migration) FROM sale WHERE state = 'paid'", "11|second");
        var saved = await AskAsync(sites.Office, "SELECT tablename FROM pg_tables WHERE tablename LIKE 'item_dropped%'");
        await ExpectAsync(sites.Office, $"SELECT id, name, note FROM {saved.Split(';')[0]}", "2|jam|new");
    }

    [Theory]
    [InlineData("a", "ADD UNIQUE (n)", "23505")]
    [InlineData("b", "ADD CHECK (n > id)", "23514")]
    [InlineData("c", "ADD m int NOT NULL", "23502")]
    [InlineData("d", "ADD FOREIGN KEY (n) REFERENCES checked_d", "23503")]
    public async Task A_new_constraint_should_be_validated_and_fail_its_whole_transaction(string name, string change, string state)
    {
        await sites.PrepareAsync($"CREATE TABLE checked_{name} (id int PRIMARY KEY, n int); INSERT INTO checked_{name} VALUES (1, 0)");

        Assert.Contains($"error {state}", await AskAsync(sites.Shop, $"INSERT INTO checked_{name} VALUES (2, 0); ALTER TABLE checked_{name} {change}"));

        await sites.ExpectAsync($"SELECT * FROM checked_{name}", "1|0");
    }

    [Fact]
    public async Task A_rewrite_should_be_refused_with_the_name_of_the_absent_node()
    {
        await sites.PrepareAsync("CREATE TABLE price (id int PRIMARY KEY, cents int)");
        sites.Nodes.CutOff(sites.Shop);
        List<string> answers = [];
        foreach (var change in new[] { "ALTER cents TYPE text", "RENAME TO cost", "SET (consistency = cluster)" })
            answers.Add(await AskAsync(sites.Office, $"ALTER TABLE price {change}"));
        await RunAsync(sites.Shop, "INSERT INTO price VALUES (1, 5)");
        sites.Nodes.MendAll();
        await sites.Nodes.UntilInStepAsync();
        await sites.UntilReplicatedAsync();

        Assert.All(answers, answer => Assert.Matches($"^error 55000 .* without {sites.Shop.Address}", answer));
        await RunAsync(sites.Office, "ALTER TABLE price ALTER cents TYPE text USING cents || ' ct'", "ALTER TABLE price RENAME TO cost");
        await sites.ExpectAsync("SELECT * FROM cost", "1|5 ct");
    }

    [Theory]
    [InlineData("logged")]
    [InlineData("copied")]
    public async Task A_site_should_keep_what_it_wrote_to_a_dropped_column(string table)
    {
        await sites.PrepareAsync($"CREATE TABLE {table} (id int PRIMARY KEY, note text)");
        await RunAsync(sites.Shop, $"INSERT INTO {table} VALUES (1, 'seen'), (2, 'seen')");
        await sites.UntilReplicatedAsync();
        sites.Nodes.CutOff(sites.Shop);
        await RunAsync(sites.Office, $"ALTER TABLE {table} DROP note");
        await RunAsync(sites.Shop, $"UPDATE {table} SET note = 'changed' WHERE id = 2", $"INSERT INTO {table} VALUES (3, 'new'), (4, NULL)");
        var database = sites.Shop.Databases.Find(DatabaseName.Data)!;
        if (table == "copied") await database.CommitAsync(new CommitRequest.TrimLog(database.Engine.Positions.Head));

        sites.Nodes.MendAll();

        await sites.ExpectAsync($"SELECT * FROM {table} ORDER BY id", "1; 2; 3; 4");
        var saved = await AskAsync(sites.Shop, $"SELECT tablename FROM pg_tables WHERE tablename LIKE '{table}_dropped%'");
        await ExpectAsync(sites.Shop, $"SELECT id, note FROM {saved.Split(';')[0]} ORDER BY id", "2|changed; 3|new");
        await sites.Nodes.UntilInStepAsync();
    }

    [Fact]
    public async Task Rows_for_a_dropped_table_should_be_kept_and_never_reach_its_successor()
    {
        await sites.PrepareAsync("CREATE TABLE coupon (id int PRIMARY KEY, code text)");
        const string Successor = "CREATE TABLE coupon (id int PRIMARY KEY, code int)";
        const string Plain = $"{Successor} WITH (consistency = eventual)";
        const string PlainByDefault = "ALTER DATABASE data RESET harper.constraints";
        sites.Nodes.CutOff(sites.Shop);
        var together = await AskAsync(sites.Office, $"DROP TABLE coupon; {Successor}");
        var plainTogether = await AskAsync(sites.Office, $"{PlainByDefault}; DROP TABLE coupon; {Plain}");
        var later = await AskAsync(sites.Office, $"DROP TABLE coupon; COMMIT; {Successor}");
        var plainLater = await AskAsync(sites.Office, $"{PlainByDefault}; {Plain}");
        await RunAsync(sites.Shop, "INSERT INTO coupon VALUES (1, 'late')");
        sites.Nodes.MendAll();
        await sites.UntilReplicatedAsync();

        Assert.All([together, plainTogether, later, plainLater], answer => Assert.Matches($"error 55000 .*coupon.* without {sites.Shop.Address}", answer));
        await RunAsync(sites.Office, Successor);
        await sites.ExpectAsync("SELECT count(*) FROM coupon", "0");
        var saved = await AskAsync(sites.Shop, "SELECT tablename FROM pg_tables WHERE tablename LIKE 'coupon_dropped%'");
        await ExpectAsync(sites.Shop, $"SELECT id, code FROM {saved.Split(';')[0]}", "1|late");
        Assert.Contains("the drop_table operation on this node", await AskAsync(sites.Shop, $"DROP TABLE {saved.Split(';')[0]}"));
    }

    [Fact]
    public async Task Only_quarantined_changes_of_its_own_table_should_stop_a_rewrite()
    {
        await sites.PrepareAsync("CREATE TABLE doubted (id text PRIMARY KEY, n int); CREATE TABLE trusted (id text PRIMARY KEY, n int)");
        var (database, edge) = (sites.Office.Databases.Find(DatabaseName.Data)!, new NodeName("edge"));
        var change = new Change(new TableName("doubted"), KeyCodec.FromText("a"), ChangeKind.Delete, EncodedRecord.Empty);
        var refused = new Transaction(new Stamp(database.Engine.Positions.Head, edge), null, [change]);
        await database.CommitAsync(new CommitRequest.Quarantine(refused, edge, "the edge may not write it", null, null) { Copied = true });

        await RunAsync(sites.Office, "ALTER TABLE trusted ALTER n TYPE text");
        Assert.Matches("^error 55000 .*get_quarantine.*clear_quarantine", await AskAsync(sites.Office, "ALTER TABLE doubted ALTER n TYPE text"));

        await sites.Office.CallAsync(new { operation = "clear_quarantine", database = "data" });
        await RunAsync(sites.Office, "ALTER TABLE doubted ALTER n TYPE text");
    }

    [Fact]
    public async Task The_functions_of_a_generated_column_should_not_change()
    {
        await sites.PrepareAsync(
            "CREATE FUNCTION rate(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 2 * $1'",
            "CREATE FUNCTION gross(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT rate($1) + 1'",
            "CREATE TABLE taxed (id int PRIMARY KEY, net int, total int GENERATED ALWAYS AS (gross(net)) STORED)");
        const string Replace = "CREATE OR REPLACE FUNCTION rate(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 3 * $1'";
        string[] refused =
        [
            Replace, "CREATE OR REPLACE FUNCTION gross(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1'", "ALTER FUNCTION rate RENAME TO factor",
            "ALTER FUNCTION rate STRICT", "CREATE FUNCTION rate(bigint) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 0'",
        ];

        foreach (var statement in refused)
            Assert.Matches("^error 0A000 .*generated column \"total\" of \"taxed\".*drop the column", await AskAsync(sites.Office, statement));
        Assert.StartsWith("error 2BP01", await AskAsync(sites.Office, "DROP FUNCTION rate"));

        await RunAsync(
            sites.Office, Replace.Replace('3', '2'), "INSERT INTO taxed VALUES (1, 10)", "ALTER TABLE taxed DROP total", Replace,
            "ALTER TABLE taxed ADD total int GENERATED ALWAYS AS (gross(net)) STORED");
        await sites.ExpectAsync("TABLE taxed", "1|10|31");
        await RunAsync(sites.Office, "DROP FUNCTION rate CASCADE");
        await sites.ExpectAsync("TABLE taxed", "1|10");
    }

    [Fact]
    [StartsProcesses]
    public async Task DDL_after_a_restore_of_the_only_voter_should_wait_for_the_site_that_has_the_lost_DDL()
    {
        await using var own = new Sites();
        await own.InitializeAsync();
        var stale = own.Nodes.Start(("REPLICATION_HUBS", own.Office.Address));
        await stale.WaitUntilAnsweringAsync();
        await stale.CallAsync(LinkedNodes<LocalNode>.Introduction(own.Office));
        await own.PrepareAsync("CREATE TABLE note (id int PRIMARY KEY)", "INSERT INTO note VALUES (1)");
        await own.ExpectAsync("TABLE note", "1");
        await Wait.UntilAsync(
            async () => (await AskAsync(own.Shop, "ALTER TABLE note ALTER id TYPE int USING id + 0"))
                .EndsWith($"{stale.Address} (this node has no direct link to it): run the statement on a hub", StringComparison.Ordinal),
            "a leaf that knows another leaf refers a rewrite to the hub");
        using var folder = new TemporaryFolder();
        Assert.Equal(0, (await HarperCommand.RunAsync(own.Office.Root, "backup", folder.Below("backup.tar"))).Code);
        own.Nodes.CutOff(stale);
        await RunAsync(own.Office, "ALTER TABLE note ADD y int DEFAULT 9");
        await ExpectAsync(own.Shop, "TABLE note", "1|9");
        await own.Office.StopAsync();
        own.Nodes.MendAll();
        own.Nodes.CutOff(own.Shop);
        Assert.Equal(0, (await HarperCommand.RunAsync(own.Office.Root, "restore", folder.Below("backup.tar"))).Code);
        await own.Office.StartAgainAsync();

        Assert.Matches($"^error 55000 .* without .*{own.Shop.Address}", await MigrateAsync(retried: "57P03"));
        own.Nodes.MendAll();
        await ExpectAsync(own.Office, "TABLE note", "1|9");
        Assert.Equal("ALTER TABLE", await MigrateAsync(retried: "error"));
        await own.ExpectAsync("TABLE note", "1|9|8");

        async Task<string> MigrateAsync(string retried)
        {
            var answer = "";
            await Wait.UntilAsync(
                async () => !(answer = await AskAsync(own.Office, "ALTER TABLE note ADD x int DEFAULT 8")).Contains(retried, StringComparison.Ordinal),
                "the office has recovered", seen: () => answer);
            return answer;
        }
    }

    [Theory]
    [InlineData("a", "UPDATE @ SET n = n - 1", "1|9")]
    [InlineData("b", "UPDATE @ SET id = 2", "2|10")]
    public async Task A_rewrite_should_fail_if_another_site_has_changed_a_row_of_its_transaction(string name, string remote, string rows)
    {
        var table = $"raced_{name}";
        await sites.PrepareAsync($"CREATE TABLE {table} (id int PRIMARY KEY, n int, note text); INSERT INTO {table} VALUES (1, 10)");
        using var session = await PgProbe.LogInAsync(sites.Office.Address);
        var (update, rewrite) = ($"BEGIN; UPDATE {table} SET note = 'x'", $"ALTER TABLE {table} ALTER n TYPE text");
        await RunAsync(session, update);
        await RunAsync(sites.Shop, remote.Replace("@", table, StringComparison.Ordinal));

        Assert.StartsWith("error 40001", await session.AskAsync(rewrite));

        await RunAsync(session, "ROLLBACK", update, rewrite, "COMMIT");
        await sites.ExpectAsync($"TABLE {table}", $"{rows}|x");
    }

    [Theory]
    [InlineData("a", "TRUNCATE open_a")]
    [InlineData("b", "ALTER TABLE open_b DROP note")]
    public async Task What_arrives_during_a_transaction_should_outlast_its_DDL(string name, string change)
    {
        await sites.PrepareAsync($"CREATE TABLE open_{name} (id int PRIMARY KEY, note text)", $"INSERT INTO open_{name} VALUES (1, 'seen')");
        using var session = await PgProbe.LogInAsync(sites.Office.Address);
        await RunAsync(session, $"BEGIN; TABLE open_{name}; {change}");
        await RunAsync(sites.Shop, $"INSERT INTO open_{name} VALUES (2, 'unseen')");
        await sites.UntilReplicatedAsync();

        await RunAsync(session, "COMMIT");

        var saved = await session.RowsAsync($"SELECT tablename FROM pg_tables WHERE tablename LIKE 'open_{name}_dropped%'");
        Assert.Equal("2|unseen", await session.RowsAsync($"SELECT id, note FROM {saved}"));
    }

    [Fact]
    public async Task A_transaction_with_DDL_should_not_bypass_constraints()
    {
        await sites.PrepareAsync(
            "CREATE TABLE owner (id int PRIMARY KEY, email text UNIQUE); CREATE TABLE pet (owner int REFERENCES owner DEFERRABLE INITIALLY DEFERRED)");
        using var session = await PgProbe.LogInAsync(sites.Office.Address);
        await RunAsync(session, "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE owner; CREATE TABLE unused (n int)");
        await RunAsync(sites.Office, "INSERT INTO owner VALUES (1, 'a')");
        Assert.StartsWith("error 40001", await session.AskAsync("INSERT INTO owner VALUES (2, 'a')"));

        await RunAsync(session, "ROLLBACK", "BEGIN; INSERT INTO pet VALUES (1); ALTER TABLE pet ADD n int");
        Assert.Contains("error 55P03", await AskAsync(sites.Office, "SET lock_timeout = 1; DELETE FROM owner"));
    }

    [Fact]
    public async Task Rewrites_and_conversions_should_keep_every_write_of_the_other_site()
    {
        await sites.PrepareAsync("CREATE TABLE busy (id int NOT NULL, n int); INSERT INTO busy VALUES (0, 0)");
        using var writer = await PgProbe.LogInAsync(sites.Shop.Address);
        var (count, isDone) = (0, false);
        var writing = WriteAsync();

        foreach (var change in new[] { "ADD PRIMARY KEY (id)", "ALTER n TYPE numeric", "SET (consistency = cluster)", "SET (consistency = eventual)" })
        {
            await RunAsync(sites.Office, $"ALTER TABLE busy {change}");
            var before = count;
            await Wait.UntilAsync(() => count > before + 3 || writing.IsCompleted, "the shop writes again");
        }

        isDone = true;
        await writing;
        await sites.ExpectAsync("SELECT count(*) - 1, sum(n) FROM busy", $"{count}|{count}");
        Assert.All(sites.Nodes.All, node => Assert.DoesNotContain(
            node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Tables.Keys, name => name.Value.StartsWith("busy_", StringComparison.Ordinal)));

        async Task WriteAsync()
        {
            while (!isDone)
            {
                var answer = await writer.AskAsync($"INSERT INTO busy VALUES ({count + 1}, 0); UPDATE busy SET n = n + 1 WHERE id = 0");
                if (!answer.Contains("error", StringComparison.Ordinal)) count++;
                else Assert.True(answer.Contains("error 40001", StringComparison.Ordinal), writer.Complaint);
            }
        }
    }

    [Fact]
    public async Task Related_tables_should_convert_together_and_only_without_violations()
    {
        await sites.PrepareAsync(
            "CREATE TABLE client (id int PRIMARY KEY, email text UNIQUE) WITH (consistency = cluster)",
            "CREATE TABLE bill (client int REFERENCES client) WITH (consistency = cluster)", "INSERT INTO client VALUES (1, 'a')");
        Assert.Contains("convert both in one transaction", await AskAsync(sites.Office, "ALTER TABLE bill SET (consistency = eventual)"));
        await sites.PrepareAsync(Convert("eventual"));

        await sites.PartitionedAsync(async () =>
        {
            await RunAsync(sites.Shop, "INSERT INTO client VALUES (2, 'b')", "INSERT INTO bill VALUES (1), (2)");
            await RunAsync(sites.Office, "INSERT INTO client VALUES (3, 'b')", "DELETE FROM client WHERE id = 1");
        });

        Assert.Contains("error 23505", await AskAsync(sites.Office, Convert("cluster")));
        await RunAsync(sites.Shop, "DELETE FROM client WHERE id = 3");
        Assert.Contains("error 23503", await AskAsync(sites.Office, Convert("cluster")));
        await RunAsync(sites.Shop, "DELETE FROM bill WHERE client = 1", Convert("cluster"));
        await sites.ExpectAsync("SELECT * FROM client, bill", "2|b|2");
        Assert.True(sites.Office.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Find(new TableName("bill"))!.IsAgreed);

        static string Convert(string to) => $"ALTER TABLE bill SET (consistency = {to}); ALTER TABLE client SET (consistency = {to})";
    }

    [Fact]
    public async Task A_transaction_should_hold_and_release_locks_of_both_kinds_of_table()
    {
        await sites.PrepareAsync(
            "CREATE TABLE strong (id int PRIMARY KEY) WITH (consistency = cluster); CREATE TABLE weak (id int PRIMARY KEY)",
            "INSERT INTO strong VALUES (1), (2)", "INSERT INTO weak SELECT * FROM strong");
        using var session = await PgProbe.LogInAsync(sites.Shop.Address);
        const string Lock = "SELECT * FROM strong JOIN weak USING (id) WHERE id =";

        await RunAsync(session, $"BEGIN; {Lock} 1 FOR UPDATE; SAVEPOINT a; {Lock} 2 FOR UPDATE; ROLLBACK TO a");

        await ExpectAsync(sites.Shop, "SELECT id FROM weak FOR UPDATE SKIP LOCKED", "2");
        await ExpectAsync(sites.Office, "SELECT id FROM strong FOR UPDATE SKIP LOCKED", "2");
        await RunAsync(session, "DELETE FROM weak WHERE id = 1", "COMMIT");
        await ExpectAsync(sites.Office, "SELECT id FROM strong ORDER BY id FOR UPDATE SKIP LOCKED", "1; 2");
    }
}
