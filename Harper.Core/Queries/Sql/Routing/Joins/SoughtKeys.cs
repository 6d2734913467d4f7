using Harper.Core.Records;
using Harper.Core.Search;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Sharing;

/// <summary>
/// The values of a routed table's key or indexed attribute that a reader wants, which go to each holder in one question (ADR 38). The reader drops all other
/// rows anyway, so a holder may ignore them.
/// </summary>
/// <param name="Values">In ordered-binary form.</param>
internal sealed record SoughtKeys(string Attribute, byte[][] Values)
{
    private const int MostBytes = 256 << 10;

    /// <summary>So many records cost the holders as much as one that a search sends, and as the further rounds of that search.</summary>
    private const int RecordsOfSent = 2, FewRecords = 200;

    private const int FewKeys = 8;

    /// <summary>Chooses among the keys of partners and the constants of equalities. Null: no index takes any, or the search finds far less.</summary>
    /// <param name="found">The records that the table's own search finds.</param>
    public static SoughtChoice? Cheapest(TablePlan table, KeySieve[] sieves, double found)
    {
        var ofPartners = sieves.Where(sieve => sieve.Keys.Count <= Cells.KeyFilter.MostListed)
            .Select(sieve => (sieve.Field, sieve.Keys.Count, Values: (Func<IEnumerable<object?>?>)sieve.Keys.Values));
        var ofConstants = from equality in Conditions.Split(table.Filter?.Source).Select(JoinConditions.OfField).OfType<(Field Field, Call Call)>()
                          where equality.Call.Name is "=" or "IN"
                          select (equality.Field, Count: equality.Call.Arguments.Length - 1, Values: Constants(equality.Field, equality.Call));
        var indexed = ofPartners.Concat(ofConstants).Where(each => TableSizes.IsIndexed(table.Table, each.Field)).ToList();
        if (indexed.Count == 0) return null;
        var sizes = table.Run.Sizes;
        var (field, count, values) = indexed.MinBy(each => sizes.SearchCost(table.Table, each.Field, each.Count));
        var (cost, isSearched) = (sizes.SearchCost(table.Table, field, count), table.Query.Condition?.Attributes.Contains(field.Name) == true);
        if (count * sizes.RecordsOfValue(table.Table, field) > FewRecords + (RecordsOfSent * found)) return null;

        // The index knows better than a sample whether the constants are common.
        return new(count, isSearched ? Math.Max(cost, found * JoinCosts.Fetch) : cost, () => values() is { } all ? Of(table.Table, field, all) : null)
        {
            GoesByKey = field.Name == table.Table.Definition.PrimaryKey && table.Query.AnyOrder && !Threshold.KeysOfHolder.IsExceeded(count, FewKeys),
        };

        Func<IEnumerable<object?>?> Constants(Field own, Call call) =>
            () => call.Arguments.Skip(1).Select(value => new Formulas(table.Run).Constant(value, own));
    }

    /// <exception cref="InvalidDataException">The bytes are no such keys.</exception>
    public static SoughtKeys Read(ref StoredReader from)
    {
        var (attribute, values) = (from.Text(), new byte[from.Count()][]);
        for (var i = 0; i < values.Length; i++) values[i] = from.Counted().ToArray();
        return new SoughtKeys(attribute, values);
    }

    public void Write(StoredWriter to)
    {
        to.Text(Attribute);
        to.Number(Values.Length);
        foreach (var value in Values) to.Counted(value);
    }

    /// <summary>Null: an index does not find some value, or they are too long.</summary>
    private static SoughtKeys? Of(BoundTable table, Field field, IEnumerable<object?> values)
    {
        var (keys, bytes) = (new List<byte[]>(), 0);
        foreach (var value in values.OfType<object>())
        {
            var key = (SearchConditions.Compare(table.Definition, field, Comparator.Equals, value) as SearchCondition.Comparison)?.Operand.IndexKey;
            if (key is null || (bytes += key.Length + 1) > MostBytes) return null;
            keys.Add(key);
        }

        return new SoughtKeys(field.Name, [.. keys]);
    }
}

/// <summary>So many keys that could be sought, and what that would cost.</summary>
/// <param name="Keys">Gives null if an index does not find them all.</param>
internal sealed record SoughtChoice(int Count, double Cost, Func<SoughtKeys?> Keys)
{
    /// <summary>They are a few primary keys. A search asks only the holders of these, and none for a record that lies here.</summary>
    public bool GoesByKey { get; init; }
}
