using System.Globalization;
using Harper.Actors.Operations.BulkLoad;
using Harper.Core.BulkLoad;
using Harper.Core.Operations;

namespace Harper.Host.BulkLoad.Excel;

/// <summary>
/// Writes a sheet as CSV, with each value in the column of its cell. Quotes mark the texts, so that the version 1.10 or the part (12) does not become a
/// number. The sheet is read twice, because its width and its merged cells are known only at its end.
/// </summary>
internal sealed class SheetAsCsv(WorkbookParts book, Sheet sheet, SharedTexts texts, CancellationToken cancellation)
{
    private readonly Dictionary<int, (int LastRow, string Cell)> _reachingDown = [];
    private Tally _formulas, _errors, _codes, _noDates, _wide, _filled, _hiddenRows, _hiddenColumns;

    /// <summary>XlsxWriter saves 0 as the value of every formula.</summary>
    private bool _hasPlaceholders = book.IsUncalculated;

    public SheetChoice Choice { get; init; }

    /// <param name="written">Is told the size of the CSV as it grows.</param>
    /// <returns>Notes on what the sheet shows in another way.</returns>
    public IEnumerable<string> Write(TextWriter csv, Action<long> written)
    {
        var (whole, reader) = (new SheetReader(sheet, cancellation), new SheetReader(sheet, cancellation));
        var cells = new string?[WidthOf(whole)];
        var (row, lines, size, hiddenRow) = (0, 0, 0L, 0);
        foreach (var cell in reader.Cells())
        {
            var place = cell.Place;
            var isPlaceholder = _hasPlaceholders && cell.HasFormula;
            if (cell.LacksValue || isPlaceholder) _formulas.Add(place);
            if (place.Column > cells.Length || isPlaceholder || CsvOf(cell) is not { } value) continue;
            if (place.Row != row) WriteRow();
            (row, cells[place.Column - 1]) = (place.Row, value);
            if (reader.IsRowHidden && hiddenRow != row) _hiddenRows.Add(new CellPlace(hiddenRow = row, 1));
            if (reader.HiddenColumns[place.Column]) _hiddenColumns.Add(place);
            reader.HiddenColumns[place.Column] = false;
            if (!whole.Merged.TryGetValue(place, out var last)) continue;
            if (last.Row > row) _reachingDown[place.Column] = (last.Row, value);
            if (last.Column > place.Column) _wide.Add(place);
        }
        WriteRow();
        return Notes();

        void WriteRow()
        {
            if (row == 0) return;
            // Empty lines keep the number of each line that of its row.
            for (lines++; lines < row; lines++) csv.Write('\n');
            FillMerged(cells, row);
            var line = string.Join(Choice.Separator, cells);
            csv.Write(line);
            csv.Write('\n');
            written(size += line.Length + 1);
            Array.Clear(cells);
        }
    }

    private static string Quoted(string text) => $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private int WidthOf(SheetReader reader)
    {
        var (width, row) = (0, 0);
        foreach (var cell in reader.Cells().Where(cell => cell.Value.Length > 0 || cell.HasFormula))
        {
            var place = cell.Place;
            _hasPlaceholders &= !cell.HasFormula || cell.LacksValue || cell is { Value: "0", Type: null or "n" };
            if (cell is { Value: "", LacksValue: false }) continue;
            if (place.Column > BoundedRows.MaxColumns)
                throw OperationError.Bad($"Cell {place} of the sheet has a value, and only {BoundedRows.MaxColumns} columns can be loaded: leave columns out");
            if (place.Row < row) throw new InvalidDataException($"cell {place} stands in the file behind those of row {row}");
            (width, row) = (Math.Max(width, place.Column), place.Row);
        }
        return width;
    }

    private void FillMerged(string?[] cells, int row)
    {
        foreach (var (column, (lastRow, cell)) in _reachingDown)
        {
            if (lastRow < row) _reachingDown.Remove(column);
            if (lastRow < row || cells[column - 1] is not null) continue;
            cells[column - 1] = cell;
            _filled.Add(new CellPlace(row, column));
        }
    }

    /// <summary>Null: the cell is empty.</summary>
    private string? CsvOf(in SheetCell cell)
    {
        if (cell.Type is "str" or "inlineStr") return CsvOfText(cell.Value, cell.Style);
        var value = cell.Value.Trim();
        if (value.Length == 0) return null;
        switch (cell.Type)
        {
            case "s":
                return CsvOfText(texts[int.Parse(value, CultureInfo.InvariantCulture)], cell.Style);
            case "b":
                return value is "0" or "false" ? "false" : "true";
            case "e":
                _errors.Add(cell.Place);
                return CsvOfText(value, cell.Style);
            case "d":
                return Quoted(SheetTimes.OfIso(value, book.Styles.FormatOf(cell.Style).Kind));
        }
        if (!double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) || !double.IsFinite(number))
            return CsvOfText(value, cell.Style);
        var format = book.Styles.FormatOf(cell.Style);
        var shown = format.TextOf(number, book.CountsFrom1904);
        if (shown is not null && (format.Kind != NumberKind.Code || Choice.KeepsZeros)) return Quoted(shown);
        if (shown is not null && shown != value) _codes.Add(cell.Place);
        if (format.Kind is not (NumberKind.Number or NumberKind.Code)) _noDates.Add(cell.Place);
        // Programs other than Excel write all digits of a large whole number.
        var keepsDigits = Math.Abs(number) > CellCoercion.MaxExact && !value.AsSpan().ContainsAny(".eE") && CellCoercion.IsJsonNumber(value);
        return keepsDigits ? value : number.ToString(CultureInfo.InvariantCulture).Replace('.', Choice.HasDecimalCommas ? ',' : '.');
    }

    /// <summary>A word such as <c>n/a</c> gets no quotes, so that its column decides whether it is a text or a missing number.</summary>
    private string? CsvOfText(string text, int style)
    {
        if (book.Styles.IsLongNumber(style, text)) return text;
        if (book.Styles.IsExport) return Quoted(text);
        if (text.Length == 0) return null;
        return CellCoercion.IsMissing(text) && !text.AsSpan().ContainsAny('\r', '\n') ? text : Quoted(text);
    }

    private IEnumerable<string> Notes()
    {
        if (_formulas.Count > 0)
            yield return $"Formulas without a saved value ({_formulas}) were loaded as null: open and save the file in a spreadsheet program";
        if (_errors.Count > 0) yield return $"The sheet has errors such as #DIV/0! in place of values ({_errors})";
        if (_codes.Count > 0)
            yield return $"Numbers that are shown with leading zeros ({_codes}) were loaded without them: say 'leading_zeros': true to keep them";
        if (_noDates.Count > 0) yield return $"Numbers with the format of a date that can be none ({_noDates}) were loaded as numbers";
        if (_filled.Count > 0) yield return $"Cells that are merged with one above them ({_filled}) were loaded with its value";
        if (_wide.Count > 0) yield return $"Values that are merged over several columns ({_wide}) count for the first of these only";
        if (_hiddenRows.Count > 0) yield return $"Hidden rows ({_hiddenRows}) were loaded like the others";
        if (_hiddenColumns.Count > 0) yield return $"Hidden columns ({_hiddenColumns}) were loaded like the others: 'columns' chooses those to leave out";
    }

    private record struct Tally(long Count, CellPlace First)
    {
        public void Add(CellPlace place)
        {
            if (Count++ == 0) First = place;
        }

        public override readonly string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Count}, the first in {First}");
    }
}
