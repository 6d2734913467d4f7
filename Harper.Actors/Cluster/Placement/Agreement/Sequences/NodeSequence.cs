using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Actors.Agreement;

/// <summary>Reserves, stores and gives out this node's values of one sequence (ADR 71). Any thread may use it.</summary>
internal sealed class NodeSequence(LocalSequences all, IDatabaseHandle database, string id, ReservedValues stored)
{
    private readonly Lock _lock = new();
    private readonly SequenceCursor _cursor = new(stored);
    private bool _isAtStoredPosition = stored.Count > 0;
    private long _durableRevision;
    private Task<bool>? _reserving;
    private (LocalSequence? Sequence, DatabaseSchema? Schema, Guid Incarnation, double RaftVersion) _refreshedAt;

    /// <summary>The value that probably comes next.</summary>
    public long? Peek()
    {
        lock (_lock) return _cursor.Values.Ranges is [var first, ..] ? first.First : null;
    }

    public SequenceSupply Supply(LocalSequence sequence)
    {
        lock (_lock)
        {
            var allocation = Refresh(sequence);
            return new(sequence, allocation, _cursor.Values, sequence.RangeSize(allocation.Counter, _cursor.Values.Used, all.NodeCount));
        }
    }

    /// <returns>Fewer values if the sequence has no more.</returns>
    public async ValueTask<List<long>> DrawAsync(LocalSequence sequence, int count, CancellationToken cancellation)
    {
        OperationError? refusal = null;
        for (var hasMore = true; ;)
        {
            if (TryTake(sequence, count, isExhausted: !hasMore, lacksQuorum: refusal is not null) is { } values)
            {
                await SaveAsync().ConfigureAwait(false);
                return values;
            }

            if (refusal is not null) throw refusal;
            try
            {
                await all.CatchUpAsync(database, cancellation).ConfigureAwait(false);
                hasMore = await ReserveAsync(sequence, count).WaitAsync(cancellation).ConfigureAwait(false);
            }
            catch (OperationError error) when (error.Status == 503)
            {
                var message = $"This node has too few values of sequence '{sequence.Declared.Name}' left, and needs the quorum for more: {error.Message}";
                refusal = new OperationError(503, message) { RetryAfterSeconds = 1 }.Unwritten();
            }
        }
    }

    /// <inheritdoc cref="ReservedValues.TrySet"/>
    public async Task<bool> TrySetAsync(LocalSequence sequence, SequenceCounter counter)
    {
        lock (_lock)
        {
            Refresh(sequence);
            if (_cursor.Values.TrySet(sequence.Declared, counter) is not { } moved) return false;
            _cursor.Replace(moved);
            _isAtStoredPosition = false;
        }

        await SaveAsync().ConfigureAwait(false);
        return true;
    }

    /// <summary>Reserves a range, unless enough values are left. Concurrent callers share one request.</summary>
    /// <returns>False if the sequence is exhausted.</returns>
    public Task<bool> ReserveAsync(LocalSequence sequence, int needed)
    {
        var outcome = new TaskCompletionSource<bool>(all.Parts.SharedReads);
        if (Interlocked.CompareExchange(ref _reserving, outcome.Task, null) is { } running) return running;
        _ = RunAsync();
        return outcome.Task;

        async Task RunAsync()
        {
            var request = RequestRangeAsync(sequence, needed);
            await ((Task)request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Volatile.Write(ref _reserving, null);
            outcome.SetFromTask(request);
        }
    }

    /// <summary>Returns when a restart can no longer repeat any value that was taken before the call.</summary>
    public async ValueTask SaveAsync()
    {
        long revision;
        lock (_lock)
        {
            revision = _cursor.Revision;
            if (revision <= _durableRevision) return;
        }

        if (await database.CommitAsync(new StoredRanges.Save(id, _cursor)).ConfigureAwait(false) is CommitResult.Rejected rejected)
            throw WriteResult.ErrorOf(rejected).Unwritten();
        lock (_lock) _durableRevision = Math.Max(_durableRevision, revision);
    }

    private async Task<bool> RequestRangeAsync(LocalSequence sequence, int needed)
    {
        var supply = Supply(sequence);
        if (supply.RangeSize == 0) return false;
        if (!supply.IsLow && supply.Values.Available >= needed) return true;
        var (count, request) = (Math.Max(supply.RangeSize, needed - supply.Values.Available), all.NewRequestId());
        var before = await all.ProposeAsync(database, SequenceAllocation.Reserving(sequence.Declared, count, request), default).ConfigureAwait(false);
        var range = LocalSequence.Unreserved(sequence.Declared, before).Take(count);
        lock (_lock)
        {
            var allocation = Refresh(sequence);
            _cursor.Replace(_cursor.Values.Add(range, request, allocation));
        }

        await SaveAsync().ConfigureAwait(false);
        return range.Count > 0;
    }

    private List<long>? TryTake(LocalSequence sequence, int count, bool isExhausted, bool lacksQuorum)
    {
        // A node that learns of a rollback changes its incarnation before it is confirmed, so this must be read first.
        var isUnconfirmed = database.LocalWrites is { IsUnconfirmed: true };
        lock (_lock)
        {
            RefreshIfChanged(sequence);
            if (!isUnconfirmed) _cursor.Replace(_cursor.Values.Confirmed());
            else if (_isAtStoredPosition) _cursor.Replace(_cursor.Values.AfterUnconfirmedStart((uint)all.Parts.NewId().GetHashCode()));
            _isAtStoredPosition = false;
            if (_cursor.Values.Available < count && (isExhausted || lacksQuorum || all.IsCutOff)) _cursor.Replace(_cursor.Values.Borrowing(count));
            return isExhausted || _cursor.Values.Available >= count ? _cursor.Take(count) : null;
        }
    }

    /// <summary>Only a Raft commit changes the row of a sequence.</summary>
    private void RefreshIfChanged(LocalSequence sequence)
    {
        var engine = database.Engine;
        var state = (sequence, engine.Catalog.Schema, engine.Positions.Incarnation, AgreedOrigin.LatestIn(engine.Readable.Through));
        if (state == _refreshedAt) return;
        Refresh(sequence);
        _refreshedAt = state;
    }

    /// <summary>Runs under the lock, because an older row or declaration would invalidate the ranges of a newer one.</summary>
    private SequenceAllocation Refresh(LocalSequence sequence)
    {
        using var view = database.OpenView();
        var current = LocalSequence.AllIn(view.Catalog.Schema).GetValueOrDefault(id);
        if (current?.Declared.Increment != sequence.Declared.Increment || LocalSequence.EndOf(current.Declared) != LocalSequence.EndOf(sequence.Declared))
            throw LocalSequences.Changed();
        var allocation = SequenceAllocation.In(view, current.Declared);
        _cursor.Replace(_cursor.Values.ValidFor(all.OwnerOf(database), current.Declared, allocation));
        _isAtStoredPosition &= _cursor.Values.Count > 0;
        return allocation;
    }
}

/// <param name="RangeSize">How many values this node would reserve next.</param>
internal sealed record SequenceSupply(LocalSequence Sequence, SequenceAllocation Allocation, ReservedValues Values, long RangeSize)
{
    public long Left => Values.Count;

    public bool IsLow => 2 * Left < RangeSize || 8 * Values.RegularCount < RangeSize;
}
