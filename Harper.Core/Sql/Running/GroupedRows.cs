using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Running;

/// <summary>
/// Makes one row of each group: its first row with the results of the aggregates. Groups are kept in memory while there is room. The rows of later groups are
/// sorted by their key instead, so that these groups come one after the other.
/// </summary>
internal sealed class GroupedRows(GroupPlan plan, int width, SqlRun run)
{
    private long _bytes;

    public async IAsyncEnumerable<object?[]> OfAsync(IAsyncEnumerable<object?[]> rows)
    {
        var groups = new OrderedDictionary<object, Group>(SqlOrder.Equality);
        var later = new RowSorter(new Syntax.Direction[plan.Key.Length], keep: null, run);
        var isFull = false;
        // Without GROUP BY there is one group, even of no rows.
        if (plan.Key.Length == 0) groups[Array.Empty<object?>()] = Begin([], new object?[width]);
        await foreach (var row in rows.ConfigureAwait(false))
        {
            var key = Formulas.Evaluate(plan.Key, row);
            if (groups.TryGetValue(key, out var group)) Add(group, row);
            else if (isFull |= _bytes > run.Host.StepBytes) later.Add([.. row, .. key]);
            else Add(groups[key] = Begin(key, row), row);
        }
        foreach (var group in groups.Values)
        {
            await run.NextRowAsync().ConfigureAwait(false);
            yield return End(group);
        }
        groups.Clear();
        Group? open = null;
        foreach (var row in later.InOrder())
        {
            await run.NextRowAsync().ConfigureAwait(false);
            var key = row[width..];
            if (open is null || SqlOrder.Compare(open.Key, key) != 0)
            {
                if (open is not null) yield return End(open);
                Hold(-_bytes);
                open = Begin(key, row[..width]);
            }
            Add(open, row);
        }
        if (open is not null) yield return End(open);
        Hold(-_bytes);
    }

    private Group Begin(object?[] key, object?[] row)
    {
        Hold(SqlValue.Size(key) + SqlValue.Size(row) + 96 * (plan.Aggregates.Length + 1));
        return new Group(key, row, Array.ConvertAll(plan.Aggregates, aggregate => aggregate.Begin()));
    }

    private void Add(Group group, object?[] row)
    {
        for (var index = 0; index < group.Aggregates.Length; index++) Hold(group.Aggregates[index].Add(plan.Aggregates[index].Value(row)));
    }

    private object?[] End(Group group)
    {
        object?[] row = [.. group.First];
        for (var index = 0; index < group.Aggregates.Length; index++) row[plan.Aggregates[index].Slot] = group.Aggregates[index].Result();
        return row;
    }

    private void Hold(long bytes)
    {
        _bytes += bytes;
        run.Hold(bytes);
    }

    private sealed record Group(object?[] Key, object?[] First, Aggregate[] Aggregates);
}
