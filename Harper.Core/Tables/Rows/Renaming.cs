using System.Collections.Concurrent;
using System.Collections.Immutable;
using Harper.Core.Values;

namespace Harper.Core.Records;

/// <summary>
/// Gives records and rows the present names of their attributes, and takes out the dropped ones. So a rename touches no stored row, and a late write under a
/// former name counts for the present one. Safe for any thread.
/// </summary>
/// <param name="former">For each former name the present one; null: the attribute was dropped.</param>
/// <param name="missing">The values for rows that lack an attribute. Patches do not get them.</param>
internal sealed class Renaming(ImmutableDictionary<string, string?> former, params (string Name, byte[] Value)[] missing)
{
    private const int MostShapes = 4096;

    private readonly ConcurrentDictionary<Shape, Shape?> _relabelled = new();
    private readonly ConcurrentDictionary<Shape, (Shape Shape, bool[] IsKept)> _narrowed = new();
    private readonly ConcurrentDictionary<Shape, EncodedRecord> _lacking = new();
    private readonly ShapeCache _shapes = new();

    public ImmutableDictionary<string, string?> Former => former;

    /// <summary>Null: the attribute was dropped.</summary>
    public string? Present(string name) => former.GetValueOrDefault(name, name);

    /// <summary>The shape that names the same values now; null: some of them must go.</summary>
    public Shape? Relabel(Shape shape)
    {
        if (_relabelled.TryGetValue(shape, out var known)) return known;
        var names = shape.Names.Select(Present).OfType<string>().Distinct().ToImmutableArray();
        var next = names.Length < shape.Count ? null : names.SequenceEqual(shape.Names) ? shape : _shapes.Intern(names);
        if (_relabelled.Count < MostShapes) _relabelled[shape] = next;
        return next;
    }

    public EncodedRecord Apply(in EncodedRecord record) => Relabel(record.Shape) is { } shape ? record with { Shape = shape } : Chosen(record, _ => default);

    /// <summary>The shape under which a stored row can be read as it is; null: it loses or gains values.</summary>
    public Shape? ShapeOfRow(Shape stored) => Relabel(stored) is { } shape && (missing is [] || Lacking(shape).Shape.Count == 0) ? shape : null;

    /// <summary>Returns the same instance when nothing changes.</summary>
    public Row Apply(Row row)
    {
        row = Renamed(row);
        if (missing is [] || !row.Alive || Lacking(row.Value.Shape) is not { Shape.Count: > 0 } lacking) return row;
        return row with { Value = RecordBuilder.Overlay(row.Value, lacking, _shapes) };
    }

    /// <summary>For the whole record of an earlier put, which also gets the values of later columns.</summary>
    public EncodedRecord ApplyToPut(in EncodedRecord record) =>
        missing is [] ? Apply(record) : Apply(new Row(default, Alive: true, record, [], [], null)).Value;

    /// <summary>The same renaming for an audit trail, which must still show what was written to dropped columns.</summary>
    public Renaming KeepingDropped() => new(former.RemoveRange(former.Keys.Where(name => former[name] is null)), missing);

    private EncodedRecord Lacking(Shape shape)
    {
        if (_lacking.TryGetValue(shape, out var known)) return known;
        var builder = new RecordBuilder(_shapes);
        foreach (var (name, value) in missing)
            if (Present(name) is { } present && shape.IndexOf(present) < 0) builder.Set(present, value);
        var lacking = builder.Build();
        if (_lacking.Count < MostShapes) _lacking[shape] = lacking;
        return lacking;
    }

    /// <summary>The fast path for a record that only loses dropped attributes; null: it has two names of one attribute.</summary>
    private EncodedRecord? WithoutDropped(in EncodedRecord record)
    {
        if (!_narrowed.TryGetValue(record.Shape, out var plan))
        {
            var names = record.Shape.Names.Select(Present).OfType<string>().ToImmutableArray();
            if (names.Distinct().Count() < names.Length) return null;
            plan = (_shapes.Intern(names), [.. record.Shape.Names.Select(name => Present(name) is not null)]);
            if (_narrowed.Count < MostShapes) _narrowed[record.Shape] = plan;
        }

        var (values, length, place) = (new byte[record.Values.Length], 0, 0);
        for (var reader = new RecordReader(record); reader.MoveNext();)
        {
            if (!plan.IsKept[place++]) continue;
            reader.Value.CopyTo(values.AsSpan(length));
            length += reader.Value.Length;
        }

        return new EncodedRecord(plan.Shape, values.AsMemory(0, length));
    }

    private Row Renamed(Row row)
    {
        var shape = Relabel(row.Value.Shape);
        if (row.Value.Shape.Equals(shape) && !row.Adds.Any(add => former.ContainsKey(add.Name))) return row;
        return row is { Patched.IsEmpty: true, Adds.IsEmpty: true } ? row with { Value = Apply(row.Value) } : WithStamps(row, shape);
    }

    /// <summary>A row has two names of one attribute if it got a write under the new name before its node knew of the rename. The later write wins.</summary>
    private Row WithStamps(Row row, Shape? shape)
    {
        var patched = row.Patched.Where(one => Present(one.Name) is not null).GroupBy(one => Present(one.Name)!)
            .Select(same => new AttributeStamp(same.Key, same.Max(one => one.Stamp))).ToImmutableArray();
        var adds = row.Adds.Where(add => Present(add.Name) is not null).Select(add => add with { Name = Present(add.Name)! })
            .Where(add => add.IsTrace || !patched.Any(set => set.Name == add.Name && set.Stamp > add.Stamp)).Distinct();
        var value = shape is null ? Chosen(row.Value, name => row.Patched.FirstOrDefault(one => one.Name == name).Stamp) : row.Value with { Shape = shape };
        return row with { Value = value, Patched = patched, Adds = [.. adds] };
    }

    /// <summary>Of two values with one stamp, every node takes the same: that under the present name, or else that under the first name.</summary>
    private EncodedRecord Chosen(in EncodedRecord record, Func<string, Stamp> stampOf)
    {
        if (WithoutDropped(record) is { } narrowed) return narrowed;
        var winners = record.Shape.Names.Where(name => Present(name) is not null).GroupBy(Present)
            .Select(same => same.OrderByDescending(stampOf).ThenBy(former.ContainsKey).ThenBy(name => name, StringComparer.Ordinal).First()).ToHashSet();
        var chosen = new RecordBuilder(_shapes);
        for (var reader = new RecordReader(record); reader.MoveNext();)
            if (winners.Contains(reader.Name)) chosen.Set(Present(reader.Name)!, reader.Value);
        return chosen.Build();
    }
}
