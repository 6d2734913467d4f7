using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Actors.Residency;

/// <summary>
/// Lets the synchronous reads of one session wait for other nodes without a thread. Within <see cref="TryStep"/> a read that lacks values breaks the step off.
/// The caller awaits <see cref="FetchAsync"/> and repeats the step, which finds here what was fetched for it. So a step must do no harm when it is repeated.
/// </summary>
internal sealed class LentRecords
{
    private const long MostBytes = 8 << 20, EntryBytes = 200, SilenceMs = 2000;

    private readonly Dictionary<(Guid Table, RecordKey Key), VisibleRecord?> _records = [];
    private readonly Dictionary<LentScan.Name, LentScan> _scans = [];
    private Func<CancellationToken, Task>? _needed;
    private CancellationToken _cancellation;
    private (OperationError Failure, long Until)? _silence;
    private long _bytes;
    private bool _isInStep;

    /// <summary>How often the current step has filled the memory. After the second time a repetition cannot end, so it waits on its thread.</summary>
    private int _overflows;

    /// <summary>A cursor that has to fetch before its next move. Fetching ahead spares the step that would be broken off.</summary>
    public IFetchingCursor? Dry { get; set; }

    /// <summary>While this is set, reads by key fetch nothing and add their keys to it.</summary>
    public HashSet<RecordKey>? Noted { get; set; }

    /// <summary>False: the step was broken off.</summary>
    public bool TryStep(Action step, CancellationToken cancellation)
    {
        (_isInStep, _cancellation) = (true, cancellation);
        try
        {
            step();
            _overflows = 0;
            return true;
        }
        catch (RowsNeededException)
        {
            return false;
        }
        finally
        {
            _isInStep = false;
        }
    }

    /// <summary>Fetches what the last step lacked, or else the next batch of the dry cursor.</summary>
    public Task FetchAsync(CancellationToken cancellation)
    {
        (var fetch, _needed) = (_needed ?? (Dry is { } dry ? dry.RefillAsync : null), null);
        if (fetch is null) return Task.CompletedTask;
        return _silence is var (failure, until) && Environment.TickCount64 < until ? throw failure : fetch(cancellation);
    }

    /// <summary>Called by a read that lacks values. It returns when they were fetched, unless it breaks the step off.</summary>
    /// <returns>True: it has blocked the thread.</returns>
    public bool Wait(Func<CancellationToken, Task> fetch)
    {
        if (_isInStep && _overflows < 2)
        {
            _needed = fetch;
            throw new RowsNeededException();
        }

        var fetching = fetch(_cancellation);
        var blocks = !fetching.IsCompleted;
        if (blocks && Commit.WritersTurn.IsCurrent)
            throw new InvalidOperationException("A read must not wait for holders on the thread of a database's writer");
        fetching.GetAwaiter().GetResult();
        return blocks;
    }

    /// <summary>Holders were silent until the deadline. A read that goes on at once fails instead of waiting as long again.</summary>
    public void NoteSilence(OperationError failure) => _silence = (failure, Environment.TickCount64 + SilenceMs);

    /// <param name="record">Null: it has gone since the snapshot.</param>
    public bool TryFind(TableDefinition table, RecordKey key, out VisibleRecord? record) => _records.TryGetValue((table.Incarnation, key), out record);

    /// <summary>Keeps a record whose memory stays valid. When there is no room, all that was kept before goes.</summary>
    public void Keep(TableDefinition table, RecordKey key, VisibleRecord? record)
    {
        Take(EntryBytes + (record?.Record.Values.Length ?? 0));
        _records[(table.Incarnation, key)] = record;
    }

    /// <summary>A cursor over a scan that may have been read before.</summary>
    public IRecordCursor Scan(TableDefinition table, LentScan.Name name, Func<IFetchingCursor> open)
    {
        if (!_scans.TryGetValue(name, out var scan))
        {
            Take(5 * EntryBytes);
            _scans[name] = scan = new LentScan(open(), table, this);
        }

        return scan.Open();
    }

    public void Clear()
    {
        foreach (var scan in _scans.Values) scan.Forget();
        _scans.Clear();
        _records.Clear();
        _bytes = 0;
    }

    private void Take(long bytes)
    {
        if (_bytes > MostBytes)
        {
            Clear();
            _overflows++;
        }

        _bytes += bytes;
    }

    private sealed class RowsNeededException : Exception;
}
