using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.RegularExpressions;
using Harper.Core.Json;
using Harper.Core.Values;

namespace Harper.Core.Schema;

/// <summary>
/// Converts a value to the declared type of its attribute, if it stands for a value of that type: "2" becomes 2 for an Int, 2 becomes "2" for an ID, and a text
/// becomes a time for a Date. All keys and all values in searches are converted in this way.
/// </summary>
public static partial class TypedValue
{
    /// <summary>
    /// Writes the converted value. Returns false and writes nothing if the value stays as it is: it has the type already, or cannot be converted.
    /// </summary>
    /// <param name="value">An encoded value.</param>
    /// <param name="type">The type of the attribute, or of the elements of a list; null: no type is declared.</param>
    public static bool TryConvert(ReadOnlySpan<byte> value, string? type, IBufferWriter<byte> into)
    {
        if (type is null or "Any") return false;
        var reader = new ValueReader(value);
        return (type, reader.Kind) switch
        {
            ("ID" or "String", ValueKind.Number or ValueKind.BigInteger) => Text(ref reader, into),
            ("ID", ValueKind.Array) => Elements(value, type, into),
            ("Int" or "Long" or "Float" or "BigInt", ValueKind.Text) => Number(reader.ReadText(), into),
            ("Float", ValueKind.BigInteger) => Float(reader.ReadNumber(), into),
            ("Date", ValueKind.Text) => Date(reader.ReadText(), into),
            ("Date", ValueKind.Number) => Date(reader.ReadNumber(), into),
            ("Boolean", ValueKind.Text) => Boolean(reader.ReadText(), into),
            ("Bytes", ValueKind.Text) => Binary(reader.ReadText(), into),
            _ => ColumnValues.IsCastName(type) && ColumnText(value, type, into),
        };
    }

    internal static bool IsNumber(string? type) => type is "Int" or "Long" or "Float" or "BigInt";

    /// <summary>An ISO date or date-time; without an offset it is UTC. Four digits are a year, which is its first moment.</summary>
    public static bool TryDate(string text, out double milliseconds) => TryMoment(text, out milliseconds) && !LacksYear(text);

