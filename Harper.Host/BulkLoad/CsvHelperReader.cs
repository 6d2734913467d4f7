using System.Globalization;
using CsvHelper;
using CsvHelper.Configuration;
using CsvHelper.Delegates;
using Harper.Core.BulkLoad;
using Harper.Core.Operations;

namespace Harper.Host.BulkLoad;

/// <summary>
/// Reads CSV with CsvHelper, which bounds the length of a field but not of a row (see <see cref="BoundedRows"/>), and guesses old encodings with UTF.Unknown.
/// </summary>
public sealed class CsvHelperReader : ICsvReader
{
    public IEnumerable<string[]> Read(TextReader text) => Read(text, new CsvLayout()).Select(row => row.Cells);

    public IEnumerable<CsvRow> Read(TextReader text, CsvLayout layout)
    {
        if (text.Peek() == '\uFEFF') text.Read();
        var badCells = new List<string>();
        using var parser = new CsvParser(new BoundedRows(text, layout.Separator, layout.IsPadded, layout.Quote), Configuration(layout, badCells));
        while (Next(parser)) yield return RowOf(parser, layout, badCells);
    }

    public char? ProposeSeparator(string sample)
    {
        var configuration = new CsvConfiguration(CultureInfo.InvariantCulture) { DetectDelimiter = true, DetectDelimiterValues = [",", ";", "\t", "|"], Delimiter = "\0" };
        return ConfigurationFunctions.GetDelimiter(new GetDelimiterArgs(sample, configuration)) is [var separator] && separator != '\0' ? separator : null;
    }

    public EncodingGuess? GuessEncoding(byte[] sample) => LetterReading.Guess(sample);

    private static CsvConfiguration Configuration(CsvLayout layout, List<string> badCells) => new(CultureInfo.InvariantCulture)
    {
        Delimiter = layout.Separator.ToString(),
        Quote = layout.Quote,
        Escape = layout.Quote,
        HasHeaderRecord = false,
        IgnoreBlankLines = true,
        DetectColumnCountChanges = false,
        TrimOptions = layout.IsPadded ? TrimOptions.Trim : TrimOptions.None,
        MaxFieldSize = BoundedRows.MaxRow,
        BadDataFound = bad => badCells.Add(bad.Field),
    };

    private static CsvRow RowOf(CsvParser parser, CsvLayout layout, List<string> badCells)
    {
        badCells.Clear();
        var cells = parser.Record!;
        if (badCells.Count > 0) Restore(cells, badCells, layout.Quote, parser.RawRow);
        if (!layout.WithQuotes) return new CsvRow(cells, parser.RawRow);
        var raw = parser.RawRecord;
        var ending = raw switch
        {
            [.., '\r'] or [.., '\r', '\n'] => RowEnding.CarriageReturn,
            [.., '\n'] => RowEnding.LineFeed,
            _ => RowEnding.EndOfFile,
        };
        return new CsvRow(cells, parser.RawRow, QuotesOf(raw, cells, layout)) { Ending = ending };
    }

    /// <summary>
    /// Puts quotes back into values. A quote inside a value is a letter like any other (<c>5" pipe</c>), but the parser removes some of them if the value
    /// begins with a quote.
    /// </summary>
    private static void Restore(string[] cells, List<string> badCells, char quote, int line)
    {
        var isOpen = false;
        foreach (var bad in badCells)
        {
            var value = bad.Trim();
            var isOdd = value.Count(character => character == quote) % 2 == 1;
            var isClosed = value.Length > 1 && value.EndsWith(quote);
            // A quote opened the value and none closed it: the value has swallowed the lines below, or was split at a separator that is part of it.
            if (value.StartsWith(quote) ? value.AsSpan().ContainsAny('\n', '\r') || (isOdd && !isClosed) : isOpen && isOdd && isClosed)
                throw OperationError.Bad(
                    $"Line {line - bad.Count(character => character == '\n')} has a quote at '{Short(value)}' that does not end where its value does: close it, or write a quote within a value in quotes twice");
            if (!value.StartsWith(quote)) continue;
            isOpen |= !isClosed;
            var index = Array.FindIndex(cells, cell => IsSameButQuotes(cell, value, quote));
            if (index >= 0) cells[index] = isClosed ? value[1..^1].Replace($"{quote}{quote}", $"{quote}", StringComparison.Ordinal) : bad;
        }
    }

    private static bool IsSameButQuotes(string cell, string value, char quote) =>
        cell.Trim().Where(character => character != quote).SequenceEqual(value.Where(character => character != quote));

    private static bool[] QuotesOf(string record, string[] cells, CsvLayout layout)
    {
        var (quote, separator) = (layout.Quote, layout.Separator);
        var quoted = new bool[cells.Length];
        var at = 0;
        for (var i = 0; i < cells.Length && at < record.Length; i++)
        {
            while (at < record.Length && record[at] == ' ' && separator != ' ') at++;
            quoted[i] = at < record.Length && record[at] == quote;
            if (quoted[i])
            {
                for (at++; at < record.Length; at++)
                {
                    if (record[at] != quote) continue;
                    if (at + 1 == record.Length || record[at + 1] != quote) break;
                    at++;
                }
            }
            while (at < record.Length && record[at] != separator) at++;
            at++;
        }
        return quoted;
    }

    private static bool Next(CsvParser parser)
    {
        try
        {
            return parser.Read();
        }
        catch (CsvHelperException problem)
        {
            throw OperationError.Bad($"The CSV text is broken near line {parser.RawRow}: {problem.Message.Split('\n')[0].Trim()}");
        }
    }

    private static string Short(string text) => string.Concat(text.TakeWhile(character => character is not ('\n' or '\r')).Take(60));
}
