using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Tests.Buckets;
using Harper.Tests.Postgres;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Agreement;

/// <summary>A node returns to a cluster that has deleted rows or dropped tables meanwhile.</summary>
[Slow]
public sealed class ReturningNodeSpecs : BucketNodes
{
    private const string Eventual = "(id int PRIMARY KEY) WITH (consistency = 'eventual')";

    [Fact]
    [StartsProcesses]
    public async Task A_restore_should_not_resurrect_the_rows_of_emptied_tables()
    {
        var nodes = await StartAsync();
        string[] tables = ["job", "strong", "eventual", "truncated"];
        await RunAsync(nodes[0], $"CREATE TABLE strong (id int PRIMARY KEY); CREATE TABLE eventual {Eventual}; CREATE TABLE truncated {Eventual}");
        foreach (var table in tables) await RunAsync(nodes[0], $"INSERT INTO {table} (id) VALUES (1), (2)");
        await UntilAllHaveAsync("2");
        var backup = Folder.Below("backup.tar");
        await CommandAsync(nodes[2], "backup", backup);

        await RunAsync(nodes[2], "DELETE FROM job; DELETE FROM strong; DELETE FROM eventual; TRUNCATE truncated");
        await UntilAllHaveAsync("0");
        foreach (var database in nodes.Select(node => node.Databases.Find(DatabaseName.Data)!))
        {
            await database.CommitAsync(new CommitRequest.Sync());
            await database.CommitAsync(new CommitRequest.Settle(database.LogEnd));
        }

        await nodes[2].StopAsync();
        await CommandAsync(nodes[2], "restore", backup);
        await nodes[2].StartAgainAsync();

        var restored = nodes[2].Databases.Find(DatabaseName.Data)!;
        await Wait.UntilAsync(() => restored.Engine.Positions.SetBackAt is null, "the full copy ends");
        await restored.CommitAsync(new CommitRequest.Sync());
        Assert.Equal(0, restored.Engine.Counts.Rows.Values.Sum());
        await UntilAllHaveAsync("0");
        await nodes[2].RunAsync(new { operation = "verify_database", database = "data" });
        await UntilAllHaveAsync("0");
        Assert.Empty(RecoveryTables(nodes[2]));

        Task UntilAllHaveAsync(string rows) =>
            Task.WhenAll(nodes.SelectMany(_ => tables, (node, table) => UntilAsync(node, $"SELECT count(*) FROM data.{table}", rows)));
    }

