using Harper.Core.Schema;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Syntax;
using Harper.Core.Transactions;

namespace Harper.Core.Sql.Postgres;

/// <summary>How records are changed or deleted.</summary>
/// <param name="Query">Gives for each its key, the new values of <paramref name="Columns"/>, and the old ones of <paramref name="Read"/>.</param>
internal sealed record ChangePlan(SelectStatement Query, List<PgColumn> Columns, List<string> Read);

/// <summary>Lowers an INSERT, an UPDATE or a DELETE to the queries that give its values.</summary>
internal sealed class WriteLowering
{
    /// <summary>Programs compare this system column with 0 to learn whether an upsert has inserted its row.</summary>
    private const string Xmax = "xmax";

    private readonly PgLowering _statement;
    private readonly PgScope _scope;
    private readonly List<CommonTable> _with;
    private readonly bool _returns;
    private bool _readsColumns;
    private string? _tagOfOne;
    private DatabaseSchema? _schema;
    private (bool IsReplica, TableOperation? Insert, TableOperation? Change) _operations;

    /// <param name="outer">Has the WITH queries of the statement, if the write is only a part of it.</param>
    public WriteLowering(PgStatement.Write write, PgLowering statement, PgScope? outer = null)
    {
        Statement = write;
        (_statement, _returns, var catalog) = (statement, write.Returning is not [], statement.Context.Catalog);
        (_scope, _with) = new QueryLowering(outer ?? new PgScope(statement)).With(write is PgStatement.WithWrites ? [] : write.With);
        if (write is PgStatement.WithWrites several)
        {
            With = new WithLowering(several, statement);
            (Table, Returning, IsStepwise) = (With.Parts.First(part => part.Write is not null).Write!.Table, With.Primary.Output, true);
            return;
        }

        Table = (catalog.Find(write.Table.Path) ?? throw catalog.Missing(write.Table.Path, write.Table.At)) as PgTable
            ?? throw PgError.NotServed(catalog.Find(write.Table.Path) is CatalogTable ? "writing to the catalog" : "writing to a view or a sequence");
        if (Table.IsMaterializedView && !write.IsRefresh) throw PgError.Of("42809", $"cannot change materialized view \"{Table.Name}\"");
        var (returned, others) = (new TableUse(Table, statement), PgNamespace.None);
        if (write is PgStatement.Change change) others = Lower(change, returned);
        else if (write is PgStatement.Insert insert) Lower(insert);
        else Inserted = Copied(((PgStatement.CopyIn)write).Columns);
        IsStepwise = TriggerReach.MayFire(write, Table.Definition.Declaration, Schema);
        if (_returns) Returning = LowerReturning(write, returned, others);
        if (write is PgStatement.Change unread && !_readsColumns && !returned.IsReferenced)
            PolicyFilter.RequireVisibleTargets(Table, CommandOf(unread), catalog.Sight);
    }

    public PgTable Table { get; }

    public PgStatement.Write Statement { get; }

    /// <summary>The parts of a statement that writes within WITH. Of the other members, only <see cref="Returning"/> describes it.</summary>
    public WithLowering? With { get; }

    /// <summary>It writes within WITH, or may fire a trigger.</summary>
    public bool IsStepwise { get; }

    /// <summary>The command tag without the number of rows.</summary>
    public string Verb => Statement is PgStatement.CopyIn ? "COPY" : Inserted is not null ? "INSERT 0" : Mode == WriteMode.Update ? "UPDATE" : "DELETE";

    /// <summary>That of the table's database, as the statement has found it.</summary>
    public DatabaseSchema Schema => _schema ??= _statement.Context.Catalog.SchemaOf(Table.Database.Value);

    /// <summary>The columns that new records get; null: the statement inserts none.</summary>
    public List<PgColumn>? Inserted { get; private set; }

    /// <summary>Gives the values of <see cref="Inserted"/>.</summary>
    public SelectStatement? NewRows { get; private set; }

