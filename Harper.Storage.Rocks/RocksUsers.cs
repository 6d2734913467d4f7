using Harper.Core.Storage;

namespace Harper.Storage.Rocks;

/// <summary>
/// Counts the operations, cursors and snapshots that use the native database. Closing waits until there are none, because a cursor that outlives its database
/// would crash the process.
/// </summary>
internal sealed class RocksUsers
{
    private readonly Lock _gate = new();
    private readonly ManualResetEventSlim _idle = new(true);
    private readonly ManualResetEventSlim _open = new(true);
    private int _users;
    private bool _closed;

    public void Enter()
    {
        while (true)
        {
            lock (_gate)
            {
                if (_closed) throw new StoreException(StoreFault.Failed, "the store is closed");
                if (_open.IsSet)
                {
                    if (_users++ == 0) _idle.Reset();
                    return;
                }
            }

            _open.Wait();
        }
    }

    /// <summary>
    /// Waits until the database is not in use, and holds back new users until <see cref="Resume"/>. False: a user did not leave in time, and new users are
    /// admitted again.
    /// </summary>
    public bool Pause(TimeSpan patience)
    {
        lock (_gate)
        {
            if (_closed) return false;
            _open.Reset();
        }

        if (_idle.Wait(patience)) return true;
        Resume();
        return false;
    }

    /// <summary>Enters for a caller that is a user already, and so must not wait for a pause that waits for it.</summary>
    public void Reenter()
    {
        lock (_gate) _users++;
    }

    public void Resume() => _open.Set();

    public void Leave()
    {
        lock (_gate)
            if (--_users == 0)
                _idle.Set();
    }

    /// <summary>
    /// Admits no more users, and waits for the others to leave. False: some did not leave in time, so the caller must not close the database.
    /// </summary>
    public bool Close(TimeSpan patience)
    {
        lock (_gate)
        {
            if (_closed) return false;
            _closed = true;
        }

        return _idle.Wait(patience);
    }
}
