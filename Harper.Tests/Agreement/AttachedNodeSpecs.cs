using Harper.Core.Identity;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Agreement.BoxOffice;

namespace Harper.Tests.Agreement;

/// <summary>Agreed tables and locks beside nodes that do not vote or are away, and from them.</summary>
[Slow]
public sealed class AttachedNodeSpecs(BoxOffice office) : IClassFixture<BoxOffice>
{
    private static readonly object Administrator = new { username = "admin", password = SecuredNode.Password };

    private static readonly string[] Databases = ["system", "data", "alone", "drop_table", "drop_database"];

    private RealNode Hub => office.Nodes[0];

    [Fact]
    public async Task A_shop_that_is_leaf_and_edge_should_sell_each_of_its_vouchers_once_and_no_other()
    {
        const string schema = """type Voucher @table(consistency: "cluster") @export { id: ID @primaryKey  shop: String  buyer: String @unique }""";
        await Hub.DoAsync(new Components.Application { ["schema.graphql"] = schema }.Deployment("vouchers", replicated: true));
        await PutAsync(Hub, "/Voucher/foreign", new { shop = "porto", buyer = "Ann" });
        await PutAsync(Hub, "/Voucher/early", new { shop = "lisbon" });
        await using var shop = await StartAsync('s', hubs: $"{Hub.Address},{office.Nodes[1].Address}");
        var where = new Dictionary<string, object> { ["Voucher"] = new { shop = "lisbon" } };
        object[] flow = [new { database = "system" }, new { database = "data", edge = shop.Address, where }];
        foreach (var hub in office.Nodes[..2]) await JoinAsync(shop, hub, flow, flow);
        await Wait.UntilAsync(async () => (await shop.TryRestAsync("GET", "/Voucher/early", null)).Status == 200, "the shop has its voucher");

        for (var race = 0; race < 5; race++)
        {
            var path = $"/Voucher/v{race}";
            await PutAsync(office.Nodes[2], path, new { shop = "lisbon" });
            var (voucher, tag) = await ReadCurrentAsync(shop, path);
            Assert.False(voucher.IsNull());
            RealNode[] tills = [shop, shop, race % 2 == 0 ? shop : office.Nodes[2]];
            var sales = await Task.WhenAll(tills.Select((till, i) => SendAsync(till, "PATCH", path, new { buyer = $"{path} {i}" }, ("If-Match", tag))));
            if (sales.Contains(503)) continue;
            Assert.Equal([204, 412, 412], sales.Order());
            Assert.Contains($"v{race} {Array.IndexOf(sales, 204)}", await shop.RestAsync("GET", path));
        }

        Assert.Equal(409, await SendAsync(shop, "PATCH", "/Voucher/early", new { buyer = "Ann" }));
        Assert.Equal(403, await SendAsync(shop, "PUT", "/Voucher/foreign", new { shop = "lisbon" }));
        Assert.Equal(403, await SendAsync(shop, "PUT", "/Voucher/new", new { shop = "porto" }));
        Assert.Equal(204, await SendAsync(shop, "PATCH", "/Voucher/early", new { shop = "porto" }));
        foreach (var key in new[] { "early", "foreign", "new" }) Assert.True((await ReadCurrentAsync(shop, $"/Voucher/{key}")).Record.IsNull(), key);
        foreach (var operation in new[] { "drop_table", "drop_database" })
            Assert.Equal(400, (await DecideAsync(shop, new { operation, database = "data", table = "Voucher", replicated = true })).Status);
        await AssertLocksAsync(shop);
        await UntilAttachedAsync(shop);

        await Wait.UntilAsync(
            () => shop.Data!.Engine.Positions is { Copy: null, RowFilters.Count: 2 } has && has.Taken.Values.All(taken => taken.Allows(new("Voucher"))),
            "the shop has copied from both hubs");
        office.Links.Cut(shop.Address, Hub.Address);
        await PutAsync(shop, "/Voucher/second-hub", new { shop = "lisbon" });
        await PutAsync(Hub, "/Voucher/second-hub", new { shop = "porto" });
        await shop.UntilCurrentAsync();

        // The first hub now sends the voucher and then takes it away, and the shop must not show it in between.
        var merged = shop.Data!.Engine.Counts.MergedChanges;
        office.Links.Mend(shop.Address, Hub.Address);
        await Wait.UntilAsync(() => Hub.Data!.Engine.Positions.Confirmed.GetValueOrDefault(new(shop.Address)) >= Hub.Data.LogEnd, "the hub has sent all");
        Assert.Equal(merged, shop.Data.Engine.Counts.MergedChanges);

        object[] without = [flow[0], new { database = "data", edge = shop.Address, where, excludeTables = where.Keys }];
        await JoinAsync(shop, Hub, without, without);
        Assert.Equal(400, await SendAsync(shop, "GET", "/Voucher/v0", null, ("X-Harper-Read", "current")));
        await JoinAsync(shop, Hub, flow, flow);

        foreach (var hub in office.Nodes) office.Links.Cut(shop.Address, hub.Address);
        await Hub.DoAsync(new { operation = "drop_table", table = "Voucher", replicated = true });
        foreach (var hub in office.Nodes) office.Links.Mend(shop.Address, hub.Address);
        await shop.UntilCurrentAsync();
        Assert.Null(shop.Data!.Engine.Catalog.Find(new TableName("Voucher")));
        await Hub.DoAsync(new { operation = "remove_node", hostname = shop.Address, force = true });
    }

