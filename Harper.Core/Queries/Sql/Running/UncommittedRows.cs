using Harper.Core.Search;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Values;

namespace Harper.Core.Sql.Running;

/// <summary>
/// The buffered writes of a transaction to a table that it reads. They are merged into each scan, so that the table is planned
/// with its indexes as if it had none.
/// </summary>
/// <param name="rows">By the value of the primary key; null for a deleted row.</param>
internal sealed class UncommittedRows(IReadOnlyDictionary<object, EncodedRecord?> rows)
{
    /// <summary>Each scan tests and sorts them in memory.</summary>
    public const int MaxRows = 20_000;

    /// <summary>About so many are tested in the time that fetching one stored row takes.</summary>
    private const int TestsPerFetch = 16;

    /// <summary>What a scan costs for them, in fetched rows.</summary>
    public int CostOf(SearchCondition? condition) => KeyIn(condition) is null ? rows.Count / TestsPerFetch : 0;

    /// <summary>The stored rows that the transaction has not written, and its own rows, in the order of the query.</summary>
    /// <param name="load">Puts a record into the row, and says whether it passes the filter.</param>
    public IEnumerable<Task?> MergeInto(IEnumerable<Task?> stored, TablePlan table, SearchQuery query, Cell[] row, Func<EncodedRecord, bool> load)
    {
        var order = query.OrderBy;
        var terms = RowFormula.CellsOf(RowFormula.Of(order.Select(term => term.Value), new Formulas(table.Run)));
        var (slots, key) = (table.Table.Slots.Values.Where(slot => slot < row.Length).ToArray(), table.SlotOf(table.Table.Definition.PrimaryKey));
        List<(Cell[] Terms, Cell[] Values)> found = [];
        foreach (var written in KeyIn(query.Condition) is { } only ? [rows.GetValueOrDefault(only)] : rows.Values)
        {
            if (table.Run.NextRow() is { } pause) yield return pause;
            if (written is { } record && query.Condition?.Matches(record) != false && load(record)) found.Add((Terms(), Save()));
        }

        var own = new Queue<(Cell[] Terms, Cell[] Values)>(found.OrderBy(one => one.Terms, Comparer<Cell[]>.Create(Compare)));
        foreach (var wait in stored)
        {
            if (wait is null && rows.ContainsKey(row[key].Box()!)) continue;
            if (wait is null && terms.Length > 0 && own.Count > 0)
            {
                var (place, current) = (Terms(), Save());
                while (own.TryPeek(out var next) && Compare(next.Terms, place) < 0) yield return Restore(own.Dequeue().Values);
                _ = Restore(current);
            }

            yield return wait;
        }

        foreach (var rest in own) yield return Restore(rest.Values);

        Cell[] Terms() => Array.ConvertAll(terms, term => term.Of(row).Copy());

        Cell[] Save() => Array.ConvertAll(slots, slot => row[slot]);

        Task? Restore(Cell[] values)
        {
            for (var at = 0; at < slots.Length; at++) row[slots[at]] = values[at];
            return null;
        }

        int Compare(Cell[] one, Cell[] other)
        {
            for (var at = 0; at < one.Length; at++)
                if (CellOrder.Compare(one[at], other[at], order[at].Direction) is var difference and not 0) return difference;
            return 0;
        }
    }

    private static object? KeyIn(SearchCondition? condition) => condition switch
    {
        SearchCondition.And all => all.Parts.Select(KeyIn).FirstOrDefault(key => key is not null),
        SearchCondition.Comparison { IsKey: true, Comparator: Comparator.Equals } equal => SqlCodec.Decode(equal.Operand.Value),
        _ => null,
    };
}
