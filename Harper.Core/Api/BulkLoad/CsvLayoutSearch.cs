using System.Globalization;
using Harper.Core.Operations;

namespace Harper.Core.BulkLoad;

/// <summary>
/// Finds the separator and the header of a CSV text from its first rows. A separator that gives a column with the name of the table's key is right, since no
/// other one does. Without such a column, the best separator is the one with which most rows have as many cells as the header, and among equals the one that
/// the CSV library proposes.
/// </summary>
public sealed class CsvLayoutSearch(ICsvReader csv, string key, LoadOptions options)
{
    /// <summary>How many characters of the text are looked at.</summary>
    public const int SampleChars = 128 * 1024;

    private const int SampleRows = 100, MaxRowsAbove = 20;
    private const char NoSeparator = '\0';
    private static readonly char[] Usual = [',', ';', '\t', '|'];

    /// <param name="sample">The first characters of the text.</param>
    /// <param name="isWhole">Whether the sample is the whole text. If not, its last line may be cut and is ignored.</param>
    public CsvLayout Find(string sample, bool isWhole)
    {
        var told = options.Separator ?? Told(sample);
        if (told != NoSeparator) return Try(sample, isWhole, told).Layout;
        var proposed = csv.ProposeSeparator(sample);
        var found = Array.ConvertAll(Usual, separator => Try(sample, isWhole, separator));
        var best = found.MaxBy(candidate => (candidate.HasKey, candidate.Columns > 1, -candidate.Layout.RowsAbove, candidate.Regular, candidate.Layout.Separator == proposed, candidate.Layout.Separator == ','))!;
        if (!best.HasKey && best.Columns > 1 && Array.Find(found, other => other != best && other.Columns > 1 && other.Layout.RowsAbove == best.Layout.RowsAbove && other.Regular == 1 && best.Regular == 1) is { } rival)
            throw OperationError.Bad(
                $"Every row can be divided at '{Shown(best.Layout.Separator)}', into {best.Columns} columns, and at '{Shown(rival.Layout.Separator)}', into {rival.Columns}: say which with 'separator'");
        return best.Layout;
    }

    public static string Shown(char separator) => separator == '\t' ? "tab" : separator.ToString();

    /// <summary>The separator that the first line names. Files made for Excel begin with such a line: <c>sep=;</c>.</summary>
    private static char Told(string sample)
    {
        var line = sample.AsSpan().TrimStart('\uFEFF').TrimStart('"');
        return line.StartsWith("sep=", StringComparison.OrdinalIgnoreCase) && line.Length > 5 && line[5] is '\r' or '\n' or '"' ? line[4] : NoSeparator;
    }

    /// <summary>The quotation mark of the text. Some databases write <c>'id','name'</c>: then every name in the first line is in single quotes.</summary>
    private static char QuoteOf(string sample)
    {
        var line = sample.AsSpan().TrimStart('\uFEFF').TrimStart();
        if (line.IndexOfAny('\r', '\n') is >= 0 and var end) line = line[..end];
        line = line.TrimEnd();
        var quotes = line.Count('\'');
        return line.Length > 2 && line[0] == '\'' && line[^1] == '\'' && quotes % 2 == 0 && line.Count("','") + line.Count("';'") + line.Count("'\t'") + line.Count("'|'") == (quotes / 2) - 1 ? '\'' : '"';
    }

    private Candidate Try(string sample, bool isWhole, char separator)
    {
        var layout = new CsvLayout { Separator = separator, Quote = QuoteOf(sample) };
        var rows = Rows(sample, isWhole, layout);
        if (IsPadded(rows))
        {
            layout = layout with { IsPadded = true };
            rows = Rows(sample, isWhole, layout);
        }
        if (rows.Count == 0) return new Candidate(layout, false, 0, 0);
        var first = rows[0].Cells[0].StartsWith("sep=", StringComparison.OrdinalIgnoreCase) ? 1 : 0;
        var (header, hasKey) = Header(rows, first);
        if (header == rows.Count) return new Candidate(layout with { RowsAbove = header }, false, 0, 0);
        var columns = rows[header].Cells.Length;
        var regular = rows.Skip(header).Count(row => row.Cells.Length == columns) / (double)(rows.Count - header);
        return new Candidate(layout with { RowsAbove = header }, hasKey, columns, regular);
    }

