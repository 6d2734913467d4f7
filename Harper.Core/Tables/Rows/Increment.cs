using System.Numerics;
using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Core.Records;

/// <summary>What a patch adds to a counter (rule 4).</summary>
/// <param name="Amount">Only approximate if there is an exact amount.</param>
internal readonly record struct Increment(double Amount, ExactAmount? Exact = null)
{
    /// <summary>The increments of a whole transaction stay below 2^53 if each is at most this large.</summary>
    private const long MaxPlainAmount = 1L << 32;

    /// <summary>2^53: from here on not every whole number is a float64.</summary>
    private const double FirstInexact = 1L << 53;

    /// <summary>A NaN that is stored in place of the amount, and says that an exact amount follows.</summary>
    private const long ExactMarker = 0x7FF8_0000_0000_0ADD;

    /// <summary>The id of a nested record is its third byte, and may change in transit.</summary>
    private const int AfterRecordId = 3;

    /// <summary>
    /// <c>{"__op__": "add", "__exact__": undefined, "value":</c>. JSON shows it like any other increment, and no JSON from a client can be mistaken for it.
    /// </summary>
    private static readonly byte[] ExactHead =
        [0xd4, 0x72, 0x60, 0x93, 0xa6, .. "__op__"u8, 0xa9, .. "__exact__"u8, 0xa5, .. "value"u8, 0xa3, .. "add"u8, 0xd4, 0, 0];

    /// <summary>Set if the increment belongs to a run.</summary>
    public RunningTotal? Total { get; init; }

    /// <summary>The amount as rows and receipts store it. If <see cref="IsExactMarker"/> holds for it, the encoded exact amount follows.</summary>
    public double StoredAmount => Exact is not null ? BitConverter.Int64BitsToDouble(ExactMarker) : double.IsNaN(Amount) ? double.NaN : Amount;

    private ExactAmount AsExact => Exact ?? ExactAmount.Of(Amount);

    public static bool IsExactMarker(double stored) => BitConverter.DoubleToInt64Bits(stored) == ExactMarker;

    public static bool IsExact(ReadOnlySpan<byte> value) => HasExactHead(value) || RunningTotal.IncrementIn(value) is { Exact: not null };

    /// <summary>Returns null unless the value of a patch is an increment that only a node can write: an exact one, or one of a run.</summary>
    public static Increment? ExactIn(ReadOnlySpan<byte> value) => HasExactHead(value) ? ReadExact(value[ExactHead.Length..]) : RunningTotal.IncrementIn(value);

    public static Increment? ReadExact(ReadOnlySpan<byte> number) => ExactAmount.Read(number) is { } exact ? Of(exact) : null;

    /// <summary>Returns false if the value of a patch is not an increment.</summary>
    public static bool TryRead(ReadOnlySpan<byte> value, out Increment increment)
    {
        if (ExactIn(value) is { } exact)
        {
            increment = exact;
            return true;
        }

        var isAdd = Counter.TryReadAdd(value, out var amount);
        increment = new Increment(amount);
        return isAdd;
    }

    /// <exception cref="InvalidDataException">The bytes are not a number.</exception>
    public static Increment OfStoredExact(ReadOnlySpan<byte> stored) =>
        Of(ExactAmount.Read(stored) ?? throw new InvalidDataException("A stored increment is not a number."));

    /// <summary>The increment that takes a column from one value to another. NULL counts as 0 before, and there is no increment to NULL.</summary>
    public static Increment? Between(ColumnType type, ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        if (ExactAmount.Read(after) is not { } target) return null;
        var difference = target.Plus((ExactAmount.Read(before) ?? ExactAmount.Zero).Negated());

        // Every release adds small whole amounts exactly, as long as the values are whole numbers too.
        var isPlain = !difference.IsText && type.Scale == 0 && difference.Whole is { } whole && BigInteger.Abs(whole) <= MaxPlainAmount;
        return isPlain ? new Increment(difference.ToDouble()) : Of(difference);
    }

    /// <summary>Adds increments as decimals. Each step gives what it would store by itself, because nodes settle between different increments.</summary>
    public static byte[] SumExactly(ReadOnlySpan<byte> value, IEnumerable<Increment> increments)
    {
        if (PartialRow.IsElsewhere(value)) return value.ToArray();
        var sum = ExactAmount.Read(value) ?? ExactAmount.Zero;
        foreach (var increment in increments) sum = sum.Plus(increment.AsExact).AsStored();
        return sum.Encode();
    }

    public byte[] AddTo(ReadOnlySpan<byte> value) => Exact is null ? Counter.Sum(value, [Amount]) : SumExactly(value, [this]);

    public Increment Plus(Increment other) =>
        Exact is null && other.Exact is null ? new Increment(Amount + other.Amount) : Of(AsExact.Plus(other.AsExact));

    public Increment Minus(Increment other) => Plus(new Increment(0 - other.Amount, other.Exact?.Negated()));

    /// <summary>Whether <see cref="Plus"/> keeps all digits that the two increments would keep if they were added one by one.</summary>
    public bool CanCombine(Increment other) => Exact is null && other.Exact is null
        ? !double.IsInteger(Amount) || Math.Abs(Amount + other.Amount) < FirstInexact
        : AsExact.Plus(other.AsExact).IsStorable;

    public byte[] Encode() => Total?.EncodeWith(this) ?? (Exact is null ? Counter.EncodeAdd(Amount) : [.. ExactHead, .. Exact.Encode()]);

    private static bool HasExactHead(ReadOnlySpan<byte> value) =>
        value is [0xd4, 0x72, _, ..] && value[AfterRecordId..].StartsWith(ExactHead.AsSpan(AfterRecordId));

    // Adding 0.0 turns a negative zero, which would pass for a trace, into a positive one.
    private static Increment Of(ExactAmount exact) => new(exact.ToDouble() + 0.0, exact);
}
