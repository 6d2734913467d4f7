using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Moves the expressions that can fail out of a simple view or subquery, to the places where the outer query uses them. As in PostgreSQL,
/// <c>60 / k</c> is then not evaluated for a row that a join, a condition or a CASE excludes.
/// An expression that cannot move stays where it is, and only its error is deferred.
/// </summary>
internal sealed class DeferredColumns
{
    /// <summary>Each use copies the expression, so without a limit nested views could grow exponentially.</summary>
    private const int MaxParts = 100;

    private readonly List<SelectItem> _original, _items;

    /// <summary>The columns that the subquery delivers through <see cref="DeferredErrors.Catch"/>.</summary>
    private readonly HashSet<int> _caught;

    private readonly bool _isSimple;

    private DeferredColumns(List<SelectItem> items, HashSet<int> caught, bool isSimple)
    {
        (_original, _caught, _isSimple) = (items, caught, isSimple);
        _items = [.. items.Select((item, index) => IsOnDemand(index) ? item with { Value = new Literal(item.Value.At, null) } : item)];
    }

    /// <summary>The result must be read through <see cref="Lowered.ColumnsAs"/>.</summary>
    public static Lowered Apply(Lowered rows, PgLowering statement)
    {
        if (rows.IsVolatile || statement.Naming is { ReadsStored: false }) return rows;
        var query = rows.Query;
        var isSimple = query is { Limit: null, Offset: 0, OrderBy: [] } && LimitPushdown.IsProjection(query);

        // A query of the catalog chooses its schema name by the columns in its conditions, so each must stay one column.
        var mayMove = isSimple && statement.Naming is null;
        HashSet<int> caught = [];
        for (var index = 0; index < rows.Columns.Count; index++)
        {
            var value = query.Items[index].Value;
            var mustStay = isSimple && CanFail(value) && (!mayMove || value.Parts().Skip(MaxParts).Any());
            if (!(mustStay || HasSubquery(query, index)) || !IsOnlySelected(query, index)) continue;
            query = Catching(query, index);
            caught.Add(index);
        }

        if (caught.Count == 0 && !(mayMove && query.Items.Exists(item => CanMove(item.Value)))) return rows;
        var deferred = new DeferredColumns(query.Items, caught, mayMove);
        return rows with { Query = query with { Items = deferred._items }, Deferred = deferred };
    }

    /// <summary>Returns the value of a column for the outer query, and makes the subquery deliver what that value needs.</summary>
    public Typed Use(Typed column, int index, string alias)
    {
        var item = _original[index];
        if (_caught.Contains(index))
        {
            _items[index] = item;
            return column with { Value = DeferredErrors.Raise(column.Value, column.Type), Origin = null, IsDeferred = true };
        }

        if (!IsOnDemand(index)) return column;

        // The marker is null where an outer join found no row. It also keeps outer conditions from overtaking the subquery's WHERE.
        var marker = Input(new Literal(column.At, true), alias);
        var moved = item.Value.Replace(part => part is Column ? Input(part, alias) : null);
        var value = new Call(column.At, "CASE", [marker, moved, new Literal(column.At, null)]) { SqlType = column.Type };
        return column with { Value = value, Origin = null, IsDeferred = true };
    }

    private static bool CanFail(Expression value) =>
        value is Call && value.Parts().Any(part => part is Call { Function: { NeverFails: false, Intrinsic: not Intrinsic.ReadColumn } });

    private static bool CanMove(Expression value) => CanFail(value) && !value.Parts().Skip(MaxParts).Any()
        && !value.Parts().OfType<Call>().Any(call => call.Detail is SubQuery || WordFunctions.Has(call.Name));

    /// <summary>The branches of a set operation. The query around them hands on their columns in order.</summary>
    private static List<CompoundPart>? BranchesOf(SelectStatement query, int index) =>
        query.From is [{ Rows: Compound compound }] && query.Items[index].Value is Column ? compound.Parts : null;

    private static bool HasSubquery(SelectStatement query, int index) => BranchesOf(query, index)?.Exists(branch => HasSubquery(branch.Query, index))
        ?? query.Items[index].Value.Parts().OfType<Call>().Any(call => call.Detail is SubQuery || DeferredErrors.IsRaise(call));

    /// <summary>The query itself neither compares, groups nor sorts the column.</summary>
    private static bool IsOnlySelected(SelectStatement query, int index)
    {
        if (BranchesOf(query, index) is { } branches)
        {
            return query.OrderBy is [] && branches.Skip(1).All(branch => branch is { Operator: "UNION", All: true })
                && branches.TrueForAll(branch => IsOnlySelected(branch.Query, index));
        }

        var keys = query.GroupBy.Concat(query.DistinctOn).Concat(query.OrderBy.Select(term => term.Value));
        return !query.Distinct && !keys.Any(key => key is Literal { Value: double position } && position == index + 1);
    }

    private static SelectStatement Catching(SelectStatement query, int index)
    {
        var (items, branches) = (query.Items.ToList(), BranchesOf(query, index));
        var value = items[index].Value;
        items[index] = new SelectItem(branches is null ? DeferredErrors.Catch(value) : value with { SqlType = PgType.Record }, items[index].Name);
        if (branches is null) return query with { Items = items };
        var union = new Compound(branches.ConvertAll(branch => branch with { Query = Catching(branch.Query, index) }));
        return query with { Items = items, From = [query.From[0] with { Rows = union }] };
    }

    private bool IsOnDemand(int index) => _isSimple && (_caught.Contains(index) || CanMove(_original[index].Value));

    private Column Input(Expression value, string alias)
    {
        var name = _items.Skip(_original.Count).FirstOrDefault(item => Typed.AreSame(item.Value, value))?.Name ?? Lowered.Add(_items, value);
        return new Column(value.At, [alias], name) { SqlType = value.SqlType };
    }
}