    [Fact]
    public async Task A_drop_should_keep_the_rows_that_the_dropping_node_had_not_received()
    {
        var nodes = await StartAsync();
        var (office, shop) = (nodes[..2], nodes[2]);
        string[] tables = ["data.gone", "data.recreated", "data.truncated", "other.sale"];
        await RunAsync(office[0], $"CREATE DATABASE other; CREATE TABLE idle {Eventual}; INSERT INTO idle VALUES (1)");
        foreach (var table in tables) await RunAsync(office[0], $"CREATE TABLE {table} {Eventual}; INSERT INTO {table} VALUES (1)");
        foreach (var table in tables) await UntilAsync(shop, $"SELECT id FROM {table}", "1");

        await Task.WhenAll(office.Select(node => node.StopAsync()));
        foreach (var name in tables.Select(table => table.Split('.')))
            await shop.CallAsync(new { operation = "upsert", database = name[0], table = name[1], records = new[] { new { id = 2 } } });
        await shop.StopAsync();
        await Task.WhenAll(office.Select(node => node.StartAgainAsync()));
        await RunAsync(
            await Voters.LeaderAsync(office),
            $"DROP TABLE gone, recreated, idle; CREATE TABLE recreated {Eventual}; TRUNCATE truncated; DROP DATABASE other");
        await shop.StartAgainAsync();

        await UntilAsync(shop, "SELECT count(*) FROM data.truncated", "0");
        await Wait.UntilAsync(() => shop.Databases.Find(new("other"))!.Engine.Catalog.Find(new("sale")) is null, "the drop arrives");
        var kept = RecoveryTables(shop);
        Assert.Equal(tables, kept.Select(name => name.Split('_')[0]));
        foreach (var table in kept)
        {
            await UntilAsync(shop, $"SELECT id FROM {table}", "2");
            await Wait.UntilAsync(() => HasAlarmAsync(table), "an alarm names the table");
            await shop.CallAsync(new { operation = "drop_table", database = table.Split('.')[0], table = table.Split('.')[1] });
            await Wait.UntilAsync(async () => !await HasAlarmAsync(table), "the alarm ends");
        }

        async Task<bool> HasAlarmAsync(string table) =>
            $"{await shop.CallAsync(new { operation = "cluster_status" })}".Contains(table, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_first_copy_from_a_bucket_should_not_resurrect_the_rows_of_emptied_tables(bool isLogTrimmed)
    {
        var member = await Node([("STORAGE_BUCKET_URL", Bucket.Url), ("POSTGRES_PORT", "5432"), .. Bucket.Secrets]).StartAndWaitAsync();
        await RunAsync(member, $"CREATE TABLE strong (id int PRIMARY KEY); CREATE TABLE eventual {Eventual}; CREATE TABLE later {Eventual}");
        await RunAsync(member, "INSERT INTO strong VALUES (1), (2); INSERT INTO eventual VALUES (1), (2)");
        await TestBucket.UntilFollowingAsync(member);
        await ReachAsync(member);
        var joiner = Node();
        Assert.DoesNotContain("copied from a peer", await Bucket.RestoreAsync(joiner, joins: true), StringComparison.Ordinal);

        await RunAsync(member, "DELETE FROM strong; DELETE FROM eventual; INSERT INTO later VALUES (1)");
        await ReachAsync(member);
        var database = member.Databases.Find(DatabaseName.Data)!;
        await database.CommitAsync(new CommitRequest.Settle(database.LogEnd));
        if (isLogTrimmed) await database.CommitAsync(new CommitRequest.TrimLog(database.LogEnd));
        await joiner.StartAgainAsync();
        Assert.Equal("2", await SqlAsync(joiner, "SELECT count(*) FROM data.eventual"));
        await TestBucket.JoinAsync(joiner, member);

        await UntilAsync(joiner, "SELECT id FROM data.later", "1");
        await WriteAsync(joiner, "INSERT INTO data.later (id) VALUES (2)");
        await UntilAsync(member, "SELECT count(*) FROM data.later", "2");
        foreach (var node in new[] { joiner, member })
        {
            await UntilAsync(node, "SELECT count(*) FROM data.strong", "0");
            await UntilAsync(node, "SELECT count(*) FROM data.eventual", "0");
        }
    }

    [Fact]
    public async Task A_drop_of_a_fully_sharded_table_should_keep_the_rows_of_an_absent_replica()
    {
        var nodes = await StartAsync();
        var (office, shop) = (nodes[..2], nodes[2]);
        var sharded = $$"""(id int PRIMARY KEY) WITH (residency = '{"nodes": ["{{office[0].Address}}", "{{shop.Address}}"]}')""";
        string[] tables = ["gone", "truncated"];
        foreach (var table in tables) await RunAsync(office[0], $"CREATE TABLE {table} {sharded}; INSERT INTO {table} VALUES (1)");
        await TestBucket.UntilPlacedAsync(nodes);

        await Task.WhenAll(office.Select(node => node.StopAsync()));
        foreach (var table in tables) await shop.CallAsync(new { operation = "upsert", table, records = new[] { new { id = 2 } } });
        await shop.StopAsync();
        await Task.WhenAll(office.Select(node => node.StartAgainAsync()));
        await Voters.LeaderAsync(office);
        await RunAsync(office[0], "DROP TABLE gone; TRUNCATE truncated");
        await shop.StartAgainAsync();

        await Wait.UntilAsync(() => RecoveryTables(shop).Count == 2, "the rows are kept");
        foreach (var table in RecoveryTables(shop)) await UntilAsync(shop, $"SELECT id FROM {table}", "2");
        foreach (var node in nodes) await UntilAsync(node, "SELECT count(*) FROM data.truncated", "0");
    }

    [Fact]
    public async Task A_replicated_drop_of_a_database_should_keep_only_the_rows_that_were_not_replicated()
    {
        var nodes = await StartAsync();
        var (office, shop) = (nodes[0], nodes[2]);
        foreach (var database in new[] { "idle", "busy" })
        {
            await RunAsync(office, $"CREATE DATABASE {database}; CREATE TABLE {database}.declared {Eventual}");
            await CreateAsync(office, "plain", database: database);
            foreach (var table in new[] { "declared", "plain" })
            {
                await UntilAsync(shop, $"SELECT count(*) FROM {database}.{table}", "0");
                await WriteAsync(shop, $"INSERT INTO {database}.{table} (id) VALUES (1)");
                foreach (var node in nodes) await UntilAsync(node, $"SELECT id FROM {database}.{table}", "1");
            }
        }

        var dropped = await office.CallAsync(new { operation = "drop_database", database = "idle", replicated = true });
        Assert.All(dropped.GetProperty("replicated").EnumerateArray(), peer => Assert.Contains("successfully deleted", $"{peer}", StringComparison.Ordinal));
        Assert.Empty(nodes.SelectMany(RecoveryTables));

        await shop.CallAsync(new { operation = "pause_link", hostname = "*" });
        foreach (var table in new[] { "declared", "plain" }) await WriteAsync(shop, $"INSERT INTO busy.{table} (id) VALUES (2)");
        var answer = $"{await office.CallAsync(new { operation = "drop_database", database = "busy", replicated = true })}";

        Assert.Equal(["busy.declared", "busy.plain"], RecoveryTables(shop).Select(name => name.Split('_')[0]));
        await CreateAsync(office, "plain", database: "busy");
        await WriteAsync(office, "INSERT INTO busy.plain (id) VALUES (3)");
        await shop.CallAsync(new { operation = "resume_link", hostname = "*" });
        await UntilAsync(shop, "SELECT id FROM busy.plain", "3");
        await WriteAsync(shop, "INSERT INTO busy.plain (id) VALUES (4)");
        foreach (var node in nodes) await UntilAsync(node, "SELECT id FROM busy.plain ORDER BY id", "3 4");
        foreach (var table in RecoveryTables(shop))
        {
            Assert.Contains(table, answer, StringComparison.Ordinal);
            await UntilAsync(shop, $"SELECT id FROM {table}", "2");
        }
    }

    private static async Task CommandAsync(LocalNode node, params string[] arguments)
    {
        var (code, output, error) = await HarperCommand.RunAsync(node.Root, arguments);
        Assert.True(code == 0, output + error);
    }

    private static List<string> RecoveryTables(LocalNode node) =>
    [
        .. node.Databases.All.SelectMany(database => database.Engine.Catalog.Tables.Keys, (database, table) => $"{database.Name}.{table}")
            .Where(name => name.Contains("_dropped_", StringComparison.Ordinal)).Order(StringComparer.Ordinal),
    ];

    private static async Task RunAsync(LocalNode node, string statements)
    {
        using var probe = await PgProbe.LogInAsync(node.Address);
        foreach (var sql in statements.Split(';'))
        {
            var answer = "";
            await Wait.UntilAsync(async () => !(answer = await probe.AskAsync(sql)).Contains("57P03", StringComparison.Ordinal), sql);
            Assert.False(answer.Contains("error", StringComparison.Ordinal), $"{sql}: {probe.Complaint}");
        }
    }

    private async Task<LocalNode[]> StartAsync()
    {
        var nodes = Enumerable.Range(0, 3).Select(_ => Node(("POSTGRES_PORT", "5432"))).ToArray();
        foreach (var node in nodes) node.GiveKey();
        await Task.WhenAll(nodes.Select(node => node.StartAndWaitAsync()));
        await Voters.JoinAsync(nodes);
        return nodes;
    }
}
