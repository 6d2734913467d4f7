using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.Sites;
using static Harper.Tests.Postgres.SiteSequenceSpecs;

namespace Harper.Tests.Postgres;

/// <summary>Sequences on nodes that restart, return with older files, or join later (ADR 71).</summary>
[Slow]
public sealed class SequenceRecoverySpecs
{
    private const string Table = "CREATE TABLE sale (id serial PRIMARY KEY, number serial, store text)";

    /// <summary>More values than a restart skips.</summary>
    private const string Sales = "INSERT INTO sale (store) SELECT 'lisbon' FROM generate_series(1, 200)";

    private const string Counts = "SELECT count(*), count(DISTINCT number) FROM sale";

    [Fact]
    public async Task A_site_should_repeat_no_value_after_a_restart_or_a_disk_rollback_within_a_partition()
    {
        await using var sites = await StartAsync();
        using var image = new TemporaryFolder();
        await sites.Shop.StopAsync();
        TemporaryFolder.CopyAll(DataOf(sites.Shop), image.Below("data"));
        await sites.Shop.StartAgainAsync();
        await sites.Nodes.UntilInStepAsync();
        await Wait.UntilAsync(() => sites.Shop.Databases.Find(DatabaseName.Data)!.LocalWrites is { IsUnconfirmed: false }, "the office has answered");
        await RunAsync(sites.Shop, Sales);
        await sites.ExpectAsync("SELECT max(id) FROM sale", "1000432");
        var used = await NumberAsync(sites.Shop, "SELECT max(nextval('sale_id_seq')) FROM generate_series(1, 70000)");

        await sites.Shop.StopAsync();
        sites.Nodes.CutOff(sites.Shop);
        Directory.Delete(DataOf(sites.Shop), recursive: true);
        TemporaryFolder.CopyAll(image.Below("data"), DataOf(sites.Shop));
        await sites.Shop.StartAgainAsync();
        Assert.Null(sites.Shop.Databases.Find(DatabaseName.Data)!.LocalWrites!.Held);
        Assert.InRange(await NumberAsync(sites.Shop, "SELECT nextval('sale_id_seq')"), used + 1, 2_000_000);
        await RunAsync(sites.Shop, Sales);
        await sites.Shop.StopAsync();
        await sites.Shop.StartAgainAsync();
        await RunAsync(sites.Shop, Sales);
        sites.Nodes.MendAll();

        await sites.ExpectAsync(Counts, "800|800");
        await UntilSuppliedAsync(sites.Shop);
        Assert.InRange(await NumberAsync(sites.Shop, "SELECT nextval('sale_id_seq')"), 2_000_001, int.MaxValue);
    }

    [Fact]
    public async Task A_key_that_repeats_after_a_disk_rollback_should_leave_both_rows_readable()
    {
        await using var sites = await StartAsync();
        using var image = new TemporaryFolder();
        await RunAsync(sites.Shop, "DELETE FROM sale WHERE id = 1000001; INSERT INTO sale VALUES (1000001, 0, 'replaced')");
        await sites.Shop.StopAsync();
        TemporaryFolder.CopyAll(DataOf(sites.Shop), image.Below("data"));
        await sites.Shop.StartAgainAsync();
        await RunAsync(sites.Shop, "INSERT INTO sale VALUES (7, 1, 'draft')", "UPDATE sale SET store = 'first' WHERE id = 7");
        await sites.UntilReplicatedAsync();

        await sites.Shop.StopAsync();
        sites.Nodes.CutOff(sites.Shop);
        Directory.Delete(DataOf(sites.Shop), recursive: true);
        TemporaryFolder.CopyAll(image.Below("data"), DataOf(sites.Shop));
        await sites.Shop.StartAgainAsync();
        await RunAsync(sites.Shop, "INSERT INTO sale VALUES (7, 2, 'second')");
        sites.Nodes.MendAll();

        await sites.ExpectAsync("SELECT store FROM sale WHERE id = 7", "second");
        await sites.ExpectAsync("SELECT lost_values ->> 'store', won_values ->> 'store' FROM harper_conflicts", "first|second");
        await sites.Office.UntilRaisedAsync("had concurrent inserts of the same primary key (1)");
    }

    [Fact]
    [StartsProcesses]
    public async Task A_restored_site_and_a_clone_should_reserve_new_ranges()
    {
        await using var sites = await StartAsync();
        using var folder = new TemporaryFolder();
        Assert.Equal(0, (await HarperCommand.RunAsync(sites.Shop.Root, "backup", folder.Below("backup.tar"))).Code);
        await RunAsync(sites.Shop, Sales);
        await sites.UntilReplicatedAsync();
        var clone = sites.Nodes.Start(("REPLICATION_HUBS", sites.Office.Address));
        await clone.WaitUntilAnsweringAsync();
        await Task.WhenAll(clone.StopAsync(), sites.Shop.StopAsync());

        TemporaryFolder.CopyAll(Path.Combine(DataOf(sites.Shop), "data"), Path.Combine(DataOf(clone), "data"));
        Assert.Equal(0, (await HarperCommand.RunAsync(sites.Shop.Root, "restore", folder.Below("backup.tar"))).Code);
        await Task.WhenAll(clone.StartAgainAsync(), sites.Shop.StartAgainAsync());
        await clone.CallAsync(LinkedNodes<LocalNode>.Introduction(sites.Office));
        foreach (var node in new[] { clone, sites.Shop })
        {
            await UntilSuppliedAsync(node);
            await RunAsync(node, Sales);
        }

        await sites.ExpectAsync(Counts, "800|800");
        await sites.ExpectAsync("SELECT count(*) FROM sale WHERE id > 2000000", "400");
    }

