using Harper.Actors.Operations;
using Harper.Actors.Residency;
using Harper.Core.Memory;
using Harper.Core.Reading;
using Harper.Core.Search;

namespace Harper.Actors.Data;

/// <summary>
/// Runs a search plan over one snapshot and returns each record as soon as it is found, unless the records must be sorted first. A long search often yields its
/// thread, and ends at its deadline.
/// </summary>
public sealed class RecordStream : IDisposable
{
    private const long MaxSortBytes = 64L << 20;

    private readonly IReadView _view;
    private readonly SearchQuery _query;
    private readonly MemoryBudget _memory;
    private readonly ReadSlices _slices;
    private readonly SpreadWalk? _spread;
    private readonly CancellationToken _cancellation;
    private SearchPlan _plan;
    private IRecordCursor _cursor;
    private SearchSort? _sort;
    private IndexOrder? _order;
    private MemoryLease? _lease;
    private IEnumerator<VisibleRecord>? _sorted;
    private IAsyncEnumerator<VisibleRecord>? _prepared;
    private VisibleRecord _current;
    private int _skip;
    private int _left;
    private bool _ended;

    internal RecordStream(IReadView view, SpreadWalk? spread, SearchPlan plan, SearchQuery query, OperationSettings settings, CancellationToken cancellation)
    {
        (_view, _query, _memory, _spread, _cancellation) = (view, query, settings.Memory, spread, cancellation);
        _slices = new ReadSlices(settings, cancellation);
        _skip = query.Offset;
        _left = query.Limit ?? int.MaxValue;
        Begin(plan);
    }

    [System.Diagnostics.CodeAnalysis.MemberNotNull(nameof(_plan), nameof(_cursor))]
    private void Begin(SearchPlan plan)
    {
        (_plan, _sort, _order) = (plan, null, null);
        var (view, query) = (_view, _query);
        int? keep = query.Limit is { } limit ? (int)Math.Min((long)limit + query.Offset, int.MaxValue) : null;
        if (!plan.SortInMemory.IsEmpty) (_sort, _lease) = (new SearchSort(plan.SortInMemory, keep, MaxSortBytes, query.MissingLast), new MemoryLease(_memory));
        if (plan.Order is { } order)
        {
            _lease = new MemoryLease(_memory);
            _order = new IndexOrder(view, plan, order, () => new SearchSort(order.Terms, keep, MaxSortBytes, query.MissingLast));
        }

        _cursor = _order ?? SearchCursor.Open(view, plan);
    }

    private enum Step { Found, End, Pause }

    /// <summary>Valid until the next move.</summary>
    public VisibleRecord Current => _prepared?.Current ?? _current;

    /// <summary>How the records are found, to explain a query.</summary>
    public SearchPlan Plan => _plan;

    internal Metrics.TableCounts? Counts { get; init; }

    /// <summary>Records looked at so far, matching or not.</summary>
    public long Looked { get; private set; }

    /// <summary>How the records are found, and how many were looked at until now.</summary>
    public string Describe() => $"{PlanText.Of(_plan)}, {Looked} {(_ended ? "" : "or more ")}records read";

    internal SearchReport Report => new(PlanText.Of(_plan), Looked, Looked, 0, Looked);

    /// <summary>Awaited before the first move. A plan that it returns takes the place of the stream's own.</summary>
    internal Func<ReadSlices, ValueTask<SearchPlan?>>? Replan { get; set; }

    internal DataSession? Session { get; init; }

    /// <summary>The deadline and the cancellation for those parts of the search that cannot yield their thread.</summary>
    internal ReadSlices? Ticks { get; init; }

    /// <summary>False: there are no more records. Nearly always completes at once.</summary>
    /// <exception cref="Core.Operations.OperationError">504: the search took too long. 413: too much would have to be sorted.</exception>
    public ValueTask<bool> MoveNextAsync() => _prepared?.MoveNextAsync() ?? MoveAsync();

