using Harper.Core.Keys;
using Harper.Core.Reading;

namespace Harper.Core.Search;

/// <summary>
/// Walks the related records that match a condition, and returns the records that they belong to, each once. When there is no room to remember more of them,
/// a record is returned only with the first of its related records by key.
/// </summary>
internal sealed class JoinedCursor(AccessPath.Joined joined) : IRecordCursor
{
    private readonly IRecordCursor _related = SearchCursor.Open(
        joined.Table.Scope.View(joined.Table.Relationship.Database), joined.Related with { Watch = new ScanWatch(joined.Table.Scope.Tick) });

    private readonly KeyNotes<bool> _returned = new(joined.Table.Room);
    private readonly SearchCondition _condition = joined.Related.Filter!;
    private IEnumerator<VisibleRecord>? _owners;
    private VisibleRecord? _matching;
    private bool _isUntested;

    /// <summary>How many owners of the matching record were returned without a note, and how many of them were met since the owners were last looked for.</summary>
    private long _unnoted, _met;

    public VisibleRecord Current => _owners!.Current;

    public bool MoveNext()
    {
        while (_matching is not { } related || !NextOwner(related))
        {
            joined.Table.Scope.Tick();
            (_matching, _unnoted) = (null, 0);
            if (!_isUntested && !_related.MoveNext()) return false;
            _isUntested = true;
            if (_condition.Matches(_related.Current.Record)) _matching = _related.Current.Copy();
            _isUntested = false;
        }

        return true;
    }

    public void Dispose()
    {
        _owners?.Dispose();
        _related.Dispose();
    }

    /// <summary>An enumerator ends with its first exception, so a move that is repeated looks for the owners anew.</summary>
    private bool NextOwner(VisibleRecord related)
    {
        if (_owners is null) _met = 0;
        (var owners, _owners) = (_owners ?? joined.Table.OwnersOf(related.Record, _returned).GetEnumerator(), null);
        try
        {
            while (_owners is null && owners.MoveNext())
                if (IsNew(owners.Current, related.Key)) _owners = owners;
            return _owners is not null;
        }
        finally
        {
            if (_owners is null) owners.Dispose();
        }
    }

    private bool IsNew(in VisibleRecord owner, RecordKey related)
    {
        if (_returned.Has(owner.Key)) return false;
        if (_returned.TryAdd(owner.Key, true)) return true;
        if (joined.Table.FirstOf(owner.Record, _condition) != related || ++_met <= _unnoted) return false;
        _unnoted++;
        return true;
    }
}
