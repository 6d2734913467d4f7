using System.Text;
using CsvHelper;
using Harper.Core.BulkLoad;
using Harper.Core.Operations;
using CsvRow = Harper.Core.BulkLoad.CsvRow;

namespace Harper.Host.BulkLoad;

/// <summary>Reads CSV with CsvHelper, within the limits of <see cref="BoundedRows"/>, and guesses old encodings with UTF.Unknown.</summary>
public sealed class CsvHelperReader : ICsvReader
{
    private static readonly CsvReaderOptions Defaults = new() { HasHeader = false, DetectSeparatorHint = false, TrackLineNumbers = true };

    public IEnumerable<string[]> Read(TextReader text) => Read(text, new CsvLayout()).Select(row => row.Cells);

    public IEnumerable<CsvRow> Read(TextReader text, CsvLayout layout)
    {
        if (text.Peek() == '\uFEFF') text.Read();
        var isMalformed = false;
        var (marks, rows) = (new AsciiMarks(layout), new BoundedRows(text, layout));
        var options = Defaults with
        {
            Separator = marks.Swap(layout.Separator),
            Quote = marks.Swap(layout.Quote),
            TrimWhitespace = layout.IsPadded,
            WhitespaceCharacters = " ",
            OnMalformedRecord = _ => isMalformed = true,
        };
        using var parser = CsvReader.Create(rows, options);
        for (; Next(parser); isMalformed = false)
        {
            var cells = new string[parser.FieldCount];
            for (var i = 0; i < cells.Length; i++) cells[i] = marks.Swap(parser.GetString(i));
            var line = (int)parser.LineNumber + LineBreaks(parser.RawRecord);
            var ending = rows.TakeEnding(line);
            var raw = isMalformed || layout.WithQuotes ? RawCells(marks.Swap(Encoding.UTF8.GetString(parser.RawRecord)), layout) : [];
            if (isMalformed) Restore(cells, raw, layout, line);
            yield return layout.WithQuotes
                ? new CsvRow(cells, line, [.. raw.Select(cell => cell.AsSpan().TrimStart(' ').StartsWith(layout.Quote))]) { Ending = ending }
                : new CsvRow(cells, line);
        }
    }

    public char? ProposeSeparator(string sample)
    {
        using var parser = CsvReader.FromText(sample, Defaults);
        return sample.Contains(parser.Separator, StringComparison.Ordinal) ? parser.Separator : null;
    }

    public EncodingGuess? GuessEncoding(byte[] sample) => LetterReading.Guess(sample);

    private static int LineBreaks(ReadOnlySpan<byte> record) =>
        record.ContainsAny("\r\n"u8) ? record.Count((byte)'\n') + record.Count((byte)'\r') - record.Count("\r\n"u8) : 0;

    /// <summary>
    /// Puts quotes back into values. A quote inside a value is a letter like any other (<c>5" pipe</c>), but the parser removes some of them if the value
    /// begins with a quote.
    /// </summary>
    private static void Restore(string[] cells, List<string> raw, CsvLayout layout, int line)
    {
        var (isOpen, quote) = (false, layout.Quote);
        for (var i = 0; i < cells.Length; i++)
        {
            var bad = layout.IsPadded ? raw[i].Trim(' ') : raw[i];
            if (!bad.Contains(quote, StringComparison.Ordinal) || (bad[0] == quote && AfterQuotes(bad, 0, quote) == bad.Length)) continue;
            var value = bad.Trim();
            var isOdd = value.Count(character => character == quote) % 2 == 1;
            var isClosed = value.Length > 1 && value.EndsWith(quote);
            // A quote opened the value and none closed it: the value has swallowed the lines below, or was split at a separator that is part of it.
            if (value.StartsWith(quote) ? value.AsSpan().ContainsAny('\n', '\r') || (isOdd && !isClosed) : isOpen && isOdd && isClosed)
                throw OperationError.Bad(
                    $"Line {line - bad.Count(character => character == '\n')} has a quote at '{Short(value)}' that does not end where its value does: close it, or write a quote within a value in quotes twice");
            if (!value.StartsWith(quote)) continue;
            isOpen |= !isClosed;
            cells[i] = isClosed ? value[1..^1].Replace($"{quote}{quote}", $"{quote}", StringComparison.Ordinal) : bad;
        }
    }

    /// <summary>The cells of a row as the text has them, with their quotes and spaces.</summary>
    private static List<string> RawCells(string record, CsvLayout layout)
    {
        List<string> cells = [];
        for (var (start, at) = (0, 0); start <= record.Length; start = ++at)
        {
            while (at < record.Length && record[at] == ' ' && layout is { IsPadded: true, Separator: not ' ' }) at++;
            if (at < record.Length && record[at] == layout.Quote) at = Math.Min(AfterQuotes(record, at, layout.Quote), record.Length);
            while (at < record.Length && record[at] != layout.Separator) at++;
            cells.Add(record[start..at]);
        }
        return cells;
    }

    /// <summary>The index after the quote that closes the one at <paramref name="opening"/>. It lies beyond the text if none does.</summary>
    private static int AfterQuotes(string text, int opening, char quote)
    {
        var at = opening + 1;
        for (; at < text.Length; at++)
        {
            if (text[at] != quote) continue;
            if (at + 1 == text.Length || text[at + 1] != quote) break;
            at++;
        }
        return at + 1;
    }

    private static bool Next(CsvReader parser)
    {
        try
        {
            return parser.Read();
        }
        catch (CsvFormatException problem)
        {
            throw OperationError.Bad($"The CSV text is broken near line {problem.LineNumber}: {problem.Message.Split('\n')[0].Trim()}");
        }
    }

    private static string Short(string text) => string.Concat(text.TakeWhile(character => character is not ('\n' or '\r')).Take(60));
}
