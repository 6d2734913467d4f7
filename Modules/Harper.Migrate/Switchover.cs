using System.Diagnostics;

namespace Harper.Migrate;

/// <summary>What moving the application from one server to the other needs, in either direction.</summary>
internal sealed class Switchover(Session leaving, Session entering, List<Table> tables, List<string> sequences, Action<string> print)
{
    /// <summary>The shortest time without writes that counts as a stopped application.</summary>
    public static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(1);

    /// <summary>The calls of setval that reproduce the sequences.</summary>
    public async Task<List<string>> ReadSequencesAsync()
    {
        var calls = new List<string>();
        foreach (var names in sequences.Chunk(25))
        {
            var query = string.Join(" UNION ALL ", names.Select(name => $"SELECT {SqlText.Literal(name)}, last_value, is_called FROM {name}"));
            calls.AddRange((await leaving.QueryAsync(query)).Select(row => $"setval({SqlText.Literal(row[0])}, {row[1]}, {row[2] == "t"})"));
        }

        calls.Sort(StringComparer.Ordinal);
        return calls;
    }

    public async Task SetSequencesAsync(List<string> calls)
    {
        foreach (var some in calls.Chunk(25)) await entering.ExecuteAsync("SELECT " + string.Join(", ", some));
    }

    /// <summary>Whether an open or prepared transaction has written to one of the tables.</summary>
    public async Task<bool> HasWritersAsync()
    {
        const string Written = """
            SELECT format('%I.%I', nspname, relname) FROM pg_locks l JOIN pg_class c ON c.oid = l.relation JOIN pg_namespace n ON n.oid = relnamespace
            WHERE l.mode IN ('RowExclusiveLock', 'AccessExclusiveLock') AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())
            """;
        return (await leaving.ColumnAsync(Written)).Intersect(tables.Select(table => table.Name)).Any();
    }

    public async Task RefreshViewsAsync(IEnumerable<Step> steps)
    {
        foreach (var view in steps.Where(step => step.Kind == StepKind.Refresh).Select(step => step.Name))
        {
            if (!await leaving.IsTrueAsync("SELECT relispopulated FROM pg_class WHERE oid = to_regclass($1)", view)) continue;
            var refresh = $"BEGIN; SET LOCAL search_path = public; REFRESH MATERIALIZED VIEW {view}; COMMIT";
            await Failures.DuringAsync($"refreshing {view}", entering.ExecuteAsync(refresh));
        }
    }

    /// <returns>A description of each table that differs.</returns>
    public async Task<List<string>> CompareAsync()
    {
        print("Comparing the rows of all tables.");
        var (differences, rows, elapsed) = (new List<string>(), 0L, Stopwatch.StartNew());
        foreach (var table in tables)
        {
            var sums = await Task.WhenAll(Task.Run(() => ChecksumAsync(leaving, table)), Task.Run(() => ChecksumAsync(entering, table)));
            var (expected, actual) = (sums[0], sums[1]);
            rows += expected.Rows;
            if (expected.Rows != actual.Rows) differences.Add($"{table.Name} has {actual.Rows:n0} rows instead of {expected.Rows:n0}");
            else if (expected != actual) differences.Add($"{table.Name} has different values");
        }

        if (differences.Count == 0) print($"All {rows:n0} rows are equal. The comparison took {elapsed.Elapsed.TotalSeconds:0.0} s.");
        return differences;
    }

    private static async Task<(long Rows, UInt128 Sum)> ChecksumAsync(Session session, Table table)
    {
        using var checksum = new RowChecksum();
        await foreach (var block in session.CopyOutAsync(table, table.AllColumns)) checksum.Append(block.Span);
        return checksum.Value;
    }
}
