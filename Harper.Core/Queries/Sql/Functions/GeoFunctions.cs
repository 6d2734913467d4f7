using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.SqlValue;

namespace Harper.Core.Sql.Functions;

/// <summary>Functions of GeoJSON, given as values or as texts. Lengths and areas are those on a sphere, with the radii that the original uses.</summary>
internal static class GeoFunctions
{
    private const double MeanRadius = 6_371_008.8, EquatorRadius = 6_378_137;

    private static readonly string[] Types = ["Point", "MultiPoint", "LineString", "MultiLineString", "Polygon", "MultiPolygon"];

    public static IEnumerable<SqlFunction> All =>
    [
        new("GEODISTANCE", 2, 3, (values, _) => Of(Distance(values, 2))),
        new("GEONEAR", 3, 4, (values, _) => Of(Distance(values, 3) <= Number(values[2]))),
        new("GEOLENGTH", 1, 2, (values, _) => Of(Total(values[0], shape => Length(CoordinatesOf(shape))) * Radius(values, 1))),
        new("GEOAREA", 1, 1, (values, _) => Of(Total(values[0], Area))),
        new("GEOCONVERT", 2, 3, (values, _) => Feature(new SqlObject { ["type"] = TypeOf(values[1]), ["coordinates"] = SqlCodec.Parsed(values[0]) }, values.ElementAtOrDefault(2))),
        OfTwo("GEOCONTAINS", (shapes, one, other) => Of(shapes.Contains(one, other))),
        OfTwo("GEOEQUAL", (shapes, one, other) => Of(shapes.AreEqual(one, other))),
        OfTwo("GEOCROSSES", (shapes, one, other) => Of(shapes.Meet(one, other))),
        new("GEODIFFERENCE", 2, 2, (values, run) => GeometryOf(values[0]) is { } whole && GeometryOf(values[1]) is { } removed && run.Host.Shapes.Difference(whole, removed) is { } rest
            ? Feature(SqlCodec.Parsed(rest), (SqlCodec.Parsed(values[0]) as SqlObject)?.GetValueOrDefault("properties")) : null),
    ];

    private static SqlFunction OfTwo(string name, Func<IShapes, string, string, object?> apply) => new(name, 2, 2, (values, run) =>
        GeometryOf(values[0]) is { } one && GeometryOf(values[1]) is { } other ? apply(run.Host.Shapes, one, other) : null);

    private static string? GeometryOf(object? value) => ShapesOf(SqlCodec.Parsed(value)).ToArray<object?>() switch
    {
        [] => null,
        [var only] => Text(only),
        var many => Text(new SqlObject { ["type"] = "GeometryCollection", ["geometries"] = (object?[])[.. many] }),
    };

    /// <summary>The geometries within features and collections. A bare pair of numbers is a point.</summary>
    private static IEnumerable<SqlObject> ShapesOf(object? value) => value switch
    {
        object?[] and [double, double, ..] => [new SqlObject { ["type"] = "Point", ["coordinates"] = value }],
        object?[] list => list.OfType<SqlObject>().SelectMany(ShapesOf),
        SqlObject shape when shape.ContainsKey("coordinates") => [shape],
        SqlObject holder => ShapesOf(holder.GetValueOrDefault("geometry") ?? holder.GetValueOrDefault("features") ?? holder.GetValueOrDefault("geometries")),
        _ => [],
    };

    private static object?[] CoordinatesOf(SqlObject shape) => shape["coordinates"] as object?[] ?? [];

    private static double? Total(object? value, Func<SqlObject, double> measure) => ShapesOf(SqlCodec.Parsed(value)).ToList() is { Count: > 0 } shapes ? shapes.Sum(measure) : null;

    private static SqlObject Feature(object? geometry, object? properties) =>
        new() { ["type"] = "Feature", ["properties"] = SqlCodec.Parsed(properties) ?? new SqlObject(), ["geometry"] = geometry };

    private static string TypeOf(object? name) =>
        Array.Find(Types, type => type.Equals(Text(name), StringComparison.OrdinalIgnoreCase)) ?? throw new FormatException($"the types are {string.Join(", ", Types)}");

    /// <summary>The radius of the earth in the unit that an argument names.</summary>
    private static double Radius(object?[] values, int unit) => Text(values.ElementAtOrDefault(unit)) switch
    {
        null or "kilometers" => MeanRadius / 1000,
        "meters" => MeanRadius,
        "miles" => MeanRadius / 1609.344,
        "radians" => 1,
        "degrees" => MeanRadius / 111_325,
        var other => throw new FormatException($"'{SqlText.Short(other)}' is none of kilometers, meters, miles, radians, degrees"),
    };

    private static double Distance(object?[] values, int unit) => Angle(PointOf(values[0]), PointOf(values[1])) * Radius(values, unit);

    private static object? PointOf(object? value) => ShapesOf(SqlCodec.Parsed(value)).FirstOrDefault()?["coordinates"];

    private static (double East, double North) PositionOf(object? value) => value is object?[] and [double east, double north, ..] ? (east, north) : (double.NaN, double.NaN);

    private static double Radians(double degrees) => degrees * Math.PI / 180;

    /// <summary>The haversine formula.</summary>
    private static double Angle(object? from, object? to)
    {
        var (one, other) = (PositionOf(from), PositionOf(to));
        var haversine = Math.Min(1, Haversine(other.North - one.North) + Haversine(other.East - one.East) * Math.Cos(Radians(one.North)) * Math.Cos(Radians(other.North)));
        return 2 * Math.Atan2(Math.Sqrt(haversine), Math.Sqrt(1 - haversine));

        static double Haversine(double degrees) => Math.Pow(Math.Sin(Radians(degrees) / 2), 2);
    }

    private static double Length(object?[] coordinates) =>
        coordinates is [object?[] and [double, ..], ..] ? coordinates.Zip(coordinates.Skip(1), Angle).Sum() : coordinates.OfType<object?[]>().Sum(Length);

    private static double Area(SqlObject shape) => shape.GetValueOrDefault("type") switch
    {
        "Polygon" => PolygonArea(CoordinatesOf(shape)),
        "MultiPolygon" => CoordinatesOf(shape).OfType<object?[]>().Sum(PolygonArea),
        _ => 0,
    };

    /// <summary>The first ring is the border, and the others are holes.</summary>
    private static double PolygonArea(object?[] rings) => rings.OfType<object?[]>().Select((ring, number) => number == 0 ? RingArea(ring) : -RingArea(ring)).Sum();

    private static double RingArea(object?[] ring)
    {
        var points = Array.ConvertAll(ring, PositionOf);
        var twice = points.Select((point, at) =>
            (Radians(points[(at + 1) % points.Length].East) - Radians(points[(at + points.Length - 1) % points.Length].East)) * Math.Sin(Radians(point.North))).Sum();
        return Math.Abs(twice * EquatorRadius * EquatorRadius / 2);
    }
}
