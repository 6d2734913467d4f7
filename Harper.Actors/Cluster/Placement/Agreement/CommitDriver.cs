using System.Collections.Concurrent;
using Harper.Actors.Commit;
using Harper.Actors.Consensus;
using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Agreement;

/// <summary>Runs the steps of a database's <see cref="CommitMachine"/> on its writer. Any thread may use it.</summary>
internal sealed partial class CommitDriver(DatabaseName name, AgreementParts parts) : IWriterTask
{
    /// <summary>The calls of <see cref="Wake"/> that no step has served yet. While there are any, exactly one step is queued or running.</summary>
    private int _wakes;
    private int _hasTimer;

    public CommitMachine Machine { get; } = new(name, parts.Limits);

    public DecidedChanges Decided => Machine.Decided;

    /// <summary>The entries that this node is replicating as the leader, by the identity of their bytes.</summary>
    public ConcurrentDictionary<ReadOnlyMemory<byte>, Decision> OwnEntries { get; } = new(concurrencyLevel: 1, capacity: 7);

    private Action WakeAction => field ??= () => Wake();

    /// <summary>Takes a committed entry. Returns false for an own entry, since the end of its replication asks for a step anyway.</summary>
    public bool Take(in AgreedEntry entry)
    {
        var isOwn = OwnEntries.TryRemove(entry.Bytes, out var own);
        Decided.Take(own ?? Decision.Read(entry.Bytes, Decided.Shapes), entry.PredatesVote);
        return !isOwn;
    }

    /// <summary>Retries the entries and drops that the database could not take.</summary>
    public void CatchUp()
    {
        if (Machine.Queue.Count > 0 || (parts.Databases.Find(name) is { } database && Decided.HasWorkFor(database.Engine))) Wake();
    }

    /// <inheritdoc cref="IDatabaseHandle.Schedule"/>
    public void Wake(bool isSmallWrite = false)
    {
        if (Interlocked.Increment(ref _wakes) == 1) Schedule(isSmallWrite);
    }

    /// <summary>For work that a step has started, and that the machine polls.</summary>
    public T WakeAfter<T>(T work) where T : Task
    {
        if (!work.IsCompleted) work.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(WakeAction);
        return work;
    }

    void IWriterTask.Run(ICommitStore? store)
    {
        var served = Volatile.Read(ref _wakes);
        try
        {
            var dueInMs = Machine.Step(store, parts.Time.MonotonicMs());
            if (dueInMs == 0) served--;
            else if (dueInMs > 0 && Interlocked.Exchange(ref _hasTimer, 1) == 0) _ = WakeLaterAsync(dueInMs.Value);
        }
        catch (Exception failure)
        {
            // The database's actor asks for another step within a second.
            LogFailure(parts.Log, failure, name.Value);
            Decided.Term?.Resign($"cannot apply the commits of database '{name}'");
        }
        finally
        {
            if (Interlocked.Add(ref _wakes, -served) > 0) Schedule(isSmallWrite: false);
        }
    }

    private void Schedule(bool isSmallWrite)
    {
        if (parts.Databases.Find(name) is { } database) database.Schedule(this, isSmallWrite);
        else ((IWriterTask)this).Run(store: null);
    }

    private async Task WakeLaterAsync(int milliseconds)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(milliseconds), parts.Time).ConfigureAwait(false);
        Volatile.Write(ref _hasTimer, 0);
        Wake();
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Database [{Database}]: a committed Raft entry could not be applied, and will be retried")]
    private static partial void LogFailure(ILogger log, Exception failure, string database);
}
