using Harper.Core.Residency;
using Harper.Core.Values;

namespace Harper.Core.Permissions;

/// <summary>
/// Finds the readers whose rules a record passes. It tests only those that ask for one of its values, and those whose rules ask for no value.
/// </summary>
internal sealed class RuleIndex<TReader>
    where TReader : notnull
{
    private readonly Dictionary<TReader, (RowTest Rule, (string Attribute, ulong Value)[]? Tags)> _readers = [];
    private readonly Dictionary<(string Attribute, ulong Value), HashSet<TReader>> _tagged = [];
    private readonly HashSet<TReader> _untagged = [];
    private readonly HashSet<string> _attributes = [];

    public IReadOnlyCollection<TReader> All => _readers.Keys;

    public void Add(TReader reader, RowTest rule)
    {
        var tags = TagsOf(rule);
        _readers.Add(reader, (rule, tags));
        if (tags is null) _untagged.Add(reader);
        foreach (var tag in tags ?? [])
        {
            _attributes.Add(tag.Attribute);
            (_tagged.GetValueOrDefault(tag) ?? (_tagged[tag] = [])).Add(reader);
        }
    }

    public void Remove(TReader reader)
    {
        if (!_readers.Remove(reader, out var known) || _untagged.Remove(reader)) return;
        foreach (var tag in known.Tags!)
            if (_tagged[tag].Remove(reader) && _tagged[tag].Count == 0) _tagged.Remove(tag);
    }

    /// <returns>How many rules were tested.</returns>
    public int Find(in EncodedRecord record, HashSet<TReader> found)
    {
        var tested = Test(_untagged, record, found);
        foreach (var attribute in _attributes)
        {
            if (!RecordReader.TryFind(record, attribute, out var value)) continue;
            var reader = new ValueReader(value);
            for (var left = reader.Kind == ValueKind.Array ? reader.ReadArray() : 1; left > 0; left--, reader.Skip())
                if (_tagged.TryGetValue((attribute, HashOf(reader)), out var asking)) tested += Test(asking, record, found);
        }
        return tested;
    }

    private static ulong HashOf(ValueReader value) => value.Kind switch
    {
        ValueKind.Text => StableHash.Of(value.ReadText()),
        ValueKind.Number or ValueKind.BigInteger => (uint)value.ReadNumber().GetHashCode(),
        ValueKind.Boolean => value.ReadBoolean() ? 1UL : 0,
        _ => 0,
    };

    private int Test(HashSet<TReader> readers, in EncodedRecord record, HashSet<TReader> found)
    {
        foreach (var reader in readers)
            if (_readers[reader].Rule.Passes(record)) found.Add(reader);
        return readers.Count;
    }

    /// <summary>Values of which each record that passes has one; null: there are none. Of several choices, the one that the fewest readers share.</summary>
    private (string Attribute, ulong Value)[]? TagsOf(RowTest rule) => rule switch
    {
        RowTest.Comparison { How: RuleOperator.Equal or RuleOperator.Has } one => [(one.Attribute, HashOf(new ValueReader(one.Value)))],
        RowTest.Group { NeedsAll: true } all =>
            all.Parts.Select(TagsOf).MinBy(tags => tags?.Sum(tag => _tagged.GetValueOrDefault(tag)?.Count ?? 0) ?? int.MaxValue),
        RowTest.Group any when any.Parts.Select(TagsOf).ToList() is var each && !each.Contains(null) => [.. each.SelectMany(tags => tags!).Distinct()],
        _ => null,
    };
}
