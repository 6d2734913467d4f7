using System.Collections.Concurrent;
using Harper.Actors.Commit;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Core.Commit;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Sql.Postgres;
using Harper.Core.Sql.Syntax;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

/// <summary>Reads and writes the slots of one database with the node's own rights. Safe for any thread.</summary>
internal sealed class SlotStore(DataAccess data, IDatabaseHandle database)
{
    public static Caller NodeCaller { get; } = new(null, SuperUser: true);

    public IDatabaseHandle Database => database;

    public static OperationError Missing(string name) => PgError.Of("42704", $"replication slot \"{SqlText.Short(name)}\" does not exist");

    public ReplicationSlot? Find(string name)
    {
        using var view = database.OpenView();
        return ReplicationSlot.Find(view, name);
    }

    /// <returns>The stored slot, or null if another session has changed it first.</returns>
    public async Task<ReplicationSlot?> TryWriteAsync(ReplicationSlot slot, WriteMode mode = WriteMode.Put)
    {
        slot = slot.WithLastEntry(database.Engine);
        var writes = data.Writes.NewList();
        writes.Add(slot.ToWrite(mode));
        try
        {
            var written = await data.CommitAsync(NodeCaller, database, writes, default, CancellationToken.None).ConfigureAwait(false);
            return slot with { Version = written.Stamp.Version };
        }
        catch (OperationError conflict) when (conflict.Status == 412)
        {
            return null;
        }
    }

    /// <summary>The store of a dropped database stays, and a new database of that name must not inherit its slots.</summary>
    public async Task DropAllAsync()
    {
        foreach (var slot in ReplicationSlot.AllIn(database.Engine))
        {
            if (await TryWriteAsync(slot, WriteMode.Delete).ConfigureAwait(false) is null)
                throw PgError.Of("55006", $"database \"{database.Name}\" is used by the active replication slot \"{slot.Name}\"");
        }
    }

    /// <summary>Returns a log position that no crash can take back. Raft commits would be logged again at other positions.</summary>
    public async Task<double> SyncAsync()
    {
        var head = database.Engine.Positions.Head;
        if (await database.CommitAsync(new CommitRequest.Sync()).ConfigureAwait(false) is CommitResult.Rejected refusal)
            throw PgError.Of("58030", $"could not sync database \"{database.Name}\": {refusal.Message}");
        return head;
    }

    /// <summary>Opens views between two commits of the writer, so that they show exactly the positions that it returns.</summary>
    public Task<ReplicationPositions> OpenViewsAsync(ConcurrentQueue<IReadView> views, int count)
    {
        var task = new SnapshotTask(database, views, count);
        database.Schedule(task, isSmallWrite: false);
        return task.Result.Task;
    }

    private sealed class SnapshotTask(IDatabaseHandle database, ConcurrentQueue<IReadView> views, int count) : IWriterTask
    {
        public TaskCompletionSource<ReplicationPositions> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Run(ICommitStore? store)
        {
            try
            {
                if (store?.Engine.Shown is not { Copy: null, Rest: null, Missing: null } positions)
                    throw PgError.Of("57P03", $"database \"{database.Name}\" is closed or incomplete on this node: retry, or use another node");
                for (var i = 0; i < count; i++) views.Enqueue(database.OpenClientView());
                Result.SetResult(positions);
            }
            catch (Exception failure)
            {
                Result.SetException(failure);
            }
        }
    }
}
