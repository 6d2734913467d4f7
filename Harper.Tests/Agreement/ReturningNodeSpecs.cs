using Harper.Actors.Operations.Backup;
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
    public async Task A_restore_should_not_resurrect_the_rows_of_emptied_tables()
    {
        var nodes = await StartAsync();
        string[] tables = ["job", "strong", "eventual", "truncated"];
        await RunAsync(nodes[0], $"CREATE TABLE strong (id int PRIMARY KEY); CREATE TABLE eventual {Eventual}; CREATE TABLE truncated {Eventual}");
        foreach (var table in tables) await RunAsync(nodes[0], $"INSERT INTO {table} (id) VALUES (1), (2)");
        await UntilAllHaveAsync("2");
        var live = Path.Combine(nodes[2].Root, "database", "data");
        var backup = Path.Combine(nodes[2].Root, "saved");
        nodes[2].Databases.Find(DatabaseName.Data)!.Engine.SaveTo(backup);

        await RunAsync(nodes[2], "DELETE FROM job; DELETE FROM strong; DELETE FROM eventual; TRUNCATE truncated");
        await UntilAllHaveAsync("0");
        foreach (var database in nodes.Select(node => node.Databases.Find(DatabaseName.Data)!))
        {
            await database.CommitAsync(new CommitRequest.Sync());
            await database.CommitAsync(new CommitRequest.Settle(database.LogEnd));
        }

        await nodes[2].StopAsync();
        Directory.Delete(live, recursive: true);
        Directory.Delete(Path.Combine(nodes[2].Root, "consensus"), recursive: true);
        Directory.Move(backup, live);
        File.Create(Path.Combine(live, BackupArchive.RestoredMark)).Close();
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