    /// <summary>The unique columns in which a value that is taken is no error.</summary>
    public List<PgColumn> Arbiters { get; private set; } = [];

    /// <summary>The same for a declared table.</summary>
    public List<IndexDeclaration> ArbiterIndexes { get; private set; } = [];

    /// <summary>Gives the stored value for each DEFAULT of a declared table. It is set before the first row is read.</summary>
    public Func<ColumnDeclaration, object?>? Defaults { get; set; }

    public bool UsesDefaults { get; private set; }

    /// <summary>For an INSERT, it reads <see cref="Conflicts"/>.</summary>
    public ChangePlan? Change { get; private set; }

    /// <summary>The records that were in the way, each with the values that it has kept out: those of <see cref="Excluded"/>.</summary>
    public List<RowAtHand> Conflicts { get; } = [];

    /// <summary>The columns for which a new row has values before it is written.</summary>
    public List<PgColumn> Excluded => Table.Definition.Declaration is null ? Inserted! : Table.Columns;

    /// <summary>It reads <see cref="Written"/>.</summary>
    public Lowered? Returning { get; }

    /// <summary>Each written record, with its row of <see cref="Change"/>.</summary>
    public List<RowAtHand> Written { get; } = [];

    public WriteMode Mode => Inserted is not null ? WriteMode.Insert : Change!.Columns is [] ? WriteMode.Delete : WriteMode.Update;

    /// <summary>The stored value that a schema file or an operation has declared as the default of an attribute; null: it has none.</summary>
    public object? ConstantDefault(string attribute) =>
        Operations.Writes.TableEncoder.Of(Table.Definition).Defaults is { } defaults ? SqlCodec.Decode(defaults.Find(attribute)) : null;

    /// <summary>The write plan for a table that SQL has declared. ON CONFLICT DO UPDATE has both operations.</summary>
    public (TableOperation? Insert, TableOperation? Change) TableOperations()
    {
        var isReplica = _statement.Context.Settings.IsReplica;
        if (_operations is (_, null, null) || _operations.IsReplica != isReplica)
        {
            var target = WriteTarget.Of(Table, _statement.Context.Catalog);
            var kind = Mode == WriteMode.Delete ? TriggerEvents.Delete : TriggerEvents.Update;
            var insert = Inserted is null ? null : new TableOperation(target, TriggerEvents.Insert, NamesOf(Inserted), isReplica)
            {
                IsUpsert = ArbiterIndexes is not [],
                ReadsNewRows = _returns || Change is not null,
            };
            var change = Change is null ? null : new TableOperation(target, kind, NamesOf(Change.Columns), isReplica)
            {
                Incremented = target.Declaration.Placement.IsByCluster ? null : Incremented(target.Declaration),
            };
            _operations = (isReplica, insert, change);
        }

        return (_operations.Insert, _operations.Change);

        static List<string> NamesOf(List<PgColumn> columns) => columns.ConvertAll(column => column.Name);
    }

    public string TagOf(long rows) => rows == 1 ? _tagOfOne ??= $"{Verb} 1" : $"{Verb} {rows}";

    /// <summary>Forgets the rows of an execution.</summary>
    public void Clear()
    {
        With?.Clear();
        Defaults = null;
        Conflicts.Clear();
        Written.Clear();
        if (Written.Capacity + Conflicts.Capacity > 16) Written.Capacity = Conflicts.Capacity = 0;
    }

    private static PolicyCommand CommandOf(PgStatement.Change change) => change.Assignments is [] ? PolicyCommand.Delete : PolicyCommand.Update;

