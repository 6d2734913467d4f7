using Harper.Core.Identity;
using Harper.Tests.Buckets;
using Harper.Tests.Postgres;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Buckets.TestBucket;

namespace Harper.Tests.Agreement;

/// <summary>The bucket has what SQL declares, because declarations are rows of the log.</summary>
[Slow]
public sealed class DeclaredBucketSpecs : BucketNodes
{
    [Fact]
    public async Task A_restore_should_give_the_schema_of_its_moment_with_its_rows()
    {
        var node = await Node([("STORAGE_BUCKET_URL", Bucket.Url), ("POSTGRES_PORT", "5432"), .. Bucket.Secrets]).StartAndWaitAsync();
        using var probe = await PgProbe.LogInAsync(node.Address);
        await RunAsync("CREATE TABLE first (id int PRIMARY KEY)");
        await UntilFollowingAsync(node);
        await RunAsync("CREATE TABLE dog (id int PRIMARY KEY, age int, chip text); INSERT INTO dog VALUES (1, 3, 'a'), (2, 4, 'b')");
        await RunAsync("ALTER TABLE dog RENAME age TO years");
        var renamed = await MomentAsync();
        await RunAsync("ALTER TABLE dog DROP chip; ALTER TABLE dog RENAME TO pet; DELETE FROM pet WHERE id = 2");
        await StopAsync(node);

        Assert.Equal("3:a 4:b", await RestoredAsync(renamed, "SELECT years, chip FROM data.dog ORDER BY id"));
        Assert.Equal("1:3", await RestoredAsync(null, "SELECT * FROM data.pet"));

        async Task RunAsync(string sql) => Assert.DoesNotContain("error", await probe.AskAsync(sql), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Restore_and_undo_should_tell_apart_tables_that_were_renamed_in_place(bool isUploadedBeforeRename)
    {
        var node = await Node([("STORAGE_BUCKET_URL", Bucket.Url), ("POSTGRES_PORT", "5432"), .. Bucket.Secrets]).StartAndWaitAsync();
        using var probe = await PgProbe.LogInAsync(node.Address);
        await RunAsync("CREATE TABLE dog (id int PRIMARY KEY, n int); CREATE TABLE cat (id int PRIMARY KEY, n int)");
        await UntilFollowingAsync(node);
        await RunAsync("INSERT INTO dog SELECT i, 1 FROM generate_series(1, 1100) i; INSERT INTO cat SELECT i, 2 FROM generate_series(2, 1101) i");
        var until = await MomentAsync();
        if (isUploadedBeforeRename) await JobAsync(node, new { operation = "undo_table", table = "dog", until, preview = true }, "COMPLETE");
        await RunAsync("ALTER TABLE dog RENAME TO pet; ALTER TABLE cat RENAME TO dog");

        // The segment that covers the last instant before the rename lists the tables under their new names.
        if (!isUploadedBeforeRename) until = Math.Ceiling(node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Find(new("dog"))!.RenamedAt) - 1;
        await RunAsync("DELETE FROM pet WHERE id = 1; UPDATE dog SET n = 0 WHERE id < 9");
        await node.CallAsync(new { operation = "create_table", table = "cat", primary_key = "id" });
        await node.CallAsync(new { operation = "insert", table = "cat", records = new[] { new { id = 1, n = 7 } } });

        await JobAsync(node, new { operation = "undo_table", table = "dog", until, delete_newer = true }, "COMPLETE");
        Assert.Equal("2200", await probe.RowsAsync("SELECT sum(n) FROM dog"));
        var refusal = await JobAsync(node, new { operation = "undo_table", table = "cat", until }, "ERROR");
        Assert.Contains("was renamed to", $"{refusal}", StringComparison.Ordinal);
        await StopAsync(node);

        Assert.Equal("1100 | 2200", await RestoredAsync(until, "SELECT sum(n) FROM data.dog", "SELECT sum(n) FROM data.cat"));
        Assert.Equal("1099 | 2200 | 7", await RestoredAsync(null, "SELECT sum(n) FROM data.pet", "SELECT sum(n) FROM data.dog", "SELECT n FROM data.cat"));

        async Task RunAsync(string sql) => Assert.DoesNotContain("error", await probe.AskAsync(sql), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_undo_should_keep_the_constraints_and_write_only_what_its_table_had()
    {
        var node = await Node([("STORAGE_BUCKET_URL", Bucket.Url), ("POSTGRES_PORT", "5432"), .. Bucket.Secrets]).StartAndWaitAsync();
        using var probe = await PgProbe.LogInAsync(node.Address);
        await probe.AskAsync("CREATE TABLE team (id int PRIMARY KEY, name text); CREATE TABLE mate (team int REFERENCES team ON DELETE CASCADE)");
        await UntilFollowingAsync(node);
        await probe.AskAsync("INSERT INTO team VALUES (1); INSERT INTO mate VALUES (1)");
        var until = await MomentAsync();
        await probe.AskAsync("ALTER TABLE team ALTER name SET DEFAULT 'new'");
        await probe.AskAsync("DELETE FROM team; INSERT INTO team VALUES (2); INSERT INTO mate VALUES (2)");

        Assert.Contains("violates foreign key constraint", await UndoAsync("mate", deletesNewer: false, "ERROR"), StringComparison.Ordinal);
        Assert.Contains("violates foreign key constraint", await UndoAsync("team", deletesNewer: true, "ERROR"), StringComparison.Ordinal);
        await UndoAsync("team", deletesNewer: false, "COMPLETE");
        await UndoAsync("mate", deletesNewer: false, "COMPLETE");
        Assert.Equal("1|null; 2|new", await probe.RowsAsync("SELECT id, name FROM team JOIN mate ON mate.team = id ORDER BY id"));

        await probe.AskAsync("DROP TABLE mate");
        Assert.Contains("run its CREATE TABLE first", await UndoAsync("mate", deletesNewer: false, "ERROR"), StringComparison.Ordinal);
        await probe.AskAsync("CREATE TABLE mate (team int REFERENCES team)");
        await UndoAsync("mate", deletesNewer: false, "COMPLETE");
        Assert.Equal("1", await probe.RowsAsync("SELECT team FROM mate"));

        async Task<string> UndoAsync(string table, bool deletesNewer, string ending) =>
            $"{await JobAsync(node, new { operation = "undo_table", table, until, delete_newer = deletesNewer }, ending)}";
    }
}
