using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using Rows = System.Collections.Immutable.ImmutableSortedDictionary<string, System.Collections.Immutable.ImmutableDictionary<int, int>>;

namespace Harper.Tests.Core.Replication;

/// <summary>
/// Declares, alters, rewrites and drops agreed tables while the nodes copy and stream (rule 54). Any node that has the last decision may lead. An ordinary
/// table is renamed meanwhile, and every node writes it under the names that it knows.
/// </summary>
internal sealed class SimulatedSchemas(Random chance, List<SimulatedNode> nodes, Func<Guid> newGuid)
{
    private const string Ordinary = "notes", Reused = "reused";

    private static readonly string[] Names = ["a", "m", "z"], Columns = ["x", "y", "w"];

    private readonly Declaring _leader = new(newGuid());

    /// <summary>The rows of each agreed table, with their values by the numbers of the columns.</summary>
    private readonly Dictionary<string, Rows> _rows = [];

    /// <summary>What a node shows that has exactly the decisions up to a version.</summary>
    private readonly Dictionary<double, string> _moments = new() { [0] = "" };
    private readonly HashSet<string> _notes = [], _reusedKeys = [];
    private readonly Dictionary<string, long> _sharded = [];
    private DatabaseSchema _schema = DatabaseSchema.None;
    private Rewrite? _rewrite;
    private int _counter;

    public int Renames { get; private set; }

    public int Swaps { get; private set; }

    /// <summary>False: the writes of a node may be lost, so the ordinary table is left out.</summary>
    public bool WritesOrdinary { get; init; } = true;

    /// <summary>Sharded tables are created too, and each node writes to the newest that it knows.</summary>
    public bool CreatesSharded { get; set; }

    public bool HasLast(SimulatedNode node) =>
        node.Engine.Positions is { IsFirstCopyRunning: false } has && has.Through.GetValueOrDefault(_leader.Last.Origin) == _leader.Last.Version;

    public void Step(SimulatedNode node)
    {
        CheckMoment(node);
        if (CreatesSharded) nodes.ForEach(WriteSharded);
        if (WritesOrdinary && chance.Next(4) == 0) WriteOrdinary(node);
        if (nodes.Where(HasLast).OrderBy(_ => chance.Next()).FirstOrDefault() is not { } leader) return;
        leader.CommitSome(int.MaxValue);
        if (!HasLast(leader)) return;
        var name = Names[chance.Next(Names.Length)];
        if (_rewrite is { } rewrite && chance.Next(3) > 0) GoOn(leader, rewrite);
        else if (CreatesSharded && chance.Next(3) == 0) CreateSharded(leader);
        else if (WritesOrdinary && chance.Next(12) == 0) AlterOrdinary(leader);
        else if (WritesOrdinary && chance.Next(6) == 0) ReuseName(leader);
        else if (_schema.Table(name) is not { } table) Create(leader, name);
        else if (chance.Next(3) > 0) Write(leader, table);
        else Alter(leader, table);
    }

    /// <summary>Also abandons a rewrite, which deletes the declaration of its stage.</summary>
    public void DeleteAllRows()
    {
        var leader = nodes.First(HasLast);
        if (_rewrite is not null) Commit(leader, null, [SchemaRow.EndOf(_rewrite.Stage)], () => _rewrite = null);
        foreach (var (name, rows) in _rows.ToList())
        {
            var deletes = rows.Keys.Select(key => Declaring.Put(name, key) with { Mode = WriteMode.Delete });
            Commit(leader, null, deletes, () => _rows[name] = rows.Clear());
        }
    }

    public string? Differences()
    {
        var wanted = _moments[_leader.Last.Version];
        foreach (var node in nodes)
        {
            if (Shown(node) is var shown && shown != wanted) return $"{node.Self} has\n{shown}\nand should have\n{wanted}";
            if (_rewrite is null && node.Engine.Catalog.Hidden.Count > 2) return $"{node.Self} keeps a stage that has ended";
            foreach (var (name, count) in _sharded)
                if (node.Engine.Counts.Rows.GetValueOrDefault(new(name)) != count) return $"{node.Self} lacks rows of {name}";
            var reused = node.Engine.Counts.Rows.GetValueOrDefault(new(Reused));
            if (_reusedKeys.Count > 0 && reused != _reusedKeys.Count) return $"{node.Self} has {reused} of {_reusedKeys.Count} rows under the reused name";
            if (_schema.Table(Ordinary) is not { } notes) continue;
            var written = _notes.Order(StringComparer.Ordinal).Select(key => $"id={key} {notes.Columns[1].Name}=1").ToList();
            using var view = node.OpenView();
            var table = view.Catalog.Find(new(Ordinary))!;
            foreach (var index in new[] { null, table.Find(notes.Columns[1].Name) })
            {
                var rows = Declaring.Rows(view, table, index);
                if (rows.SequenceEqual(written)) continue;
                return $"{node.Self}, read by {index?.Name ?? "key"}, lacks the notes [{string.Join(", ", written.Except(rows))}] "
                    + $"and should not have [{string.Join(", ", rows.Except(written))}]";
            }
        }

        return null;
    }

