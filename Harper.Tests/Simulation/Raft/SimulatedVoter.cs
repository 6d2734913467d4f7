using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;

namespace Harper.Tests.Simulation;

/// <param name="Index">The number of log entries that it stands for.</param>
internal sealed record RaftSnapshot(int Index, List<ReadOnlyMemory<byte>> Decisions);

/// <summary>Runs the real commit state machine of one voter, on its node's writer.</summary>
internal sealed class SimulatedVoter(SimulatedCluster cluster, SimulatedNode node) : ICommitStore
{
    private double? _dueAt;

    public SimulatedNode Node => node;

    public IDatabaseEngine Engine => node.Engine;

    public CommitMachine Machine { get; private set; } = NewMachine(cluster.Setup);

    /// <summary>The latest term in which it has led.</summary>
    public SimulatedTerm? Term { get; set; }

    /// <summary>The number of log entries that the machine has been given.</summary>
    public int Applied { get; private set; }

    public RaftSnapshot Snapshot { get; private set; } = new(0, []);

    /// <summary>Null without <see cref="Feature.RaftLogs"/>.</summary>
    public SimulatedRaftLog? Log { get; } = cluster.Setup.Has(Feature.RaftLogs) ? new() : null;

    public CommitResult Commit(IReadOnlyList<CommitRequest> requests)
    {
        foreach (var request in requests.SkipLast(1)) node.Enqueue(request, _ => { });

        // A draft is never in a group with other requests.
        if (requests is [CommitRequest.Draft]) node.CommitAll();
        return node.Commit(requests[^1]);
    }

    public void Wake() => _dueAt = 0;

    public void Tick()
    {
        if (Machine.Decided.HasWorkFor(Engine)) Wake();
    }

    public bool Step()
    {
        if (!(_dueAt <= cluster.Time)) return false;
        _dueAt = null;
        var dueInMs = Machine.Step(this, (long)cluster.Time);
        _dueAt ??= cluster.Time + dueInMs;
        return true;
    }

    public void Take(Decision entry)
    {
        Applied++;
        Machine.Decided.Take(entry);
        Wake();
    }

    public bool TakeSnapshot()
    {
        var saved = Machine.Decided.Save(Engine).ConvertAll(decision => decision.Bytes);
        if (node.Commit(new CommitRequest.Sync()) is CommitResult.Rejected) return false;
        Snapshot = new RaftSnapshot(Applied, saved);
        return true;
    }

    public void Install(RaftSnapshot snapshot)
    {
        (Snapshot, Applied) = (snapshot, snapshot.Index);
        Machine.Decided.Restore(snapshot.Decisions.Select(bytes => Decision.Read(bytes)));
        Wake();
    }

    public void Restart()
    {
        Term?.End();
        Log?.LosePower();
        Machine = NewMachine(cluster.Setup);
        Install(Snapshot);
    }

    private static CommitMachine NewMachine(Setup setup) => new(DatabaseName.Data, setup.Has(Feature.SmallThresholds)
        ? new CommitLimits
        {
            BatchProposals = setup.Pick("batch", 1, 2, 1000),
            InFlightBytes = setup.Pick("in flight", 300, 1 << 20),
            OverlapProposals = 2,
        }
        : CommitLimits.Default);
}