    [Fact]
    public async Task A_single_node_should_count_as_PostgreSQL_does_until_an_edge_joins()
    {
        await using var sites = new Sites();
        var (hub, edge) = (sites.Nodes.Start(), sites.Nodes.Start());
        await Task.WhenAll(hub.WaitUntilAnsweringAsync(), edge.WaitUntilAnsweringAsync());
        await RunAsync(hub, [Settings(), Table, .. Enumerable.Repeat("INSERT INTO sale DEFAULT VALUES", 50)]);
        await hub.CallAsync(new { operation = "insert", table = "sale", records = new[] { new { store = "porto" } } });
        Assert.Equal("51|51|51", await RowsAsync(hub, "SELECT max(id), max(number), max(last_value) FROM sale, sale_id_seq"));

        object[] own = [new { database = "system" }, new { database = "data", edge = edge.Address, where = new { sale = new { store = "lisbon" } } }];
        var authorization = new { username = "admin", password = SecuredNode.Password };
        await edge.CallAsync(new { operation = "add_node", url = CuttableLinks.UrlOf(hub.Address), authorization, sendsTo = own, receivesFrom = own });
        await UntilSuppliedAsync(edge);
        sites.Nodes.CutOff(edge);
        await Task.WhenAll(RunAsync(hub, Sales), RunAsync(edge, Sales));
        sites.Nodes.MendAll();

        await ExpectAsync(hub, Counts, "451|451");
    }

    [Fact]
    [StartsProcesses]
    public async Task Restoring_the_only_voter_should_skip_the_ranges_that_it_may_have_forgotten()
    {
        await using var sites = await StartAsync();
        using var folder = new TemporaryFolder();
        Assert.Equal(0, (await HarperCommand.RunAsync(sites.Office.Root, "backup", folder.Below("backup.tar"))).Code);
        await sites.PrepareAsync(Sales);

        await sites.Office.StopAsync();
        Assert.Equal(0, (await HarperCommand.RunAsync(sites.Office.Root, "restore", folder.Below("backup.tar"))).Code);
        await sites.Office.StartAgainAsync();
        await UntilSuppliedAsync(sites.Office);

        Assert.InRange(await NumberAsync(sites.Office, "SELECT nextval('sale_id_seq')"), 100_000_000, 200_000_000);
        Assert.Equal(1_000_201, await NumberAsync(sites.Shop, "SELECT nextval('sale_id_seq')"));
    }

    [Fact]
    public async Task Three_voters_should_each_insert_into_many_new_tables_without_a_quorum()
    {
        await using var sites = new Sites();
        LocalNode[] nodes = [sites.Nodes.Start(), sites.Nodes.Start(), sites.Nodes.Start()];
        await sites.Nodes.JoinAllAsync();
        await Wait.UntilAsync(() => nodes.All(node => node.Running.Data!.ClusterRuns(ClusterVersion.V050)), "all nodes know the cluster version");
        await sites.PrepareAsync(Settings());
        var tables = Enumerable.Range(1, 70).Select(number => $"t{number}").ToList();
        await RunAsync(nodes[1], string.Concat(tables.Select(table => $"CREATE TABLE {table} (id bigserial PRIMARY KEY);")));
        foreach (var node in nodes) await UntilSuppliedAsync(node, tables.Count);

        foreach (var node in nodes) sites.Nodes.CutOff(node);
        foreach (var node in nodes) await RunAsync(node, string.Concat(tables.Select(table => $"INSERT INTO {table} DEFAULT VALUES;")));
        sites.Nodes.MendAll();

        await sites.ExpectAsync($"SELECT count(*) FROM ({string.Join(" UNION ALL ", tables.Select(table => $"SELECT id FROM {table}"))}) ids", "210");
    }

    private static string DataOf(TestNode node) => Path.Combine(node.Root, "database");

    private static async Task<Sites> StartAsync()
    {
        var sites = new Sites();
        await sites.InitializeAsync();
        await sites.PrepareAsync(Table);
        await RunAsync(sites.Shop, Sales);
        await sites.UntilReplicatedAsync();
        return sites;
    }

    private static Task UntilSuppliedAsync(LocalNode node, int sequences = 2) => Wait.UntilAsync(
        () => node.Databases.Find(DatabaseName.Data) is { Engine.Positions.Missing: null } database
            && node.Running.Data!.Writes.Agreed!.Sequences.OwnerOf(database) is var owner
            && database.Engine.ReadSequenceRanges().Values.Count(values => values.Owner == owner && values.Count > 0) == sequences,
        $"{node.Address} has reserved ranges by itself");
}
