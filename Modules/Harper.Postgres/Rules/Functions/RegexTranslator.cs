using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Harper.Core.Sql.Postgres;

/// <summary>Translates a regular expression from PostgreSQL's syntax to that of .NET.</summary>
/// <param name="isAscii">Only ASCII characters are letters or spaces, as in the collation C.</param>
internal sealed partial class RegexTranslator(RegexFlags flags, bool isAscii)
{
    /// <summary>One code point.</summary>
    public const string AnyCharacter = @"(?>[\uD800-\uDBFF]?.)";

    /// <summary>The pattern of a bracket expression.</summary>
    public const string Brackets = @"\[\^?\]?(?>\[:[\w<>]+:\]|\\.|[^\]])*\]";

    private const string Escape = @"\\(x[0-9A-Fa-f]+|u[0-9A-Fa-f]{4}|U[0-9A-Fa-f]{8}|[pP]\{\w+\}|0[0-7]{0,2}|[1-3][0-7]{2}|c?.)";
    private const string SurrogatePair = @"[\uD800-\uDBFF].";

    private int _depth, _groups, _groupsInEarlierBranches;

    private string Word => $"[{Class("word")}]";

    private bool FoldsAscii => isAscii && flags.IgnoresCase;

    public static PgRegex Translate(string pattern, string letters, bool isAscii)
    {
        var flags = default(RegexFlags).With(letters);
        if (!flags.IsLiteral && Prefix().Match(pattern) is { Length: > 0 } prefix)
        {
            flags = flags.With(prefix.Value == "***=" ? "q" : prefix.Groups["letters"].Value);
            pattern = pattern[prefix.Length..];
        }

        if (flags.IsLiteral) pattern = Regex.Escape(pattern);
        else if (flags.IsExpanded) pattern = Layout().Replace(pattern, "${kept}");
        var translated = Token().Replace(pattern, new RegexTranslator(flags, isAscii).Translate);
        return new PgRegex(PgRegex.Compile(flags.IgnoresCase && !isAscii ? "(?i)" + translated : translated), pattern);
    }

    /// <summary>The character that an escape such as <c>\x41</c> stands for. Any other token is returned as it is.</summary>
    private static string Unescaped(string token)
    {
        if (token is not ['\\', 'x' or 'u' or 'U', _, ..]) return token switch { @"\b" => @"\x08", @"\B" => @"\\", @"\_" => "_", _ => token };
        if (!int.TryParse(token.AsSpan(2), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var code) || code is < 0 or > 0x10FFFF)
            throw PgError.Of("2201B", "invalid regular expression: invalid escape \\ sequence");
        return code > 0xFFFF || char.IsAsciiLetter((char)code) ? char.ConvertFromUtf32(code) : $"\\u{code:X4}";
    }

    private static string Except(string excluded) => $"(?:(?!{excluded}){AnyCharacter})";

    private string Translate(Match token)
    {
        TrackGroups(token.Value);
        return Unescaped(token.Value) switch
        {
            "." => flags.DotStopsAtNewline ? Except(@"\n") : AnyCharacter,
            "^" or "$" when flags.AnchorsMatchLines => $"(?m:{token.Value})",
            "$" or @"\Z" => @"\z",
            @"\m" or "[[:<:]]" => $"(?<!{Word})(?={Word})",
            @"\M" or "[[:>:]]" => $"(?<={Word})(?!{Word})",
            @"\y" => $"(?(?<={Word})(?!{Word})|(?={Word}))",
            @"\Y" => $"(?(?<={Word})(?={Word})|(?!{Word}))",
            ['\\', 'd' or 's' or 'w' or 'D' or 'S' or 'W'] shorthand => Set(shorthand),
            ['[', '^', _, .., ']'] set => Except(Set(set[2..^1]) + (flags.DotStopsAtNewline ? @"|\n" : "")),
            ['[', _, .., ']'] set => Set(set[1..^1]),
            ['\\', >= '1' and <= '9'] when FoldsAscii => throw PgError.NotServed("a case-insensitive back reference in the collation C"),
            [var letter] when FoldsAscii && char.IsAsciiLetter(letter) => $"[{char.ToLowerInvariant(letter)}{char.ToUpperInvariant(letter)}]",
            var other => char.IsHighSurrogate(other[0]) ? $"(?:{other})" : other,
        };
    }

