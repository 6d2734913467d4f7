using System.Text;
using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>Reads the characters, escapes and bracket expressions of a regular expression.</summary>
internal sealed class RegexReader(string pattern, RegexFlags flags, bool isAscii)
{
    private const string BadEscape = "invalid escape \\ sequence", OpenBracket = "brackets [] not balanced";

    public RegexFlags Flags { get; set; } = flags;

    public int Position { get; set; }

    public ReadOnlySpan<char> Rest => pattern.AsSpan(Position);

    public static OperationError Invalid(string reason) => PgError.Of("2201B", $"invalid regular expression: {reason}");

    public bool Take(string token)
    {
        if (!Rest.StartsWith(token, StringComparison.Ordinal)) return false;
        Position += token.Length;
        return true;
    }

    /// <summary>Reads past a terminator, and returns the text before it.</summary>
    public string Until(string terminator, string error = BadEscape)
    {
        var length = Rest.IndexOf(terminator, StringComparison.Ordinal);
        var text = length >= 0 ? Rest[..length].ToString() : throw Invalid(error);
        Position += length + terminator.Length;
        return text;
    }

    /// <summary>Skips comments, and white space in the expanded syntax.</summary>
    public void SkipLayout()
    {
        while (Rest is [var next, ..])
        {
            if (Take("(?#")) SkipPast(')');
            else if (Flags.IsExpanded && next == '#') SkipPast('\n');
            else if (Flags.IsExpanded && CharacterClasses.IsSpace(next)) Position++;
            else break;
        }

        void SkipPast(char end) => Position += Rest.Contains(end) ? Rest.IndexOf(end) + 1 : Rest.Length;
    }

    /// <summary>Returns null if there are too few digits.</summary>
    public int? Number(int radix = 10, int minDigits = 1, int maxDigits = int.MaxValue)
    {
        var (value, digits) = (0L, 0);
        for (; digits < maxDigits && Rest is [var next, ..]; digits++, Position++)
        {
            var digit = "0123456789abcdef".AsSpan(0, radix).IndexOf(char.ToLowerInvariant(next));
            if (digit < 0) break;
            value = Math.Min((value * radix) + digit, int.MaxValue - 1);
        }

        return digits >= minDigits ? (int)value : null;
    }

    /// <summary>Reads an atom that matches one character.</summary>
    public CharacterSet Set()
    {
        var set = new CharacterSet(Flags.IgnoresCase, isAscii);
        if (Flags.IsLiteral) set.Add(CodePoint());
        else if (Take(".")) Negate(set);
        else if (Take("[")) Brackets(set);
        else if (ClassEscape() is { } members) set.Add(members);
        else set.Add(Character());
        return set;
    }

    private void Negate(CharacterSet set)
    {
        set.IsNegated = true;
        if (Flags.DotStopsAtNewline) set.Add('\n');
    }

    private void Brackets(CharacterSet set)
    {
        if (Take("^")) Negate(set);
        do
        {
            if (Rest.IsEmpty) throw Invalid(OpenBracket);
            if (BracketClass() is { } members)
            {
                set.Add(members);
                continue;
            }

            var first = BracketCharacter();
            var last = Rest is ['-', not ']', ..] && Take("-") ? RangeEnd() : first;
            if (last is null || last < first) throw Invalid("invalid character range");
            set.Add(first, last.Value);
        }
        while (!Take("]"));

        int? RangeEnd() => BracketClass() is null ? BracketCharacter() : null;
    }

    private Predicate<int>? BracketClass()
    {
        if (!Rest.Contains(":]", StringComparison.Ordinal) || !Take("[:")) return ClassEscape();
        var name = Until(":]");
        return CharacterClasses.Named(Flags.IgnoresCase && name is "upper" or "lower" ? "alpha" : name, isAscii);
    }

    private int BracketCharacter()
    {
        if (Rest is not ['[', ('.' or '=') and var mark, .. var after]) return Character();
        if (!after.Contains($"{mark}]", StringComparison.Ordinal)) return Character();
        Position += 2;
        var element = CodePoint();
        return Take($"{mark}]") ? element : throw PgError.NotServed("a named collating element", "write the character itself");
    }

    private Predicate<int>? ClassEscape()
    {
        if (Rest is not ['\\', var letter, ..] || !"dswpDSWP".Contains(letter, StringComparison.Ordinal)) return null;
        Position += 2;
        var members = char.ToLowerInvariant(letter) switch
        {
            'd' => CharacterClasses.Named("digit", isAscii),
            's' => CharacterClasses.Named("space", isAscii),
            'w' => CharacterClasses.Named("word", isAscii),
            _ => Take("{") ? CharacterClasses.Property(Until("}"), Flags.IgnoresCase) : throw Invalid(BadEscape),
        };
        return char.IsLower(letter) ? members : code => !members(code);
    }

    private int Character()
    {
        if (!Take("\\")) return CodePoint();
        if (Rest is [>= '0' and <= '7', ..]) return Number(radix: 8, maxDigits: Rest[0] <= '3' ? 3 : 2)!.Value;
        var letter = CodePoint();
        var code = letter switch
        {
            'a' => '\a',
            'b' => '\b',
            'B' => '\\',
            'c' => CodePoint() & 0x1F,
            'e' => '\e',
            'f' => '\f',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\v',
            'u' => Number(radix: 16, 4, 4),
            'U' => Number(radix: 16, 8, 8),
            'x' => Number(radix: 16),
            _ => letter < 128 && char.IsAsciiLetterOrDigit((char)letter) ? null : letter,
        };
        return code is <= 0x10FFFF ? code.Value : throw Invalid(BadEscape);
    }

    private int CodePoint()
    {
        if (Rest.IsEmpty) throw Invalid(BadEscape);
        Rune.DecodeFromUtf16(Rest, out var rune, out var length);
        Position += length;
        return rune.Value;
    }
}
