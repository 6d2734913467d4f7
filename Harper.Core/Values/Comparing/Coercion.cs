using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Numerics;
using System.Text;
using Harper.Core.Json;
using Harper.Core.Schema;

namespace Harper.Core.Values;

/// <summary>
/// Decides which stored values a constant equals, and where it lies in a range. Keys, searches, rules by row and SQL all ask here,
/// and differ only in their <see cref="CoercionRules"/> (ADR 29).
/// </summary>
/// <remarks>
/// A new type needs its cast in <see cref="TypedValue"/>, and the kinds that it converts in <see cref="IsUnconverted"/>.
/// If one constant can be stored in several ways, these are a case of <see cref="Equivalents"/>. A <see cref="ColumnType"/> brings its own cast.
/// </remarks>
internal static class Coercion
{
    private const int LongestNumber = 400, LongestTruth = 32;

    private static readonly System.Buffers.SearchValues<byte> NumberCharacters = System.Buffers.SearchValues.Create("0123456789+-.e"u8);

    /// <summary>For an Int, "007" has the value 7, and also equals the "007" that a former type may have left.</summary>
    /// <param name="constant">An encoded value.</param>
    /// <param name="type">The declared type of the attribute or of its elements, if there is one.</param>
    public static ValueCandidates Of(ReadOnlySpan<byte> constant, string? type, CoercionRules rules)
    {
        var (written, cast) = (constant.ToArray(), new ArrayBufferWriter<byte>());
        var value = TryCast(written, type, rules, cast, out var isCast) ? cast.WrittenSpan.ToArray() : written;
        if (isCast && rules.HasFlag(CoercionRules.PlainSpelling) && !IsReversible(written, value)) return ValueCandidates.Incomparable;

        // The cast of 9007199254740993 to a Float has lost the digits from which its candidates follow.
        var keepsKind = KindOf(written) == KindOf(value);
        var others = Equivalents(type == "Float" && keepsKind ? written : value, type, rules);
        if (isCast) others = others.Insert(0, new Candidate(written));
        var onlyDeclared = rules.HasFlag(CoercionRules.OnlyDeclaredKind);
        return new ValueCandidates(value, others.IsEmpty ? others : Distinct(value, others, onlyDeclared))
        {
            IsCast = isCast,
            Uncast = keepsKind || onlyDeclared ? null : written,
            AreRoundings = type == "Float" && KindOf(value) == ValueKind.Number,
        };
    }

    /// <summary>The first half of <see cref="Of"/>: writes the constant in the declared type. False: it stays as it is, and nothing is written.</summary>
    /// <param name="isCast">The type has changed it. False if a large float has only been given its digits.</param>
    public static bool TryCast(ReadOnlySpan<byte> constant, string? type, CoercionRules rules, IBufferWriter<byte> into, out bool isCast)
    {
        isCast = TypedValue.TryConvert(constant, type, into)
            || (rules.HasFlag(CoercionRules.LooseTruths) && type == "Boolean" && TryLooseTruth(constant, into))
            || (rules.HasFlag(CoercionRules.RoundedFloats) && type == "BigInt" && LargeNumbers.TryWriteFewDigits(constant, into));
        return isCast || (rules.HasFlag(CoercionRules.LongIdentifiers) && type is null or "Any" or "BigInt" or "ID"
            && LargeNumbers.TryWriteDigits(constant, into));
    }

    /// <summary>The second half of <see cref="Of"/>: the further stored values that equal one that is already cast.</summary>
    public static ImmutableArray<Candidate> Equivalents(ReadOnlySpan<byte> value, string? type, CoercionRules rules)
    {
        var reader = new ValueReader(value);
        return reader.Kind switch
        {
            ValueKind.Text => OfText(reader.ReadText(), type, rules),
            ValueKind.Number or ValueKind.BigInteger => OfNumber(value, type, rules),
            ValueKind.Boolean when rules.HasFlag(CoercionRules.TruthAsText) => OfTruth(reader.ReadBoolean(), type),
            _ => [],
        };
    }

    /// <summary>Whether a stored value of this kind may be one from a former type, which queries must convert: a text in an Int.</summary>
    public static bool IsUnconverted(ValueKind kind, string type) => kind switch
    {
        ValueKind.Text => TypedValue.IsNumber(type) || type is "Date" or "Boolean",
        ValueKind.Number => type is "String" or "Boolean",
        ValueKind.BigInteger or ValueKind.Date or ValueKind.Boolean => type == "String",
        _ => false,
    };

    /// <summary>A quick test that most texts fail.</summary>
    public static bool MaySpellNumber(ReadOnlySpan<byte> text) => !text.ContainsAnyExcept(NumberCharacters);

