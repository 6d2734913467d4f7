using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses the names of types.</summary>
internal static class PgTypeParser
{
    public static PgTerm.Cast CastOf(PgTerm value, PgTokens tokens)
    {
        var (at, (name, sizes)) = (tokens.At, Name(tokens));
        var type = PgType.Find(name) ?? throw PgError.NotServed($"the type {name}", at: at);
        return new PgTerm.Cast(value.At, value, tokens.Take("[", "]") || tokens.Take("array") ? type.Array : type, sizes);
    }

    public static PgType Type(PgTokens tokens) => CastOf(new PgTerm.Default(0), tokens).Type;

    /// <summary>A text after its type, such as <c>date '2020-01-05'</c>; null: something else comes next.</summary>
    public static PgTerm? Literal(PgTokens tokens)
    {
        if (tokens.IsAtName && tokens[1].Is("(") && tokens[3].Is(")") && tokens[4].Kind == TokenKind.Text)
            return CastOf(new PgTerm.Default(tokens.At), tokens) with { Value = new PgTerm.Constant(tokens.At, tokens.Text(), PgType.Unknown) };
        if (!tokens.IsAtName
            || !(tokens[1].Kind == TokenKind.Text || tokens.Is("double", "precision") || (tokens[2].Is("time") && tokens[3].Is("zone") && !tokens[1].Is("at"))))
            return null;
        var (at, type, text) = (tokens.At, Type(tokens), tokens.Text());
        if (type == PgType.Interval && tokens.TakeAny("year", "month", "day", "hour", "minute", "second") is { } unit)
            text = long.TryParse(text, out _) && !tokens.Is("to") ? $"{text} {unit}"
                : throw PgError.NotServed("this interval with fields", "write the units into its text", at);
        return new PgTerm.Cast(at, new PgTerm.Constant(at, text, PgType.Unknown), type);
    }

    private static (string Name, int[] Sizes) Name(PgTokens tokens)
    {
        var (name, isQuoted) = tokens.Path()[^1];
        if (name == "double") tokens.Expect("precision");
        if (name is "character" or "char" && tokens.Take("varying")) name = "varchar";
        int[] sizes = tokens.Is("(") ? [.. tokens.Enclosed(tokens.Count)] : [];
        if (name is "time" or "timestamp" && !tokens.Take("without", "time", "zone") && tokens.Take("with", "time", "zone")) name += "tz";
        return name switch
        {
            "int" => ("int4", sizes),
            "decimal" or "dec" => ("numeric", sizes),
            "double" or "float" => (sizes is [<= 24] ? "float4" : "float8", []),
            "char" or "character" when !isQuoted => ("bpchar", sizes is [] ? [1] : sizes),
            _ => (name, sizes),
        };
    }
}
