using System.Collections.Immutable;
using Harper.Core.Buckets;
using Harper.Core.Constraints;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Creates, writes, alters, drops and undoes strongly consistent tables. Every read must show the result of one transaction.</summary>
internal sealed class SchemaWorkload : Workload
{
    public const int Keys = 8;

    private static readonly string[] Columns = ["x", "y", "w"], Renamable = SchemaOracle.Names[..^1];

    private readonly SchemaOracle _oracle;
    private readonly StagedTransactions _staged;
    private readonly Dictionary<SimulatedNode, long> _checkedAt = [];
    private (ModelTable Model, TableDefinition Definition)? _past;

    public SchemaWorkload(SimulatedCluster cluster) : base(cluster)
    {
        _oracle = new SchemaOracle(cluster);
        _staged = new StagedTransactions(cluster, _oracle);
    }

    public override IEnumerable<StepSource> Steps =>
    [
        new(StepKind.WriteStrong, 30, () => OnTable(Write)),
        new(StepKind.AlterTable, 12, () => OnTable(Alter)),
        new(StepKind.LargeTransaction, 4, () => OnTable((node, _, table) => _staged.BeginLarge(node, table)), Feature.LargeTransactions),
        new(StepKind.Undo, 5, () => OnTable(Undo)),
        new(StepKind.ReadStrong, 8, Read),
    ];

    public override void Tick() => _staged.CleanUp();

    /// <summary>Copies are short, so each of their commits is checked.</summary>
    public override void Move()
    {
        foreach (var node in Nodes)
            if (!node.Replica.ServesAllReads) Check(node);
    }

    public override bool Advance()
    {
        Move();
        return false;
    }

    public override void CheckStep()
    {
        if (Chance.Next(3) == 0) Check(Any(Nodes));
    }

    public override string? FindDifference()
    {
        if (_oracle.InFlight > 0 || _staged.IsBusy) return "A transaction never ends";
        foreach (var node in Nodes)
        {
            if (node.Engine.Catalog.Hidden.Count > 2) return $"A staging table outlives its transaction\n{node}";
            if (_oracle.StateOn(node) != _oracle.Latest) return $"A node does not serve the last acknowledged transaction\n{node}";
            if (_oracle.FindDifference(node, _oracle.Latest, isAtRest: true) is { } wrong)
                return $"A strongly consistent table stays wrong on a {node.Role} node\n{wrong}";
        }

        return null;
    }

    public void DeleteAllRows()
    {
        var tables = _oracle.Latest.Tables;
        var emptied = tables.Values.Aggregate(tables, (all, table) => all.SetItem(table.Name, table with { Rows = table.Rows.Clear() }));
        Send(Nodes[0], emptied, null, tables.Values.SelectMany(table => table.Rows.Keys.Select(table.Delete)));
    }

    private void Check(SimulatedNode node)
    {
        if (_checkedAt.GetValueOrDefault(node) == node.Commits) return;
        _checkedAt[node] = node.Commits;
        if (_oracle.StateOn(node) is not { } state) Cluster.Reach(Branch.ReadRefused);
        else if (_oracle.FindDifference(node, state, isAtRest: false) is { } wrong)
            Assert.Fail($"A read on a {node.Role} node shows a state that no transaction has committed\n{wrong}");
    }

    private string Read()
    {
        var (node, known) = (Any(Nodes), _oracle.Latest);
        Cluster.Calls.Watch(ReadAsync());
        return $"{node} begins a linearizable read";

        async Task ReadAsync()
        {
            if (!await ClientOn(node).CatchUpAsync()) return;
            if (_oracle.StateOn(node)?.Depth < known.Depth) Assert.Fail($"A linearizable read is stale\n{ReplicationTrace.Text(node)}");
            Check(node);
        }
    }

