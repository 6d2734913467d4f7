using System.Buffers;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.RegularExpressions;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

/// <summary>The values of each type as PostgreSQL prints and reads them.</summary>
internal static partial class PgText
{
    private const int MaxChars = 16 << 20;

    private static readonly SearchValues<char> OfArrays = SearchValues.Create("{},\"\\ \t\n\r\v\f"), OfRecords = SearchValues.Create("(),\"\\ \t\n\r\v\f");

    public static string Of(object value, PgType type, PgContext context) => type.Form switch
    {
        PgForm.Truth => value is bool truth ? truth ? "t" : "f" : throw PgValue.Misfit(value, "a boolean"),
        PgForm.Whole => type.IsInteger ? Fitting(value, type).ToString() : context.Catalog.NameOf(PgValue.Long(value), type),
        PgForm.Float => OfFloat(PgValue.Float(value), type),
        PgForm.Numeric => value.ToString()!,
        PgForm.Interval => IntervalStyles.Text((PgInterval)value, context.Settings),
        PgForm.Bytes when context.Settings["bytea_output"] == "escape" => PgByteaFunctions.Escaped((string)value, escapesControls: true),
        PgForm.Bytes => "\\x" + value,
        PgForm.Time => PgTime.EndlessText(value) ?? PgTime.Text(PgTime.Of(value), type, context.Zone),
        PgForm.List when type.First == 0 => string.Join(' ', (object?[])value),
        PgForm.List => $"{{{Join(",", ((object?[])value).Select(item => item is null ? "NULL" : AsElement(Of(item, type.Element!, context))))}}}",
        PgForm.Record =>
            $"({Join(",", ((object?[])value).Zip(type.Fields, (item, field) => item is null ? "" : AsField(Of(item, field.Type, context))))})",
        _ => PgValue.Text(value),
    };

    public static object Parse(string text, PgType type, PgContext context) => type.Form switch
    {
        PgForm.Truth => Truth(text),
        PgForm.Whole when text.Length < 19 && !text.EndsWith('\0') && long.TryParse(text, out var small) => PgValue.Whole(small, type),
        PgForm.Whole when text.Length < 200 && BigInteger.TryParse(text, out var whole) => PgValue.Whole(Int128.CreateSaturating(whole), type),
        PgForm.Whole => type.IsInteger || type == PgType.ObjectId ? throw PgError.BadText(type, text) : (double)context.Catalog.OidOf(text, type),
        PgForm.Float => Float(text, type),
        PgForm.Numeric => PgNumeric.Parse(text),
        PgForm.Interval => IntervalStyles.Parse(text, context.Settings),
        PgForm.Bytes => Bytes(text),
        PgForm.Uuid => Uuid(text),
        PgForm.Json => PgJson.Parse(text) is var document && type == PgType.Json ? text : PgJson.Normal(document),
        PgForm.Time => PgTime.Endless(text, type) ?? PgTime.Value(PgTime.Parse(text, type, context)),
        PgForm.Ranked => Ranked(text, type),
        PgForm.List => (type.First == 0 ? text.Split(' ', StringSplitOptions.RemoveEmptyEntries) : Elements(text.Trim()))
            .Select(item => item is null ? null : Parse(item, type.Element!, context)).ToArray(),
        PgForm.Record => throw PgError.NotServed("input of anonymous composite types"),
        _ => type == PgType.Letter && text.Length > 0 ? SingleByte(text) : text,
    };

    /// <summary>Quotes double at each level of a value, and an exponent becomes many digits, so a short value can have a huge text.</summary>
    public static string Join(string separator, IEnumerable<string> parts)
    {
        var length = 0L;
        return string.Join(separator, parts.Select(part => (length += part.Length) <= MaxChars ? part
            : throw PgError.Of("54000", $"an array, a row or a JSON document has at most {MaxChars >> 20} million characters")));
    }

    public static long Fitting(object value, PgType type) =>
        PgValue.Long(value) is var whole && whole >= type.Range.Least && whole <= type.Range.Most ? whole : throw PgValue.Misfit(value, $"of type {type}");

    public static bool Truth(string text) => text.Trim().ToLowerInvariant() switch
    {
        "t" or "tr" or "tru" or "true" or "y" or "ye" or "yes" or "on" or "1" => true,
        "f" or "fa" or "fal" or "fals" or "false" or "n" or "no" or "of" or "off" or "0" => false,
        _ => throw PgError.BadText(PgType.Bool, text),
    };

    public static PgRankedText Ranked(string text, PgType type)
    {
        if (type == PgType.Inet) return InetText.Parse(text) is { } address ? new(address.ToString(), address.Rank) : throw PgError.BadText(type, text);
        return type.Ranking!.RankOf(text) is { } rank ? new(text, rank)
            : throw PgError.Of("22P02", $"invalid input value for enum {type}: \"{SqlText.Short(text)}\"");
    }

    private static string Uuid(string text)
    {
        var digits = text.Trim();
        if (digits is ['{', .., '}'] or ['(', .., ')']) digits = digits[1..^1];
        if (!UuidDigits().IsMatch(digits)) throw PgError.BadText(PgType.Uuid, text);
        return Guid.ParseExact(digits.Replace("-", "", StringComparison.Ordinal), "N").ToString();
    }

