using System.Globalization;

namespace Harper.Core.BulkLoad;

/// <summary>Finds keys of a file that differ as texts but are one number, such as 1.1 and 1.10. As numbers, one of their records would be lost.</summary>
internal sealed class KeySpellings
{
    /// <summary>A survey keeps only so many keys, so that it needs little memory. <see cref="Search"/> compares the others, in turns.</summary>
    private const int MostKept = 100_000, MostTurns = 16;

    private const int NoForm = -1;

    private readonly Dictionary<double, int> _spellings = [];
    private bool _hasFractions;
    private int _form;
    private long _count;

    /// <returns>An earlier key is the same number, written otherwise.</returns>
    public bool Collides(string cell, NumberMarks marks)
    {
        var form = FormOf(cell);
        _form = _count++ == 0 || form == _form ? form : NoForm;
        _hasFractions |= marks != NumberMarks.Whole;
        if (!_hasFractions && _spellings.Count == MostKept) return false;

        // Whether a mark before three digits separates thousands is known only after the last line.
        if ((marks & (NumberMarks.Whole | NumberMarks.Point | NumberMarks.Comma)) == 0) return false;
        if (NumberOf(cell, marks.HasFlag(NumberMarks.Comma) ? ',' : '.') is not { } number) return false;
        if (_spellings.TryGetValue(number, out var earlier)) return earlier != SpellingOf(cell);
        if (_spellings.Count < MostKept) _spellings[number] = SpellingOf(cell);
        return false;
    }

    /// <summary>
    /// Reads the keys again if the survey could not keep all, and returns one that collides. Of two such keys one is not the usual spelling of its number, so
    /// each turn keeps some of the unusual ones, and the next compares all keys with them.
    /// </summary>
    public (string Cell, CsvRow Row)? Search(IEnumerable<(string Cell, CsvRow Row)> keys, char decimalMark)
    {
        if (_form != NoForm || _count == _spellings.Count) return null;
        var most = Math.Max(MostKept, _count / MostTurns);
        Dictionary<double, int> kept = [];
        for (var from = 0L; from == 0 || kept.Count > 0; from += most)
        {
            var (next, unusual) = (new Dictionary<double, int>(), 0L);
            foreach (var (cell, row) in keys)
            {
                if (NumberOf(cell, decimalMark) is not { } number) continue;
                if (kept.TryGetValue(number, out var other) && other != SpellingOf(cell)) return (cell, row);
                if (unusual < from + most && !IsUsual(cell, number, decimalMark) && unusual++ >= from) next[number] = SpellingOf(cell);
            }
            kept = next;
        }
        return null;
    }

    /// <summary>Stands for the mark and the number of digits after it. Different keys of one form are different numbers.</summary>
    private static int FormOf(string cell)
    {
        var digits = cell.AsSpan(cell is ['-', not '0', ..] ? 1 : 0);
        var at = digits.IndexOfAnyExceptInRange('0', '9');
        if (at < 0) return 0;
        return at > 0 && digits[at] is '.' or ',' && !digits[(at + 1)..].ContainsAnyExceptInRange('0', '9') ? ((digits.Length - at) << 8) | digits[at] : NoForm;
    }

    private static bool IsUsual(string cell, double number, char decimalMark) =>
        cell.Trim() == (number == 0 ? "0" : number.ToString(CultureInfo.InvariantCulture).Replace('.', decimalMark));

    private static int SpellingOf(string cell) => string.GetHashCode(cell.AsSpan().Trim(), StringComparison.Ordinal);

    private static double? NumberOf(string cell, char decimalMark)
    {
        Span<char> plain = stackalloc char[SpelledNumber.MaxWritten];
        var length = SpelledNumber.Write(cell, decimalMark, plain);
        return double.TryParse(plain[..length], NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;
    }
}