    private List<ColumnDeclaration>? Incremented(TableDeclaration table)
    {
        var assignments = Statement is PgStatement.Change change ? change.Assignments : ((PgStatement.Insert)Statement).Conflict!.Assignments;
        List<ColumnDeclaration> columns = [];
        foreach (var (assigned, assignment) in Change!.Columns.Zip(assignments))
        {
            var isRelative = new RelativeAssignment(Statement.Table.Alias ?? Table.Name, assigned.Name).Matches(assignment.Value);
            if (isRelative && table.Find(assigned.Name) is { } column && CounterOption.CanCount(table, column)) columns.Add(column);
        }

        return columns is [] ? null : columns;
    }

    private Lowered LowerReturning(PgStatement.Write write, TableUse returned, PgNamespace others)
    {
        var names = returned.NamesOf(write.Table);
        if (write is PgStatement.Insert && Table.Find(Xmax) is null && write.Names.Exists(one => one.Name.Value == Xmax))
            names.Columns.Add(new ScopeColumn(Xmax, at => new(returned.Stored(returned.Other(RowAtHand.OfExisted)), PgType.ObjectId)) { IsHidden = true });
        var outputs = SelectLowering.Outputs(write.Returning, _scope.Inner(names.Beside(others)).In("RETURNING"));
        return new Lowered(Lowered.Of(outputs, [returned.AtHand(Written)]).Query with { With = _with }, outputs);
    }

    private PgNamespace Lower(PgStatement.Change change, TableUse returned)
    {
        var (use, from) = (new TableUse(Table, _statement), new FromLowering(_scope));
        var own = from.Stored(change.Table, use, change.Where);
        var all = change.From is null ? own : from.Beside(own, new PgFrom.Join(change.From.At, change.Table, change.From), change.Where);
        if (all.Sources[0].Alias != use.Alias) throw PgError.Of("42P10", $"invalid reference to FROM-clause entry for table \"{Table.Name}\"");
        var policy = PolicyFilter.Restrict(where: null, change.Table, Table, CommandOf(change), _statement.Context.Catalog.Sight);
        var items = (Change = Changing(use, all, change.Assignments, change.Where, policy)).Query.Items;
        return new PgNamespace(all.Names.Tables[1..], all.Names.Columns[own.Names.Columns.Count..]).Through(returned.Alias, value =>
        {
            Lowered.Add(items, value.Value);
            return returned.Other(items.Count - 1);
        });
    }

    private ChangePlan Changing(TableUse use, Joined from, List<(PgName Column, PgTerm Value)> assignments, PgTerm? condition, PgTerm? policy = null)
    {
        var (scope, columns) = (_scope.Inner(from.Names), Targets(assignments.ConvertAll(one => one.Column), 0));
        var where = condition is null ? null : scope.In("WHERE").Condition(condition, "WHERE").Value;
        var sources = new AssignmentValues(scope.In("UPDATE"));
        var values = columns.Zip(assignments, (column, one) =>
            one.Value is PgTerm.Default ? DefaultOf(column, one.Value.At).Value
            : DeclarationOf(column) is { Generated: not null } or { Identity: IdentityKind.Always }
                ? throw PgError.Of("428C9", $"column \"{column.Name}\" can only be updated to DEFAULT")
            : Assigned(column, sources.Lower(one.Value)).Value).ToList();
        _readsColumns = use.IsReferenced;
        if (policy is not null)
        {
            var permitted = scope.In("WHERE").Condition(policy, "WHERE").Value;
            where = where is null ? permitted : Conditions.All([where, permitted]);
        }

        var items = Lowered.ItemsOf([use.Stored(use.Used[0]), .. values, .. use.Used.Skip(1).Select(use.Stored)]);
        return new ChangePlan(new SelectStatement(items, from.Sources, _statement.Guards.OfRows(from.Sources, where)) { With = _with }, columns, use.Used[1..]);
    }

