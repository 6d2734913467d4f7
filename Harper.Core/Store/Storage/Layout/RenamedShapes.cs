using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Values;

namespace Harper.Core.Storage.Layout;

/// <summary>The shapes of a table whose attributes have former names. The store keeps each shape as it was written.</summary>
internal sealed class RenamedShapes(ShapeTable stored, Renaming renaming) : IRowDictionary
{
    Renaming IRowDictionary.Renaming => renaming;

    public int OriginId(NodeName origin) => stored.OriginId(origin);

    public NodeName Origin(int id) => stored.Origin(id);

    public int ShapeId(Shape shape) => stored.ShapeId(shape);

    public Shape Shape(int id) => stored.Shape(id);
}
