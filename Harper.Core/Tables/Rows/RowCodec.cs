using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Harper.Core.Values;

namespace Harper.Core.Records;

/// <summary>
/// The stored form of a row:
/// <code>
/// flags, [base version f64, base origin], [expires f64],
/// [count, { attribute index, version f64, origin }]          patched attributes
/// [count, { name, version f64, origin, amount f64 }]         adds; the version of a sum is negated, and markers precede running totals and exact amounts
/// shape id (0: count, names), values to the end
/// </code>
/// Numbers are LEB128, times big-endian. Nearly all rows were never patched, and take a dozen bytes besides their values.
/// </summary>
public static class RowCodec
{
    private const byte Alive = 1, HasBase = 2, HasExpiry = 4, HasPatched = 8, HasAdds = 16, IsEvicted = 32;

    /// <summary>Stands before a passing row in the store. No row has these flags, because only a row with a stamp is evicted.</summary>
    internal const byte PassingMark = IsEvicted;

    /// <summary>The two highest bits of the flags are the <see cref="ExpirySource"/>.</summary>
    private const int SourceShift = 6;

    public static void Write(Row row, IBufferWriter<byte> output, IRowDictionary dictionary)
    {
        WriteHead(row, output, dictionary);
        output.Write(row.Value.Values.Span);
    }

    /// <summary>Writes everything but the values, which follow unchanged.</summary>
    public static void WriteHead(Row row, IBufferWriter<byte> output, IRowDictionary dictionary)
    {
        var hasBase = row.Base != default;
        var writer = new StoredWriter(output);
        writer.Byte((byte)((row.Alive ? Alive : 0) | (hasBase ? HasBase : 0) | (row.ExpiresAt is null ? 0 : HasExpiry)
            | (row.Patched.IsEmpty ? 0 : HasPatched) | (row.Adds.IsEmpty ? 0 : HasAdds)
            | (row.IsEvicted ? IsEvicted : 0) | ((int)row.ExpirySource << SourceShift)));
        if (hasBase) WriteStamp(ref writer, row.Base, dictionary);
        if (row.ExpiresAt is { } expires) writer.Double(expires);
        if (!row.Patched.IsEmpty) WritePatched(ref writer, row, dictionary);
        if (!row.Adds.IsEmpty) WriteAdds(ref writer, row, dictionary);
        WriteShape(ref writer, row.Value.Shape, dictionary);
    }

    /// <summary>Reads a row; its values are slices of <paramref name="stored"/>.</summary>
    /// <exception cref="InvalidDataException">The bytes are not a row.</exception>
    public static Row Read(ReadOnlyMemory<byte> stored, IRowDictionary dictionary)
    {
        var reader = new StoredReader(stored);
        var flags = reader.Byte();
        var isPassing = flags == PassingMark;
        if (isPassing) flags = reader.Byte();
        var stamp = (flags & HasBase) != 0 ? ReadStamp(ref reader, dictionary) : default;
        double? expires = (flags & HasExpiry) != 0 ? reader.Double() : null;
        var patchedAt = reader;
        if ((flags & HasPatched) != 0) SkipPatched(ref reader);
        var adds = (flags & HasAdds) != 0 ? ReadAdds(ref reader, dictionary) : [];
        var shape = ReadShape(ref reader, dictionary);
        var patched = (flags & HasPatched) != 0 ? ReadPatched(ref patchedAt, shape, dictionary) : [];
        var row = new Row(stamp, (flags & Alive) != 0, new EncodedRecord(shape, reader.Rest()), patched, adds, expires)
        {
            IsEvicted = (flags & IsEvicted) != 0,
            IsPassing = isPassing,
            ExpirySource = (ExpirySource)(flags >> SourceShift),
        };
        return dictionary.Renaming?.Apply(row) ?? row;
    }