    private static IEnumerable<LocalWrite> Puts(string name, TableDeclaration table, IEnumerable<KeyValuePair<string, ImmutableDictionary<int, int>>> rows) =>
        rows.Select(row => Declaring.Put(name, row.Key, [.. Values(table, row.Value)]));

    private static IEnumerable<(string Name, object? Value)> Values(TableDeclaration table, ImmutableDictionary<int, int> row) =>
        table.Columns.Where(column => row.ContainsKey(column.Number)).Select(column => (column.Name, (object?)row[column.Number]));

    private static string Line(TableDeclaration table, IEnumerable<string> rows) =>
        $"{table.Name}({string.Join(',', table.Columns.Select(column => column.Name))}): {string.Join("; ", rows)}";

    private string Shown(SimulatedNode node)
    {
        using var view = node.OpenView();
        var agreed = view.Catalog.Tables.Values.Where(table => table.Name.Value is not ("t" or Ordinary) && !_sharded.ContainsKey(table.Name.Value)
            && table is not { Name.Value: Reused, Declaration: null });
        return string.Join('\n', agreed.Select(Table).Order(StringComparer.Ordinal));

        string Table(TableDefinition table)
        {
            var rows = Declaring.Rows(view, table);
            var isIndexed = table.Attributes.Where(attribute => attribute.Indexed).All(attribute => Declaring.Rows(view, table, attribute).ToHashSet()
                .SetEquals(rows.Where(row => row.Contains($" {attribute.Name}=", StringComparison.Ordinal))));
            return table.Declaration is not { } declared ? $"{table.Name} is not declared" : Line(declared, rows) + (isIndexed ? "" : " with a wrong index");
        }
    }

    /// <summary>A node that no copy has taken ahead of its vector shows the schema and the rows of one decision.</summary>
    private void CheckMoment(SimulatedNode node)
    {
        var (has, origin) = (node.Engine.Positions, _leader.Last.Origin);
        var through = has.Through.GetValueOrDefault(origin);
        if (has is not { Copy: null, Rest: null, SetBackAt: null } || has.Seen.GetValueOrDefault(origin) > through) return;
        if (node.Engine.Catalog.Schema.Versions.Values.Any(version => version > through)) return;
        var shown = Shown(node);
        Assert.True(shown == _moments[through], $"{node.Self} has\n{shown}\nand should have\n{_moments[through]}");
    }

    private void Create(SimulatedNode leader, string name)
    {
        var (table, rows) = (Declaring.Indexed(Declaring.Table(name, "x", "y"), "x"), Rows.Empty.WithComparers(StringComparer.Ordinal));
        for (var left = chance.Next(3); left > 0; left--) rows = rows.SetItem($"k{left}", NewRow(table));
        Commit(leader, schema => schema.With(table), Puts(name, table, rows), () => _rows[name] = rows);
    }

    private void Write(SimulatedNode leader, TableDeclaration table)
    {
        var (key, row, rows) = ($"k{chance.Next(10)}", NewRow(table), _rows[table.Name]);
        var put = Puts(table.Name, table, [KeyValuePair.Create(key, row)]).Single();
        var patched = rows.GetValueOrDefault(key, row).SetItems(row);
        if (chance.Next(5) == 0) Commit(leader, null, [put with { Mode = WriteMode.Delete }], () => _rows[table.Name] = rows.Remove(key));
        else Commit(leader, null, [put with { Mode = WriteMode.Upsert }], () => _rows[table.Name] = rows.SetItem(key, patched));
    }

