using System.Collections;
using Harper.Core.Search;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Running;

/// <summary>Joins one table, the right side, to the rows of the tables before it.</summary>
internal sealed class JoinedRows(TablePlan plan, int width, SqlRun run)
{
    private readonly TableRows _right = new(plan, width, run);
    private readonly int[] _slots = [.. plan.Table.Slots.Values];
    private readonly JoinKind _kind = plan.Table.Source.Join;

    /// <summary>What one search costs, counted in records of a scan. In a spread table it asks other nodes.</summary>
    private int CostOfSearch => plan.Table.Definition.Residency is null ? 2 : 200;

    public IAsyncEnumerable<object?[]> To(IAsyncEnumerable<object?[]> left) => plan.Lookup is var (field, value) ? LookUpAsync(left, field, value) : HashAsync(left);

    /// <summary>Searches the partners of each row, until that has cost as much as reading the whole table. The remaining rows are matched by hash.</summary>
    private async IAsyncEnumerable<object?[]> LookUpAsync(IAsyncEnumerable<object?[]> left, Field field, Formula value)
    {
        var rows = left.GetAsyncEnumerator();
        await using var closing = rows.ConfigureAwait(false);
        var credit = plan.KeepsOrder ? long.MaxValue : run.Host.Scope.View(plan.Table.Source.Database).Count(plan.Table.Definition, exact: false);
        for (; await rows.MoveNextAsync().ConfigureAwait(false); credit -= CostOfSearch)
        {
            if (credit < _right.Read)
            {
                await foreach (var joined in HashAsync(FromCurrentAsync(rows)).ConfigureAwait(false)) yield return joined;
                yield break;
            }
            var (row, isMatched) = (rows.Current, false);
            if (value(row) is { } sought)
            {
                var query = new SearchQuery(SearchConditions.Compare(plan.Table.Definition, field, Comparator.Equals, sought));
                await foreach (var partner in _right.ReadAsync(query).ConfigureAwait(false))
                {
                    if (Pair(row, partner) is not { } pair) continue;
                    isMatched = true;
                    yield return pair;
                }
            }
            if (!isMatched && _kind.HasFlag(JoinKind.Left)) yield return row;
        }
    }

    private static async IAsyncEnumerable<object?[]> FromCurrentAsync(IAsyncEnumerator<object?[]> rows)
    {
        do yield return rows.Current;
        while (await rows.MoveNextAsync().ConfigureAwait(false));
    }

    /// <summary>Holds as much of the right side as fits. If that is not all, the left rows wait in the scratch file and pass by each further part.</summary>
    private async IAsyncEnumerable<object?[]> HashAsync(IAsyncEnumerable<object?[]> left)
    {
        var right = _right.ReadAsync(plan.Query).GetAsyncEnumerator();
        await using var closing = right.ConfigureAwait(false);
        var matched = new BitArray(0);
        RowFile? waiting = null;
        for (var isLast = false; !isLast;)
        {
            var part = await ReadPartAsync(right).ConfigureAwait(false);
            isLast = part.Bytes <= run.Host.StepBytes;
            var filling = isLast || waiting is not null ? null : new RowFile(run);
            var number = 0L;
            await foreach (var row in (waiting?.Read().ToAsyncEnumerable() ?? left).ConfigureAwait(false))
            {
                await run.NextRowAsync().ConfigureAwait(false);
                filling?.Add(row);
                var isMatched = number < matched.Length && matched[(int)number];
                foreach (var partner in part.ByKey.GetValueOrDefault(Formulas.Evaluate(plan.LeftKey, row)) ?? [])
                {
                    await run.NextRowAsync().ConfigureAwait(false);
                    if (Pair(row, partner.Row) is not { } pair) continue;
                    isMatched = partner.IsMatched = true;
                    yield return pair;
                }
                if (isMatched && !isLast) Mark(matched, checked((int)number));
                if (!isMatched && isLast && _kind.HasFlag(JoinKind.Left)) yield return row;
                number++;
            }
            waiting ??= filling;
            foreach (var alone in part.Rows.Where(partner => !partner.IsMatched && _kind.HasFlag(JoinKind.Right)))
            {
                await run.NextRowAsync().ConfigureAwait(false);
                yield return alone.Row;
            }
            part.Rows.Clear();
            part.ByKey.Clear();
            run.Hold(-part.Bytes);
        }
    }

    private async ValueTask<(List<Partner> Rows, Dictionary<object, List<Partner>> ByKey, long Bytes)> ReadPartAsync(IAsyncEnumerator<object?[]> right)
    {
        var (rows, byKey, bytes) = (new List<Partner>(), new Dictionary<object, List<Partner>>(SqlOrder.Equality), 0L);
        while (bytes <= run.Host.StepBytes && await right.MoveNextAsync().ConfigureAwait(false))
        {
            var key = Formulas.Evaluate(plan.RightKey, right.Current);
            var size = SqlValue.Size(right.Current) + SqlValue.Size(key) + 128;
            run.Hold(size);
            bytes += size;
            rows.Add(new Partner(right.Current));
            // Null equals nothing.
            if (Array.IndexOf(key, null) >= 0) continue;
            if (byKey.TryGetValue(key, out var same)) same.Add(rows[^1]);
            else byKey[key] = [rows[^1]];
        }
        return (rows, byKey, bytes);
    }

    private static void Mark(BitArray bits, int number)
    {
        if (number >= bits.Length) bits.Length = (int)Math.Min(int.MaxValue, 2L * number + 1);
        bits[number] = true;
    }

    /// <summary>Null: the condition of the join does not hold.</summary>
    private object?[]? Pair(object?[] left, object?[] right)
    {
        object?[] pair = [.. left];
        foreach (var slot in _slots) pair[slot] = right[slot];
        return Formulas.Holds(plan.On, pair) ? pair : null;
    }

    private sealed class Partner(object?[] row)
    {
        public object?[] Row => row;

        public bool IsMatched { get; set; }
    }
}
