using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using Harper.Tests.Consensus;
using Harper.Tests.Releases;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>
/// A cluster goes over to this build node by node. In the long run it begins as processes of each release, built from this repository's history. The usual
/// run builds none: it begins with nodes of this build that do not route, and so proves only that a table becomes routed under load.
/// </summary>
[Slow]
public sealed class RollingUpgradeSpecs : IAsyncDisposable
{
    private const string NotRouting = "this build without routing";

    /// <summary>The tables that each beginning can have. Their names say their kinds.</summary>
    private static readonly Dictionary<string, string[]> Kinds = new()
    {
        [NotRouting] = ["spread"],
        ["c4f62f0"] = ["ordinary"],
        ["edfe713"] = ["ordinary", "spread"],
        ["355cc100"] = ["ordinary", "spread", "agreed"],
        ["c0d05b8a"] = ["ordinary", "spread", "agreed"],
        ["c732892a"] = ["ordinary", "spread", "agreed"],
        ["55334727"] = ["ordinary", "spread", "agreed"],
    };

    /// <summary>The first release dials from its own address only where an original does.</summary>
    private readonly string _prefix = LongRun.IsOn ? Loopback.TakePrefixForOriginals() : Loopback.TakePrefix();
    private readonly List<TestNode> _nodes = [];

    /// <summary>The <c>harper.dll</c> of the release; null: there is none.</summary>
    private string? _earlier;

