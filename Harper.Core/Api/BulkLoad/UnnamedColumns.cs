namespace Harper.Core.BulkLoad;

/// <summary>The columns that have values although the header leaves them without a name, as pandas and R do with the labels of their rows.</summary>
/// <param name="Used">Their places, counted from 0.</param>
/// <param name="SecondLine">The line that seems to be a second row of the header; 0: none.</param>
internal sealed record UnnamedColumns(int[] Used, int SecondLine)
{
    public static readonly UnnamedColumns None = new([], 0);

    /// <param name="below">The first rows below the header.</param>
    /// <param name="all">All rows below the header, as far as they can be read. They are read only while a column has shown no value.</param>
    public static UnnamedColumns Of(string[] header, List<CsvRow> below, IEnumerable<CsvRow> all)
    {
        var unnamed = Enumerable.Range(0, header.Length).Where(i => !IsFilled(header[i])).ToList();
        var unused = unnamed.ToHashSet();
        foreach (var row in below.Concat(all))
        {
            unused.RemoveWhere(i => IsFilled(CellOf(row, i)));
            if (unused.Count == 0) break;
        }

        var used = unnamed.Except(unused).ToArray();
        return new UnnamedColumns(used, below is [var second, ..] && IsOfHeader(second, used, below) ? second.Line : 0);
    }

    /// <param name="index">Counts from 0.</param>
    public static string NameOf(int index) => $"column_{index + 1}";

    /// <summary>Labels are mostly a count that begins anew in each file, so they make no key.</summary>
    public static bool IsOfLabels(string name) => name == NameOf(0);

    /// <summary>A record may have only words too, so only numbers below a word prove that it is a name.</summary>
    private static bool IsOfHeader(CsvRow second, int[] used, List<CsvRow> below) =>
        second.Cells.Where(IsFilled).All(cell => CsvLayoutSearch.IsName(cell) && !CellCoercion.IsMissing(cell))
        && Array.Exists(used, i => IsFilled(CellOf(second, i)))
        && Enumerable.Range(0, second.Cells.Length)
            .Any(i => IsFilled(second.Cells[i]) && below.Skip(1).Any(row => SpelledNumber.Read(CellOf(row, i)) != NumberMarks.None));

    private static string CellOf(CsvRow row, int index) => index < row.Cells.Length ? row.Cells[index] : "";

    private static bool IsFilled(string cell) => CsvColumns.Clean(cell).Length > 0;
}
