using Harper.Client;
using Harper.Core.Agreement;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Agreement.BoxOffice;

namespace Harper.Tests.Agreement;

/// <summary>Agreed tables through cuts, starts, wrong clocks and drops.</summary>
public sealed class AgreedFaultSpecs(BoxOffice office) : IClassFixture<BoxOffice>
{
    [Fact]
    [Slow]
    public async Task A_leader_that_is_cut_off_should_only_serve_reads_and_ordinary_tables_while_the_others_go_on()
    {
        var alone = await office.LeaderAsync();
        var others = office.Nodes.FindAll(node => node != alone);
        await PutAsync(alone, "/Seat/before", new { holder = "Ann" });
        foreach (var other in others) office.Links.Cut(alone.Address, other.Address);
        try
        {
            var write = Take(alone, "Bob");
            await PutAsync(others[0], "/Seat/during", new { holder = "Cy" });

            // A busy machine makes the quorum look distant, and the leader then serves current reads until its lease has expired.
            var read = alone.TryRestAsync("GET", "/Seat/before", null, ("X-Harper-Read", "current"));
            Assert.Equal(503, (await write).Status);
            await Wait.UntilAsync(
                async () =>
                {
                    var (status, text, _) = await Take(alone, "Bob");
                    Assert.Equal(503, status);
                    return text.Contains("majority", StringComparison.Ordinal);
                },
                "the node says that it has no majority");
            Assert.Equal(503, (await read).Status);
            var search = new { operation = "sql", sql = "SELECT * FROM data.Seat", consistency = "cluster" };
            var export = new { operation = "export_records", format = "json", search_operation = search };
            Assert.Equal(503, (await Assert.ThrowsAsync<Refusal>(() => alone.DoAsync(export))).Status);
            using var client = new HarperClient(new HarperClientOptions
            {
                Urls = [$"http://{alone.Address}:9925"],
                Username = "admin",
                Password = SecuredNode.Password,
                LearnMembers = false,
                ReadsCurrent = true,
            });
            var stale = await Assert.ThrowsAsync<HarperException>(() => client.Table<Seat>().GetAsync("before", TestContext.Current.CancellationToken));
            Assert.Equal(503, stale.Status);
            Assert.Contains("Ann", await alone.RestAsync("GET", "/Seat/before"));
            Assert.Equal(404, (await alone.TryRestAsync("GET", "/Seat/during", null)).Status);
            await alone.RestAsync("PUT", "/Visit/alone", new { });
        }
        finally
        {
            foreach (var other in others) office.Links.Mend(alone.Address, other.Address);
        }

        foreach (var node in office.Nodes) Assert.Equal("Cy", (await ReadCurrentAsync(node, "/Seat/during")).Record.Member("holder").GetString());

        static Task<(int Status, string Text, string? Tag)> Take(RealNode node, string holder) =>
            node.TryRestAsync("PUT", "/Seat/during", new { holder }, ("If-None-Match", "*"));
    }

    [LongRunFact]
    public async Task A_write_whose_leader_is_voted_out_meanwhile_should_be_decided_once_and_answered()
    {
        var leader = await office.LeaderAsync();
        await PutAsync(leader, "/Seat/warm", new { });
        office.Links.Silence(leader.Address);
        var write = leader.TryRestAsync("PUT", "/Seat/voted", new { holder = "Vic" }, ("If-None-Match", "*"));
        await Wait.TryUntilAsync(async () =>
            $"{(await leader.DoAsync(new { operation = "cluster_status" })).Member("consensus").Member("leader")}" != leader.Address);
        office.Links.Release();

        Assert.True((await write).Status < 300, (await write).Text);
    }

    [Fact]
    public async Task A_leader_whose_clock_jumps_should_go_on_by_the_time_of_the_others()
    {
        var leader = await office.LeaderAsync();
        var other = office.Nodes.First(node => node != leader);
        await PutAsync(other, "/Seat/early", new { });
        office.ClockOf(leader).Move(TimeSpan.FromHours(1));
        try
        {
            await PutAsync(other, "/Seat/late", new { });
            var last = other.Data!.Engine.Positions.Through.Where(origin => AgreedOrigin.Is(origin.Key)).Max(origin => origin.Value);
            Assert.InRange(last, 1, other.Data.Now + 120_000);
        }
        finally
        {
            office.ClockOf(leader).Move(TimeSpan.FromHours(-1));
        }
    }

