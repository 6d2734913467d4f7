using Harper.Core.Membership;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>A shop that holds only its own sales.</summary>
[Slow]
public sealed class FilteredSiteSpecs
{
    [Fact]
    public async Task An_edge_should_sell_alone_and_keep_only_its_rows_through_migrations()
    {
        await using var sites = new Sites();
        var (office, shop) = (sites.Nodes.Start(), sites.Nodes.Start());
        await Task.WhenAll(office.WaitUntilAnsweringAsync(), shop.WaitUntilAnsweringAsync());
        await Sites.RunAsync(
            office, Sites.Settings(), "CREATE TABLE product (id int PRIMARY KEY, stock int); INSERT INTO product VALUES (1, 100)",
            "CREATE TABLE sale (id serial PRIMARY KEY, store text, product int REFERENCES product)", Sell("west"));
        var where = new { sale = new { store = "east" } };
        object[] flow = [new { database = "system" }, new { database = "data", edge = shop.Address, where }];
        var authorization = new { username = "admin", password = SecuredNode.Password };
        await shop.CallAsync(new { operation = "add_node", url = CuttableLinks.UrlOf(office.Address), authorization, sendsTo = flow, receivesFrom = flow });
        await Sites.ExpectAsync(shop, "SELECT stock FROM product", "99");
        await Sites.RunAsync(shop, Sell("east"));
        await Wait.UntilAsync(() => office.Running.Data!.ClusterRuns(ClusterVersion.V050), "the office knows the cluster version");

        await sites.PartitionedAsync(async () =>
        {
            await Sites.RunAsync(office, $"ALTER TABLE sale ADD n int DEFAULT 1; {Sell("east")}; {Sell("west")}");
            await Sites.RunAsync(shop, "LISTEN sold", Sell("east"));
            Assert.Contains("error 23503", await Sites.AskAsync(shop, "DELETE FROM product"), StringComparison.Ordinal);
        });
        await Sites.RunAsync(office, "ALTER TABLE sale ALTER n TYPE numeric USING n * 10");
        await Sites.RunAsync(shop, Sell("east"));

        await sites.ExpectAsync("SELECT stock FROM product", "94");
        await Sites.ExpectAsync(shop, "SELECT store, sum(n) FROM sale GROUP BY 1", "east|31");
        await Sites.ExpectAsync(office, "SELECT store, sum(n) FROM sale GROUP BY 1 ORDER BY 1", "east|31; west|20");

        static string Sell(string store) => $"UPDATE product SET stock = stock - 1; INSERT INTO sale (store, product) VALUES ('{store}', 1); NOTIFY sold";
    }
}
