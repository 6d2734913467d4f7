using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Core.Verification;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>
/// All nodes insert, update and delete the same few rows of an eventually consistent table that SQL has declared (ADR 67). An update writes back
/// every column, as an ORM does, and changes some of them.
/// </summary>
internal sealed class EventualUpdateWorkload(SimulatedCluster cluster) : Workload(cluster)
{
    public static readonly TableName Table = new("product");

    private const int Keys = 6;

    /// <summary>Each column changes by multiples of a unit that a float would round.</summary>
    private static readonly (ColumnDeclaration Column, decimal Unit)[] Columns =
    [
        (new("stock", StoredNumbers.Integer), 1),
        (new("big", StoredNumbers.BigInt), 9007199254740993),
        (new("price", StoredNumbers.Money), 0.1m),
        (new("total", StoredNumbers.Numeric), 1.0000000000000000001m),
        (new("sold", StoredNumbers.Money) { IsCounter = true }, 0.07m),
    ];

    private readonly SqlRowLedger _ledger = new();
    private bool _isCreating;

    public override IEnumerable<StepSource> Steps => [new(StepKind.UpdateDeclared, 70, () => Write() ?? Create())];

    /// <summary>With odd seeds, the table has local constraints and updates come in bursts, so that counters get runs (rule 4).</summary>
    private bool HasHotCounters => int.IsOddInteger(Setup.Seed) && !Setup.Has(Feature.ShardedDdl);

    public override void Load() => Create();

    public override void Recovered() => _ledger.MarkReplicated();

    public override void MayHaveLost(Func<TableName, Stamp, bool> isAtRisk) => _ledger.Doubt(stamp => isAtRisk(Table, stamp));

    public override void CheckStep()
    {
        var node = Any(Nodes);
        if (!CanRead(node)) return;
        for (var key = 0; key < Keys; key++)
        {
            if (Read(node, key) is not { } row || Columns.All(each => StoredNumbers.Decode(row, each.Column.Name) is not null)) continue;
            Assert.Fail($"A SQL row has NULL in a NOT NULL column\n{node} has k{key}({RowText.Of(row)})");
        }
    }

    public override string? FindDifference()
    {
        if (_isCreating) return "A schema change never ends";
        if (_ledger.HasUpdateOfDeletedRow) Cluster.Reach(Branch.UpdateLostToDelete);
        foreach (var node in Nodes)
        {
            // The scan also compares the indexes with the rows.
            if (RowText.Scan(node, Table).Count != node.Engine.Counts.Rows.GetValueOrDefault(Table)) return $"The row count of {Table} is wrong\n{node}";
            for (var key = 0; key < Keys; key++)
                if (FindDifference(node, key) is { } wrong) return wrong;
        }

        return RowText.FindUnequal(Nodes.FindAll(node => node.Role != NodeRole.Edge), Table, DigestForm.Values);
    }

    private static int StoreOf(int key) => key % EdgeWorkload.Stores;

    private static bool CanRead(SimulatedNode node) => node.Engine.Catalog.Find(Table) is { } table && node.Replica.Allows(ReplicaUse.Read, table);

    private static EncodedRecord? Read(SimulatedNode node, int key) =>
        RowText.Stored(node, Table, KeyCodec.FromText($"k{key}")) is { Exists: true } row ? Counter.Visible(row) : null;

    private static LocalWrite WriteOf(int key, WriteMode mode, Func<ColumnDeclaration, decimal> valueOf)
    {
        var values = Columns.Select(each => (each.Column.Name, (object?)StoredNumbers.Encode(each.Column.Type, valueOf(each.Column))));
        return Declaring.Put(Table.Value, $"k{key}", [(EdgeWorkload.Column, StoreOf(key)), .. values]) with { Mode = mode };
    }

    private bool Stores(SimulatedNode node, int key) => node.Role != NodeRole.Edge || Cluster.Get<EdgeWorkload>().FiltersOf(node)[^1].Contains(StoreOf(key));

    private string? FindDifference(SimulatedNode node, int key)
    {
        var row = Read(node, key);
        if (!Stores(node, key)) return row is null ? null : $"An edge has a SQL row of another store\nk{key} on {node}";
        var names = Columns.Select(each => each.Column.Name);
        if (row is { } partial && names.Any(name => StoredNumbers.Decode(partial, name) is null)) return $"A SQL row stays incomplete\nk{key} on {node}";
        return names.Select(name => _ledger.FindDifference(node, key, name, row is { } found ? StoredNumbers.Decode(found, name) : null))
            .FirstOrDefault(wrong => wrong is not null);
    }

