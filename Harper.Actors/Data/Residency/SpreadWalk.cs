using Harper.Actors.Data;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Search;

namespace Harper.Actors.Residency;

/// <summary>Moves the cursor of a search that reads spread tables, and tests its records. It leaves waits for other nodes to its caller.</summary>
internal sealed class SpreadWalk : SearchWalk
{
    private readonly LentRecords _lent;
    private readonly SpreadView _view;
    private readonly SearchQuery _query;
    private readonly SpreadRelations? _relations;
    private readonly CancellationToken _cancellation;
    private readonly Action _step;
    private SearchPlan _plan;
    private SpreadView? _followed;
    private (MergedScan Scan, MovedRecords Moved)? _begun;
    private IRecordCursor? _cursor;
    private bool _isOnRecord;
    private Outcome _outcome;

    public SpreadWalk(DataSession session, SpreadView view, SearchPlan plan, SearchQuery query, SpreadRelations? relations, CancellationToken cancellation)
        : base(view)
    {
        (_lent, _plan, _relations, _cancellation, _step) = (session.Lent, plan, relations, cancellation, Step);
        (_view, _query, IsLocal) = (view, query, false);
    }

    /// <summary>The replicas do not know the records of <paramref name="begun"/>, so they must neither choose a page nor leave attributes out.</summary>
    public override IReadView Follow(SearchPlan plan, MergedScan? begun)
    {
        if (begun != _begun?.Scan) _begun = begun is null ? null : (begun, _followed!.Moved!);
        _plan = plan;
        var query = begun is null ? _query : _query with { Needs = null, Limit = null, Statement = _query.Statement?.WithoutPage() };
        return _followed = _view.For(plan, query, _relations is null ? null : records => new PagedCursor(records, this));
    }

    public override Outcome Move(IRecordCursor cursor, bool isPaced)
    {
        _cursor = cursor;
        return (_isOnRecord || _lent.Dry is null) && _lent.TryStep(_step, _cancellation) ? _outcome : Outcome.NeedsRows;
    }

    public override Task FetchAsync() => _lent.FetchAsync(_cancellation);

    private void Step()
    {
        _outcome = Outcome.End;
        if (!_isOnRecord && !_cursor!.MoveNext()) return;
        _isOnRecord = true;

        // A record stays partial where its holder has found that it does not match.
        var record = _cursor!.Current.Record;
        _outcome = PartialRow.IsWhole(record) && _plan.Filter?.Matches(record) != false
            && !(_begun is var (scan, moved) && moved.IsDoneWith(_cursor.Current, scan)) ? Outcome.Found : Outcome.Passed;
        if (_outcome == Outcome.Found && _relations is not null)
        {
            foreach (var term in _plan.SortInMemory) term.Value?.Invoke(record);
        }

        _isOnRecord = false;
    }

    /// <summary>Whether a record passes the conditions that need no other record, so that its related records may be needed.</summary>
    private bool MayMatch(VisibleRecord record) => PartialRow.IsWhole(record.Record)
        && (_plan.Filter is not SearchCondition.And all || all.Parts.All(part => part is not SearchCondition.Comparison || part.Matches(record.Record)));

    /// <summary>Reads pages that grow, and fetches the related records of each at once.</summary>
    private sealed class PagedCursor(IRecordCursor records, SpreadWalk walk) : IRecordCursor
    {
        private readonly Queue<VisibleRecord> _page = new();
        private int _size = 32;
        private long _bytes;
        private bool _isFetched, _hasEnded;

        public VisibleRecord Current { get; private set; }

        public bool MoveNext()
        {
            if (_isFetched && _page.Count == 0) (_isFetched, _bytes, _size) = (false, 0, Math.Min(_size * 4, SpreadView.PageRecords));
            if (!_isFetched)
            {
                while (_page.Count < _size && _bytes < SpreadRelations.PageBytes && !(_hasEnded = _hasEnded || !records.MoveNext()))
                {
                    _page.Enqueue(records.Current.Copy());
                    _bytes += records.Current.Record.Values.Length;
                }

                if (_page.Count == 0) return false;
                _isFetched = true;
                walk._lent.Wait(cancellation => walk._relations!.FetchAsync(_page.Where(walk.MayMatch), cancellation));
            }

            Current = _page.Dequeue();
            return true;
        }

        public void Dispose() => records.Dispose();
    }
}
