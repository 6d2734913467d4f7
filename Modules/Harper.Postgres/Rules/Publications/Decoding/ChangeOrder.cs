using Harper.Core.Constraints;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Orders the net changes of one transaction so that a subscriber can apply them one by one without violating a unique key. It reads them
/// once for each kind of change, and keeps no rows.
/// </summary>
internal sealed class ChangeOrder
{
    private const int MaxValues = 1 << 20;

    /// <summary>How many updates give a row a unique value, by the hash of that value.</summary>
    private readonly Dictionary<long, int> _taken = [];
    private PublishedOperations _kinds;

    /// <param name="changes">Can be enumerated several times.</param>
    public IEnumerable<DecodedEvent> Sort(IEnumerable<DecodedEvent> changes)
    {
        foreach (var step in changes)
        {
            if (step is DecodedEvent.RowChange change) Note(change);
            else yield return step;
        }

        foreach (var kind in (PublishedOperations[])[PublishedOperations.Delete, PublishedOperations.Update, PublishedOperations.Insert])
        {
            if (!_kinds.HasFlag(kind) && _taken.Count == 0) continue;
            foreach (var step in changes)
                if ((step is DecodedEvent.RowChange change ? PartOf(change, kind) : step) is { } part) yield return part;
        }
    }

    private static PublishedOperations KindOf(DecodedEvent.RowChange change) =>
        change.Before is null ? PublishedOperations.Insert : change.After is null ? PublishedOperations.Delete : PublishedOperations.Update;

    private static IEnumerable<IndexDeclaration> ChangedIndexes(DecodedEvent.RowChange change) => change is { Before: { } before, After: { } after }
        ? change.Table.UniqueIndexes.Where(index => index.Reads.Any(column => PublishedTable.Differs(column, before, after)))
        : [];

    /// <summary>Expressions are not evaluated, so all their values count as equal.</summary>
    private static long HashOf(PublishedTable table, IndexDeclaration index, in EncodedRecord row)
    {
        var key = new ByteBuilder(64).Text(table.Declaration.Name).Text(index.Name);
        foreach (var part in index.Parts)
            if (part.Column is { } column) StoredValues.Append(key, table.Declaration.Find(column)!.Type, StoredValues.In(row, column));
        return (long)StableHash.Of(key.Written);
    }

    private void Note(DecodedEvent.RowChange change)
    {
        _kinds |= KindOf(change);
        foreach (var index in _taken.Count < MaxValues ? ChangedIndexes(change) : [])
        {
            var hash = HashOf(change.Table, index, change.After!.Value);
            _taken[hash] = _taken.GetValueOrDefault(hash) + 1;
        }
    }

    private DecodedEvent.RowChange? PartOf(DecodedEvent.RowChange change, PublishedOperations kind)
    {
        var isSplit = _taken.Count > 0 && ChangedIndexes(change).Any(index => FreesTakenValue(change, index));
        if (!isSplit) return KindOf(change) == kind ? change : null;
        return kind switch
        {
            PublishedOperations.Delete => change with { After = null },
            PublishedOperations.Insert => change with { Before = null },
            _ => null,
        };
    }

    private bool FreesTakenValue(DecodedEvent.RowChange change, IndexDeclaration index)
    {
        var freed = HashOf(change.Table, index, change.Before!.Value);
        var own = freed == HashOf(change.Table, index, change.After!.Value) ? 1 : 0;
        return _taken.Count >= MaxValues || _taken.GetValueOrDefault(freed) > own;
    }
}
