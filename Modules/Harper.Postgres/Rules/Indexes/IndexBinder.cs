using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Indexes;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Binds the expressions of an index with the code that binds statements, so that the planner can compare their trees.</summary>
internal sealed class IndexBinder
{
    private readonly TypedIndex _index;
    private readonly PgScope _scope;

    private IndexBinder(DatabaseName database, TypedIndex index, PgLowering lowering)
    {
        // The keys must not depend on what samples of the rows suggest, so the declared types are trusted.
        var definition = DeclaredTables.Pending(index.Table with { Placement = TablePlacement.Agreed, StagedAs = null }, stored: null);
        var table = new PgTable(database, definition, lowering.Context.Catalog);
        _index = index;
        _scope = new PgScope(lowering).Inner(new TableUse(table, lowering).NamesOf(new PgFrom.Table(0, []))).In("index expressions");
    }

    /// <summary>The only types that an index may name are those of its columns. It would not be rebuilt when another enum changes.</summary>
    public static DatabaseSchema SchemaOf(TypedIndex index) => index.Columns
        .Select(name => index.Table.Find(name)!.Type)
        .Where(type => type.Family == TypeFamily.Enum)
        .Aggregate(DatabaseSchema.None.WithRoutinesOf(index.Declaration), (schema, type) => schema.With(new EnumDeclaration(type.EnumName, type.Labels)));

    /// <inheritdoc cref="IIndexBinder.Bind"/>
    public static BoundIndex? Bind(DatabaseName database, TypedIndex index, PgLowering lowering)
    {
        try
        {
            var bound = new IndexBinder(database, index, lowering).Bind();
            var expressions = bound.Columns.Select(column => column.Value).Append(bound.Predicate).OfType<Expression>().ToList();
            var schema = SchemaOf(index);
            var namesOtherEnum = expressions.SelectMany(value => value.Parts())
                .Any(part => part.SqlType?.Ranking is { Family: TypeFamily.Enum } type && schema.Enum(type.EnumName) is null);
            return !namesOtherEnum && expressions.All(value => Formulas.VolatilityOf(value) == Volatility.Immutable) ? bound : null;
        }
        catch (OperationError)
        {
            return null;
        }
    }

    /// <summary>The operator classes of GIN.</summary>
    private static IKeyExtractor? ExtractorOf(PgType type, string? operatorClass) =>
        type == PgType.Jsonb ? new JsonbKeyExtractor(indexesNames: operatorClass != "jsonb_path_ops")
        : type == PgType.Tsvector ? new TsVectorKeyExtractor()
        : type.Element is { } element ? new ArrayKeyExtractor(element)
        : null;

    private static object? Stored(PgStoredValues column, object value)
    {
        try
        {
            return column.Spelled(value);
        }
        catch (OperationError)
        {
            // A time can be compared although it is out of the range that can be stored.
            return null;
        }
    }

    private BoundIndex Bind() => new(
        _index,
        [.. _index.Declaration.Parts.Select(ColumnOf)],
        _index.Declaration.Where is { } where ? WithFields(_scope.Condition(RowExpressions.Parse(where.Text), "WHERE").Value) : null,
        [.. _index.Columns.Select(name => new IndexColumn(FormsOf(ValueOf(name))))]);

    private Typed ValueOf(string column) => _scope.Names.Columns.Find(one => one.Name == column)!.Use(0);

    private IndexColumn ColumnOf(IndexPart part)
    {
        var value = part.Expression is { } expression ? _scope.Lower(RowExpressions.Parse(expression.Text)) : ValueOf(part.Column!);
        if (_index.IsInverted) return new IndexColumn([FormOf(value.Value)]) { Extractor = ExtractorOf(value.Type, part.OperatorClass) };
        return new IndexColumn(FormsOf(value))
        {
            IsDescending = part.IsDescending,
            NullsFirst = part.AreNullsFirst,
            IsNullable = value.Origin is not { Column.IsRequired: true },
        };
    }

    /// <summary>Statements compare some columns as they are stored, and some as they are read (<see cref="StoredTerms"/>).</summary>
    private KeyForm[] FormsOf(Typed value)
    {
        var typed = FormOf(value.EqualityKey().Value);
        if (value is not { Value: Call { Arguments: [Column bare] }, Origin.Column: { Attribute.Column: { } type, Values: { } values } }) return [typed];

        var stored = FormOf(bare);
        var nullTests = FormOf(value.Value) with { Convert = _ => null, IsOrdered = false };
        if (!type.HasOneForm) return [typed, nullTests];
        if (!type.HasKeyOrder) return [typed, stored with { Convert = values.Read, IsOrdered = false, IsLossy = type.Family != TypeFamily.Enum }];

        // The stored form of a large whole numeric has no place for a constant's fraction.
        Func<object, object?> convert = type.PlainType == "BigInt" ? _ => null : constant => Stored(values, constant);
        return [stored, typed with { Convert = convert, IsLossy = true }, nullTests];
    }

    private KeyForm FormOf(Expression value) => new(WithFields(value));

    private Expression WithFields(Expression value) =>
        value.Replace(part => part is Column { Name: { } name } ? new Field(part.At, 0, _index.Columns.IndexOf(name), name, null) : null);
}
