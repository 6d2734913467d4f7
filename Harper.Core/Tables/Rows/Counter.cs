using System.Buffers;
using System.Collections.Immutable;
using System.Numerics;
using Harper.Core.Json;
using Harper.Core.Residency;
using Harper.Core.Values;

namespace Harper.Core.Records;

/// <summary>Adds up counters, which are attributes that patches add to (rule 4).</summary>
public static class Counter
{
    /// <summary>The most adds that an attribute keeps one by one. When there are more, the oldest are added to the value early.</summary>
    public const int MaxAdds = 1024;

    /// <summary>2^53: from here on not every whole number is a float64.</summary>
    private const long FirstInexact = 1L << 53;

    private const double FirstWithExponent = 1e21;

    private static readonly byte[] AddHead = [0xd4, 0x72, 0x60, 0x92, 0xa6, .. "__op__"u8, 0xa5, .. "value"u8, 0xa3, .. "add"u8];

    /// <summary>Reads <c>{"__op__": "add", "value": n}</c>. False for any other value.</summary>
    public static bool TryReadAdd(ReadOnlySpan<byte> value, out double amount)
    {
        amount = 0;
        // Only nested records begin with these two bytes.
        if (value.Length < 8 || value[0] != 0xd4 || value[1] != 0x72) return false;
        if (Increment.ExactIn(value) is { } exact)
        {
            amount = exact.Amount;
            return true;
        }

        var reader = new ValueReader(value);
        if (reader.Kind != ValueKind.Record) return false;
        var names = reader.ReadRecord();
        if (names.Count != 2) return false;
        var isAdd = false;
        var hasAmount = false;
        for (var i = 0; i < 2; i++)
        {
            var name = names.Next();
            if (name.SequenceEqual("__op__"u8) && reader.Kind == ValueKind.Text) isAdd = reader.ReadText().SequenceEqual("add"u8);
            else if (name.SequenceEqual("value"u8) && IsNumeric(reader.Kind)) (hasAmount, amount) = (true, reader.ReadNumber());
            else return false;
        }

        // A negative zero would pass for a trace.
        if (amount == 0) amount = 0;
        return isAdd && hasAmount;
    }

    /// <summary>Whether the amount of an add has digits that a counter cannot keep, by itself or joined with an earlier one.</summary>
    internal static bool IsTooExact(ReadOnlySpan<byte> value, double earlier, double amount)
    {
        if (Math.Abs(earlier) + Math.Abs(amount) < FirstInexact) return false;
        if (Exact(earlier) + Exact(amount) is { } both && both != Exact(earlier + amount)) return true;
        var reader = new ValueReader(value);
        reader.ReadRecord();
        if (reader.Kind == ValueKind.Text) reader.Skip();
        return reader.Kind == ValueKind.BigInteger && reader.ReadBigInteger() != Exact(amount);
    }

    /// <summary>Encodes the value by which a patch adds an amount: <c>{"__op__": "add", "value": n}</c>.</summary>
    public static byte[] EncodeAdd(double amount) => [.. AddHead, .. EncodeNumber(amount)];

    /// <summary>The record as readers see it, with the adds included in its values. Missing and non-numeric values count as 0.</summary>
    public static EncodedRecord Visible(Row row)
    {
        if (!row.Adds.Any(static add => !add.IsTrace)) return row.Value;
        var (overlay, adds) = (new RowOverlay(row.Value), CounterRuns.Summed(row.Adds));
        if (SumOfSmallIntegers(overlay.Get(adds[0].Name).Span, adds) is { } sum)
        {
            overlay.Set(adds[0].Name, EncodeNumber(sum));
            return overlay.Build();
        }

        foreach (var group in adds.GroupBy(add => add.Name))
            overlay.Set(group.Key, SumInOrder(overlay.Get(group.Key).Span, group));
        return overlay.Build();
    }

    /// <summary>One attribute as readers see it; empty when the record does not have it.</summary>
    internal static ReadOnlyMemory<byte> Visible(Row row, string name)
    {
        foreach (var add in row.Adds)
            if (add.Name == name) return RowOverlay.Find(Visible(row), name);
        return RowOverlay.Find(row.Value, name);
    }