    private void Alter(SimulatedNode leader, TableDeclaration table)
    {
        var (name, column) = (table.Name, table.Columns[^1].Name);
        var (freeColumn, freeName) = (Columns.FirstOrDefault(each => table.Find(each) is null), Names.FirstOrDefault(each => _schema.Table(each) is null));
        var (after, target) = chance.Next(12) switch
        {
            0 => (_schema.DropTable(name), name),
            1 => (_schema.With(table.Emptied()), name),
            2 when freeColumn is not null => (_schema.With(table.WithColumn(new(freeColumn, new ColumnType(TypeFamily.Integer)))), name),
            3 or 4 when freeColumn is not null && column != "id" => (_schema.RenameColumn(name, column, freeColumn, text => text), name),
            5 when column != "id" => (_schema.DropColumn(name, column), name),
            6 when freeName is not null => (_schema.RenameTable(name, freeName), freeName),
            7 when column != "id" =>
                (_schema.With(table.Indexes.Length > 1 ? table with { Indexes = table.Indexes[..1] } : Declaring.Indexed(table, column)), name),
            8 when freeColumn is not null && !table.Life.Former.ContainsKey(freeColumn) => (_schema.With(WithDefault(table, freeColumn)), name),
            > 8 when freeName is not null => (_schema.RenameTable(name, freeName), freeName),
            _ => (_schema, name),
        };
        if (target != name && chance.Next(3) > 0) RenameInPlace(leader, name, target);
        else if (after.Table(target) is { NeedsRewrite: true } changed) Begin(leader, name, after, changed);
        else if (after.Table(target) is not { } next) Commit(leader, _ => after, [], () => _rows.Remove(name));
        else Commit(leader, _ => after, [], () => _rows[name] = next.Life.Began == 0 ? _rows[name].Clear() : WithDefaults(next, _rows[name]));
    }

    /// <summary>Another table may take the freed name in the same transaction, and the two may exchange their names.</summary>
    private void RenameInPlace(SimulatedNode leader, string name, string free)
    {
        var other = Names.Single(each => each != name && each != free);
        (string From, string To)[] steps = [(name, free), (other, name), (free, other)];
        steps = steps[..(_schema.Table(other) is null ? 1 : chance.Next(1, 4))];
        Commit(leader, schema => steps.Aggregate(schema, (all, step) => Declaring.Renamed(all, step.From, step.To)), [], () =>
        {
            foreach (var (from, to) in steps)
                if (_rows.Remove(from, out var rows)) _rows[to] = rows;
            Renames++;
        });
    }

    private static TableDeclaration WithDefault(TableDeclaration table, string column) =>
        table.WithColumn(new(column, new ColumnType(TypeFamily.Integer)) { MissingValue = Convert.ToBase64String([7]) });

    private static Rows WithDefaults(TableDeclaration table, Rows rows) => table.Columns[^1] is { MissingValue: not null, Number: var number }
        ? rows.SetItems(rows.Where(row => !row.Value.ContainsKey(number)).Select(row => KeyValuePair.Create(row.Key, row.Value.Add(number, 7)))) : rows;

    private void Begin(SimulatedNode leader, string source, DatabaseSchema after, TableDeclaration table)
    {
        if (_rewrite is not null) return;
        var (begin, stage, swapped) = Declaring.Staging(table, newGuid());
        var swap = PendingSchema.None.With(_schema, after.With(swapped)).HavingRead(source, _leader.Last.Version);
        _rewrite = new Rewrite(source, stage, swapped, swap, _rows[source], new(_rows[source]));
        Commit(leader, null, [begin], () => { });
    }

    private void GoOn(SimulatedNode leader, Rewrite rewrite)
    {
        if (rewrite.Left.TryDequeue(out var row))
        {
            Commit(leader, null, Puts(rewrite.Stage, rewrite.Table, [row]), () => { });
            return;
        }

        _rewrite = null;
        var isSwapped = chance.Next(6) > 0 && Decide(leader, rewrite.Swap.Writes, () =>
        {
            Assert.Same(rewrite.Rows, _rows[rewrite.Source]);
            _rows.Remove(rewrite.Source);
            _rows[rewrite.Table.Name] = rewrite.Rows;
            Swaps++;
        });
        if (!isSwapped) Commit(leader, null, [SchemaRow.EndOf(rewrite.Stage)], () => { });
    }

    /// <summary>Declares a table, renames it, and then writes to a table that an operation has created under the old name.</summary>
    private void ReuseName(SimulatedNode leader)
    {
        const string renamed = "renamed";
        if (_schema.Table(Reused) is not null)
        {
            Commit(leader, schema => Declaring.Renamed(schema, Reused, renamed), [], () =>
            {
                _rows[renamed] = _rows[Reused];
                _rows.Remove(Reused);
            });
        }
        else if (_schema.Table(renamed) is null)
        {
            Create(leader, Reused);
        }
        else
        {
            if (_reusedKeys.Count == 0) CommitAt(leader, new CommitRequest.Schema([new SchemaEdit.CreateTable(new TableSpec(new(Reused), "id", []))]));
            var key = $"k{++_counter}";
            if (CommitAt(leader, new CommitRequest.Local([Declaring.Put(Reused, key)], "me")) is CommitResult.Written) _reusedKeys.Add(key);
            Assert.NotEmpty(_reusedKeys);
        }
    }

