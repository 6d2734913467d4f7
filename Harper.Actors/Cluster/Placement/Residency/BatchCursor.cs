using Harper.Core.Reading;

namespace Harper.Actors.Residency;

/// <summary>
/// Reads the records of a sharded table from other nodes. Its batches grow, so that a short page costs little and a long scan few round trips.
/// While it is empty, it registers with the view, so that an asynchronous reader can refill it before <see cref="MoveNext"/> would block.
/// </summary>
/// <typeparam name="TEntry">What a batch holds for each record.</typeparam>
internal abstract class BatchCursor<TEntry> : IFetchingCursor
{
    protected const int FirstBatch = 32, Growth = 4;

    protected BatchCursor(SpreadView view)
    {
        View = view;
        view.Lent.Dry = this;
    }

    public VisibleRecord Current { get; private set; }

    /// <summary>How many records are fetched next.</summary>
    public int Batch { get; set; } = FirstBatch;

    protected SpreadView View { get; }

    protected Queue<TEntry> Ready { get; set; } = new();

    protected abstract bool HasMoreBatches { get; }

    protected bool NeedsRefill => Ready.Count == 0 && HasMoreBatches;

    public bool MoveNext()
    {
        while (TryTake(out var entry))
        {
            if (RecordOf(entry) is not { } record) continue;
            Current = record;
            return true;
        }

        return false;
    }

    public async ValueTask<VisibleRecord?> NextAsync(CancellationToken cancellation)
    {
        while (true)
        {
            while (NeedsRefill) await RefillAsync(cancellation).ConfigureAwait(false);
            if (!Ready.TryDequeue(out var entry)) return null;
            if (RecordOf(entry) is { } record) return Current = record;
        }
    }

    public async Task RefillAsync(CancellationToken cancellation)
    {
        if (NeedsRefill) await FetchAsync(cancellation).ConfigureAwait(false);
        if (!NeedsRefill) Unregister();
    }

    public virtual void Dispose() => Unregister();

    /// <summary>Adds to <see cref="Ready"/>, which may stay empty.</summary>
    protected abstract Task FetchAsync(CancellationToken cancellation);

    /// <summary>Returns null for an entry that the reader skips.</summary>
    protected abstract VisibleRecord? RecordOf(TEntry entry);

    /// <summary>Blocks if the next batch has not been fetched.</summary>
    protected bool TryTake(out TEntry entry)
    {
        while (NeedsRefill) View.Wait(RefillAsync);
        if (!Ready.TryDequeue(out entry!)) return false;
        if (NeedsRefill) View.Lent.Dry = this;
        return true;
    }

    private void Unregister()
    {
        if (View.Lent.Dry == this) View.Lent.Dry = null;
    }
}
