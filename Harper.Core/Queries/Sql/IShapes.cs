namespace Harper.Core.Sql;

/// <summary>Plane geometry for the geo functions of SQL. Shapes are geometries in GeoJSON. Each method throws a FormatException for a shape that is not valid.</summary>
public interface IShapes
{
    bool Contains(string outer, string inner);

    bool AreEqual(string one, string other);

    /// <summary>Whether the shapes have a point in common.</summary>
    bool Meet(string one, string other);

    /// <summary>Null: nothing is left.</summary>
    string? Difference(string whole, string removed);
}
