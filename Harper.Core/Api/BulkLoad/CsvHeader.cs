using Harper.Core.Schema;

namespace Harper.Core.BulkLoad;

/// <summary>The header of a CSV text: its row, the columns that it names, and the layout of the text.</summary>
/// <param name="Above">Rows above the header that do not belong to the table, such as titles.</param>
public sealed record CsvHeader(CsvLayout Layout, CsvRow Row, CsvColumns Columns, IReadOnlyList<CsvRow> Above)
{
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
        // Quotes can mark texts only in files whose header is in quotes too.
        var isQuoted = rows[^1].Quoted is { } quoted && Array.TrueForAll(quoted, one => one);
        // This node's files have their header in quotes. In other files an apostrophe is part of its text.
        layout = layout with { WithQuotes = isQuoted || options.QuotedIsText == true, IsGuarded = options.IsGuarded ?? (isQuoted && layout.Quote == '"') };
        var names = layout.IsGuarded ? Array.ConvertAll(rows[^1].Cells, FormulaGuard.Remove) : rows[^1].Cells;
        var above = rows.Take(layout.RowsAbove).Where(row => !row.Cells[0].StartsWith("sep=", StringComparison.OrdinalIgnoreCase));
        var unnamed = Array.Exists(names, string.IsNullOrWhiteSpace)
            ? UnnamedColumns.Of(names, [.. search.Rows(sample, isWhole, layout).Skip(layout.RowsAbove + 1)], AllRows())
            : UnnamedColumns.None;
        return new CsvHeader(layout, rows[^1], CsvColumns.Read(names, table, options, unnamed), [.. above]);

        IEnumerable<CsvRow> AllRows()
        {
            using var whole = openWhole?.Invoke() ?? new StringReader(isWhole ? sample : "");
            foreach (var row in csv.Read(whole, layout).Where(row => !row.IsBlank).Skip(layout.RowsAbove + 1)) yield return row;
        }
    }
}