    [Fact]
    [Slow]
    public async Task A_leader_whose_clock_is_an_hour_ahead_should_free_only_the_keys_that_have_expired_for_the_others()
    {
        var leader = await office.LeaderAsync();
        var other = office.Nodes.First(node => node != leader);
        var rows = () => leader.Data!.Engine.Statistics.Rows.GetValueOrDefault(new Harper.Core.Identity.TableName("Lease"));
        const string schema = """type Lease @table(consistency: "cluster") @export { id: ID @primaryKey  until: Float @expiresAt }""";
        await other.DoAsync(new Components.Application { ["schema.graphql"] = schema }.Deployment("leases", replicated: true));
        await PutAsync(leader, "/Lease/held", new { until = other.Data!.Now + 600_000 });
        await PutAsync(leader, "/Lease/kept", new { });
        office.ClockOf(leader).Move(TimeSpan.FromHours(1));
        try
        {
            await PutAsync(other, "/Lease/over", new { until = other.Data.Now - 600_000 });
            await ReadCurrentAsync(leader, "/Lease/kept");
            await Wait.UntilAsync(() => rows() < 3, "the leader has removed what has expired");
            Assert.Equal(412, await SendAsync(other, "PUT", "/Lease/held", new { }, ("If-None-Match", "*")));
        }
        finally
        {
            office.ClockOf(leader).Move(TimeSpan.FromHours(-1));
        }
    }

    [Fact]
    [Slow]
    public async Task A_leader_that_lacks_the_table_should_leave_the_lead_to_a_node_that_has_it()
    {
        // After its next start such a node refuses current reads, so other specs must not meet it.
        await using var own = new BoxOffice();
        await own.InitializeAsync();
        var leader = await own.LeaderAsync();
        await leader.DoAsync(new { operation = "drop_table", table = "Ticket", replicated = false });

        await PutAsync(own.Nodes.First(node => node != leader), "/Ticket/1", new { });
    }

    [Fact]
    [Slow]
    public async Task A_node_that_starts_with_new_records_for_an_agreed_table_should_load_them_once_it_has_a_majority()
    {
        var (leader, node) = (await office.LeaderAsync(), office.Nodes[2]);
        if (node == leader) node = office.Nodes[1];
        await node.StopAsync();
        var folder = Directory.CreateDirectory(Path.Combine(node.Folder.Below("hdb"), "components", "stock")).FullName;
        File.WriteAllText(Path.Combine(folder, "config.yaml"), "dataLoader:\n  files: '*.json'\n");
        File.WriteAllText(Path.Combine(folder, "seats.json"), """{"table": "Seat", "records": [{"id": "brought"}]}""");
        await node.StartAsync();

        await Wait.UntilAsync(async () => (await leader.TryRestAsync("GET", "/Seat/brought", null)).Status == 200, "the record is loaded");
        await Wait.UntilAsync(async () => !(await StatusAsync(node)).Member("alarms").ToString().Contains("'stock'", StringComparison.Ordinal), "it runs");
    }

    [Fact]
    [Slow]
    public async Task A_node_alone_should_load_records_decide_over_starts_and_keep_nothing_of_a_dropped_database()
    {
        await using var node = new RealNode('a', $"{Loopback.TakePrefix()}.2", new MovedClock());
        await node.StartAsync();
        await node.DoAsync(Application.With("config.yaml", "rest: true\ngraphqlSchema:\n  files: schema.graphql\ndataLoader:\n  files: '*.json'\n")
            .With("seats.json", """{"table": "Seat", "records": [{"id": "1A"}]}""").With("visits.json", """{"table": "Visit", "records": [{"id": "1A"}]}""")
            .Deployment("office", replicated: false));
        foreach (var path in new[] { "/Seat/1A", "/Visit/1A" }) await node.RestAsync("GET", path);
        await CreateAsync();
        Assert.Equal(1, await InsertAsync("kept"));
        await RestartAsync();
        Assert.Equal(0, await InsertAsync("kept"));

        await node.DoAsync(new { operation = "drop_database", database = "club" });
        await CreateAsync();
        await RestartAsync();
        Assert.Equal(1, await InsertAsync("kept"));

        Task CreateAsync() => node.DoAsync(new { operation = "create_table", database = "club", table = "Name", primary_key = "id", consistency = "cluster" });

        async Task RestartAsync()
        {
            await node.StopAsync();
            await node.StartAsync();
        }

        async Task<int> InsertAsync(string id)
        {
            await node.UntilCurrentAsync();
            var answer = await node.DoAsync(new { operation = "insert", database = "club", table = "Name", records = new[] { new { id } } });
            return answer.Member("inserted_hashes").GetArrayLength();
        }
    }

    private sealed record Seat(string Id);
}
