using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>The task of a sending session.</summary>
/// <param name="Peer">The node that dialled, as it was identified.</param>
/// <param name="Exists">False: this node does not have the database. It answers the peer politely and sends nothing.</param>
/// <param name="Filter">The tables that may be served. None: a request is refused.</param>
/// <param name="IsReplicated">False: the database is not in <c>replication.databases</c>.</param>
public sealed record SendingContext(
    NodeName Self, Guid NodeId, NodeName Peer, DatabaseName Database, bool Exists, bool IsReplicated, TableFilter Filter)
{
    /// <summary>Towards v5: the nodes that were removed from the cluster.</summary>
    public ImmutableHashSet<NodeName> Removed { get; init; } = [];
}

/// <summary>
/// Naming ──NODE_NAME──► Idle ──request──► Streaming or Copying ──CopySent──► Streaming. A request waits while this node copies the database itself. An empty
/// request leads back to Idle. Every state can lead to Ended.
/// </summary>
public enum SendingPhase : byte
{
    Naming,

    /// <summary>The peer has not asked for anything.</summary>
    Idle,

    /// <summary>This node copies the database from another node, and serves the peer when that is done.</summary>
    Waiting,

    Copying,
    Streaming,

    /// <summary>
    /// This node sent a copy, and then began to copy the database itself. It serves nothing more, and only waits for the peer to confirm that it has the copy.
    /// </summary>
    Confirming,

    /// <summary>The peer says that changes of this node are lost here, and the writer has not judged that yet.</summary>
    Judging,

    Ended,
}

/// <summary>The next state of a sending session and what it wants done.</summary>
public readonly record struct SendingStep(SendingState State, ImmutableArray<SendingEffect> Effects);

/// <summary>
/// One socket that a peer dialled, from its NODE_NAME to its close, as a pure state machine: what the peer may have, from where, and what it confirmed.
/// </summary>
public sealed record SendingState
{
    public required SendingContext Context { get; init; }

    public SendingPhase Phase { get; init; }

    public PeerKind Kind { get; init; }

    /// <summary>The name that the peer announced. 4.7 uses it in its confirmations and in its own log.</summary>
    public NodeName Named { get; init; }

    public PeerAnnouncement? Theirs { get; init; }

    /// <summary>The peer named tables of the database, so it may have rows of its own.</summary>
    internal bool HasTables { get; init; }

    /// <summary>The incarnation of the database, as it was announced to the peer.</summary>
    public Guid Incarnation { get; init; }

    /// <summary>The last request that was not empty.</summary>
    public ControlFrame.SubscriptionRequest? Request { get; init; }

    public ImmutableArray<NodeName> Origins { get; init; } = [];

    /// <summary>
    /// An original that cannot reach a third node dials one more socket, beside the one for this node's changes, and gets the third node's changes on it. What
    /// the original confirms there says nothing about this node's changes.
    /// </summary>
    public bool IsRelay => Kind is PeerKind.Original4 or PeerKind.Original5 && Request is not null && !Origins.Contains(Context.Self);

    /// <summary>
    /// An original asks for listed tables only, though it may have more. Its list has ended, but it goes on asking by the list until it is restarted.
    /// </summary>
    public bool AsksByEndedList =>
        Kind == PeerKind.Original4 && Request is { Entries: [{ ReplicateByDefault: false }, ..] } request && !SendPlanner.Agreed(Context, request).Includes(Context.Filter);

    /// <summary>What is streamed now, or will be after the copy.</summary>
    public SendPlan? Serving { get; init; }

    /// <summary>The highest position that the peer confirmed.</summary>
    public double? Confirmed { get; init; }

    /// <summary>The confirmed position that is stored. It is stored with a tick, not with every confirmation.</summary>
    public double? ConfirmedStored { get; init; }

    public double? ConfirmedAt { get; init; }

    /// <summary>A copy of these tables is under way. Once the peer confirms this position, it has them (rule 20).</summary>
    public (double Position, TableFilter Filter)? Giving { get; init; }

    /// <summary>The tables that were offered on this connection at all times. Positions may not say so yet.</summary>
    public TableFilter Narrowed { get; init; } = TableFilter.All;

    /// <summary>An operator wants the whole database sent, whatever the peer asks for. Kept until it is served.</summary>
    public bool IsCopyAsked { get; init; }

    /// <summary>The peers that surely have everything that is here and not in the log, because this node copied it from them.</summary>
    public ImmutableHashSet<NodeName> Sources { get; init; } = [];

    /// <summary>This node's own copy ended while it sent one to the peer. So this node has more by now than it told the peer.</summary>
    public bool GotMore { get; init; }

    /// <summary>
    /// Since when the peer waits to be served, or this node waits for a confirmation; null when neither waits. The time runs on when the peer gives up and asks
    /// again. Otherwise two nodes that copy from a node that is gone for good would wait for each other for ever.
    /// </summary>
    public double? WaitingSince { get; init; }

