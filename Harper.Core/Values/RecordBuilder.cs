using System.Collections.Immutable;

namespace Harper.Core.Values;

/// <summary>Builds records from attributes and other records. It can be reused but is not thread-safe. A built record has its own copy of the bytes.</summary>
public sealed class RecordBuilder(ShapeCache shapes)
{
    private readonly List<(string Name, int Start, int Length)> _attributes = [];
    private readonly RecordBuffer _values = new(256);
    private NamePlaces _places;
    private Shape _lastShape = Shape.Empty;

    /// <summary>Removes all attributes, to begin a new record.</summary>
    public void Clear()
    {
        _attributes.Clear();
        _places = default;
        _values.BeginRecord();
    }

    public void AddAll(in EncodedRecord record)
    {
        for (var reader = new RecordReader(record); reader.MoveNext();) Set(reader.Name, reader.Value);
    }

    /// <summary>Adds an attribute or replaces its value, which must be one encoded value.</summary>
    public void Set(string name, ReadOnlySpan<byte> value)
    {
        var start = _values.Length;
        new ValueWriter(_values).Raw(value);
        Put(name, start);
    }

    public void SetNull(string name)
    {
        var start = _values.Length;
        new ValueWriter(_values).Null();
        Put(name, start);
    }

    public void SetBoolean(string name, bool value)
    {
        var start = _values.Length;
        new ValueWriter(_values).Boolean(value);
        Put(name, start);
    }

    public void SetNumber(string name, double value)
    {
        var start = _values.Length;
        new ValueWriter(_values).Number(value);
        Put(name, start);
    }

    public void SetText(string name, string? value)
    {
        var start = _values.Length;
        if (value is null) new ValueWriter(_values).Null();
        else new ValueWriter(_values).Text(value.AsSpan());
        Put(name, start);
    }

    public bool Remove(string name)
    {
        var index = IndexOf(name);
        if (index < 0) return false;
        _attributes.RemoveAt(index);
        _places = default;
        return true;
    }

    public EncodedRecord Build()
    {
        var length = 0;
        foreach (var attribute in _attributes) length += attribute.Length;

        var values = new byte[length];
        var at = 0;
        foreach (var (_, start, size) in _attributes)
        {
            _values.Written.Slice(start, size).CopyTo(values.AsSpan(at));
            at += size;
        }

        return new EncodedRecord(CurrentShape(), values);
    }

    /// <summary>
    /// The attributes of <paramref name="under"/>, with the values of <paramref name="over"/> where it has them too, followed by the other attributes of
    /// <paramref name="over"/>.
    /// </summary>
    public static EncodedRecord Overlay(in EncodedRecord under, in EncodedRecord over, ShapeCache shapes) =>
        shapes.OverlayOf(under.Shape, over.Shape).Apply(under.Values.Span, over.Values.Span);

    public static EncodedRecord Without(in EncodedRecord record, string name, ShapeCache shapes) =>
        record.Shape.IndexOf(name) < 0 ? record : Only(record, candidate => candidate != name, shapes);

    /// <summary>Only the attributes whose names <paramref name="keep"/> accepts, in the record's order.</summary>
    public static EncodedRecord Only(in EncodedRecord record, Func<string, bool> keep, ShapeCache shapes)
    {
        var names = ImmutableArray.CreateBuilder<string>(record.Shape.Count);
        var values = new byte[record.Values.Length];
        var length = 0;
        for (var reader = new RecordReader(record); reader.MoveNext();)
        {
            if (!keep(reader.Name)) continue;
            names.Add(reader.Name);
            reader.Value.CopyTo(values.AsSpan(length));
            length += reader.Value.Length;
        }

        return names.Count == record.Shape.Count ? record : new EncodedRecord(shapes.Intern(names.ToImmutable()), values.AsMemory(0, length));
    }

    /// <summary>The records of a bulk write have the same names, which are cheaper to compare than to hash.</summary>
    private Shape CurrentShape()
    {
        var isSame = _lastShape.Count == _attributes.Count;
        for (var index = 0; isSame && index < _attributes.Count; index++) isSame = _lastShape.Names[index] == _attributes[index].Name;
        if (isSame) return _lastShape;
        var names = ImmutableArray.CreateBuilder<string>(_attributes.Count);
        foreach (var attribute in _attributes) names.Add(attribute.Name);
        return _lastShape = shapes.Intern(names.MoveToImmutable());
    }

    private void Put(string name, int start)
    {
        var attribute = (name, start, _values.Length - start);
        var index = IndexOf(name);
        if (index >= 0) _attributes[index] = attribute;
        else _attributes.Add(attribute);
    }

    private int IndexOf(string name) => _places.Find(_attributes, static attribute => attribute.Name, name);
}