    internal List<CsvRow> Rows(string sample, bool isWhole, CsvLayout layout)
    {
        var rows = new List<CsvRow>();
        try
        {
            using var text = new StringReader(sample);
            rows.AddRange(csv.Read(text, layout).Where(row => !row.IsBlank).Take(SampleRows));
        }
        catch (OperationError) when (rows.Count > 0)
        {
            // The load itself reports errors further down.
        }
        if (!isWhole && rows.Count is > 1 and < SampleRows) rows.RemoveAt(rows.Count - 1);
        return rows;
    }

    /// <summary>
    /// Whether a space follows the separators throughout, so that it belongs to the layout and not to the values. Values in quotes may lack the space.
    /// </summary>
    private static bool IsPadded(List<CsvRow> rows)
    {
        var (padded, all) = (0, 0);
        foreach (var row in rows)
        {
            foreach (var cell in row.Cells.AsSpan(1))
            {
                if (cell.Length == 0) continue;
                all++;
                if (cell[0] == ' ') padded++;
            }
        }
        return padded > 1 && padded * 4 >= all * 3;
    }

    private (int Index, bool HasKey) Header(List<CsvRow> rows, int first)
    {
        // Without a header, nothing tells a title from a short record.
        if (options.HasHeader == false) return (first, false);
        // A title has fewer cells than the header below it. A row of data that happens to contain the key's name has no more cells than the rows above it.
        foreach (var isKey in (Predicate<string>[])[IsKey, IsLikeKey])
        {
            var widest = 0;
            for (var i = first; i < rows.Count && i < first + MaxRowsAbove; i++)
            {
                var filled = Filled(rows[i]);
                var isTitle = filled == 1 && i + 1 < rows.Count && Filled(rows[i + 1]) > 1 && Array.Exists(rows[i + 1].Cells, isKey);
                if (filled > widest && !isTitle && Array.Exists(rows[i].Cells, isKey)) return (i, true);
                widest = Math.Max(widest, filled);
            }
        }
        if (first >= rows.Count) return (first, false);
        var usual = rows.Skip(first).GroupBy(Filled).MaxBy(group => group.Count())!.Key;
        var (below, full) = (rows.FindIndex(first, row => Filled(row) > 1), rows.FindIndex(first, row => Filled(row) >= usual));
        if (Filled(rows[first]) == 1 && usual > 1 && MayBeHeader(below)) return (below, false);

        // Remarks above a table may fill several cells. Only the numbers below a row of words prove that it is no record.
        var hasNumbers = rows.Skip(full + 1).Any(row => Array.Exists(row.Cells, cell => SpelledNumber.Read(cell) != NumberMarks.None));
        return (Filled(rows[first]) * 2 < usual && MayBeHeader(full) && hasNumbers ? full : first, false);

        bool MayBeHeader(int index) => index > 0 && index < first + MaxRowsAbove && NamesColumns(rows, index);
    }

    /// <summary>Whether a row has only names or successive years, apart from the columns before the table and those that have no value at all.</summary>
    private static bool NamesColumns(List<CsvRow> rows, int index)
    {
        var cells = rows[index].Cells;
        var start = Array.FindIndex(cells, cell => !string.IsNullOrWhiteSpace(cell));
        return Enumerable.Range(start, cells.Length - start).All(i => string.IsNullOrWhiteSpace(cells[i])
            ? rows.Skip(index).All(row => i >= row.Cells.Length || string.IsNullOrWhiteSpace(row.Cells[i]))
            : IsName(cells[i]) || Follows(i) || Follows(i + 1));

        bool Follows(int i) => i > 0 && i < cells.Length && YearOf(cells[i - 1]) is { } before && YearOf(cells[i]) is { } year && Math.Abs(year - before) == 1;

        static int? YearOf(string cell) => int.TryParse(cell, CultureInfo.InvariantCulture, out var year) && year is >= 1900 and <= 2100 ? year : null;
    }

    private bool IsKey(string cell)
    {
        var name = CsvColumns.Clean(cell);
        return (options.Columns.TryGetValue(name, out var called) ? called : name) == key;
    }

    /// <summary>A cell with a separator in it is a line that was divided at the wrong one.</summary>
    private bool IsLikeKey(string cell) => !options.GenerateKeys && !cell.AsSpan().ContainsAny(Usual) && CsvColumns.AreAlike(cell, key);

    internal static bool IsName(string cell) => cell.Length > 0 && SpelledNumber.Read(cell) == NumberMarks.None;

    private static int Filled(CsvRow row) => row.Cells.Count(cell => !string.IsNullOrWhiteSpace(cell));

    private sealed record Candidate(CsvLayout Layout, bool HasKey, int Columns, double Regular);
}
