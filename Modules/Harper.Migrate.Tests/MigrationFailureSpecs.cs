using Harper.Migrate;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.PostgresMigration.MigratedDatabase;

namespace Harper.Tests.PostgresMigration;

[StartsProcesses, Slow]
public sealed class MigrationFailureSpecs(MigrationServers servers) : IClassFixture<MigrationServers>
{
    private const string Items = "CREATE TABLE item (id serial PRIMARY KEY, n int); INSERT INTO item (n) VALUES (1), (2)";
    private const string Slot = "FROM pg_replication_slots WHERE database = current_database()";

    [Fact]
    public async Task A_cutover_should_fail_until_the_source_is_quiet_and_equal()
    {
        await using var database = await servers.CreateAsync(Items);
        await database.FollowAsync();
        await using var writer = await database.Migration.Source.OpenAsync(default);
        await writer.ExecuteAsync("BEGIN; UPDATE public.item SET n = 5");
        await AssertFailsAsync("still being written", database.CutOverAsync());
        await writer.ExecuteAsync("COMMIT");
        var writing = database.Migration with { Print = _ => database.SourceAsync("UPDATE item SET n = n").Wait() };
        await AssertFailsAsync("still being written", writing.CutOverAsync(compares: true, reverse: null, default));
        await database.TargetAsync("UPDATE item SET n = 6 WHERE id = 1");
        await AssertFailsAsync("public.item has different values", database.CutOverAsync());

        await database.StopAsync();
        await writer.ExecuteAsync("SET synchronous_commit = off; UPDATE public.item SET n = 7; INSERT INTO public.item DEFAULT VALUES");
        await database.CutOverAsync();
        await database.AssertEqualAsync();
        Assert.Equal("4", await database.TargetAsync("INSERT INTO item DEFAULT VALUES RETURNING id"));
        await database.CutOverAsync();
        Assert.Equal("5", await database.TargetAsync("INSERT INTO item DEFAULT VALUES RETURNING id"));
        await AssertFailsAsync("too late", database.CutOverAsync(reverses: true));
    }

    [Fact]
    public async Task A_fallback_should_fail_until_the_source_has_everything()
    {
        await using var other = await servers.CreateAsync();
        await other.TargetAsync("CREATE TABLE unrelated (n int)");
        await servers.Nodes[0].CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        await using var database = await servers.CreateAsync(Items);
        var migration = database.Migration;
        await database.FollowAsync();
        await AssertFailsAsync("reverse replication", migration.CutOverAsync(compares: false, new ServerUrl(database.To + "x", "--reverse-url"), default));
        await AssertFailsAsync("is not the target database", migration.CutOverAsync(compares: false, other.Migration.To, default));
        Assert.Equal("", await database.TargetAsync("SELECT pubname FROM pg_publication"));
        Assert.DoesNotContain(SecuredNode.Password, await File.ReadAllTextAsync(Path.Combine(servers.Postgres.Host, "log")), StringComparison.Ordinal);
        await AssertFailsAsync("needs an earlier", migration.FallBackAsync(default));
        await database.CutOverAsync(reverses: true);

        await database.TargetAsync("CREATE TABLE later (n int)");
        await AssertFailsAsync("only the target has public.later.n.", migration.FallBackAsync(default));
        await database.SourceAsync("CREATE TABLE later (n int)");
        await database.TargetAsync("INSERT INTO later VALUES (1)");
        await AssertFailsAsync("ADD TABLE public.later at the target", migration.FallBackAsync(default));
        await database.SourceAsync("DROP TABLE later");
        await database.TargetAsync("DROP TABLE later; CREATE SEQUENCE ticket");
        await AssertFailsAsync("only the target has the sequence public.ticket.", migration.FallBackAsync(default));
        await database.SourceAsync("CREATE SEQUENCE ticket");
        await using var writer = await migration.Target.OpenAsync(default);
        await writer.ExecuteAsync("BEGIN; INSERT INTO item DEFAULT VALUES");
        await AssertFailsAsync("still being written", migration.FallBackAsync(default));
        await writer.ExecuteAsync("COMMIT");
        var writing = migration with { Print = _ => database.TargetAsync("UPDATE item SET n = n + 1").Wait() };
        await AssertFailsAsync("still being written", writing.FallBackAsync(default));
        await migration.FallBackAsync(default);
        await database.AssertEqualAsync();
        Assert.Equal("t", await database.SourceAsync("INSERT INTO item DEFAULT VALUES RETURNING id > 3"));
        Assert.Equal("", await database.TargetAsync("SELECT slot_name FROM pg_replication_slots"));
    }

    [Theory]
    [InlineData("ALTER TABLE item ADD note text; UPDATE item SET note = 'a'", "public.item")]
    [InlineData("ALTER TABLE item ALTER n TYPE int USING n * 100", "public.item.n")]
    [InlineData("CREATE TABLE later AS SELECT 1 AS n; UPDATE later SET n = 2", "public.later")]
    public async Task A_schema_change_should_stop_the_migration(string change, string name)
    {
        await using var database = await servers.CreateAsync(Items);
        await database.FollowAsync();
        await database.SourceAsync(change);
        await AssertFailsAsync($"schema has changed: {name}", database.Running);
        await AssertFailsAsync($"schema has changed: {name}", database.CutOverAsync());
        await Migration.AbortAsync(database.Migration.From, _ => { }, default);
        await database.AssertSourceIsCleanAsync();
    }

