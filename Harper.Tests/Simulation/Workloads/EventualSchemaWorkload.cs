using Harper.Core.Commit;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Verification;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>
/// DDL on eventually consistent tables, while every node inserts under the schema that it knows (rule 54). A row may disappear only by a drop
/// whose node had it.
/// </summary>
internal sealed class EventualSchemaWorkload(SimulatedCluster cluster) : Workload(cluster)
{
    private const string Notes = "notes", Reused = "reused", Renamed = "renamed";

    private readonly Dictionary<string, HashSet<string>> _inserted = [];
    private readonly HashSet<string> _mayBeDropped = [], _dropped = [];
    private readonly List<string> _sharded = [];
    private int _counter, _inFlight;
    private bool _hasDropped, _isNameReused;

    public override IEnumerable<StepSource> Steps =>
    [
        new(StepKind.WriteDeclared, 30, () => Insert(Any(Nodes))),
        new(StepKind.AlterEventual, 5, () => OnNode(Alter)),
        new(StepKind.DropEventual, Setup.Pick("drops", 0, 4), () => OnNode(Drop)),
        new(StepKind.ReuseName, 6, () => OnNode(ReuseName)),
        new(StepKind.CreateSharded, 5, () => OnNode(CreateSharded), Feature.ShardedDdl),
    ];

    public override void Load() => OnNode(Alter);

    public override string? FindDifference()
    {
        if (_inFlight > 0) return "A schema change never ends";
        foreach (var node in Nodes)
        {
            foreach (var (name, keys) in _inserted.Where(table => table.Key != Notes))
                if (!keys.SetEquals(RowText.Scan(node, new(name)).Keys)) return $"A new table lacks rows, or has those of another\n{name} on {node}";
            if (_isNameReused && RowText.Scan(node, new(Renamed)).Count != 1) return $"A renamed table has the wrong rows\n{node}";
        }

        var saved = Nodes.SelectMany(node => node.Engine.Catalog.Tables.Keys
            .Where(name => _hasDropped && name.Value.StartsWith($"{Notes}_", StringComparison.Ordinal))
            .SelectMany(name => RowText.Scan(node, name).Keys)).ToList();
        if (saved is not []) Cluster.Reach(Branch.DroppedRowsSaved);
        var (rows, column) = (RowText.Scan(Nodes[0], new(Notes)), Nodes[0].Engine.Catalog.Schema.Table(Notes)?.Columns[1].Name);
        var lost = _inserted.GetValueOrDefault(Notes, []).Except(rows.Keys).Except(saved).Except(_mayBeDropped).ToList();
        if (lost is not []) return $"A row that no drop has seen is lost\n{string.Join(' ', lost)}";
        if (_dropped.Overlaps(rows.Keys)) return $"A dropped row is back\n{string.Join(' ', _dropped.Intersect(rows.Keys))}";
        if (!_hasDropped && rows.Values.Any(row => row != $"{column}=1")) return $"A row has missed a rename of its column\n{RowText.Join(rows)}";
        return RowText.FindUnequal(Nodes, new(Notes), DigestForm.Values);
    }

    private string? OnNode(Func<SimulatedNode, DatabaseSchema, string?> step) =>
        AnyNode(each => each.Filter is null && each.Replica.Allows(ReplicaUse.ReadCurrent)) is { } node
        && step(node, node.Engine.Catalog.Schema) is { } text ? $"{node}: {text}" : null;

    private string? Insert(SimulatedNode node)
    {
        var schema = node.Engine.Catalog.Schema;
        if (Chance.Next(2) == 0 && _sharded.FindLast(name => schema.Table(name) is not null) is { } sharded) return $"{node}: {Insert(node, sharded)}";
        return schema.Table(Notes) is { } notes ? $"{node}: {Insert(node, Notes, (notes.Columns[1].Name, 1))}" : null;
    }

