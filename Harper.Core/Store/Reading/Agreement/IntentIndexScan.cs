using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Reading;

/// <summary>Merges scans of one index in the order of its entries. A record is left out if an earlier source has its key.</summary>
/// <param name="hasKey">Whether a source has a row under a key, with any value.</param>
internal sealed class IntentIndexScan(
    IRecordCursor[] sources, string attribute, IndexRange range, bool descending, Func<int, RecordKey, bool> hasKey) : IRecordCursor
{
    /// <summary>The indexed value of each source's current record, or null at its end.</summary>
    private readonly byte[]?[] _values = new byte[]?[sources.Length];

    private readonly ByteBuilder _elements = new(256);
    private readonly List<(int Start, int Length)> _found = [];
    private int _current = -1;
    private bool _hasStarted;

    public VisibleRecord Current => sources[_current].Current;

    public bool MoveNext()
    {
        while (Step())
            if (!IsSuperseded() && !WriteIntents.IsDeletion(Current.Record)) return true;
        return false;
    }

    public void Dispose()
    {
        foreach (var source in sources) source.Dispose();
    }

    private bool Step()
    {
        var returned = _current;
        _current = -1;
        for (var source = 0; source < sources.Length; source++)
        {
            if (!_hasStarted || source == returned) _values[source] = sources[source].MoveNext() ? ValueOf(sources[source].Current) : null;
            if (_values[source] is not null && (_current < 0 || PrecedesCurrent(source))) _current = source;
        }

        _hasStarted = true;
        return _current >= 0;
    }

    private byte[] ValueOf(in VisibleRecord record)
    {
        _ = RecordReader.TryFind(record.Record, attribute, out var value);
        _ = IndexScan.TryFirst(value, range, descending, _elements, _found, out var first);
        return first.ToArray();
    }

    private bool PrecedesCurrent(int source)
    {
        var order = _values[source].AsSpan().SequenceCompareTo(_values[_current]);
        if (order == 0) order = sources[source].Current.Key.CompareTo(Current.Key) * (range.TurnsTies ? -1 : 1);
        return descending ? order > 0 : order < 0;
    }

    private bool IsSuperseded()
    {
        for (var source = 0; source < _current; source++)
            if (hasKey(source, Current.Key)) return true;
        return false;
    }
}
