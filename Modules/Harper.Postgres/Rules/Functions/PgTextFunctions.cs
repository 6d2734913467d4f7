using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.RegularExpressions;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>Functions of texts and bytes. Places count code points.</summary>
internal static partial class PgTextFunctions
{
    public static IEnumerable<PgFunction> All =>
    [
        Total("||", "text text > text", Joined), Strict("||", "text any > text", Joined), Strict("||", "any text > text", Joined),
        Strict("||", "bytea bytea > bytea", a => a.Text(0) + a.Text(1)),
        Lax("concat", "any ... > text", a => TextFunctions.Join("", a.From(0).Select(a.Shown), a.Run)),
        Lax("concat_ws", "text any ... > text", a => a[0] is null ? null : TextFunctions.Join(a.Text(0), a.From(1).Select(a.Shown), a.Run)),
        Lax("format", "text ... > text", a => a[0] is null ? null : Format(a)),
        Total("length char_length character_length", "text > int4", a => Length(a.Text(0))),
        Strict("length octet_length", "bytea > int4", a => a.Text(0).Length / 2),
        Total("octet_length", "bpchar > int4", a => Encoding.UTF8.GetByteCount(a.Text(0))),
        Total("octet_length", "text > int4", a => Encoding.UTF8.GetByteCount(a.Text(0))),
        Shared("lower", "text > text") with { Native = "LOWER" }, Shared("upper", "text > text") with { Native = "UPPER" },
        Shared("initcap", "text > text") with { NeverFails = true }, Shared("reverse", "text > text") with { NeverFails = true },
        Shared("replace", "text text text > text"), Shared("repeat", "text int4 > text"), Shared("starts_with", "text text > bool") with { NeverFails = true },
        Total("btrim", "text text? > text", a => Trimmed(a, start: true, end: true)),
        Total("ltrim", "text text? > text", a => Trimmed(a, start: true, end: false)),
        Total("rtrim", "text text? > text", a => Trimmed(a, start: false, end: true)),
        Strict("substring substr", "text int4 int4? > text", a => a.Whole(2) < 0 ? throw PgError.Of("22011", "negative substring length not allowed")
            : Part(a.Text(0), a.Whole(1) - 1, a.Whole(1) - 1 + a.Whole(2, uint.MaxValue))) with { Intrinsic = Intrinsic.Substring },
        Strict("overlay", "text text int4 int4? > text", a => a.Whole(2) < 1 ? throw PgError.Of("22011", "negative substring length not allowed")
            : Part(a.Text(0), 0, a.Whole(2) - 1) + a.Text(1) + Part(a.Text(0), a.Whole(2) - 1 + a.Whole(3, Length(a.Text(1))), int.MaxValue)),
        Strict("left", "text int4 > text", a => Part(a.Text(0), 0, a.Whole(1) + (a.Whole(1) < 0 ? Length(a.Text(0)) : 0))),
        Strict("right", "text int4 > text", a => Part(a.Text(0), (a.Whole(1) < 0 ? 0 : Length(a.Text(0))) - a.Whole(1), int.MaxValue)),
        Total("strpos position", "text text > int4", a => TextFunctions.IndexOf(a.Text(0), a.Text(1)) is >= 0 and var at ? Length(a.Text(0)[..at]) + 1 : 0),
        Strict("lpad", "text int4 text? > text", a => Padding(a) + Part(a.Text(0), 0, a.Whole(1))),
        Strict("rpad", "text int4 text? > text", a => Part(a.Text(0), 0, a.Whole(1)) + Padding(a)),
        Strict("split_part", "text text int4 > text", a =>
            a.Whole(2) == 0 ? throw PgError.BadArgument("field position must not be zero") : SqlFunction.Find("SPLIT_PART")!.Apply(a.Values, a.Run)),
        Total("translate", "text text text > text", Translated),
        Total("ascii", "text > int4", a => a.Text(0).EnumerateRunes().FirstOrDefault().Value),
        Strict("chr", "int4 > text", a => a.Whole(0) > 0 && Rune.TryCreate((int)a.Whole(0), out var letter) ? letter.ToString()
            : throw PgError.Of("54000", "requested character not valid for encoding")),
        Strict("to_hex", "int4 > text", a => $"{(int)a.Whole(0):x}"), Strict("to_hex", "int8 > text", a => $"{a.Whole(0):x}"),
        Strict("encode", "bytea text > text", a => a.Text(1) == "escape" ? PgByteaFunctions.Escaped(a.Text(0), escapesControls: false)
            : IsHex(a.Text(1)) ? a[0] : Convert.ToBase64String(Convert.FromHexString(a.Text(0)), Base64FormattingOptions.InsertLineBreaks).Replace("\r", "")),
        Strict("decode", "text text > bytea", a => a.Text(1) == "escape" ? Unescaped(a)
            : IsHex(a.Text(1)) ? PgText.Parse("\\x" + a.Text(0), PgType.Bytea, a.Context)
            : Base64.IsValid(a.Text(0)) ? Convert.ToHexStringLower(Convert.FromBase64String(a.Text(0))) : throw PgError.BadArgument("invalid base64")),
        Strict("quote_ident", "text > text", a => PgNames.Quoted(a.Text(0))),
        Lax("quote_nullable", "any > text", a => a[0] is null ? "NULL" : AsLiteral(Cast(a, 0))),
        Strict("quote_literal", "any > text", a => AsLiteral(Cast(a, 0))),
        Strict("parse_ident", "text > _text", a => PgNames.Split(a.Text(0), '.')),
        Strict("gen_random_uuid uuid_generate_v4", "> uuid", a => a.Run.Host.Node.NewId().ToString()) with { Volatility = Volatility.Volatile },
    ];

