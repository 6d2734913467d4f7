using System.Collections.Immutable;
using Harper.Actors.Operations;
using Harper.Core;
using Harper.Core.Memory;
using Harper.Core.Operations;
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

    private readonly SearchQuery _query;
    private readonly MemoryBudget _memory;
    private readonly ReadSlices _slices;
    private readonly ColumnScans? _scans;
    private readonly SearchWalk _walk;
    private readonly CancellationToken _cancellation;
    private readonly ScanWatch? _watch;

    /// <summary>The plan as it was chosen, and that one of its parts which is being read.</summary>
    private SearchPlan _chosen, _plan;


    /// <summary>A scan that was given up on its way. The plan that took over leaves out the records that it gave.</summary>
    private MergedScan? _begun;
    private ReturnedKeys? _returnedKeys;
    private IReadView _view;
    private IEnumerator<bool>? _survey;
    private IRecordCursor? _cursor;
    private SearchSort? _sort;
    private IndexOrder? _order;
    private MemoryLease? _lease;
    private IEnumerator<VisibleRecord>? _sorted;
    private IAsyncEnumerator<VisibleRecord>? _prepared;
    private VisibleRecord _current;
    private string? _givenUp;
    private long _skip, _returned, _entries, _tried;
    private bool _isPaced, _isIndexAlone, _ended;

    internal RecordStream(
        IReadView view, SearchWalk walk, SearchPlan plan, SearchQuery query, OperationSettings settings, CancellationToken cancellation,
        ColumnScans? scans = null)
    {
        _scans = scans;
        (_view, _query, _memory, _walk, _cancellation, _watch) = (view, query, settings.Memory, walk, cancellation, plan.Watch);
        _slices = new ReadSlices(settings, cancellation);
        _chosen = _plan = plan;
        Choose(plan);
    }

    private enum Step { Found, End, Pause, Changed }

    /// <summary>Valid until the next move.</summary>
    public VisibleRecord Current => _prepared?.Current ?? _current;

    /// <summary>How the records are found, to explain a query.</summary>
    public SearchPlan Plan => _chosen;

    internal Metrics.TableCounts? Counts { get; init; }

    /// <summary>Records looked at so far, matching or not.</summary>
    public long Looked { get; private set; }

    /// <summary>How the records are found, and how many were looked at until now.</summary>
    public string Describe() => $"{PlanWords}, {(IsRuled ? Shown : Looked)} {(_ended ? "" : "or more ")}records read";

    /// <summary>Valid while the session is open.</summary>
    internal SearchReport Report => IsRuled ? new(PlanWords, Shown, Shown, 0, Shown) : new(
        PlanWords, (long)Math.Ceiling(_chosen.Estimate ?? SearchEstimates.Of(_view, _chosen.Table, _query.Condition)), Looked,
        _entries + ((_cursor as IPacedCursor)?.Entries ?? 0), Shown);

    /// <summary>What a search that only counts has found, once it has ended. It skips all its records.</summary>
    internal long Counted => long.MaxValue - _skip;

    internal DataSession? Session { get; init; }

    internal Databases.IDatabaseHandle? Database { get; init; }

    /// <summary>Awaited before the first move. A plan that it returns takes the place of the stream's own.</summary>
    internal Func<ReadSlices, ValueTask<SearchPlan?>>? Replan { get; set; }

    /// <summary>The deadline and the cancellation for those parts of the search that cannot yield their thread.</summary>
    internal ReadSlices? Ticks { get; init; }

    /// <summary>The search itself, or the statement that it belongs to. Set after <see cref="Ticks"/>.</summary>
    internal WatchedQuery? Watched
    {
        get => _slices.Query;
        init => Ticks!.Query = _slices.Query = value;
    }

    private string PlanWords => IsRuled ? RuledSearch.PlanOf(_query, _chosen.Table) : _givenUp + PlanText.Of(_chosen);

    /// <summary>Blocks and the figures of a report have hidden rows too, so such a search gives neither.</summary>
    private bool IsRuled => RuledSearch.IsRuled(_query);

    private bool MayChangePlan => _returnedKeys is not { AreComplete: false };

    private long Shown => _query.IsCounted ? Counted : _returned;

    /// <summary>False: there are no more records. Nearly always completes at once.</summary>
    /// <exception cref="OperationError">504: the search took too long. 413: too much would have to be sorted.</exception>
    public ValueTask<bool> MoveNextAsync() => _prepared?.MoveNextAsync() ?? MoveAsync();

    /// <inheritdoc cref="RelatedRecords.PreparedAsync"/>
    internal RecordStream Prepared(RelatedRecords related)
    {
        if (!related.AreRemote) return this;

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

    /// <summary>Some attributes of the records that the search would give, and of others, in its order; null: searching is quicker.</summary>
    internal IBlockCursor? InBlocks(string[] attributes) =>
        _walk.IsLocal && !IsRuled && BlockChoice.Of(_view, _chosen, _query) is var (store, rows) ? _scans?.Open(store, rows, attributes, Counts) : null;

    public void Dispose()
    {
        (Watched as WatchedSearch)?.End(this);
        EndPart();
        _survey?.Dispose();
        _returnedKeys?.Dispose();
        Session?.Forget(Ticks);
    }

    /// <summary>Every plan has the same order, so one that takes over skips the records that were given already.</summary>
    private void Choose(SearchPlan plan)
    {
        EndPart();
        (_chosen, _tried, _survey) = (plan, 0, plan.Survey?.GetEnumerator());
        if (_returned == 0)
        {
            _returnedKeys?.Dispose();
            _returnedKeys = ReturnedKeys.AreNeeded(_query, plan) ? new(_memory) : null;
        }

        _returnedKeys?.ChangePlan();
        _skip = _query.IsCounted ? long.MaxValue : _query.Offset + (_returnedKeys is null ? _returned : 0);
        if (_survey is null) Begin(plan);
    }

    private Step GiveUp(SearchPlan other)
    {
        _givenUp += $"{PlanText.Of(_chosen)}, given up for ";
        Choose(other with { Estimate = _chosen.Estimate });
        return Step.Changed;
    }

    /// <summary>Plans that may take any order differ in it, so the places of the scan tell what was given, and not a number.</summary>
    private Step GiveUp(AccessPath.Merged merged)
    {
        if (_sort is not null || merged.Scan.Reached is null)
            return GiveUp(merged.Scan.Obstacle == ScanObstacle.OddRecord ? merged.Unordered : merged.Ordinary);
        (_begun, var skip) = (merged.Scan, _skip);
        GiveUp(merged.Ordinary);
        _skip = skip;
        return Step.Changed;
    }

    private void Begin(SearchPlan part)
    {
        _plan = ReferenceEquals(part.Watch, _watch) ? part : part with { Watch = _watch };
        _view = _walk.Follow(_plan, _begun);
        if (!part.SortInMemory.IsEmpty) _sort = NewSort(part.SortInMemory);
        if (part.Order is { } order) _order = new IndexOrder(_view, _plan, order, () => NewSort(order.Terms));
        _cursor = _order ?? Sifted() ?? SearchCursor.Open(_view, _plan);
        (_isPaced, _isIndexAlone) = (_cursor is IPacedCursor, _walk.IsLocal && _cursor is EntriesCursor { IsIndexAlone: true });
    }

    private IRecordCursor? Sifted() =>
        _walk.IsLocal && _scans is not null && _chosen.WayOut is null && SiftedScan.AttributesOf(_plan) is { } attributes
        && _view.StoreOf(_plan.Table) is { } store && ColumnScan.Pays(store.Rows)
            ? new SiftedScan(_view, _plan, attributes, (rows, names) => _scans.Open(store, rows, names, counts: null), () => Looked++) : null;

    private SearchSort NewSort(ImmutableArray<SortTerm> terms) =>
        new(terms, _query.Limit is { } limit ? (int)Math.Min((long)limit + _query.Offset, int.MaxValue) : null, MaxSortBytes, _query.MissingLast)
        {
            HasStandIn = _chosen.WhenFull is not null,
        };

    private void EndPart()
    {
        _entries += (_cursor as IPacedCursor)?.Entries ?? 0;
        _sorted?.Dispose();
        _lease?.Dispose();
        _cursor?.Dispose();
        (_sorted, _lease, _cursor, _sort, _order) = (null, null, null, null, null);
    }

    private ValueTask<bool> MoveAsync()
    {
        if (Replan is { } replan) return ReplanAsync(replan);
        Session?.Heed(Ticks);
        var step = _returned >= _query.Limit ? Step.End : Next();
        return step == Step.Pause ? GoOnAsync() : ValueTask.FromResult(IsFound(step));
    }

    private async ValueTask<bool> ReplanAsync(Func<ReadSlices, ValueTask<SearchPlan?>> replan)
    {
        Replan = null;
        if (await replan(_slices).ConfigureAwait(false) is { } better) Choose(better);
        return await MoveAsync().ConfigureAwait(false);
    }

    private async ValueTask<bool> GoOnAsync()
    {
        var step = Step.Pause;
        while (step == Step.Pause)
        {
            await _slices.PauseAsync().ConfigureAwait(false);
            await _walk.FetchAsync().ConfigureAwait(false);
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
        while (!_ended)
        {
            var step = _survey is not null ? Survey(_survey) : NextOfPart();
            if (step == Step.Pause) return step;
            if (step == Step.End)
            {
                if (_plan.Then is not { } next) break;
                EndPart();
                Begin(next);
            }
            else if (step == Step.Found && _skip > 0) _skip--;
            else if (step == Step.Found && _returnedKeys?.TryAdd(_current.Key) != false)
            {
                _returned++;
                return step;
            }
        }

        return Step.End;
    }

    private Step Survey(IEnumerator<bool> rows)
    {
        while (rows.MoveNext())
        {
            Looked++;
            if (_slices.IsDue()) return Step.Pause;
        }

        rows.Dispose();

        // Any commit stores what was learnt. A full disk would take this one from its reserve, so there it is left to the next.
        if (_view.StoreOf(_chosen.Table) is { State.Surveys.HasNews: true } && Database is { RefusesWrites: null })
            _ = Database.CommitAsync(new Core.Commit.CommitRequest.Positions([]));
        Choose(CostPlanner.Plan(_view, _chosen.Table, _query, readsOthers: false, maySurvey: false));
        return Step.Changed;
    }

    private Step NextOfPart()
    {
        if (_order is not null) return WalkInOrder(_order);
        if (_sort is not null) return WalkSorted(_sort);
        while (_skip > 0 && _plan.Filter is null && _cursor is EntriesCursor entries)
        {
            if (_slices.IsDue()) return Step.Pause;
            if (!entries.Skip(ref _skip)) return Step.End;
        }

        var step = Walk();
        if (step == Step.Found) _current = _cursor!.Current;
        return step;
    }

    private Step WalkSorted(SearchSort sort)
    {
        while (_sorted is null)
        {
            var step = Walk();
            if (step == Step.End) _sorted = sort.InOrder().GetEnumerator();
            else if (step != Step.Found) return step;
            else if (!TryKeep()) return GiveUp(_chosen.WhenFull!);
        }

        if (_slices.IsDue()) return Step.Pause;
        if (!_sorted.MoveNext()) return Step.End;
        _current = _sorted.Current;
        return Step.Found;
    }

    private Step WalkInOrder(IndexOrder order)
    {
        if (_slices.IsDue()) return Step.Pause;
        while (!order.TryTake(out _current))
        {
            if (order.HasEnded) return Step.End;
            var step = Walk();
            if (step == Step.End) order.End();
            else if (step != Step.Found) return step;
            else if (!TryKeep()) return GiveUp(_chosen.WhenFull!);
        }

        return Step.Found;
    }

    /// <summary>Hands the record to the sort. False: there is no memory for it, and another plan needs none.</summary>
    private bool TryKeep()
    {
        try
        {
            _sort?.Add(_cursor!.Current);
            _order?.Add(_cursor!.Current);
            var bytes = _sort?.Bytes ?? _order!.Bytes;
            if (bytes > 0) (_lease ??= new MemoryLease(_memory)).Need(bytes);
            return true;
        }
        catch (OperationError error) when (error.Status is 413 or 503 && _chosen.WhenFull is not null && MayChangePlan)
        {
            return false;
        }
    }

    /// <summary>Moves to the next record that matches the condition.</summary>
    private Step Walk()
    {
        var cursor = _cursor!;
        while (true)
        {
            if (_slices.IsDue()) return Step.Pause;
            var moved = _walk.Move(cursor, _isPaced);
            if (moved == SearchWalk.Outcome.Empty) continue;
            if (moved == SearchWalk.Outcome.NeedsRows) return Step.Pause;
            if (moved == SearchWalk.Outcome.End)
                return _plan.Path is AccessPath.Merged { Scan.Obstacle: not ScanObstacle.None } merged ? GiveUp(merged) : Step.End;
            if (!_isIndexAlone) Looked++;
            if (moved == SearchWalk.Outcome.Found) return Step.Found;
            // Plans that may take any order differ in it, so the other plan could not tell which records were given already.
            if (!_walk.IsLocal || _chosen.WayOut is not var (records, other) || (_query.AnyOrder && _returned > 0)) continue;
            if (Threshold.RecordsBeforeWayOut.IsExceeded(++_tried, records) && MayChangePlan) return GiveUp(other);
        }
    }
}
