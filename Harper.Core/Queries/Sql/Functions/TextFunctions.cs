using System.Text;
using System.Text.RegularExpressions;
using static Harper.Core.Sql.SqlValue;

namespace Harper.Core.Sql.Functions;

/// <summary>Functions of texts. Places begin at 1 and count UTF-16 units, as in the original.</summary>
internal static class TextFunctions
{
    /// <summary>Searching one text in another can take the product of their lengths, and cannot be interrupted.</summary>
    private const long MaxSearchSteps = 1L << 34;

    public static IEnumerable<SqlFunction> All =>
    [
        new("||", 2, 2, (values, run) => Join("", values, run)),
        new("CONCAT", 1, SqlFunction.Many, (values, run) => Join("", values, run), TakesNull: true),
        new("CONCAT_WS", 2, SqlFunction.Many, (values, run) => Join(Text(values[0]) ?? "", values.Skip(1), run), TakesNull: true),
        new("LEN LENGTH", 1, 1, (values, _) => (double)(values[0] is object?[] list ? list.Length : Text(values[0])!.Length)),
        new("INSTR", 2, 2, (values, _) => IndexOf(Text(values[0])!, Text(values[1])!) + 1d),
        new("REPLACE", 3, 3, (values, run) => Replace(Text(values[0])!, Text(values[1])!, Text(values[2])!, run)),
        new("SUBSTRING SUBSTR MID", 2, 3, (values, _) =>
            Part(Text(values[0])!, Number(values[1]) is var from && from >= 1 ? from - 1 : from, values is [_, _, var length] ? Number(length) : int.MaxValue)),
        new("LEFT", 2, 2, (values, _) => Part(Text(values[0])!, 0, Number(values[1]))),
        new("RIGHT", 2, 2, (values, _) => Part(Text(values[0])!, -Number(values[1]), Number(values[1]))),
        new("LIKE", 2, 3, (values, run) =>
            Matches(values[0], run, run.Compiled(values is [_, _, var escape] ? "%" + Text(escape) : "%", Text(values[1])!, Like))),
        new("REGEXP_LIKE", 2, 3, (values, run) =>
            Matches(values[0], run, run.Compiled(values is [_, _, var flags] ? "/" + Text(flags) : "/", Text(values[1])!, Pattern))),
        OfOne("LOWER LCASE", text => text.ToLowerInvariant()), OfOne("UPPER UCASE", text => text.ToUpperInvariant()),
        Trimming("TRIM BTRIM", (text, letters) => text.Trim(letters)), Trimming("LTRIM", (text, letters) => text.TrimStart(letters)),
        Trimming("RTRIM", (text, letters) => text.TrimEnd(letters)),
    ];

    /// <summary>Leaves out nulls.</summary>
    public static string Join(string separator, IEnumerable<object?> values, SqlRun run)
    {
        List<string> texts = [];
        foreach (var text in values.Select(Text).OfType<string>())
        {
            run.Make(2L * (text.Length + separator.Length));
            texts.Add(text);
        }
        return string.Join(separator, texts);
    }

    /// <param name="start">From 0; a negative start counts from the end.</param>
    public static string? Part(string text, double? start, double? length)
    {
        if (start is not { } from || length is not { } most) return null;
        var first = (int)Math.Clamp(from < 0 ? text.Length + from : from, 0, text.Length);
        return text.Substring(first, (int)Math.Clamp(most, 0, text.Length - first));
    }

    public static int IndexOf(string text, string sought) => (long)text.Length * sought.Length > MaxSearchSteps
        ? throw new FormatException("both texts are too long to search one in the other") : text.IndexOf(sought, StringComparison.Ordinal);

    private static SqlFunction OfOne(string names, Func<string, string> apply) => new(names, 1, 1, (values, _) => apply(Text(values[0])!));

    /// <summary>Without letters a text loses its white space.</summary>
    private static SqlFunction Trimming(string names, Func<string, char[]?, string> trim) => new(names, 1, 2, (values, _) =>
        values is [_, ""] ? Text(values[0]) : trim(Text(values[0])!, values is [_, var letters] ? [.. Text(letters)!.Distinct()] : null));

    private static string Replace(string text, string old, string replacement, SqlRun run)
    {
        if (old.Length == 0 || IndexOf(text, old) < 0) return text;
        run.Make(2L * text.AsSpan().Count(old.AsSpan()) * replacement.Length);
        return text.Replace(old, replacement, StringComparison.Ordinal);
    }

    private static object? Matches(object? value, SqlRun run, TextPattern pattern) => Of(pattern.IsMatch(Text(value)!, run));

    /// <summary>Each part between two % takes the first place that fits and is never tried again, so no pattern takes exponential time.</summary>
    /// <param name="language">A percent sign, and the escape character if there is one.</param>
    private static TextPattern Like(string language, string pattern)
    {
        if (language.Length > 2) throw new FormatException("ESCAPE takes one character");
        var regex = new StringBuilder(@"\A(?>");
        for (var index = 0; index < pattern.Length; index++)
        {
            var isEscaped = language is [_, var escape] && pattern[index] == escape && index + 1 < pattern.Length;
            if (isEscaped) index++;
            regex.Append((isEscaped, pattern[index]) switch { (false, '%') => ")(?>.*?", (false, '_') => @"[\uD800-\uDBFF]?.", (_, var letter) => Regex.Escape(letter.ToString()) });
        }
        return Pattern("/is", regex.Append(@"\z)").ToString());
    }

    /// <param name="language">A slash and the flags.</param>
    private static TextPattern Pattern(string language, string pattern)
    {
        var options = language.Skip(1).Aggregate(RegexOptions.CultureInvariant, (all, flag) => all | flag switch
        {
            'i' => RegexOptions.IgnoreCase, 'm' => RegexOptions.Multiline, 's' => RegexOptions.Singleline, _ => throw new FormatException("the flags are i, m and s"),
        });
        try
        {
            return new TextPattern(pattern, options);
        }
        catch (RegexParseException error)
        {
            throw new FormatException(error.Message);
        }
    }
}