    private string Insert(SimulatedNode node, string table, params (string Name, object? Value)[] values)
    {
        var key = $"k{++_counter}";
        var result = node.Commit(new CommitRequest.Local([Declaring.Put(table, key, values)], "client"));
        _inserted.TryAdd(table, []);
        if (result is CommitResult.Written) _inserted[table].Add(key);
        else if (!_hasDropped && result is CommitResult.Rejected { Reason: not (CommitRejection.Overloaded or CommitRejection.NoRoom) } rejected)
            Assert.Fail($"A valid insert is rejected\n{rejected.Message}");
        return $"INSERT {key} INTO {table}";
    }

    private string Alter(SimulatedNode node, DatabaseSchema schema)
    {
        var notes = schema.Table(Notes);
        Cluster.Calls.Watch(CommitAsync(node, notes is null
            ? schema.With(Declaring.Indexed(Declaring.Table(Notes, "n"), "n") with { Placement = TablePlacement.Ordinary })
            : schema.RenameColumn(Notes, notes.Columns[1].Name, $"n{++_counter}", text => text)));
        return notes is null ? $"CREATE TABLE {Notes}" : $"rename the column of {Notes} to n{_counter}";
    }

    private string? Drop(SimulatedNode node, DatabaseSchema schema)
    {
        if (schema.Table(Notes) is not { } notes) return null;
        var (seen, truncates) = (RowText.Scan(node, new(Notes)).Keys, Chance.Next(2) == 0);
        _hasDropped = true;
        Cluster.Calls.Watch(DropAsync());
        return $"{(truncates ? "TRUNCATE" : "DROP TABLE")} {Notes}, which has [{string.Join(' ', seen)}] there";

        async Task DropAsync()
        {
            var result = await CommitAsync(node, truncates ? schema.With(notes.Truncated()) : schema.DropTable(Notes));
            if (result is not CommitResult.Rejected) _mayBeDropped.UnionWith(seen);
            if (result is CommitResult.Written) _dropped.UnionWith(seen);
        }
    }

    /// <summary>Creates a table, renames it, and then writes to a table that an operation has created under the old name.</summary>
    private string? ReuseName(SimulatedNode node, DatabaseSchema schema)
    {
        if (_inFlight > 0) return null;
        if (schema.Table(Renamed) is not null)
        {
            _isNameReused = _isNameReused || node.Commit(Creation(new(Reused))) is not CommitResult.Rejected;
            return node.Engine.Catalog.Find(new(Reused)) is null ? null : Insert(node, Reused);
        }

        if (schema.Table(Reused) is not null)
        {
            Cluster.Calls.Watch(CommitAsync(node, Declaring.Renamed(schema, Reused, Renamed)));
            return $"RENAME {Reused} TO {Renamed}";
        }

        // Only a node that is behind would create it once more.
        if (Nodes.Exists(each => (each.Engine.Catalog.Find(new(Reused)) ?? each.Engine.Catalog.Find(new(Renamed))) is not null)) return null;
        Cluster.Calls.Watch(CommitAsync(node, schema.With(Declaring.Table(Reused, "x")), Declaring.Put(Reused, "old", ("x", 1))));
        return $"CREATE TABLE {Reused}";
    }

    private string CreateSharded(SimulatedNode node, DatabaseSchema schema)
    {
        var table = Declaring.Table($"sharded{++_counter}") with { Placement = new(IsByCluster: false, """{"replicateTo":9}""") };
        _sharded.Add(table.Name);
        Cluster.Calls.Watch(CommitAsync(node, schema.With(table)));
        return $"CREATE TABLE {table.Name}";
    }

    private async Task<CommitResult?> CommitAsync(SimulatedNode node, DatabaseSchema after, params LocalWrite[] rows)
    {
        var catalog = node.Engine.Catalog;
        var change = Declaring.Changing(catalog, _ => after).HavingReceived(catalog.Schema, node.Engine.Positions);
        _inFlight++;
        var result = await ClientOn(node).CommitAsync([.. change.Writes, .. rows]);
        _inFlight--;
        return result;
    }
}
