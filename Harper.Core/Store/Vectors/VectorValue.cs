using Harper.Core.Values;

namespace Harper.Core.Vectors;

/// <summary>Reads stored values as vectors. A vector is a list of numbers, and the shorter of two counts as filled with zeros.</summary>
internal static class VectorValue
{
    /// <summary>Null: the value is no vector.</summary>
    public static double[]? Read(ReadOnlySpan<byte> value)
    {
        var reader = new ValueReader(value);
        if (value.IsEmpty || reader.Kind != ValueKind.Array) return null;
        var numbers = new double[reader.ReadArray()];
        for (var i = 0; i < numbers.Length; i++)
        {
            if (reader.Kind is not (ValueKind.Number or ValueKind.BigInteger)) return null;
            numbers[i] = reader.ReadNumber();
        }
        return numbers;
    }

    public static double Square(ReadOnlySpan<double> vector)
    {
        var square = 0.0;
        foreach (var number in vector) square += number * number;
        return square;
    }

    /// <summary>Adds in the order of the numbers, so that every processor gives the same digits.</summary>
    /// <returns>Null: the distance is no finite number.</returns>
    public static double? Distance(ReadOnlySpan<double> one, ReadOnlySpan<double> other, VectorMeasure measure)
    {
        double product = 0, first = 0, second = 0, apart = 0;
        for (var i = 0; i < Math.Max(one.Length, other.Length); i++)
        {
            var (x, y) = (i < one.Length ? one[i] : 0, i < other.Length ? other[i] : 0);
            product += x * y;
            first += x * x;
            second += y * y;
            apart += (x - y) * (x - y);
        }
        var distance = measure switch
        {
            VectorMeasure.Euclidean => apart,
            VectorMeasure.DotProduct => 0 - product,
            _ => first == 0 || second == 0 ? 1 : apart == 0 ? 0 : Math.Clamp(1 - (product / (Math.Sqrt(first) * Math.Sqrt(second))), 0, 2),
        };
        return double.IsFinite(distance + first + second) ? distance : null;
    }
}
