using Harper.Actors.Consensus;
using Harper.Core.Consensus;
using Harper.Core.Identity;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>
/// Stands in for the Raft library, with its guarantees and no more: one log, which grows only while the latest leader reaches a majority.
/// An election commits any prefix of the entries in flight, and the former leader finds out later.
/// With <see cref="Feature.RaftLogs"/>, the entries that each voter has stored decide both.
/// </summary>
internal sealed class SimulatedRaft(SimulatedCluster cluster) : Workload(cluster)
{
    public const double RequestDeadlineMs = 8000;

    private readonly Dictionary<SimulatedNode, SimulatedProcess> _processes = [];
    private readonly List<SimulatedVoter> _voters = [];
    private readonly List<ReadOnlyMemory<byte>> _log = [];

    /// <summary>Beside slow voters, proposals pile up into batches.</summary>
    private readonly int _slowness = cluster.Setup.Vary("Raft slowness", 1, 1, 3);

    /// <summary>The nodes of which all processes have been told.</summary>
    private List<SimulatedNode> _members = [];

    public override IEnumerable<StepSource> Steps =>
        [new(StepKind.Elect, 3, Elect, Feature.Partitions | Feature.Crashes), new(StepKind.CompactRaftLog, 4, Compact, Feature.Trim)];

    /// <summary>The latest term, which may have ended.</summary>
    public SimulatedTerm? Current { get; private set; }

    public IReadOnlyList<SimulatedVoter> Voters => _voters;

    public override void Joining(SimulatedMember member)
    {
        if (member.Index < Setup.Voters) _voters.Add(new SimulatedVoter(Cluster, (SimulatedNode)member));
    }

    public override void CreateTables(SimulatedNode first) => Elect();

    public override void Stopped(SimulatedNode node)
    {
        _processes.Remove(node);
        VoterOn(node)?.Stop();
    }

    public override void Move()
    {
        if (_slowness > 1 && Chance.Next(_slowness) > 0) return;
        var voter = Any(_voters);
        Store(voter);
        if (Chance.Next(3) == 0) Replicate(voter);
        else voter.Step();
    }

    public override bool Advance()
    {
        var moved = false;
        foreach (var voter in _voters) moved |= Store(voter) | Replicate(voter) | voter.Step();
        return moved;
    }

    public override void Tick()
    {
        if (!_members.SequenceEqual(Nodes)) TellMembers();
        foreach (var node in Nodes.FindAll(each => each.Index < Setup.Voters || Setup.Has(Feature.ReadLeases))) ProcessOf(node).Tick();
        foreach (var voter in _voters)
        {
            voter.Term?.Tick();
            if (voter.Term is { IsLeading: true } term && (term != Current || !HasMajority(voter)) && Chance.Next(2) == 0) term.End();
        }

        if (Current is not { IsLeading: true } || !HasMajority(Current.Leader)) Elect();
    }

    /// <summary>The leader's code logs an unexpected exception as an error, and goes on.</summary>
    public override void CheckStep()
    {
        Cluster.Threads.Check();
        foreach (var process in _processes.Values)
            if (process.Log.Lines.FirstOrDefault(line => line.Contains("could not be applied", StringComparison.Ordinal)) is { } line)
                Assert.Fail($"A step of the commit state machine throws\n{line}");
    }

    public override void CheckHistory() => CheckStep();

    public override void Close()
    {
        foreach (var voter in _voters) _ = voter.Log?.DisposeAsync().AsTask();
    }

    public override string? FindDifference()
    {
        if (Current is not { IsLeading: true, IsIdle: true }) return "Raft has no leader, or never becomes idle";
        if (_voters.Any(voter => voter.Term is { IsLeading: true } term && term != Current)) return "A former leader has not stepped down";
        if (Current.Leader.Machine.Find(DatabaseName.Data)?.Last?.Last is not { } last) return null;
        return Nodes.Find(node => node.VersionOf(last.Origin) != last.Version) is { } behind ? $"A node lacks Raft commits\n{behind}" : null;
    }

    /// <summary>Starts with the first use after a restart.</summary>
    public SimulatedProcess ProcessOf(SimulatedNode node)
    {
        if (_processes.TryGetValue(node, out var running)) return running;
        var process = _processes[node] = new SimulatedProcess(Cluster, node);
        if (VoterOn(node) is { } voter) voter.Install(voter.Snapshot);
        return process;
    }

    /// <summary>Whether an entry has committed, as its former leader can tell from the log of a later one. Null if it cannot tell yet.</summary>
    public bool? FindOutcome(SimulatedTerm term, int index, ReadOnlyMemory<byte> entry)
    {
        var voter = term.Leader;
        if (_log.Count >= index && _log[index - 1].Equals(entry)) return voter.Applied >= index && voter.Snapshot.Index < index ? true : null;
        return Current != term && Current!.IsLeading && Reaches(Current.Leader.Node, voter.Node) ? false : null;
    }

    /// <summary>Elects the successor of a transfer, unless another leader came first.</summary>
    public bool TakeOver(SimulatedVoter successor, Handover handover)
    {
        if (Current!.Term != handover.Term || !CanWin(successor)) return false;
        Elect(successor, handover);
        return true;
    }

