using Harper.Core.Consensus;
using Harper.Core.Operations;
using Harper.Core.Sql.Postgres;
using Harper.Host.CommandLine;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PrivilegeSteps;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class OperatorHintSpecs
{
    private readonly string _prefix = Loopback.TakePrefix();

    [Fact]
    public async Task A_lost_quorum_should_be_foretold_explained_and_repaired_by_its_hint()
    {
        await using LocalNode first = NodeAt(1), second = NodeAt(2);
        await Task.WhenAll(first.StartAndWaitAsync(), second.StartAndWaitAsync());
        using var probe = await AdminAsync(first, "CREATE TABLE sale (id int PRIMARY KEY)");
        var authorization = new { username = "admin", password = SecuredNode.Password };
        var joined = await second.CallAsync(new { operation = "add_node", hostname = first.Address, authorization });
        Assert.Equal(TwoVoters.Warning, joined.GetProperty("warning").GetString());
        await Wait.UntilAsync(async () => (await StatusAsync()).Warning is not null, "the status warns of two voters");

        await second.StopAsync();
        await Wait.UntilAsync(
            async () => (await StatusAsync()).Alarms.Any(alarm => alarm.Contains("has no quorum")), "the alarm has its hint");
        await FailsAsync(probe, "INSERT INTO sale VALUES (1)", "57P03");
        Assert.Matches("no quorum: .*remove_node hostname=NAME force=true.*confirm=true.*Schema changes need the quorum.*harper.read = local", probe.Complaint);
        await first.UntilLoggedAsync("This node has no Raft leader with a quorum");

        var removed = await first.CallAsync(new { operation = "remove_node", hostname = second.Address, force = true });
        Assert.Contains("Unreplicated writes are lost unless you run 'harper hand_in_writes' there", removed.GetProperty("warning").GetString());
        await Wait.UntilAsync(
            async () => (await StatusAsync()).Alarms.Any(alarm => alarm.Contains("confirm=true' now") && !alarm.Contains("Bring them back")),
            "the alarm names the step that is left");
        await first.CallAsync(new { operation = "reset_consensus", confirm = true });
        await Wait.UntilAsync(
            async () => await probe.AskAsync("DELETE FROM sale") == "DELETE 0; ready I", "writes succeed again");
        await first.UntilLoggedAsync("The quorum is restored");

        async Task<StatusPicture> StatusAsync() => StatusPicture.Of(await first.CallAsync(new { operation = "cluster_status" }));
    }

    [Fact]
    public void A_read_on_a_node_that_lags_should_name_the_disk_and_local_reads()
    {
        var behind = new OperationError(503, "This node has not received all that the cluster has decided for database 'data': try again, or ask another node");
        Assert.Matches("harper status.*a full disk.*harper.read = local", SharedErrors.Describe(behind).Hint);
    }

    [Fact]
    public async Task A_missing_index_should_show_in_the_rows_that_a_scan_reads()
    {
        const string Explain = "EXPLAIN ANALYZE SELECT note FROM sale WHERE shop = 7";
        await using var node = NodeAt(1);
        await node.StartAndWaitAsync();
        using var probe = await AdminAsync(node, "CREATE TABLE sale (id int PRIMARY KEY, shop int, note text)");
        await probe.AskAsync("INSERT INTO sale SELECT g, g, 'sold' FROM generate_series(1, 3000) g");
        Assert.Matches(@"whole table.*\(actual rows=1\); +Rows Read: 3000$", await probe.RowsAsync(Explain));

        await probe.AskAsync("CREATE INDEX ON sale (shop)");
        await Wait.UntilAsync(async () => !(await probe.RowsAsync(Explain)).Contains("Rows Read"), "the index is used");
    }

    private LocalNode NodeAt(int number)
    {
        var node = new LocalNode($"{_prefix}.{number}", ("POSTGRES_PORT", "5432"));
        node.GiveKey();
        return node;
    }
}
