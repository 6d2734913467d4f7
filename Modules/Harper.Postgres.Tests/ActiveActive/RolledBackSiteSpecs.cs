using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.Sites;

namespace Harper.Tests.Postgres;

/// <summary>A site that returns with files from before a rewrite, and writes in the old form until it has its link again (rule 54).</summary>
[Slow]
public sealed class RolledBackSiteSpecs
{
    [Fact]
    public Task Writes_after_a_disk_rollback_should_be_kept_aside() => RollBackAsync(hasLostWrites: false);

    [LongRunFact]
    public Task A_site_that_copies_its_lost_writes_back_should_keep_its_later_ones_aside() => RollBackAsync(hasLostWrites: true);

    private static async Task RollBackAsync(bool hasLostWrites)
    {
        await using var sites = new Sites();
        await sites.InitializeAsync();
        await sites.PrepareAsync(
            "CREATE TABLE item (id int PRIMARY KEY, price numeric); CREATE TABLE tag (id int PRIMARY KEY, name text)",
            "CREATE TABLE visit (id int PRIMARY KEY); INSERT INTO item VALUES (1, 1.5), (2, 7)");
        using var image = new TemporaryFolder();
        var data = Path.Combine(sites.Shop.Root, "database");
        await sites.Shop.StopAsync();
        TemporaryFolder.CopyAll(data, image.Below("data"));
        await sites.Shop.StartAgainAsync();
        await sites.Nodes.UntilInStepAsync();
        await sites.PrepareAsync(
            "ALTER TABLE item ALTER price TYPE bigint USING price * 100", "DROP TABLE tag", "CREATE TABLE tag (id int PRIMARY KEY, name int)");
        if (hasLostWrites) await RunAsync(sites.Shop, "INSERT INTO tag VALUES (9, 9)");
        await sites.UntilReplicatedAsync();

        await sites.Shop.StopAsync();
        sites.Nodes.CutOff(sites.Shop);
        Directory.Delete(data, recursive: true);
        TemporaryFolder.CopyAll(image.Below("data"), data);
        await sites.Shop.StartAgainAsync();
        await RunAsync(
            sites.Shop, "INSERT INTO item VALUES (3, 2.5); INSERT INTO tag VALUES (1, 'old'); INSERT INTO visit VALUES (1)",
            "UPDATE item SET price = price + 1 WHERE id = 1", "DELETE FROM item WHERE id = 2");
        sites.Nodes.MendAll();

        await sites.ExpectAsync("TABLE visit", "1");
        await sites.UntilReplicatedAsync();
        await sites.ExpectAsync("SELECT * FROM item ORDER BY id", "1|150; 2|700");
        await sites.ExpectAsync("SELECT sum(name) FROM tag", hasLostWrites ? "9" : "null");
        await ExpectAsync(sites.Shop, $"SELECT id, price FROM {await SavedAsync("item")} ORDER BY id", "1|2.5; 3|2.5");
        await ExpectAsync(sites.Shop, $"SELECT id, name FROM {await SavedAsync("tag")}", "1|old");
        await sites.Shop.UntilRaisedAsync("may not have received all its rows");
        await RunAsync(sites.Shop, "UPDATE item SET price = price + 1");
        await sites.ExpectAsync("SELECT sum(price) FROM item", "852");

        Task<string> SavedAsync(string table) =>
            SiteSequenceSpecs.RowsAsync(sites.Shop, $"SELECT tablename FROM pg_tables WHERE tablename LIKE '{table}_dropped%'");
    }
}