    private void AlterOrdinary(SimulatedNode leader) => Commit(
        leader,
        schema => schema.Table(Ordinary) is { } notes ? schema.RenameColumn(Ordinary, notes.Columns[1].Name, $"n{++_counter}", text => text)
            : schema.With(Declaring.Indexed(Declaring.Table(Ordinary, "n"), "n") with { Placement = TablePlacement.Ordinary }),
        [], () => { });

    private void CreateSharded(SimulatedNode leader)
    {
        var table = Declaring.Table($"sharded{++_counter}") with { Placement = new(IsByCluster: false, """{"replicateTo":9}""") };
        Commit(leader, schema => schema.With(table), [], () => _sharded[table.Name] = 0);
    }

    private void WriteSharded(SimulatedNode node)
    {
        if (_sharded.Keys.LastOrDefault(name => node.Engine.Catalog.Schema.Table(name) is not null) is not { } table) return;
        var result = CommitAt(node, new CommitRequest.Local([Declaring.Put(table, $"k{++_counter}")], "me"));
        Assert.True(result is CommitResult.Written or CommitResult.Rejected { Reason: CommitRejection.Overloaded }, $"{result}");
        if (result is CommitResult.Written) _sharded[table]++;
    }

    private void WriteOrdinary(SimulatedNode node)
    {
        if (node.Engine.Catalog.Schema.Table(Ordinary) is not { } notes) return;
        var key = $"k{++_counter}";
        Assert.IsType<CommitResult.Written>(CommitAt(node, new CommitRequest.Local([Declaring.Put(Ordinary, key, (notes.Columns[1].Name, 1))], "me")));
        _notes.Add(key);
    }

    private ImmutableDictionary<int, int> NewRow(TableDeclaration table) =>
        table.Columns.Skip(1).Where(column => chance.Next(4) > 0 || column.MissingValue is not null)
            .ToImmutableDictionary(column => column.Number, _ => ++_counter);

    private void Commit(SimulatedNode leader, Func<DatabaseSchema, DatabaseSchema>? change, IEnumerable<LocalWrite> writes, Action expect) =>
        Assert.True(Decide(leader, (change is null ? [] : PendingSchema.None.With(_schema, change(_schema)).Writes).Concat(writes).ToList(), expect));

    private bool Decide(SimulatedNode leader, IEnumerable<LocalWrite> writes, Action expect)
    {
        var before = _leader.Last;
        if (!writes.Any()) return true;
        if (_leader.Decide(leader.Engine, request => CommitAt(leader, request), leader.Now, writes) is CommitResult.Rejected refused)
        {
            Assert.True(refused.Reason == CommitRejection.ConditionFailed, refused.Message);
            return false;
        }

        expect();
        _schema = leader.Engine.Catalog.Schema;
        _moments[_leader.Last.Version] =
            string.Join('\n', _rows.Select(table => Expected(_schema.Table(table.Key)!, table.Value)).Order(StringComparer.Ordinal));

        // Voters get a decision from their own logs too, unless they are behind.
        foreach (var voter in nodes.Where(node => chance.Next(3) == 0 && node.Engine.Positions.Through.GetValueOrDefault(before.Origin) == before.Version))
            foreach (var request in before == _leader.Last ? [] : _leader.Decision!.CommitsFor(voter.Engine.Catalog, before.Version) ?? [])
                voter.Enqueue(request, _ => { });
        return true;

        static string Expected(TableDeclaration table, Rows rows) => Line(table, Puts(table.Name, table, rows).Select(put => Records.Text(put.Value)));
    }

    private static CommitResult CommitAt(SimulatedNode node, CommitRequest request)
    {
        CommitResult? result = null;
        node.Enqueue(request, answer => result = answer);
        node.CommitSome(int.MaxValue);
        return result!;
    }

    private sealed record Rewrite(
        string Source, string Stage, TableDeclaration Table, PendingSchema Swap, Rows Rows, Queue<KeyValuePair<string, ImmutableDictionary<int, int>>> Left);
}