    /// <summary>True: the row was deleted or evicted, so no reader sees it at any time.</summary>
    internal static bool IsTombstone(ReadOnlySpan<byte> stored)
    {
        if (stored is [PassingMark, ..]) stored = stored[1..];
        if (stored.IsEmpty) return false;
        return (stored[0] & IsEvicted) != 0 || (stored[0] & (Alive | HasBase | HasPatched | HasAdds)) == HasBase;
    }

    /// <summary>True: the row lives and never expires. False: only <see cref="Read"/> can tell.</summary>
    internal static bool IsPlainlySeen(ReadOnlySpan<byte> stored) => !stored.IsEmpty && (stored[0] & (Alive | HasExpiry | IsEvicted)) == Alive;

    /// <summary>
    /// Reads the head of a living row without open adds, and allocates nothing. False: the row is of another kind, or damaged, and needs <see cref="Read"/>.
    /// </summary>
    internal static bool TryReadHead(ReadOnlySpan<byte> stored, out RowHead head)
    {
        head = default;
        if (stored.IsEmpty || (stored[0] & (Alive | HasBase | IsEvicted)) != (Alive | HasBase)) return false;
        var at = 1;
        if (!TryTime(stored, ref at, out var version) || !TryNumber(stored, ref at, out _)) return false;
        var (expires, patched) = (0d, 0);
        if (((stored[0] & HasExpiry) != 0 && !TryTime(stored, ref at, out expires))
            || ((stored[0] & HasPatched) != 0 && !TryNumber(stored, ref at, out patched))) return false;
        for (; patched > 0; patched--)
        {
            if (!TryNumber(stored, ref at, out _) || !TryTime(stored, ref at, out var later) || !TryNumber(stored, ref at, out _)) return false;
            version = Math.Max(version, later);
        }

        if ((stored[0] & HasAdds) != 0 && !TrySkipTraces(stored, ref at)) return false;
        if (!TryNumber(stored, ref at, out var shape) || shape == 0) return false;
        head = new RowHead(at, shape, version, (stored[0] & HasExpiry) != 0 ? expires : null);
        return true;
    }

    private static bool TrySkipTraces(ReadOnlySpan<byte> stored, ref int at)
    {
        if (!TryNumber(stored, ref at, out var count)) return false;
        for (; count > 0; count--)
        {
            if (!TryNumber(stored, ref at, out var nameLength) || (at += nameLength) > stored.Length) return false;
            if (!TryTime(stored, ref at, out _) || !TryNumber(stored, ref at, out _) || !TryTime(stored, ref at, out var amount)) return false;
            if (IsTotalMarker(amount) && (!TryNumber(stored, ref at, out var length) || (at += length) > stored.Length || !TryTime(stored, ref at, out amount)))
                return false;
            if (amount != 0 || !double.IsNegative(amount)) return false;
        }

        return true;
    }

    private static bool IsTotalMarker(double amount) => BitConverter.DoubleToInt64Bits(amount) == RunningTotal.StoredMarker;

    private static bool TryTime(ReadOnlySpan<byte> stored, ref int at, out double time)
    {
        at += 8;
        return BinaryPrimitives.TryReadDoubleBigEndian(stored[(at - 8)..], out time);
    }

    /// <summary>Takes numbers of one or two bytes.</summary>
    private static bool TryNumber(ReadOnlySpan<byte> stored, ref int at, out int number)
    {
        number = 0;
        if (stored.Length - at < 2) return false;
        if ((number = stored[at++]) < 0x80) return true;
        number = (number & 0x7F) | (stored[at] << 7);
        return stored[at++] < 0x80;
    }

    /// <summary>Null: the bytes are damaged, or name a shape or an origin that is lost.</summary>
    internal static Row? ReadIfWhole(ReadOnlyMemory<byte> stored, IRowDictionary dictionary)
    {
        try
        {
            return Read(stored, dictionary);
        }
        catch (Exception unreadable) when (unreadable is Storage.StoreException or InvalidDataException)
        {
            return null;
        }
    }

