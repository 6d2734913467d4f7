using Harper.Tests.Support;

namespace Harper.Tests.Histories;

/// <summary>
/// Processes behind links that can be cut: three central nodes, a shop for each region that is a leaf and an edge of two of them, and an original. One database
/// has the tables <c>spread</c> and <c>plain</c>, of which a shop gets its region, the strict table <c>keyed</c>, and the agreed table <c>voucher</c>.
/// </summary>
internal sealed class Retailer : IAsyncDisposable
{
    private const string OriginalEnds = ".7";

    public LinkedNodes<NodeProcess> Nodes { get; } = new(
        (address, settings) =>
            address.EndsWith(OriginalEnds, StringComparison.Ordinal) ? new OriginalNode(address, settings) : new HostProcess(address, settings),
        Loopback.TakePrefixForOriginals());

    /// <summary>The first two are the strict place of the first region, and the third is that of the second.</summary>
    public NodeProcess[] Centre { get; private set; } = [];

    /// <summary>In the order of <see cref="MarkedRecord.Regions"/>.</summary>
    public List<NodeProcess> Shops { get; } = [];

    public NodeProcess Original => Nodes[5];

    public async Task OpenAsync()
    {
        Centre = [.. Enumerable.Range(0, 3).Select(number => Nodes.Start(("REPLICATION_SHARD", $"{1 + (number / 2)}")))];
        await Nodes.JoinAllAsync();
        var places = MarkedRecord.Regions.Select((prefix, place) => new { prefix, shard = place + 1 });
        await Centre[0].CallAsync(new { operation = "create_table", table = "plain", primary_key = "id" });
        await Centre[0].CallAsync(new { operation = "create_table", table = "spread", primary_key = "id", residency = new { copies = 2 } });
        await Centre[0].CallAsync(new { operation = "create_table", table = "keyed", primary_key = "id", residency = new { strict = true, places } });
        await Centre[0].CallAsync(new { operation = "create_table", table = "voucher", primary_key = "id", consistency = "cluster" });
        foreach (var node in Centre) await Wait.UntilAsync(async () => await WhyNotSpreadAsync(node) is null, $"{node.Address} routes its tables");
        foreach (var region in MarkedRecord.Regions) Shops.Add(await OpenShopAsync(region, Centre[Shops.Count..(Shops.Count + 2)]));
        await Nodes.Start().WaitUntilAnsweringAsync();
        await Original.CallAsync(LinkedNodes<NodeProcess>.Introduction(Centre[0]));
    }

    /// <summary>Null: the node routes both tables, and knows no reason to stop.</summary>
    public static async Task<string?> WhyNotSpreadAsync(TestNode node) =>
        (await node.CallAsync(new { operation = "residency_status" })).GetRawText() is var told
            && told.Split("\"routed\":true").Length == 3 && !told.Contains("not_routed_because", StringComparison.Ordinal) ? null : told;

    public ValueTask DisposeAsync() => Nodes.DisposeAsync();

    private async Task<NodeProcess> OpenShopAsync(string region, NodeProcess[] hubs)
    {
        var shop = Nodes.Start(("REPLICATION_HUBS", string.Join(',', hubs.Select(hub => hub.Address))));
        await shop.WaitUntilAnsweringAsync();
        var where = new { spread = new { region }, plain = new { region } };
        object[] entries = [new { database = "system" }, new { database = "data", edge = shop.Address, where }];
        var authorization = new { username = "admin", password = "Abc1234!" };
        foreach (var url in hubs.Select(hub => CuttableLinks.UrlOf(hub.Address)))
            await shop.CallAsync(new { operation = "add_node", url, authorization, sendsTo = entries, receivesFrom = entries });
        return shop;
    }
}
