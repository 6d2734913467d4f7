using Harper.Actors.Agreement;
using Harper.Actors.Consensus;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Xunit;

namespace Harper.Tests.Simulation;

/// <param name="Index">The number of log entries that it stands for.</param>
internal sealed record RaftSnapshot(int Index, ReadOnlyMemory<byte> Bytes);

/// <summary>Passes the committed entries and snapshots to the real state machine of one voter, and runs its steps on the node's writer.</summary>
internal sealed class SimulatedVoter(SimulatedCluster cluster, SimulatedNode node) : ICommitStore
{
    public SimulatedNode Node => node;

    public IDatabaseEngine Engine => node.Engine;

    public SimulatedProcess Process => cluster.Get<SimulatedRaft>().ProcessOf(node);

    public TablesMachine Machine => Process.Machine;

    /// <summary>The latest term in which it has led.</summary>
    public SimulatedTerm? Term { get; set; }

    /// <summary>The number of log entries that the machine has been given.</summary>
    public int Applied { get; private set; }

    public RaftSnapshot Snapshot { get; private set; } = new(0, default);

    /// <summary>Null without <see cref="Feature.RaftLogs"/>.</summary>
    public SimulatedRaftLog? Log { get; } = cluster.Setup.Has(Feature.RaftLogs) ? new() : null;

    public CommitResult Commit(IReadOnlyList<CommitRequest> requests)
    {
        foreach (var request in requests.SkipLast(1)) node.Enqueue(request, _ => { });

        // A draft is never in a group with other requests.
        if (requests is [CommitRequest.Draft]) node.CommitAll();
        return node.Commit(requests[^1]);
    }

    public bool Step()
    {
        if (!node.WriterTasks.TryDequeue(out var task)) return false;
        task.Run(this);
        return true;
    }

    public void Take(ReadOnlyMemory<byte> entry) =>
        Assert.True(Machine.ApplyAsync([new AgreedEntry(++Applied, Term: 0, entry)], default).AsTask().IsCompletedSuccessfully);

    public bool TakeSnapshot()
    {
        var (index, saving) = (Applied, Machine.SnapshotAsync(default).AsTask());
        while (!saving.IsCompleted) node.CommitAll();
        if (saving.Exception?.InnerException is IOException) return false;
        Snapshot = new RaftSnapshot(index, saving.Result);
        return true;
    }

    public void Install(RaftSnapshot snapshot)
    {
        (Snapshot, Applied) = (snapshot, snapshot.Index);
        Assert.True(Machine.RestoreAsync(snapshot.Bytes, default).AsTask().IsCompletedSuccessfully);
    }

    public void Stop()
    {
        Term?.Abandon();
        Log?.LosePower();
        Applied = Snapshot.Index;
    }
}
