using Harper.Core.Identity;
using Harper.Core.Values;

namespace Harper.Core.Records;

/// <summary>
/// The numbers that stand for names in stored rows: one for each origin in a database, and one for each shape in a table. Numbers that a write adds are
/// committed in the same batch as the row that uses them.
/// </summary>
public interface IRowDictionary
{
    int OriginId(NodeName origin);

    NodeName Origin(int id);

    /// <summary>The shape's number, from 1 on. 0: the table has no numbers left, so the row holds the names itself.</summary>
    int ShapeId(Shape shape);

    Shape Shape(int id);

    /// <summary>Null: rows are read under the names with which they were stored.</summary>
    internal Renaming? Renaming => null;
}