    /// <summary>Also takes a day without a year, for functions that want only a part of it.</summary>
    internal static bool TryMoment(string text, out double milliseconds)
    {
        if (TryFarDate(text, out milliseconds)) return true;
        if (text.Length == 4 && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var year) && year > 0) text += "-01-01";
        var parsed = DateTimeOffset.TryParse(
            text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, out var date);
        // The whole milliseconds are counted apart, because a float64 cannot hold the ticks of a far date.
        milliseconds = parsed ? date.ToUnixTimeMilliseconds() + date.UtcTicks % TimeSpan.TicksPerMillisecond / (double)TimeSpan.TicksPerMillisecond : 0;
        return parsed;
    }

    /// <summary>The parser would take the year of the clock for 12/25, and make a year of the day in 3-Feb.</summary>
    private static bool LacksYear(string text) => text is not [>= '0' and <= '9', _, _, >= '0' and <= '9', '-', ..]
        && TimeOfDay().Replace(text, " ") is var day && !Year().IsMatch(day) && PartOfDay().Count(day) is 1 or 2;

    [GeneratedRegex(@"[0-9]{1,2}(:[0-9]+)+([.,][0-9]+)?\s*([AaPp][Mm])?\s*([A-Z]{0,3}[+-][0-9:]+)?|[0-9]{1,2}\s*[AaPp][Mm]\b")]
    private static partial Regex TimeOfDay();

    [GeneratedRegex("[0-9]{4}")]
    internal static partial Regex Year();

    [GeneratedRegex("[0-9]+|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec", RegexOptions.IgnoreCase)]
    private static partial Regex PartOfDay();

    /// <summary>Reads a year before 1 or after 9999 as answers show it. The calendar repeats after 400 years, so a nearer year stands in for it.</summary>
    private static bool TryFarDate(string text, out double milliseconds)
    {
        milliseconds = 0;
        var length = text is ['+' or '-', _, _, _, _, _, _, '-', ..] ? 7 : text.StartsWith("0000-", StringComparison.Ordinal) ? 4 : 0;
        if (!int.TryParse(text.AsSpan(0, length), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var year)) return false;
        var near = 2000 + year % 400;
        if (!TryDate(near.ToString(CultureInfo.InvariantCulture) + text[length..], out milliseconds)) return false;
        milliseconds += (year - near) / 400 * (146_097 * 86_400_000d);
        return Math.Abs(milliseconds) <= DateForm.MaxMilliseconds;
    }

    private static bool Text(ref ValueReader reader, IBufferWriter<byte> into)
    {
        if (reader.Kind == ValueKind.BigInteger)
        {
            new ValueWriter(into).Text(reader.ReadBigInteger().ToString(CultureInfo.InvariantCulture).AsSpan());
            return true;
        }
        var number = reader.ReadNumber();
        if (!double.IsFinite(number)) return false;
        Span<byte> text = stackalloc byte[JsonNumber.MaxChars];
        new ValueWriter(into).Text(text[..JsonNumber.Write(text, number)]);
        return true;
    }

    private static bool ColumnText(ReadOnlySpan<byte> value, string type, IBufferWriter<byte> into)
    {
        if (ColumnValues.Cast(value, type) is not { } text || ValueComparison.Equal(value, EncodedValue.Of(text))) return false;
        new ValueWriter(into).Text(text);
        return true;
    }

    private static bool Elements(ReadOnlySpan<byte> value, string type, IBufferWriter<byte> into)
    {
        var reader = new ValueReader(value);
        var count = reader.ReadArray();
        var converted = new ArrayBufferWriter<byte>(value.Length + 16);
        var changed = false;
        for (var left = count; left > 0; left--)
        {
            var element = reader.ReadRaw();
            if (new ValueReader(element).Kind != ValueKind.Array && TryConvert(element, type, converted)) changed = true;
            else converted.Write(element);
        }
        if (!changed) return false;
        new ValueWriter(into).BeginArray(count);
        into.Write(converted.WrittenSpan);
        return true;
    }

    private static bool Number(ReadOnlySpan<byte> text, IBufferWriter<byte> into)
    {
        if (text.Length is 0 or > 1024) return false;
        var spelled = Encoding.UTF8.GetString(text);
        if (BigInteger.TryParse(spelled, NumberStyles.Integer, CultureInfo.InvariantCulture, out var whole)) Whole(whole, into);
        else return double.TryParse(spelled, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && Float(number, into);
        return true;
    }

    private static bool Float(double number, IBufferWriter<byte> into)
    {
        if (!double.IsFinite(number)) return false;
        new ValueWriter(into).Number(number);
        return true;
    }

    /// <summary>Writes a whole number as a number if it is below 2^53, and otherwise as a big integer.</summary>
    internal static void Whole(BigInteger whole, IBufferWriter<byte> into)
    {
        if (BigInteger.Abs(whole) < (BigInteger)JsonNumber.FirstInexact) new ValueWriter(into).Number((long)whole);
        else new ValueWriter(into).BigInteger(whole);
    }

    private static bool Date(ReadOnlySpan<byte> text, IBufferWriter<byte> into)
    {
        if (text.Length is 0 or > 100) return false;
        var spelled = Encoding.UTF8.GetString(text);
        // Only a number with more than four digits is milliseconds. A shorter one may be a year.
        return spelled.Length > 4 && long.TryParse(spelled, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var since) ? Date(since, into)
            : TryDate(spelled, out var milliseconds) && Date(milliseconds, into);
    }

    private static bool Date(double milliseconds, IBufferWriter<byte> into)
    {
        if (!(Math.Abs(milliseconds) <= DateForm.MaxMilliseconds)) return false;
        new ValueWriter(into).Date(milliseconds);
        return true;
    }

    private static bool Boolean(ReadOnlySpan<byte> text, IBufferWriter<byte> into)
    {
        if (!text.SequenceEqual("true"u8) && !text.SequenceEqual("false"u8)) return false;
        new ValueWriter(into).Boolean(text.Length == 4);
        return true;
    }

    private static bool Binary(ReadOnlySpan<byte> text, IBufferWriter<byte> into)
    {
        if (!Base64.IsValid(text, out var length)) return false;
        var bytes = new byte[length];
        Base64.DecodeFromUtf8(text, bytes, out _, out var written);
        new ValueWriter(into).Binary(bytes.AsSpan(0, written));
        return true;
    }
}