    [GeneratedRegex(@"\A[0-9A-Fa-f]{4}(?:-?[0-9A-Fa-f]{4}){7}\z")]
    private static partial Regex UuidDigits();

    /// <summary>A <c>"char"</c> is one byte. Outside ASCII it is written as an octal escape.</summary>
    private static string SingleByte(string text)
    {
        var isEscape = text is ['\\', >= '0' and <= '7', >= '0' and <= '7', >= '0' and <= '7'];
        var value = isEscape ? Convert.ToInt32(text[1..], 8) & 0xFF : Encoding.UTF8.GetBytes(text)[0];
        return value switch { 0 => "", < 0x80 => char.ToString((char)value), _ => "\\" + Convert.ToString(value, 8) };
    }

    private static double Float(string text, PgType type)
    {
        PgError.RefuseEndless(text);
        if (!double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)) throw PgError.BadText(type, text);
        if (type == PgType.Float4) number = (float)number;
        return double.IsFinite(number) && (number != 0 || !text.Split('e', 'E')[0].AsSpan().ContainsAnyInRange('1', '9')) ? number
            : throw PgError.OutOfRange(type);
    }

    /// <summary>The shortest digits, with an exponent from as many digits on as the type always keeps.</summary>
    private static string OfFloat(double number, PgType type)
    {
        var text = type == PgType.Float4 ? ((float)number).ToString(CultureInfo.InvariantCulture) : number.ToString(CultureInfo.InvariantCulture);
        if (text.Contains('E')) return text.Replace('E', 'e');
        if (Math.Abs(number) < (type == PgType.Float4 ? 1e6 : 1e15) || !double.IsFinite(number)) return text;
        var parts = text.TrimStart('-').Split('.');
        return $"{(number < 0 ? "-" : "")}{string.Concat(parts).Insert(1, ".").TrimEnd('0').TrimEnd('.')}e+{parts[0].Length - 1:00}";
    }

    private static string AsElement(string text) =>
        text.Length == 0 || text.AsSpan().ContainsAny(OfArrays) || text.Equals("null", StringComparison.OrdinalIgnoreCase) ? Quoted(text, "\\\"") : text;

    private static string AsField(string text) => text.Length == 0 || text.AsSpan().ContainsAny(OfRecords) ? Quoted(text, "\"\"") : text;

    private static string Quoted(string text, string quote) => $"\"{text.Replace("\\", "\\\\").Replace("\"", quote)}\"";

    private static string Bytes(string text)
    {
        if (text is ['\\', 'x', .. var digits])
        {
            var groups = digits.Split(' ', '\t', '\n', '\r');
            return Array.TrueForAll(groups, pairs => pairs.Length % 2 == 0 && pairs.All(char.IsAsciiHexDigit))
                ? string.Concat(groups).ToLowerInvariant() : throw PgError.BadArgument("invalid hexadecimal data");
        }
        var bytes = new ByteBuilder();
        for (ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(text); !rest.IsEmpty;)
        {
            var (value, length) = rest switch
            {
                [(byte)'\\', (byte)'\\', ..] => ('\\', 2),
                [(byte)'\\', >= 48 and < 52, >= 48 and < 56, >= 48 and < 56, ..] => (((rest[1] & 7) << 6) | ((rest[2] & 7) << 3) | (rest[3] & 7), 4),
                [(byte)'\\', ..] => throw PgError.BadText(PgType.Bytea, text),
                _ => (rest[0], 1),
            };
            bytes.Byte((byte)value);
            rest = rest[length..];
        }

        return Convert.ToHexStringLower(bytes.Written);
    }

    private static IEnumerable<string?> Elements(string text)
    {
        if (text is not ['{', .. var inner, '}'])
            throw text.Contains("]={", StringComparison.Ordinal) ? PgError.NotServed("an array with bounds") : Malformed();
        if (string.IsNullOrWhiteSpace(inner)) yield break;
        for (var at = 0; at <= inner.Length; at++)
        {
            var (item, length, isOpen, isPlain) = (new StringBuilder(), 0, false, true);
            var isQuoted = false;
            for (; at < inner.Length && (isOpen || inner[at] != ','); at++)
            {
                var letter = inner[at];
                var isBlank = !isOpen && letter is ' ' or (>= '\t' and <= '\r');
                if (!isOpen && letter is '{' or '}') throw PgError.NotServed("an array of several dimensions");
                if (!isOpen && !isBlank && (isQuoted || (letter == '"' && length > 0))) throw Malformed();
                isQuoted |= letter == '"';
                isPlain &= letter is not ('"' or '\\');
                if (letter == '"') isOpen = !isOpen;
                else if (!isBlank || item.Length > 0) item.Append(letter != '\\' ? letter : ++at < inner.Length ? inner[at] : throw Malformed());
                if (!isBlank) length = item.Length;
            }

            if (isOpen || (isPlain && length == 0)) throw Malformed();
            yield return item.ToString(0, length) is var element && isPlain && element.Equals("null", StringComparison.OrdinalIgnoreCase) ? null : element;
        }

        OperationError Malformed() => PgError.Of("22P02", $"malformed array literal: \"{SqlText.Short(text)}\"");
    }
}
