using Harper.Core.Identity;
using Harper.Core.Routing;
using Harper.Tests.Components;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Roads;
using Harper.Tests.Model.Steps;
using Harper.Tests.Support;

namespace Harper.Tests.Model.Real;

/// <summary>Nodes that run the <see cref="Shop"/>, with one clock and links that can be cut. Many histories use them in turn.</summary>
/// <param name="routes">False: spread tables that are not strict keep partial rows on every node.</param>
internal sealed class RealCluster(bool routes) : IAsyncDisposable
{
    public const string FirstNodes = "abc", Hubs = "ab";
    public const char Leaf = 'l';
    private static readonly object Administrator = new { username = "admin", password = SecuredNode.Password };
    private readonly string _prefix = Loopback.TakePrefix();
    private readonly Dictionary<char, RealNode> _nodes = [];
    private readonly HashSet<char> _linked = [];

    public MovedClock Clock { get; } = new();

    public CuttableLinks Links { get; } = new();

    /// <summary>Every key that a node has generated, in any history.</summary>
    public HashSet<(Table, string)> GeneratedKeys { get; } = [];

    /// <summary>A history has left something behind that the next one must not meet.</summary>
    public bool IsSpent { get; set; }

    /// <summary>No other spec runs meanwhile, so histories may change what holds for all nodes of the process.</summary>
    public bool HasProcessToItself { get; init; }

    /// <summary>Null: no history has added one.</summary>
    public RealNode? Edge { get; private set; }

    public RealNode this[char name] => _nodes[name];

    public bool Has(char name) => _nodes.ContainsKey(name);

