using System.Text;

namespace Harper.Core.Sql.Postgres;

/// <summary>The code points that one atom of a regular expression matches.</summary>
/// <param name="isAscii">Only ASCII letters have cases, as in the collation C.</param>
internal sealed class CharacterSet(bool ignoresCase, bool isAscii)
{
    public static readonly CharacterSet Any = new(ignoresCase: false, isAscii: false) { IsNegated = true };

    private const int LastCased = 0x1E943;

    /// <summary>For each character, the others whose uppercase or lowercase form it is.</summary>
    private static readonly Lazy<ILookup<int, int>> OtherCases = new(() => Enumerable.Range(0, LastCased + 1)
        .Where(code => ToLower(code) != code || ToUpper(code) != code)
        .SelectMany(code => new[] { ToLower(code), ToUpper(code) }, (code, form) => (code, form))
        .ToLookup(pair => pair.form, pair => pair.code));

    private readonly List<(int First, int Last)> _ranges = new(1);
    private List<Predicate<int>>? _classes;
    private bool _exceedsAscii;

    public bool IsNegated { get; set; }

    public bool IgnoresCase => ignoresCase;

    /// <summary>The steps that one test takes.</summary>
    public int Cost => 1 + _ranges.Count + (8 * (_classes?.Count ?? 0));

    /// <summary>Its only member, apart from the other case of an ASCII letter.</summary>
    public char? Literal => !IsNegated && _classes is null && _ranges is [var (first, last)]
        && first == last && first < (ignoresCase ? 0x80 : 0xD800) ? (char)first : null;

    /// <summary>The invariant culture omits the mappings that do not round-trip.</summary>
    public static int ToLower(int code) => code == 'İ' ? 'i' : Rune.TryCreate(code, out var rune) ? Rune.ToLowerInvariant(rune).Value : code;

    public void Add(int code) => Add(code, code);

    public void Add(int first, int last)
    {
        _ranges.Add((first, last));
        _exceedsAscii |= last >= 0x80;
    }

    public void Add(Predicate<int> members) => (_classes ??= []).Add(members);

    public bool Contains(int code) => IsNegated != (IsInRanges(code) || IsInClasses(code) || (ignoresCase && HasOtherCase(code)));

    private static int ToUpper(int code) => code switch
    {
        'ı' => 'I',
        'ſ' => 'S',
        '\u00B5' => '\u039C',
        _ => Rune.TryCreate(code, out var rune) ? Rune.ToUpperInvariant(rune).Value : code,
    };

    private bool HasOtherCase(int code) => _exceedsAscii && !isAscii
        ? OtherCases.Value[code].Any(IsInRanges)
        : code < 0x80 && char.IsAsciiLetter((char)code) && IsInRanges(code ^ 0x20);

    private bool IsInRanges(int code)
    {
        foreach (var (first, last) in _ranges)
            if (code >= first && code <= last) return true;
        return false;
    }

    private bool IsInClasses(int code)
    {
        for (var index = 0; index < _classes?.Count; index++)
            if (_classes[index](code)) return true;
        return false;
    }
}
