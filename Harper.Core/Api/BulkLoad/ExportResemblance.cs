using System.Globalization;

namespace Harper.Core.BulkLoad;

/// <summary>
/// Decides whether quoted digits are numbers in a file where only empty cells are unquoted. Some programs quote every value but null,
/// and an export of strings and nulls looks the same. But exports have commas, line feeds, and no line break after the last row.
/// </summary>
internal sealed class ExportResemblance(CsvLayout layout, int columns)
{
    private readonly bool[] _losesSpelling = new bool[columns], _hasValues = new bool[columns];
    private bool _isForeign = layout is not { Separator: ',', Quote: '"', RowsAbove: 0 };
    private RowEnding _lastEnding;

    public void Add(in CsvRow row)
    {
        _isForeign |= _lastEnding == RowEnding.CarriageReturn;
        _lastEnding = row.Ending;
        if (_isForeign || row.Quoted is not { } quoted) return;
        for (var column = 0; column < Math.Min(columns, quoted.Length); column++)
        {
            _hasValues[column] |= quoted[column];
            if (quoted[column] && !_losesSpelling[column]) _losesSpelling[column] = !KeepsSpelling(row.Cells[column]);
        }
    }

    public bool HasValues(int column) => _hasValues[column];

    /// <summary>An editor or the SQL shell may have added a final line break to an export, so then no cell may lose its spelling.</summary>
    public bool AllowsConversion(int column) => _isForeign || (_lastEnding != RowEnding.EndOfFile && !_losesSpelling[column]);

    private static bool KeepsSpelling(string cell) => cell is "true" or "false"
        || (double.TryParse(cell, CultureInfo.InvariantCulture, out var number)
            && double.IsFinite(number) && number.ToString(CultureInfo.InvariantCulture) == cell);
}
