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
    private const int Growth = 16;

    private readonly TableRows _right = new(plan, row, run);

    /// <summary>Has the right side, if that was read before the first left row.</summary>
    private HashJoin? _filled;

    public TablePlan Plan => plan;

    public TableRows Right => _right;

    public int[] LeftSlots => leftSlots;

    public int[] RightSlots { get; } = plan.Carried ?? [.. plan.Table.Slots.Values];

    public bool KeepsLeft => plan.Kind.HasFlag(JoinKind.Left);

    public bool KeepsRight => plan.Kind.HasFlag(JoinKind.Right);

    /// <inheritdoc cref="HashJoin.Fill"/>
    public IEnumerable<Task?> Fill(JoinKeys keys) => (_filled = new HashJoin(this, row, run)).Fill(RightRows(), keys);

    /// <inheritdoc cref="HashJoin.OfBlocks"/>
    public BlockJoin? OfBlocks() => _filled?.OfBlocks();

    public IEnumerable<Task?> To(IEnumerable<Task?> left) => _filled?.To(left) ?? (plan.Method == JoinMethod.LeftFirst ? Gathered(left) : Searched(left));

    public void Close()
    {
        _filled?.Clear();
        _right.Close();
    }

    private IEnumerable<Task?> Searched(IEnumerable<Task?> left)
    {
        using var rows = left.GetEnumerator();
        // Partners are searched for each row, until that has cost as much as reading the table once.
        // Without keys to hash, that reading would have to be compared with every row.
        var limit = plan.LeftKey.Length == 0 ? double.PositiveInfinity : plan.ReadingCost;
        for (var credit = plan is { Lookup: null, IndexLookup: null } ? -1 : limit; rows.MoveNext();)
        {
            if (rows.Current is { } pending) yield return pending;
            else if (credit < _right.Read * JoinCosts.Fetch)
            {
                var rest = RowFlow.FromCurrent(rows);
                foreach (var wait in plan.FirstGathered is null ? Matched(rest) : Gathered(rest)) yield return wait;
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
        if (plan.IndexLookup is not null) return _right.Search(Indexes.IndexLookup.QueryFor(plan, row));
        var (field, value) = plan.Lookup!.Value;
        if (value.Cells.Of(row).Box() is not { } sought) return [];
        var condition = SearchConditions.Compare(plan.Table.Definition, field, Comparator.Equals, sought);
        return _right.Search(new SearchQuery(condition) { IsLookup = TableReads.IsLocal(plan) });
    }

    private IEnumerable<Task?> RightRows()
    {
        run.Notes?.Of(plan).IsHashed = true;
        return plan.SortsBy is not { } key ? _right.Rows()
            : new CellSorter([key, .. RightSlots.Where(slot => slot != key)], [default], null, run).Of(_right.Rows(), row);
    }

    private IEnumerable<Task?> Matched(IEnumerable<Task?> left) => plan.LeftKey.Length > 0 ? Hashed(left) : EachWithEach(left, RightRows());

    private IEnumerable<Task?> Hashed(IEnumerable<Task?> left)
    {
        var hashed = new HashJoin(this, row, run);
        try
        {
            foreach (var pause in hashed.Fill(RightRows(), keys: null)) yield return pause;
            foreach (var wait in hashed.To(left)) yield return wait;
        }
        finally
        {
            hashed.Clear();
        }
    }

    /// <summary>Lets left rows wait, and reads only the right rows that have their keys. Where few rows may be enough, it goes in rounds.</summary>
    private IEnumerable<Task?> Gathered(IEnumerable<Task?> left)
    {
        using var rows = left.GetEnumerator();

        // The numbers of computed rows give the order of the answer, and would differ from round to round.
        var isReadOnce = plan is { Table.Rows: not null, TakesFirst: false };
        var credit = plan.SeeksKeys ? plan.ReadingCost : 0;
        for (var (wanted, hasMore) = (plan.FirstGathered!.Value, true); hasMore; wanted *= Growth)
        {
            var (batch, each) = credit > 0 ? Batch() : (wanted, 0);
            var most = Math.Min(wanted, batch);
            var waiting = new RowFile(leftSlots, run, run.Host.StepBytes);
            var keys = JoinKeys.Of(plan.LeftKey, plan.RightKey, run);
            try
            {
                while ((isReadOnce || !Threshold.GatheredRows.IsReached(waiting.Count, most)) && (hasMore = rows.MoveNext()))
                {
                    if (rows.Current is { } pending) yield return pending;
                    else Gather(waiting, keys);
                }

                // The steps before this one go on with the row as they have left it.
                Cell[] last = [.. row];
                _right.KeysOfLeft = keys.Close();
                credit -= waiting.Count * each;
                foreach (var wait in waiting.Count == 0 ? [] : Hashed(RowFlow.Paced(waiting.Read(row), run))) yield return wait;
                last.CopyTo(row, 0);
            }
            finally
            {
                _right.KeysOfLeft = [];
                keys.Clear();
                waiting.Clear();
            }
        }
    }

    /// <summary>
    /// How many keys a round may seek, and what each costs. Without blocks a search must take them all, or every round would pass the whole table.
    /// </summary>
    private (double Keys, double Cost) Batch()
    {
        var ((source, definition), together) = (plan.Table, JoinCosts.Key(plan.Table) * JoinCosts.Scattered);
        if (_right.Read == 0 && run.Host.SharesOf(source.Database, source.Table, plan.Query) is not null) return (KeyFilter.MostListed, together);
        var areKeys = Array.Exists(plan.RightKey, part => part.Source is Field field && field.Name == definition.PrimaryKey);
        return (SearchConditions.MostValues(areKeys), areKeys ? together : JoinCosts.Search(plan.Table));
    }

    private void Gather(RowFile waiting, JoinKeys keys)
    {
        waiting.Add(row);
        keys.Add(row);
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
