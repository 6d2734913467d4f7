using System.Collections.Immutable;
using Harper.Actors.Peers;
using Harper.Actors.Routing;
using Harper.Core.Sessions;

namespace Harper.Tests.Simulation;

/// <summary>The links, the open sessions, and what the actors tell the sessions of one node.</summary>
internal sealed partial class SimulatedCluster
{
    private readonly HashSet<(int Receiver, int Sender)> _down = [];
    private readonly Dictionary<(int Receiver, int Sender), double> _dialAt = [];
    private readonly Dictionary<(int Receiver, int Sender), SimulatedSession> _direct = [];
    private long _ids;

    public List<SimulatedSession> Sessions { get; } = [];

    /// <summary>Null: no link has a table filter.</summary>
    public SimulatedFlows? Flows { get; set; }

    /// <summary>A stream sends message by message, so that what it had read is lost when it is stopped.</summary>
    public bool SendsSingly { get; }

    /// <summary>The time between two chunks of a full copy.</summary>
    public int CopyPauseMs { get; set; }

    public ConnectionSettings Connections { get; }

    public bool IsPartitioned => _down.Count > 0;

    public static bool AreNeighbours(SimulatedMember one, SimulatedMember other) =>
        one != other && ((one.Role, other.Role) is (NodeRole.Core, NodeRole.Core) || one.Hubs.Contains(other) || other.Hubs.Contains(one));

    public bool Hears(SimulatedMember receiver, SimulatedMember sender) =>
        AreNeighbours(receiver, sender) && !_down.Contains((receiver.Index, sender.Index));

    /// <summary>The receiver cannot reach the sender any more. The other direction stays.</summary>
    public void Deafen(SimulatedMember receiver, SimulatedMember sender)
    {
        _down.Add((receiver.Index, sender.Index));
        Cut("link down", session => session.Receiver == receiver && session.Sender == sender);
    }

    public void Part(SimulatedMember one, SimulatedMember other)
    {
        Deafen(one, other);
        Deafen(other, one);
    }

    public void Isolate(SimulatedMember member) => All.ForEach(other => Part(member, other));

    public void Mend(SimulatedMember receiver, SimulatedMember sender) => _down.Remove((receiver.Index, sender.Index));

    public void Heal()
    {
        Note("all links are up");
        _down.Clear();
        EndStalls();
    }

    public void EndStalls() => Sessions.ForEach(session => (session.StalledUntil, session.MutedUntil) = (0, 0));

    /// <summary>As <c>resync_database</c>: a node asks for a copy, or sends one to a Harper node.</summary>
    public void Resync(SimulatedMember receiver, SimulatedMember sender)
    {
        if (receiver.Kind == PeerKind.Ours) Between(receiver, sender)?.On(ReceivingEvent.ResyncAsked.Instance);
        else Between(receiver, sender)?.OnSender(SendingEvent.CopyAsked.Instance);
    }

    /// <summary>A Harper node with <c>replication.failOver</c> asks a relay for the changes of a node that it has lost.</summary>
    public SimulatedSession FailOver(SimulatedOriginal original, SimulatedNode relay, SimulatedMember lost)
    {
        Cut("replaced", session => session.Receiver == original && session.Lost == lost);
        return Dial(original, relay, lost);
    }

    /// <summary>Null unless the link leads to a node that keeps rows of a fully sharded table without being a replica.</summary>
    public SuppliedTables? SuppliedTo(SimulatedMember receiver, SimulatedNode sender) => Find<ShardReplicas>()?.SuppliedTo(receiver, sender);

    public void Coordinate(SimulatedNode node, Func<CopyCoordination, (CopyCoordination, ImmutableArray<CoordinationEffect>)> decide)
    {
        var (next, effects) = decide(node.Coordination);
        node.Coordination = next;
        foreach (var effect in effects)
        {
            if (effect.ForSenders is { } told)
            {
                TellSenders(node, told);
                continue;
            }

            Sessions.Find(session => session.Id == effect.Session && session.Receiver == node)?.On(effect switch
            {
                CoordinationEffect.GiveTurn turn => new ReceivingEvent.TurnGiven(turn.Copy),
                CoordinationEffect.Yield => ReceivingEvent.Yield.Instance,
                CoordinationEffect.AskAgain => ReceivingEvent.AskAgain.Instance,
                CoordinationEffect.Direct direct => (ReceivingEvent)new ReceivingEvent.DirectChanged(direct.Others),
                _ => throw new ArgumentOutOfRangeException(nameof(decide)),
            });
        }

        if (!Members.IsEmpty) TellSenders(node, ReachOf(node));
    }

    public SendingEvent.ReachChanged ReachOf(SimulatedNode node)
    {
        var streaming = node.Coordination.Sessions.Values.Where(session => session.State == TurnState.Streaming).Select(session => session.Peer);
        var away = Members.Remove(node.Self).Except(streaming);
        return new SendingEvent.ReachChanged(!away.IsEmpty) { Away = away };
    }

    public void TellSenders(SimulatedNode node, SendingEvent told)
    {
        foreach (var session in Sessions.FindAll(session => session.Sender == node)) session.OnSender(told);
    }

    /// <summary>The socket on which the receiver takes the sender's changes; null while there is none.</summary>
    public SimulatedSession? Between(SimulatedMember receiver, SimulatedMember sender) =>
        _direct.GetValueOrDefault((receiver.Index, sender.Index));

    public void Cut(string reason, Predicate<SimulatedSession> which)
    {
        foreach (var session in Sessions.FindAll(which)) session.Close(reason);
    }

    public void Disconnect(SimulatedMember member, string reason) =>
        Cut(reason, session => session.Receiver == member || session.Sender == member);

    public void Closed(SimulatedSession session)
    {
        var link = (session.Receiver.Index, session.Sender.Index);
        Sessions.Remove(session);
        if (session.Lost is null) _direct.Remove(link);

        // After six closes v5 waits half a minute.
        var isSlow = session.Receiver.Kind == PeerKind.Original5 && Chance.Next(8) == 0;
        _dialAt[link] = Time + (isSlow ? 30 * Second : Chance.Next(50, 500));
    }

    private bool Connect(SimulatedMember receiver, SimulatedMember sender)
    {
        if (Between(receiver, sender) is not null || sender.Role == NodeRole.Receiver || !Hears(receiver, sender)) return false;
        if (receiver is SimulatedOriginal one && sender is SimulatedOriginal other) return one.Follow(other);
        if (Time < _dialAt.GetValueOrDefault((receiver.Index, sender.Index))) return false;
        Dial(receiver, sender);
        return true;
    }

    /// <param name="lost">The node whose changes an original asks for on a further socket; null: those of the sender.</param>
    private SimulatedSession Dial(SimulatedMember receiver, SimulatedMember sender, SimulatedMember? lost = null)
    {
        var session = new SimulatedSession(this, ++_ids, receiver, sender, lost);
        Sessions.Add(session);
        if (lost is null) _direct[(receiver.Index, sender.Index)] = session;
        session.Receiving.Open();
        return session;
    }
}
