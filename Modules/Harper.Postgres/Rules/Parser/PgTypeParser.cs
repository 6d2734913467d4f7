using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses the names of types.</summary>
internal static class PgTypeParser
{
    public static PgTerm.Cast CastOf(PgTerm value, PgTokens tokens)
    {
        var path = tokens.Path();
        var (name, sizes) = Name(path[^1], tokens);
        var own = path is [_] or [{ Value: PgCatalog.Own }, _] or [_, { Value: "citext" }] ? PgType.Find(name) : null;
        if (path is [var schema, { Value: "citext" }]) (tokens.ExtensionSchemas ??= []).Add(schema);
        var type = own ?? PgType.Named([.. path[..^1].Select(part => part.Value), name]);
        if (type == PgType.Interval && tokens.IsAny("year", "month", "day", "hour", "minute", "second"))
            throw PgError.NotServed("the type interval with fields", "leave them out", tokens.At);

        // PostgreSQL ignores the bounds of an array's type, and their number.
        var isArray = tokens.Take("array");
        for (; tokens.Take("["); isArray = true)
            if (!tokens.Take("]")) tokens.Before("]", tokens.Count());
        return new PgTerm.Cast(value.At, value, isArray ? type.Array : type, sizes);
    }

    public static PgType Type(PgTokens tokens) => CastOf(new PgTerm.Default(0), tokens).Type;

    /// <summary>A text after its type, such as <c>date '2020-01-05'</c>; null: something else comes next.</summary>
    public static PgTerm? Literal(PgTokens tokens)
    {
        var hasZone = tokens.IsAny("time", "timestamp") && tokens[4].Value is "with" or "without";
        if (tokens.IsAtName && tokens[1].Is("(") && tokens[3].Is(")") && tokens[hasZone ? 7 : 4].Kind == TokenKind.Text)
            return CastOf(new PgTerm.Default(tokens.At), tokens) with { Value = new PgTerm.Constant(tokens.At, tokens.Text(), PgType.Unknown) };
        if (!tokens.IsAtName
            || !(tokens[1].Kind == TokenKind.Text || tokens.Is("double", "precision") || (tokens[2].Is("time") && tokens[3].Is("zone") && !tokens[1].Is("at"))))
            return null;
        var (at, type, text) = (tokens.At, Type(tokens), tokens.Text());
        if (type == PgType.Bit) throw PgError.NotServed("a bit string constant", "cast a string to bit(n)", at);
        if (type == PgType.Interval && tokens.TakeAny("year", "month", "day", "hour", "minute", "second") is { } unit)
            text = long.TryParse(text, out _) && !tokens.Is("to") ? $"{text} {unit}"
                : throw PgError.NotServed("this interval with fields", "write the units into its text", at);
        return new PgTerm.Cast(at, new PgTerm.Constant(at, text, PgType.Unknown), type);
    }

    private static (string Name, int[] Sizes) Name(PgName first, PgTokens tokens)
    {
        var (name, isQuoted) = first;
        var isNational = !isQuoted && (name == "nchar" || (name == "national" && tokens.TakeAny("character", "char") is not null));
        if (isNational) name = "character";
        if (name == "double") tokens.Expect("precision");
        if (name is "character" or "char" or "bit" && tokens.Take("varying")) name = name == "bit" ? "varbit" : "varchar";
        int[] sizes = tokens.Is("(") ? [.. tokens.Enclosed(() => tokens.Take("-") ? -tokens.Count() : tokens.Count())] : [];
        if (name is "time" or "timestamp" && !tokens.Take("without", "time", "zone") && tokens.Take("with", "time", "zone")) name += "tz";
        return name switch
        {
            "int" => ("int4", sizes),
            "bit" when sizes is [] => (name, [1]),
            "decimal" or "dec" => ("numeric", sizes),
            "double" or "float" => (sizes is [<= 24] ? "float4" : "float8", []),
            "char" or "character" when !isQuoted => ("bpchar", sizes is [] ? [1] : sizes),
            _ => (name, sizes),
        };
    }
}
