using System.Collections.Immutable;
using Harper.Core.Consensus;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Consensus;

/// <summary>Starts a leadership transfer when an operator, a shutdown or the <see cref="LeaderPolicy"/> asks for one.</summary>
internal sealed class LeaderPlacement(SeatKeeper keeper, ConsensusParts parts)
{
    private static readonly TimeSpan RequestDeadline = TimeSpan.FromSeconds(15);

    private (Leadership Lead, LeaderPolicy Policy)? _term;
    private Task _moving = Task.CompletedTask;

    /// <summary>The term that an operator has asked this leader to keep.</summary>
    private Leadership? _confirmed;

    public PreferenceFile Preference { get; } = new(parts.Folder);

    public Candidacy Own => new(keeper.Raft is { HasResignedLately: false }, keeper.Fellows.RoundTripsMs, Preference.Current);

    public static bool Handles(VoterCall call) => call is VoterCall.RequestTransfer or VoterCall.PrepareTransfer or VoterCall.Campaign;

    /// <summary>Called after each round of greetings, by one thread at a time.</summary>
    public void Tend(RaftGroup raft)
    {
        var candidates = CandidatesOf(raft);
        if (raft.Lead is not { } lead || !_moving.IsCompleted) return;
        var now = Environment.TickCount64;
        if (Interlocked.Exchange(ref _confirmed, null) == lead) _term = (lead, new(keeper.Self, MoveBackoff.AfterManualTransfer, now));
        if (_term?.Lead != lead) _term = (lead, new(keeper.Self, lead.Handover?.Backoff ?? default, now));
        var policy = _term!.Value.Policy;
        foreach (var (sender, requests) in lead.TakeWork()) policy.Count(sender, requests);
        if (policy.Decide(candidates, now) is { } move) _moving = TryMoveAsync(raft, lead, move);
    }

    /// <summary>Returns false if no other voter has taken over.</summary>
    public async Task<bool> TryLeaveAsync(RaftGroup raft, Leadership lead, string reason)
    {
        foreach (var successor in CandidatesOf(raft).Successors.TakeWhile(_ => !lead.Closing.IsCancellationRequested))
        {
            if (await TryMoveAsync(raft, lead, new LeaderMove(successor, reason, default)).ConfigureAwait(false)) return true;
        }

        return false;
    }

    public async Task RequestAsync(NodeName successor, CancellationToken cancellation)
    {
        var (raft, leader) = await RequireLeaderAsync([successor]).ConfigureAwait(false);
        try
        {
            var moving = leader == keeper.Self ? MoveOnRequestAsync(raft, successor) : keeper.Fellows.LinkTo(leader).CallAsync(
                VoterCall.RequestTransfer, 0, to => to.Id(raft.Log.Group.Id).Text(successor.Value), RequestDeadline, cancellation);
            await moving.ConfigureAwait(false);
        }
        catch (VoterLinkException failure)
        {
            throw failure.MayHaveArrived
                ? new OperationError(503, $"The transfer to {successor} was interrupted: {failure.Message}. Check cluster_status")
                : new OperationError(409, $"{successor} has not become the leader: {failure.Message}");
        }
    }

    public async Task PreferAsync(ImmutableArray<NodeName> nodes)
    {
        var (raft, _) = await RequireLeaderAsync(nodes).ConfigureAwait(false);
        LearnPreference(PeersOf(raft));
        Preference.Merge(Preference.Current.Next(nodes, (long)parts.Clock.NowMs));
        await keeper.Fellows.GreetAsync().ConfigureAwait(false);
    }

    public Task AnswerAsync(RaftGroup raft, NodeName peer, VoterCall call, Unpacker from)
    {
        if (from.Id() != raft.Log.Group.Id || !VotersOf(raft).Contains(peer))
            throw new VoterLinkException($"{peer} is not a voter in the group of {keeper.Self}");
        if ((keeper.Fault ?? keeper.Delay) is { } obstacle && call != VoterCall.Campaign) throw new VoterLinkException(obstacle);
        return call switch
        {
            VoterCall.RequestTransfer => MoveOnRequestAsync(raft, new NodeName(from.Text())),
            VoterCall.PrepareTransfer => TransferOf(raft).PrepareAsync(from.Long()),
            _ => TransferOf(raft).TakeOverAsync(Handover.Read(from)),
        };
    }

