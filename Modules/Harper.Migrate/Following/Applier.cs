using System.Diagnostics;

namespace Harper.Migrate;

/// <summary>Applies whole source transactions, many in one target transaction, which also advances the position.</summary>
internal sealed class Applier(Session target, ChangeStream stream, State state, Progress progress)
{
    /// <summary>A batch stays within the buffer of a node's transaction, unless one source transaction is larger.</summary>
    private const int BatchWrites = 6000, BatchBytes = 6 << 20;

    /// <summary>A larger transaction is sent in statements that exceed that buffer, because a node writes those without locking each row.</summary>
    private const int FlushBytes = 16 << 20;

    private const string CannotSkip = "A change cannot be skipped, even if the source has corrected its row since. "
        + "Unless the cause is at the target, run --abort and start again with an empty target database.";

    private readonly Dictionary<Table, TableWriter> _writers = new(ReferenceEqualityComparer.Instance);
    private State _stored = state;
    private long _writes, _bytes;
    private bool _hasBegun;

    public async Task RunAsync(ulong until)
    {
        await target.ExecuteAsync("SET session_replication_role = replica");
        progress.Activity = null;
        while (_stored.Position < until)
        {
            if (stream.Take() is { } first)
            {
                await ApplyBatchAsync(first);
                continue;
            }

            // Writes to other databases advance the WAL too, and the source keeps it until it is confirmed.
            var idle = stream.IdlePosition;
            if (idle > _stored.Position) await CommitAsync(_stored with { Position = idle });
            if (idle > 0) progress.Applying = null;
            await Task.Delay(Tasks.PollInterval, target.Cancellation);
        }
    }

    private async Task ApplyBatchAsync(Change first)
    {
        var (next, age) = (_stored, Stopwatch.StartNew());
        for (var change = first; change is not null; change = stream.Take())
        {
            next = await ApplyTransactionAsync(change, next);
            if (_hasBegun || _writes >= BatchWrites || _bytes >= BatchBytes || age.Elapsed.TotalSeconds >= 1) break;
        }

        await FlushAsync();
        await CommitAsync(next);
    }

    private async ValueTask<State> ApplyTransactionAsync(Change first, State before)
    {
        // PostgreSQL 14 also sends empty transactions.
        var hasChanges = false;
        for (var change = first; ; change = stream.Take())
        {
            hasChanges |= change is Change.Row or Change.Truncate;
            switch (change)
            {
                case Change.Begin begin:
                    progress.Applying = begin.Time;
                    break;
                case Change.Commit commit:
                    return before with { Position = commit.End, Transactions = before.Transactions + (hasChanges ? 1 : 0) };
                case Change.Row row:
                    if (!_writers.TryGetValue(row.Table, out var writer)) _writers[row.Table] = writer = new TableWriter(target, row.Table);
                    _writes -= writer.Count;
                    await writer.AddAsync(row);
                    _writes += writer.Count;
                    _bytes += row.Bytes;
                    if (_bytes >= FlushBytes) await FlushAsync();
                    break;
                case Change.Truncate truncate:
                    foreach (var table in truncate.Tables) _writers.Remove(table);
                    await FlushAsync();
                    await target.ExecuteAsync($"TRUNCATE {string.Join(", ", truncate.Tables.Select(table => table.Name))}");
                    break;
                default:
                    await Task.Delay(1, target.Cancellation);
                    break;
            }
        }
    }

    private async Task FlushAsync()
    {
        if (!_hasBegun)
        {
            await target.ExecuteAsync("BEGIN ISOLATION LEVEL READ COMMITTED; SET CONSTRAINTS ALL DEFERRED");
            _hasBegun = true;

            // A command that was overtaken must fail here, rather than at rows that the other has applied.
            await new StateStore(target).UpdateAsync(_stored, _stored);
        }

        foreach (var (table, writer) in _writers)
            await Failures.DuringAsync($"applying changes to {table.Name}", writer.WriteAsync(), CannotSkip);
        _writers.Clear();

        // These rows have reached the oldest generation, where the runtime would let several such batches pile up.
        if (_bytes >= BatchBytes) GC.Collect();
        (_writes, _bytes) = (0, 0);
    }

    private async Task CommitAsync(State next)
    {
        _stored = await new StateStore(target).UpdateAsync(_stored, next);
        if (_hasBegun) await target.ExecuteAsync("COMMIT");
        _hasBegun = false;
        stream.Confirm(next.Position);
    }
}