    /// <summary>Waits briefly for the transaction before, since only one of two concurrent ones can commit.</summary>
    private string? OnTable(Func<SimulatedNode, ModelState, ModelTable, string?> step)
    {
        var (choices, scheduling) = (Chance, new Random(Chance.Next()));
        Cluster.Chance = scheduling;
        Cluster.MoveUntil(() => _oracle.InFlight == 0, events: 5);
        Cluster.Chance = choices;

        var name = Chance.Next(2) == 0 && Setup.Has(Feature.Edges) ? SchemaOracle.Filtered : Any(Renamable);
        if (AnyNode(each => each is { AcceptsWrites: true, Filter: null } && _oracle.StateOn(each) == _oracle.Latest) is not { } node) return null;
        var state = _oracle.Latest;

        // One name stays free for renames.
        if (Renamable.Count(each => each == name || state.Tables.ContainsKey(each)) == Renamable.Length)
            name = Renamable.First(state.Tables.ContainsKey);
        var text = state.Tables.TryGetValue(name, out var table)
            ? step(node, state, table with { Declaration = node.Engine.Catalog.Schema.Table(name) ?? table.Declaration })
            : Create(node, state, name);
        return text is null ? null : $"{node}: {text}";
    }

    private void Send(SimulatedNode node, ImmutableSortedDictionary<string, ModelTable> tables, DatabaseSchema? schema, IEnumerable<LocalWrite> writes)
    {
        var declarations = schema is null ? [] : Declaring.Changing(node.Engine.Catalog, _ => schema).Writes;
        Cluster.Calls.Watch(_oracle.CommitAsync(node, tables, [.. declarations, .. writes]));
    }

    private string Create(SimulatedNode node, ModelState state, string name)
    {
        var indexed = name == SchemaOracle.Filtered ? EdgeWorkload.Column : "x";
        var empty = ImmutableSortedDictionary<int, ImmutableDictionary<int, int>>.Empty;
        var table = new ModelTable(Declaring.Indexed(Declaring.Table(name, indexed, "y"), indexed), empty);
        for (var key = Chance.Next(5); key > 0; key--) table = table.With(key, table.NewRow(Chance));
        var schema = node.Engine.Catalog.Schema.With(table.Declaration);
        Send(node, state.Tables.Add(name, table), schema, table.Rows.Select(row => table.Put(row.Key, row.Value)));
        return $"CREATE TABLE {name} with {RowText.Join(table.Texts())}";
    }

    private string Write(SimulatedNode node, ModelState state, ModelTable table)
    {
        var deletesAll = Chance.Next(10) == 0;
        List<LocalWrite> writes = [];
        foreach (var key in deletesAll ? table.Rows.Keys : SomeKeys(Keys))
        {
            var row = deletesAll || Chance.Next(5) == 0 ? null : table.NewRow(Chance);
            writes.Add(row is null ? table.Delete(key) : table.Put(key, row) with { Mode = WriteMode.Upsert });
            table = table.With(key, row is null ? null : table.Rows.GetValueOrDefault(key, row).SetItems(row));
        }

        Send(node, state.Tables.SetItem(table.Name, table), null, writes);
        return $"in {table.Name}, {string.Join(", ", writes.Select(write => $"{write.Mode} ({Records.Text(write.Value)})"))}";
    }

