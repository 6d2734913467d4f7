using System.Buffers.Binary;
using System.Buffers.Text;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Records;

/// <summary>The place of an increment in its run: see <see cref="CounterRuns"/>.</summary>
/// <param name="Start">The version of the run's first increment, which identifies the run among those of its origin.</param>
/// <param name="Before">The sum of the run's earlier increments. That of a watermark includes the increment with its stamp.</param>
/// <param name="PeriodBits">The run ends before the next version that is a multiple of two to this power.</param>
internal sealed record RunningTotal(double Start, Increment Before, byte PeriodBits)
{
    /// <summary>A NaN that a row stores in place of an amount. The running total and the amount follow it.</summary>
    public const long StoredMarker = 0x7FF8_0000_0001_0ADD;

    /// <summary>About 19 hours.</summary>
    public const byte MaxPeriodBits = 26;

    private const byte ExactFlag = 1, PinnedFlag = 2, WatermarkFlag = 4;

    /// <summary>The id of a nested record is its third byte, and may change in transit.</summary>
    private const int AfterRecordId = 3;

    /// <summary>
    /// Begins <c>{"__op__": "add", "value": n, NAME: undefined}</c>, where the name holds the running total. JSON therefore shows an ordinary increment,
    /// and no JSON from a client can be mistaken for this.
    /// </summary>
    private static readonly byte[] Head = [0xd4, 0x72, 0x60, 0x93, 0xa6, .. "__op__"u8, 0xa5, .. "value"u8];

    /// <summary>Set to the version of the increment if it is the first after an assignment, so that rows must keep it.</summary>
    public double? PinnedAt { get; init; }

    public bool IsWatermark { get; init; }

    public double PeriodMs => 1L << PeriodBits;

    /// <summary>All increments of the run have earlier versions.</summary>
    public double End => Start - (Start % PeriodMs) + PeriodMs;

    private static ReadOnlySpan<byte> PlainName => "__total__"u8;

    private static ReadOnlySpan<byte> ExactName => "__exact__"u8;

    /// <summary>Returns null unless the value of a patch is an increment with a running total.</summary>
    public static Increment? IncrementIn(ReadOnlySpan<byte> value) =>
        value is [0xd4, 0x72, _, ..] && value[AfterRecordId..].StartsWith(Head.AsSpan(AfterRecordId)) ? ReadIncrement(value[Head.Length..]) : null;

    /// <summary>Returns null if the bytes are not from <see cref="Encode"/>.</summary>
    public static RunningTotal? Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes is not [var flags, <= MaxPeriodBits and var periodBits, .. var rest] || !TryTake(ref rest, out var start)) return null;
        var (isPinned, pinnedAt) = ((flags & PinnedFlag) != 0, 0.0);
        if (isPinned && !TryTake(ref rest, out pinnedAt)) return null;
        var before = (flags & ExactFlag) != 0 ? Increment.ReadExact(rest) : TryTake(ref rest, out var plain) ? new Increment(plain) : null;
        if (before is not { } sum) return null;
        return new(start, sum, periodBits) { PinnedAt = isPinned ? pinnedAt : null, IsWatermark = (flags & WatermarkFlag) != 0 };
    }

    public ReadOnlySpan<byte> Encode()
    {
        var flags = (Before.Exact is null ? 0 : ExactFlag) | (PinnedAt is null ? 0 : PinnedFlag) | (IsWatermark ? WatermarkFlag : 0);
        var bytes = new ByteBuilder(32).Byte((byte)flags).Byte(PeriodBits).Double(Start);
        if (PinnedAt is { } version) bytes.Double(version);
        return (Before.Exact is { } exact ? bytes.Bytes(exact.Encode()) : bytes.Double(Before.Amount)).Written;
    }

    /// <summary>The value of a patch that adds an amount with this running total.</summary>
    public byte[] EncodeWith(Increment amount)
    {
        byte[] name = [.. amount.Exact is null ? PlainName : ExactName, .. Base64Url.EncodeToUtf8(Encode())];
        var value = new ByteBuilder(96).Bytes(Head);
        var writer = new ValueWriter(value);
        writer.Text(name);
        writer.Text("add"u8);
        if (amount.Exact is { } exact) writer.Raw(exact.Encode());
        else writer.Number(amount.Amount);
        writer.Undefined();
        return value.Written.ToArray();
    }

    private static Increment? ReadIncrement(ReadOnlySpan<byte> afterHead)
    {
        var reader = new ValueReader(afterHead);
        var name = reader.ReadText();
        var isExact = name.StartsWith(ExactName);
        if (!(isExact || name.StartsWith(PlainName)) || reader.Kind != ValueKind.Text || !reader.ReadText().SequenceEqual("add"u8)) return null;
        if (!isExact && reader.Kind != ValueKind.Number) return null;

        // Adding 0.0 turns a negative zero, which would pass for a trace, into a positive one.
        var amount = isExact ? Increment.ReadExact(reader.ReadRaw()) : new Increment(reader.ReadNumber() + 0.0);
        var encoded = name[PlainName.Length..];
        if (amount is not { } increment || reader.Kind != ValueKind.Undefined || !Base64Url.IsValid(encoded)) return null;
        return Read(Base64Url.DecodeFromUtf8(encoded)) is { } total ? increment with { Total = total } : null;
    }

    private static bool TryTake(ref ReadOnlySpan<byte> bytes, out double number)
    {
        if (!BinaryPrimitives.TryReadDoubleBigEndian(bytes, out number)) return false;
        bytes = bytes[sizeof(double)..];
        return double.IsFinite(number);
    }
}
