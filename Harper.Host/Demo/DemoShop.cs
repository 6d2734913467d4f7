using System.Text.Json;

namespace Harper.Host.Demo;

/// <summary>The scene in which two separated nodes sell the same product through SQL.</summary>
internal sealed class DemoShop(DemoCluster cluster, IDemoScreen screen, TimeSpan patience)
{
    private const string Database = "shop";

    private const string Schema = $"""
        ALTER DATABASE {Database} SET harper.consistency = eventual;
        ALTER DATABASE {Database} SET harper.constraints = local;
        CREATE TABLE product (name text PRIMARY KEY, stock int CHECK (stock >= 0));
        CREATE TABLE sale (id serial PRIMARY KEY, product text REFERENCES product, quantity int);
        INSERT INTO product VALUES ('tea', 100)
        """;

    public async Task RunAsync(CancellationToken cancellation)
    {
        screen.Step("Two separated nodes sell the same product through SQL");
        await ExecuteAsync(cluster.One, DemoCluster.Database, $"CREATE DATABASE {Database}", cancellation);
        await ExecuteAsync(cluster.One, Database, Schema, cancellation);
        await UntilAllHaveAsync(stock: 100, sales: 0, cancellation);
        await DemoWait.UntilAsync("all nodes are connected", patience, () => cluster.IsMeshedAsync(cancellation), cancellation);

        await Task.WhenAll(cluster.Two.KillAsync(), cluster.Three.KillAsync());
        await SellAsync(cluster.One, 3, cancellation);
        await cluster.One.KillAsync();
        await StartAsync(cluster.Two, cancellation);
        await SellAsync(cluster.Two, 5, cancellation);

        await Task.WhenAll(StartAsync(cluster.One, cancellation), StartAsync(cluster.Three, cancellation));
        await UntilAllHaveAsync(stock: 92, sales: 2, cancellation);
        screen.Held("together again, every node has both sales and a stock of 92");
    }

    private static Task StartAsync(DemoNode node, CancellationToken cancellation)
    {
        node.Start();
        return node.WaitUntilAnsweringAsync(cancellation);
    }

    private Task<JsonElement> ExecuteAsync(DemoNode node, string database, string sql, CancellationToken cancellation) =>
        node.RunAsync(new { operation = "sql", database, postgres = sql }, patience, cancellation);

    private async Task SellAsync(DemoNode node, int quantity, CancellationToken cancellation)
    {
        var sale = $"UPDATE product SET stock = stock - {quantity}; INSERT INTO sale (product, quantity) VALUES ('tea', {quantity})";
        await ExecuteAsync(node, Database, sale, cancellation);
        screen.Held($"{node.Name} sold {quantity} of the 100 packs of tea while it was the only node running");
    }

    private async Task UntilAllHaveAsync(int stock, int sales, CancellationToken cancellation)
    {
        var sql = $"SELECT 1 FROM product WHERE stock = {stock} AND (SELECT count(*) FROM sale) = {sales}";
        foreach (var node in cluster.Nodes)
        {
            await DemoWait.UntilAsync($"{node.Name} has a stock of {stock}", patience, async () =>
                (await ExecuteAsync(node, Database, sql, cancellation)).GetProperty("results")[0].GetProperty("rows").GetArrayLength() == 1, cancellation);
        }
    }
}
