using System.Collections;
using Harper.Core.Search;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Running;

/// <summary>
/// Joins one table, the right side, to the rows of the tables before it. The left rows keep their order, and the partners of each come in the order of their
/// keys. Right rows without a partner come last.
/// </summary>
/// <param name="leftSlots">Those of the tables before it.</param>
internal sealed class JoinedRows(TablePlan plan, int[] leftSlots, Cell[] row, SqlRun run)
{
    private readonly TableRows _right = new(plan, row, run);

    public TablePlan Plan => plan;

    public int[] LeftSlots => leftSlots;

    public int[] RightSlots { get; } = [.. plan.Table.Slots.Values];

    public bool KeepsLeft => plan.Kind.HasFlag(JoinKind.Left);

    public bool KeepsRight => plan.Kind.HasFlag(JoinKind.Right);

    public IEnumerable<Task?> To(IEnumerable<Task?> left)
    {
        using var rows = left.GetEnumerator();
        // Partners are searched for each row, until that has cost as much as reading the table once.
        for (var credit = plan.Lookup is null ? -1 : plan.ReadingCost; rows.MoveNext();)
        {
            if (rows.Current is { } pending) yield return pending;
            else if (credit < _right.Read * JoinCosts.Fetch)
            {
                foreach (var wait in Matched(RowFlow.FromCurrent(rows))) yield return wait;
                yield break;
            }
            else
            {
                credit -= JoinCosts.Search(plan.Table);
                var isMatched = false;
                foreach (var wait in Partners())
                {
                    if (wait is null && !IsPair()) continue;
                    isMatched |= wait is null;
                    yield return wait;
                }
                if (!isMatched && KeepsLeft) yield return Without(RightSlots);
            }
        }
        foreach (var wait in KeepsRight ? Matched([]) : []) yield return wait;
    }

    public bool IsPair() => plan.On is not { } on || on.Cells.Test(row) == true;

    /// <summary>Makes the row one without a partner.</summary>
    public Task? Without(int[] slots)
    {
        foreach (var slot in slots) row[slot] = default;
        return null;
    }

    public static void Mark(BitArray bits, long number)
    {
        if (number >= bits.Length) bits.Length = (int)Math.Min(int.MaxValue, (2 * number) + 1);
        bits[checked((int)number)] = true;
    }

    public static bool IsMarked(BitArray bits, long number) => number < bits.Length && bits[(int)number];

    private IEnumerable<Task?> Partners()
    {
        var (field, value) = plan.Lookup!.Value;
        return value.Cells.Of(row).Box() is not { } sought ? []
            : _right.Search(new SearchQuery(SearchConditions.Compare(plan.Table.Definition, field, Comparator.Equals, sought)));
    }

    private IEnumerable<Task?> Matched(IEnumerable<Task?> left)
    {
        run.Notes?.Of(plan).IsHashed = true;
        var right = _right.Rows();
        if (plan.SortsBy is { } key) right = new CellSorter([key, .. RightSlots.Where(slot => slot != key)], [default], null, run).Of(right, row);
        return plan.LeftKey.Length > 0 ? new HashJoin(this, row, run).Of(left, right) : EachWithEach(left, right);
    }

    private IEnumerable<Task?> EachWithEach(IEnumerable<Task?> left, IEnumerable<Task?> right)
    {
        var (partners, matched) = (new RowFile(RightSlots, run, run.Host.StepBytes), new BitArray(0));
        try
        {
            foreach (var wait in right)
            {
                if (wait is null) partners.Add(row, partners.Count);
                else yield return wait;
            }
            foreach (var wait in left)
            {
                var isMatched = false;
                foreach (var number in wait is null ? partners.Read(row) : [])
                {
                    if (run.NextRow() is { } pause) yield return pause;
                    if (!IsPair()) continue;
                    isMatched = true;
                    if (KeepsRight) Mark(matched, number);
                    yield return null;
                }
                if (wait is not null || (!isMatched && KeepsLeft)) yield return wait ?? Without(RightSlots);
            }
            foreach (var number in KeepsRight ? partners.Read(row) : [])
            {
                if (run.NextRow() is { } pause) yield return pause;
                if (!IsMarked(matched, number)) yield return Without(LeftSlots);
            }
        }
        finally
        {
            partners.Clear();
        }
    }
}
