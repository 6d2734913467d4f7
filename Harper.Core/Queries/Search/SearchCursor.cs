using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Core.Search;

/// <summary>
/// Opens a cursor over the records that a plan's access path gives. A read of a spread table may throw until its values are fetched, so every cursor here goes
/// on rightly when a move that has thrown is repeated.
/// </summary>
public static class SearchCursor
{
    public static IRecordCursor Open(IReadView view, SearchPlan plan) => plan.Path switch
    {
        AccessPath.ByKey one => new OneRecord(view, plan.Table, one),
        AccessPath.KeyScan scan when IsEmpty(scan.Range) => NoRecords.Instance,
        AccessPath.KeyScan scan => new KeyRangeCursor(view, plan.Table, scan.Range with { Watch = plan.Watch }, plan.Descending),
        AccessPath.IndexScan scan when IsEmpty(scan.Range) => NoRecords.Instance,
        AccessPath.IndexScan scan => view.ScanIndex(plan.Table, scan.Attribute, scan.Range with { Watch = plan.Watch }, plan.Descending),
        AccessPath.Ordered ordered => new OrderedCursor(view, plan, ordered),
        AccessPath.Nearest near => new Vectors.NearestCursor(view, plan, near.Search, near.Sketches, near.Target),
        AccessPath.Merged merged => ((IMergingView)view).Open(plan.Table, merged.Scan),
        AccessPath.Entries entries => new EntriesCursor(entries, plan.Descending, plan.TurnsTies),
        AccessPath.Gathered gathered => new GatheredCursor(view, plan, gathered),
        AccessPath.Layered layered => LayerCursor.Merging(layered),
        AccessPath.Listed listed => LayerCursor.Fetching(view, plan, listed.Keys),
        AccessPath.Joined joined => new JoinedCursor(joined),
        AccessPath.Union union => new UnionCursor(view, plan, union),
        _ => throw new InvalidOperationException($"No cursor for {plan.Path.GetType().Name}."),
    };

    private static bool IsEmpty(IndexRange range)
    {
        if (range.From is not { } from || range.To is not { } to) return false;
        var order = from.Span.SequenceCompareTo(to.Span);
        return order > 0 || (order == 0 && !(range.FromInclusive && range.ToInclusive));
    }

    private sealed class NoRecords : IRecordCursor
    {
        public static readonly NoRecords Instance = new();

        public VisibleRecord Current => default;

        public bool MoveNext() => false;

        public void Dispose()
        {
        }
    }

    private sealed class OneRecord(IReadView view, TableDefinition table, AccessPath.ByKey path) : IRecordCursor
    {
        private VisibleRecord _current;
        private bool _read;

        public VisibleRecord Current => _current;

        public bool MoveNext()
        {
            if (_read) return false;
            var isFound = view.TryRead(table, path.Key, out _current);
            foreach (var other in path.Others) isFound = isFound || view.TryRead(table, other, out _current);
            _read = true;
            return isFound;
        }

        public void Dispose()
        {
        }
    }

    /// <summary>Walks a range of the table's keys. A scan begins after its start key, so the record with that key is read by itself first.</summary>
    private sealed class KeyRangeCursor(IReadView view, TableDefinition table, IndexRange range, bool descending) : IRecordCursor
    {
        private readonly ReadOnlyMemory<byte>? _start = descending ? range.To : range.From;
        private readonly ReadOnlyMemory<byte>? _end = descending ? range.From : range.To;
        private readonly bool _endInclusive = descending ? range.FromInclusive : range.ToInclusive;
        private IRecordCursor? _scan;
        private VisibleRecord _first;
        private bool _onFirst;

        public VisibleRecord Current => _onFirst ? _first : _scan!.Current;

        public bool MoveNext()
        {
            if (_scan is null)
            {
                var inclusive = descending ? range.ToInclusive : range.FromInclusive;
                _onFirst = _start is { } key && inclusive && view.TryRead(table, new RecordKey(key), out _first);
                _scan = view.Scan(table, _start is { } start ? new RecordKey(start) : null, descending, range.Watch);
                if (_onFirst) return true;
            }
            _onFirst = false;
            return _scan.MoveNext() && !IsPast(_scan.Current.Key);
        }

        public void Dispose() => _scan?.Dispose();

        private bool IsPast(RecordKey key)
        {
            if (_end is not { } end) return false;
            var order = key.Span.SequenceCompareTo(end.Span);
            if (descending) order = -order;
            return order > 0 || (order == 0 && !_endInclusive);
        }
    }
}
