using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.Sql;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>Whole nodes in this process that route their spread tables, over a network in memory.</summary>
internal sealed class RoutedCluster(ResidencySettings settings, Func<ClusterNodeOptions, ClusterNodeOptions> options) : IAsyncDisposable
{
    public static readonly ResidencySettings Quick =
        new() { Interval = TimeSpan.FromMilliseconds(150), RepairAfter = TimeSpan.FromHours(1), RouteToHolders = true };

    private int _started;

    public InMemoryTransport Network { get; } = new();

    /// <summary>The nodes that run. The nth that was added is named 127.0.0.n, and has the shard n % 2.</summary>
    public List<ClusterNode> Nodes { get; } = [];

    public ClusterNode this[int index] => Nodes[index];

    /// <param name="residency">That of the table <c>data.dog</c>, which is routed and proven at the end; null: there is no table.</param>
    public static async Task<RoutedCluster> StartAsync(
        int nodes, object? residency, ResidencySettings? settings = null, Func<ClusterNodeOptions, ClusterNodeOptions>? options = null)
    {
        var cluster = new RoutedCluster(settings ?? Quick, options ?? (given => given));
        try
        {
            while (cluster.Nodes.Count < nodes) await cluster.AddAsync();
            await Wait.UntilAsync(() => cluster.Nodes.TrueForAll(node => node.Members.Length == nodes || nodes == 1), "all know each other");
            if (residency is not null) await cluster.CreateAsync("dog", residency);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public static RoutedTable Routed(ClusterNode node, string table = "dog") =>
        Find(node, table) ?? throw new InvalidOperationException($"{node.Name} does not spread {table}");

    /// <summary>The row in the node's own store; null: it has none.</summary>
    public static Row? Stored(ClusterNode node, int id, string table = "dog")
    {
        using var view = node.Databases.Find(DatabaseName.Data)?.OpenView();
        return view?.Catalog.Find(new TableName(table)) is { } found ? view.ReadRow(found, KeyCodec.FromNumber(id)) : null;
    }

    public static EncodedRecord Record(params (string Name, object? Value)[] values) =>
        new(new Shape([.. values.Select(each => each.Name)]), values.SelectMany(each => SqlCodec.Encode(each.Value).ToArray()).ToArray());

    /// <summary>Commits as a put does for which no holder has answered.</summary>
    public static async Task PutBlindAsync(ClusterNode writer, string table, int id, EncodedRecord value)
    {
        var (routed, key) = (Routed(writer, table), KeyCodec.FromNumber(id));
        var (database, name) = (routed.Table.Database, routed.Table.Name);
        var loan = new TableLoan(name, routed.Layout.Id, database.Engine.Counts.Commits, database.Now) { Blind = new HashSet<RecordKey> { key } };
        var put = new CommitRequest.Local([new LocalWrite(name, key, WriteMode.Put, value)], null) { Loans = [loan] };
        Assert.IsType<CommitResult.Written>(await database.CommitAsync(put));
    }

    /// <summary>Starts a node and introduces it to the first.</summary>
    public async Task<ClusterNode> AddAsync(Func<ClusterNodeOptions, ClusterNodeOptions>? own = null, bool joins = true)
    {
        var given = options(new ClusterNodeOptions($"127.0.0.{++_started}") { Network = Network, Residency = settings, Shard = _started % 2 });
        var node = await ClusterNode.StartAsync(own?.Invoke(given) ?? given);
        Nodes.Add(node);
        var authorization = new { username = ClusterNode.Administrator, password = ClusterNode.Password };
        if (Nodes.Count > 1 && joins) await node.CallAsync(new { operation = "add_node", url = Nodes[0].Url, authorization });
        return node;
    }

    public async Task CreateAsync(string table, object residency)
    {
        await Nodes[0].CallAsync(new { operation = "create_table", table, primary_key = "id", residency });
        await UntilProvenAsync(table);
    }

    public async Task StopAsync(ClusterNode node)
    {
        Nodes.Remove(node);
        await node.DisposeAsync();
    }

    /// <summary>The same node over the same stores, whether it runs or was stopped.</summary>
    public async Task<ClusterNode> StartAgainAsync(ClusterNode node, Func<ClusterNodeOptions, ClusterNodeOptions>? changed = null)
    {
        await StopAsync(node);
        var again = await (changed is null ? node.StartAgainAsync() : node.StartAgainAsync(changed));
        Nodes.Add(again);
        Nodes.Sort((left, right) => (left.Name.Length, left.Name).CompareTo((right.Name.Length, right.Name)));
        return again;
    }

    /// <summary>All nodes that run filter under one proven layout, which has them all and follows the table's rule.</summary>
    public Task UntilProvenAsync(string table = "dog") => Wait.UntilAsync(
        () => Task.FromResult(Nodes.TrueForAll(node => Find(node, table) is { IsProven: true, Routing: { Filters: true, Relied: [var layout] } } routed
            && layout.Equals(Find(Nodes[0], table)?.Layout) && layout.Rule.Json == routed.Table.Definition?.Residency?.Rule.Json
            && !routed.Reunion.IsPending
            && layout.Has(routed.Self, routed.Table.Life) && Nodes.TrueForAll(other => routed.IsPresent(new NodeName(other.Name))))),
        $"{table} is routed and proven",
        ask: async () => string.Join('\n', await Task.WhenAll(Nodes.Select(node => node.CallAsync(new { operation = "residency_status" })))));

    /// <summary>
    /// A write adds its new attributes to the table's definition, which replicates asynchronously. Until then another node refuses a query that names one,
    /// even if the replicas already have the rows.
    /// </summary>
    public Task UntilAttributesAgreeAsync() => Wait.UntilAsync(
        () => Nodes.SelectMany(node => node.Spread.All)
            .GroupBy(table => (table.Database.Name, table.Name), table => table.Definition?.Attributes.Length)
            .All(counts => counts.Distinct().Count() == 1),
        "all nodes know the attributes of the sharded tables");

    /// <summary>Waits until each node's writes reach each other node by its own stream. Before that a first copy may pass them, and no log has them.</summary>
    public async Task UntilStreamingAsync()
    {
        await Nodes[0].CallAsync(new { operation = "create_table", table = "probe", primary_key = "id" });
        foreach (var node in Nodes)
        {
            var versions = new List<double>();
            await Wait.UntilAsync(
                async () =>
                {
                    if ((await node.TryCallAsync(new { operation = "upsert", table = "probe", records = new[] { new { id = 1 } } })).Status != 200)
                        return false;
                    var database = node.Databases.Find(DatabaseName.Data)!;
                    versions.Add(database.Engine.Positions.Through[new NodeName(node.Name)]);
                    return Nodes.TrueForAll(peer => peer == node || versions.Exists(version => database.Streams!.Brought(new NodeName(peer.Name), version)));
                },
                $"{node.Name} streams to all");
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes) await node.DisposeAsync();
    }

    private static RoutedTable? Find(ClusterNode node, string table) =>
        node.Spread.All.FirstOrDefault(each => each.Database.Name == DatabaseName.Data && each.Name.Value == table)?.Routed;
}