    /// <summary>The code points from one place up to another, counted from 0.</summary>
    public static string Part(string text, long start, long end)
    {
        var (from, to) = ((int)Math.Clamp(start, 0, text.Length), (int)Math.Clamp(end, 0, text.Length));
        return to <= from ? "" : HasPairs(text) ? string.Concat(text.EnumerateRunes().Take(from..to)) : text[from..to];
    }

    private static bool HasPairs(string text) => text.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF');

    public static int Length(string text) => HasPairs(text) ? text.EnumerateRunes().Count() : text.Length;

    /// <summary>A function that means the same in both dialects.</summary>
    private static PgFunction Shared(string name, string signature) =>
        SqlFunction.Find(name.ToUpperInvariant()) is { } own ? Strict(name, signature, a => own.Apply(a.Values, a.Run)) : throw new ArgumentException(name);

    private static string? Cast(PgArguments a, int place) => a[place] is bool truth ? truth ? "true" : "false" : a.Shown(place);

    private static string Joined(PgArguments a) => Cast(a, 0) + Cast(a, 1);

    private static object Unescaped(PgArguments a) =>
        a.Text(0) is ['\\', 'x', ..] ? throw PgError.BadText(PgType.Bytea, a.Text(0)) : PgText.Parse(a.Text(0), PgType.Bytea, a.Context);

    private static bool IsHex(string form) => form == "hex" || (form == "base64" ? false : throw PgError.NotServed($"the encoding {SqlText.Short(form)}"));

    private static string AsLiteral(string? text) =>
        text is null ? "NULL" : $"{(text.Contains('\\') ? "E" : "")}'{text.Replace("'", "''").Replace("\\", "\\\\")}'";

    private static string Trimmed(PgArguments a, bool start, bool end)
    {
        var letters = a.Text(1, " ").EnumerateRunes().ToHashSet();
        var rest = a.Text(0).AsSpan();
        while (start && Rune.DecodeFromUtf16(rest, out var first, out var length) == OperationStatus.Done && letters.Contains(first)) rest = rest[length..];
        while (end && Rune.DecodeLastFromUtf16(rest, out var last, out var length) == OperationStatus.Done && letters.Contains(last)) rest = rest[..^length];
        return rest.ToString();
    }

    private static string Padding(PgArguments a)
    {
        var (filler, lacking) = (a.Text(2, " "), a.Whole(1) - Length(a.Text(0)));
        if (lacking <= 0 || filler.Length == 0) return "";
        a.Run.Make(4 * lacking);
        return Part(string.Concat(Enumerable.Repeat(filler, (int)(lacking / Length(filler)) + 1)), 0, lacking);
    }

    private static string Translated(PgArguments a)
    {
        var (others, to) = (new Dictionary<Rune, string>(), a.Text(2).EnumerateRunes().ToList());
        foreach (var (place, letter) in a.Text(1).EnumerateRunes().Index()) others.TryAdd(letter, place < to.Count ? to[place].ToString() : "");
        return string.Concat(a.Text(0).EnumerateRunes().Select(letter => others.GetValueOrDefault(letter) ?? letter.ToString()));
    }

    private static string Format(PgArguments a)
    {
        var place = 0;
        return Specifier().Replace(a.Text(0), match =>
        {
            if (match.Value == "%%") return "%";
            place = match.Groups[1].Success ? int.Parse(match.Groups[1].ValueSpan) : place + 1;
            var text = place < a.Count ? a.Shown(place) : throw PgError.BadArgument("too few arguments for format()");
            a.Run.Make(SqlValue.Size(text));
            return match.Value[^1] switch
            {
                's' => text ?? "",
                'L' => AsLiteral(text),
                'I' => PgNames.Quoted(text ?? throw PgError.Of("22004", "null values cannot be formatted as an SQL identifier")),
                _ => throw PgError.NotServed($"{match.Value} in format()", "use %s, %I or %L"),
            };
        });
    }

    [GeneratedRegex(@"%(?:([1-9][0-9]?)\$)?.?")]
    private static partial Regex Specifier();
}