    private string? Create()
    {
        if (_isCreating || Nodes.Exists(each => each.Engine.Catalog.Find(Table) is not null)) return null;
        if (AnyNode(each => each.Filter is null && each.Replica.Allows(ReplicaUse.ReadCurrent)) is not { } node) return null;
        var table = Declaring.Table(Table.Value, EdgeWorkload.Column);
        foreach (var (column, _) in Columns) table = table.WithColumn(column with { IsRequired = true });
        var placement = Setup.Has(Feature.ShardedDdl) ? new(IsByCluster: false, """{"replicateTo":9}""") : TablePlacement.Ordinary;
        if (HasHotCounters) placement = placement with { LocalConstraints = true };
        var change = Declaring.Changing(node.Engine.Catalog, schema => schema.With(Declaring.Indexed(table, "price") with { Placement = placement }));
        Cluster.Calls.Watch(CommitAsync());
        return $"{node}: CREATE TABLE {Table}";

        async Task CommitAsync()
        {
            _isCreating = true;
            await ClientOn(node).CommitAsync([.. change.Writes]);
            _isCreating = false;
        }
    }

    private string? Write()
    {
        if (AnyWriter(Table) is not { } node) return null;

        // The row must not change between the read and the write, which a session ensures with a condition.
        node.CommitAll();

        // Any commit first applies the deferred changes that are due.
        if (Setup.Has(Feature.ClockJumps)) node.Commit(new CommitRequest.Positions([]));
        var key = Chance.Next(Keys);
        var (writes, engine) = (new List<SqlWrite>(), node.Engine);
        for (var left = HasHotCounters ? Chance.Next(1, 9) : 1; left > 0 && node.Engine == engine && CanRead(node) && Stores(node, key); left--)
            writes.Add(Write(node, key, onlyAdds: writes.Count > 0));
        return writes.Count == 0 ? null : $"{node}: {string.Join(", ", writes)}";
    }

    private SqlWrite Write(SimulatedNode node, int key, bool onlyAdds)
    {
        var (meant, write) = Read(node, key) is not { } row ? Insert(key) : !onlyAdds && Chance.Next(6) == 0 ? Delete(key) : Update(key, row, onlyAdds);
        var result = node.Commit(new CommitRequest.Local([write], "client"));
        if (result is CommitResult.Rejected { Reason: CommitRejection.InvalidValue } rejected) Assert.Fail($"A valid write is rejected\n{rejected.Message}");

        // A hub rejects what an edge has written for a store that it has lost since.
        var isInDoubt = node.Role == NodeRole.Edge && Setup.Has(Feature.FilterChanges);
        if (result is CommitResult.Written { Done: [true] } written) _ledger.Add(meant, written.Stamp, isInDoubt);
        return meant;
    }

    private (SqlWrite, LocalWrite) Insert(int key)
    {
        var values = Columns.ToDictionary(each => each.Column.Name, each => Chance.Next(10) * each.Unit);
        return (new(key, SqlWriteKind.Insert, values, []), WriteOf(key, WriteMode.Insert, column => values[column.Name]));
    }

    private static (SqlWrite, LocalWrite) Delete(int key) =>
        (new(key, SqlWriteKind.Delete, [], []), Declaring.Put(Table.Value, $"k{key}") with { Mode = WriteMode.Delete });

    private (SqlWrite, LocalWrite) Update(int key, EncodedRecord row, bool onlyAdds)
    {
        var meant = new SqlWrite(key, SqlWriteKind.Update, [], []);
        var values = Columns.ToDictionary(each => each.Column.Name, each => StoredNumbers.Decode(row, each.Column.Name) ?? 0);
        List<ColumnDeclaration> relative = [];
        foreach (var (column, unit) in Columns.Where(_ => Chance.Next(5) < 2).ToList())
        {
            var (amount, isRelative) = (Any<int>([-3, -1, 1, 2]) * unit, onlyAdds || Chance.Next(5) > 0);
            values[column.Name] += amount;
            if (isRelative && column.IsCounter is null) relative.Add(column);
            if (isRelative || column.IsCounter is not null) meant.Added[column.Name] = amount;
            else meant.Set[column.Name] = values[column.Name];
        }

        var write = WriteOf(key, WriteMode.Update, column => values[column.Name]) with { Source = WriteSource.Complete };
        return (meant, IncrementedColumns.Apply(write, relative, row, allowsExact: true));
    }
}
