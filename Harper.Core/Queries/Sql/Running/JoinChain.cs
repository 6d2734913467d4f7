using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Running;

/// <summary>
/// Runs the joins of a plan (ADR 23). Small sides are read first, and their keys filter the tables that are read after them. Then the first table passes by:
/// in blocks as far as the joins take those, and from there on row by row.
/// </summary>
internal sealed class JoinChain
{
    private readonly TablePlan[] _tables;
    private readonly TableRows _first;
    private readonly List<JoinedRows> _joins = [];
    private readonly Cell[] _row;
    private readonly SqlRun _run;
    private readonly int[] _slots;
    private readonly List<JoinKeys> _keys = [];

    public JoinChain(SelectPlan plan, Cell[] row, SqlRun run)
    {
        (_tables, _row, _run) = (plan.Tables, row, run);
        _first = new TableRows(_tables[0], row, run)
        {
            Page = Sharing.StatementPart.OfPage(plan),
            Wanted = plan is { Groups: null, Sort: [] } ? plan.Offset + plan.Limit : null,
        };
        _slots = _first.Carried;
        for (var place = 1; place < _tables.Length; place++)
        {
            _joins.Add(new JoinedRows(_tables[place], _slots, row, run));
            _slots = [.. _slots, .. _joins[^1].RightSlots];
        }
    }

    /// <param name="take">Is offered the blocks if they get through all joins. It gives null if it needs single rows.</param>
    public IEnumerable<Task?> Rows(Func<BlockFlow, IEnumerable<Task?>?>? take)
    {
        try
        {
            foreach (var table in _tables) Array.ForEach(table.Sieves, Pass);
            foreach (var pause in _joins.Count == 0 ? [] : Filling()) yield return pause;
            foreach (var wait in _first.Rows(blocks => OfBlocks(blocks, take), rows => From(0, Noted(rows, _tables[0])))) yield return wait;
        }
        finally
        {
            _first.Close();
            _joins.ForEach(join => join.Close());
            _keys.ForEach(keys => keys.Clear());
        }
    }

    /// <summary>A table waits for those that are joined to it, since they may filter it. Otherwise the cheapest comes first.</summary>
    private IEnumerable<Task?> Filling()
    {
        for (var open = _joins.FindAll(join => join.Plan.Method == JoinMethod.RightFirst); open.Count > 0;)
        {
            var next = open.Where(join => !open.Exists(other => Filters(other.Plan, join.Plan))).MinBy(join => join.Plan.ReadingCost)!;
            var keys = JoinKeys.Of(next.Plan.RightKey, next.KeepsLeft ? [] : next.Plan.LeftKey, _run);
            _keys.Add(keys);
            open.Remove(next);
            foreach (var pause in next.Fill(keys)) yield return pause;
            Array.ForEach(keys.Close(), Pass);
        }

        static bool Filters(TablePlan one, TablePlan other) =>
            one.Kind == JoinKind.Inner && Array.Exists(one.LeftKey, part => part.Source is Field field && field.Table == other.Number);
    }

    /// <summary>Gives keys to the table of their column, and to those of all columns that must equal it. A right join lets none pass.</summary>
    private void Pass(KeySieve sieve)
    {
        if (_joins.Exists(join => join.KeepsRight)) return;
        HashSet<int> reached = [];
        for (var open = new Stack<Field>([sieve.Field]); open.TryPop(out var field);)
        {
            if (!reached.Add(field.Slot)) continue;
            (_joins.Find(join => join.Plan.Number == field.Table)?.Right ?? _first).Sieves.Add(sieve with { Field = field });
            foreach (var table in _tables)
            {
                for (var part = 0; part < table.LeftKey.Length; part++)
                {
                    if (table.LeftKey[part].Source is not Field left || table.RightKey[part].Source is not Field right) continue;
                    if (left.Slot == field.Slot) open.Push(right);
                    else if (right.Slot == field.Slot && table.Kind == JoinKind.Inner) open.Push(left);
                }
            }
        }
    }

    private IEnumerable<Task?> OfBlocks(BlockFlow blocks, Func<BlockFlow, IEnumerable<Task?>?>? take)
    {
        blocks.Count(_run.Notes?.Of(_tables[0]));
        foreach (var (place, join) in _joins.Index())
        {
            if (join.OfBlocks() is not { } step) return From(place, blocks.Rows(_row, join.LeftSlots));
            blocks.Add(step.Of);
            blocks.Where(join.Plan.After, []);
            blocks.Count(_run.Notes?.Of(join.Plan));
        }

        return take?.Invoke(blocks) ?? blocks.Rows(_row, _slots);
    }

    private IEnumerable<Task?> From(int place, IEnumerable<Task?> rows)
    {
        for (; place < _joins.Count; place++) rows = Noted(_joins[place].To(rows).Where(_joins[place].Plan.After, _row), _joins[place].Plan);
        return rows;
    }

    private IEnumerable<Task?> Noted(IEnumerable<Task?> rows, TablePlan table) => _run.Notes?.Counted(rows, table, "") ?? rows;
}
