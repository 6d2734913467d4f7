using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.Sites;
using static Harper.Tests.Postgres.SlotConsumer;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class NodeSlotSpecs(Sites sites) : IClassFixture<Sites>
{
    [Fact]
    public async Task A_node_slot_should_send_merged_rows_through_a_partition()
    {
        await sites.PrepareAsync(
            "CREATE TABLE item (id int PRIMARY KEY, a text, b text)", "INSERT INTO item VALUES (1, 'a', 'b')", "CREATE PUBLICATION item FOR TABLE item");
        await RunAsync(sites.Shop, Create("item"));
        Assert.Contains($"belongs to node {sites.Shop.Address}", await PeekAsync(sites.Office.Address, "item"));

        await using var consumer = new SlotConsumer(sites.Shop.Address, "item");
        await sites.PartitionedAsync(async () =>
        {
            await RunAsync(sites.Office, "UPDATE item SET b = 'loses'", "UPDATE item SET a = 'office'");
            await RunAsync(sites.Shop, "UPDATE item SET b = 'shop'");
            Assert.Equal("update 1|a|shop", await consumer.NextAsync());
        });
        Assert.Equal("update 1|office|shop", await consumer.NextAsync());
        await sites.PrepareAsync("TRUNCATE item", "INSERT INTO item VALUES (2)");
        Assert.Equal("truncate item", await consumer.NextAsync());
        Assert.Equal("insert item 2|null|null", await consumer.NextAsync());

        await RunAsync(sites.Office, "CREATE PUBLICATION ordered FOR TABLE item", "SET harper.slot_scope = cluster", Create("ordered"));
        Assert.Contains("from a cluster slot", await PeekAsync(sites.Office.Address, "ordered"));
        Assert.Contains("both kinds of table", await AskAsync(sites.Office, Create("ambiguous")));
    }

    [LongRunFact]
    public async Task A_node_slot_should_be_lost_when_its_disk_is_rolled_back()
    {
        const string Status = "SELECT wal_status FROM pg_replication_slots";
        using var image = new TemporaryFolder();
        await using var own = new Sites();
        await own.InitializeAsync();
        var shop = own.Shop;
        await own.PrepareAsync("CREATE TABLE item (id int PRIMARY KEY)", "CREATE PUBLICATION item FOR TABLE item");
        await RunAsync(shop, Create("item"));
        await shop.StopAsync();
        TemporaryFolder.CopyAll(shop.Root, image.Below("shop"));
        await shop.StartAgainAsync();
        await own.PrepareAsync("INSERT INTO item VALUES (1)");
        await RunAsync(shop, "SELECT pg_replication_slot_advance('item', pg_current_wal_lsn())");
        await ExpectAsync(shop, Status, "reserved");

        await shop.StopAsync();
        Directory.Delete(shop.Root, recursive: true);
        TemporaryFolder.CopyAll(image.Below("shop"), shop.Root);
        await shop.StartAgainAsync();
        await ExpectAsync(shop, Status, "lost");
        Assert.Contains("lost changes that it had already sent", await PeekAsync(shop.Address, "item"));
    }
}
