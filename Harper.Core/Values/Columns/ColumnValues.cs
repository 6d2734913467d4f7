using System.Buffers;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Values;

namespace Harper.Core.Schema;

/// <summary>Gives a single encoded value, or an element of an array, the one form in which a <see cref="ColumnType"/> stores it.</summary>
internal static class ColumnValues
{
    /// <summary>The <see cref="CastName"/> of the decimals that are stored as texts.</summary>
    public const string DecimalName = "a decimal";

    /// <summary>
    /// The names under which <see cref="Coercion"/> casts a constant to a type that has many spellings for one stored text. No schema can name a type so.
    /// </summary>
    private static readonly (TypeFamily Family, string Name)[] CastNames =
    [
        (TypeFamily.Uuid, "a UUID"), (TypeFamily.Date, "a day"), (TypeFamily.Time, "a time of day"), (TypeFamily.Timestamp, "a local time"),
        (TypeFamily.TimestampTz, "a moment"), (TypeFamily.Char, "a padded text"), (TypeFamily.Numeric, DecimalName),
    ];

    /// <summary>Null: constants are cast to its plain type.</summary>
    public static string? CastName(this ColumnType type)
    {
        foreach (var (family, name) in CastNames)
            if (family == type.Family && type.PlainType == "String") return name;
        return null;
    }

    public static bool IsCastName(string? name) => name is ['a', ' ', ..];

    /// <summary>The text that a constant is compared as. Unlike a write it is not cut or rounded. Null: it is no value of the type.</summary>
    public static string? Cast(ReadOnlySpan<byte> constant, string castName)
    {
        foreach (var (family, name) in CastNames)
            if (name == castName) return Spelled(constant, family);
        return null;
    }

    /// <summary>Writes the value as the type stores it. False: it is none of the type, and nothing is written.</summary>
    public static bool TryStore(this ColumnType type, ReadOnlySpan<byte> value, IBufferWriter<byte> into)
    {
        var writer = new ValueWriter(into);
        switch (type.Family)
        {
            case TypeFamily.SmallInt or TypeFamily.BigInt:
                if (WholeOf(value) is not { } whole || whole.GetBitLength() > (type.Family == TypeFamily.SmallInt ? 15 : 63)) return false;
                TypedValue.Whole(whole, into);
                return true;
            case TypeFamily.Real:
                if (!float.TryParse(TextOf(value), NumberStyles.Float, CultureInfo.InvariantCulture, out var real) || !float.IsFinite(real)) return false;
                writer.Number(OfReal(real));
                return true;
            case TypeFamily.Numeric:
                var given = DecimalText.Parse(TextOf(value));
                if ((type.Size is { } precision ? given?.Fitted(precision, type.Scale) : given) is not { } number) return false;
                if (type.PlainType == "BigInt") TypedValue.Whole(number.Digits, into);
                else if (type.PlainType == "Float") writer.Number(double.Parse(number.ToString(), CultureInfo.InvariantCulture));
                else writer.Text(number.ToString());
                return true;
            default:
                if (StoredText(type, value) is not { } text) return false;
                writer.Text(text);
                return true;
        }
    }

    /// <summary>What a value of the type must be, for a message.</summary>
    public static string Wanted(this ColumnType type) => type.Family switch
    {
        TypeFamily.SmallInt => "an integer (from -32768 to 32767)",
        TypeFamily.BigInt => "an integer (from -9223372036854775808 to 9223372036854775807)",
        TypeFamily.Real => "a number (from -3.4e38 to 3.4e38)",
        TypeFamily.Numeric when type.Size is { } digits => $"a decimal number below 1e{digits - type.Scale}",
        TypeFamily.Numeric => $"a decimal number with at most {DecimalText.MaxDigits} digits on either side of the point",
        TypeFamily.Varchar or TypeFamily.Char when type.Size is { } most => $"a string of at most {most} characters",
        TypeFamily.Uuid => "a UUID",
        TypeFamily.Date => "a day such as 2024-01-31",
        TypeFamily.Time => "a time of day such as 13:30:00",
        TypeFamily.Timestamp => "a time such as 2024-01-31T13:30:00",
        TypeFamily.TimestampTz => "a time such as 2024-01-31T13:30:00Z",
        TypeFamily.Interval => "a length of time such as P1DT2H30M",
        TypeFamily.Json => "the text of a JSON document",
        TypeFamily.Inet => "an IP address",
        TypeFamily.Enum => $"one of {string.Join(", ", type.Labels.Take(20))}",
        _ => "a string",
    };

    /// <summary>A real is stored with the digits that it is shown with, so that 0.1 comes back as 0.1. That keeps the order.</summary>
    public static double OfReal(float real) => double.Parse(real.ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture) + 0d;

