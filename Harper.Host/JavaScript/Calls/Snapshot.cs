using Harper.Actors.Data;

namespace Harper.Host.JavaScript.Calls;

/// <summary>A session that a transaction shares with its reads, which may outlive it. The last of them closes it.</summary>
internal sealed class Snapshot(DataSession session) : IDisposable
{
    private int _holders = 1;

    public DataSession Session => session;

    public Snapshot Hold()
    {
        Interlocked.Increment(ref _holders);
        return this;
    }

    public void Dispose()
    {
        if (Interlocked.Decrement(ref _holders) == 0) session.Dispose();
    }
}