    /// <summary>Adds to the values all adds up to a version that every member has confirmed.</summary>
    public static Row Settle(Row row, double upTo) =>
        row.Adds.IsEmpty ? row : Fold(row, CounterRuns.Due(row.Adds, upTo));

    /// <summary>Settles, and keeps the stamp of each counter's newest settled add. At v5 the row stays that new, and an older one would be dropped.</summary>
    internal static Row SettleWithTraces(Row row, double upTo)
    {
        var settled = Settle(row, upTo);
        var traces = CounterRuns.Due(row.Adds, upTo).GroupBy(add => add.Name)
            .Select(counter => new CounterAdd(counter.Key, counter.Max(add => add.Stamp), CounterAdd.TraceAmount));
        return settled with { Adds = settled.Adds.AddRange(traces) };
    }

    /// <summary>Whether the row may have summed increments early.</summary>
    internal static bool IsFull(Row row) => row.Adds.Length >= MaxAdds;

    /// <summary>
    /// Sums the oldest increments of a counter early if one of its origins writes no runs, as in a mixed cluster. Otherwise the size of the row depends
    /// only on the number of origins.
    /// </summary>
    internal static Row Bound(Row row)
    {
        if (row.Adds.Length <= MaxAdds) return row;
        foreach (var counter in row.Adds.Where(add => add.Total is null && !add.IsWatermark).GroupBy(add => add.Name))
        {
            var excess = counter.Count() - MaxAdds;
            if (excess <= 0 || counter.CountBy(add => add.Stamp.Origin).All(origin => origin.Value <= 2 * CounterRuns.HotIncrements)) continue;

            // Watermarks do not cover what is summed early.
            row = row with { Adds = row.Adds.RemoveAll(add => add.IsWatermark && add.Name == counter.Key) };
            row = Fold(row, [.. counter.OrderBy(add => add.Stamp).Take(excess)]);
        }

        return row;
    }

    internal static bool HasAdd(EncodedRecord patch)
    {
        for (var reader = new RecordReader(patch); reader.MoveNext();)
            if (TryReadAdd(reader.Value, out _)) return true;
        return false;
    }

    private static Row Fold(Row row, ImmutableArray<CounterAdd> adds)
    {
        if (adds.IsEmpty) return row;
        var overlay = new RowOverlay(row.Value);
        var patched = new AttributeStamps(row, adds.Length);
        foreach (var group in CounterRuns.Summed(adds).GroupBy(add => add.Name))
        {
            overlay.Set(group.Key, SumInOrder(overlay.Get(group.Key).Span, group));

            // A row without a living base exists only by its patches and adds, and must not vanish with its last add. So the sum gets the stamp of its newest
            // add, like a patched value. With an older stamp, a node that still lists that add would count it on top.
            if (!row.Alive) patched.Set(group.Key, group.Max(add => add.Stamp));
        }

        return row with { Value = overlay.Build(), Patched = patched.Build(), Adds = row.Adds.RemoveAll(adds.ToHashSet().Contains) };
    }

    /// <summary>Gives the counters of a new record their first values: the amounts that were to be added.</summary>
    internal static EncodedRecord Begin(EncodedRecord record)
    {
        var overlay = new RowOverlay(record);
        for (var reader = new RecordReader(record); reader.MoveNext();)
            if (TryReadAdd(reader.Value, out var amount)) overlay.Set(reader.Name, EncodeNumber(amount));
        return overlay.Build();
    }

    /// <summary>
    /// Encodes each added amount like the value to which it is added here, because an original adds only numbers to numbers and big integers to big integers.
    /// </summary>
    internal static EncodedRecord EncodeLikeBase(EncodedRecord patch, Row? row)
    {
        if (row is null) return patch;
        var overlay = new RowOverlay(patch);
        for (var reader = new RecordReader(row.Value); reader.MoveNext();)
        {
            if (new ValueReader(reader.Value).Kind != ValueKind.BigInteger || Increment.IsExact(overlay.Get(reader.Name).Span)) continue;
            if (TryReadAdd(overlay.Get(reader.Name).Span, out var amount) && double.IsInteger(amount)) overlay.Set(reader.Name, EncodeBigAdd(amount));
        }

        return overlay.Build();
    }

