using Harper.Core.Identity;
using Harper.Core.Sessions;

namespace Harper.Actors.Subscriptions;

/// <summary>
/// How far the sending to a peer has come. The stream of a subscription writes it, its connection reads it. There is one per connection, so it outlives each
/// stream.
/// </summary>
internal sealed class SubscriptionProgress
{
    /// <summary>When more batches than this are unconfirmed, the oldest are no longer counted.</summary>
    private const int MaxBatches = 4096;

    private readonly Lock _lock = new();
    private readonly Queue<(double Position, long Transactions, long Bytes)> _unconfirmed = new();
    private long _transactions;
    private long _records;
    private double? _position;
    private double _confirmed;
    private bool _sending, _wasConfirmed;

    /// <summary>The stream has gone back behind what is confirmed, so only a later confirmation says that the peer has what came again.</summary>
    private bool _repeats;
    private HeardConfirmation _heard;
    private CopyProgress? _copy;
    private long _copiedBytes;
    private int _copiesSent;
    private long _blockedTicks;
    private long _movedAt = Environment.TickCount64;

    public void Sending(double? position)
    {
        lock (_lock)
        {
            _sending = true;
            _wasConfirmed = position <= _confirmed;
            _position = position ?? _position;
        }
    }

    /// <summary>Called when the log was read up to a position and nothing was sent to the peer.</summary>
    public void Passed(double? position)
    {
        lock (_lock) _position = position ?? _position;
    }

    public void Sent(double? position, long transactions, long records, long bytes)
    {
        lock (_lock)
        {
            _sending = false;
            _movedAt = Environment.TickCount64;
            _transactions += transactions;
            _records += records;
            if (position is not { } at || transactions == 0) return;
            _repeats |= _wasConfirmed;
            // A confirmation can overtake this call, and none comes a second time.
            if (at <= _confirmed) return;
            if (_unconfirmed.Count >= MaxBatches) _unconfirmed.Dequeue();
            _unconfirmed.Enqueue((at, transactions, bytes));
        }
    }

    /// <summary>Begins to count a copy anew, also when the one before it was stopped.</summary>
    public void CopyBegins(long total)
    {
        lock (_lock) _copy = new CopyProgress(null, 0, 0, total);
    }

    public void Copied(TableName? table, long rows, long bytes)
    {
        lock (_lock) _copy = new CopyProgress(table, (_copy?.Rows ?? 0) + rows, (_copy?.Bytes ?? 0) + bytes, _copy?.TotalRows);
    }

    /// <summary>Called when the socket has taken a message of a copy.</summary>
    public void CopiedMessage(long bytes)
    {
        lock (_lock) _copiedBytes += bytes;
    }

    public void CopyEnded()
    {
        lock (_lock)
        {
            _copy = null;
            _copiesSent++;
        }
    }

    public void Blocked(long ticks) => Interlocked.Add(ref _blockedTicks, ticks);

    public void Confirmed(double position)
    {
        lock (_lock)
        {
            _movedAt = Environment.TickCount64;
            (_confirmed, _repeats) = (position, false);
            while (_unconfirmed.TryPeek(out var oldest) && oldest.Position <= position) _unconfirmed.Dequeue();
        }
    }

    /// <summary>Called for each confirmation, whatever it says.</summary>
    public void Heard(double position, double now)
    {
        lock (_lock) _heard = new HeardConfirmation(position, _heard.Count + 1, now);
    }

    public HeardConfirmation LastHeard()
    {
        lock (_lock) return _heard;
    }

    /// <summary>True when the peer has confirmed everything that was sent.</summary>
    public bool IsSettled
    {
        get
        {
            lock (_lock) return !_sending && !_repeats && _unconfirmed.Count == 0;
        }
    }

    /// <summary>How many transactions were sent; -1 while a message waits for the socket.</summary>
    public long Carried
    {
        get
        {
            lock (_lock) return _sending ? -1 : _transactions;
        }
    }

    public SubscriptionFigures Read()
    {
        lock (_lock)
        {
            var (transactions, bytes) = (0L, 0L);
            foreach (var batch in _unconfirmed)
            {
                transactions += batch.Transactions;
                bytes += batch.Bytes;
            }

            return new SubscriptionFigures(
                _sending ? _position : null, _position, _transactions, _records, transactions, bytes, _copy, _copiedBytes, Interlocked.Read(ref _blockedTicks),
                Environment.TickCount64 - _movedAt) { OldestUnconfirmed = _unconfirmed.TryPeek(out var first) ? first.Position : null, CopiesSent = _copiesSent };
        }
    }
}

/// <param name="Sending">Position being sent now; null when idle.</param>
/// <param name="CopiedBytes">Bytes of the rows of copies, since the connection began.</param>
/// <param name="BlockedTicks">Stopwatch ticks spent waiting for the socket or for credit, since the connection began.</param>
/// <param name="IdleMs">Milliseconds since something was sent or confirmed.</param>
internal readonly record struct SubscriptionFigures(
    double? Sending, double? LastPosition, long Transactions, long Records, long UnconfirmedTransactions, long UnconfirmedBytes, CopyProgress? Copy,
    long CopiedBytes, long BlockedTicks, long IdleMs)
{
    /// <summary>Position of the oldest batch that was sent and not confirmed; null when there is none.</summary>
    public double? OldestUnconfirmed { get; init; }

    /// <summary>How many copies were sent to their end since the connection began.</summary>
    public int CopiesSent { get; init; }
}
