namespace Harper.Core.BulkLoad;

/// <summary>Finds out from the rows below a header why it leaves columns without a name that have values.</summary>
/// <param name="Labels">The columns before the first name in which pandas and R write the labels of the rows.</param>
/// <param name="SecondLine">The line that seems to be a second row of the header; 0: none.</param>
internal sealed record UnnamedColumns(int[] Labels, int SecondLine)
{
    public static readonly UnnamedColumns None = new([], 0);

    public static UnnamedColumns Of(string[] header, List<CsvRow> below)
    {
        var firstNamed = Array.FindIndex(header, IsFilled);
        var used = Enumerable.Range(0, header.Length).Where(i => !IsFilled(header[i]) && below.Exists(row => IsFilled(CellOf(row, i)))).ToArray();
        if (used.Length == 0) return None;
        var second = below[0];
        var hasOnlyNames = second.Cells.Where(IsFilled).All(cell => CsvLayoutSearch.IsName(cell) && !CellCoercion.IsMissing(cell));
        // Labels may be words too, so for them only numbers below a name prove that it is one.
        var namesNumbers = Enumerable.Range(0, header.Length)
            .Any(i => IsFilled(CellOf(second, i)) && below.Skip(1).Any(row => SpelledNumber.Read(CellOf(row, i)) != NumberMarks.None));
        if (hasOnlyNames && used.Any(i => IsFilled(CellOf(second, i)) && (i > firstNamed || namesNumbers))) return new UnnamedColumns([], second.Line);
        return used[^1] < firstNamed ? new UnnamedColumns(used, 0) : None;
    }

    /// <param name="index">Counts from 0.</param>
    public static string NameOf(int index) => $"column_{index + 1}";

    /// <summary>Labels are mostly a count that begins anew in each file, so they make no key.</summary>
    public static bool IsOfLabels(string name) => name == NameOf(0);

    private static string CellOf(CsvRow row, int index) => index < row.Cells.Length ? row.Cells[index] : "";

    private static bool IsFilled(string cell) => CsvColumns.Clean(cell).Length > 0;
}
