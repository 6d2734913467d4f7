using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Numerics;
using System.Text;
using Harper.Core.Json;

namespace Harper.Core.Values;

/// <summary>Another form of a value than the one that was sent.</summary>
/// <param name="IsRounded">The form is a rounded float64, which other values may share.</param>
internal readonly record struct OtherForm(byte[] Value, bool IsRounded = false);

/// <summary>
/// Finds the other forms in which a value may have been stored. A whole number beyond 2^53 may be there with all its digits, as a text, or as the nearest
/// float64, which is all that an original and earlier versions keep of a number in a client's JSON. If the attribute's type turns numbers into texts, smaller
/// numbers may also have been stored as numbers.
/// </summary>
internal static class OtherForms
{
    private static readonly System.Buffers.SearchValues<byte> OfNumbers = System.Buffers.SearchValues.Create("0123456789+-.e"u8);

    private const int FewestDigits = 16;

    /// <param name="value">An encoded value.</param>
    /// <param name="type">The declared type of the attribute.</param>
    /// <param name="mayBeText">Whether a number of a number's type is also sought as the text that it was under a former type.</param>
    public static ImmutableArray<OtherForm> Of(ReadOnlySpan<byte> value, string? type, bool mayBeText = false)
    {
        var reader = new ValueReader(value);
        switch (reader.Kind)
        {
            case ValueKind.BigInteger when type is null or "Any" or "BigInt":
                var whole = reader.ReadBigInteger();
                return [new OtherForm(Text(whole)), .. Rounded(whole)];
            case ValueKind.Number or ValueKind.BigInteger when mayBeText && Schema.TypedValue.IsNumber(type):
                var text = new ArrayBufferWriter<byte>(32);
                return Schema.TypedValue.TryConvert(value, "ID", text) ? [new OtherForm(text.WrittenSpan.ToArray())] : [];
            case ValueKind.Text when type is null or "Any" or "ID" or "String":
                return OfText(reader.ReadText(), isTyped: type is "ID" or "String");
            default:
                return [];
        }
    }

    /// <summary>
    /// What a Float may hold for a number from 2^53 on, in ascending order; empty for other values. Equality seeks each form, and a range has all or none.
    /// A float64 may be there as the digits with which it is shown, from a former type. Digits may be there as they are, as the nearest float64, and beyond
    /// 64 bits as the float64 that a conversion cuts them to.
    /// </summary>
    public static ImmutableArray<byte[]> OfFloat(ReadOnlySpan<byte> value)
    {
        var reader = new ValueReader(value);
        if (reader.Kind == ValueKind.BigInteger && reader.ReadBigInteger() is var whole)
            return whole >= long.MinValue && whole <= ulong.MaxValue
                ? InOrder(whole, JsonNumber.Nearest(whole)) : InOrder(whole, JsonNumber.Nearest(whole), (double)whole);
        return reader.Kind == ValueKind.Number && reader.ReadNumber() is var number && Math.Abs(number) is >= JsonNumber.FirstInexact and <= double.MaxValue
            ? InOrder(BigInteger.Parse(number.ToString(CultureInfo.InvariantCulture), NumberStyles.Float, CultureInfo.InvariantCulture), number) : [];
    }

    public static bool SpellsNoNumber(ReadOnlySpan<byte> text) => text.ContainsAnyExcept(OfNumbers);

    private static ImmutableArray<OtherForm> OfText(ReadOnlySpan<byte> text, bool isTyped)
    {
        if (text.Length < (isTyped ? 1 : FewestDigits) || text.Length > 400 || SpellsNoNumber(text)) return [];
        var spelled = Encoding.UTF8.GetString(text);
        if (!double.TryParse(spelled, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) || !double.IsFinite(number)) return [];
        if (Math.Abs(number) >= JsonNumber.FirstInexact)
            return BigInteger.TryParse(spelled, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var whole) && Text(whole).AsSpan()[^text.Length..].SequenceEqual(text)
                ? [new OtherForm(Encode(writer => writer.BigInteger(whole))), .. Rounded(whole)] : [];
        Span<byte> shown = stackalloc byte[JsonNumber.MaxChars];
        return isTyped && shown[..JsonNumber.Write(shown, number)].SequenceEqual(text) ? [new OtherForm(Encode(writer => writer.Number(number)))] : [];
    }

    private static ImmutableArray<byte[]> InOrder(BigInteger digits, params double[] floats) =>
    [
        .. floats.Distinct().Where(double.IsFinite).Select(number => Encode(writer => writer.Number(number)))
            .Append(Encode(writer => writer.BigInteger(digits))).Order(Comparer<byte[]>.Create((left, right) => ValueComparison.Compare(left, right))),
    ];

    private static ImmutableArray<OtherForm> Rounded(BigInteger whole)
    {
        var nearest = JsonNumber.Nearest(whole);
        return double.IsFinite(nearest) ? [new OtherForm(Encode(writer => writer.Number(nearest)), JsonNumber.WholeOf(nearest) != whole)] : [];
    }

    private static byte[] Text(BigInteger whole) => Encode(writer => writer.Text(whole.ToString(CultureInfo.InvariantCulture).AsSpan()));

    private delegate void Writing(ValueWriter writer);

    private static byte[] Encode(Writing write)
    {
        var output = new ArrayBufferWriter<byte>(32);
        write(new ValueWriter(output));
        return output.WrittenSpan.ToArray();
    }
}