    /// <summary>Expands the rows in <c>VALUES (NEW.*)</c>.</summary>
    private PgQuery.Values WithFields(PgQuery.Values values)
    {
        if (!values.Rows.Exists(row => row.Exists(IsStar))) return values;
        return values with { Rows = values.Rows.ConvertAll(row => row.SelectMany(term => IsStar(term) ? FieldsOf(term) : [term]).ToList()) };

        static bool IsStar(PgTerm term) => term is PgTerm.Star { Table: [_, ..] } or PgTerm.Member { IsStar: true };

        IEnumerable<PgTerm> FieldsOf(PgTerm star) =>
            new TermLowering(_scope.In("VALUES")).FieldsOf(star).Select(field => new BoundField(star.At, field));
    }

    private sealed record BoundField(int At, Typed Value) : PgTerm(At);

    private void Lower(PgStatement.Insert insert)
    {
        var (queries, values) = (new QueryLowering(_scope), insert.Rows is PgQuery.Values { IsBare: true } bare ? WithFields(bare) : null);
        var rows = values is null ? queries.Lower(insert.Rows) : null;
        var width = rows?.Columns.Count ?? QueryLowering.WidthOf(values!);
        var columns = Inserted = Targets(insert.Columns, width);
        if (width != columns.Count)
            throw PgError.Syntax(
                $"INSERT has more {(width > columns.Count ? "expressions than target columns" : "target columns than expressions")}", insert.Rows.At);
        rows = rows is not null ? queries.Changed(rows, (value, place) => Given(columns[place], value)) : width == 0 ? Lowered.Of([], [])
            : queries.Listed(values!.Rows.ConvertAll(row => columns.Zip(row, Listed).ToList()));
        rows = WithSessionDefaults(rows, insert.Rows.At);
        NewRows = rows.Query with { With = [.. _with, .. rows.Query.With] };

        // The keys that a node generates without a declared type are numbers.
        if (Table.Find(Table.Definition.PrimaryKey) is { IsBlank: true } key) key.Expect(Sorts.Whole);
        if (insert.Conflict is { } conflict) Lower(conflict, insert.Table);

        Typed Listed(PgColumn column, PgTerm term) => term is BoundField field ? Given(column, field.Value)
            : term is not PgTerm.Default ? Given(column, _scope.In("VALUES").Lower(term))
            : DeclarationOf(column) is null ? Typed.Of(term.At, ConstantDefault(column.Name), PgType.Text) : DefaultOf(column, term.At);

        Typed Given(PgColumn column, Typed value) => (DeclarationOf(column), insert.Overriding, Assigned(column, value)) switch
        {
            ({ Identity: not IdentityKind.None }, Overriding.UserValue, _) => DefaultOf(column, value.At),
            ({ Generated: not null }, _, _) or ({ Identity: IdentityKind.Always }, Overriding.None, _) =>
                throw PgError.Of("428C9", $"cannot insert a non-DEFAULT value into column \"{column.Name}\""),
            (_, _, var assigned) => assigned,
        };
    }

    private ColumnDeclaration? DeclarationOf(PgColumn column) => Table.Definition.Declaration?.Find(column.Name);

    /// <summary>A default counts as volatile, so each row gets a value of its own.</summary>
    private Typed DefaultOf(PgColumn column, int at) => DeclarationOf(column) switch
    {
        null when ConstantDefault(column.Name) is { } constant => Typed.Of(at, constant, column.Type),
        null => Assigned(column, Typed.Of(at, null, PgType.Unknown)),
        { HasDefault: false } => Typed.Of(at, null, column.Type),
        var declared when NeedsSession(declared) => Assigned(column, SessionDefault(declared)),
        var declared => StoredDefault(declared, column.Type, at),
    };

    private Typed StoredDefault(ColumnDeclaration column, PgType type, int at)
    {
        UsesDefaults = true;
        return _statement.Volatile(at, $"default {column.Name}", type, _ => Defaults!(column));
    }

