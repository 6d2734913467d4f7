using System.Globalization;

namespace Harper.Core.BulkLoad;

/// <summary>Finds keys of a file that differ as texts but are one number, such as 1.1 and 1.10. As numbers, one of their records would be lost.</summary>
internal sealed class KeySpellings
{
    /// <summary>Later keys are only compared with these, so that a survey needs little memory.</summary>
    private const int MostKept = 100_000;

    private readonly Dictionary<double, int> _spellings = [];
    private bool _hasFractions;

    /// <returns>An earlier key is the same number, written otherwise.</returns>
    public bool Collides(string cell, NumberMarks marks)
    {
        _hasFractions |= marks != NumberMarks.Whole;
        if (!_hasFractions && _spellings.Count == MostKept) return false;

        // Whether a mark before three digits separates thousands is known only after the last line.
        if ((marks & (NumberMarks.Whole | NumberMarks.Point | NumberMarks.Comma)) == 0) return false;
        Span<char> plain = stackalloc char[SpelledNumber.MaxWritten];
        var length = SpelledNumber.Write(cell, marks.HasFlag(NumberMarks.Comma) ? ',' : '.', plain);
        if (!double.TryParse(plain[..length], NumberStyles.Float, CultureInfo.InvariantCulture, out var number)) return false;
        var spelling = string.GetHashCode(cell.AsSpan().Trim(), StringComparison.Ordinal);
        if (_spellings.TryGetValue(number, out var earlier)) return earlier != spelling;
        if (_spellings.Count < MostKept) _spellings[number] = spelling;
        return false;
    }
}
