using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Numerics;
using Harper.Core.Json;

namespace Harper.Core.Values;

/// <summary>
/// The part of <see cref="Coercion"/> for numbers from 2^53 on. A float cannot hold every such integer,
/// so 9007199254740993 may be stored exactly, or rounded to 9007199254740992.
/// </summary>
internal static class LargeNumbers
{
    /// <summary>The digits of 2^53.</summary>
    public const int FewestDigits = 16;

    public static bool IsLarge(double number) => Math.Abs(number) >= JsonNumber.FirstInexact && double.IsFinite(number);

    /// <summary>False: the encoded value is no large float.</summary>
    public static bool TryRead(ReadOnlySpan<byte> value, out double number)
    {
        var reader = new ValueReader(value);
        number = reader.Kind == ValueKind.Number ? reader.ReadNumber() : 0;
        return IsLarge(number);
    }

    /// <summary>Writes a large float as its whole number, also within a list. False: the value has no large float, and nothing is written.</summary>
    public static bool TryWriteDigits(ReadOnlySpan<byte> value, IBufferWriter<byte> into)
    {
        var reader = new ValueReader(value);
        if (reader.Kind != ValueKind.Array) return TryWriteDigitsOfOne(value, into);
        var count = reader.ReadArray();
        var elements = new ArrayBufferWriter<byte>(value.Length + 16);
        var changed = false;
        for (var left = count; left > 0; left--)
        {
            var element = reader.ReadRaw();
            if (TryWriteDigitsOfOne(element, elements)) changed = true;
            else elements.Write(element);
        }

        if (!changed) return false;
        new ValueWriter(into).BeginArray(count);
        into.Write(elements.WrittenSpan);
        return true;
    }

    /// <summary>Writes the digits of a large float that has so few that they were surely meant. False: the value is another, and nothing is written.</summary>
    public static bool TryWriteFewDigits(ReadOnlySpan<byte> value, IBufferWriter<byte> into)
    {
        if (!TryRead(value, out var number)) return false;
        var shown = JsonNumber.ShownDigits(number);
        if (!IsOnlyFor(number, shown)) return false;
        new ValueWriter(into).BigInteger(shown);
        return true;
    }

    /// <summary>The float under which a long identifier may be stored. It is all that an original keeps of a number in JSON.</summary>
    public static ImmutableArray<Candidate> AsFloat(BigInteger whole, CoercionRules rules)
    {
        var nearest = JsonNumber.Nearest(whole);
        if (!double.IsFinite(nearest)) return [];
        if (rules.HasFlag(CoercionRules.PlainSpelling)) return [new(EncodedValue.Of(nearest), IsAmbiguous: !IsOnlyFor(nearest, whole))];
        if (!rules.HasFlag(CoercionRules.LongIdentifiers)) return [];

        // A float with few digits, such as 1e16, is that very number and no rounded 10000000000000001.
        var isRounded = JsonNumber.WholeOf(nearest) != whole;
        return isRounded && JsonNumber.IsTold(nearest) && !rules.HasFlag(CoercionRules.RoundedKeys) ? [] : [new(EncodedValue.Of(nearest), isRounded)];
    }

    /// <summary>
    /// All that writes can make of a large number, in ascending order. A small one has no roundings.
    /// A float may be stored as the digits with which it is shown, under a former type.
    /// Digits may be stored exactly, as the nearest float, and beyond 64 bits as the float that a cast cuts them to.
    /// </summary>
    public static ImmutableArray<Candidate> Roundings(ReadOnlySpan<byte> number)
    {
        if (TryRead(number, out var given))
        {
            var shown = JsonNumber.ShownDigits(given);
            return Ascending([new(EncodedValue.Of(given)), new(EncodedValue.Of(shown), IsAmbiguous: !IsOnlyFor(given, shown))]);
        }

        var reader = new ValueReader(number);
        if (reader.Kind != ValueKind.BigInteger) return [];
        var whole = reader.ReadBigInteger();
        var nearest = JsonNumber.Nearest(whole);
        double[] floats = whole >= long.MinValue && whole <= ulong.MaxValue ? [nearest] : [nearest, JsonNumber.Truncated(whole)];
        var rounded = floats.Where(double.IsFinite).Select(one => new Candidate(EncodedValue.Of(one), IsAmbiguous: !IsOnlyFor(one, whole)));
        return Ascending([.. rounded, new(EncodedValue.Of(whole))]);
    }

    private static ImmutableArray<Candidate> Ascending(Candidate[] candidates) =>
        [.. candidates.Order(Comparer<Candidate>.Create((left, right) => ValueComparison.Compare(left.Value, right.Value)))];

    /// <summary>A write of JSON keeps all digits of a number, unless there are so few that the float tells them: 10000000000000000 becomes 1e16.</summary>
    private static bool IsOnlyFor(double number, BigInteger whole) =>
        JsonNumber.ShownDigits(number) == whole && BigInteger.Abs(whole).ToString(CultureInfo.InvariantCulture).TrimEnd('0').Length < FewestDigits;

    private static bool TryWriteDigitsOfOne(ReadOnlySpan<byte> value, IBufferWriter<byte> into)
    {
        if (!TryRead(value, out var number)) return false;
        new ValueWriter(into).BigInteger(JsonNumber.WholeOf(number));
        return true;
    }
}
