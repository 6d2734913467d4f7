using System.Globalization;
using System.Text.RegularExpressions;
using Harper.Core.Sql.Postgres;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.TextSearch;

/// <summary>The last argument of ts_headline, such as <c>MaxWords=10, StartSel='&lt;em&gt;'</c>.</summary>
internal sealed partial record HeadlineOptions(
    int MinWords = 15, int MaxWords = 35, int ShortWord = 3, int MaxFragments = 0, bool HighlightAll = false,
    string StartSel = "<b>", string StopSel = "</b>", string FragmentDelimiter = " ... ")
{
    public static HeadlineOptions Parse(string text)
    {
        var (options, end) = (new HeadlineOptions(), 0);
        for (var option = Option().Match(text); option.Success; option = option.NextMatch())
        {
            options = options.With(Unquoted(option.Groups["name"].Value), Unquoted(option.Groups["value"].Value));
            end += option.Length;
        }

        if (text[end..].Any(letter => letter != ',' && !char.IsWhiteSpace(letter)))
            throw PgError.Syntax($"invalid parameter list format: \"{SqlText.Short(text)}\"");
        if (options.HighlightAll) return options;
        if (options.MinWords >= options.MaxWords) throw PgError.BadArgument("MinWords should be less than MaxWords");
        if (options.MinWords <= 0) throw PgError.BadArgument("MinWords should be positive");
        return options is { ShortWord: >= 0, MaxFragments: >= 0 } ? options : throw PgError.BadArgument("ShortWord and MaxFragments should be >= 0");
    }

    [GeneratedRegex("""\G(?>[\s,]*)(?<name>"[^"]*"|(?>[^\s="]+))\s*=\s*(?:E?(?<value>'(?>(?:[^']|'')*)')|(?<value>"(?>(?:[^"]|"")*)"|[^\s'"][^\s,]*))""")]
    private static partial Regex Option();

    private static string Unquoted(string text) => text[0] switch
    {
        '\'' => text[1..^1].Replace("''", "'").Replace(@"\\", @"\"),
        '"' => text[1..^1].Replace("\"\"", "\""),
        _ => text,
    };

    private static int Number(string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : throw PgError.BadText(PgType.Int4, text);

    private HeadlineOptions With(string name, string value) => name.ToLowerInvariant() switch
    {
        "minwords" => this with { MinWords = Number(value) },
        "maxwords" => this with { MaxWords = Number(value) },
        "shortword" => this with { ShortWord = Number(value) },
        "maxfragments" => this with { MaxFragments = Number(value) },
        "highlightall" => this with { HighlightAll = value.ToLowerInvariant() is "1" or "on" or "true" or "t" or "y" or "yes" },
        "startsel" => this with { StartSel = value },
        "stopsel" => this with { StopSel = value },
        "fragmentdelimiter" => this with { FragmentDelimiter = value },
        _ => throw PgError.BadArgument($"unrecognized headline parameter: \"{SqlText.Short(name)}\""),
    };
}