    private void TrackGroups(string token)
    {
        if (token[0] == '(') _depth++;
        if (token == "(") _groups++;
        if (token == ")") _depth--;
        if (token == "|" && _depth == 0) _groupsInEarlierBranches = _groups;
        if (token is ['\\', >= '1' and <= '9'] && token[1] - '0' <= _groupsInEarlierBranches)
            throw PgError.NotServed("a back reference to a group in another branch of a regular expression");
    }

    /// <summary>A class of .NET matches one UTF-16 unit, so the members that may take two become alternatives.</summary>
    private string Set(string members)
    {
        var units = new StringBuilder();
        List<string> alternatives = [];
        foreach (Match member in Member().Matches(members))
        {
            var first = Unescaped(member.Groups["first"].Value);
            var last = member.Groups["last"].Success ? Unescaped(member.Groups["last"].Value) : first;
            if (first is ['\\', 'D' or 'S' or 'W']) alternatives.Add(Except(Set(first.ToLowerInvariant())));
            else if (char.IsHighSurrogate(first[0]) && char.IsHighSurrogate(last[0])) alternatives.Add(PairRange(first, last));
            else if (char.IsHighSurrogate(last[0])) alternatives.AddRange($@"(?![\uD800-\uDFFF])[{Unit(first)}-\uFFFF]", PairRange("\U00010000", last));
            else units.Append(first == last ? Unit(first) : $"{Unit(first)}-{Unit(last)}");
        }

        if (units.Length > 0) alternatives.Add($"[{units}]");
        if (units.Length > 0 && FoldsAscii) alternatives.Add($"(?=[A-Za-z])(?i:[{units}])");
        return $"(?>{string.Join('|', alternatives)})";
    }

    private static string PairRange(string first, string last) =>
        $@"(?!{first[0]}[^{first[1]}-\uDFFF]|{last[0]}[^\uDC00-{last[1]}])[{first[0]}-{last[0]}].";

    private string Unit(string member) => member switch
    {
        ['[', ':', .. var name, ':', ']'] => Class(name),
        @"\d" => Class("digit"),
        @"\s" => Class("space"),
        @"\w" => Class("word"),
        "[" or "]" or "^" or "-" => "\\" + member,
        _ => member,
    };

    private string Class(string name) => name switch
    {
        "alpha" => isAscii ? "A-Za-z" : @"\p{L}",
        "digit" => "0-9",
        "alnum" => Class("alpha") + "0-9",
        "word" => isAscii ? "A-Za-z0-9_" : @"\w",
        "upper" => isAscii ? "A-Z" : @"\p{Lu}",
        "lower" => isAscii ? "a-z" : @"\p{Ll}",
        "space" => isAscii ? @"\t-\r " : @"\s",
        "blank" => @"\t ",
        "punct" => isAscii ? @"!-/:-@\[-`{-~" : @"\p{P}\p{S}",
        "xdigit" => "0-9A-Fa-f",
        "ascii" => @"\x00-\x7F",
        "cntrl" => @"\p{Cc}",
        _ => throw PgError.NotServed($"the class [:{name}:]"),
    };

    [GeneratedRegex(@"\A(\*\*\*=|(\*\*\*:)?(\(\?(?<letters>[a-z]+)\))?)")]
    private static partial Regex Prefix();

    [GeneratedRegex($@"(?<kept>\\.|{Brackets})|\s|#[^\n]*", RegexOptions.Singleline)]
    private static partial Regex Layout();

    [GeneratedRegex($@"{Escape}|{Brackets}|\(\??|{SurrogatePair}|.", RegexOptions.Singleline)]
    private static partial Regex Token();

    [GeneratedRegex($@"(?<first>\[:\w+:\]|\\[dswDSW])|(?<first>{Escape}|{SurrogatePair}|.)(-(?<last>{Escape}|{SurrogatePair}|.))?", RegexOptions.Singleline)]
    private static partial Regex Member();
}