    public Task<T> ForwardAsync<T>(SimulatedNode node, Func<SimulatedTerm, Task<T>> answer)
    {
        if (node.Hubs is not []) return Cluster.Calls.CallAsync(node, Any(node.Hubs).Self, hub => ForwardAsync(hub, answer));
        var believed = _voters.FindAll(voter => voter.Term is { IsLeading: true } && Reaches(node, voter.Node));
        var term = believed is [] ? Current! : Any(believed).Term!;
        return Cluster.Calls.CallAsync(
            node, term.Leader.Node.Self, _ => term.IsLeading ? answer(term) : Task.FromException<T>(new NotLeadingException()));
    }

    /// <summary>A voter lacks a majority, or another node has no way to a leader.</summary>
    public bool IsCutOff(SimulatedNode node)
    {
        if (VoterOn(node) is { } own) return !HasMajority(own);
        return node.Hubs is []
            ? !_voters.Exists(voter => voter.Term is { IsLeading: true } && Reaches(node, voter.Node))
            : node.Hubs.Cast<SimulatedNode>().All(hub => !Reaches(node, hub) || IsCutOff(hub));
    }

    public SimulatedVoter? VoterOn(SimulatedNode node) => _voters.Find(voter => voter.Node == node);

    private void TellMembers()
    {
        _members = [.. Nodes];
        foreach (var node in Nodes) _processes.GetValueOrDefault(node)?.RefreshMembers();
    }

    private bool Reaches(SimulatedNode from, SimulatedNode to) => from == to || Cluster.Hears(from, to);

    private bool HasMajority(SimulatedVoter leader) => 2 * _voters.Count(voter => Reaches(leader.Node, voter.Node)) > _voters.Count;

    private List<SimulatedVoter> ElectorsOf(SimulatedVoter candidate) =>
        _voters.FindAll(voter => Reaches(candidate.Node, voter.Node) && voter.Log?.IsNewerThan(candidate.Log!) != true);

    private bool CanWin(SimulatedVoter candidate) => 2 * ElectorsOf(candidate).Count > _voters.Count;

    /// <summary>A voter stores the next entry that the leader has for it. The leader stores an entry before it sends it.</summary>
    private bool Store(SimulatedVoter voter)
    {
        if (voter.Log is not { } log || Current is not { IsLeading: true, Leader: var leader } term || !Reaches(leader.Node, voter.Node)) return false;
        var stored = log.Entries.Count;
        if (log.Term != term.Term) log.Follow(term.Term, _log);
        else if (stored < leader.Log!.Entries.Count) log.Append(leader.Log.Entries[stored]);
        else if (voter == leader && !term.IsIdle && term.UncommittedEntries.Skip(stored - _log.Count).ToList() is [var next, ..]) log.Append(next);
        else return false;
        return true;
    }

    private bool MayCommit(SimulatedTerm term)
    {
        if (term.Leader.Log is not { } own || !term.AwaitsStorage) return true;
        FollowerProgress[] followers = [.. _voters.Where(voter => voter != term.Leader).Select(voter => voter.Log!.Progress)];
        if (QuickMajority.StoredByMajority(followers, term.Term, own.Entries.Count) <= _log.Count) return false;
        var holders = _voters.Count(voter => voter.Log!.Term == term.Term && voter.Log.Entries.Count > _log.Count);
        Assert.True(2 * holders > _voters.Count, "A Raft entry commits before a majority has stored it");
        return true;
    }

    /// <summary>The leader commits its next entry, or a follower learns of one.</summary>
    private bool Replicate(SimulatedVoter voter)
    {
        if (Current is not { IsLeading: true, Leader: var leader } term) return false;
        if (voter == leader) return !term.IsIdle && HasMajority(leader) && MayCommit(term) && term.CommitNext(_log);
        if (voter.Applied == _log.Count || !Reaches(leader.Node, voter.Node)) return false;
        voter.Term?.End();
        if (voter.Applied < leader.Snapshot.Index) voter.Install(leader.Snapshot);
        else voter.Take(_log[voter.Applied]);
        return true;
    }

    private string? Elect() => _voters.FindAll(CanWin) is [_, ..] candidates ? Elect(Any(candidates), handover: null) : null;

    private string Elect(SimulatedVoter winner, Handover? handover)
    {
        var inFlight = Current?.UncommittedEntries ?? [];
        var kept = winner.Log is { } stored ? stored.Entries.Count - _log.Count : Chance.Next(inFlight.Count + 1);
        if (kept < 0) Assert.Fail($"A new leader lacks a committed Raft entry\n{winner.Node}");
        if (kept > 0) Cluster.Reach(Branch.UncommittedEntryKept);
        _log.AddRange(inFlight.Take(kept));
        var number = (Current?.Term ?? 0) + 1;
        foreach (var elector in ElectorsOf(winner)) elector.Log?.Follow(number, _log);
        winner.Term?.End();
        while (winner.Applied < _log.Count) winner.Take(_log[winner.Applied]);
        Current = winner.Term = new SimulatedTerm(Cluster, winner, number) { Handover = handover };
        Cluster.Note($"{winner.Node} leads");
        return $"{winner.Node} is elected, with {kept} of {inFlight.Count} uncommitted entries";
    }

    private string? Compact() => Any(_voters) is var voter && voter.TakeSnapshot() ? $"{voter.Node} compacts its Raft log" : null;
}
