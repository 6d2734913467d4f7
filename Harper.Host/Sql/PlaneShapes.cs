using System.Text.Json;
using Harper.Core.Sql;
using NetTopologySuite.Geometries;
using NetTopologySuite.IO.Converters;
using NetTopologySuite.Operation.Overlay;
using NetTopologySuite.Operation.OverlayNG;
using NetTopologySuite.Operation.RelateNG;

namespace Harper.Host.Sql;

/// <summary>Relates shapes with NetTopologySuite, which is loaded at the first use.</summary>
internal sealed class PlaneShapes : IShapes
{
    /// <summary>The library cannot be interrupted, and every edge of one shape may cross every edge of the other.</summary>
    private const long MaxPairsOfPoints = 1_000_000;

    private JsonSerializerOptions GeoJson => field ??= new JsonSerializerOptions { Converters = { new GeoJsonConverterFactory() } };

    public bool Contains(string outer, string inner) => With(outer, inner, (a, b) => RelateNG.Relate(a, b, RelatePredicate.Contains()));

    public bool AreEqual(string one, string other) => With(one, other, (a, b) => RelateNG.Relate(a, b, RelatePredicate.EqualsTopologically()));

    public bool Meet(string one, string other) => With(one, other, (a, b) => RelateNG.Relate(a, b, RelatePredicate.Intersects()));

    public string? Difference(string whole, string removed) => With(whole, removed, (a, b) =>
        !a.IsValid || !b.IsValid ? throw new BadShapeException(a.IsValid ? 1 : 0, "a shape crosses itself")
        : OverlayNGRobust.Overlay(a, b, SpatialFunction.Difference) is { IsEmpty: false } rest ? JsonSerializer.Serialize(rest.Normalized(), GeoJson) : null);

    private T With<T>(string one, string other, Func<Geometry, Geometry, T> relate)
    {
        var (a, b) = (Read(one, 0), Read(other, 1));
        try
        {
            return (long)a.NumPoints * b.NumPoints <= MaxPairsOfPoints ? relate(a, b)
                : throw new FormatException($"the numbers of points of the two shapes, multiplied, may be at most {MaxPairsOfPoints}: simplify one");
        }
        catch (Exception error) when (error is JsonException or ArgumentException or InvalidOperationException or NotSupportedException or TopologyException)
        {
            throw new FormatException($"a shape is not valid GeoJSON: {error.Message}");
        }
    }

    private Geometry Read(string shape, int argument)
    {
        try
        {
            return JsonSerializer.Deserialize<Geometry>(shape, GeoJson)!;
        }
        catch (Exception error) when (error is JsonException or ArgumentException or InvalidOperationException or NotSupportedException)
        {
            throw new BadShapeException(argument, $"a shape is not valid GeoJSON: {error.Message}");
        }
    }
}
