using Harper.Core.Identity;
using Harper.Tests.Buckets;
using Harper.Tests.Postgres;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Buckets.TestBucket;

namespace Harper.Tests.Agreement;

/// <summary>Readers of past rows apply the schema changes that came after those rows.</summary>
[Slow]
public sealed class SchemaHistorySpecs : BucketNodes
{
    [Fact]
    public async Task An_undo_should_fit_past_rows_to_the_current_columns()
    {
        // ALTER TABLE rewrites a small table, and changes only the declaration of a large one.
        (int Rows, string Change, string Expected)[] cases =
        [
            (1100, "ALTER TABLE @ ADD c int DEFAULT 7", "1|1|7; 2|2|7"),
            (1100, "ALTER TABLE @ ADD c int NOT NULL DEFAULT 7; ALTER TABLE @ ALTER c SET DEFAULT 8", "1|1|7; 2|2|7"),
            (1100, "ALTER TABLE @ DROP n", "1; 2"),
            (2, "ALTER TABLE @ ADD c int NOT NULL DEFAULT 7", "1|1|7; 2|2|7"),
            (2, "ALTER TABLE @ ADD c int; UPDATE @ SET c = 9, n = 0", "1|1|null; 2|2|9"),
            (2, "ALTER TABLE @ RENAME n TO m; ALTER TABLE @ RENAME id TO k", "1|1; 2|2"),
            (2, "ALTER TABLE @ RENAME n TO m; ALTER TABLE @ ADD c int DEFAULT 7", "1|1|7; 2|2|7"),
            (2, "ALTER TABLE @ ADD c int GENERATED ALWAYS AS (n * 2) STORED", "1|1|2; 2|2|4"),
            (2, "ALTER TABLE @ DROP n; ALTER TABLE @ ADD n int", "1|1; 2|2"),
            (2, "ALTER TABLE @ ALTER n TYPE bigint", "1|1; 2|2"),
            (2, "ALTER TABLE @ ALTER n TYPE boolean USING n > 1", "refused"),
            (2, "ALTER TABLE @ ALTER n TYPE numeric USING n::numeric", "1|1; 2|2"),
            (2, "ALTER TABLE @ ALTER n TYPE bigint USING n * 100", "refused"),
            (2, "ALTER TABLE @ ALTER n TYPE int USING -n; ALTER TABLE @ RENAME n TO m", "refused"),
            (2, "ALTER TABLE @ ALTER id TYPE int USING id + 10", "refused"),
            (2, "ALTER TABLE @ RENAME n TO m; ALTER TABLE @ ADD n int", "refused"),
            (2, "ALTER TABLE @ ADD c serial", "refused"),
        ];
        var node = await Node([("STORAGE_BUCKET_URL", Bucket.Url), ("POSTGRES_PORT", "5432"), .. Bucket.Secrets]).StartAndWaitAsync();
        using var probe = await PgProbe.LogInAsync(node.Address);
        foreach (var (index, (rows, _, _)) in cases.Index())
            await RunAsync(probe, $"t{index}", Create(rows));
        await UntilFollowingAsync(node);
        var until = await MomentAsync();

        foreach (var (index, (_, change, expected)) in cases.Index())
        {
            var table = $"t{index}";
            await RunAsync(probe, table, $"DELETE FROM @ WHERE id = 1; {change}");
            var undo = new { operation = "undo_table", table, until, delete_newer = true };
            var job = await JobAsync(node, undo, expected == "refused" ? "ERROR" : "COMPLETE");
            if (expected == "refused") Assert.Contains("--into", $"{job}", StringComparison.Ordinal);
            else Assert.Equal((change, expected), (change, await probe.RowsAsync($"SELECT * FROM {table} ORDER BY 1 LIMIT 2")));
        }
    }

    [Fact]
    public async Task The_audit_log_and_change_feeds_should_show_past_rows_with_the_current_columns()
    {
        var node = await Node(("POSTGRES_PORT", "5432")).StartAndWaitAsync();
        using var probe = await PgProbe.LogInAsync(node.Address);
        await RunAsync(probe, "dog", $"{Create(1100)}; ALTER TABLE @ RENAME n TO age; ALTER TABLE @ ADD legs int DEFAULT 4");

        var events = node.Databases.Find(DatabaseName.Data)!.ReadEvents(0, int.MaxValue).Transactions;
        var first = events.SelectMany(entry => entry.Changes).First(logged => logged.Change.Table.Value == "dog");
        Assert.Equal("age=1 id=1 legs=4", Records.Text(first.Change.Value));

        await RunAsync(probe, "dog", "ALTER TABLE @ RENAME TO pet");
        var history = await node.CallAsync(new { operation = "read_audit_log", database = "data", table = "pet" });
        var record = history[0].GetProperty("records")[0];
        Assert.Equal("1 4", $"{record.GetProperty("age")} {record.GetProperty("legs")}");
    }

    private static string Create(int rows) =>
        $"CREATE TABLE @ (id int PRIMARY KEY, n int); INSERT INTO @ SELECT i, i FROM generate_series(1, {rows}) i";

    private static async Task RunAsync(PgProbe probe, string table, string statements)
    {
        foreach (var sql in statements.Replace("@", table, StringComparison.Ordinal).Split(';'))
            Assert.DoesNotContain("error", await probe.AskAsync(sql), StringComparison.Ordinal);
    }
}
