using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.Sites;

namespace Harper.Tests.Postgres;

/// <summary>An active-active database that also has strongly consistent tables.</summary>
[Slow]
public sealed class MixedConsistencySpecs(Sites sites) : IClassFixture<Sites>
{
    [Fact]
    public async Task Only_what_may_read_a_strongly_consistent_table_should_ask_the_leader()
    {
        await RunAsync(
            sites.Office, "CREATE TABLE ledger (n int) WITH (consistency = cluster); CREATE TABLE item (id serial); CREATE VIEW listed AS TABLE item",
            "CREATE FUNCTION items() RETURNS bigint STABLE LANGUAGE sql AS 'SELECT count(*) FROM item'");
        await sites.UntilReservedAsync();
        var locks = sites.Shop.Running.Data!.Writes.Agreed!.Locks;
        var requests = locks.Requests;

        await sites.PartitionedAsync(() => RunAsync(
            sites.Shop, "INSERT INTO item DEFAULT VALUES", "SELECT items(), nextval('item_id_seq') FROM listed, pg_class", "LISTEN sold",
            "BEGIN; LOCK item; DO $$ BEGIN DELETE FROM item; END $$; COMMIT", "CREATE TEMP TABLE basket (id int)",
            "SET harper.read = local", "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE item; COMMIT"));

        Assert.Equal(requests, locks.Requests);
        await sites.PrepareAsync("CREATE FUNCTION entries() RETURNS bigint STABLE LANGUAGE sql AS 'SELECT count(*) FROM ledger'");
        await RunAsync(sites.Office, "INSERT INTO ledger VALUES (1)");
        Assert.Equal("1; SELECT 1", await AskAsync(sites.Shop, "SELECT entries()"));
    }

    [Fact]
    public async Task DDL_that_has_waited_for_a_conversion_should_hold_the_lock_of_the_leader()
    {
        await RunAsync(sites.Office, "CREATE TABLE moving (n int)");
        using PgProbe first = await PgProbe.LogInAsync(sites.Office.Address), second = await PgProbe.LogInAsync(sites.Office.Address);
        await RunAsync(first, "BEGIN; ALTER TABLE moving SET (consistency = cluster)");
        var renaming = RunAsync(second, "BEGIN; ALTER TABLE moving RENAME n TO m");
        await Wait.UntilAsync(() => sites.Office.Running.Data!.Writes.Agreed!.LockWaiters > 0, "the rename waits");

        await RunAsync(first, "COMMIT");
        await renaming;
        await sites.UntilReplicatedAsync();

        Assert.Contains("error 55P03", await AskAsync(sites.Shop, "BEGIN; LOCK moving NOWAIT"));
    }

    [Fact]
    public async Task A_conversion_should_not_discard_the_rule_of_set_residency()
    {
        await RunAsync(sites.Office, "CREATE TABLE reading (id int PRIMARY KEY) WITH (constraints = cluster)", "INSERT INTO reading VALUES (1)");
        await sites.Office.CallAsync(new { operation = "set_residency", table = "reading", residency = new { copies = 1 } });

        Assert.Contains("sharded table", await AskAsync(sites.Office, "ALTER TABLE reading SET (consistency = cluster)"));
        Assert.Contains("sharded table", await AskAsync(sites.Office, "ALTER TABLE reading SET (constraints = local)"));

        await sites.Office.CallAsync(new { operation = "set_residency", table = "reading", replicateTo = 0 });
        await RunAsync(sites.Office, "ALTER TABLE reading SET (consistency = cluster)");
        await sites.ExpectAsync("TABLE reading", "1");
    }

    [Fact]
    public async Task A_dump_should_not_name_a_residency_that_was_removed()
    {
        const string Dumped = "SET search_path = ''; SELECT description FROM pg_description WHERE objoid = 'public.sample'::regclass";
        await RunAsync(sites.Office, "CREATE TABLE sample (id int PRIMARY KEY) WITH (constraints = cluster)");
        await sites.Office.CallAsync(new { operation = "set_residency", table = "sample", residency = new { copies = 1 } });
        Assert.Contains("residency", await AskAsync(sites.Office, Dumped));

        await sites.Office.CallAsync(new { operation = "set_residency", table = "sample", residency = new { } });

        Assert.Contains("harper: WITH (consistency = eventual)", await AskAsync(sites.Office, Dumped));
    }

    [Fact]
    public async Task A_deadlock_between_local_locks_and_those_of_the_leader_should_end()
    {
        await sites.PrepareAsync("CREATE TABLE account (n int) WITH (consistency = cluster); CREATE TABLE cart (n int)");
        using PgProbe first = await PgProbe.LogInAsync(sites.Shop.Address), second = await PgProbe.LogInAsync(sites.Shop.Address);
        await RunAsync(first, "BEGIN; LOCK account");
        await RunAsync(second, "BEGIN; LOCK cart");

        var survivor = RunAsync(second, "LOCK account", "COMMIT");

        Assert.StartsWith("error 40P01", await first.AskAsync("LOCK cart"));
        await RunAsync(first, "ROLLBACK");
        await survivor;
    }

    [Fact]
    public async Task A_deadlock_with_a_write_that_waits_for_a_rewrite_should_end()
    {
        await sites.PrepareAsync("CREATE TABLE price (n int) WITH (consistency = cluster); CREATE TABLE sale (n int)");
        using PgProbe writer = await PgProbe.LogInAsync(sites.Shop.Address), rewriter = await PgProbe.LogInAsync(sites.Office.Address);
        await RunAsync(writer, "BEGIN; LOCK price; INSERT INTO sale VALUES (1)");
        await RunAsync(rewriter, "BEGIN; ALTER TABLE sale ALTER n TYPE text");

        var (committing, locking) = (writer.AskAsync("COMMIT"), rewriter.AskAsync("LOCK price; ROLLBACK"));

        Assert.Single(await Task.WhenAll(committing, locking), answer => answer.StartsWith("error 40P01", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_write_that_waits_for_a_rewrite_should_obey_lock_timeout()
    {
        const string Insert = "SET lock_timeout = 100; INSERT INTO visit VALUES (1)";
        await sites.PrepareAsync("CREATE TABLE visit (n int)");
        using var rewriter = await PgProbe.LogInAsync(sites.Office.Address);
        await RunAsync(rewriter, "BEGIN; ALTER TABLE visit ALTER n TYPE text");

        Assert.Contains("error 55P03", await AskAsync(sites.Shop, Insert));
        await sites.PartitionedAsync(async () => Assert.Contains("error 55P03", await AskAsync(sites.Shop, Insert)));
    }
}
