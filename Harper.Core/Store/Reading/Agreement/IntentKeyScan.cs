using Harper.Core.Keys;
using Harper.Core.Schema;

namespace Harper.Core.Reading;

/// <summary>Merges scans in key order. Of several records with one key, that of the first source counts.</summary>
internal sealed class IntentKeyScan(IRecordCursor[] sources, bool descending) : IRecordCursor
{
    private readonly bool[] _hasEnded = new bool[sources.Length];

    /// <summary>The sources whose current record is still to be returned.</summary>
    private readonly bool[] _isAhead = new bool[sources.Length];

    private int _current;

    public ScanWatch? Watch { get; init; }

    public bool ShowsDeletions { get; init; }

    public VisibleRecord Current => sources[_current].Current;

    public bool MoveNext()
    {
        while (Step())
        {
            if (ShowsDeletions || !WriteIntents.IsDeletion(Current.Record)) return true;
            Watch?.Tick();
        }

        return false;
    }

    public void Dispose()
    {
        foreach (var source in sources) source.Dispose();
    }

    private bool Step()
    {
        _current = -1;
        for (var source = 0; source < sources.Length; source++)
        {
            if (!_hasEnded[source] && !_isAhead[source]) _hasEnded[source] = !sources[source].MoveNext();
            if (_hasEnded[source]) continue;
            _isAhead[source] = true;
            if (_current < 0 || Precedes(sources[source].Current.Key, Current.Key)) _current = source;
        }

        if (_current < 0) return false;
        for (var source = _current; source < sources.Length; source++)
            if (!_hasEnded[source] && sources[source].Current.Key == Current.Key) _isAhead[source] = false;
        return true;
    }

    private bool Precedes(RecordKey one, RecordKey other) => descending ? one.CompareTo(other) > 0 : one.CompareTo(other) < 0;
}
