using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Harper.Core.Vectors;

/// <summary>The target of a search, prepared to tell from sketches how far away their vectors are at least.</summary>
internal sealed class SketchedTarget
{
    /// <summary>How many standard deviations the bound of the bits allows for. It fails for fewer than one vector in a thousand.</summary>
    private const float Deviations = 3.2f;

    private readonly float[] _form;
    private readonly float _share, _weight, _length, _step, _total;

    /// <summary>For each four numbers: their sum under each of the sixteen choices of signs, in steps above the least such sum.</summary>
    private readonly Vector256<byte>[] _sums;

    private SketchedTarget(float[] form, float share, float weight)
    {
        (_form, _share, _weight) = (form, share, weight);
        _length = (float)Math.Sqrt(form.Sum(number => (double)number * number));
        _sums = new Vector256<byte>[form.Length / 4];
        var fours = MemoryMarshal.Cast<float, Vector4>(form.AsSpan());
        var widest = 1e-30f;
        foreach (var four in fours) widest = Math.Max(widest, Vector4.Sum(Vector4.Abs(four)));
        _step = 2 * widest / Math.Min(sbyte.MaxValue, ushort.MaxValue / _sums.Length);
        Span<byte> table = stackalloc byte[16];
        for (var i = 0; i < fours.Length; i++)
        {
            var reach = Vector4.Sum(Vector4.Abs(fours[i]));
            _total += reach;
            for (var signs = 0; signs < table.Length; signs++)
            {
                var chosen = new Vector4(signs & 1, (signs >> 1) & 1, (signs >> 2) & 1, signs >> 3);
                table[signs] = (byte)MathF.Round((Vector4.Dot(fours[i], (chosen * 2) - Vector4.One) + reach) / _step);
            }
            _sums[i] = Vector256.Create(Vector128.Create<byte>(table));
        }
    }

    /// <summary>Null: the sketches say nothing about this target.</summary>
    public static SketchedTarget? Of(SketchSpace space, ReadOnlySpan<double> target)
    {
        var form = new float[space.Width];
        return space.Place(target, isTarget: true, form) is { } share ? new SketchedTarget(form, share, space.Weight) : null;
    }

    /// <summary>A bound from the bytes, which always holds.</summary>
    public float ByCodes(SketchBlock block, int slot)
    {
        var codes = MemoryMarshal.Cast<sbyte, Vector<sbyte>>(block.Codes.AsSpan(slot * _form.Length, _form.Length));
        var form = MemoryMarshal.Cast<float, Vector<float>>(_form.AsSpan());
        var sum = Vector<float>.Zero;
        for (var i = 0; i < codes.Length; i++)
        {
            Vector.Widen(codes[i], out var low, out var high);
            Vector.Widen(low, out var a, out var b);
            Vector.Widen(high, out var c, out var d);
            sum += (Vector.ConvertToSingle(a) * form[4 * i]) + (Vector.ConvertToSingle(b) * form[(4 * i) + 1])
                + ((Vector.ConvertToSingle(c) * form[(4 * i) + 2]) + (Vector.ConvertToSingle(d) * form[(4 * i) + 3]));
        }
        return block.Shares[slot] + _share - (_weight * ((Vector.Sum(sum) * block.CodeScales[slot]) + (block.CodeErrors[slot] * _length)));
    }

    /// <summary>Writes the bounds from the bits for the <see cref="SketchBlock.Lanes"/> slots from the first on. They hold nearly always.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void ByBits(SketchBlock block, int first, Span<float> bounds)
    {
        var columns = MemoryMarshal.Cast<byte, Vector256<byte>>(block.Bits.AsSpan(first * _form.Length / 8, SketchBlock.Lanes * _form.Length / 8));
        var (sums, nibble) = (_sums, Vector256.Create((byte)15));
        Vector256<ushort> both = default, odd = default;
        for (var i = 0; i < columns.Length; i++)
        {
            var high = (columns[i].AsUInt16() >> 4).AsByte();
            var found = (LookUp(sums[2 * i], columns[i] & nibble) + LookUp(sums[(2 * i) + 1], high & nibble)).AsUInt16();
            both += found;
            odd += found >> 8;
        }
        var even = both - (odd << 8);
        Bound(Vector256.WidenLower(even), block, first, bounds);
        Bound(Vector256.WidenUpper(even), block, first + 8, bounds[8..]);
        Bound(Vector256.WidenLower(odd), block, first + 16, bounds[16..]);
        Bound(Vector256.WidenUpper(odd), block, first + 24, bounds[24..]);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<byte> LookUp(Vector256<byte> table, Vector256<byte> places) => Avx2.IsSupported
        ? Avx2.Shuffle(table, places)
        : Vector256.Create(Vector128.ShuffleNative(table.GetLower(), places.GetLower()), Vector128.ShuffleNative(table.GetLower(), places.GetUpper()));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Bound(Vector256<uint> steps, SketchBlock block, int first, Span<float> bounds)
    {
        var withSigns = (Vector256.ConvertToSingle(steps.AsInt32()) * _step) - Vector256.Create(_total);
        var most = (withSigns * Vector256.Create(block.BitScales, first)) + (Vector256.Create(block.BitErrors, first) * (Deviations * _length));
        (Vector256.Create(block.Shares, first) + Vector256.Create(_share) - (most * _weight)).CopyTo(bounds);
    }
}