    /// <summary>The statement itself computes a default whose function reads or writes, since only a query can wait for such a call.</summary>
    private Lowered WithSessionDefaults(Lowered rows, int at)
    {
        if (Table.Definition.Declaration?.Columns.Any(NeedsSession) != true) return rows;
        var omitted = Table.Columns.FindAll(column => !Inserted!.Contains(column) && DeclarationOf(column) is { } own && NeedsSession(own));
        foreach (var column in omitted)
        {
            var alias = _statement.NewName();
            rows = Lowered.Of([.. rows.From(alias), new PgOutput(column.Name, DefaultOf(column, at))], [Lowered.SourceOf(new Derived(rows.Query), alias)]);
        }

        Inserted = [.. Inserted!, .. omitted];
        return rows;
    }

    private bool NeedsSession(ColumnDeclaration column) => column.DefaultNeeds is { Session: true } || RoutineReferences.IdsIn(column.Default)
        .Any(id => RoutineLookup.WithId(_statement.Context.Catalog, id) is { } routine && !_statement.GraphOf(routine).IsSelfContained);

    /// <summary>The padding gives the calls of each column their own positions, by which volatile calls are told apart.</summary>
    private Typed SessionDefault(ColumnDeclaration column) => _statement.Stored(
        Table.Database.Value,
        [column.DefaultCreator, column.DomainDefaultCreator],
        () => new PgScope(_statement).In("DEFAULT expressions").Lower(StoredText.Parse(new string(' ', column.Number) + column.Default)));

    private List<PgColumn> Copied(List<PgName> names)
    {
        var columns = Targets(names, int.MaxValue);
        if (names is not [] && columns.Find(IsComputed) is { } named) throw PgError.Of("42P10", $"column \"{named.Name}\" is a generated column");
        return columns.FindAll(column => !IsComputed(column));

        bool IsComputed(PgColumn column) => DeclarationOf(column) is { Generated: not null };
    }

    private List<PgColumn> UniqueColumnsOf(PgConflict conflict)
    {
        var keys = Table.Indexes.FindAll(index => index.IsUnique && index.Name == (conflict.Constraint ?? index.Name)).ConvertAll(index => index.Columns[0]);
        var meant = conflict.Parts switch { [] => keys, [PgTerm.Named { Path: [var name] }] => name.Among(keys, column => column.Name), _ => [] };
        return meant is [] ? throw PgError.Of("42P10", "there is no unique or exclusion constraint matching the ON CONFLICT specification") : meant;
    }

    private void Lower(PgConflict conflict, PgFrom.Table written)
    {
        var folded = _statement.Placeholders?.FoldedCalls;
        if (Table.Definition.Declaration is not { } declared) Arbiters = UniqueColumnsOf(conflict);
        else ArbiterIndexes = new ConflictTarget(declared, _scope.Inner(TargetNames(written)).In("index expressions")).Of(conflict);

        // Only literals show whether a predicate implies that of a partial index.
        if (_statement.Placeholders?.FoldedCalls > folded) _statement.Placeholders.IsReusable = false;
        if (conflict.Assignments is []) return;
        if ((written.Alias ?? Table.Name) == "excluded")
            throw PgError.NotServed("ON CONFLICT DO UPDATE on a table named excluded", "give the table an alias", written.At);
        var use = new TableUse(Table, _statement);
        var excluded = Table.Columns.ConvertAll(column => new ScopeColumn(column.Name, at => Excluded.IndexOf(column) is >= 0 and var place
            ? use.Read(column, use.Other(place), at)
            : Typed.Of(at, ConstantDefault(column.Name) is { } constant ? column.Read(constant) : null, column.Type)));
        var names = use.NamesOf(written).Beside(new PgNamespace([("excluded", null, excluded)], excluded));
        Change = Changing(use, new Joined([use.AtHand(Conflicts)], names), conflict.Assignments, conflict.Where);
    }

    /// <summary>The target of ON CONFLICT only compares expressions, and reads no row.</summary>
    private PgNamespace TargetNames(PgFrom.Table written) => PgNamespace.Of(
        written, Table.Name, Table.Columns.Select(column => new ScopeColumn(column.Name, at => new Typed(new Column(at, [""], column.Name), column.Type))));