    public static void WriteShape(ref StoredWriter writer, Shape shape, IRowDictionary dictionary)
    {
        var id = shape.Count == 0 ? 0 : dictionary.ShapeId(shape);
        writer.Number(id);
        if (id != 0) return;
        writer.Number(shape.Count);
        foreach (var name in shape.Names) writer.Text(name);
    }

    public static Shape ReadShape(ref StoredReader reader, IRowDictionary dictionary)
    {
        var id = reader.Number();
        if (id != 0) return dictionary.Shape(id);
        var count = reader.Count();
        if (count == 0) return Shape.Empty;
        var names = ImmutableArray.CreateBuilder<string>(count);
        for (var i = 0; i < count; i++) names.Add(reader.Text());
        return new Shape(names.MoveToImmutable());
    }

    private static void WriteStamp(ref StoredWriter writer, Stamp stamp, IRowDictionary dictionary)
    {
        writer.Double(stamp.Version);
        writer.Number(dictionary.OriginId(stamp.Origin));
    }

    private static Stamp ReadStamp(ref StoredReader reader, IRowDictionary dictionary)
    {
        var version = reader.Double();
        return new Stamp(version, dictionary.Origin(reader.Number()));
    }

    private static void WritePatched(ref StoredWriter writer, Row row, IRowDictionary dictionary)
    {
        writer.Number(row.Patched.Length);
        foreach (var attribute in row.Patched)
        {
            writer.Number(row.Value.Shape.IndexOf(attribute.Name));
            WriteStamp(ref writer, attribute.Stamp, dictionary);
        }
    }

    private static void SkipPatched(ref StoredReader reader)
    {
        var count = reader.Count();
        for (var i = 0; i < count; i++)
        {
            reader.Number();
            reader.Double();
            reader.Number();
        }
    }

    private static ImmutableArray<AttributeStamp> ReadPatched(ref StoredReader reader, Shape shape, IRowDictionary dictionary)
    {
        var count = reader.Count();
        var patched = new AttributeStamp[count];
        for (var i = 0; i < count; i++)
        {
            var index = reader.Number();
            if (index >= shape.Count) throw new InvalidDataException("A stored row names an attribute that its shape does not have.");
            patched[i] = new AttributeStamp(shape.Names[index], ReadStamp(ref reader, dictionary));
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(patched);
    }

    private static void WriteAdds(ref StoredWriter writer, Row row, IRowDictionary dictionary)
    {
        writer.Number(row.Adds.Length);
        foreach (var add in row.Adds)
        {
            writer.Text(add.Name);
            WriteStamp(ref writer, add.IsSum || add.IsWatermark ? add.Stamp with { Version = -add.Stamp.Version } : add.Stamp, dictionary);
            if (add.Total is { } total)
            {
                writer.Double(BitConverter.Int64BitsToDouble(RunningTotal.StoredMarker));
                writer.Counted(total.Encode());
            }

            writer.Double(add.Increment.StoredAmount);
            if (add.Exact is { } exact) writer.Counted(exact.Encode());
        }
    }

    private static ImmutableArray<CounterAdd> ReadAdds(ref StoredReader reader, IRowDictionary dictionary)
    {
        var count = reader.Count();
        var adds = ImmutableArray.CreateBuilder<CounterAdd>(count);
        for (var i = 0; i < count; i++)
        {
            var name = reader.Text();
            var stamp = ReadStamp(ref reader, dictionary);
            var amount = reader.Double();
            RunningTotal? total = null;
            if (IsTotalMarker(amount))
            {
                total = RunningTotal.Read(reader.Counted().Span) ?? throw new InvalidDataException("A stored running total is damaged.");
                amount = reader.Double();
            }

            var increment = Increment.IsExactMarker(amount) ? Increment.OfStoredExact(reader.Counted().Span) : new Increment(amount);
            adds.Add(CounterAdd.Of(name, stamp with { Version = Math.Abs(stamp.Version) }, increment) with { IsSum = stamp.Version < 0, Total = total });
        }

        return adds.MoveToImmutable();
    }
}
