using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Search;

namespace Harper.Core.Vectors;

/// <summary>
/// Returns records by their true distance, and by their keys where that is equal. A record is returned once no sketch is left whose vector may be as near, so
/// there is no number of results to choose beforehand, and any filter may follow.
/// </summary>
internal sealed class NearestCursor(IReadView view, SearchPlan plan, NearSearch search, Sketches sketches, SketchedTarget target) : IRecordCursor
{
    /// <summary>So many of the records that wait for their turn are kept. The others are read again.</summary>
    private const int MaxKept = 64;

    private readonly PriorityQueue<VisibleRecord?, (double Distance, RecordKey Key)> _measured = new();
    private readonly HashSet<RecordKey> _read = [];
    private Candidates _candidates = new(sketches, target, search.IsExact);
    private IRecordCursor? _others;
    private int _unsketched;

    /// <summary>A record that the bits had hidden is nearer than those that were returned. It is left out, so that the order stays right.</summary>
    private double _reached = double.NegativeInfinity;

    /// <summary>The distances of the nearest matches, the farthest first, until the page is known.</summary>
    private PriorityQueue<double, double>? _page = search.Page > 0 ? new() : null;

    /// <summary>The bits had left the page short, so all vectors are candidates now.</summary>
    private bool _isWidened;

    public VisibleRecord Current { get; private set; }

    public bool MoveNext()
    {
        while (NextKey() is { } key)
        {
            plan.Watch?.Tick();
            if (!_read.Add(key) || !view.TryRead(plan.Table, key, out var read)) continue;
            Current = read;

            // The search passes over a record that its filter refuses, and can pause there.
            if (_page is not null && plan.Filter?.Matches(read.Record) == false) return true;
            Measure(key, read);
        }
        if (!_measured.TryDequeue(out var kept, out var next)) return search.KeepsOthers && MoveToOther();
        var record = kept.GetValueOrDefault();
        if (kept is null) view.TryRead(plan.Table, next.Key, out record);
        (Current, _reached) = (record, next.Distance);
        return true;
    }

    public void Dispose()
    {
        _candidates.Dispose();
        _others?.Dispose();
    }

    private bool MoveToOther()
    {
        _others ??= view.Scan(plan.Table, null, descending: false, plan.Watch);
        while (_others.MoveNext())
        {
            plan.Watch?.Tick();
            if (search.Distance.Of((Current = _others.Current).Record) is null) return true;
        }
        return false;
    }

    /// <summary>A whole page is measured before its first record is returned, so that no record which the bits hide can leave it short.</summary>
    private RecordKey? NextKey()
    {
        if (_unsketched < sketches.Unsketched.Count) return sketches.Unsketched[_unsketched++];
        while (_page is not null)
        {
            var isFull = _page.Count == search.Page;
            if (_candidates.TakeWithin(isFull ? _page.Peek() : search.Within) is { } key) return key;
            if (isFull || _isWidened || double.IsPositiveInfinity(search.Within)) _page = null;
            else
            {
                _candidates.Dispose();
                (_candidates, _isWidened) = (new Candidates(sketches, target, true), true);
            }
        }
        return _candidates.TakeWithin(_measured.TryPeek(out _, out var nearest) ? nearest.Distance : search.Within);
    }

    private void Measure(RecordKey key, VisibleRecord record)
    {
        if (search.Distance.Of(record.Record) is not { } distance || distance > search.Within || distance < _reached) return;
        _measured.Enqueue(Threshold.MeasuredRecords.IsReached(_measured.Count, MaxKept) ? null : record, (distance, key));
        _page?.Enqueue(distance, -distance);
        if (_page?.Count > search.Page) _page.Dequeue();
    }
}
