using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>Builds, subscripts and concatenates arrays of several dimensions.</summary>
internal static class MatrixFunctions
{
    public const string Feature = "a multidimensional array";

    /// <summary>The binder inserts these. A slice takes a lower and an upper bound for each dimension.</summary>
    public const string ElementName = "[][]", SliceName = "[:][:]";

    public static IEnumerable<PgFunction> All =>
    [
        Strict(ElementName, "_T ... > T", a => OffsetOf(a, first: 1) is { } offset ? a.Elements(0)[offset] : null),
        Strict(SliceName, "_T ... > _T", Slice),
        Lax("array_fill", "T _int4 > _T", Fill),
    ];

    /// <summary>Binds <c>ARRAY[a, b]</c>, whose items are arrays of the given type.</summary>
    public static Typed Stack(PgLowering statement, int at, PgType type, Typed[] arrays)
    {
        statement.Collected?.AddFeature(Feature);
        return statement.Compute(at, "stack", type, Stack, arrays);
    }

    /// <summary>The result of array_agg over arrays.</summary>
    public static object Accumulate(object?[] arrays)
    {
        if (arrays.Contains(null)) throw PgError.Of("22004", "cannot accumulate null arrays");
        return arrays is [object?[] { Length: 0 }, ..] ? throw PgError.Of("2202E", "cannot accumulate empty arrays") : Stack(arrays);
    }

    /// <summary>Extends the sort key of an array's elements. Equal elements are ordered by the shape.</summary>
    public static object?[] WithShape(object?[] key, object array) => array is PgMatrix && PgMatrix.LengthsOf(array) is var lengths
        ? [.. key, null, (double)lengths.Length, .. lengths.Select(length => (double)length)] : key;

    /// <summary>An array with one dimension fewer than the other becomes one of its slices.</summary>
    public static object? Concat(PgArguments a)
    {
        var (left, right) = (PgMatrix.LengthsOf(a[0]), PgMatrix.LengthsOf(a[1]));
        if (left is [] || right is []) return left is [] ? a[1] ?? a[0] : a[0];
        if (left.Length < right.Length) left = [1, .. left];
        else if (right.Length < left.Length) right = [1, .. right];
        if (!left.AsSpan(1).SequenceEqual(right.AsSpan(1))) throw PgError.Of("2202E", "cannot concatenate incompatible arrays");
        if (left.Length > 1) a.Run.Make(SqlValue.Size(a[0]) + SqlValue.Size(a[1]));
        return PgMatrix.Of([left[0] + right[0], .. left[1..]], [.. a.Elements(0), .. a.Elements(1)]);
    }

    public static object Slice(PgArguments a) =>
        a.Count / 2 > PgMatrix.LengthsOf(a[0]).Length ? Array.Empty<object?>() : Slice(a[0]!, a, bound: 1);

    /// <summary>Unlike an array of one dimension, it does not grow to take the element.</summary>
    public static object Assign(PgArguments a)
    {
        if (a.Elements(0) is [])
        {
            return a.From(2).All(index => a.Whole(index) == 1) ? PgMatrix.Of([.. a.From(2).Select(_ => 1)], [a[1]])
                : throw PgError.NotServed("an array whose lower bound is not 1");
        }

        object?[] elements = [.. a.Elements(0)];
        elements[OffsetOf(a, first: 2) ?? throw PgError.Of("2202E", "array subscript out of range")] = a[1];
        return PgMatrix.Of(PgMatrix.LengthsOf(a[0]), elements);
    }

    private static object Stack(object?[] arrays) =>
        PgMatrix.Stack(arrays) ?? throw PgError.Of("2202E", "multidimensional arrays must have sub-arrays with matching dimensions");

    private static object Slice(object array, PgArguments a, int bound)
    {
        if (bound == a.Count) return array;
        return array is PgMatrix matrix ? Stack([.. matrix.Slices().Where(IsWithin).Select(slice => Slice(slice, a, bound + 2))])
            : ((object?[])array).Where(IsWithin).ToArray();

        bool IsWithin(object? _, int index) => index + 1 >= a.Whole(bound) && index + 1 <= a.Whole(bound + 1);
    }

    /// <param name="first">The argument that has the first subscript.</param>
    private static int? OffsetOf(PgArguments a, int first)
    {
        var (lengths, offset) = (PgMatrix.LengthsOf(a[0]), 0);
        if (lengths.Length != a.Count - first || lengths is []) return null;
        foreach (var (dimension, length) in lengths.Index())
        {
            var subscript = a.Whole(first + dimension);
            if (subscript < 1 || subscript > length) return null;
            offset = (offset * length) + (int)subscript - 1;
        }

        return offset;
    }

    private static object Fill(PgArguments a)
    {
        if (a[1] is null || a.List(1).Contains(null)) throw PgError.Of("22004", "dimension values cannot be null");
        var lengths = Array.ConvertAll(a.List(1), length => (int)PgValue.Long(length!));
        var count = lengths is [] ? 0 : lengths.Aggregate(1d, (size, length) => size * length);
        if (count > 1 << 27 || lengths.Any(length => length < 0)) throw PgError.Of("54000", "array size exceeds the maximum allowed");
        a.Run.Make((long)count * SqlValue.Size(a[0]));
        return PgMatrix.Of(lengths, [.. Enumerable.Repeat(a[0], (int)count)]);
    }
}
