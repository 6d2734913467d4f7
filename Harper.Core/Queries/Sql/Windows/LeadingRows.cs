using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Windows;

/// <summary>
/// Drops a row before its window if enough rows that came earlier stand before it in its partition. So the <see cref="RankedRows"/> all pass, in their order,
/// and the others that pass get numbers beyond the bound.
/// </summary>
internal sealed class LeadingRows(RankedRows ranked, RowFormula[] partition, RowFormula[] order, SqlRun run)
{
    private const int MostKept = 256, ListBytes = 128;

    /// <summary>After so many rows it goes on only while it has dropped one of so few.</summary>
    private const int RowsOfTrial = 1024, RowsForEachDropped = 8;

    /// <summary>Null: a value cannot be computed a second time, or the rows are too many to remember.</summary>
    public static LeadingRows? Of(RankedRows ranked, Formulas formulas) =>
        ranked.Order.Select(term => term.Value).ToArray() is var terms && ranked.Keep <= MostKept && ranked.Partition.Concat(terms).All(Formulas.IsOfOneRow)
            ? new LeadingRows(ranked, RowFormula.Of(ranked.Partition, formulas), RowFormula.Of(terms, formulas), formulas.Run) : null;

    public IEnumerable<Task?> Among(IEnumerable<Task?> rows, Cell[] row)
    {
        var leaders = new Dictionary<Cell[], List<Cell[]>>(new Sharing.PartialGroups.KeyEquality());
        var (key, terms, seen, dropped, held) = (new Cell[partition.Length], new Cell[order.Length], 0L, 0L, 0L);
        try
        {
            foreach (var wait in rows)
            {
                var pays = (seen < RowsOfTrial || seen <= dropped * RowsForEachDropped) && held <= run.Host.StepBytes / 16;
                if (wait is not null || !pays || Leads()) yield return wait;
                else dropped++;
            }
        }
        finally
        {
            Hold(-held);
        }

        bool Leads()
        {
            seen++;
            for (var part = 0; part < key.Length; part++) key[part] = partition[part].Cells.Of(row);
            for (var term = 0; term < terms.Length; term++) terms[term] = order[term].Cells.Of(row);
            if (!leaders.TryGetValue(key, out var first)) leaders[Kept(key)] = first = [];
            var place = first.Count;
            while (place > 0 && IsBefore(terms, first[place - 1])) place--;
            if (place == ranked.Keep) return false;
            first.Insert(place, Kept(terms));
            if (first.Count <= ranked.Keep) return true;
            Hold(-SizeOf(first[^1]));
            first.RemoveAt(ranked.Keep);
            return true;
        }

        Cell[] Kept(Cell[] cells)
        {
            Hold(SizeOf(cells));
            return Array.ConvertAll(cells, static cell => cell.Copy());
        }

        void Hold(long bytes)
        {
            held += bytes;
            run.Hold(bytes);
        }
    }

    private static long SizeOf(Cell[] cells) => ListBytes + cells.Sum(static cell => cell.Size());

    private bool IsBefore(Cell[] one, Cell[] other)
    {
        for (var term = 0; term < one.Length; term++)
            if (CellOrder.Compare(one[term], other[term], ranked.Order[term].Direction) is var sign and not 0) return sign < 0;
        return false;
    }
}
