using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Values;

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
    private RecordKey _at;

    public VisibleRecord Current => _owners!.Current;

    public bool MoveNext()
    {
        while (true)
        {
            while (_owners is not null && _owners.MoveNext())
                if (IsNew(_owners.Current)) return true;
            _owners?.Dispose();
            _owners = null;
            do
            {
                joined.Table.Scope.Tick();
                if (!_related.MoveNext()) return false;
            }
            while (!_condition.Matches(_related.Current.Record));
            var related = _related.Current;
            _at = new RecordKey(related.Key.Bytes.ToArray());
            // The values are copied, because their memory belongs to the cursor, and the search for the owners still uses them.
            _owners = joined.Table.OwnersOf(related.Record with { Values = related.Record.Values.ToArray() }, _returned).GetEnumerator();
        }
    }

    public void Dispose()
    {
        _owners?.Dispose();
        _related.Dispose();
    }

    private bool IsNew(in VisibleRecord owner) =>
        !_returned.Has(owner.Key) && (_returned.TryAdd(owner.Key, true) || joined.Table.FirstOf(owner.Record, _condition) == _at);
}
