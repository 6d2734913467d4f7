using System.Globalization;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>A record that a write has at hand, and other values that belong to it.</summary>
internal readonly record struct RowAtHand(EncodedRecord Record, object?[] Others)
{
    public const int OfExisted = -1;

    /// <summary>The write has not inserted the record.</summary>
    public bool Existed { get; init; }

    public object? Other(int place) => place != OfExisted ? Others[place] : Existed ? 1d : 0d;
}

/// <summary>One place at which a statement reads a stored table, or records of it that are at hand.</summary>
internal sealed class TableUse(PgTable table, PgLowering statement)
{
    private readonly List<int> _others = [];

    public PgTable Table => table;

    public string Alias { get; } = statement.NewName();

    /// <summary>The attributes that are read, beginning with the key.</summary>
    public List<string> Used { get; } = [table.Definition.PrimaryKey];

    /// <summary>An expression has named one of its columns.</summary>
    public bool IsReferenced { get; private set; }

    /// <summary>Null: it reads the table.</summary>
    public List<RowAtHand>? RowsAtHand { get; private set; }

    public TableSource Source => new(0, table.Database, table.Definition.Name, Alias) { HasDatabase = true };

    public Expression Stored(string name) => new Column(0, [Alias], name);

    public OperationError Denied() => PgError.Of("42501", $"permission denied for table {table.Name}");

    public PgNamespace NamesOf(PgFrom.Table written) => PgNamespace.Of(
        written, table.Name,
        table.Columns.Select(column => new ScopeColumn(column.Name, at => Use(column, at))
        {
            Source = table,
            IsHidden = !table.MayRead(column),
            IsGenerated = column.IsGenerated || table.Definition.Declaration?.Find(column.Name)?.Generated is not null,
            FullTextFields = [.. table.FullText.Where(field => field.Sources.Contains(column.Name)).Select(field => field.Name)],
        }).Concat(SystemColumns()),
        table.Schema);

    /// <summary>The value of a column, from the stored one that has this name.</summary>
    public Typed Read(PgColumn column, string name, int at)
    {
        statement.NoteColumn(table, column);
        var stored = new Typed(new Column(at, [Alias], name), column.Type);
        var isBare = column.IsDirect && (column.Guard is null || statement.Guards.Covers(Alias));
        var collation = Collation.Implicit(table.Definition.Declaration?.Find(column.Name)?.Collation);
        var domain = column.Attribute.Column is { HasDomain: true } declared ? PgColumnTypes.DeclaredTypeOf(declared, column.Schema) : null;
        return (isBare ? stored : statement.Read(column, stored)) with { Origin = (table, column), Collation = collation, Domain = domain };
    }

    /// <summary>Notes the checks that the SELECT which reads this source must add.</summary>
    public void NoteGuards()
    {
        var guarded = table.Columns.FindAll(column => column.Guard is not null);
        Used.AddRange([.. guarded.Select(column => column.Name).Except(Used)]);
        statement.Guards.Add(this, guarded);
    }

    /// <summary>The name under which one of <see cref="RowAtHand.Others"/> is read. No attribute has such a name.</summary>
    public string Other(int place)
    {
        if (!_others.Contains(place)) _others.Add(place);
        return $"/{place}";
    }

    public TableSource AtHand(List<RowAtHand> rows)
    {
        (RowsAtHand, statement.Uses[Alias]) = (rows, this);
        return Lowered.SourceOf(
            new Provided(_ => new MadeRows(
                [.. Used, .. _others.ToList().Select(Other)], rows.Count,
                () => rows.Select(object?[] (row) => [.. ValuesOf(row.Record), .. _others.Select(place => row.Other(place))]).ToAsyncEnumerable())),
            Alias);
    }

    /// <param name="name">Of an attribute, or one that <see cref="Other"/> has given.</param>
    public object? ValueOf(RowAtHand row, string name) =>
        Used.Contains(name) ? table.ValueOf(row.Record, name) : row.Other(int.Parse(name.AsSpan(1), CultureInfo.InvariantCulture));

    /// <summary>The table as the transaction has left it: the stored records that it has not written, and then its own.</summary>
    /// <param name="narrowing">Holds for all rows that the statement needs.</param>
    public TableSource Under(Expression? narrowing) => Lowered.SourceOf(
        new Provided(scope =>
        {
            var pending = statement.Context.Pending.Of(table);
            var parts = Conditions.Split(narrowing).Where(part => !part.Parts().Any(inner => IsNew(inner) || inner is Call { Detail: not null }));
            var items = Lowered.ItemsOf(Used.Select(Stored).Select(column => IsNew(column) ? new Literal(0, null) : column));
            var stored = SelectBinder.RowsOf(new SelectStatement(items, [Source], Conditions.All(parts)), scope);
            var sought = PointLookupPlanner.KeyIn(parts, Alias, Used[0], value => value is Literal or Placeholder);
            var own = pending.Rows;
            if (sought is not null && new Formulas(scope.Run).Of(sought)([]) is { } key)
                own = own.TryGetValue(key, out var only) ? own.Clear().Add(key, only) : own.Clear();
            own = PolicyFilter.Visible(own, table, statement.Context);
            return new MadeRows(Used, stored.Estimate + 1, () => Reading.WriteOverlay.ScanAsync(stored.ReadAsync(), row => row[0]!, own, ValuesOf), stored);
        })
        { AsTable = AsTable },
        Alias);

    /// <summary>The engine merges the written rows in by itself, unless they may have columns that the stored table lacks.</summary>
    private TableSource? AsTable() =>
        table.Definition is { Declaration: not null, Derived.Items.IsEmpty: true } && table.Definition.Allows(TableFeature.IndexAlone)
        && statement.Context.Pending.Of(table).Rows is { Count: <= UncommittedRows.MaxRows } rows
            ? Source with { Uncommitted = new UncommittedRows(PolicyFilter.Visible(rows, table, statement.Context)) }
            : null;

    /// <inheritdoc cref="Schema.TableDeclaration.RowId"/>
    private ScopeColumn[] SystemColumns()
    {
        if (table.Definition is not { HasLocalConstraints: true, PrimaryKey: Schema.TableDeclaration.HiddenKey }) return [];
        return [new ScopeColumn(Schema.TableDeclaration.RowId, UseKey) { IsHidden = true }];

        Typed UseKey(int at)
        {
            IsReferenced = true;
            return table.IsReadable ? new Typed(new Column(at, [Alias], Used[0]), PgType.Text) : throw Denied();
        }
    }

    private bool IsNew(Expression part) =>
        part is Column { Name: { } name } && table.Definition.Find(name) is null && table.Definition.Derived.Find(name) is null;

    private object?[] ValuesOf(EncodedRecord record) => [.. Used.Select(name => table.ValueOf(record, name))];

    private Typed Use(PgColumn column, int at)
    {
        if (!table.MayRead(column)) throw Denied();
        IsReferenced = true;
        statement.ReadsLooseValues |= !table.Definition.SchemaDefined;
        if (!Used.Contains(column.Name)) Used.Add(column.Name);
        var isUnknownKey = column.Attribute.IsPrimaryKey && !(column.IsDirect && !statement.HasPendingRows(table));
        return Read(column, column.Name, at) with { Dependents = isUnknownKey ? Used.Select(Stored) : [] };
    }
}