    [Fact]
    public async Task A_rewrite_that_may_be_harmless_should_need_the_comparison()
    {
        await using var database = await servers.CreateAsync($"{Items}; ALTER TABLE item ADD added int DEFAULT 1; CREATE TABLE tuned (id int PRIMARY KEY)");
        await database.FollowAsync();
        await database.SourceAsync("ALTER TABLE tuned ALTER id SET STATISTICS 10; GRANT SELECT (id) ON tuned TO PUBLIC");
        await database.SourceAsync("VACUUM FULL item");
        await AssertFailsAsync("public.item.added. Run --cutover without", database.Migration.CutOverAsync(compares: false, reverse: null, default));
        await database.CutOverAsync();
    }

    [Theory]
    [InlineData("pg_drop_replication_slot(slot_name)", "dropped or invalidated")]
    [InlineData("pg_replication_slot_advance(slot_name, pg_current_wal_lsn())", "ahead of the target")]
    public async Task A_gap_in_the_changes_should_be_refused(string call, string problem)
    {
        await using var database = await servers.CreateAsync(Items);
        await database.FollowAsync();
        await database.StopAsync();
        await database.UntilAsync(async () => await database.SourceAsync($"SELECT active {Slot}") == "f", "the slot is released");
        await database.SourceAsync("DELETE FROM item");
        await database.SourceAsync($"SELECT {call} {Slot}");
        await AssertFailsAsync(problem, database.Start());
    }

    [Fact]
    public async Task A_missing_row_should_stop_the_migration()
    {
        await using var database = await servers.CreateAsync(Items);
        await database.FollowAsync();
        await database.TargetAsync("DELETE FROM item WHERE id = 2");
        await database.SourceAsync("UPDATE item SET n = 0");
        await AssertFailsAsync("that the target lacks", database.Running);
    }

    [Fact]
    public async Task A_quiet_migration_should_release_the_wal_and_end_at_an_abort()
    {
        await using var database = await servers.CreateAsync(Items);
        await database.FollowAsync();
        await database.SourceAsync("VACUUM FULL ANALYZE item");
        await database.SourceAsync("REINDEX TABLE CONCURRENTLY item");
        await using var other = await servers.CreateAsync(Items);
        var position = await other.SourceAsync("SELECT pg_current_wal_lsn()");
        await database.UntilAsync(async () => await database.SourceAsync($"SELECT confirmed_flush_lsn >= '{position}' {Slot}") == "t", "the slot advances");
        await database.StopAsync();
        await database.FollowAsync();
        await AssertFailsAsync("another database", (database.Migration with { From = other.Migration.From }).AbortAsync(default));
        await database.Migration.AbortAsync(default);
        await AssertFailsAsync("aborted", database.Running);
        await database.AssertSourceIsCleanAsync();
    }

    [Fact]
    public async Task Tables_from_different_snapshots_should_get_each_change_once()
    {
        await using var database = await servers.CreateAsync("""
            CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id int REFERENCES a); ALTER TABLE b REPLICA IDENTITY FULL;
            INSERT INTO a VALUES (1); INSERT INTO b VALUES (1)
            """);

        // An open transaction delays the slot until the target has the table, where a lock then pauses the copy.
        await using var source = await database.Migration.Source.OpenAsync(default);
        await using var target = await database.Migration.Target.OpenAsync(default);
        await source.ExecuteAsync("BEGIN; SELECT txid_current()");
        _ = database.Start();
        await database.UntilAsync(() => target.IsTrueAsync("SELECT to_regclass('a') IS NOT NULL"), "the schema exists");
        await target.ExecuteAsync("BEGIN; LOCK a");
        await source.ExecuteAsync("COMMIT");
        await database.UntilAsync(() => source.IsTrueAsync($"SELECT true {Slot} AND temporary AND confirmed_flush_lsn IS NOT NULL"), "the snapshot exists");
        await database.SourceAsync("DELETE FROM b; TRUNCATE b; INSERT INTO a VALUES (2); INSERT INTO b VALUES (2)");
        await AssertFailsAsync("not complete", database.CutOverAsync());
        await target.ExecuteAsync("COMMIT");
        await database.UntilPrintedAsync(Following);
        Assert.Equal("2", await database.TargetAsync("SELECT count(DISTINCT lsn) FROM harper_migrate.step WHERE kind = 'Copy'"));
        await database.CatchUpAsync();
        await database.AssertEqualAsync();
    }

    [Fact]
    public async Task A_retry_should_name_the_server_that_failed()
    {
        await using var database = await servers.CreateAsync(Items);
        await database.FollowAsync();
        await database.SourceAsync("UPDATE item SET n = 0");
        await database.CatchUpAsync();
        await database.SourceAsync($"SELECT pg_terminate_backend(active_pid) {Slot}");
        await database.UntilPrintedAsync("Retrying after an error");
        Assert.Matches("Retrying after an error: .*the source", database.Output);
    }

    [Fact]
    public async Task A_second_command_should_take_over_and_survive_crashes_of_both_servers()
    {
        const string Insert = "INSERT INTO log SELECT generate_series(1, 500)";
        await using var database = await servers.CreateAsync("CREATE TABLE log (n int); ALTER TABLE log REPLICA IDENTITY FULL");
        using (var first = database.Command())
        {
            await first.UntilPrintedAsync(Following);
            _ = database.Start();
            await database.UntilPrintedAsync("Another harper migrate");
            await database.SourceAsync(Insert);
        }

        await database.CatchUpAsync();
        await database.SourceAsync(Insert);
        await servers.Postgres.CrashAsync();
        await database.CatchUpAsync();
        await database.SourceAsync(Insert);
        await servers.Nodes[0].KillAsync();
        await database.SourceAsync(Insert);
        await servers.Nodes[0].StartAgainAsync();
        await database.CatchUpAsync();
        await database.AssertEqualAsync();
    }
}
