using Harper.Core.Sql.Keeping;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>The rows of WITH RECURSIVE. Each round reads the rows of the one before, until one gives none.</summary>
internal sealed class RecursiveRows(CommonTable table, SourceColumn[] first, SqlRun run)
{
    private const int MaxRounds = 100_000;

    private RowList? _last;

    /// <summary>The SELECT that is being bound reads <see cref="LastRound"/>.</summary>
    public bool IsRead { get; set; }

    /// <summary>Later rounds may give other kinds of values than the first.</summary>
    public RowSource LastRound => new Rows(Array.ConvertAll(first, Widened), 10, [], () => _last!.From(0).ToAsyncEnumerable());

    public RowSource Of(RowSource start, List<RowSource> again, bool keepsRepeats)
    {
        var columns = again.Prepend(start).Aggregate(first, (known, term) => [.. known.Zip(term.Columns, CombinedRows.Merged)]);
        return new Rows(
            columns, start.Estimate * 10, again.Prepend(start).SelectMany(rows => rows.Steps).Append(["recur", table.Name, "until a round gives no row"]),
            () => RoundsAsync(start, again, keepsRepeats, CombinedRows.KeyOf(columns)));
    }

    /// <summary>A time stays a time in later rounds, but may take another form.</summary>
    private static SourceColumn Widened(SourceColumn column) => column with
    {
        Type = null,
        Time = column.Time switch
        {
            TimeKind.Day or TimeKind.Midnight => TimeKind.MixedDay,
            TimeKind.Number or TimeKind.Text or TimeKind.DateText => TimeKind.Mixed,
            TimeKind.SpelledDay or TimeKind.SpelledTime or TimeKind.Word or TimeKind.Null => TimeKind.None,
            var same => same,
        },
    };

    private async IAsyncEnumerable<object?[]> RoundsAsync(RowSource start, List<RowSource> again, bool keepsRepeats, Func<object?[], object?[]>? keyOf)
    {
        var (room, seen) = (new RowRoom(run), new HashSet<object?>(SqlOrder.Equality));
        var (last, next, forSeen) = (new RowList(room), new RowList(room), new RowRoom(run));
        try
        {
            for (var round = 0; round == 0 || last.Count > 0; round++)
            {
                if (round > MaxRounds)
                    throw run.Text.Invalid(
                        table.At, $"{table.Name} has not ended after {MaxRounds} rounds: add a condition that ends it, or use UNION against cycles");
                foreach (var term in round == 0 ? [start] : again)
                {
                    _last = last;
                    await foreach (var made in term.ReadAsync().ConfigureAwait(false))
                    {
                        var row = made[..first.Length];
                        if (!keepsRepeats && !seen.Add(keyOf?.Invoke(row) ?? row)) continue;
                        if (!keepsRepeats) forSeen.Hold(SqlValue.Size(row) + 32);
                        next.Add(row);
                        yield return row;
                        // Another reader of the same name may have run its own rounds meanwhile.
                        _last = last;
                    }
                }
                last.Clear();
                (last, next) = (next, last);
            }
        }
        finally
        {
            run.Hold(-room.Bytes - forSeen.Bytes);
        }
    }

    private sealed class Rows(SourceColumn[] columns, long estimate, IEnumerable<object?[]> steps, Func<IAsyncEnumerable<object?[]>> read) : RowSource
    {
        public override SourceColumn[] Columns => columns;

        public override long Estimate => estimate;

        public override IEnumerable<object?[]> Steps => steps;

        public override IAsyncEnumerable<object?[]> ReadAsync() => read();
    }
}
