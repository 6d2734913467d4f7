using Harper.Core.Sql.Kinds;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>Moves the conditions and the keys of a reader into the SELECT that it reads, and leaves out the columns and the order that it ignores.</summary>
internal static class Narrowing
{
    /// <summary>Null: nothing would change.</summary>
    /// <param name="slots">For each column the reader's slot, or -1.</param>
    public static BoundSelect? Of(BoundSelect select, int[] slots, RowWish wish)
    {
        var formulas = new Formulas(select.Binder.Scope.Run);
        if (formulas.Run.AsksSubtracted) return null;
        if (select is not { Limit: null, Offset: 0, UsesOuter: false })
            return ItemsFor(select, slots) is var read && read.SequenceEqual(select.Items) ? null : select with { Items = read, SkipsAttributes = true };
        var (conditions, ranked) = (new List<Expression>(), default(Windows.RankedRows));
        foreach (var (field, call) in Conditions.Split(wish.Filter).Select(JoinConditions.OfField).OfType<(Field, Call)>())
        {
            if (Within(field) is { } inner) conditions.Add(JoinConditions.For(inner, field, call, formulas));
            else if (ValueOf(field) is { } value) ranked ??= Windows.RankedRows.Of(select, value, call);
        }

        var pushdown = new Indexes.IndexPushdown(select, ValueOf);
        var rest = Conditions.Split(wish.Filter).Where(one => JoinConditions.OfField(one) is not var (field, _) || Within(field) is null).ToList();
        var indexed = pushdown.IndexedAmong(rest, conditions);
        var top = indexed.Count == rest.Count && wish is { Sieves: [], Top: { } wanted } ? pushdown.Inner(wanted) : null;
        KeySieve[] sieves = [.. from sieve in wish.Sieves let inner = Within(sieve.Field) where inner is not null select sieve with { Field = inner }];
        var items = ItemsFor(select, slots);

        // Sums of fractions keep their order, so that the same groups give the same digits wherever a statement names them.
        var ignoresOrder = select.IgnoresOrder || (wish.AnyOrder && select is { Order: [], IsGrouped: false });
        if (conditions.Count + indexed.Count + sieves.Length == 0 && top is null && ranked is null
            && ignoresOrder == select.IgnoresOrder && items.SequenceEqual(select.Items)) return null;
        return select with
        {
            Items = items,
            Where = Conditions.All([.. conditions, .. Conditions.Split(select.Where), .. indexed]),
            Sieves = sieves,
            Ranked = ranked,
            IgnoresOrder = ignoresOrder && top is null,
            Order = top?.Order ?? select.Order,
            Limit = top?.Count,
            SkipsAttributes = true,
        };

        Expression? ValueOf(Field outer) => Array.IndexOf(slots, outer.Slot) is >= 0 and var column ? select.Items[column].Value : null;
        Field? Within(Field outer) => ValueOf(outer) is Field inner && Divides(select, inner) ? inner : null;
    }

    private static List<SelectItem> ItemsFor(BoundSelect select, int[] slots) =>
    [
        .. select.Items.Select((item, column) => slots[column] < 0 && !select.Distinct && item.Value is not Literal && Formulas.IsOfOneRow(item.Value)
            ? item with { Value = new Literal(item.Value.At, null) } : item),
    ];

    /// <summary>Whether rows that differ in a column have no effect on each other.</summary>
    private static bool Divides(BoundSelect select, Field column) => Forms.ReaderOf(column.Time) is null
        && (!select.IsGrouped || select.Keys.Exists(column.IsSameAs))
        && select.Windows.All(each => each.Call.Arguments.Skip(each.Window.Function.Arguments.Length).Take(each.Window.Partitions).Any(column.IsSameAs));
}
