using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// A sub-select as the right side of a join that gives each outer row its first partner. Its equalities with the outer row become the key, and its aggregates
/// are computed for all keys at once, as groups.
/// </summary>
internal sealed class JoinedSubSelect
{
    private readonly Call _call;
    private readonly SubSelect _sub;
    private readonly BoundSelect _inner;
    private readonly OuterTies _ties;
    private readonly ColumnBinder _outer;
    private readonly int _number;
    private readonly bool _isNegated;
    private readonly List<(Expression Inner, Field Outer)> _columns = [];

    private JoinedSubSelect(Call call, BoundSelect inner, bool isNegated, int number, ColumnBinder outer) =>
        (_call, _sub, _inner, _ties, _isNegated, _number, _outer) = (call, (SubSelect)call.Detail!, inner, new OuterTies(inner), isNegated, number, outer);

    /// <inheritdoc cref="OuterTies.Searched"/>
    public (BoundTable Table, Field Field)? Searched => _ties.Searched is { } inner ? (_inner.Binder.Tables[inner.Table], inner) : null;

    /// <summary>A run for one outer row may need only one record.</summary>
    public bool StopsEarly => InnerAggregates.All(call => call.Name is "MIN" or "MAX");

    public SubSelectRisks Risks => field ??= new(_call, _inner, Computed);

    private Expression[] Computed =>
    [
        .. Conditions.Split(_inner.Where), .. _inner.Binder.Tables.Select(table => table.On).OfType<Expression>(),
        .. _inner.Order.Select(term => term.Value), .. InnerAggregates.Select(call => call.Arguments[0]), .. Conditions.Split(_inner.Having),

        // A single value is computed where the sub-select stood. But the constants that it compares for no rows are computed with the plan.
        .. _sub.Query.Kind != SubQueryKind.Value ? Values : Values.SelectMany(value => value.Parts()).Where(part => part is Call { IsComparison: true }),
    ];

    private SqlRun Run => _outer.Scope.Run;

    private IEnumerable<Expression> Values => _sub.Query.Kind == SubQueryKind.Exists ? [] : _inner.Items.Select(item => item.Value);

    private IEnumerable<Call> InnerAggregates =>
        Values.Concat(Conditions.Split(_inner.Having)).SelectMany(value => value.Parts()).OfType<Call>().Where(Aggregates.Is);

    /// <summary>The compared values are a part of the key.</summary>
    private bool IsIn => !_isNegated && _sub.Query is { Kind: SubQueryKind.Any, Sign: "=" } && Values.All(OuterTies.IsFixed);

    private bool AlwaysHasRow => _inner is { IsGrouped: true, Keys: [] };

    private bool IsUnique => _inner.Binder.Tables is [{ Rows: null } only]
        && _ties.Equal.Exists(pair => pair.Inner is Field inner && inner.Name == only.Definition.PrimaryKey);

    /// <summary>Null: no such join gives what the sub-select gives.</summary>
    /// <param name="isNegated">For IN and ANY: a partner is each row for which the comparison is not false. Otherwise each for which it is true.</param>
    /// <param name="number">Its place among the tables of the outer SELECT.</param>
    public static JoinedSubSelect? Of(Call call, bool isNegated, int number, ColumnBinder outer) =>
        call.Detail is SubSelect { ComparesPlainly: true, IsVolatile: false, Rows: SelectSource { Select: { } inner } }
        && inner is { Binder.Tables.Length: > 0, JoinsUseOuter: false, HasWindows: false, Offset: 0 }
        && new JoinedSubSelect(call, inner, isNegated, number, outer) is var joined && joined.IsPossible() ? joined : null;

    /// <returns>The join, what stands in place of the sub-select, and how many rows it has for all keys.</returns>
    public (TablePlan Table, Expression Value, double Rows) Plan()
    {
        var keys = _ties.Equal.ConvertAll(pair => (Left: Outside(pair.Outer), Right: ColumnOf(pair.Inner) with { Type = null }));
        var others = _ties.Varying.ConvertAll(Outside);
        foreach (var (sought, value) in _call.Arguments.Take(_sub.Compared).Select(Untyped).Zip(Values))
        {
            if (IsIn) keys.Add((sought, ColumnOf(value) with { Type = null }));
            else others.Add(Of("COALESCE", Of(_sub.Query.Sign, sought, Untyped(Outside(value))), new Literal(_call.At, _isNegated)));
        }

        var (grouping, isAlone) = (_columns.ConvertAll(column => column.Inner), Of("IS", keys[0].Right, new Literal(_call.At, null)));
        Expression result = _sub.Query.Kind != SubQueryKind.Value ? Of("NOT", isAlone) : Of("CASE", isAlone, OfNoRows(), Outside(_inner.Items[0].Value));

        // Where only the keys count, each is held once.
        var isGrouped = _inner.IsGrouped || (_sub.Query.Kind != SubQueryKind.Value && others.Count == 0 && !IsUnique);
        var (table, rows) = TableOf(isGrouped ? grouping : []);
        var formulas = new Formulas(Run);
        var plan = new TablePlan(table, new(null), null)
        {
            Run = Run,
            Number = _number,
            TakesFirst = true,
            LeftKey = RowFormula.Of(keys.Select(key => key.Left), formulas),
            RightKey = RowFormula.Of(keys.Select(key => key.Right), formulas),
            On = RowFormula.All([.. keys.Select(key => Of("=", key.Left, key.Right)), .. others], formulas),
        };
        result = result.Replace(part => part is Field own && own.Table == _number ? new SlotValue(own.Slot).For(own) : null);
        return (plan, _sub.Column.Describing(result), rows);
    }

