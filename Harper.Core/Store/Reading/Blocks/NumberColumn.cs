using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Reading;

/// <summary>
/// A column of only numbers, or only dates, and nulls. Whole numbers, prices and days are kept as their distance from the least one, in one, two or four bytes.
/// </summary>
internal sealed class NumberColumn : BlockColumn
{
    private static readonly (double Step, double Divisor)[] OfNumbers = [(1, 1), (1, 100), (1, 10_000)], OfDates = [(86_400_000, 1), (1000, 1), (1, 1)];

    private readonly Array _packed;

    /// <summary>For each row 0, or the byte that stands in place of its number; null: all rows have one.</summary>
    private readonly byte[]? _gaps;
    private readonly double _least, _step, _divisor;

    private NumberColumn(ReadOnlySpan<double> numbers, byte[]? gaps, bool isDates)
    {
        (_gaps, IsDates) = (gaps, isDates);
        foreach (var unit in isDates ? OfDates : OfNumbers)
        {
            (_step, _divisor) = unit;
            if (SpanOf(numbers, out _least) is not (<= int.MaxValue and var span)) continue;
            _packed = span <= byte.MaxValue ? Pack<byte>(numbers) : span <= ushort.MaxValue ? Pack<ushort>(numbers) : Pack<int>(numbers);
            if (gaps is null && _packed is byte[] codes) (Codes, CodeCount) = (codes, (int)span + 1);
            return;
        }

        _packed = numbers.ToArray();
    }

    public bool IsDates { get; }

    public override long Bytes => OwnBytes + Buffer.ByteLength(_packed) + (_gaps?.Length ?? 0);

    /// <summary>Null: some value is of another kind, or would not be written back as it is.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static NumberColumn? TryPack(ReadOnlySpan<byte> values, int rows)
    {
        var (numbers, gaps, hasDates, hasNumbers, row) = (ArrayPool<double>.Shared.Rent(rows), default(byte[]), false, false, 0);
        for (int length; row < rows; row++, values = values[length..])
        {
            var token = values[0];
            (var number, length) = NumberAt(values);
            if (token is Token.Null or ColumnBlock.Absent) (gaps ??= new byte[rows])[row] = token;
            else if (!double.IsFinite(number) || (number == 0 && double.IsNegative(number))) break;
            else if (token is Token.FixExtension4 or Token.FixExtension8 or Token.Extension8) hasDates = true;
            else hasNumbers = true;
            numbers[row] = number;
        }

        var column = row < rows || (hasDates && hasNumbers) ? null : new NumberColumn(numbers.AsSpan(0, rows), gaps, hasDates);
        ArrayPool<double>.Shared.Return(numbers);
        return column;
    }

    /// <summary>Gives the numbers of some rows, with NaN for null.</summary>
    /// <param name="areAll">These are all rows, in their order.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Read(ReadOnlySpan<int> rows, Span<double> into, bool areAll = false)
    {
        if (_packed is double[] whole)
        {
            for (var at = 0; at < rows.Length; at++) into[at] = whole[rows[at]];
            return;
        }

        if (_packed is byte[] bytes) Unpack(bytes, rows, into, areAll);
        else if (_packed is ushort[] shorts) Unpack(shorts, rows, into, areAll);
        else Unpack((int[])_packed, rows, into, areAll);
        if (_divisor != 1) Divide(into[..rows.Length]);
        if (_gaps is not { } gaps) return;
        for (var at = 0; at < rows.Length; at++)
            if (gaps[rows[at]] != 0) into[at] = double.NaN;
    }

    public override bool TryWrite(int row, ByteBuilder to)
    {
        if (_gaps?[row] == ColumnBlock.Absent) return false;
        var number = 0d;
        Read([row], new Span<double>(ref number));
        if (double.IsNaN(number)) to.Byte(Token.Null);
        else to.Advance(IsDates ? DateForm.Write(to.GetSpan(DateForm.MaxBytes), number) : NumberForm.Write(to.GetSpan(NumberForm.MaxBytes), number));
        return true;
    }

    /// <summary>NaN: the first value is no number and no date.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static (double Number, int Length) NumberAt(ReadOnlySpan<byte> values) => values[0] switch
    {
        < Token.FirstRecord or >= Token.FirstNegative => ((sbyte)values[0], 1),
        Token.UInt8 => (values[1], 2),
        Token.UInt16 => (BinaryPrimitives.ReadUInt16BigEndian(values[1..]), 3),
        Token.UInt32 => (BinaryPrimitives.ReadUInt32BigEndian(values[1..]), 5),
        Token.Int8 => ((sbyte)values[1], 2),
        Token.Int16 => (BinaryPrimitives.ReadInt16BigEndian(values[1..]), 3),
        Token.Int32 => (BinaryPrimitives.ReadInt32BigEndian(values[1..]), 5),
        Token.Float64 => (BinaryPrimitives.ReadDoubleBigEndian(values[1..]), 9),
        Token.FixExtension4 when values[1] == Token.TypeDate => (DateForm.Read(values[2..6]), 6),
        Token.FixExtension8 when values[1] == Token.TypeDate => (DateForm.Read(values[2..10]), 10),
        Token.Extension8 when values is [_, 12, Token.TypeDate, ..] => (DateForm.Read(values[3..15]), 15),
        _ => (double.NaN, 1),
    };

    /// <summary>How many units lie between the least and the greatest number; NaN: some number is not given back exactly by whole units.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private double SpanOf(ReadOnlySpan<double> numbers, out double least)
    {
        (least, var greatest, var factor) = (double.MaxValue, double.MinValue, _divisor / _step);
        foreach (var number in numbers)
        {
            if (double.IsNaN(number)) continue;
            var units = Math.Round(number * factor);
            if (units * _step / _divisor != number || Math.Abs(units) > 1e15) return double.NaN;
            if (units < least) least = units;
            if (units > greatest) greatest = units;
        }

        return Math.Max(0, greatest - least);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private T[] Pack<T>(ReadOnlySpan<double> numbers) where T : struct, IBinaryInteger<T>
    {
        var (packed, factor) = (new T[numbers.Length], _divisor / _step);
        for (var row = 0; row < packed.Length; row++) packed[row] = T.CreateTruncating((int)(Math.Round(numbers[row] * factor) - _least));
        return packed;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Unpack<T>(T[] packed, ReadOnlySpan<int> rows, Span<double> into, bool areAll) where T : struct, IBinaryInteger<T>
    {
        var (least, step, at) = (_least, _step, 0);
        for (; areAll && Avx.IsSupported && at + Vector128<T>.Count <= packed.Length; at += Vector256<double>.Count)
        {
            var next = Vector128.Create(packed, at);
            var units = typeof(T) == typeof(byte) ? Sse41.ConvertToVector128Int32(next.AsByte())
                : typeof(T) == typeof(ushort) ? Sse41.ConvertToVector128Int32(next.AsUInt16()) : next.AsInt32();
            ((Avx.ConvertToVector256Double(units) + Vector256.Create(least)) * step).CopyTo(into[at..]);
        }

        for (; at < rows.Length; at++) into[at] = (int.CreateTruncating(packed[rows[at]]) + least) * step;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Divide(Span<double> numbers)
    {
        for (; numbers.Length >= Vector<double>.Count; numbers = numbers[Vector<double>.Count..]) (new Vector<double>(numbers) / _divisor).CopyTo(numbers);
        foreach (ref var number in numbers) number /= _divisor;
    }
}
