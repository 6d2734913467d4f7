using System.Globalization;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses the options of a sequence or of an identity.</summary>
internal sealed class PgSequenceParser(PgTokens tokens)
{
    public PgSequenceOptions Options()
    {
        var options = new PgSequenceOptions();
        while (With(options) is { } more) options = more;
        return options;
    }

    /// <summary>Adds the next option; null: something else comes next.</summary>
    public PgSequenceOptions? With(PgSequenceOptions options)
    {
        if (tokens.Take("no", "minvalue")) return options with { Least = new(null) };
        if (tokens.Take("no", "maxvalue")) return options with { Most = new(null) };
        if (tokens.Take("no", "cycle")) return options with { Cycles = false };
        if (tokens.Take("owned", "by")) return options with { Owner = tokens.Take("none") ? [] : tokens.ObjectPath() };
        if (tokens.Take("sequence", "name")) return options with { Name = tokens.ObjectPath() };
        return tokens.TakeAny("as", "increment", "minvalue", "maxvalue", "start", "restart", "cache", "cycle") switch
        {
            "as" => options with { Type = PgTypeParser.Type(tokens) },
            "increment" => options with { Increment = NumberAfter("by") },
            "minvalue" => options with { Least = new(Number()) },
            "maxvalue" => options with { Most = new(Number()) },
            "start" => options with { Start = NumberAfter("with") },
            "restart" => options with { Restart = new(tokens.IsAny("with", "-") || tokens.Current.Kind == TokenKind.Number ? NumberAfter("with") : null) },
            "cache" => options with { Cache = Number() },
            "cycle" => options with { Cycles = true },
            _ => null,
        };
    }

    private long NumberAfter(string optional)
    {
        tokens.Take(optional);
        return Number();
    }

    private long Number()
    {
        var digits = tokens.TakeAny("-", "+") + (tokens.Current.Kind == TokenKind.Number ? tokens.Take().Value : throw tokens.Unexpected());
        return long.TryParse(digits, CultureInfo.InvariantCulture, out var number) ? number
            : throw PgError.Of("22003", $"value \"{SqlText.Short(digits)}\" is out of range for type bigint");
    }
}
