using Harper.Core.Consensus;
using Harper.Core.Identity;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Consensus;

/// <summary>Both sides of a leadership transfer (ADR 52).</summary>
internal sealed class LeaderTransfer(RaftGroup raft, Fellows fellows, ILogger log)
{
    private const int MostStateBytes = 4 << 20;

    private static readonly TimeSpan CatchUpDeadline = TimeSpan.FromSeconds(1), StepDeadline = TimeSpan.FromSeconds(3);

    /// <summary>Returns when the successor leads.</summary>
    /// <exception cref="VoterLinkException">It does not. Unless it was found unready, the voters hold an ordinary election.</exception>
    public async Task RunAsync(Leadership lead, LeaderMove move)
    {
        // This node may never have been a follower either.
        var warmup = LeaderWarmup.RunAsync(raft.Machines.All, log);
        await CallAsync(move.To, VoterCall.PrepareTransfer, to => to.Long(raft.Log.Committed)).ConfigureAwait(false);
        await warmup.ConfigureAwait(false);
        if (!lead.TryClose()) throw new VoterLinkException("the leader is already changing");
        log.LogInformation("Transferring the leadership to {Successor}, because {Reason}", move.To, move.Reason);
        List<Handover.State> states = [];
        try
        {
            if (await lead.DrainAsync().ConfigureAwait(false)) states = ExportStates(lead);
            lead.StopAppending();
            raft.Hurry();
            await Polling.UntilAsync(() => lead.Lost.IsCancellationRequested || HasWholeLog(move.To, lead), StepDeadline).ConfigureAwait(false);
        }
        finally
        {
            await raft.StepDownAsync(lead).ConfigureAwait(false);
        }

        await CallAsync(move.To, VoterCall.Campaign, new Handover(lead.Term, move.Backoff, states).Write).ConfigureAwait(false);
    }

    /// <summary>At the successor, while the leader still serves requests.</summary>
    public async Task PrepareAsync(long committed)
    {
        if (raft.IsStopping) throw new VoterLinkException("it is shutting down");
        await LeaderWarmup.RunAsync(raft.Machines.All, log).ConfigureAwait(false);
        using var deadline = new CancellationTokenSource(CatchUpDeadline);
        try
        {
            await raft.Machines.WaitAsync(committed, deadline.Token).ConfigureAwait(false);
            await Task.WhenAll(raft.Machines.All.Select(machine => machine.PrepareToLeadAsync(deadline.Token))).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            throw new VoterLinkException("it is still catching up");
        }
    }

    /// <summary>At the successor, after the leader has stepped down.</summary>
    public async Task TakeOverAsync(Handover handover)
    {
        await raft.CampaignAsync(handover).ConfigureAwait(false);
        if (!await Polling.UntilAsync(() => raft.Lead is not null, StepDeadline).ConfigureAwait(false))
            throw new VoterLinkException("it did not win the election");
    }

    private bool HasWholeLog(NodeName successor, Leadership lead) => raft.Members.Any(member =>
        member.Voter.Name == successor && member.Progress.Term == lead.Term && member.Progress.Stored >= raft.Log.Last);

    private List<Handover.State> ExportStates(Leadership lead)
    {
        List<Handover.State> states = [];
        foreach (var topic in raft.Machines.Topics)
        {
            if (raft.Machines[topic].TryExport(lead, out var state) && state.Length <= MostStateBytes)
                states.Add(new Handover.State(topic, state));
        }

        return states;
    }

    private Task<Unpacker> CallAsync(NodeName peer, VoterCall call, Func<Packer, Packer> write) =>
        fellows.LinkTo(peer).CallAsync(call, 0, to => write(to.Id(raft.Log.Group.Id)), StepDeadline + CatchUpDeadline, default);
}
