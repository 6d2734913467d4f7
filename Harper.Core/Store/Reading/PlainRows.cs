using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Reading;

/// <summary>Knows the stored rows whose values are the record that readers see, as nearly all are. These need no <see cref="Row"/>.</summary>
internal sealed class PlainRows(TableDefinition table, IRowDictionary names)
{
    private int _lastId;
    private Shape? _last;

    /// <summary>Null: the row is not plain, and <see cref="VisibleRecords"/> must look at it. A plain row may have expired.</summary>
    public Shape? ShapeOf(ReadOnlySpan<byte> stored, out RowHead head)
    {
        if (!RowCodec.TryReadHead(stored, out head)) return null;
        if (head.ShapeId == _lastId) return _last;
        var shape = names.Shape(_lastId = head.ShapeId);
        if (names.Renaming is { } renaming) shape = renaming.ShapeOfRow(shape);
        return _last = shape is null || shape.NamesHolders || shape.IndexOf(table.PrimaryKey) < 0 ? null : shape;
    }
}
