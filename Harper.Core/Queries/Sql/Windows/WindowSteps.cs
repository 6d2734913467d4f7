using Harper.Core.Sql.Keeping;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Windows;

/// <summary>One window function: the slots of its arguments, and the slot for its result.</summary>
/// <param name="Order">The slot of the last value of ORDER BY.</param>
internal sealed record WindowPlan(WindowCall Call, int[] Arguments, int Order, int Slot);

/// <summary>
/// Computes the window functions of a SELECT. Those with the same partitions and order share a sort, after which one partition at a time is kept.
/// </summary>
/// <param name="inputs">The step before, which computes their arguments.</param>
internal sealed class WindowSteps(ColumnBinder binder, ComputedSlots inputs)
{
    private const int MaxFunctions = 100;

    private readonly SqlRun _run = binder.Scope.Run;
    private readonly List<Sorting> _sortings = [];
    private readonly Dictionary<object, int> _slots = new(ReferenceEqualityComparer.Instance);

    public IEnumerable<object?[]> Steps => _sortings.Select(object?[] (sorting) => ["window", null, sorting.Keys.Length == 0 ? "all rows" : "by sorting"]);

    /// <summary>The slot that has the result of a window function; null: the expression is none.</summary>
    public Expression? Lift(Expression part)
    {
        if (part is not Call { Detail: WindowCall window } call) return null;
        if (_slots.TryGetValue(window, out var known)) return new SlotValue(known).For(call);
        if (_slots.Count == MaxFunctions) throw _run.Text.Invalid(call.At, $"a SELECT has at most {MaxFunctions} window functions");
        var (slots, own) = (Array.ConvertAll(call.Arguments, inputs.SlotOf), window.Function.Arguments.Length);
        Direction[] directions = [.. new Direction[window.Partitions], .. window.Order];
        var sorting = _sortings.Find(one =>
            one.Partitions == window.Partitions && one.Keys.SequenceEqual(slots.AsSpan(own)) && one.Directions.SequenceEqual(directions));
        if (sorting is null) _sortings.Add(sorting = new Sorting(slots[own..], window.Partitions, directions, []));
        sorting.Functions.Add(new WindowPlan(window, slots[..own], slots.LastOrDefault(), _slots[window] = binder.NewSlot()));
        return new SlotValue(_slots[window]).For(call);
    }

    public IAsyncEnumerable<object?[]> Apply(IAsyncEnumerable<object?[]> rows) => _sortings.Aggregate(rows, ComputeAsync);

    private static bool AreSame(object?[] one, object?[] other, ReadOnlySpan<int> slots)
    {
        foreach (var slot in slots)
            if (SqlOrder.Compare(one[slot], other[slot]) != 0) return false;
        return true;
    }

    private async IAsyncEnumerable<object?[]> ComputeAsync(IAsyncEnumerable<object?[]> rows, Sorting sorting)
    {
        var room = new RowRoom(_run);
        var partition = new Partition(room);
        try
        {
            object?[]? before = null;
            await foreach (var row in SortedAsync(rows, sorting, room).ConfigureAwait(false))
            {
                if (before is not null && (row is null || !AreSame(before, row, sorting.Keys.AsSpan(0, sorting.Partitions))))
                {
                    foreach (var computed in partition.With(sorting.Functions))
                    {
                        await _run.NextRowAsync().ConfigureAwait(false);
                        yield return computed;
                    }
                    before = null;
                }
                if (row is not null) partition.Add(row, isPeer: before is not null && AreSame(before, row, sorting.Keys.AsSpan(sorting.Partitions)));
                before = row;
            }
        }
        finally
        {
            room.Hold(-room.Bytes);
        }
    }

    /// <summary>Null follows the last row.</summary>
    private async IAsyncEnumerable<object?[]?> SortedAsync(IAsyncEnumerable<object?[]> rows, Sorting sorting, RowRoom room)
    {
        var sorter = new WindowSorter(sorting.Keys, sorting.Directions, room);
        await foreach (var row in rows.ConfigureAwait(false))
        {
            if (sorting.Keys.Length == 0) yield return row;
            else sorter.Add(row);
        }
        foreach (var row in sorter.InOrder())
        {
            await _run.NextRowAsync().ConfigureAwait(false);
            yield return row;
        }
        yield return null;
    }

    /// <param name="Keys">The slots of PARTITION BY, then those of ORDER BY.</param>
    private sealed record Sorting(int[] Keys, int Partitions, Direction[] Directions, List<WindowPlan> Functions);
}
