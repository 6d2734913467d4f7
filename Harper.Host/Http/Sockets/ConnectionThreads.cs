using Harper.Actors.Dispatch;

namespace Harper.Host.Http.Sockets;

/// <summary>Threads that serve one connection at a time. A thread waits a while for another connection before it ends, because many clients open one per request.</summary>
internal sealed class ConnectionThreads(int most)
{
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(2);

    private readonly Queue<Action> _waiting = new();
    private int _busy;
    private int _threads;

    /// <summary>Whether <see cref="Run"/> may be called. Only the loop that accepts connections calls both.</summary>
    public bool HasRoom => Volatile.Read(ref _busy) < most;

    public void Run(Action serve)
    {
        lock (_waiting)
        {
            if (_busy == _threads)
            {
                new Thread(Work) { Name = "harper.client", IsBackground = true }.UnsafeStart();
                _threads++;
            }

            _busy++;
            _waiting.Enqueue(serve);
            Monitor.Pulse(_waiting);
        }
    }

    private void Work()
    {
        CallersThread.Mark();
        while (Next() is { } serve)
        {
            serve();
            lock (_waiting) _busy--;
        }
    }

    private Action? Next()
    {
        lock (_waiting)
        {
            if (_waiting.Count == 0) Monitor.Wait(_waiting, Linger);
            if (!_waiting.TryDequeue(out var serve)) _threads--;
            return serve;
        }
    }
}