    public static async Task<RealCluster> StartAsync(bool routes, bool hasProcessToItself)
    {
        var cluster = new RealCluster(routes) { HasProcessToItself = hasProcessToItself };
        try
        {
            foreach (var name in FirstNodes) await cluster.AddAsync(name);
            await cluster.UntilReadyAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>A later node gets tables, records and the application from the first one.</summary>
    public async Task AddAsync(char name)
    {
        var node = _nodes[name] = new RealNode(name, AddressOf(name), Clock, routes) { Hubs = name == Leaf ? string.Join(',', Hubs.Select(AddressOf)) : null };
        if (_linked.Add(name)) Links.Open(node.Address);
        await node.StartAsync();
        if (_nodes.Count == 1) await FurnishAsync(node, Release.First);
        else await JoinAsync(node);
        await Clerk.HireAsync(node);
        await AsTenant.HireAsync(node);
    }

    /// <summary>Ends a node that was removed, and waits until the others do without it.</summary>
    public async Task ThrowAwayAsync(char name)
    {
        _nodes.Remove(name, out var node);
        await node!.DisposeAsync();
        foreach (var other in _nodes.Values) await other.UntilAllVoteAsync(_nodes.Count);
        await UntilRoutedAsync(Shop.Tables, isProven: true);
    }

    /// <summary>Makes the tables that were dropped.</summary>
    public async Task FurnishAgainAsync(char name, Release release)
    {
        await FurnishAsync(this[name], release);
        await Wait.UntilAsync(
            () => _nodes.Values.All(node => Shop.Tables.All(table => node.Data?.Engine.Catalog.Find(new(table.Name))?.Find(Shop.Open.Name) is not null)),
            "all nodes have all tables");
        await UntilReadyAsync();
    }

    /// <summary>Replaces all nodes: the first by a restore, and the others by empty ones of the same names.</summary>
    public async Task RestoreAsync(string url, double until, string cluster, Release release)
    {
        IsSpent = true;
        var first = this['a'];
        await Task.WhenAll(_nodes.Values.Select(node => node == first ? node.StopAsync() : node.DisposeAsync().AsTask()));
        foreach (var name in FirstNodes[1..]) _nodes.Remove(name);
        await first.RestoreAsync(url, until, cluster);
        await first.StartAsync();

        // The bucket gets an application a moment after its deployment.
        await DeployAsync(first, release);
        foreach (var name in FirstNodes[1..]) await AddAsync(name);
        await UntilReadyAsync();
    }

    public async Task AddEdgeAsync()
    {
        var edge = Edge = new RealNode('e', AddressOf('e'), Clock, routes);
        Links.Open(edge.Address);
        await edge.StartAsync();
        var where = Shop.Filtered.ToDictionary(table => table.Name, _ => new { open = true });
        object[] flow = [new { database = "system" }, new { database = "data", edge = edge.Address, where }];
        foreach (var url in Hubs.Select(hub => CuttableLinks.UrlOf(this[hub].Address)))
            await edge.DoAsync(new { operation = "add_node", url, authorization = Administrator, receivesFrom = flow, sendsTo = flow });
        await UntilRunsAsync(edge, Release.First);
        await UntilEdgeHasAllAsync();
    }

    /// <summary>Waits until the edge has confirmed the logs of both hubs.</summary>
    public Task UntilEdgeHasAllAsync() => Wait.UntilAsync(
        () => Task.FromResult(Hubs.Select(hub => this[hub].Data!)
            .All(data => data.Engine.Positions.Confirmed.GetValueOrDefault(new(Edge!.Address)) >= data.LogEnd)),
        "the edge has all that is for it", ask: async () => (await Edge!.DoAsync(new { operation = "cluster_status" })).ToString());

    public static Task DeployAsync(RealNode node, Release release) => node.DoAsync(new Application
    {
        ["schema.graphql"] = Shop.Schema(release),
        ["config.yaml"] = "graphql: true\ngraphqlSchema:\n  files: schema.graphql\njsResource:\n  files: resources.js\nstatic:\n  files: web/**\n",
        ["resources.js"] = ScriptRoad.Source,
        ["web/release.txt"] = release.ToString(),
    }.Deployment("shop", replicated: true));

    public static Task UntilRunsAsync(RealNode node, Release release) => Wait.UntilAsync(
        async () =>
        {
            try
            {
                return await node.RestAsync("GET", "/release.txt", accept: "*/*") == release.ToString();
            }
            catch (Refusal)
            {
                return false;
            }
        },
        $"{node.Name} runs {release}");

    /// <summary>Waits until every node knows that the holders of these tables are there. Before that it may take a write without asking them.</summary>
    public Task UntilRoutedAsync(IEnumerable<Table> tables, bool isProven = false) => Wait.UntilAsync(
        () => tables.Where(table => table == Shop.Vault || (routes && table.IsSpread)).All(table => _nodes.Values.All(node => node.Routed(table) is { } routed
            && _nodes.Values.All(other => other.Name == Leaf || routed.IsPresent(new(other.Address)))
            && (!isProven || (routed is { IsProven: true, Routing.Filters: true } && routed.Layout.Nodes.Length == _nodes.Keys.Count(name => name != Leaf))))),
        "all nodes route their spread tables");

    /// <summary>Waits until each of these nodes has all changes that any of them has, or its share of them.</summary>
    /// <param name="logsAreWhole">False: a log was trimmed, so it cannot show that a node has no share in what it lacks.</param>
    public async Task UntilReplicatedAsync(IEnumerable<char> names, bool logsAreWhole)
    {
        var nodes = names.Select(name => _nodes[name]).ToList();
        var wanted = nodes.SelectMany(node => node.Data!.Engine.Positions.Through).ToList();
        using var deadline = new CancellationTokenSource(Wait.Deadline);
        foreach (var (node, database) in nodes.Select(node => (node, node.Data!)))
        {
            while (database.LogEnd is var end && wanted.Any(origin => Lacks(node, origin.Key, origin.Value)))
            {
                if (deadline.IsCancellationRequested) throw new Difference(Law.NodesEndEqual, $"a node lacks changes after {Wait.Seconds} s");

                // A copy brings changes without a log entry, so the log is not all that is waited for.
                await Wait.PassAsync(TimeSpan.FromMilliseconds(50), database.WaitForLogAsync(end, deadline.Token));
            }
        }
        await deadline.CancelAsync();

        // A node hears only after a while of the versions in which it has no share.
        bool Lacks(RealNode node, NodeName origin, double version) => node.Data!.Engine.Positions.Through.GetValueOrDefault(origin) is var has && has < version
            && (!logsAreWhole || origin.Value == AddressOf(Leaf)
                || nodes.Find(other => other.Address == origin.Value)?.Data!.ReadLog(has, 1 << 20).Transactions is not [.., var last] entries || last.Position < version
                || entries.Any(entry => entry.Stamp.Origin == origin && RoutedShare.MayConcern(entry, new NodeName(node.Address))));
    }

    /// <summary>After a cut a relay may have told a node of a version without its row, and one key may lie in two places. Only the keepers mend that.</summary>
    public async Task UntilPlacedAsync(Table table)
    {
        foreach (var (node, head) in _nodes.Values.Select(node => (node, node.Data!.Engine.Positions.Head)).ToList())
        {
            if (!await Wait.TryUntilAsync(() => Task.FromResult(HasPlaced(node, head))))
                throw new Difference(Law.NodesEndEqual, $"{node.Name} has not brought its rows of {table} to their holders after {Wait.Seconds} s");
        }

        bool HasPlaced(RealNode node, double head) => node.Routed(table) is not { Routing: { IsRouted: true } routing } routed
            || _nodes.Values.All(peer => peer == node || peer.Name == Leaf || routed.Keeper.PlacedOn(new NodeName(peer.Address), routing) >= head);
    }

    public void Compact()
    {
        foreach (var node in _nodes.Values) node.Data!.Engine.Compact();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Values.Append(Edge).OfType<RealNode>().Select(node => node.DisposeAsync().AsTask()));
        await Links.DisposeAsync();
    }

    private static async Task FurnishAsync(RealNode node, Release release)
    {
        await DeployAsync(node, release);
        foreach (var table in new[] { Shop.Loose.Name, Shop.LooseCopy.Name })
        {
            var known = node.Data!.Engine.Catalog.Find(new(table));
            if (known is null) await node.DoAsync(new { operation = "create_table", table, primary_key = "id" });
            foreach (var field in Shop.Fields.Where(field => field.NeedsNoType && known?.Find(field.Name) is null))
                await node.DoAsync(new { operation = "create_attribute", table, attribute = field.Name });
        }
    }

    private async Task UntilReadyAsync()
    {
        foreach (var name in FirstNodes) await this[name].UntilAllVoteAsync(FirstNodes.Length);
        await UntilRoutedAsync(Shop.Tables, isProven: true);
    }

    private string AddressOf(char name) => $"{_prefix}.{name - 'a' + 2}";

    private async Task JoinAsync(RealNode node)
    {
        var neighbours = node.Name == Leaf ? Hubs.Length : _nodes.Count - 1;
        await node.DoAsync(new { operation = "add_node", url = CuttableLinks.UrlOf(this['a'].Address), authorization = Administrator });
        await Wait.UntilAsync(() => node.Data?.Engine.Catalog.Find(new(Shop.LooseCopy.Name)) is not null, $"{node.Name} has the tables");
        await Wait.UntilAsync(
            async () => (await node.DoAsync(new { operation = "cluster_status" })).GetProperty("connections").GetArrayLength() == neighbours
                && (await node.DoAsync(new { operation = "restart_status" })).Member("waiting_for").IsNull(),
            $"{node.Name} is connected to all");
        await UntilRunsAsync(node, Enum.Parse<Release>(await this['a'].RestAsync("GET", "/release.txt", accept: "*/*")));
    }
}
