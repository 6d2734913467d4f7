using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Kinds;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// UNION, EXCEPT and INTERSECT. All parts up to the last that must see equal rows together go through one sort, and the others follow as they are.
/// </summary>
internal sealed class CombinedRows(List<(CompoundPart Part, RowSource Rows)> parts, SqlRun run) : RowSource
{
    private readonly int _sorted = parts.FindLastIndex(one => one.Part is not { Operator: "UNION", All: true }) + 1;

    public override SourceColumn[] Columns { get; } =
        parts.Select(one => one.Rows.Columns).Aggregate((columns, next) => [.. columns.Zip(next, Merged)]);

    public override long Estimate => parts.Sum(one => one.Rows.Estimate);

    public override double Records => parts.Max(one => one.Rows.Records);

    public override IEnumerable<object?[]> Steps => parts.SelectMany((one, place) => place == 0 ? one.Rows.Steps : one.Rows.Steps.Append(
        [$"{one.Part.Operator}{(one.Part.All ? " ALL" : "")}".ToLowerInvariant(), null, place < _sorted ? "by sorting" : "one after the other"]));

    public static RowSource Bind(List<CompoundPart> parts, SelectScope scope)
    {
        var bound = parts.ConvertAll(part => (Part: part, Rows: SelectBinder.RowsOf(part.Query, scope)));
        return Of(bound.ConvertAll(one => (one.Part, Fitting(one.Rows, bound[0].Rows, one.Part, scope.Run))), scope.Run);
    }

    public static RowSource Of(List<(CompoundPart Part, RowSource Rows)> parts, SqlRun run) => parts is [var only] ? only.Rows : new CombinedRows(parts, run);

    public static RowSource Fitting(RowSource rows, RowSource first, CompoundPart part, SqlRun run) => rows.Columns.Length == first.Columns.Length ? rows
        : throw run.Text.Invalid(
            part.At, $"both sides of {part.Operator} need as many columns, but they have {first.Columns.Length} and {rows.Columns.Length}");

    /// <summary>What is known of a column that has the values of two others. It has the name of the first.</summary>
    public static SourceColumn Merged(SourceColumn one, SourceColumn other) => new(
        one.Name, one.Type == other.Type ? one.Type : null, TimeKinds.Merged(one.Time, other.Time, ofRows: true),
        one.Declared is { } type ? DeclaredTypes.Fits(type, other.Time, other.Declared) ? DeclaredTypes.Common(type, other.Declared) : null
        : other.Declared is { } later && DeclaredTypes.Fits(later, one.Time, null) ? later : null)
    { Elements = one.Elements == other.Elements ? one.Elements : TimeKind.None, SqlType = one.SqlType };

    /// <summary>Gives what the rows of these columns are told apart by; null: their values themselves.</summary>
    public static Func<object?[], object?[]>? KeyOf(SourceColumn[] columns)
    {
        var readers = Array.ConvertAll(columns, column => Forms.ReaderOf(column.Time, column.SqlType));
        return Array.TrueForAll(readers, read => read is null) ? null : row => [.. readers.Zip(row, (read, value) => read is null ? value : read(value))];
    }

    public override async IAsyncEnumerable<object?[]> ReadAsync()
    {
        if (_sorted > 0)
            await foreach (var row in SortedAsync().ConfigureAwait(false)) yield return row;
        for (var part = _sorted; part < parts.Count; part++)
            await foreach (var row in RowsOf(part).ConfigureAwait(false)) yield return row;
    }

    public override IEnumerable<Task?> Read(Cell[] row, int[] slots, RowWish? wish) =>
        _sorted > 0 || parts.Exists(one => Array.Exists(one.Rows.Columns, column => column.Time == TimeKind.Days))
            ? base.Read(row, slots, wish) : parts.SelectMany(one => one.Rows.Read(row, slots, wish));

    /// <summary>The rows of a part. A difference of unknown values that shares its column with days is refused where it has milliseconds.</summary>
    private IAsyncEnumerable<object?[]> RowsOf(int place)
    {
        var (at, rows) = (parts[place].Part.At, parts[place].Rows);
        int[] doubtful = [.. Enumerable.Range(0, Columns.Length)
            .Where(column => rows.Columns[column].Time.MayBeLength() && parts.Exists(other => other.Rows.Columns[column].Time == TimeKind.Days))];
        if (doubtful.Length == 0) return rows.ReadAsync();
        run.AsksSubtracted = true;
        return rows.ReadAsync().Select(row => Array.TrueForAll(doubtful, column => KindFunctions.IsCount(row[column], subtracted: null, run)) ? row
            : throw run.Text.Invalid(at, KindFunctions.NoCount));
    }

    private async IAsyncEnumerable<object?[]> SortedAsync()
    {
        var (sorter, width, keyOf) = (new RowSorter(new Direction[Columns.Length], keep: null, run), Columns.Length, KeyOf(Columns));
        for (var part = 0; part < _sorted; part++)
        {
            object number = (double)part;
            await foreach (var row in RowsOf(part).ConfigureAwait(false))
                sorter.Add([number, .. row.AsSpan(0, width), .. keyOf?.Invoke(row) ?? []]);
        }
        var counts = new long[_sorted];
        object?[]? open = null;
        foreach (var row in sorter.InOrder().Append(null))
        {
            await run.NextRowAsync().ConfigureAwait(false);
            var values = row?[1..];
            if (open is not null && (values is null || SqlOrder.Compare(keyOf is null ? open : open[width..], keyOf is null ? values : values[width..]) != 0))
            {
                for (var left = TimesOf(counts); left > 0; left--) yield return keyOf is null ? open : open[..width];
                Array.Clear(counts);
                open = null;
            }
            open ??= values;
            if (row is not null) counts[(int)(double)row[0]!]++;
        }
    }

    /// <summary>How often the result has a row that each part has so many times.</summary>
    private long TimesOf(long[] counts)
    {
        var times = 0L;
        for (var place = 0; place < counts.Length; place++)
        {
            var (part, count) = (parts[place].Part, counts[place]);
            if (!part.All) times = Math.Min(times, 1);
            times = part.Operator switch { "UNION" => times + count, "EXCEPT" => Math.Max(0, times - count), _ => Math.Min(times, count) };
            if (!part.All) times = Math.Min(times, 1);
        }
        return times;
    }
}
