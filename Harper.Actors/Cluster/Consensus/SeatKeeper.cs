using System.Diagnostics;
using Harper.Actors.Peers;
using Harper.Core.Consensus;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Storage;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Consensus;

/// <summary>
/// Keeps this node in the right group: it founds, joins and leaves as <see cref="Grouping"/> says, and at the leader lets the voters follow the members.
/// <see cref="ConsensusActor"/> says when to look.
/// </summary>
internal sealed class SeatKeeper
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5), GrowthPatience = TimeSpan.FromSeconds(4);

    /// <summary>How long a founder waits for all members before a majority will do.</summary>
    private static readonly TimeSpan FoundingPatience = TimeSpan.FromSeconds(2);

    /// <summary>A hub may have hundreds of leaves, so these greet it seldom while all is well.</summary>
    private static readonly TimeSpan LeafPause = TimeSpan.FromSeconds(5);

    private readonly ConsensusParts _parts;
    private readonly Action _wake;
    private readonly SemaphoreSlim _turn = new(1);
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile OpenSeat? _seat;
    private volatile GroupStep _step = new GroupStep.Wait("this node is starting");
    private volatile string? _failure;
    private volatile bool _wants, _unsettled = true, _stopped, _cannotFound;
    private long _failedAt, _wantedAt, _greetedAt, _foundedAt, _ledAt = Stopwatch.GetTimestamp();
    private NodeName? _leader;
    private bool _hasLoggedLoss;
    private Task _tending = Task.CompletedTask;

    public SeatKeeper(ConsensusParts parts, Action wake, Action<OwnedSocket> opened)
    {
        (_parts, _wake, Changes) = (parts, wake, new VoterChanges(parts));
        Placement = new LeaderPlacement(this, parts);
        Fellows = new Fellows(parts, () => Own, name => _seat?.Log.Voters.Any(voter => voter.Name == name) == true, OnHeard)
        {
            Opened = opened,
            Wanted = Want,
            Disconnected = OnDisconnected,
        };
    }

    public Fellows Fellows { get; }

    public VoterChanges Changes { get; }

    public LeaderPlacement Placement { get; }

    public NodeName Self => _parts.Self;

    /// <summary>Null while this node has no open log.</summary>
    public RaftGroup? Raft => _seat?.Raft;

    /// <summary>Completes when the first attempt to open the log has ended.</summary>
    public Task Opened => _opened.Task;

    public bool IsWanted => _wants;

    public bool IsSplit => _step is GroupStep.Split;

    public bool HasSeat => _seat is not null;

    /// <summary>A voter that was taken out gets no entries any more, so it learns that from a greeting.</summary>
    public bool IsVoter
    {
        get
        {
            if (_seat?.Log is not { } log) return false;
            foreach (var voter in log.Voters)
            {
                if (voter.Life == log.Life) return !Fellows.ReportRemovalOf(voter.Name, log);
            }

            return false;
        }
    }

    /// <summary>This node leads, or can ask the one that does.</summary>
    public bool HasLeader => Reach.Leader is not null;

    public Reach Reach
    {
        get
        {
            var reach = Fellows.Flows with { CannotFound = _cannotFound };
            if (_seat?.Log.Seat.Weight != LogWeight.Firm && !reach.IsOuter && MayHaveMissedGroup) reach = reach with { MayKnowGroup = true };
            if (Raft is { } raft && IsVoter)
            {
                var leader = raft.LeaderName is { } name && (name == Self || Fellows.LinkTo(name).Trouble is null) ? name : (NodeName?)null;
                return reach with { Distance = 0, Voters = [.. raft.Log.Voters.Select(voter => voter.Name)], Leader = leader, Term = raft.Log.Term };
            }

            return Fellows.Hubs.FirstOrDefault().Reach is not { } hub ? reach
                : reach with { Distance = (byte)(hub.Distance + 1), Voters = hub.Voters, Leader = hub.Leader, Term = hub.Term };
        }
    }

    public bool HasFailed => _failure is not null;

    /// <summary>For how long this node has known no leader.</summary>
    public TimeSpan Leaderless => HasLeader ? TimeSpan.Zero : Stopwatch.GetElapsedTime(Volatile.Read(ref _ledAt));

    /// <summary>Why nothing is decided until an operator acts; null: there is no such reason.</summary>
    public string? Fault => _stopped ? "this node stops" : _failure ?? _step switch
    {
        GroupStep.Split split => $"this node and {string.Join(", ", split.Others)} have each decided in a group of their own before they were joined. "
            + "Send reset_consensus to the node whose locks shall stay, or part them again with remove_node",
        _ when _seat is null && IsRemoved => "this node was removed from its cluster. Rejoin it with add_node, or let it decide alone with reset_consensus",
        _ => null,
    };

    /// <summary>Why nothing is decided for the moment, apart from a missing leader; null: nothing is in the way.</summary>
    public string? Delay => _step switch
    {
        GroupStep.Wait wait => wait.Reason,
        not GroupStep.Stay => "this node is joining the group",
        _ when Volatile.Read(ref _foundedAt) is > 0 and var at && Stopwatch.GetElapsedTime(at) < GrowthPatience => "the members are becoming voters",
        _ => Fellows.Newcomer() is { } name ? $"{name} has just joined" : null,
    };

    /// <summary>A node whose folder is new has never replicated with a member that is away, and may have been a voter with it in its former life.</summary>
    private bool MayHaveMissedGroup => ConsensusFolder.IsMissed(_parts.Folder) || Fellows.All.Any(fellow => fellow is { IsOuter: false, IsUnmet: false }
        && !_parts.Databases.All.Any(database => database.Engine.Positions.PeerIncarnations.ContainsKey(fellow.Name)));

    private bool IsRemoved => WasRemoved(Self);

    private Standing Own
    {
        get
        {
            // The flag is read on both sides of the seat, so that a change of seats is never taken for a node without one.
            var (unsettled, seat) = (_unsettled, _seat?.Log.Seat);
            return new Standing(Fellows.Members, _wants, unsettled || _unsettled, seat) { Reach = Reach, Candidacy = Placement.Own };
        }
    }

    public void Want()
    {
        if (_wants) return;
        Volatile.Write(ref _wantedAt, Stopwatch.GetTimestamp());
        _wants = true;
        if (_seat is null) Volatile.Write(ref _ledAt, Stopwatch.GetTimestamp());
        _wake();
    }

    public bool IsReachable(Voter voter) => voter.Name == Self || voter.Life == _seat?.Log.Life ? voter.Life == _seat?.Log.Life
        : Fellows.LinkTo(voter.Name).Trouble is null && Fellows.All.Any(fellow => fellow.Name == voter.Name && fellow.Heard?.Seat?.Life == voter.Life);

    public bool WasRemoved(NodeName node) => _parts.View.Current.Records.IsRemoved(node);

    public async Task LookAsync()
    {
        await _parts.View.Ready.ConfigureAwait(false);
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            if (_stopped || (_failure is not null && Stopwatch.GetElapsedTime(_failedAt) < RetryPause)) return;
            if (_seat?.Failure is { } failure) throw new InvalidOperationException(failure.Message, failure);
            if (_seat?.Raft.MustReopen == true) await CloseAsync().ConfigureAwait(false);
            if (_unsettled) await OpenAsync(null).ConfigureAwait(false);
            if (_parts.View.Settings.IsLeaf && HasLeader && Stopwatch.GetElapsedTime(_greetedAt) < LeafPause) return;
            _greetedAt = Stopwatch.GetTimestamp();
            await Fellows.GreetAsync().ConfigureAwait(false);
            if (HasLeader) Volatile.Write(ref _ledAt, Stopwatch.GetTimestamp());
            await TakeStepAsync().ConfigureAwait(false);
            if (_seat?.Raft is { } raft) await TendAsync(raft).ConfigureAwait(false);
            LogQuorum();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            await FailAsync(failure).ConfigureAwait(false);
        }
        finally
        {
            _opened.TrySetResult();
            _turn.Release();
        }
    }

    /// <summary>Founds a group in place of the one that cannot decide any more, from this node's log.</summary>
    public async Task ResetAsync(CancellationToken cancellation)
    {
        await Opened.WaitAsync(cancellation).ConfigureAwait(false);
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            if (_stopped || _failure is not null) throw new OperationError(503, $"Nothing was changed: {Fault}");
            await Fellows.GreetAsync().ConfigureAwait(false);
            var fellows = Fellows.All;
            if (_parts.View.Settings.IsLeaf) throw OperationError.Bad("A leaf does not vote: send reset_consensus to one of its hubs");
            var hasRival = fellows.Any(fellow => fellow.Says?.Seat is { Weight: LogWeight.Firm } theirs && _seat?.Log.Group is { } own
                && theirs.Group.Id != own.Id && !own.Replaces.Contains(theirs.Group.Id));
            if (!IsSplit && !hasRival && (Raft?.LeaderName ?? Reach.Leader) is { } leader)
                throw new OperationError(409, $"Nothing was changed: the voters have a majority, and {leader} leads");
            if (Grouping.WhyNoReset(Own, fellows) is { } obstacle) throw new OperationError(409, $"Nothing was changed: {obstacle}");
            List<Seat> seats = [.. fellows.Select(fellow => fellow.Heard?.Seat).Prepend(Own.Seat).OfType<Seat>()];
            try
            {
                _unsettled = true;
                var left = _seat is { } seat ? await seat.ConcludeAsync(cancellation).ConfigureAwait(false) : LogSnapshot.None;
                await CloseAsync().ConfigureAwait(false);
                await FoundAsync(seats, left).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                await FailAsync(failure).ConfigureAwait(false);
                throw new OperationError(503, $"The reset has failed: {failure.Message}");
            }

            _parts.Log.LogWarning("An operator has reset the consensus: this node has founded a new group from its own log");
        }
        finally
        {
            _turn.Release();
        }
    }

    public async Task StopAsync()
    {
        _stopped = true;
        Fellows.Close();
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            await CloseAsync().ConfigureAwait(false);
        }
        finally
        {
            _opened.TrySetResult();
            _turn.Release();
        }
    }

    private void OnDisconnected(NodeName peer)
    {
        if (_stopped || Raft is not { } raft || raft.LeaderName != peer) return;
        raft.OnDisconnected(peer);

        // Nothing can be committed until the leader's lease has expired, so that time is free for compiling.
        if (!raft.IsStopping && raft.Log.Voters.Length > 2) _ = LeaderWarmup.RunAsync(raft.Machines.All, _parts.Log);
    }

    /// <summary>A second group stops decisions at once, and not only at the next look.</summary>
    private void OnHeard()
    {
        if (Grouping.Decide(Self, Own, Fellows.All) is var step and (GroupStep.Split or GroupStep.Leave)) _step = step;
        _wake();
    }

    /// <summary>The return is a warning too, so that a log at the default level shows when the outage ended.</summary>
    private void LogQuorum()
    {
        if (Fault is not null) return;
        if (_hasLoggedLoss && Reach.Leader is { } leader)
        {
            _hasLoggedLoss = false;
            _parts.Log.LogWarning("The quorum is restored: {Leader} is the Raft leader, and strongly consistent tables and locks are available again", leader);
        }
        else if (!_hasLoggedLoss && ConsensusReport.LacksLeader(this))
        {
            _hasLoggedLoss = true;
            _parts.Log.LogWarning(
                "This node has no Raft leader with a quorum, so strongly consistent tables and locks are unavailable: {Reason}", ConsensusReport.Problem(this));
        }
    }

    private async Task TakeStepAsync()
    {
        var own = Own;
        var hasWaited = _wants && Stopwatch.GetElapsedTime(Volatile.Read(ref _wantedAt)) > FoundingPatience;
        _cannotFound = hasWaited && (own.Seat is not null || Grouping.WhyNoFounding(own, Fellows.All, hasWaited) is not null);
        var step = !IsRemoved ? Grouping.Decide(Self, own, Fellows.All, hasWaited)
            : _seat is null ? new GroupStep.Wait("this node was removed")
            : _seat.Log.Voters is [var only] && only.Life == _seat.Log.Life ? new GroupStep.Stay() : new GroupStep.Leave("it was removed", OnlyIfLight: false);
        if (step is GroupStep.Split && !IsSplit) _parts.Log.LogError("Agreed tables and locks stand still: two groups of voters have met");
        if (step is GroupStep.Wait && own.Seat is not null) Volatile.Write(ref _foundedAt, Stopwatch.GetTimestamp());
        _step = step;
        switch (step)
        {
            case GroupStep.Found:
                // A member that comes from now on is told that this node is unsettled. One that came during the greetings has not been asked.
                _unsettled = true;
                if (Fellows.Members.SequenceEqual(own.Members)) await FoundAsync([], LogSnapshot.None).ConfigureAwait(false);
                _wake();
                break;
            case GroupStep.Join join:
                await OpenAsync((join.Group, Guid.NewGuid(), LogSnapshot.None)).ConfigureAwait(false);
                _wake();
                break;
            case GroupStep.Leave leave:
                var log = _seat!.Log;
                await CloseAsync().ConfigureAwait(false);
                if (!leave.OnlyIfLight || log.Seat.Weight != LogWeight.Firm)
                {
                    ConsensusFolder.SetAside(_parts.Folder, _parts.Stores);
                    _parts.Log.LogWarning("This node gives up its log of the consensus: {Reason}", leave.Reason);
                }

                _wake();
                break;
        }
    }

    private async Task FoundAsync(List<Seat> replaced, LogSnapshot left)
    {
        var life = Guid.NewGuid();
        var first = left with { Index = Grouping.FirstIndex(_parts.Clock.NowMs, replaced), Term = left.Term + 1, Voters = [new Voter(Self, life)] };
        Volatile.Write(ref _foundedAt, Fellows.All.Count > 0 ? Stopwatch.GetTimestamp() : 0);
        await OpenAsync((Grouping.Successor(Guid.NewGuid(), replaced), life, first)).ConfigureAwait(false);
        _step = Grouping.Decide(Self, Own, Fellows.All);
        _wake();
    }

    private async Task OpenAsync((Group, Guid, LogSnapshot)? anew)
    {
        _unsettled = true;
        _seat = _parts.View.Settings.IsLeaf ? null : await OpenSeat.OpenAsync(_parts, Fellows.LinkTo, anew).ConfigureAwait(false);
        if (_seat is not null) Volatile.Write(ref _ledAt, Stopwatch.GetTimestamp());
        if (_seat is not null) ConsensusFolder.NoteGroup(_parts.Folder);
        Placement.Preference.Forget();
        (_unsettled, _failure) = (false, null);
        _opened.TrySetResult();
    }

    private Task CloseAsync()
    {
        _unsettled = true;
        Changes.Forget();
        return Interlocked.Exchange(ref _seat, null)?.CloseAsync() ?? Task.CompletedTask;
    }

    private async Task FailAsync(Exception failure)
    {
        var reason = $"this node cannot use its log in {_parts.Folder}: {failure.Message.TrimEnd('.')}. It tries again. "
            + (IsDiskFull(failure) ? "Free some disk space, and keep that folder" : "If the files are damaged, stop the node and remove that folder");
        if (reason != _failure && !_stopped) _parts.Log.LogError(failure, "Agreed tables and locks: {Reason}", reason);
        (_failure, _failedAt) = (reason, Stopwatch.GetTimestamp());
        await CloseAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static bool IsDiskFull(Exception? failure) =>
        failure is not null && (failure is StoreException { Fault: StoreFault.DiskFull } || IsDiskFull(failure.InnerException));

    private async Task TendAsync(RaftGroup raft)
    {
        await raft.LearnVotersAsync().ConfigureAwait(false);
        if (raft.LeaderName is { } leader)
        {
            if (leader != _leader) _parts.Log.LogInformation("{Leader} leads the voters in term {Term}", leader, raft.Log.Term);
            if (_leader is { } before && before != leader && before != Self) Fellows.LinkTo(before).GiveUpIfSilent();
            _leader = leader;
        }

        if (_step is not GroupStep.Stay) return;
        Placement.Tend(raft);
        if (raft.Lead is not { Closing.IsCancellationRequested: false } lead) return;
        if (_tending.IsCompleted) _tending = Task.WhenAll(raft.Machines.All.Select(machine => Task.Run(() => machine.TendAsync(lead))));
        if (!IsRemoved && await Changes.FollowMembersAsync(raft, lead, Own, Fellows.All).ConfigureAwait(false)) Volatile.Write(ref _foundedAt, 0);
    }
}
