using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>The rows of <c>pg_depend</c>. Tools find the sequence of a column by them, and <c>pg_dump</c> the order of its statements.</summary>
internal sealed class Dependencies(PgCatalog catalog, PgContext context)
{
    /// <summary>The oids of the tables that list each kind of object.</summary>
    public const int Types = 1247, Relations = 1259, Defaults = 2604, Constraints = 2606, Schemas = 2615, Rules = 2618;

    /// <summary>The letters of <c>deptype</c>: the other cannot be dropped without CASCADE, takes this one with it, or has it as a part.</summary>
    private const string Normal = "n", Automatic = "a", Internal = "i";

    public IEnumerable<object?[]> Rows => catalog.Objects.SelectMany(Of).Concat(RoutineTables.DependenciesIn(catalog));

    public static int ClassOf(PgObject one) => one switch
    {
        PgEnum or PgUserType => Types,
        PgDefault => Defaults,
        PgConstraint or PgUserType.Check => Constraints,
        PgTrigger => PgTrigger.ClassOid,
        _ => Relations,
    };

    private static object?[] Row(PgObject one, string kind, PgObject other, int column = 0) =>
        [ClassOf(one), one.Oid, 0, ClassOf(other), other.Oid, column, kind];

    private static object?[] InSchema(PgObject one) => [ClassOf(one), one.Oid, 0, Schemas, PgCatalog.OidOf(one.Schema), 0, Normal];

    private static IEnumerable<object?[]> OnColumns(PgObject one, string kind, PgTable table, IEnumerable<string> columns) =>
        columns.Distinct().Select(table.NumberOf).DefaultIfEmpty().Select(number => Row(one, kind, table, number));

    private IEnumerable<object?[]> Of(PgObject one) => one switch
    {
        PgEnum type => [InSchema(type), [Types, type.Type.Array.Oid, 0, Types, type.Oid, 0, Internal]],
        PgUserType type => [InSchema(type), .. OfArray(type.Type), .. OnTypes(type, type.Declared)],
        PgUserType.Relation relation => [Row(relation, Internal, relation.Owner), .. OnColumnTypes(relation)],
        PgUserType.Check check => [Row(check, Automatic, check.Owner)],
        PgTable { IsMaterializedView: true } table => Of(MaterializedViews.ViewOf(table, catalog)!),
        PgTable table => [InSchema(table), .. OnColumnTypes(table), .. OfRowType(table)],
        PgView view => [InSchema(view), .. OnColumnTypes(view), .. OfRowType(view), .. OfRule(view), .. OnPrimaryKeys(view)],
        PgSequence sequence => [InSchema(sequence), .. OnOwner(sequence)],
        PgDefault value => [Row(value, Automatic, value.Table, value.Number), .. OnSequence(value)],
        PgIndex { IsConstraint: false } index => OnColumns(index, Automatic, index.Table, index.Declared.Reads),
        PgConstraint.Key key => [.. OnColumns(key, Automatic, key.Table, key.Columns), Row(key.Index, Internal, key)],
        PgConstraint.ForeignKey key =>
        [
            .. OnColumns(key, Automatic, key.Table, key.Columns), .. OnColumns(key, Normal, key.Parent, key.Declared.ParentColumns),
            .. key.Index is { } index ? new[] { Row(key, Normal, index) } : [],
        ],
        PgTrigger trigger => [Row(trigger, Automatic, trigger.Table)],
        PgConstraint check => OnColumns(check, Automatic, check.Table, check.Columns),
        _ => [],
    };

    private static IEnumerable<object?[]> OnColumnTypes(PgRelation relation) =>
        from declared in relation.DeclaredColumns
        where declared.Column.Type.UserTypeName is not null
        let type = PgColumnTypes.DeclaredTypeOf(declared.Column.Type, relation.Home.Database)
        select new object?[] { Relations, relation.Oid, declared.Number, Types, type.Oid, 0, Normal };

    private static object?[][] OfArray(PgType type) => type.ArrayOrNone is { } array ? [[Types, array.Oid, 0, Types, type.Oid, 0, Internal]] : [];

    private IEnumerable<object?[]> OnTypes(PgObject one, Declaration declared) =>
        from name in UserTypes.MentionedBy(declared).Distinct()
        where declared is DomainDeclaration && name != declared.Name && catalog.SchemaOf(one.Home.Database).FindType(name) is not null
        select new object?[] { Types, one.Oid, 0, Types, TypeLookup.OidOf(one.Home.Database, name), 0, Normal };

    /// <summary>Only a row type that something uses affects the order of a dump.</summary>
    private object?[][] OfRowType(PgRelation relation) =>
        catalog.SchemaOf(relation.Home.Database).MentioningType(relation.StoredName).Any() && relation.RowType() is { } type
            ? [[Types, type.Oid, 0, Relations, relation.Oid, 0, Internal], .. OfArray(type)] : [];

    /// <summary>The query of a view is its rule, which has the view's oid.</summary>
    private IEnumerable<object?[]> OfRule(PgView view) =>
    [
        [Rules, view.Oid, 0, Relations, view.Oid, 0, Internal],
        .. from source in view.Declared.Reads
           let read = Beside(view, source.Name)
           where read is not null
           from number in read.DeclaredColumns.Where(one => source.Columns.Contains(one.Column.Name)).Select(one => one.Number).DefaultIfEmpty()
           select new object?[] { Rules, view.Oid, 0, Relations, read.Oid, number, Normal },
    ];

    /// <summary>A dump must add a primary key before a query that relies on it in GROUP BY.</summary>
    private IEnumerable<object?[]> OnPrimaryKeys(PgView view) =>
        from table in ViewPrinter.TablesGroupedByKey(view, context).Select(name => Beside(view, name)).OfType<PgTable>()
        from index in table.Indexes
        where index.IsPrimary
        select new object?[] { Rules, view.Oid, 0, Constraints, new PgConstraint.Key(index).Oid, 0, Normal };

    private IEnumerable<object?[]> OnOwner(PgSequence sequence)
    {
        if (sequence.Declared.Owner is not { } owner || Beside(sequence, owner.Table) is not PgTable table) return [];
        var isIdentity = table.Definition.Declaration?.Find(owner.Column) is { Identity: not IdentityKind.None } column
            && column.Sequence == sequence.StoredName;
        return [Row(sequence, isIdentity ? Internal : Automatic, table, table.NumberOf(owner.Column))];
    }

    private IEnumerable<object?[]> OnSequence(PgDefault value) =>
        SequenceEdits.UsedBy(value.Column).Select(name => Beside(value, name)).OfType<PgSequence>().Select(sequence => Row(value, Normal, sequence));

    private PgRelation? Beside(PgObject one, string name) => catalog.Find([new(one.Home.Database), new(name)]);
}
