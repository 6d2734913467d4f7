namespace Harper.Core.Sql.Postgres;

/// <summary>
/// The notifications that the listeners of one database have yet to read on this node. They share one linked list, so its limit holds for any
/// number of listeners. The caller synchronizes access.
/// </summary>
internal sealed class NotificationQueue(long maxBytes)
{
    private const int EntryBytes = 64;

    private readonly HashSet<Listener> _listeners = [];
    private Entry _tail = new([], 0);

    public bool HasListeners => _listeners.Count > 0;

    public double Usage => _listeners.Select(Backlog).DefaultIfEmpty().Max() / (double)maxBytes;

    /// <param name="wake">Called when the listener has something to read or has failed. It must not block.</param>
    public Listener Add(Action wake)
    {
        var listener = new Listener(wake) { LastRead = _tail };
        _listeners.Add(listener);
        return listener;
    }

    public void Remove(Listener listener)
    {
        _listeners.Remove(listener);
        listener.LastRead = null;
    }

    /// <param name="batch">An encoded <see cref="NotificationBatch"/>.</param>
    public void Append(byte[] batch)
    {
        var channels = NotificationBatch.Decode(batch).Items.Select(item => item.Channel).ToHashSet();
        var previous = _tail;
        _tail = previous.Next = new Entry(batch, previous.End + batch.Length + EntryBytes);
        foreach (var listener in _listeners)
        {
            if (listener.LastRead != previous)
            {
                if (Backlog(listener) > maxBytes) Fail(listener, "54000", $"it has fallen more than {maxBytes >> 20} MiB behind");
            }
            else if (listener.Channels.Overlaps(channels))
            {
                listener.Wake();
            }
            else
            {
                listener.LastRead = _tail;
            }
        }
    }

    public void FailAll(string state, string reason)
    {
        foreach (var listener in _listeners) Fail(listener, state, reason);
    }

    private long Backlog(Listener listener) => _tail.End - listener.LastRead!.End;

    private void Fail(Listener listener, string state, string reason)
    {
        Remove(listener);
        listener.Failure = (state, reason);
        listener.Wake();
    }

    /// <param name="end">The total size of this entry and all earlier ones.</param>
    internal sealed class Entry(byte[] batch, long end)
    {
        public byte[] Batch => batch;

        public long End => end;

        public Entry? Next { get; set; }
    }

    internal sealed class Listener(Action wake)
    {
        public HashSet<string> Channels { get; set; } = [];

        /// <summary>Why it has missed notifications, or null.</summary>
        public (string State, string Reason)? Failure { get; set; }

        public Entry? LastRead { get; set; }

        public void Wake() => wake();

        /// <summary>The next batch, which may also have notifications of other channels.</summary>
        public byte[]? Take() => LastRead?.Next is { } next ? (LastRead = next).Batch : null;
    }
}
