using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Rows that the dialect makes for the engine.</summary>
internal sealed class MadeRows(IEnumerable<string> names, long estimate, Func<IAsyncEnumerable<object?[]>> read, RowSource? inner = null) : RowSource
{
    /// <summary>The column that numbers the rows of one list.</summary>
    public const string Ordinal = "n";

    public override SourceColumn[] Columns { get; } = [.. names.Select(name => new SourceColumn(name))];

    public override long Estimate => estimate;

    public override IEnumerable<object?[]> Steps => inner?.Steps ?? [];

    /// <summary>The columns that are those of the inner rows.</summary>
    private (int First, int End) Handed { get; init; }

    /// <summary>Rows that are known, with columns that are named as those of a <see cref="Lowered"/>.</summary>
    public static MadeRows Of(IEnumerable<object?[]> rows, int count, int width) =>
        new(Enumerable.Range(0, width).Select(Lowered.NameOf), count, rows.ToAsyncEnumerable);

    /// <summary>The rows of a SELECT whose first columns are lists. Each gives one row for each place in its lists.</summary>
    /// <param name="least">How many rows one with empty lists gives.</param>
    public static Provided Expanded(SelectStatement select, int lists, int least) => new(scope =>
    {
        var rows = SelectBinder.RowsOf(select, scope);
        var width = rows.Columns.Length;
        return new MadeRows([.. rows.Columns.Select(column => column.Name), Ordinal], 10 * rows.Estimate, () => rows.ReadAsync().SelectMany(Each), rows)
        { Handed = (lists, width) };

        IEnumerable<object?[]> Each(object?[] row)
        {
            var given = Array.ConvertAll(row[..lists], list => (object?[]?)list ?? []);
            var most = given.Select(list => list.Length).DefaultIfEmpty(1).Max();
            return Enumerable.Range(0, Math.Max(least, most))
                .Select(object?[] (place) => [.. given.Select(list => list.ElementAtOrDefault(place)), .. row[lists..width], place < most ? place + 1d : null]);
        }
    });

    /// <summary>One row, after as many seconds as a value says.</summary>
    public static Provided Delayed(Expression seconds) => new(scope =>
    {
        var rows = ListedRows.Computing([seconds], scope);
        return new MadeRows([Ordinal], 1, ReadAsync);

        async IAsyncEnumerable<object?[]> ReadAsync()
        {
            await foreach (var row in rows.ReadAsync().ConfigureAwait(false))
                await scope.Run.Host.Node.SleepAsync(row[0] as double? ?? 0).ConfigureAwait(false);
            yield return [""];
        }
    });

    public override IEnumerable<object?> Coming(int column, int most) => column >= Handed.First && column < Handed.End ? inner!.Coming(column, most) : [];

    public override IAsyncEnumerable<object?[]> ReadAsync() => read();
}
