using Harper.Core.Schema;

namespace Harper.Core.BulkLoad;

/// <summary>The header of a CSV text: its row, the columns that it names, and the layout of the text.</summary>
/// <param name="Above">Rows above the header that do not belong to the table, such as titles.</param>
public sealed record CsvHeader(CsvLayout Layout, CsvRow Row, CsvColumns Columns, IReadOnlyList<CsvRow> Above)
{
    /// <summary>With <see cref="FirstRow.Record"/> the text has no header, and <see cref="Row"/> is its first record.</summary>
    internal FirstRow Kind { get; private init; }

    /// <summary>What the caller should know about the first row; null: nothing.</summary>
    internal string? Note { get; private init; }

    /// <param name="sample">The first characters of the text.</param>
    /// <param name="table">Null: the table does not exist, and the caller wants only the names.</param>
    /// <returns>Null: the text is empty.</returns>
    public static CsvHeader? Find(ICsvReader csv, string sample, bool isWhole, TableDefinition? table, LoadOptions options) =>
        Find(csv, sample, isWhole, table, options, openWhole: null);

    /// <param name="openWhole">Opens the whole text; null: only the sample may show columns, because the caller's rights were checked by it.</param>
    internal static CsvHeader? Find(ICsvReader csv, string sample, bool isWhole, TableDefinition? table, LoadOptions options, Func<TextReader>? openWhole)
    {
        var search = new CsvLayoutSearch(csv, table?.PrimaryKey ?? "id", options);
        var layout = search.Find(sample, isWhole);
        using var text = new StringReader(sample);
        var rows = csv.Read(text, layout with { WithQuotes = true }).Where(row => !row.IsBlank).Take(layout.RowsAbove + 1).ToList();
        if (rows.Count <= layout.RowsAbove) return null;
        var above = rows.Take(layout.RowsAbove).Where(row => !row.Cells[0].StartsWith("sep=", StringComparison.OrdinalIgnoreCase));
        List<CsvRow> sampled = [rows[^1], .. search.Rows(sample, isWhole, layout).Skip(layout.RowsAbove + 1)];
        var kind = options.HasHeader switch
        {
            true => FirstRow.Header,
            false => FirstRow.Record,
            null => HeaderDetection.Judge(sampled, table, options),
        };
        if (kind == FirstRow.Record) return Absent(layout, sampled, table, options) with { Above = [.. above] };
        // Quotes can mark texts only in files whose header is in quotes too.
        var isQuoted = rows[^1].Quoted is { } quoted && Array.TrueForAll(quoted, one => one);
        // This node's files have their header in quotes. In other files an apostrophe is part of its text.
        layout = layout with { WithQuotes = isQuoted || options.QuotedIsText == true, IsGuarded = options.IsGuarded ?? (isQuoted && layout.Quote == '"') };
        var names = layout.IsGuarded ? Array.ConvertAll(rows[^1].Cells, FormulaGuard.Remove) : rows[^1].Cells;
        var unnamed = Array.Exists(names, string.IsNullOrWhiteSpace)
            ? UnnamedColumns.Of(names, sampled[1..], AllRows())
            : UnnamedColumns.None;
        return new CsvHeader(layout, rows[^1], CsvColumns.Read(names, table, options, unnamed), [.. above])
        {
            Kind = kind,
            Note = kind == FirstRow.Header ? null
                : $"Line {rows[^1].Line} was read as the header, but resembles the lines below it: say 'header': false if it is a record",
        };

        IEnumerable<CsvRow> AllRows()
        {
            using var whole = openWhole?.Invoke() ?? new StringReader(isWhole ? sample : "");
            foreach (var row in csv.Read(whole, layout).Where(row => !row.IsBlank).Skip(layout.RowsAbove + 1)) yield return row;
        }
    }

    private static CsvHeader Absent(CsvLayout layout, List<CsvRow> sampled, TableDefinition? table, LoadOptions options)
    {
        // In a text, a single longer row more likely has a stray separator than a column of its own.
        var widths = sampled.ConvertAll(row => row.Cells.Length);
        var width = options.IsOfSheet ? widths.Max() : Math.Max(widths[0], widths.CountBy(count => count).MaxBy(same => same.Value).Key);
        var columns = CsvColumns.Read([.. Enumerable.Range(0, width).Select(UnnamedColumns.NameOf)], table, options);
        layout = layout with { WithQuotes = options.QuotedIsText == true, IsGuarded = options.IsGuarded ?? false };
        return new CsvHeader(layout, sampled[0], columns, [])
        {
            Kind = FirstRow.Record,
            Note = options.HasHeader is not null ? null
                : $"Line {sampled[0].Line} holds values, so it was read as a record: say 'header': true if it is the header. "
                    + "The columns are numbered, and 'columns' chooses other names",
        };
    }
}