    private bool IsPossible()
    {
        // What is computed outside has no step that could run a sub-select.
        var outside = _ties.Varying.Concat(_ties.Equal.Select(pair => pair.Outer)).Concat(Values).Concat(_call.Arguments).SelectMany(value => value.Parts());
        if (outside.Any(part => part is Call { Detail: not (null or OuterValue) } || Formulas.IsVolatile(part))) return false;
        if (_inner.Shown.SelectMany(value => value.Parts()).Any(part => part is Call { Detail: SubSelect })) return false;
        if (_ties.Equal.Count == 0 && !IsIn) return false;
        if (_inner is not { Keys: [], Having: null }) return HasOneGroup() && InnerAggregates.All(IsSmall) && ComparesNoColumn();
        if (_sub.Query.Kind != SubQueryKind.Value) return !_inner.IsGrouped && (_inner.Limit is null || _sub.Query.Kind == SubQueryKind.Exists);
        if (_inner.IsGrouped) return _ties.Varying.Count == 0 && InnerAggregates.All(IsSmall);

        return ComparesNoColumn()
            && (IsUnique || (_inner is { Limit: 1, Distinct: false } && _inner.Order.TrueForAll(term => OuterTies.IsFixed(term.Value))));

        static bool IsSmall(Call call) => OuterTies.IsFixed(call) && Aggregates.Merging(call) is not null;
    }

    /// <summary>It is grouped by what must equal the outer row, so its group is one of those that the join makes anyway.</summary>
    private bool HasOneGroup() => _sub.Query.Kind != SubQueryKind.Any && _ties.Varying.Count == 0 && _inner is { Keys: [_, ..], Order: [] }
        && _inner.Keys.TrueForAll(key => key is Field && _ties.Equal.Exists(pair => pair.Inner.IsSameAs(key)))
        && Conditions.Split(_inner.Having).All(OuterTies.IsFixed);

    /// <summary>A constant takes the type of a column, which the slot of a join does not have.</summary>
    private bool ComparesNoColumn() =>
        Values.SelectMany(value => value.Parts()).All(part => part is not Call { IsComparison: true } test || !test.Arguments.Any(side => side is Field));

    private (BoundTable Table, double Rows) TableOf(List<Expression> grouping)
    {
        var isOrdered = _sub.Query.Kind == SubQueryKind.Value && !_inner.IsGrouped && !IsUnique;
        var select = new BoundSelect(_inner.Binder, _columns.ConvertAll(column => new SelectItem(column.Inner, column.Outer.Name)), Conditions.All(_ties.Fixed))
        {
            Names = [.. _columns.Select(column => column.Outer.Name)],
            Keys = grouping,
            Having = _inner.Having,
            IsGrouped = grouping.Count > 0,
            Order = isOrdered ? _inner.Order : [],
            IgnoresOrder = !isOrdered,
            SkipsAttributes = true,
        };
        var (plan, columns) = (_outer.Scope.State.WithValues(() => LatePlan.Of(select), knows: false), select.Names.Select(name => new SourceColumn(name)));
        var (rows, source) = (new SelectSource(plan, [.. columns], Run) { Select = select }, _inner.Binder.Tables[0].Source with { Alias = "sub-select" });
        var table = new BoundTable(source, FromTables.DefinitionOf(source, rows.Columns)) { Rows = rows };
        foreach (var (_, column) in _columns) table.Slots[column.Name] = column.Slot;
        return (table, plan.Tables[^1].Estimate ?? Run.Sizes.Of(plan.Tables[0], samples: true).Rows);
    }

    /// <summary>The value for an outer row without a partner. COUNT is 0 then, for example, and not null.</summary>
    private Expression OfNoRows() => !AlwaysHasRow ? new Literal(_call.At, null) : Outside(_inner.Items[0].Value.Replace(part => part switch
    {
        Call call when Aggregates.Is(call) => new Literal(call.At, Aggregates.Of(call, Run)().Result()) { Time = call.Time },
        Field => new Literal(part.At, null),
        _ => null,
    }));

    /// <summary>An expression of the sub-select as one of the joined row.</summary>
    private Expression Outside(Expression inner) => inner.Replace(part => part switch
    {
        Call { Detail: OuterValue passed } => Untyped(_call.Arguments[_sub.Compared + passed.Place]),
        Call call when Aggregates.Is(call) => ColumnOf(call),
        Field => ColumnOf(part),
        _ => null,
    });

    private Field ColumnOf(Expression inner)
    {
        if (_columns.Find(column => Alternatives.GiveTheSame(column.Inner, inner)).Outer is { } known) return known;
        _columns.Add((inner, new Field(inner.At, _number, _outer.NewSlot(), $"{_columns.Count}", (inner as Field)?.Type) { Time = inner.Time }));
        return _columns[^1].Outer;
    }

    /// <summary>A value that a sub-select is given converts no constant to its type.</summary>
    private static Expression Untyped(Expression value) => value is Field field ? field with { Type = null } : value;

    private Call Of(string name, params Expression[] arguments) => new(_call.At, name, arguments);
}
