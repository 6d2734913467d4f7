using Harper.Actors.Consensus;

namespace Harper.Tests.Simulation;

/// <summary>Stands for <c>LeaderTransfer</c>. The successor's preparation and the transferred lock table are real.</summary>
internal sealed class SimulatedTransfers(SimulatedCluster cluster) : Workload(cluster)
{
    private const double CatchUpMs = 1000, StepMs = 3000;

    public override IEnumerable<StepSource> Steps => [new(StepKind.TransferLeadership, 3, Begin)];

    private SimulatedRaft Raft => Cluster.Get<SimulatedRaft>();

    private string? Begin()
    {
        if (Raft.Current is not { IsLeading: true } term) return null;
        if (Raft.Voters.Where(voter => voter != term.Leader).ToList() is not [_, ..] others) return null;
        var successor = Any(others);
        Cluster.Calls.Start(() => TransferAsync(term, successor));
        return $"{term.Leader.Node} transfers its leadership to {successor.Node}";
    }

    private async Task TransferAsync(SimulatedTerm term, SimulatedVoter successor)
    {
        var (leader, committed) = (term.Leader, term.Leader.Applied);
        if (!await Cluster.Calls.CallAsync(leader.Node, successor.Node.Self, _ => PrepareAsync(successor, committed)) || !term.TryClose()) return;

        List<Handover.State> states = [];
        if (await term.DrainAsync() && leader.Machine.TryExport(term, out var locks)) states.Add(new(AgreedTopic.Tables, locks));
        if (states is [{ Bytes.IsEmpty: false }]) Cluster.Reach(Branch.LocksTransferred);
        term.IsSealed = true;
        await Cluster.Calls.WaitAsync(() => !term.IsLeading || term.IsIdle, StepMs, leader.Node);
        term.End();

        var handover = new Handover(term.Term, default, states);
        await Cluster.Calls.CallAsync(leader.Node, successor.Node.Self, _ => Task.FromResult(Raft.TakeOver(successor, handover)));
    }

    private async Task<bool> PrepareAsync(SimulatedVoter successor, int committed)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMilliseconds(CatchUpMs), successor.Node.Time);
        if (!await Cluster.Calls.WaitAsync(() => successor.Applied >= committed, CatchUpMs, successor.Node)) return false;
        try
        {
            await successor.Machine.PrepareToLeadAsync(deadline.Token);
            return true;
        }
        catch (Exception failure) when (failure is VoterLinkException or OperationCanceledException)
        {
            return false;
        }
    }
}