    [Fact]
    public async Task A_node_should_vote_only_while_it_exchanges_with_all_and_ask_as_far_as_its_directions_allow()
    {
        await using var node = await StartAsync('d');
        object[] system = [new { database = "system" }], all = [.. Databases.Select(database => new { database })];
        await JoinAsync(node, Hub, all, all);
        await Hub.UntilAllVoteAsync(4);

        foreach (var other in office.Nodes[1..]) await JoinAsync(node, other, system, system);
        await UntilAttachedAsync(node);
        await PutAsync(node, "/Seat/spoke", new { sold = 1 });

        await JoinAsync(node, Hub, receives: all, sends: system);
        foreach (var voter in office.Nodes) Assert.Contains(await SendAsync(voter, "PUT", "/Seat/spoke", new { sold = 2 }), (int[])[204, 503]);
        Assert.Equal(2, (await ReadCurrentAsync(node, "/Seat/spoke")).Record.Member("sold").GetInt32());
        Assert.Equal(400, await SendAsync(node, "PUT", "/Seat/spoke", new { sold = 3 }));
        await AssertLocksAsync(node);

        await JoinAsync(node, Hub, receives: system, sends: all);
        Assert.Equal(400, await SendAsync(node, "GET", "/Seat/spoke", null, ("X-Harper-Read", "current")));

        foreach (var voter in office.Nodes) await JoinAsync(node, voter, all, all);
        await Wait.UntilAsync(async () => await StateAsync(node) is "follower" or "leader", "the node votes again");
        await Hub.DoAsync(new { operation = "remove_node", hostname = node.Address, force = true });
        await Hub.UntilAllVoteAsync(3);
    }

    [Theory]
    [InlineData("drop_table")]
    [InlineData("drop_database")]
    public async Task A_voter_that_has_missed_a_drop_should_keep_no_old_record(string operation)
    {
        var (leader, database) = (await office.LeaderAsync(), operation);
        var away = office.Nodes.Last(node => node != leader);
        await CreateAsync(leader, database);
        Assert.Equal(2, await InsertAsync(leader, database, "old", "both"));
        foreach (var node in office.Nodes) await UntilKeysAsync(node, database, "both old");
        foreach (var node in office.Nodes) office.Links.Cut(node.Address, away.Address);
        try
        {
            var dropped = await leader.DoAsync(new { operation, database, table = "Name", replicated = true });
            Assert.Single(dropped.Member("replicated").EnumerateArray(), answer => answer.Member("status").ToString() == "failed");
            await CreateAsync(leader, database);
            Assert.Equal(2, await InsertAsync(leader, database, "both", "new"));
        }
        finally
        {
            foreach (var node in office.Nodes) office.Links.Mend(node.Address, away.Address);
        }

        foreach (var node in office.Nodes.Prepend(away)) await UntilKeysAsync(node, database, "both new");
        Assert.Equal(1, await InsertAsync(away, database, "old", "new"));
    }

