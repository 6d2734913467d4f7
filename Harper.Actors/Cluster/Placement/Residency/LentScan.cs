using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Actors.Residency;

/// <summary>A scan of a spread table with the records that it has given, so that a step which is repeated gets further than before.</summary>
internal sealed class LentScan(IFetchingCursor source, TableDefinition table, LentRecords lent)
{
    private readonly List<VisibleRecord> _given = [];
    private int _dropped, _readers;
    private bool _isForgotten;

    public IRecordCursor Open()
    {
        _readers++;
        return new Reader(this);
    }

    /// <summary>No further reader comes.</summary>
    public void Forget()
    {
        _isForgotten = true;
        if (_readers == 0) source.Dispose();
    }

    private bool TryRead(int index, out VisibleRecord record)
    {
        record = default;
        if (index - _dropped == _given.Count)
        {
            if (!source.MoveNext()) return false;
            if (_isForgotten && _readers == 1)
            {
                _dropped += _given.Count;
                _given.Clear();
            }

            _given.Add(source.Current);
            if (!_isForgotten) lent.Keep(table, source.Current.Key, source.Current);
        }

        record = _given[index - _dropped];
        return true;
    }

    private void Leave()
    {
        if (--_readers > 0) return;
        if (_isForgotten) source.Dispose();
        else if (lent.Dry == source) lent.Dry = null;
    }

    /// <param name="Attribute">Null: the scan goes through the keys, after <paramref name="From"/>.</param>
    internal readonly record struct Name(Guid Table, string? Attribute, RecordKey? From, RecordKey? To, (bool From, bool To) Includes, bool Descending);

    private sealed class Reader(LentScan scan) : IRecordCursor
    {
        private VisibleRecord _current;
        private int _index;
        private bool _hasLeft;

        public VisibleRecord Current => _current;

        public bool MoveNext()
        {
            if (!scan.TryRead(_index, out _current)) return false;
            _index++;
            return true;
        }

        public void Dispose()
        {
            if (!_hasLeft) scan.Leave();
            _hasLeft = true;
        }
    }
}
