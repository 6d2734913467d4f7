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

    private readonly Candidates _candidates = new(sketches, target, search.IsExact);
    private readonly PriorityQueue<VisibleRecord?, (double Distance, RecordKey Key)> _measured = new();
    private readonly HashSet<RecordKey> _read = [];
    private IRecordCursor? _others;
    private int _unsketched;

    /// <summary>A record that the bits had hidden is nearer than those that were returned. It is left out, so that the order stays right.</summary>
    private double _reached = double.NegativeInfinity;

    public VisibleRecord Current { get; private set; }

    public bool MoveNext()
    {
        for (; _unsketched < sketches.Unsketched.Count; _unsketched++) Measure(sketches.Unsketched[_unsketched]);
        while (_candidates.TakeWithin(_measured.TryPeek(out _, out var nearest) ? nearest.Distance : search.Within) is { } key) Measure(key);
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

    private void Measure(RecordKey key)
    {
        plan.Watch?.Tick();
        if (!_read.Add(key) || !view.TryRead(plan.Table, key, out var record)) return;
        if (search.Distance.Of(record.Record) is { } distance && distance <= search.Within && distance >= _reached)
            _measured.Enqueue(Threshold.MeasuredRecords.IsReached(_measured.Count, MaxKept) ? null : record, (distance, key));
    }
}
