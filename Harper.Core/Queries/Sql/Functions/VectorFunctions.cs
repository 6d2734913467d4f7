using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Harper.Core.Operations;
using Harper.Core.Vectors;

namespace Harper.Core.Sql.Functions;

/// <summary>The distance of two vectors, as the search for near ones measures it.</summary>
internal static class VectorFunctions
{
    public const string Distance = "VECTOR_DISTANCE";

    public static readonly SqlFunction[] All = [new(Distance, 2, 3, (values, _) => Measure(values))];

    /// <summary>A target that stands in a statement as a text is read once, not for each row.</summary>
    private static readonly ConditionalWeakTable<string, double[]> Spelled = [];

    /// <summary>A list of numbers, or a text that spells one; null: the value is neither.</summary>
    /// <exception cref="FormatException">A text spells no vector.</exception>
    public static double[]? VectorOf(object? value)
    {
        if (value is string text) return Spelled.GetValue(text, Read);
        return value is object?[] list && Array.TrueForAll(list, item => item is double or BigInteger)
            ? Array.ConvertAll(list, item => item as double? ?? (double)(BigInteger)item!) : null;
    }

    private static object? Measure(object?[] values)
    {
        var measure = values.Length < 3 ? VectorMeasure.Cosine
            : VectorMeasures.Find(values[2] as string) ?? throw new FormatException($"The measure of {Distance} is {VectorMeasures.Known}");
        // A text in a record is no vector, as for every other search.
        return values[0] is object?[] && VectorOf(values[0]) is { } vector && VectorOf(values[1]) is { } target
            ? SqlValue.Of(VectorValue.Distance(vector, target, measure)) : null;
    }

    private static double[] Read(string text)
    {
        try
        {
            return Nearness.TargetOf(JsonElement.Parse(text), "");
        }
        catch (Exception error) when (error is JsonException or OperationError)
        {
            throw new FormatException($"The target of {Distance} is a list of numbers, or a text such as '[0.5, 1]'", error);
        }
    }
}
