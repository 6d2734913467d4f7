using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Running;

/// <summary>
/// The steps of a plan share one row of cells, and pull from each other without awaiting anything. A step is a sequence of tasks: null says that the row holds
/// its next values, and a task must be awaited by the last step before it goes on. So every step hands on the tasks of those before it.
/// </summary>
internal static class RowFlow
{
    public static int[] Slots(int count) => [.. Enumerable.Range(0, count)];

    public static IEnumerable<Task?> Where(this IEnumerable<Task?> rows, RowFormula? condition, Cell[] row) =>
        condition is null ? rows : Passing(rows, condition.Cells, row);

    public static bool Passes(Cell[] row, CellFormula? filter, KeySieve[] sieves)
    {
        foreach (var sieve in sieves)
            if (!sieve.Keys.Passes(row[sieve.Field.Slot])) return false;
        return filter is null || filter.Test(row) == true;
    }

    /// <summary>The rows of an enumerator that stands on its first.</summary>
    public static IEnumerable<Task?> FromCurrent(IEnumerator<Task?> rows)
    {
        do yield return rows.Current;
        while (rows.MoveNext());
    }

    /// <summary>Lets the statement pause among rows that are there already.</summary>
    public static IEnumerable<Task?> Paced<T>(IEnumerable<T> rows, SqlRun run)
    {
        foreach (var _ in rows)
        {
            if (run.NextRow() is { } pause) yield return pause;
            yield return null;
        }
    }

    /// <summary>Gives each row as an array of its own.</summary>
    public static async IAsyncEnumerable<object?[]> BoxedAsync(IEnumerable<Task?> rows, Cell[] row, int width)
    {
        foreach (var wait in rows)
        {
            if (wait is not null) await wait.ConfigureAwait(false);
            else yield return Box(row, width);
        }
    }

    public static object?[] Box(Cell[] row, int width)
    {
        var boxed = new object?[width];
        for (var slot = 0; slot < width; slot++) boxed[slot] = row[slot].Box();
        return boxed;
    }

    /// <param name="slots">For each value of a boxed row its slot, or -1.</param>
    public static IEnumerable<Task?> Unboxed(IAsyncEnumerable<object?[]> boxed, Cell[] row, int[] slots)
    {
        var rows = boxed.GetAsyncEnumerator();
        try
        {
            while (true)
            {
                if (Pending(rows.MoveNextAsync(), out var hasRow) is { } moving)
                {
                    yield return moving;
                    hasRow = moving.Result;
                }
                if (!hasRow) yield break;
                for (var column = 0; column < slots.Length; column++)
                    if (slots[column] >= 0) row[slots[column]] = Cell.Unbox(rows.Current[column]);
                yield return null;
            }
        }
        finally
        {
            Close(rows);
        }
    }

    /// <summary>Null: the move has ended already, with this result.</summary>
    public static Task<bool>? Pending(ValueTask<bool> moving, out bool hasRow)
    {
        var isDone = moving.IsCompletedSuccessfully;
        hasRow = isDone && moving.Result;
        return isDone ? null : moving.AsTask();
    }

    /// <summary>The enumerators of a statement close only cursors and files, so this never waits.</summary>
    public static void Close(IAsyncDisposable rows) => rows.DisposeAsync().AsTask().GetAwaiter().GetResult();

    private static IEnumerable<Task?> Passing(IEnumerable<Task?> rows, CellFormula condition, Cell[] row)
    {
        foreach (var wait in rows)
            if (wait is not null || condition.Test(row) == true) yield return wait;
    }
}
