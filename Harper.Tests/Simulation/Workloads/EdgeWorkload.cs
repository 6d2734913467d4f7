using System.Collections.Immutable;
using System.Globalization;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Verification;

namespace Harper.Tests.Simulation;

/// <summary>Rows are written, moved between stores and deleted on hubs and edges, while the row filters change (rules 48 to 51).</summary>
internal sealed class EdgeWorkload : Workload
{
    public const string Column = "store";
    public const int Stores = 4;

    /// <summary>No edge ever has this store, and the rows whose keys say "secret" never leave it.</summary>
    private const int SecretStore = 9;

    private const int FirstOwnKey = 100;
    private const string Draft = "draft";

    private static readonly TableName Table = new("stock");

    private readonly RowLedger _ledger;
    private readonly Dictionary<SimulatedMember, List<int[]>> _stores = [];

    /// <summary>For each edge, the key of a row that only it writes.</summary>
    private readonly Dictionary<SimulatedNode, int> _ownKeys = [];

    /// <summary>The rows in which an edge may have the last copy of a write, because its origin and a hub have both lost their files.</summary>
    private readonly HashSet<(SimulatedNode Edge, string Key)> _lastCopies = [];

    /// <summary>With few keys and stores, one row enters and leaves a filter many times.</summary>
    private readonly int _sharedKeys, _secretKeys, _storesInUse;
    private int _nextOwnKey = FirstOwnKey;

    public EdgeWorkload(SimulatedCluster cluster) : base(cluster)
    {
        _ledger = NewLedger(Table);
        (_sharedKeys, _secretKeys) = cluster.Setup.Vary("stock keys", (8, 3), (3, 1));
        _storesInUse = cluster.Setup.Vary("stores", Stores, 2);
    }

    public override IEnumerable<StepSource> Steps =>
    [
        new(StepKind.WriteFiltered, 50, Write),
        Setup.Has(Feature.FilterChanges) ? new(StepKind.ChangeRowFilter, 2, ChangeFilter) : new(StepKind.WriteOnEdge, 12, WriteOwnRow),
    ];

    private List<SimulatedNode> Edges => Nodes.FindAll(node => node.Role == NodeRole.Edge);

    public static bool Matches(string row, int[] stores) =>
        RowText.ValueOf(row, Column) is { } store && stores.Contains(int.Parse(store, CultureInfo.InvariantCulture));

    /// <summary>The stores of each filter that an edge has had, the current one last.</summary>
    public List<int[]> FiltersOf(SimulatedNode edge) => _stores[edge];

    public override void CreateTables(SimulatedNode first) => first.Commit(Creation(Table));

    public override void Joining(SimulatedMember member)
    {
        if (member is SimulatedNode { Role: NodeRole.Edge } edge && _stores.TryAdd(edge, [])) SetFilter(edge, [edge.Index % _storesInUse]);
    }

    public override void Stopped(SimulatedNode node)
    {
        if (node.Role == NodeRole.Edge) StoreFilter(node);
    }

    public override void MayHaveLost(Func<TableName, Stamp, bool> isAtRisk)
    {
        base.MayHaveLost(isAtRisk);
        DoubtDraftsWithoutCopy();
        foreach (var edge in Edges.Where(edge => edge.Hubs.Any(hub => Cluster.FileLosses.Contains(hub.Self))))
        {
            using var view = edge.OpenView();
            if (view.Catalog.Find(Table) is not { } table) continue;
            var thirdNodes = Cluster.FileLosses.Except(edge.Hubs.Append(edge).Select(node => node.Self)).ToList();
            using var rows = view.ScanRows(table);
            while (rows.MoveNext())
            {
                if (rows.Row.Stamps.Any(stamp => thirdNodes.Contains(stamp.Origin) && isAtRisk(Table, stamp)))
                    _lastCopies.Add((edge, ReplicationTrace.Text(rows.Key)));
            }
        }
    }

    public override string? FindDifference()
    {
        var whole = Nodes.Except(Edges).ToList();
        if ((_ledger.FindDifference(whole[0]) ?? RowText.FindUnequal(whole, Table, DigestForm.Values)) is { } wrong) return wrong;
        var rows = RowText.Scan(whole[0], Table);
        foreach (var edge in Edges)
        {
            var wanted = rows.Where(row => Matches(row.Value, _stores[edge][^1]) && !_lastCopies.Contains((edge, row.Key))).ToDictionary();
            var found = RowsOf(edge).Where(row => !_lastCopies.Contains((edge, row.Key))).ToDictionary();
            if (RowText.Difference(found, wanted) is { } difference)
                return $"An edge does not have exactly its rows\n{edge} with stores {string.Join(',', _stores[edge][^1])} {difference}";
            var positions = edge.Engine.Positions;
            if (positions.Through.Keys.Any(origin => origin != edge.Self && positions.CoveredOf(origin).Allows(Table)))
                return $"An edge claims to have the whole table\n{edge}";
            if (wanted.Count > 0) Cluster.Reach(Branch.EdgeHasRows);
        }

        if (whole[0].Engine.Counts.QuarantinedTransactions > 0) Cluster.Reach(Branch.HubRefusedWrite);
        return null;
    }

    /// <summary>A vector passes over a withheld draft, so only the rows tell whether an intact node has it.</summary>
    private void DoubtDraftsWithoutCopy()
    {
        var intact = Nodes.FindAll(node => !node.HasLostFiles);
        foreach (var key in Enumerable.Range(FirstOwnKey, _nextOwnKey - FirstOwnKey).Select(number => KeyCodec.FromNumber(number)))
        {
            if (intact.Exists(node => RowText.ValueOf(RowText.Of(RowText.Stored(node, Table, key)), Draft) is not null)) continue;
            _ledger.Doubt(key, (write, isReplicated) => !isReplicated && write.Values is [(Draft, _)]);
        }
    }

