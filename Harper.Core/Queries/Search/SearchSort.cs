using System.Collections.Immutable;
using Harper.Core.Operations;
using Harper.Core.Reading;

namespace Harper.Core.Search;

/// <summary>
/// Sorts records in memory, for an order that no index gives. It keeps only as many records as the answer can have, and refuses a search that needs too much
/// memory.
/// </summary>
/// <param name="missingLast">See <see cref="SearchQuery.MissingLast"/>.</param>
public sealed class SearchSort(ImmutableArray<SortTerm> terms, int? keep, long maxBytes, bool missingLast = false)
{
    private readonly List<Entry> _entries = [];
    private readonly ValueOrder[] _orders = [.. terms.Select(term => ValueOrder.Of(term, missingLast))];
    private readonly bool _hasDerived = terms.Any(term => term.Value is not null);
    private long _bytes;

    /// <summary>The last record that was kept when the list was cut. A record that comes after it is not even copied.</summary>
    private Entry? _last;

    /// <summary>The form that compiled programs call.</summary>
    public SearchSort(ImmutableArray<SortTerm> terms, int? keep, long maxBytes)
        : this(terms, keep, maxBytes, missingLast: false) { }

    /// <summary>The memory that the kept records take.</summary>
    public long Bytes => _bytes + 320L * _entries.Count;

    /// <summary>Another plan takes over when the sort is full, so its bound chooses a path and refuses no search.</summary>
    internal bool HasStandIn { get; init; }

    /// <param name="Derived">The computed value of each term that has one.</param>
    private readonly record struct Entry(VisibleRecord Record, ReadOnlyMemory<byte>[] Derived)
    {
        public long Bytes => Record.Record.Values.Length + Record.Key.Length + 64L;
    }

    public void Add(in VisibleRecord record)
    {
        // A computed value may lie in the memory of its record, which must then be the copy.
        var entry = _hasDerived ? Derived(record.Copy()) : new Entry(record, []);
        if (_last is { } last && Compare(entry, last) > 0) return;
        if (!_hasDerived) entry = entry with { Record = record.Copy() };
        _entries.Add(entry);
        _bytes += entry.Bytes;
        if (keep is { } most && _entries.Count > (_bytes > maxBytes ? most : 2 * (long)most + 64)) Trim(most);
        if (HasStandIn ? Threshold.SortedBytes.IsExceeded(_bytes, maxBytes) : _bytes > maxBytes)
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
        if (most > 0) _last = _entries[^1];
        _bytes = _entries.Sum(entry => entry.Bytes);
    }

    private Entry Derived(VisibleRecord record) => new(record, [.. terms.Select(term => term.Value?.Invoke(record.Record) ?? default)]);

    private int Compare(Entry left, Entry right)
    {
        for (var index = 0; index < terms.Length; index++)
        {
            if (terms[index].IsKey) return left.Record.Key.CompareTo(right.Record.Key) * (terms[index].Descending ? -1 : 1);
            if (_orders[index].Compare(ValueOf(left, index), ValueOf(right, index)) is var order and not 0) return order;
        }
        return left.Record.Key.CompareTo(right.Record.Key);
    }

    private ReadOnlySpan<byte> ValueOf(in Entry entry, int index)
    {
        if (terms[index].Value is not null) return entry.Derived[index].Span is { IsEmpty: false } derived ? derived : AttributePath.Undefined;
        return AttributePath.TryFind(entry.Record.Record, terms[index].Path, out var value) ? value : AttributePath.Undefined;
    }
}
