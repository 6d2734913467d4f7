using System.Collections.Concurrent;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Values;

namespace Harper.Core.Storage.Layout;

/// <summary>
/// The numbers of the different shapes of one table's records, in the order of first use. There are at most 4,096: the record itself holds the names of any
/// further shape. Only the committer adds shapes; any thread may read.
/// </summary>
internal sealed class ShapeTable(OriginTable origins) : IRowDictionary
{
    public const int MaxShapes = 4096;

    private readonly Dictionary<Shape, int> _ids = [];
    private readonly ConcurrentDictionary<int, Shape> _shapes = new();
    private Shape? _lastShape;
    private int _lastShapeId;
    private int _last;

    /// <summary>The numbers that were given since the last were stored.</summary>
    public List<int> Added { get; } = [];

    public Action? OnAdded { get; set; }

    public int OriginId(NodeName origin) => origins.Id(origin);

    public NodeName Origin(int id) => origins.Name(id);

    public int ShapeId(Shape shape)
    {
        // The records of one transaction nearly always share one shape.
        if (ReferenceEquals(shape, _lastShape)) return _lastShapeId;
        if (!_ids.TryGetValue(shape, out var id))
        {
            if (_last >= MaxShapes) return 0;
            id = _last + 1;
            Load(id, shape);
            Added.Add(id);
            OnAdded?.Invoke();
        }

        (_lastShape, _lastShapeId) = (shape, id);
        return id;
    }

    public Shape Shape(int id) =>
        _shapes.TryGetValue(id, out var shape) ? shape : throw new StoreException(StoreFault.Corrupt, $"a record names shape {id}, which is not in the store");

    /// <summary>Whether a stored record may have a value of this name.</summary>
    public bool MayName(string attribute) => _last >= MaxShapes || _ids.Keys.Any(shape => shape.IndexOf(attribute) >= 0);

    public void Load(int id, Shape shape)
    {
        _shapes[id] = shape;
        _ids[shape] = id;
        _last = Math.Max(_last, id);
    }
}
