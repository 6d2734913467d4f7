using System.Diagnostics;
using Harper.Core.Memory;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>What the nested PL/pgSQL calls of one session share.</summary>
internal sealed class PlSessionState(PgSession session)
{
    private readonly MemoryLease _lease = new(session.Parts.Data.Memory);
    private long _bytes, _resumed;

    public Stack<PlInterpreter> Calls { get; } = [];

    public PlCursors Cursors => field ??= new(session);

    /// <inheritdoc cref="IPlHost.Hold"/>
    public void Hold(long bytes)
    {
        if (bytes > 0) _lease.Need(PlLimits.CheckMemory(_bytes + bytes));
        if ((_bytes += bytes) == 0) _lease.Dispose();
    }

    public void Enter(PlInterpreter call)
    {
        if (Calls.Count == 0) _resumed = Stopwatch.GetTimestamp();
        Calls.Push(call);
    }

    public ValueTask YieldIfDueAsync() => Stopwatch.GetElapsedTime(_resumed) < session.Parts.Sql.Operations.ReadSlice ? default : YieldAsync();

    private async ValueTask YieldAsync()
    {
        await Task.Yield();
        _resumed = Stopwatch.GetTimestamp();
    }
}
