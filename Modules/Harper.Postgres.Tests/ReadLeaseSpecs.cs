using Harper.Actors.Agreement;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Tests.Histories;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;
using static Harper.Tests.Postgres.Regions;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class ReadLeaseSpecs(Regions regions) : IClassFixture<Regions>
{
    private readonly string _table = $"t{Guid.NewGuid():N}";

    [Fact]
    public async Task Every_API_should_read_a_leased_table_without_a_request()
    {
        var (leader, follower, _) = await CreateAsync();
        using var probe = await LogInAsync(follower.Address);
        await RunAsync(probe, $"CREATE VIEW v{_table} AS SELECT * FROM {_table}");
        await Wait.UntilAsync(async () => await CountRequestsAsync(follower, ReadAsync) == 0, "all reads are local");
        Assert.True((await leader.CallAsync(new { operation = "describe_table", table = _table })).GetProperty("read_leases").GetBoolean());

        await RunAsync(probe, $"ALTER TABLE {_table} RESET (read_leases)");
        Assert.InRange(await CountRequestsAsync(follower, ReadAsync), 4, long.MaxValue);

        async Task ReadAsync()
        {
            Assert.Equal("first", await probe.RowsAsync($"SELECT value FROM {_table} WHERE id = 'a'"));
            Assert.Equal("first", await probe.RowsAsync($"SELECT value FROM v{_table}"));
            foreach (var read in Reads(follower)) Assert.Contains("first", (await read()).Body);
        }
    }

    [Theory]
    [InlineData("UPDATE T SET value = 'second'", "a|second")]
    [InlineData("DELETE FROM pT", "")]
    [InlineData("TRUNCATE T", "")]
    [InlineData("ALTER TABLE T DROP value", "a")]
    public async Task A_holder_should_see_a_change_as_soon_as_it_is_acknowledged(string change, string rows)
    {
        var (leader, follower, _) = await CreateAsync();
        using PgProbe writer = await LogInAsync(leader.Address), reader = await LogInAsync(follower.Address);
        await RunAsync(writer, $"CREATE TABLE p{_table} (id text PRIMARY KEY); INSERT INTO p{_table} VALUES ('a')");
        await RunAsync(writer, $"ALTER TABLE {_table} ADD FOREIGN KEY (id) REFERENCES p{_table} ON DELETE CASCADE");
        await UntilHeldAsync(follower);

        // An operation leaves the cascade to the leader.
        if (change.StartsWith("DELETE", StringComparison.Ordinal))
            await leader.CallAsync(new { operation = "delete", table = $"p{_table}", ids = (string[])["a"] });
        else await RunAsync(writer, string.Join(' ', change.Split(' ').Select(word => word == "T" ? _table : word)));
        Assert.Equal(rows, await reader.RowsAsync($"SELECT * FROM {_table}"));
        await UntilHeldAsync(follower);
    }

    [Fact]
    public async Task A_partitioned_holder_should_refuse_reads_once_a_write_has_passed_it()
    {
        var (leader, follower, _) = await CreateAsync();
        using var probe = await LogInAsync(follower.Address);
        foreach (var read in Reads(follower))
            for (var i = 0; i < 5; i++) await read();
        await UntilHeldAsync(follower);
        regions.Nodes.CutOff(follower);
        ((MovedClock)follower.Clock).Move(TimeSpan.FromMinutes(-1));
        try
        {
            await leader.CallAsync(new { operation = "update", table = _table, records = new[] { new { id = "a", value = "second" } } });
            var selecting = probe.AskAsync($"SELECT value FROM {_table}");
            Assert.All(await Task.WhenAll(Reads(follower).Select(read => read())), answer => Assert.DoesNotContain("first", answer.Body));
            Assert.DoesNotContain("first", await selecting);

            await follower.CallAsync(new { operation = "sql", sql = "SELECT * FROM data.job" });
            await RunAsync(probe, "SET harper.read = local");
            Assert.Equal("first", await probe.RowsAsync($"SELECT value FROM {_table}"));
        }
        finally
        {
            ((MovedClock)follower.Clock).Move(TimeSpan.FromMinutes(1));
            regions.Nodes.MendAll();
        }

        await UntilHeldAsync(follower);
        foreach (var read in Reads(follower)) Assert.Contains("second", (await read()).Body);
    }

    [Fact]
    public async Task A_new_leader_should_wait_for_a_lease_that_its_predecessor_has_granted()
    {
        var (leader, holder, successor) = await CreateAsync();
        await UntilHeldAsync(holder);
        regions.Nodes.CutOff(holder);
        try
        {
            await leader.CallAsync(new { operation = "set_preferred_leaders", nodes = Array.Empty<string>() });
            await Wait.UntilAsync(
                async () => (await leader.RunAsync(new { operation = "transfer_leadership", node = successor.Address })).Status == 200, "the leader moves");
            await successor.CallAsync(new { operation = "update", table = _table, records = new[] { new { id = "a", value = "second" } } });
            Assert.False(TablesOf(holder).Leases.Cover(DatabaseName.Data, [new TableName(_table)]));
        }
        finally
        {
            regions.Nodes.MendAll();
        }

        await successor.CallAsync(new { operation = "set_preferred_leaders", nodes = new[] { successor.Address } });
        await UntilHeldAsync(holder);
    }

    [Fact]
    public async Task A_history_with_jumping_clocks_should_be_linearizable()
    {
        var (leader, follower, other) = await CreateAsync();
        var record = new OneRecord(_table, "b", isCurrent: false);
        foreach (var minutes in (int[])[-5, 10, -5])
        {
            await UntilHeldAsync(follower);
            ((MovedClock)follower.Clock).Move(TimeSpan.FromMinutes(minutes));
            var writing = Task.WhenAll(record.OverwriteAsync(leader), record.OverwriteAsync(other));
            do await Task.WhenAll(regions.Voting.Select(record.ReadAsync).Append(Wait.PassAsync(TimeSpan.FromMilliseconds(10))));
            while (!writing.IsCompleted);
            await record.ReadAsync(follower);
        }

        Assert.Null(record.Violation());
    }

    [Fact]
    public async Task A_table_and_a_database_should_opt_in_by_operations_and_SQL()
    {
        var (leader, follower, _) = await regions.RolesAsync();
        using var probe = await LogInAsync(leader.Address);
        await leader.CallAsync(new { operation = "create_table", table = _table, primary_key = "id", consistency = "cluster", read_leases = true });
        await UntilHeldAsync(follower);
        Assert.Equal(400, (await leader.RunAsync(new { operation = "set_read_leases", table = _table, enabled = false })).Status);
        await leader.CallAsync(new { operation = "set_read_leases", table = _table, enabled = false, replicated = true });

        await follower.CallAsync(new { operation = "set_read_leases", enabled = true });
        await UntilHeldAsync(follower, "job");
        Assert.False(TablesOf(follower).Leases.IsLeased(DatabaseName.Data, new TableName(_table)));
        await RunAsync(probe, "ALTER DATABASE data SET harper.read_leases = off");
        Assert.False(TablesOf(leader).Leases.IsLeased(DatabaseName.Data, new TableName("job")));
    }

    [Fact]
    public async Task An_eventually_consistent_table_should_refuse_read_leases()
    {
        var (leader, _, _) = await regions.RolesAsync();
        using var probe = await LogInAsync(leader.Address);
        Assert.Contains("0A000", await probe.AskAsync($"CREATE TABLE {_table} (id int PRIMARY KEY) WITH (consistency = eventual, read_leases = true)"));
        var (status, body) = await leader.RunAsync(new { operation = "create_table", table = _table, primary_key = "id", read_leases = true });
        Assert.Equal(400, status);
        Assert.Contains("need a strongly consistent table", body.GetRawText());
    }

    [Fact]
    public async Task A_declaration_with_read_leases_should_be_refused_beside_an_earlier_release()
    {
        var (leader, _, _) = await regions.RolesAsync();
        var catalog = leader.Databases.Find(DatabaseName.Data)!.Engine.Catalog;
        var change = Declaring.Changing(catalog, schema => schema.With(Declaring.Table(_table) with { ReadLeases = true }));
        var proposal = Proposal.Of(catalog, new CommitRequest.Local([.. change.Writes], null));
        proposal.RefuseReadLeases(TablesOf(leader).Parts);
        Assert.Throws<OperationError>(() => proposal.RefuseReadLeases(TablesOf(leader).Parts with { MayAskForReadLeases = () => false }));
    }

    [Fact]
    public async Task A_leaf_should_hold_a_lease_through_its_hub()
    {
        var (leader, follower, _) = await CreateAsync();
        var leaf = regions.Nodes.Start(("REPLICATION_HUBS", follower.Address));
        await leaf.WaitUntilAnsweringAsync();
        await leaf.CallAsync(LinkedNodes<LocalNode>.Introduction(follower));
        await UntilHeldAsync(leaf);
        await leader.CallAsync(new { operation = "update", table = _table, records = new[] { new { id = "a", value = "second" } } });
        foreach (var read in Reads(leaf)) Assert.Contains("second", (await read()).Body);
        await leaf.DrainAsync();
        await leaf.StopAsync();

        // The opt-ins of the other specs need every member.
        await follower.CallAsync(new { operation = "remove_node", name = leaf.Address });
        await Wait.UntilAsync(() => regions.Voting.All(node => TablesOf(node).Parts.Others.All.Count == 2), "the leaf is removed");
    }

    private Func<Task<Exchange>>[] Reads(LocalNode node) =>
    [
        () => Exchange.ReadAsync(node, $"{_table}/a", Wait.Deadline, isCurrent: false),
        () => Exchange.ReadAsync(node, $"{_table}/a", Wait.Deadline),
        () => Exchange.OperationAsync(
            node, new { operation = "search_by_id", table = _table, ids = (string[])["a"], get_attributes = (string[])["*"] }, Wait.Deadline),
        () => Exchange.OperationAsync(node, new { operation = "sql", sql = $"SELECT * FROM data.{_table}" }, Wait.Deadline),
        () => Exchange.OperationAsync(node, new { operation = "sql", sql = $"SELECT * FROM data.{_table}", consistency = "cluster" }, Wait.Deadline),
    ];

    private Task UntilHeldAsync(LocalNode node, string? table = null) =>
        Wait.UntilAsync(() => TablesOf(node).Leases.Cover(DatabaseName.Data, [new TableName(table ?? _table)]), $"{node.Address} holds the lease");

    private async Task<(LocalNode Leader, LocalNode Follower, LocalNode Other)> CreateAsync()
    {
        var roles = await regions.RolesAsync();
        using var probe = await LogInAsync(roles.Leader.Address);
        await RunAsync(probe, $"CREATE TABLE {_table} (id text PRIMARY KEY, value text) WITH (read_leases = true, export = true)");
        await RunAsync(probe, $"INSERT INTO {_table} VALUES ('a', 'first')");
        foreach (var node in regions.Voting)
            await Wait.UntilAsync(async () => (await Reads(node)[0]()).IsDone, $"{node.Address} serves the table");
        return roles;
    }
}