    public static TheoryData<string> Beginnings() => LongRun.IsOn ? [.. Kinds.Keys] : [NotRouting];

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes) await node.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(Beginnings))]
    [StartsProcesses]
    public async Task A_cluster_should_lose_nothing_while_its_nodes_are_replaced_under_load_and_one_of_the_former_kind_joins(string beginning)
    {
        _earlier = beginning == NotRouting ? null : await ReleasedNode.BuildAsync(beginning);
        var (tables, routedBefore) = (Kinds[beginning], beginning is "355cc100" or "c0d05b8a" or "c732892a" or "55334727");
        var (spreads, load) = (tables.Contains("spread"), _earlier is null ? new UpgradeLoad(tables, 100, 250) : new UpgradeLoad(tables, 5000, 10));
        while (_nodes.Count < 3) await AddEarlierAsync();
        await load.FillAsync(_nodes);
        if (spreads) await UntilInPlaceAsync("data", load.Rows, routedBefore);

        await load.RunAsync([.. _nodes], async () =>
        {
            await load.UntilItHasGoneOnAsync();
            foreach (var node in _nodes)
            {
                await load.WithoutAsync(node, async () =>
                {
                    await node.StopAsync();
                    (node as HostProcess)?.Program = null;
                    node.Start("--REPLICATION_ROUTETOHOLDERS=true");
                    await node.WaitUntilAnsweringAsync();
                });
                if (spreads) await UntilAllSayAsync("data", status => status.GetProperty("alarms").GetArrayLength() == 0, "the node is back");
                await load.UntilItHasGoneOnAsync();
            }

            if (spreads) await UntilAllSayAsync("data", status => IsRouted(status) && !status.TryGetProperty("waits_because", out _), "the table is routed");
            await load.UntilItHasGoneOnAsync();
            await AddEarlierAsync();
            if (beginning == "edfe713")
            {
                // A release that cannot route is attached, and gets every record.
                await load.UntilItHasGoneOnAsync();
                Assert.True(IsRouted((await StatusAsync(_nodes[0], "data"))!.Value));
            }
            else if (spreads)
            {
                await UntilAllSayAsync(
                    "data", status => IsRouted(status) == routedBefore && status.GetProperty("nodes").GetPropertyCount() == 4, "the table has four nodes");
            }

            await load.UntilItHasGoneOnAsync();
        });

        foreach (var node in _nodes) await load.UntilAllIsOnAsync(node);
    }

    [LongRunFact]
    [StartsProcesses]
    public async Task A_cluster_of_a_release_with_leaves_should_lose_nothing_and_spread_its_table_again()
    {
        _earlier = await ReleasedNode.BuildAsync("355cc100");
        var (load, hubs) = (new UpgradeLoad(["spread"], 200, 400), $"--REPLICATION_HUBS={_prefix}.1");
        while (_nodes.Count < 5) await AddEarlierAsync(_nodes.Count < 3 ? [] : [hubs]);
        await load.FillAsync(_nodes);
        await load.RunAsync([.. _nodes], async () =>
        {
            // One leaf is upgraded before its hub, and the other when the centre routes the table.
            foreach (var at in new[] { 3, 0, 1, 2, 4 })
            {
                if (at == 4) await Wait.UntilAsync(async () => await StatusAsync(_nodes[0], "data") is { } status && IsRouted(status), "the table is routed");
                await load.UntilItHasGoneOnAsync();
                await load.WithoutAsync(_nodes[at], async () =>
                {
                    await _nodes[at].StopAsync();
                    ((HostProcess)_nodes[at]).Program = null;
                    _nodes[at].Start(at < 3 ? [] : [hubs]);
                    await _nodes[at].WaitUntilAnsweringAsync();
                });
            }
        });

        await UntilAllSayAsync(
            "data",
            status => IsRouted(status) != status.TryGetProperty("attached_to", out _) && status.GetProperty("state").ValueEquals("in place"),
            "the centre routes the table, and the leaves keep it");
        foreach (var node in _nodes) await load.UntilAllIsOnAsync(node);
        foreach (var node in _nodes[..3]) await node.StopAsync();
        foreach (var leaf in _nodes[3..]) await load.UntilAllIsOnAsync(leaf);
    }

    [LongRunFact]
    [StartsProcesses]
    public async Task An_edge_of_a_release_should_take_locks_while_its_hubs_are_upgraded()
    {
        _earlier = await ReleasedNode.BuildAsync("355cc100");
        while (_nodes.Count < 3) await AddEarlierAsync();
        var (hub, edge) = (_nodes[0], _nodes[2]);
        var sale = new { operation = "upsert", table = "voucher", records = new[] { new { id = 1, store = 2 } } };
        await hub.CallAsync(new { operation = "create_table", table = "voucher", primary_key = "id", consistency = "cluster" });
        var before = await VoterCluster.GrantAsync(edge);
        object[] entries = [new { database = "system" }, new { database = "data", edge = edge.Address, where = new { voucher = new { store = 1 } } }];
        await edge.CallAsync(new { operation = "update_node", hostname = hub.Address, sendsTo = entries, receivesFrom = entries });
        await VoterCluster.UntilAnsweredAsync(hub, sale, "must replicate both ways");

        // The edge is away meanwhile, so that one of the others leads.
        await edge.StopAsync();
        foreach (var node in _nodes[..2]) await UpgradeAsync(node);
        await VoterCluster.GrantAsync(hub);
        await edge.StartAgainAsync();
        await VoterCluster.AssertHeldAsync(edge, before);
        await VoterCluster.GrantAsync(edge);
        await VoterCluster.UntilAnsweredAsync(hub, sale, "upgrade that node");

        await UpgradeAsync(edge);
        await VoterCluster.UntilAnsweredAsync(hub, sale, "upserted 1");
        await VoterCluster.AssertHeldAsync(edge, before);

        static async Task UpgradeAsync(TestNode node)
        {
            await node.StopAsync();
            ((HostProcess)node).Program = null;
            await node.StartAgainAsync();
        }
    }

    [Fact]
    public async Task The_spread_table_in_the_folder_of_a_release_should_become_routed_when_a_node_joins()
    {
        var (first, second) = (new LocalNode($"{_prefix}.1"), new LocalNode($"{_prefix}.2"));
        _nodes.AddRange(first, second);
        Directory.CreateDirectory(first.Root);
        await using (var packed = File.OpenRead(Path.Combine(Repository.Root, "Harper.Tests", "Storage", "Released", "edfe713.tar.gz")))
        await using (var unpacked = new GZipStream(packed, CompressionMode.Decompress))
            await TarFile.ExtractToDirectoryAsync(unpacked, first.Root, overwriteFiles: true, TestContext.Current.CancellationToken);
        Directory.Delete(Path.Combine(first.Root, "components"), recursive: true);
        Directory.Delete(Path.Combine(first.Root, "deployments"), recursive: true);
        await Task.WhenAll(first.StartAndWaitAsync(), second.StartAndWaitAsync());
        var all = new { operation = "sql", sql = "SELECT * FROM spread.notes ORDER BY id" };
        var before = await first.CallAsync(all);

        await JoinAsync(second);
        await UntilInPlaceAsync("spread", null, isRouted: true);
        await first.CallAsync(new { operation = "set_residency", database = "spread", table = "notes", residency = new { copies = 1 } });
        await UntilInPlaceAsync("spread", before.GetArrayLength(), isRouted: true);
        Assert.Equal(before.GetRawText(), (await second.CallAsync(all)).GetRawText());
    }

    private static bool IsRouted(JsonElement status) => status.TryGetProperty("routed", out var routed) && routed.GetBoolean();

    private static async Task<JsonElement?> StatusAsync(TestNode node, string database) =>
        await node.RunAsync(new { operation = "residency_status", database }) is (200, var status) && status.GetProperty("tables").GetArrayLength() > 0
            ? status.GetProperty("tables")[0] : null;

    private async Task AddEarlierAsync(params string[] arguments)
    {
        var address = $"{_prefix}.{_nodes.Count + 1}";
        TestNode node = _earlier is null ? new LocalNode(address) : new HostProcess(address) { Program = _earlier };
        _nodes.Add(node);
        node.Start(_earlier is null ? ["--REPLICATION_ROUTETOHOLDERS=false"] : arguments);
        await node.WaitUntilAnsweringAsync();
        if (_nodes.Count > 1) await JoinAsync(node);
    }

    /// <summary>Version 0.1.0 gives up at once when the other node is busy.</summary>
    private Task JoinAsync(TestNode node)
    {
        var join = new { operation = "add_node", url = $"ws://{_nodes[0].Address}:9933", authorization = new { username = "admin", password = "Abc1234!" } };
        (int Status, JsonElement Body) answer = default;
        return Wait.UntilAsync(async () => (answer = await node.RunAsync(join)).Status == 200, $"{node.Address} joins", seen: () => $"{answer}");
    }

    private Task UntilInPlaceAsync(string database, int? rows, bool isRouted) => UntilAllSayAsync(
        database,
        status => status.GetProperty("state").ValueEquals("in place") && IsRouted(status) == isRouted
            && status.GetProperty("nodes").GetPropertyCount() == _nodes.Count && (rows is null || status.GetProperty("records").GetInt32() == rows),
        "the records are in place");

    private Task UntilAllSayAsync(string database, Func<JsonElement, bool> holds, string what)
    {
        var said = Array.Empty<JsonElement?>();
        return Wait.UntilAsync(
            async () => (said = await Task.WhenAll(_nodes.Select(node => StatusAsync(node, database)))).All(status => status is { } known && holds(known)),
            what, 3 * Wait.Seconds, () => string.Join('\n', said));
    }
}
