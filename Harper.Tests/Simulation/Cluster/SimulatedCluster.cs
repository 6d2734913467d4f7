using System.Collections.Immutable;
using System.Text;
using Harper.Actors.Membership;
using Harper.Actors.Peers;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Residency;
using Harper.Core.Sessions;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>A cluster in virtual time, on one thread (ADR 66). A <see cref="History"/> drives it from a seed, or a spec by hand.</summary>
internal sealed partial class SimulatedCluster
{
    private readonly Queue<(double Time, string Text)> _notes = new();
    private readonly List<SimulatedMember> _everJoined = [];
    private NodeRecords? _records;

    public SimulatedCluster(Setup? setup = null)
    {
        Setup = setup ?? new Setup(0, Combinations.HarperNodes);
        Chance = new Random(Setup.Seed);
        Calls = new SimulatedCalls(this);
        SendsSingly = setup?.Pick("singly", true, false) ?? true;
        var scale = setup?.Vary("smallest messages", setup.Pick("messages", 1, 1, 4, 50), 1) ?? 1;
        Connections = ConnectionSettings.Default with
        {
            StretchBytes = 200 * scale,
            CopyChunkRows = 2 * scale,
            CopyChunkBytes = 200 * scale,
            SnapshotMinRows = 0,
        };
    }

    public Setup Setup { get; }

    /// <summary>The only source of randomness. Each step replaces it, so nothing may keep it.</summary>
    public Random Chance { get; set; }

    public SimulatedCalls Calls { get; }

    public ThreadGuard Threads { get; } = new();

    public List<Workload> Workloads { get; } = [];

    public List<SimulatedMember> All { get; } = [];

    /// <summary>All but the Harper nodes.</summary>
    public List<SimulatedNode> Nodes { get; } = [];

    public List<SimulatedNode> Cores => Nodes.FindAll(node => node.Role == NodeRole.Core);

    public List<(SimulatedMember Receiver, SimulatedMember Sender)> Links { get; } = [];

    /// <summary>What sessions are told. Empty where nodes may differ in whom they replicate with.</summary>
    public ImmutableHashSet<NodeName> Members { get; private set; } = [];

    public ImmutableHashSet<NodeName> Removed { get; private set; } = [];

    /// <summary>For each time since the last recovery, the node that has lost stored writes, or is gone with them.</summary>
    public List<NodeName> FileLosses { get; } = [];

    public bool HasLostFiles => FileLosses.Count > 0;

    /// <summary>How often each rare branch was reached.</summary>
    public Dictionary<Branch, int> Reached { get; } = [];

    /// <summary>Null unless every commit is recorded.</summary>
    public StringBuilder? Trace { get; init; }

    /// <summary>A hash of the times and sizes of all messages and commits. Two runs of one seed have the same.</summary>
    public ulong Fingerprint { get; private set; }

    public string LastNotes => string.Join('\n', _notes.Select(note => $"{note.Time - Start:0} {note.Text}"));

    public string Topology => string.Join(", ", _everJoined.Select(Describe));

    public T? Find<T>() where T : Workload => (T?)Workloads.Find(workload => workload is T);

    public T Get<T>() where T : Workload => Find<T>()!;

    public bool IsGone(NodeName name) => !All.Exists(member => member.Self == name);

    public void Reach(Branch branch) => Reached[branch] = Reached.GetValueOrDefault(branch) + 1;

    public void Observe(double value) =>
        Fingerprint = StableHash.Mix(Fingerprint + BitConverter.DoubleToUInt64Bits(value)) + (ulong)Time;

    public Guid NextGuid()
    {
        Span<byte> bytes = stackalloc byte[16];
        Chance.NextBytes(bytes);
        return new Guid(bytes);
    }

    public void Note(string text)
    {
        Trace?.Append((long)(Time - Start)).Append(' ').AppendLine(text);
        _notes.Enqueue((Time, text));
        if (_notes.Count > 40) _notes.Dequeue();
    }

    public SimulatedNode AddOurs(NodeRole role = NodeRole.Core, params SimulatedMember[] hubs)
    {
        var index = _everJoined.Count;
        var syncs = !Setup.Has(Feature.AsyncDurability) || (index == 0 && Setup.Has(Feature.FullySharded));
        var node = new SimulatedNode(this, index, NextSkew(), syncs)
        {
            Role = role,
            Hubs = hubs,
            KnowsMessages = index > 0 || !Setup.Features.HasFlag(Feature.Messages | Feature.OldRelease),
        };
        Nodes.Add(node);
        return Join(node);
    }

    public SimulatedOriginal AddOriginal(PeerKind kind, bool isEarly = false) =>
        Join(new SimulatedOriginal(this, _everJoined.Count, NextSkew(), kind, isEarly));

    /// <summary>The node stops for good, with all that only it has. It stays a member.</summary>
    public void Stop(SimulatedMember member)
    {
        Note($"{member} is gone");
        All.Remove(member);
        Links.RemoveAll(link => link.Receiver == member || link.Sender == member);
        Cut("gone", session => session.Receiver == member || session.Sender == member || session.Lost == member);
        if (member is SimulatedNode node && Nodes.Remove(node)) EndProcess(node);
    }

    /// <summary>As <c>remove_node</c>.</summary>
    public void Remove(SimulatedMember member)
    {
        Stop(member);
        Removed = Removed.Add(member.Self);
        TellMembers();
        foreach (var node in Nodes) node.Commit(new CommitRequest.ForgetPeer(member.Self));
    }