    /// <inheritdoc cref="SpreadRelations.PreparedAsync"/>
    internal RecordStream Prepared(SpreadRelations related)
    {
        // The enumerator holds nothing but memory, so it needs no disposal.
        _prepared = related.PreparedAsync(FoundAsync(), _cancellation).GetAsyncEnumerator();
        return this;

        async IAsyncEnumerable<VisibleRecord> FoundAsync()
        {
            while (await MoveAsync().ConfigureAwait(false)) yield return _current;
        }
    }

    internal void RenewDeadline()
    {
        _slices.RenewDeadline();
        Ticks?.RenewDeadline();
    }

    public void Dispose()
    {
        _sorted?.Dispose();
        _lease?.Dispose();
        _cursor.Dispose();
        Session?.Forget(Ticks);
    }

    private ValueTask<bool> MoveAsync()
    {
        if (Replan is { } replan) return ReplanAsync(replan);
        Session?.Heed(Ticks);
        var step = _left <= 0 ? Step.End : Next();
        return step == Step.Pause ? GoOnAsync() : ValueTask.FromResult(IsFound(step));
    }

    private async ValueTask<bool> ReplanAsync(Func<ReadSlices, ValueTask<SearchPlan?>> replan)
    {
        Replan = null;
        if (await replan(_slices).ConfigureAwait(false) is { } better)
        {
            _cursor.Dispose();
            Begin(better);
        }

        return await MoveAsync().ConfigureAwait(false);
    }

    private async ValueTask<bool> GoOnAsync()
    {
        var step = Step.Pause;
        while (step == Step.Pause)
        {
            await _slices.PauseAsync().ConfigureAwait(false);
            if (_spread is not null) await _spread.FetchAsync().ConfigureAwait(false);
            step = Next();
        }
        return IsFound(step);
    }

    private bool IsFound(Step step)
    {
        _ended |= step == Step.End;
        if (step == Step.Found) Counts?.Read(_current.Record);
        return step == Step.Found;
    }

    private Step Next()
    {
        if (_sort is null) return NextWanted();
        if (_sorted is null)
        {
            Step step;
            while ((step = Walk()) == Step.Found)
            {
                _sort.Add(_cursor.Current);
                _lease!.Need(_sort.Bytes);
            }
            if (step == Step.Pause) return step;
            _sorted = _sort.InOrder().Skip(_skip).GetEnumerator();
        }
        if (_slices.IsDue()) return Step.Pause;
        if (!_sorted.MoveNext()) return Step.End;
        _current = _sorted.Current;
        _left--;
        return Step.Found;
    }

    private Step NextWanted()
    {
        Step step;
        while ((step = _order is null ? Walk() : WalkInOrder(_order)) == Step.Found)
        {
            if (_skip > 0)
            {
                _skip--;
                continue;
            }

            if (_order is null) _current = _cursor.Current;
            _left--;
            return step;
        }

        return step;
    }

    private Step WalkInOrder(IndexOrder order)
    {
        if (_slices.IsDue()) return Step.Pause;
        while (!order.TryTake(out _current))
        {
            if (order.HasEnded) return Step.End;
            var step = Walk();
            if (step == Step.Pause) return step;
            if (step == Step.End) order.End();
            else order.Add(_cursor.Current);
            _lease!.Need(order.Bytes);
        }

        return Step.Found;
    }

    /// <summary>Moves to the next record that matches the condition.</summary>
    private Step Walk()
    {
        while (true)
        {
            if (_slices.IsDue()) return Step.Pause;
            if (_spread?.Move(_cursor) is { } moved)
            {
                if (moved is SpreadWalk.Outcome.NeedsRows or SpreadWalk.Outcome.End) return moved == SpreadWalk.Outcome.End ? Step.End : Step.Pause;
                Looked++;
                if (moved == SpreadWalk.Outcome.Found) return Step.Found;
                continue;
            }

            if (!_cursor.MoveNext()) return Step.End;
            Looked++;
            if (_plan.Filter is not { } filter || filter.Matches(_cursor.Current.Record)) return Step.Found;
        }
    }
}