    /// <summary>Cuts off the blanks beyond so many characters, as SQL does. Null: more than blanks lie beyond.</summary>
    public static string? Within(string text, int most)
    {
        if (text.Length <= most) return text;
        var excess = Math.Max(0, text.EnumerateRunes().Count() - most);
        return text.AsSpan(text.Length - excess).ContainsAnyExcept(' ') ? null : text[..^excess];
    }

    /// <summary>A text, or the digits of a number; null: the value is neither.</summary>
    public static string? TextOf(ReadOnlySpan<byte> value)
    {
        var reader = new ValueReader(value);
        return reader.Kind switch
        {
            ValueKind.Text => Encoding.UTF8.GetString(reader.ReadText()),
            ValueKind.Number => reader.ReadNumber().ToString(CultureInfo.InvariantCulture),
            ValueKind.BigInteger => reader.ReadBigInteger().ToString(CultureInfo.InvariantCulture),
            _ => null,
        };
    }

    private static BigInteger? WholeOf(ReadOnlySpan<byte> value)
    {
        var reader = new ValueReader(value);
        if (reader.Kind == ValueKind.Number && reader.ReadNumber() is var small && !LargeNumbers.IsLarge(small))
            return double.IsInteger(small) ? new BigInteger(small) : null;
        if (DecimalText.Parse(TextOf(value)) is not { } number) return null;
        var (whole, fraction) = BigInteger.DivRem(number.Digits, BigInteger.Pow(10, number.Scale));
        return fraction.IsZero ? whole : null;
    }

    private static string? StoredText(ColumnType type, ReadOnlySpan<byte> value)
    {
        var text = new ValueReader(value).Kind == ValueKind.Text ? TextOf(value) : null;
        return type.Family switch
        {
            TypeFamily.Date or TypeFamily.Time or TypeFamily.Timestamp or TypeFamily.TimestampTz => StoredTime(type, value),
            TypeFamily.Json => text is null ? JsonOf(value) : IsJson(text) ? text : null,
            _ when text is null => null,
            TypeFamily.Varchar => Within(text, type.Size ?? int.MaxValue),
            TypeFamily.Char => Within(text, type.Size ?? int.MaxValue)?.TrimEnd(' '),
            TypeFamily.Uuid => Spelled(value, type.Family),
            TypeFamily.Interval => IntervalText.Parse(text) is { } span ? (span with { Micros = Rounded(span.Micros, type) }).ToString() : null,
            TypeFamily.Inet => InetText.Parse(text)?.ToString(),
            TypeFamily.Enum => type.Labels.Contains(text) ? text : null,
            _ => text,
        };
    }

    private static string? StoredTime(ColumnType type, ReadOnlySpan<byte> value)
    {
        if (TimeOf(value, type.Family) is not { } time) return Endless(value, type.Family);
        time = type.Family == TypeFamily.Date ? time - ((time - TimeText.Least) % TimeText.Day) : Rounded(time, type);
        return time <= TimeText.Most ? TimeText.Of(time, type.Family) : null;
    }

    private static long Rounded(long micros, ColumnType type) => type.Size is { } digits ? TimeText.Rounded(micros, digits, type.Family) : micros;

    private static string? Spelled(ReadOnlySpan<byte> value, TypeFamily family) => family switch
    {
        TypeFamily.Char => TextOf(value)?.TrimEnd(' '),
        TypeFamily.Numeric => DecimalText.Parse(TextOf(value))?.ToString(),
        TypeFamily.Uuid => Guid.TryParse(TextOf(value), out var id) ? id.ToString() : null,
        _ => TimeOf(value, family) is { } time ? TimeText.Of(time, family) : Endless(value, family),
    };

    private static string? Endless(ReadOnlySpan<byte> value, TypeFamily family) =>
        family != TypeFamily.Time && TextOf(value) is (TimeText.Infinity or TimeText.MinusInfinity) and var word ? word : null;

    /// <summary>A number is milliseconds since 1970, as for a Date.</summary>
    private static long? TimeOf(ReadOnlySpan<byte> value, TypeFamily family)
    {
        var reader = new ValueReader(value);
        if (reader.Kind == ValueKind.Text) return TimeText.Parse(TextOf(value), family);
        if (family == TypeFamily.Time || reader.Kind is not (ValueKind.Number or ValueKind.Date)) return null;
        var milliseconds = reader.Kind == ValueKind.Date ? reader.ReadDate() : reader.ReadNumber();
        if (!(Math.Abs(milliseconds) <= DateForm.MaxMilliseconds)) return null;
        return ((long)milliseconds * 1000) + (long)Math.Round(milliseconds % 1 * 1000) is >= TimeText.Least and <= TimeText.Most and var time ? time : null;
    }

    private static bool IsJson(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text, new JsonDocumentOptions { MaxDepth = 200 });
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static string JsonOf(ReadOnlySpan<byte> value)
    {
        var text = new ArrayBufferWriter<byte>(value.Length + 16);
        using (var json = new Utf8JsonWriter(text, new JsonWriterOptions { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            JsonRecordWriter.WriteValue(value, json);
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }
}
