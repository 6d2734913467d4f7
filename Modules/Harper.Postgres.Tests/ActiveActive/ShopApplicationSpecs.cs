using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>The same small shop, written with two ORMs that know nothing of replication.</summary>
[StartsProcesses]
public sealed class ShopApplicationSpecs
{
    [LongRunFact]
    public Task Django_should_work_on_both_sides_of_a_partition_with_a_migration_in_between() => RunAsync("django-shop");

    [LongRunFact]
    public Task EF_Core_should_work_on_both_sides_of_a_partition_with_a_migration_in_between() => RunAsync("ef-shop");

    private static async Task RunAsync(string name)
    {
        using var application = new InstalledApplication(name) { Database = "data" };
        await using var nodes = new LinkedNodes<HostProcess>((address, settings) => new(address, [("POSTGRES_PORT", "5432"), .. settings]));
        var office = nodes.Start();
        var shop = nodes.Start(("REPLICATION_HUBS", office.Address));
        await nodes.JoinAllAsync();
        await Sites.RunAsync(office, Sites.Settings());
        await application.RunAsync(office.Address, "migrate", "1");
        await Sites.ExpectAsync(shop, "SELECT count(*) FROM product", "1");

        nodes.Links.Silence(shop.Address);
        await application.RunAsync(shop.Address, "sell", "1", "ann");
        await application.RunAsync(office.Address, "sell", "1", "bob");
        await application.RunAsync(office.Address, "migrate", "2");
        await shop.KillAsync();
        await shop.StartAgainAsync();
        await application.RunAsync(shop.Address, "sell", "1", "cid");
        await application.RunAsync(office.Address, "sell", "2", "dee");
        nodes.Links.Release();

        foreach (var node in nodes.All)
        {
            await Sites.ExpectAsync(
                node, "SELECT title, price, stock, buyer, (SELECT count(*) FROM sale WHERE state = 'paid') FROM product", "tea|12.00|96|dee|4");
            await Sites.ExpectAsync(node, "SELECT count(*) FROM harper_constraint_violations", "0");
            Assert.Equal("ann bob cid dee\ndone\n", await application.RunAsync(node.Address, "report", "2"));
        }
    }
}
