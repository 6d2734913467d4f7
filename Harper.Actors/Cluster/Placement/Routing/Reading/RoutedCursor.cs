using Harper.Actors.Residency;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Residency;

namespace Harper.Actors.Routing;

/// <summary>
/// Walks through records of a routed table. It fetches in batches that grow, so that a short page costs little and a long scan few round trips.
/// </summary>
internal sealed class RoutedCursor : IFetchingCursor
{
    private readonly SpreadView _view;
    private readonly Batches _next;
    private readonly Queue<VisibleRecord> _ready = new();
    private int _batch;
    private bool _isLast;

    public RoutedCursor(SpreadView view, Batches next, int firstBatch = 32)
    {
        (_view, _next, _batch) = (view, next, firstBatch);
        view.Lent.Dry = this;
    }

    /// <summary>Gives at most so many further records, and says whether they are the last.</summary>
    public delegate Task<(List<VisibleRecord> Records, bool AreLast)> Batches(int wanted, CancellationToken cancellation);

    public VisibleRecord Current { get; private set; }

    /// <summary>Null: the records come in an order that no write changes.</summary>
    public GivenKeys? Given { get; init; }

    private bool IsDry => _ready.Count == 0 && !_isLast;

    public bool MoveNext()
    {
        while (IsDry) _view.Wait(RefillAsync);
        if (!_ready.TryDequeue(out var record)) return false;
        Current = record;
        if (IsDry) _view.Lent.Dry = this;
        return true;
    }

    public async ValueTask<VisibleRecord?> NextAsync(CancellationToken cancellation)
    {
        while (IsDry) await RefillAsync(cancellation).ConfigureAwait(false);
        return _ready.TryDequeue(out var record) ? Current = record : null;
    }

    /// <summary>Asks only once, so that a search that finds nothing for long still meets its deadline.</summary>
    public async Task RefillAsync(CancellationToken cancellation)
    {
        try
        {
            if (!IsDry) return;
            (var records, _isLast) = await _next(_batch, cancellation).ConfigureAwait(false);
            foreach (var record in records)
                if (Given?.Add(record.Key) != false) _ready.Enqueue(record);
            var fitting = SpreadTable.BatchBytes * (records.Count + 1) / (records.Sum(record => (long)record.Record.Values.Length) + 1);
            _batch = (int)Math.Clamp(Math.Min(_batch * 4L, fitting), 4, HolderQuestion.MaxKeys);
        }
        catch (OperationError failure) when (failure.Status == 502)
        {
            _view.Lent.NoteSilence(failure);
            throw;
        }
        finally
        {
            if (!IsDry && _view.Lent.Dry == this) _view.Lent.Dry = null;
        }
    }

    public void Dispose()
    {
        if (_view.Lent.Dry == this) _view.Lent.Dry = null;
    }
}