    private static Dictionary<string, string> RowsOf(SimulatedNode edge)
    {
        var rows = RowText.Scan(edge, Table);

        // A crash can lose the patch that gave a draft its store. The ledger checks on the hubs whether that loss is allowed.
        var onHub = RowText.Scan((SimulatedNode)edge.Hubs[0], Table);
        foreach (var (key, _) in rows.Where(row => row.Value == $"{Draft}=1" && !onHub.ContainsKey(row.Key)).ToList()) rows.Remove(key);
        return rows;
    }

    private static void StoreFilter(SimulatedNode edge)
    {
        foreach (var hub in edge.Hubs) edge.Commit(new CommitRequest.Positions([new PositionUpdate.FiltersRows(hub.Self, edge.Filter)]));
    }

    public void SetFilter(SimulatedNode edge, int[] stores)
    {
        _stores[edge].Add(stores);
        var condition = new RowCondition(Column, stores.Select(store => $"{store}"));
        ImmutableDictionary<TableName, RowCondition> byStore = [new(Table, condition)];
        if (Setup.Has(Feature.Ddl)) byStore = byStore.Add(new(SchemaOracle.Filtered), condition);
        if (Setup.Has(Feature.EventualUpdates)) byStore = byStore.Add(EventualUpdateWorkload.Table, condition);
        if (Setup.Has(Feature.Sites)) byStore = byStore.Add(SiteWorkload.Receipts, new RowCondition("site", [$"{edge.Index}"]));
        var all = Setup.Has(Feature.FullySharded) ? byStore.Add(FullyShardedWorkload.Table, FullyShardedWorkload.OfEdges) : byStore;
        var sent = Setup.Has(Feature.GuardedShards) ? all : byStore;
        edge.Filter = Setup.Has(Feature.WithheldWrites)
            ? new RowFilter(edge.Self, all.Add(WithheldWriteWorkload.Table, condition), sent.Add(WithheldWriteWorkload.Table, WithheldWriteWorkload.Sent))
            : new RowFilter(edge.Self, all, sent);
        Cluster.Disconnect(edge, "the filter has changed");
        StoreFilter(edge);
    }

    private string ChangeFilter()
    {
        var edge = Any(Edges);
        SetFilter(edge, SomeKeys(_storesInUse));
        return $"{edge} now has the stores {string.Join(',', _stores[edge][^1])}";
    }

    private string? Write()
    {
        if (AnyWriter(Table) is not { } node) return null;
        node.CommitAll();

        // A full disk may have kept the edge from storing its new filter.
        if (node.Role == NodeRole.Edge && node.Engine.Positions.RowFilters.Values.Any(stored => !stored.Equals(node.Filter))) StoreFilter(node);
        var own = _stores.GetValueOrDefault(node)?[^1];
        List<ClientWrite> writes = [];
        foreach (var number in SomeKeys(own is null ? _sharedKeys + _secretKeys : _sharedKeys))
        {
            var key = KeyCodec.FromText(number < _sharedKeys ? $"k{number}" : $"k{number - _sharedKeys}secret");
            var mode = Chance.Next(10) switch { 0 => WriteMode.Delete, < 4 => WriteMode.Put, _ => WriteMode.Update };
            var write = ClientWrite.Draw(Chance, number, mode) with { Key = key };
            var row = RowText.Of(RowText.Stored(node, Table, key));
            var store = number < _sharedKeys ? Chance.Next(_storesInUse) : SecretStore;

            // An edge keeps its writes to the rows of others to itself, so it makes none.
            if (own is not null && row != "" && !Matches(row, own)) continue;
            if (own is not null && (row == "" || Chance.Next(3) > 0)) store = Any(own);
            writes.Add(mode == WriteMode.Put || (mode == WriteMode.Update && Chance.Next(3) == 0) ? write.With(Column, store) : write);
        }

        return writes is [] ? null : Commit(node, writes, isInDoubt: own is not null);
    }

    /// <summary>Creates a row, patches it, or gives it away. A draft stays on the edge until a patch gives it a store.</summary>
    private string? WriteOwnRow()
    {
        var edge = Any(Edges);
        edge.CommitAll();
        var own = _stores[edge][^1];
        if (_ownKeys.TryGetValue(edge, out var key) && Matches(RowText.Of(RowText.Stored(edge, Table, KeyCodec.FromNumber(key))), own))
        {
            // A hub rejects the update if the row's creation is lost.
            var isInDoubt = _ledger.HasDoubts(KeyCodec.FromNumber(key));
            if (Chance.Next(2) == 0) return Commit(edge, [ClientWrite.Draw(Chance, key, WriteMode.Update)], isInDoubt);
            _ownKeys.Remove(edge);
            return Commit(edge, [ClientWrite.Of(key, Chance.Next(3) == 0 ? WriteMode.Put : WriteMode.Update, (Column, Stores))], isInDoubt);
        }

        key = _ownKeys[edge] = _nextOwnKey++;
        if (Chance.Next(3) > 0 || edge.Disk.ReadsUntilError > 0) return Commit(edge, [ClientWrite.Of(key, WriteMode.Put, (Column, own[0]))]);
        var draft = Commit(edge, [ClientWrite.Of(key, WriteMode.Put, (Draft, 1))]);
        return $"{draft}; {Commit(edge, [ClientWrite.Of(key, WriteMode.Update, (Column, own[0]))])}";
    }

    private string Commit(SimulatedNode node, List<ClientWrite> writes, bool isInDoubt = false)
    {
        var text = _ledger.Send(node, writes, isInDoubt);
        node.CommitAll();
        return text;
    }
}