    /// <summary>The kind of a value, where a big integer counts as a number.</summary>
    public static ValueKind KindOf(ReadOnlySpan<byte> value) =>
        new ValueReader(value).Kind is var kind and not ValueKind.BigInteger ? kind : ValueKind.Number;

    private static ImmutableArray<Candidate> OfText(ReadOnlySpan<byte> text, string? type, CoercionRules rules)
    {
        if (rules.HasFlag(CoercionRules.TextAsTruth) && TruthOf(text, rules) is { } truth) return [new(EncodedValue.Of(truth))];
        var equalsAnyNumber = rules.HasFlag(CoercionRules.TextAsNumber) || type == "ID"
            || (rules.HasFlag(CoercionRules.FormerNumbers) && type == "String");
        var equalsLongNumber = rules.HasFlag(CoercionRules.LongIdentifiers) && type is null or "Any" && text.Length >= LargeNumbers.FewestDigits;
        if (!(equalsAnyNumber || equalsLongNumber) || text.Length > LongestNumber || !MaySpellNumber(text)) return [];

        var spelled = Encoding.UTF8.GetString(text);
        if (!double.TryParse(spelled, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) || !double.IsFinite(number)) return [];
        if (LargeNumbers.IsLarge(number) && BigInteger.TryParse(spelled, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var whole))
            return whole.ToString(CultureInfo.InvariantCulture) == spelled ? [new(EncodedValue.Of(whole)), .. LargeNumbers.AsFloat(whole, rules)] : [];
        Span<byte> plain = stackalloc byte[JsonNumber.MaxChars];
        return equalsAnyNumber && plain[..JsonNumber.Write(plain, number)].SequenceEqual(text) ? [new(EncodedValue.Of(number))] : [];
    }

    private static ImmutableArray<Candidate> OfNumber(ReadOnlySpan<byte> number, string? type, CoercionRules rules)
    {
        var reader = new ValueReader(number);
        if (reader.Kind == ValueKind.BigInteger && rules.HasFlag(CoercionRules.LongIdentifiers) && type is null or "Any" or "BigInt")
            return [.. AsText(number), .. LargeNumbers.AsFloat(reader.ReadBigInteger(), rules)];
        var mayBeRounded = rules.HasFlag(CoercionRules.PlainSpelling) || (rules.HasFlag(CoercionRules.RoundedFloats) && type == "Float");
        var roundings = mayBeRounded ? LargeNumbers.Roundings(number) : [];
        if (!rules.HasFlag(CoercionRules.NumberAsText)) return roundings;
        return roundings.IsEmpty ? AsText(number) : roundings.AddRange(AsText(number));
    }

    /// <summary>Outside of a Boolean, a 1 is more likely the number.</summary>
    private static ImmutableArray<Candidate> OfTruth(bool truth, string? type) =>
        [new(EncodedValue.Of(truth ? "true" : "false")), new(EncodedValue.Of(truth ? 1d : 0d), IsAmbiguous: type != "Boolean")];

    private static ImmutableArray<Candidate> AsText(ReadOnlySpan<byte> number)
    {
        var text = new ArrayBufferWriter<byte>(32);
        return TypedValue.TryConvert(number, "String", text) ? [new(text.WrittenSpan.ToArray())] : [];
    }

    private static bool? TruthOf(ReadOnlySpan<byte> text, CoercionRules rules)
    {
        if (text.SequenceEqual("true"u8) || text.SequenceEqual("false"u8)) return text[0] == 't';
        if (rules.HasFlag(CoercionRules.PlainSpelling) || text.Length > LongestTruth) return null;
        return bool.TryParse(Encoding.UTF8.GetString(text), out var truth) ? truth : null;
    }

    private static bool TryLooseTruth(ReadOnlySpan<byte> constant, IBufferWriter<byte> into)
    {
        if (Spelled.Truth(constant) is not { } truth) return false;
        new ValueWriter(into).Boolean(truth);
        return true;
    }

    /// <summary>A number must give back what was written. Bytes never count, because several texts of base64 spell the same.</summary>
    private static bool IsReversible(byte[] written, byte[] value) => KindOf(value) switch
    {
        ValueKind.Number => AsText(value) is [var text] && ValueComparison.Equal(text.Value, written),
        var kind => kind != ValueKind.Binary,
    };

    private static ImmutableArray<Candidate> Distinct(byte[] value, ImmutableArray<Candidate> others, bool onlyKindOfValue)
    {
        var kept = new List<Candidate>(others.Length);
        foreach (var other in others)
        {
            if (onlyKindOfValue && KindOf(other.Value) != KindOf(value)) continue;
            if (!IsSame(value, other.Value) && !kept.Exists(known => IsSame(known.Value, other.Value))) kept.Add(other);
        }

        return [.. kept];

        static bool IsSame(byte[] one, byte[] other) => one.AsSpan().SequenceEqual(other);
    }
}
