namespace Harper.Actors.Dispatch;

/// <summary>
/// A mutex that is held across awaits, and is granted in the order of the requests. A <see cref="SemaphoreSlim"/> would always continue its waiters
/// on the thread pool, where the simulator cannot schedule them.
/// </summary>
/// <param name="resume">See <see cref="Wakeup"/>.</param>
internal sealed class AsyncLock(Action<IThreadPoolWorkItem> resume)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<Wakeup> _waiters = [];
    private bool _isHeld;

    public bool TryEnter()
    {
        lock (_gate)
        {
            if (_isHeld) return false;
            _isHeld = true;
            return true;
        }
    }

    public ValueTask EnterAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        LinkedListNode<Wakeup> waiter;
        lock (_gate)
        {
            if (TryEnter()) return default;
            waiter = _waiters.AddLast(new Wakeup(resume));
        }

        return WaitAsync(waiter, cancellation);
    }

    public void Exit()
    {
        lock (_gate)
        {
            _isHeld = _waiters.Count > 0;
            if (_waiters.First is not { } next) return;
            _waiters.RemoveFirst();
            next.Value.Set();
        }
    }

    private async ValueTask WaitAsync(LinkedListNode<Wakeup> waiter, CancellationToken cancellation)
    {
        try
        {
            await waiter.Value.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            lock (_gate)
            {
                var wasGranted = waiter.List is null;
                if (wasGranted) Exit();
                else _waiters.Remove(waiter);
            }

            throw;
        }
    }
}
