using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Harper.Core.Sql.Cells;

/// <summary>The operators of SQL on lanes of numbers, with the processor's vector instructions.</summary>
internal static class LaneMath
{
    /// <summary>Adding a result's difference from itself turns an infinite one into null, and minus zero into zero.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static NumberLane Compute(this RowBlock block, char sign, NumberLane left, NumberLane right)
    {
        var lane = block.NewLane(CellKind.Number);
        Span<Vector<double>> one = block.Vectors(left), other = block.Vectors(right), into = block.Vectors(lane);
        for (var row = 0; sign == '%' && row < block.Count; row++) lane.Values[row] = Remainder(left.Values[row], right.Values[row]);
        for (var at = 0; at < into.Length; at++)
        {
            var (a, b) = (one[at], other[at]);
            var result = sign == '*' ? a * b : sign == '+' ? a + b : sign == '-' ? a - b : sign == '/' ? a / b : into[at];
            into[at] = result + (result - result);
        }

        return lane;
    }

    /// <summary>Null: the function gives NaN for some row.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static NumberLane? Compute(this RowBlock block, Func<double, double, double> function, NumberLane left, NumberLane right)
    {
        var lane = block.NewLane(CellKind.Number);
        for (var row = 0; row < block.Count; row++)
        {
            var (a, b) = (left.Values[row], right.Values[row]);
            if (double.IsNaN(a) || double.IsNaN(b)) lane.Values[row] = double.NaN;
            else if (double.IsNaN(lane.Values[row] = function(a, b))) return null;
        }

        return lane;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static NumberLane Compare(this RowBlock block, NumberLane left, NumberLane right, bool ifLess, bool ifEqual, bool ifGreater)
    {
        var lane = block.NewLane(CellKind.Truth);
        Span<Vector<double>> one = block.Vectors(left), other = block.Vectors(right), into = block.Vectors(lane);
        Vector<double> less = new(ifLess ? 1 : 0), equal = new(ifEqual ? 1 : 0), greater = new(ifGreater ? 1 : 0), unknown = new(double.NaN);
        for (var at = 0; at < into.Length; at++)
        {
            var (a, b) = (one[at], other[at]);
            var rest = Vector.ConditionalSelect(Vector.GreaterThan(a, b), greater, Vector.ConditionalSelect(Vector.Equals(a, b), equal, unknown));
            into[at] = Vector.ConditionalSelect(Vector.LessThan(a, b), less, rest);
        }

        return lane;
    }

    /// <summary>AND or OR. Where no side is decisive, both have the same truth or one is null, so their product is the result.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static NumberLane Join(this RowBlock block, NumberLane left, NumberLane right, bool decisive)
    {
        var (lane, settled) = (block.NewLane(CellKind.Truth), new Vector<double>(decisive ? 1 : 0));
        Span<Vector<double>> one = block.Vectors(left), other = block.Vectors(right), into = block.Vectors(lane);
        for (var at = 0; at < into.Length; at++)
            into[at] = Vector.ConditionalSelect(Vector.Equals(one[at], settled) | Vector.Equals(other[at], settled), settled, one[at] * other[at]);
        return lane;
    }

    /// <summary>Null: the values are of different kinds.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static NumberLane? Choose(this RowBlock block, NumberLane truths, NumberLane ifTrue, NumberLane otherwise)
    {
        if (ifTrue.Kind != otherwise.Kind && ifTrue.Kind != CellKind.Null && otherwise.Kind != CellKind.Null) return null;
        var lane = block.NewLane(ifTrue.Kind == CellKind.Null ? otherwise.Kind : ifTrue.Kind);
        Span<Vector<double>> tests = block.Vectors(truths), one = block.Vectors(ifTrue), other = block.Vectors(otherwise), into = block.Vectors(lane);
        for (var at = 0; at < into.Length; at++) into[at] = Vector.ConditionalSelect(Vector.Equals(tests[at], Vector<double>.One), one[at], other[at]);
        return lane;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static NumberLane Nulls(this RowBlock block, NumberLane values)
    {
        var lane = block.NewLane(CellKind.Truth);
        Span<Vector<double>> from = block.Vectors(values), into = block.Vectors(lane);
        for (var at = 0; at < into.Length; at++) into[at] = Vector.IsNaN(from[at]) & Vector<double>.One;
        return lane;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static NumberLane Filled(this RowBlock block, double value, CellKind kind)
    {
        var lane = block.NewLane(kind);
        foreach (ref var part in block.Vectors(lane)) part = new Vector<double>(value);
        return lane;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Span<Vector<double>> Vectors(this RowBlock block, NumberLane lane) =>
        MemoryMarshal.Cast<double, Vector<double>>(lane.Values.AsSpan(0, block.Count + Vector<double>.Count - 1));

    /// <summary>The test for a fraction is common, and the general remainder is a slow call.</summary>
    private static double Remainder(double value, double divisor) => divisor == 1 ? value - Math.Truncate(value) : value % divisor;
}
