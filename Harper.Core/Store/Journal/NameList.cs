using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Journal;

/// <summary>Numbers for the names and shapes in bytes that leave their database. The list is stored in front of those bytes.</summary>
internal sealed class NameList : IRowDictionary
{
    private readonly OrderedDictionary<string, bool> _names = [];
    private readonly OrderedDictionary<Shape, bool> _shapes = [];
    private readonly List<Shape> _read = [];
    private (Shape? Shape, int Id) _last;

    public string? this[int id] => id == 0 ? null : _names.GetAt(id - 1).Key;

    public static NameList Read(ref StoredReader from)
    {
        var list = new NameList();
        for (var left = from.Count(); left > 0; left--) list.IdOf(from.Text());
        for (var left = from.Count(); left > 0; left--) list._read.Add(RowCodec.ReadShape(ref from, list));
        return list;
    }

    public int IdOf(string? name) => name is null ? 0 : IdIn(_names, name);

    public int OriginId(NodeName origin) => IdOf(origin.Value);

    public NodeName Origin(int id) => this[id] is { } name ? new NodeName(name) : default;

    public int ShapeId(Shape shape) => ReferenceEquals(shape, _last.Shape) ? _last.Id : (_last = (shape, IdIn(_shapes, shape))).Id;

    public Shape Shape(int id) => _read[id - 1];

    public void Write(ByteBuilder bytes)
    {
        var to = new StoredWriter(bytes);
        to.Number(_names.Count);
        foreach (var name in _names.Keys) to.Text(name);
        to.Number(_shapes.Count);
        foreach (var shape in _shapes.Keys)
        {
            bytes.Number(0).Number(shape.Count);
            foreach (var name in shape.Names) to.Text(name);
        }
    }

    private static int IdIn<T>(OrderedDictionary<T, bool> known, T item)
        where T : notnull
    {
        known.TryAdd(item, true, out var index);
        return index + 1;
    }
}