    /// <summary>Joins two adds of one transaction into one, in the form of the first.</summary>
    internal static byte[] Combine(ReadOnlySpan<byte> first, Increment earlier, Increment later)
    {
        var both = earlier.Plus(later);
        var isBig = first.StartsWith(AddHead) && new ValueReader(first[AddHead.Length..]).Kind == ValueKind.BigInteger;
        return isBig && both.Exact is null && double.IsInteger(both.Amount) ? EncodeBigAdd(both.Amount) : both.Encode();
    }

    private static byte[] EncodeBigAdd(double amount)
    {
        var whole = new ArrayBufferWriter<byte>(32);
        new ValueWriter(whole).BigInteger(new BigInteger(amount));
        return [.. AddHead, .. whole.WrittenSpan];
    }

    /// <summary>The usual case, in which the order does not matter. Null if there are several counters, or if a step could be rounded.</summary>
    private static double? SumOfSmallIntegers(ReadOnlySpan<byte> value, ImmutableArray<CounterAdd> adds)
    {
        if (value.IsEmpty || new ValueReader(value).Kind != ValueKind.Number) return null;
        var sum = new ValueReader(value).ReadNumber();
        if (!double.IsInteger(sum)) return null;
        var bound = Math.Abs(sum);
        foreach (ref readonly var add in adds.AsSpan())
        {
            if (add.Exact is not null || !double.IsInteger(add.Amount) || add.Name != adds[0].Name) return null;
            (sum, bound) = (sum + add.Amount, bound + Math.Abs(add.Amount));
        }

        return bound < FirstInexact ? sum : null;
    }

    /// <summary>Adds the amounts in the order of their stamps, so that rounding gives the same on every node.</summary>
    private static byte[] SumInOrder(ReadOnlySpan<byte> value, IEnumerable<CounterAdd> adds)
    {
        // A trace must not turn a numeric that is stored as a text into 0.
        if (!value.IsEmpty && adds.All(add => add.IsTrace)) return value.ToArray();
        var ordered = adds.OrderBy(add => add.Stamp);
        return adds.Any(add => add.Exact is not null)
            ? Increment.SumExactly(value, ordered.Select(add => add.Increment))
            : Sum(value, ordered.Select(add => add.Amount));
    }

    /// <summary>Whole numbers are added without rounding.</summary>
    internal static byte[] Sum(ReadOnlySpan<byte> value, IEnumerable<double> amounts)
    {
        // The holders of the value add the same amounts to it (rule 29).
        if (PartialRow.IsElsewhere(value)) return value.ToArray();

        var kind = value.IsEmpty ? ValueKind.Undefined : new ValueReader(value).Kind;
        var sum = IsNumeric(kind) ? new ValueReader(value).ReadNumber() : 0;
        var big = kind == ValueKind.BigInteger ? new ValueReader(value).ReadBigInteger() : (BigInteger?)null;

        // Each step gives what it would store by itself, because nodes settle between different additions.
        foreach (var amount in amounts)
        {
            var exact = (big ?? Exact(sum)) + Exact(amount);
            var staysFloat = exact is null || (big is null && Math.Max(Math.Abs(sum), Math.Abs(amount)) > FirstInexact && Exact(sum + amount) == exact);
            if (staysFloat) (sum, big) = (sum + amount, null);
            else (sum, big) = (JsonNumber.Truncated(exact!.Value), BigInteger.Abs(exact.Value) >= FirstInexact ? exact : null);
        }

        if (big is not { } whole || BigInteger.Abs(whole) < FirstInexact) return EncodeNumber(sum);
        var buffer = new ArrayBufferWriter<byte>(32);
        new ValueWriter(buffer).BigInteger(whole);
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>A round number such as 10^18 is stored as a float64, and means the digits that it shows.</summary>
    private static BigInteger? Exact(double number) => !double.IsInteger(number) ? null : Math.Abs(number) <= FirstInexact ? new BigInteger(number)
        : Math.Abs(number) < FirstWithExponent && JsonNumber.IsTold(number) ? JsonNumber.WholeOf(number) : (BigInteger?)null;

    private static bool IsNumeric(ValueKind kind) => kind is ValueKind.Number or ValueKind.BigInteger;

    private static byte[] EncodeNumber(double value)
    {
        var buffer = new ArrayBufferWriter<byte>(9);
        new ValueWriter(buffer).Number(value);
        return buffer.WrittenSpan.ToArray();
    }
}