    /// <param name="count">Without names, so many of the first columns are meant.</param>
    private List<PgColumn> Targets(List<PgName> names, int count)
    {
        if (names.Count > QueryParser.MaxColumns) throw PgError.TooComplex($"it writes more than {QueryParser.MaxColumns} columns");
        var remedy = Table.Definition.SchemaDefined ? "" : ": the operation create_attribute adds one";
        var columns = names is [] ? [.. Table.Columns.Where(column => !column.IsGenerated).Take(count)] : names.ConvertAll(name =>
            name.Among(Table.Columns, column => column.Name) is [var only] ? only
                : Table.Permission.Attributes is not null ? throw new TableUse(Table, _statement).Denied()
            : Table.IsBare ? Table.Add(name.Value)
            : throw PgError.Of("42703", $"column \"{name}\" of relation \"{Table.Name}\" does not exist{remedy}"));
        if (columns.Find(column => column.IsGenerated) is { } own)
            throw PgError.Of("428C9", $"column \"{own.Name}\" gets its values from the node: leave it out");
        foreach (var target in columns) _statement.NoteColumn(Table, target);
        return columns.Distinct().Count() == columns.Count ? columns : throw PgError.Of(count == 0 ? "42601" : "42701", "a column is specified more than once");
    }

    /// <summary>The value as the column stores it.</summary>
    private Typed Assigned(PgColumn column, Typed value)
    {
        var isOpen = column.IsBlank && value is { Parameter: > 0, Type.Category: 'X' };

        // A null says nothing of its column. Nor does a parameter that is not bound yet, but RETURNING must name a type for it.
        var isOpenNull = isOpen && !column.Attribute.IsPrimaryKey && (_statement.IsDescribed ? !_returns : value.Value is Literal { Value: null });
        if (isOpen)
            value = _statement.Map("first", value, PgType.Text, text => column.Undoubted((string)text)) with { Parameter = value.Parameter };

        // A list has no array type here, so it takes an array as it takes JSON.
        var type = value.Type != PgType.Unknown && (column.TakesAny || (column.Type == PgType.Jsonb && value.Type.Element is not null)) ? value.Type
            : column.Type;

        // A stored time is a moment, so a local one needs the session's zone.
        if (IsLocalTime(type)) type = PgType.Timestamptz;
        else if (column.Attribute.Elements == "Date" && IsLocalTime(type.Element)) type = PgType.Timestamptz.Array;
        if (column.Values is not null) type = column.Type;
        var converted = _statement.TryConvert(value, type, CastPlace.Assignment)
            ?? throw PgError.Mismatch($"column \"{column.Name}\" is of type {type} but expression is of type {value.Type}", value.At);
        if (column.IsBlank && !isOpenNull && (value.Parameter > 0 || value.Value is not Literal { Value: null })) column.Expect(SortOf(type));
        return _statement.Compute(value.At, $"store {column.Name}", type, Stored, converted);

        // Later a null key could not be told from DEFAULT, which gets a generated one.
        object? Stored(object?[] given) =>
            given[0] is null && column.Attribute.IsPrimaryKey && DeclarationOf(column) is null ? throw Violations.Null(Table, column.Name)
            : column.Stored(given[0], type, _statement.Context);
    }

    private static bool IsLocalTime(PgType? type) => type == PgType.Date || type == PgType.Timestamp;

    private static Sorts SortOf(PgType type) => type.Form switch
    {
        PgForm.Truth => Sorts.Truth,
        PgForm.Whole => type == PgType.Int8 ? Sorts.Big : Sorts.Whole,
        PgForm.Float or PgForm.Numeric => Sorts.Fraction,
        PgForm.Time when type != PgType.Time => Sorts.Date,
        PgForm.Bytes => Sorts.Bytes,
        PgForm.Json or PgForm.List or PgForm.Record => Sorts.Nested,
        _ => Sorts.Text,
    };
}
