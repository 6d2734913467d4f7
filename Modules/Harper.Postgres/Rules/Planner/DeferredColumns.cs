using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Moves the expressions that can fail out of a simple view or subquery, to the places where the outer query uses them. As in PostgreSQL,
/// <c>60 / k</c> is then not evaluated for a row that a join, a condition or a CASE excludes.
/// </summary>
internal sealed class DeferredColumns
{
    /// <summary>Each use copies the expression, so without a limit nested views could grow exponentially.</summary>
    private const int MaxParts = 100;

    private readonly List<SelectItem> _original, _items;

    private DeferredColumns(List<SelectItem> items)
    {
        _original = items;
        _items = items.ConvertAll(item => IsDeferred(item) ? item with { Value = new Literal(item.Value.At, null) } : item);
    }

    /// <summary>The result must be read through <see cref="Lowered.ColumnsAs"/>.</summary>
    public static Lowered Apply(Lowered rows, PgLowering statement)
    {
        if (statement is not { VolatileCalls: 0, LockCalls: 0, Naming: null }) return rows;
        if (rows.Query is not { Limit: null, Offset: 0, OrderBy: [] } query || !LimitPushdown.IsProjection(query)) return rows;
        if (!query.Items.Exists(IsDeferred)) return rows;
        var deferred = new DeferredColumns(query.Items);
        return rows with { Query = query with { Items = deferred._items }, Deferred = deferred };
    }

    /// <summary>Returns the value of a column for the outer query, and makes the subquery deliver what that value needs.</summary>
    public Typed Use(Typed column, int index, string alias)
    {
        var item = _original[index];
        if (!CanMove(item.Value))
        {
            _items[index] = item;
            return column;
        }

        // The marker is null where an outer join found no row. It also keeps outer conditions from overtaking the subquery's WHERE.
        var marker = Input(new Literal(column.At, true), alias);
        var moved = item.Value.Replace(part => part is Column ? Input(part, alias) : null);
        var value = new Call(column.At, "CASE", [marker, moved, new Literal(column.At, null)]) { SqlType = column.Type };
        return column with { Value = value, Origin = null, IsDeferred = true };
    }

    private static bool IsDeferred(SelectItem item) => CanMove(item.Value) || item.Value.Parts().Any(part => part is Call { Detail: SubQuery });

    private static bool CanMove(Expression value)
    {
        if (value is not Call || value.Parts().Skip(MaxParts).Any()) return false;
        var calls = value.Parts().OfType<Call>().ToList();
        return calls.Exists(call => call.Function is { NeverFails: false, Intrinsic: not Intrinsic.ReadColumn })
            && !calls.Exists(call => call.Detail is SubQuery || WordFunctions.Has(call.Name));
    }

    private Column Input(Expression value, string alias)
    {
        var name = _items.Skip(_original.Count).FirstOrDefault(item => Typed.AreSame(item.Value, value))?.Name ?? Lowered.Add(_items, value);
        return new Column(value.At, [alias], name) { SqlType = value.SqlType };
    }
}