    private string? Alter(SimulatedNode node, ModelState state, ModelTable model)
    {
        var (schema, table, name) = (node.Engine.Catalog.Schema, model.Declaration, model.Name);

        // DDL would wait for the locks of a large transaction.
        if (!schema.IntentTables.IsEmpty) return null;
        var last = table.Columns[^1].Name is not ("id" or EdgeWorkload.Column) and var changeable ? changeable : null;
        var added = Array.Find(Columns, each => table.Find(each) is null) is { } free ? new ColumnDeclaration(free, new(TypeFamily.Integer)) : null;
        var freeName = name == SchemaOracle.Filtered ? null : Array.Find(Renamable, each => schema.Table(each) is null);
        var missingValue = Convert.ToBase64String([ModelTable.DefaultValue]);
        var isFavourite = Setup.Has(Feature.Swarm) && Chance.Next(2) == 0;
        var choice = (isFavourite ? Setup.RandomFor($"alteration {Chance.Next(2)}") : Chance).Next(13);
        return choice switch
        {
            0 => Apply("DROP", schema.DropTable(name)),
            1 => Apply("TRUNCATE", schema.With(table.Emptied())),
            2 when added is not null => Apply($"ADD {added.Name}", schema.With(table.WithColumn(added))),
            3 or 4 when added is not null && last is not null =>
                Apply($"RENAME {last} TO {added.Name}", schema.RenameColumn(name, last, added.Name, text => text)),
            5 when last is not null => Apply($"DROP COLUMN {last}", schema.DropColumn(name, last)),
            6 when table.Indexes.Length > 1 => Apply("DROP INDEX", schema.With(table with { Indexes = table.Indexes[..1] })),
            6 when last is not null => Apply($"CREATE INDEX ON {last}", schema.With(Declaring.Indexed(table, last))),
            7 or 8 when added is not null && !table.Life.Former.ContainsKey(added.Name) =>
                Apply($"ADD {added.Name} DEFAULT", schema.With(table.WithColumn(added with { MissingValue = missingValue }))),
            9 when freeName is not null => Apply($"RENAME TO {freeName}", schema.RenameTable(name, freeName), freeName),
            10 or 11 when freeName is not null => RenameInPlace(node, state, name, freeName),
            12 => _staged.BeginRewrite(node, model, schema, table) ? $"rewrite {name}" : null,
            _ => null,
        };

        string? Apply(string text, DatabaseSchema after, string? newName = null)
        {
            var declared = after.Table(newName ?? name);
            if (declared is { NeedsRewrite: true }) return _staged.BeginRewrite(node, model, after, declared) ? $"rewrite {name} for {text}" : null;
            var tables = state.Tables.Remove(name);
            if (declared is not null)
            {
                var next = new ModelTable(declared, model.Rows.Clear());
                if (declared.Life.Began != 0) next = model.Rows.Aggregate(next, (all, row) => all.With(row.Key, all.WithDefaults(row.Value)));
                tables = tables.Add(next.Name, next);
            }

            Send(node, tables, after, []);
            return $"on {name}, {text}";
        }
    }

    /// <summary>Another table may take the freed name in the same transaction, and the two may exchange their names.</summary>
    private string RenameInPlace(SimulatedNode node, ModelState state, string name, string free)
    {
        var (schema, tables, other) = (node.Engine.Catalog.Schema, state.Tables, Renamable.Single(each => each != name && each != free));
        (string From, string To)[] renames = [(name, free), (other, name), (free, other)];
        renames = renames[..(tables.ContainsKey(other) ? Chance.Next(1, 4) : 1)];
        foreach (var (from, to) in renames)
        {
            schema = Declaring.Renamed(schema, from, to);
            tables = tables.Remove(from).Add(to, tables[from] with { Declaration = schema.Table(to)! });
        }

        Cluster.Reach(Branch.TableRenamed);
        Send(node, tables, schema, []);
        return string.Join(", ", renames.Select(rename => $"RENAME {rename.From} TO {rename.To}"));
    }

    /// <summary>Notes a table, or writes its noted rows back under the columns that it has now.</summary>
    private string Undo(SimulatedNode node, ModelState state, ModelTable any)
    {
        using var view = node.OpenView();
        if (_past is not var (past, then) || TableLineage.FindIn(view.Catalog, then) is not { } now)
        {
            _past = (any, view.Catalog.Find(new(any.Name))!);
            return $"the rows of {any.Name} are noted for an undo";
        }

        var columns = new ColumnHistory(then, now, isMadeAnew: false);
        var table = state.Tables[now.Name.Value];
        List<LocalWrite> writes = [];
        foreach (var (key, row) in past.Rows)
        {
            var put = past.Put(key, row, into: table.Name);
            var exists = view.TryRead(now, put.Key, out var current);
            writes.Add(put with { Value = exists ? columns.Revert(put.Value, current.Record) : columns.Restore(put.Value, NoExpressions.Instance) });

            var later = table.WithDefaults(table.Rows.GetValueOrDefault(key, [])).RemoveRange(past.Declaration.Columns.Select(each => each.Number));
            table = table.With(key, later.SetItems(row));
            Cluster.Reach(Branch.Undone);
        }

        _past = null;
        Send(node, state.Tables.SetItem(table.Name, table), null, writes);
        return $"undo {table.Name}";
    }
}
