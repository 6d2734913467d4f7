using System.Collections.Immutable;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Vectors;

/// <summary>The indexes of vectors of one table. The committer only notes which rows changed; searches bring an index up to date.</summary>
internal sealed class TableVectors
{
    private readonly ImmutableArray<VectorIndex> _indexes;
    private readonly VectorChanges _changes;

    private TableVectors(ImmutableDictionary<string, VectorMeasure> declared, long since)
    {
        _changes = new VectorChanges(since);
        _indexes = [.. declared.Select(one => new VectorIndex(one.Key, one.Value, _changes))];
    }

    /// <summary>For a table as it was stored. Null: it has no index of vectors.</summary>
    public static TableVectors? Of(TableDefinition table) => VectorDeclarations.Of(table) is { IsEmpty: false } declared ? new TableVectors(declared, 0) : null;

    /// <summary>For a table that the next commit changes. New indexes serve nobody before <see cref="Begin"/>.</summary>
    public static TableVectors? After(TableVectors? present, TableDefinition table)
    {
        var declared = VectorDeclarations.Of(table);
        return declared.IsEmpty ? null
            : present?._indexes.Length == declared.Count && declared.All(one => present.Find(one.Key, one.Value) is not null) ? present
            : new TableVectors(declared, long.MaxValue);
    }

    public VectorIndex? Find(string attribute, VectorMeasure measure) =>
        _indexes.FirstOrDefault(index => index.Attribute == attribute && index.Measure == measure);

    public void Begin(long commit) => _changes.Begin(commit);

    public void Note(long commit, RecordKey key, Row? before, Row? after, long rows)
    {
        var (isChanged, replaces) = (false, false);
        foreach (var index in _indexes)
        {
            var old = ValueOf(before, index.Attribute);
            if (!old.SequenceEqual(ValueOf(after, index.Attribute))) (isChanged, replaces) = (true, replaces || !old.IsEmpty);
        }
        if (isChanged) _changes.Add(new VectorChanges.Change(commit, new RecordKey(key.Span.ToArray()), replaces), rows);
    }

    /// <summary>An expired row counts until it is evicted, since a change of its time alone may bring it back.</summary>
    public static ReadOnlySpan<byte> ValueOf(Row? row, string attribute) =>
        row is { Exists: true } && RecordReader.TryFind(row.Value, attribute, out var value) ? value : default;
}
