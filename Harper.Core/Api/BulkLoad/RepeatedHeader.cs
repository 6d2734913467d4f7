namespace Harper.Core.BulkLoad;

/// <summary>
/// Decides about rows that equal the header. Files that were joined from several repeat it, but in a table of words such a row may be a record. So it is
/// passed over only where the file shows that it is none.
/// </summary>
internal sealed class RepeatedHeader(CsvHeader header, LoadOptions options)
{
    private readonly string[] _names = Array.ConvertAll(header.Row.Cells, CsvColumns.Clean);
    private readonly bool[] _hasValues = new bool[header.Row.Cells.Length], _hasWords = new bool[header.Row.Cells.Length];
    private bool? _isRecord = options.KeepsRepeatedHeader;
    private bool _isMarked;
    private int _line;

    public IEnumerable<string> Notes => _line == 0 ? [] : _isRecord == true
        ? [$"Line {_line} equals the header, and was loaded as a record: say 'repeated_header': 'skip' if the file was joined from several"]
        : [$"The header stands again in line {_line}, and was passed over there: say 'repeated_header': 'keep' if that is a record"];

    /// <summary>Is asked for each row below the header. Until <see cref="Decide"/>, one that equals the header is passed over.</summary>
    public bool Passes(in CsvRow row)
    {
        if (header.Kind == FirstRow.Record) return false;
        if (!IsHeader(row.Cells))
        {
            if (_isRecord is null) Weigh(row.Cells);
            return false;
        }
        if (_line == 0) _line = row.Line;
        _isMarked |= row.Cells[0].StartsWith('\uFEFF');
        return _isRecord != true;
    }

    /// <summary>Called when all rows were seen. True: rows that were passed over are records.</summary>
    /// <param name="columns">With the types that the caller named.</param>
    public bool Decide(CsvColumns columns)
    {
        if (_isRecord is not null || header.Kind == FirstRow.Record) return false;
        _isRecord = !_isMarked && !columns.All.Index().Any(column => Refutes(column.Index, column.Item));
        return _isRecord == true && _line > 0;
    }

    private static bool IsWord(string cell) =>
        cell.AsSpan().Trim() is [var first, ..] && (char.IsLetter(first) || first == '_') && !CellCoercion.IsFlag(cell) && !CellCoercion.IsMissing(cell);

    /// <summary>A word is no value of a column of numbers, dates or codes.</summary>
    private bool Refutes(int index, CsvColumn column) =>
        IsWord(_names[index]) && (column.Type is not (null or "Any" or "String" or "ID" or "Bytes" or "Blob") || (_hasValues[index] && !_hasWords[index]));

    private bool IsHeader(string[] cells)
    {
        if (cells.Length != _names.Length) return false;
        for (var i = 0; i < cells.Length; i++)
            if (CsvColumns.Clean(cells[i]) != _names[i]) return false;
        return true;
    }

    private void Weigh(string[] cells)
    {
        for (var i = 0; i < cells.Length && i < _names.Length; i++)
        {
            if (_hasWords[i] || cells[i].Length == 0) continue;
            _hasWords[i] = IsWord(cells[i]);
            _hasValues[i] = _hasValues[i] || !CellCoercion.IsMissing(cells[i]);
        }
    }
}
