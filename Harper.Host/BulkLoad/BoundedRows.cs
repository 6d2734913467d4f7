using Harper.Core.BulkLoad;
using Harper.Core.Operations;

namespace Harper.Host.BulkLoad;

/// <summary>
/// Passes on a CSV text, and ends it with an error if a row is longer or has more columns than allowed, because the parser behind it holds a whole row in
/// memory. Quotes are read as that parser reads them: a value that begins with a quote goes on until a quote that is not doubled, even over several lines.
/// </summary>
internal sealed class BoundedRows(TextReader text, CsvLayout layout) : TextReader
{
    /// <summary>The most characters in one row.</summary>
    public const int MaxRow = 64_000_000;

    /// <summary>The most columns in one row.</summary>
    public const int MaxColumns = 10_000;

    private const int MaxRead = 64 * 1024;

    private readonly AsciiMarks _marks = new(layout);

    /// <summary>Of the rows that the parser has buffered. It does not tell how a row ends.</summary>
    private readonly Queue<(long Line, RowEnding Ending)> _endings = new();

    private long _row = 1, _line = 1;
    private char _previous;
    private int _length;
    private int _columns = 1;
    private bool _begins = true;
    private bool _quoted;

    /// <summary>The parser skips a line without text.</summary>
    private bool _hasText;

    /// <summary>Must be called for each row, in order.</summary>
    public RowEnding TakeEnding(long lastLine)
    {
        var found = RowEnding.EndOfFile;
        while (_endings.TryPeek(out var next) && next.Line <= lastLine) found = _endings.Dequeue().Ending;
        return found;
    }

    public override int Peek() => text.Peek() is >= 0 and var next ? _marks.Swap((char)next) : -1;

    public override int Read()
    {
        var read = text.Read();
        if (read < 0) return read;
        Take((char)read);
        return _marks.Swap((char)read);
    }

    public override int Read(char[] buffer, int index, int count) => Read(buffer.AsSpan(index, count));

    public override int Read(Span<char> buffer)
    {
        // If a row fills the parser's buffer, the parser asks for as much again in one read, so each read is limited here.
        var read = text.Read(buffer[..Math.Min(buffer.Length, MaxRead)]);
        foreach (var character in buffer[..read]) Take(character);
        _marks.Swap(buffer[..read]);
        return read;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing) text.Dispose();
        base.Dispose(disposing);
    }

    private void Take(char character)
    {
        var line = _line;
        if (character == '\r' || (character == '\n' && _previous != '\r')) _line++;
        _previous = character;
        if (_quoted)
        {
            // A doubled quote ends the value and begins it again.
            if (character == layout.Quote) (_quoted, _begins) = (false, true);
        }
        else if (character is '\n' or '\r')
        {
            if (_hasText) _endings.Enqueue((line, character == '\r' ? RowEnding.CarriageReturn : RowEnding.LineFeed));
            (_length, _columns, _begins, _hasText) = (0, 1, true, false);
            if (character == '\n') _row++;
            return;
        }
        else if (character == layout.Separator)
        {
            _begins = true;
            if (++_columns > MaxColumns)
                throw OperationError.Bad($"Row {_row} of the CSV text has more than {MaxColumns} columns, which is as many as can be loaded: leave columns out, or load them into several tables");
        }
        else
        {
            _quoted = _begins && character == layout.Quote;
            _begins &= layout.IsPadded && character == ' ';
        }
        _hasText |= character != ' ' || !layout.IsPadded;
        if (++_length > MaxRow)
            throw OperationError.Bad($"Row {_row} of the CSV text is longer than {MaxRow / 1_000_000} million characters: {(_quoted ? "a quote that begins in it does not end" : "check that its lines end, and that commas separate its values")}");
    }
}