    /// <summary>The setup id of a request that was acknowledged and still waits to be served; empty when there is none.</summary>
    public ReadOnlyMemory<byte> Acknowledged { get; init; }

    /// <summary>How many control messages came that this version does not know.</summary>
    public long Unknown { get; init; }

    /// <summary>Towards v5: how often the peer was served anew because of a gap in the log since it last confirmed something.</summary>
    public int Gaps { get; init; }

    /// <summary>Towards v5, while a copy waits: the sum of how far the other origins are here, and since when (<see cref="V5Copies"/>).</summary>
    internal (double Through, double At) Heard { get; init; }

    /// <summary>The head when an origin was last included. Confirmations up to there may be of a stream that left it out.</summary>
    internal double IncludedAt { get; init; }

    /// <summary><see cref="GivenCopy.IsOwed"/> as of this connection. Positions may not say so yet.</summary>
    internal bool OwesCopy { get; init; }

    /// <summary>How many ticks have passed since that copy was sent.</summary>
    internal int OwedTicks { get; init; }

    /// <summary>Some member does not stream to this node.</summary>
    internal bool IsApart { get; init; }

    /// <summary>Member → when it last began to stream to this node; infinity while it does not.</summary>
    public ImmutableDictionary<NodeName, double> AwayUntil { get; init; } = ImmutableDictionary<NodeName, double>.Empty;

    public SessionClose? End { get; init; }

    public static SendingState Start(SendingContext context) => new() { Context = context };

    public SendingStep On(SendingEvent happened, in SessionMoment? moment, double now)
    {
        if (Phase == SendingPhase.Ended) return new SendingStep(this, []);
        var step = new SendingSteps(this, moment, now);
        switch (happened)
        {
            case SendingEvent.FrameReceived received: SendingFrames.On(step, received.Frame); break;
            case SendingEvent.SourcesChanged sources: step.State = this with { Sources = sources.Peers }; break;
            case SendingEvent.ReachChanged reach: step.State = this with { IsApart = reach.IsApart, AwayUntil = V5Copies.AwayUntil(AwayUntil, reach.Away, now) }; break;
            case SendingEvent.OwnCopyChanged copy: SendingTurns.OnOwnCopy(step, copy.Copying); break;
            case SendingEvent.SchemaChanged schema: SendingTurns.OnSchema(step, schema.Database); break;
            case SendingEvent.DatabaseOpened opened: SendingTurns.OnOpened(step, opened.Database); break;
            case SendingEvent.FilterChanged filter: SendingTurns.OnFilter(step, filter.Filter); break;
            case SendingEvent.CopySent: SendingTurns.OnCopySent(step); break;
            case SendingEvent.StreamBroken broken: SendingTurns.OnBroken(step, broken); break;
            case SendingEvent.ClaimJudged judged: SendingTurns.OnJudged(step, judged); break;
            case SendingEvent.CopyAsked: SendingTurns.OnCopyAsked(step); break;
            case SendingEvent.Tick: SendingTurns.OnTick(step); break;
        }

        return step.Done();
    }
}

/// <summary>One step of the state machine while it is being made: the state and the effects so far.</summary>
internal sealed class SendingSteps(SendingState state, SessionMoment? moment, double now)
{
    private readonly ImmutableArray<SendingEffect>.Builder _effects = ImmutableArray.CreateBuilder<SendingEffect>();

    public SendingState State { get; set; } = state;

    /// <summary>Null when this node does not have the database.</summary>
    public SessionMoment? Moment { get; } = moment;

    public double Now { get; } = now;

    public SendingContext Context => State.Context;

    public SendingStep Done() => new(State, _effects.DrainToImmutable());

    public void Add(SendingEffect effect) => _effects.Add(effect);

    public void Send(ControlFrame frame) => Add(new SendingEffect.Send(frame));

    public void Note(string text, bool isAlarm = false) => Add(new SendingEffect.Note(text, isAlarm));

    public void Close(SessionClose close)
    {
        if (State.Phase is SendingPhase.Streaming or SendingPhase.Copying) Add(SendingEffect.StopStream.Instance);
        if (close.Disconnect) Send(ControlFrame.Disconnect.Instance);
        StoreConfirmed();
        State = State with { Phase = SendingPhase.Ended, End = close };
        Add(new SendingEffect.Close(close));
    }

    public void Remember(PositionUpdate update) => Add(new SendingEffect.Commit(new CommitRequest.Positions([update])));

    /// <summary>
    /// Stores the confirmed position. That happens at most once per tick, because each time is a commit. When a confirmation is forgotten, some data is only
    /// sent twice.
    /// </summary>
    public void StoreConfirmed()
    {
        if (State.Confirmed is not { } confirmed || confirmed <= (State.ConfirmedStored ?? 0) || Moment is null) return;
        State = State with { ConfirmedStored = confirmed };
        Remember(new PositionUpdate.Confirmed(State.Named, confirmed));
    }
}
