namespace Harper.Core.Sql.Postgres;

/// <summary>The option letters of a regular expression. A later letter overrides an earlier one.</summary>
internal readonly record struct RegexFlags(bool IgnoresCase, bool DotStopsAtNewline, bool AnchorsMatchLines, bool IsExpanded, bool IsLiteral)
{
    public bool CapturesOnlyNamed { get; init; }

    public RegexFlags With(string letters) => letters.Aggregate(this, (flags, letter) => letter switch
    {
        'i' or 'c' => flags with { IgnoresCase = letter == 'i' },
        'x' or 't' => flags with { IsExpanded = letter == 'x' },
        'n' or 'm' or 'p' or 'w' or 's' => flags with { DotStopsAtNewline = letter is not ('w' or 's'), AnchorsMatchLines = letter is not ('p' or 's') },
        'q' => flags with { IsLiteral = true },
        'g' => flags,
        'b' or 'e' => throw PgError.NotServed($"the flag {letter} of a regular expression"),
        _ => throw PgError.BadArgument($"invalid regular expression option: \"{letter}\""),
    });
}