    /// <param name="reopen">Opens the database again. By default, it has lost all that was not synced.</param>
    public void Restart(SimulatedMember member, Action? reopen = null)
    {
        Note($"{member} is killed");
        Disconnect(member, "killed");
        if (member is not SimulatedNode node) return;
        if (reopen is null) node.Kill(0);
        else reopen();
        EndProcess(node);
        Plan(node);
        if (Trace is not null) Note($"starts: {ReplicationTrace.Text(node)}");
    }

    public string Describe(SimulatedMember member) => member switch
    {
        SimulatedOriginal => $"{member} ({member.Kind})",
        { Role: not NodeRole.Core } => $"{member} ({member.Role} of {string.Join(" and ", member.Hubs.AsEnumerable())})",
        _ => member.Index < Setup.Voters ? $"{member} (voter)" : $"{member}",
    };

    /// <summary>What a core node or a leaf knows of the others.</summary>
    public MembershipSnapshot MembershipOf(SimulatedNode node)
    {
        var lastRole = Setup.Has(Feature.Sites) ? NodeRole.Edge : NodeRole.Leaf;
        var records = new NodeRecords([.. Nodes.Where(member => member.Role <= lastRole).Select(RecordOf)], [], []);
        var plan = DialPlanner.Plan(SettingsOf(node), records, RouteList.Empty, [new(DatabaseName.Data, []), new(DatabaseName.System, [])]);
        foreach (var other in Nodes.Where(other => (node.Filter ?? other.Filter) is not null))
        {
            if (plan.Find(other.Self) is not { IsFar: false } peer) continue;
            plan = plan with { Peers = plan.Peers.SetItem(other.Self, peer with { Links = peer.Links.SetItem(DatabaseName.Data, EdgeLink(node, other)) }) };
        }

        return new MembershipSnapshot(SettingsOf(node), records, RouteList.Empty, plan);
    }

    public override string ToString() => $"{Topology}\n{string.Join('\n', Sessions)}\n{LastNotes}";

    /// <summary>Stands for <c>EdgeLinks</c>, which reads the filters from node records.</summary>
    private static DatabaseLink EdgeLink(SimulatedNode node, SimulatedNode other)
    {
        if (!node.Hubs.Contains(other) && !other.Hubs.Contains(node)) return new(DatabaseName.Data, TableFilter.None, TableFilter.None) { IsApart = true };
        var filter = (node.Filter ?? other.Filter)!;
        var whole = TableFilter.AllBut(filter.Tables);
        return new(DatabaseName.Data, whole, whole) { Rows = new(filter, TableFilter.All, TableFilter.All) };
    }

    private static MembershipSettings SettingsOf(SimulatedMember member) => new()
    {
        Self = member.Self,
        Url = $"ws://{member}:9933",
        Hubs = member.Role == NodeRole.Leaf ? [.. member.Hubs.Select(hub => hub.Self)] : [],
    };

    private static NodeRecord RecordOf(SimulatedMember member) =>
        NodeRecord.Of(member.Self, NodeRecordGossip.OwnChanges(SettingsOf(member), null, RouteList.Empty).AsSpan());

    /// <summary>No two clocks show the same, as no two real ones do.</summary>
    private double NextSkew() => (Chance.NextDouble() * 40) - 20;

    private T Join<T>(T member) where T : SimulatedMember
    {
        Note($"{Describe(member)} joins");
        Workloads.ForEach(workload => workload.Joining(member));
        foreach (var other in All.Where(other => AreNeighbours(member, other)))
        {
            Links.Add((member, other));
            if (member.Role != NodeRole.Receiver) Links.Add((other, member));
        }

        All.Add(member);
        _everJoined.Add(member);
        TellMembers();
        return member;
    }

    private void EndProcess(SimulatedNode node)
    {
        node.Restarts++;
        Workloads.ForEach(workload => workload.Stopped(node));
        Calls.Stopped(node);
    }

    /// <summary>All members hear of a change at once, because the system database is not simulated.</summary>
    private void TellMembers()
    {
        _records = null;
        if (Setup.Has(Combinations.Attached | Feature.FullySharded)) return;
        Members = [.. All.Select(member => member.Self)];
        foreach (var session in Sessions.ToArray()) session.On(new ReceivingEvent.MembersChanged(Members.Remove(session.Receiver.Self)));
        foreach (var node in Nodes) TellSenders(node, ReachOf(node));
    }

    /// <summary>Runs before the next event, so that many nodes can join for the cost of one plan.</summary>
    private void UpdatePlans()
    {
        if (_records is not null || !Setup.Has(Feature.Leaves)) return;
        _records = new NodeRecords([.. _everJoined.Where(member => !Removed.Contains(member.Self)).Select(RecordOf)], [], []);
        Nodes.ForEach(Plan);
    }

    private void Plan(SimulatedNode node)
    {
        if (_records is null || node.Role > NodeRole.Leaf) return;
        var plan = DialPlanner.Plan(SettingsOf(node), _records, RouteList.Empty, [new LocalDatabase(DatabaseName.Data, [])]);
        foreach (var peer in Nodes.Where(peer => peer.Role <= NodeRole.Leaf))
            Assert.Equal(AreNeighbours(node, peer), plan.Find(peer.Self)?.Dialled.Any() == true);
        Coordinate(node, state => state.Rearranged(Tree.Behind(plan)));
    }
}
