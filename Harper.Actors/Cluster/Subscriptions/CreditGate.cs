namespace Harper.Actors.Subscriptions;

/// <summary>Counts how many bytes of data the peer still takes on this connection. A peer that grants no credit is only bounded by the socket.</summary>
internal sealed class CreditGate(bool granted)
{
    private readonly Lock _lock = new();
    private TaskCompletionSource _more = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _upTo;
    private long _used;

    public void Grant(long upTo)
    {
        lock (_lock)
        {
            if (upTo <= _upTo) return;
            _upTo = upTo;
        }

        Wake();
    }

    /// <summary>Called when a message was not sent after all. The peer never got its bytes, so it would never grant them again.</summary>
    public void Return(long bytes)
    {
        lock (_lock) _used -= bytes;
        Wake();
    }

    /// <summary>Waits until the message may be sent. One message may go beyond the credit that is left; otherwise a long one could never be sent.</summary>
    public async ValueTask UseAsync(long bytes, CancellationToken cancellation)
    {
        while (true)
        {
            Task more;
            lock (_lock)
            {
                if (!granted || _used < _upTo)
                {
                    _used += bytes;
                    return;
                }

                more = _more.Task;
            }

            await more.WaitAsync(cancellation);
        }
    }

    private void Wake()
    {
        TaskCompletionSource more;
        lock (_lock)
        {
            more = _more;
            _more = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        more.TrySetResult();
    }
}
