using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Running;

/// <summary>Sorts rows that come in the order of the first terms already, one group of ties at a time, so that the reader can stop early.</summary>
internal static class IncrementalSort
{
    /// <summary>Small groups are sorted together, because a sorter costs more than a few rows.</summary>
    private const int LeastBatch = 32;

    public static IEnumerable<Task?> Of(IEnumerable<Task?> rows, SelectPlan plan, Cell[] row, SqlRun run)
    {
        var slots = RowSorter.TermsFirst(plan.Values.Length, plan.Sort.Length);
        var wanted = plan.Offset + plan.Limit;
        var (sorter, count, tie) = (new CellSorter(slots, plan.Sort, wanted, run), 0L, default(Cell[]));
        foreach (var wait in rows)
        {
            if (wait is not null)
            {
                yield return wait;
                continue;
            }

            if (tie is not null && Differs(tie))
            {
                var next = Copy();
                foreach (var each in sorter.InOrder(row)) yield return each;
                next.CopyTo(row, 0);
                (sorter, count, tie) = (new CellSorter(slots, plan.Sort, wanted, run), 0, null);
            }

            sorter.Add(row);
            if (++count == Math.Min(wanted ?? LeastBatch, LeastBatch)) tie = Copy();
        }

        foreach (var each in sorter.InOrder(row)) yield return each;

        Cell[] Copy() => Array.ConvertAll(row, cell => cell.Copy());

        bool Differs(Cell[] other)
        {
            for (var term = 0; term < plan.PresortedTerms; term++)
                if (CellOrder.Compare(row[slots[term]], other[slots[term]]) != 0) return true;
            return false;
        }
    }
}