    private static SortedSet<NodeName> VotersOf(RaftGroup raft) => [.. raft.Log.Voters.Select(voter => voter.Name)];

    private async Task<(RaftGroup Raft, NodeName Leader)> RequireLeaderAsync(ImmutableArray<NodeName> named)
    {
        if (keeper.Raft is not { } raft || !keeper.IsVoter)
            throw OperationError.Bad("This node does not vote. Send the operation to one of the voters that cluster_status lists");
        var voters = VotersOf(raft);
        if (named.Except(voters).ToList() is [var stranger, ..])
            throw OperationError.Bad($"'{stranger}' is not a voter. The voters are {string.Join(", ", voters)}");
        await keeper.Fellows.GreetAsync().ConfigureAwait(false);
        if (keeper.Fault is not null || keeper.Reach.Leader is not { } leader)
            throw new OperationError(503, $"Nothing was changed: {ConsensusReport.Problem(keeper)}");
        if (keeper.Fellows.All.FirstOrDefault(peer => voters.Contains(peer.Name) && peer.Says is { Candidacy: null }) is { } older)
            throw new OperationError(409, $"Nothing was changed: {older.Name} runs an earlier release. Upgrade all voters first");
        return (raft, leader);
    }

    private async Task MoveOnRequestAsync(RaftGroup raft, NodeName successor)
    {
        var lead = raft.Lead ?? throw new VoterLinkException("the leader is already changing");
        await keeper.Fellows.GreetAsync().ConfigureAwait(false);
        var candidates = CandidatesOf(raft);
        var preference = Preference.Current;
        if (candidates.Preferred is { } preferred && preference.RankOf(preferred) < preference.RankOf(successor))
            throw new VoterLinkException($"{preferred} is the preferred leader. Change or clear the list with set_preferred_leaders");
        if (successor == keeper.Self)
        {
            _confirmed = lead;
            return;
        }

        if (!candidates.CanWin(successor)) throw new VoterLinkException("it is down, or does not reach a majority of the voters");
        var move = new LeaderMove(successor, "an operator has asked for it", MoveBackoff.AfterManualTransfer);
        await TransferOf(raft).RunAsync(lead, move).ConfigureAwait(false);
    }

    private async Task<bool> TryMoveAsync(RaftGroup raft, Leadership lead, LeaderMove move)
    {
        try
        {
            await TransferOf(raft).RunAsync(lead, move).ConfigureAwait(false);
            return true;
        }
        catch (VoterLinkException failure)
        {
            parts.Log.LogInformation("{Successor} has not become the leader: {Reason}", move.To, failure.Message);
            return false;
        }
    }

    private LeaderTransfer TransferOf(RaftGroup raft) => new(raft, keeper.Fellows, parts.Log);

    private LeaderCandidates CandidatesOf(RaftGroup raft)
    {
        var peers = PeersOf(raft);
        LearnPreference(peers);
        return new LeaderCandidates(keeper.Self, VotersOf(raft), peers, Preference.Current);
    }

    private void LearnPreference(Dictionary<NodeName, Candidacy> peers)
    {
        foreach (var peer in peers.Values) Preference.Merge(peer.Preference);
    }

    private Dictionary<NodeName, Candidacy> PeersOf(RaftGroup raft)
    {
        Dictionary<NodeName, Candidacy> peers = [];
        foreach (var peer in keeper.Fellows.All)
        {
            if (peer.Says is { Candidacy: { } candidacy, Seat: { } seat } && raft.Log.Voters.Contains(new Voter(peer.Name, seat.Life)))
                peers[peer.Name] = candidacy;
        }

        return peers;
    }
}
