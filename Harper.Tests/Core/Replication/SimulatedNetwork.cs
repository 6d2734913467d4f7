using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;

namespace Harper.Tests.Core.Replication;

/// <summary>A node of a simulated cluster, of any kind, with a clock that is wrong.</summary>
internal abstract class SimulatedMember(SimulatedNetwork network, int index, double skew)
{
    public int Index => index;

    public NodeName Self { get; } = new($"127.0.{index / 250}.{(index % 250) + 2}");

    public abstract PeerKind Kind { get; }

    public double Skew { get; set; } = skew;

    public double Now => network.Time + Skew;

    /// <summary>Its end of a socket that it dials.</summary>
    public abstract IReceivingEnd Dial(SimulatedSession session);

    public abstract ISendingEnd Accept(SimulatedSession session);
}

/// <summary>What all simulated clusters have: virtual time, chance from a seed, the open sessions, and what the actors tell the sessions of one node.</summary>
internal abstract class SimulatedNetwork(int seed)
{
    public const double Start = 1_764_000_000_000;

    private readonly Queue<(double Time, string Text)> _notes = new();
    private long _ids;

    public double Time { get; protected set; } = Start;

    public List<SimulatedSession> Sessions { get; } = [];

    /// <summary>How often each rare branch was reached.</summary>
    public Dictionary<Branch, int> Reached { get; } = [];

    /// <summary>Null: everything passes everywhere.</summary>
    public SimulatedFlows? Flows { get; protected init; }

    /// <summary>The nodes that have heard of each other. Empty: sessions are not told of members.</summary>
    public ImmutableHashSet<NodeName> Members { get; protected set; } = [];

    public ImmutableHashSet<NodeName> Removed { get; protected set; } = [];

    /// <summary>A stream sends message by message, so that what it had read is lost when it is stopped.</summary>
    public virtual bool SendsSingly => Flows is not null;

    public string LastNotes => string.Join('\n', _notes.Select(note => $"{note.Time - Start:0} {note.Text}"));

    protected Random Chance { get; } = new(seed);

    public virtual bool IsGone(NodeName name) => Removed.Contains(name);

    /// <summary>The filter on rows between two nodes; null: none.</summary>
    public virtual Harper.Core.Edges.RowFilter? RowsBetween(SimulatedMember one, SimulatedMember other) => null;

    /// <summary>Null: no node keeps rows of spread tables beside its share.</summary>
    public virtual Harper.Actors.Routing.SuppliedTables? SuppliedTo(SimulatedMember receiver, SimulatedNode sender) => null;

    public virtual void Logged(SimulatedNode node, ImmutableArray<LoggedTransaction> logged)
    {
    }

    public virtual void Received(SimulatedNode node, CommitRequest request)
    {
    }

    public void Reach(Branch branch) => Reached[branch] = Reached.GetValueOrDefault(branch) + 1;

    public Guid NextGuid()
    {
        Span<byte> bytes = stackalloc byte[16];
        Chance.NextBytes(bytes);
        return new Guid(bytes);
    }

    public void Note(string text)
    {
        if (ReplicationTrace.IsOn) Console.WriteLine($"{Time - Start:0} {text}");
        _notes.Enqueue((Time, text));
        if (_notes.Count > 40) _notes.Dequeue();
    }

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
    public SimulatedSession? Between(SimulatedMember receiver, SimulatedMember sender)
    {
        foreach (var session in Sessions)
            if (session.Receiver == receiver && session.Sender == sender && session.Lost is null) return session;
        return null;
    }

    public void Cut(string reason, Predicate<SimulatedSession> which)
    {
        foreach (var session in Sessions.FindAll(which)) session.Close(reason);
    }

    public virtual void Closed(SimulatedSession session) => Sessions.Remove(session);

    /// <param name="lost">The node whose changes an original asks for on a further socket; null: those of the sender.</param>
    protected SimulatedSession Dial(SimulatedMember receiver, SimulatedMember sender, SimulatedMember? lost = null)
    {
        var session = new SimulatedSession(this, ++_ids, receiver, sender, lost);
        Sessions.Add(session);
        session.Receiving.Open();
        return session;
    }
}
