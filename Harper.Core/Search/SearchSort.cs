using System.Collections.Immutable;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>
/// Sorts records in memory, for an order that no index gives. It keeps only as many records as the answer can have, and refuses a search that needs too much
/// memory.
/// </summary>
/// <param name="missingLast">See <see cref="SearchQuery.MissingLast"/>.</param>
public sealed class SearchSort(ImmutableArray<SortTerm> terms, int? keep, long maxBytes, bool missingLast = false)
{
    private readonly List<Entry> _entries = [];
    private long _bytes;

    /// <summary>The form that compiled programs call.</summary>
    public SearchSort(ImmutableArray<SortTerm> terms, int? keep, long maxBytes)
        : this(terms, keep, maxBytes, missingLast: false) { }

    /// <summary>The memory that the kept records take.</summary>
    public long Bytes => _bytes + 320L * _entries.Count;

    /// <param name="Derived">The computed value of each term that has one.</param>
    private readonly record struct Entry(VisibleRecord Record, ReadOnlyMemory<byte>[] Derived)
    {
        public long Bytes => Record.Record.Values.Length + Record.Key.Length + 64L;
    }

    public void Add(in VisibleRecord record)
    {
        var key = new RecordKey(record.Key.Bytes.ToArray());
        var copy = record with { Key = key, Record = record.Record with { Values = record.Record.Values.ToArray() } };
        var entry = new Entry(copy, Derived(copy.Record));
        _entries.Add(entry);
        _bytes += entry.Bytes;
        if (keep is { } most && _entries.Count > 2 * (long)most + 1024) Trim(most);
        if (_bytes > maxBytes)
            throw new OperationError(413, $"More than {maxBytes >> 20} MiB would have to be sorted: search for less, set a limit, or sort by an indexed attribute that is searched");
    }

    public IEnumerable<VisibleRecord> InOrder()
    {
        _entries.Sort(Compare);
        return _entries.Select(entry => entry.Record);
    }

    private void Trim(int most)
    {
        _entries.Sort(Compare);
        _entries.RemoveRange(most, _entries.Count - most);
        _bytes = _entries.Sum(entry => entry.Bytes);
    }

    private ReadOnlyMemory<byte>[] Derived(EncodedRecord record)
    {
        if (!terms.Any(term => term.Value is not null)) return [];
        return [.. terms.Select(term => term.Value?.Invoke(record) ?? default)];
    }

    private int Compare(Entry left, Entry right)
    {
        for (var index = 0; index < terms.Length; index++)
        {
            if (terms[index].IsKey) return left.Record.Key.CompareTo(right.Record.Key) * (terms[index].Descending ? -1 : 1);
            var one = ValueOf(left, index);
            var other = ValueOf(right, index);
            var (first, second) = (SortPlaces.Of(one), SortPlaces.Of(other));
            // An index does not say whether there are lists or objects, so it could give no order in which they come first.
            if (first != second && (missingLast || (first != SortPlace.Missing && second != SortPlace.Missing))) return first < second ? -1 : 1;
            var order = ValueComparison.Compare(one, other);
            if (order != 0) return terms[index].Descending ? -order : order;
        }
        return left.Record.Key.CompareTo(right.Record.Key);
    }

    private ReadOnlySpan<byte> ValueOf(in Entry entry, int index)
    {
        if (terms[index].Value is not null) return entry.Derived[index].Span is { IsEmpty: false } derived ? derived : AttributePath.Undefined;
        return AttributePath.TryFind(entry.Record.Record, terms[index].Path, out var value) ? value : AttributePath.Undefined;
    }
}