    [Fact]
    public async Task A_leader_that_has_dropped_a_table_alone_should_give_no_key_twice()
    {
        var leader = await office.LeaderAsync();
        await CreateAsync(leader, "alone");
        Assert.Equal(1, await InsertAsync(leader, "alone", "taken"));
        foreach (var node in office.Nodes) await UntilKeysAsync(node, "alone", "taken");
        await Wait.UntilAsync(async () => (await leader.DoAsync(new { operation = "restart_status" })).Member("waiting_for").IsNull(), "all are in step");
        await leader.DoAsync(new { operation = "drop_table", database = "alone", table = "Name", replicated = false });
        await CreateAsync(leader, "alone");

        Assert.Equal(0, await InsertAsync(leader, "alone", "taken"));

        // A late first copy of the new database may have brought the record back already.
        var alarms = (await StatusAsync(leader)).Member("alarms").ToString();
        var search = new { operation = "sql", sql = "SELECT id FROM alone.`Name`", consistency = "cluster" };
        var (status, text, _, _) = await leader.ExchangeAsync("/", search, ("Accept", null));
        if (status == 503) Assert.Contains("alone, and may lack records", alarms);
        else Assert.Equal("""[{"id":"taken"}]""", text);

        await leader.DoAsync(new { operation = "verify_database", database = "alone" });
        await leader.UntilCurrentAsync();
        await UntilKeysAsync(leader, "alone", "taken");
    }

    private static async Task CreateAsync(RealNode node, string database) =>
        await node.DoAsync(new { operation = "create_table", database, table = "Name", primary_key = "id", consistency = "cluster" });

    private static async Task<int> InsertAsync(RealNode node, string database, params string[] ids)
    {
        var (status, body) = await DecideAsync(node, new { operation = "insert", database, table = "Name", records = ids.Select(id => new { id }) });
        Assert.True(status == 200, body);
        return System.Text.Json.JsonElement.Parse(body).Member("inserted_hashes").GetArrayLength();
    }

    private static async Task<(int Status, string Body)> DecideAsync(RealNode node, object operation)
    {
        (int Status, string Body, string?, string?) answer = (0, "", null, null);
        await Wait.UntilAsync(
            async () => (answer = await node.ExchangeAsync("/", operation, ("Accept", null))).Status != 503, "the cluster decides", seen: () => answer.Body);
        return (answer.Status, answer.Body);
    }

    private static Task UntilKeysAsync(RealNode node, string database, string keys)
    {
        var (expected, seen) = (Json.Text(keys.Split(' ').Select(id => new { id })), "");
        var search = new { operation = "sql", sql = $"SELECT id FROM {database}.`Name` ORDER BY id" };
        return Wait.UntilAsync(async () => (seen = (await DecideAsync(node, search)).Body) == expected, $"{node.Name} has {keys}", seen: () => seen);
    }

    private static async Task JoinAsync(RealNode node, RealNode member, object[] receives, object[] sends) => await node.DoAsync(
        new { operation = "add_node", url = CuttableLinks.UrlOf(member.Address), authorization = Administrator, receivesFrom = receives, sendsTo = sends });

    private static async Task<string> StateAsync(RealNode node) => (await StatusAsync(node)).Member("consensus").Member("state").ToString();

    private async Task UntilAttachedAsync(RealNode node)
    {
        await Wait.UntilAsync(async () => await StateAsync(node) == "attached", "it is attached", ask: async () => $"{await StatusAsync(node)}");
        foreach (var voter in office.Nodes)
            await Wait.UntilAsync(async () => await StateAsync(voter) is "follower" or "leader", $"{voter.Name} votes");
        await node.UntilAllVoteAsync(3);
    }

    private async Task AssertLocksAsync(RealNode node)
    {
        var acquire = new { operation = "acquire_lock", name = node.Address, ttl = 3_600_000 };
        Assert.Equal(200, (await DecideAsync(node, acquire)).Status);
        Assert.Equal(409, (await DecideAsync(office.Nodes[2], acquire)).Status);
    }

    private async Task<RealNode> StartAsync(char name, string? hubs = null)
    {
        var node = new RealNode(name, $"{Hub.Address[..Hub.Address.LastIndexOf('.')]}.{(int)name}", new MovedClock()) { Hubs = hubs };
        office.Links.Open(node.Address);
        await node.StartAsync();
        return node;
    }
}
