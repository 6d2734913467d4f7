using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// An array of two or more dimensions, with its elements in row-major order. It is never empty. An array of one dimension is a plain
/// <c>object?[]</c>, and the static methods take both.
/// </summary>
internal sealed class PgMatrix : PgValue
{
    public const int MaxDimensions = 6;

    private readonly int[] _lengths;
    private readonly object?[] _elements;

    private PgMatrix(int[] lengths, object?[] elements) => (_lengths, _elements) = (lengths, elements);

    protected override object?[] Parts => [_elements, Array.ConvertAll(_lengths, object? (length) => (double)length)];

    public static object Of(int[] lengths, object?[] elements) =>
        lengths.Length > MaxDimensions ? throw TooDeep() : lengths.Length < 2 || elements is [] ? elements : new PgMatrix(lengths, elements);

    public static OperationError TooDeep() => PgError.Of("54000", $"number of array dimensions exceeds the maximum allowed ({MaxDimensions})");

    public static object?[] ElementsOf(object array) => array is PgMatrix matrix ? matrix._elements : (object?[])array;

    /// <summary>An empty array has no dimensions.</summary>
    public static int[] LengthsOf(object? array) => array switch
    {
        PgMatrix matrix => matrix._lengths,
        object?[] { Length: > 0 } list => [list.Length],
        _ => [],
    };

    public static object Map(object array, Converter<object?, object?> convert) => array is PgMatrix matrix
        ? new PgMatrix(matrix._lengths, Array.ConvertAll(matrix._elements, convert)) : Array.ConvertAll((object?[])array, convert);

    /// <summary>The array of one more dimension that consists of these, or null if their shapes differ.</summary>
    public static object? Stack(IReadOnlyList<object?> arrays)
    {
        var lengths = arrays.Count == 0 ? [] : LengthsOf(arrays[0]);
        return arrays.All(array => LengthsOf(array).SequenceEqual(lengths))
            ? Of([arrays.Count, .. lengths], [.. arrays.OfType<object>().SelectMany(ElementsOf)]) : null;
    }

    /// <summary>Its parts that have the given number of dimensions. The default is one fewer than it has.</summary>
    public IEnumerable<object> Slices(int? dimensions = null)
    {
        var lengths = dimensions is { } count ? _lengths[^count..] : _lengths[1..];
        return _elements.Chunk(lengths.Aggregate((size, length) => size * length)).Select(elements => Of(lengths, elements));
    }

    public override int CompareTo(PgValue other) => other is PgMatrix its ? SqlOrder.Compare(Parts, its.Parts) : 1;

    public override bool Equals(object? obj) => obj is PgMatrix other && CompareTo(other) == 0;

    public override int GetHashCode() => SqlOrder.Equality.GetHashCode(_elements);

    public override string ToString() => string.Join(',', _elements);
}
