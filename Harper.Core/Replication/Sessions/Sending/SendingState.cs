using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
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
    /// <summary>The nodes that were removed from the cluster (<see cref="SendingDialect.WatchesRemovals"/>).</summary>
    public ImmutableHashSet<NodeName> Removed { get; init; } = [];

    /// <summary>Null: whole tables pass.</summary>
    internal Edges.RowFilter? Rows { get; init; }

    /// <inheritdoc cref="DatabaseLink.DeclinedFrom"/>
    internal TableFilter Declined { get; init; } = TableFilter.None;

    /// <summary>Whether this node is the first hub of a leaf or an edge now. Safe for any thread.</summary>
    internal Predicate<NodeName>? IsFirstHubOf { get; init; }

    /// <summary>The origins for which <see cref="IsFirstHubOf"/> has said no since the last call.</summary>
    internal Func<IEnumerable<NodeName>>? TakeLeftOut { get; init; }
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
/// One socket that a peer dialled, from its NODE_NAME to its close, as a pure state machine: what the peer may have, from where, and what it confirmed. Each
/// part stands in the file of the one class that may write it.
/// </summary>
[WrittenBy(typeof(SendingSteps))]
public sealed partial record SendingState
{
    public required SendingContext Context { get; init; }

    /// <summary>A stream runs at Copying and at Streaming, and only then.</summary>
    public SendingPhase Phase { get; init; }

    /// <summary>Chooses the dialect. Unknown until the peer has named itself.</summary>
    public PeerKind Kind { get; init; }

    /// <summary>The name that the peer announced. Its confirmations are stored under it.</summary>
    public NodeName Named { get; init; }

    /// <summary>What the peer announced of its database; null when its dialect has no announcement.</summary>
    public PeerAnnouncement? Theirs { get; init; }

    /// <summary>The peer named tables of the database, so it may have rows of its own.</summary>
    internal bool HasTables { get; init; }

    /// <summary>The incarnation of the database, as it was announced to the peer.</summary>
    public Guid Incarnation { get; init; }

    /// <summary>What is streamed now, or will be after the copy. Not null while a stream runs.</summary>
    public SendPlan? Serving { get; init; }

    /// <summary>
    /// Since when the peer waits to be served, or this node waits for a confirmation; null while a stream runs. The time runs on when the peer gives up and
    /// asks again. Otherwise two nodes that copy from a node that is gone for good would wait for each other for ever.
    /// </summary>
    public double? WaitingSince { get; init; }

    /// <summary>How many control messages came that this version does not know.</summary>
    public long Unknown { get; init; }

    /// <summary>Why the session closed its socket; null while it has not.</summary>
    public SessionClose? End { get; init; }

    internal AskedState Asked { get; init; } = new();

    internal ConfirmedState Confirmations { get; init; } = new();

    internal GivenState Given { get; init; } = new();

    internal SupplyState Supply { get; init; } = new();

    internal SendingDialectStates Dialects { get; init; } = new();

    internal SendingDialect Dialect => Kind.Dialect.Sending;

    /// <inheritdoc cref="SendingDialect.IsRelay"/>
    public bool IsRelay => Dialect.IsRelay(this);

    /// <summary>Ticks change nothing until something comes, or the database has other positions or tables.</summary>
    internal bool Rests => Phase is SendingPhase.Idle or SendingPhase.Streaming && !(Confirmations.Position > (Confirmations.Stored ?? 0)) && Dialect.Rests;

    public static SendingState Start(SendingContext context) => new() { Context = context };

    public SendingStep On(SendingEvent happened, in SessionMoment? moment, double now)
    {
        if (Phase == SendingPhase.Ended) return new SendingStep(this, []);
        var step = new SendingSteps(this, moment, now);
        switch (happened)
        {
            case SendingEvent.FrameReceived received: SendingFrames.On(step, received.Frame); break;
            case SendingEvent.SourcesChanged sources: OwnSupply.OnSources(step, sources.Peers); break;
            case SendingEvent.ReachChanged reach: OwnSupply.OnReach(step, reach); break;
            case SendingEvent.OwnCopyChanged copy: OwnSupply.OnCopy(step, copy.Copying); break;
            case SendingEvent.SchemaChanged schema: SendingTurns.OnSchema(step, schema.Database); break;
            case SendingEvent.DatabaseOpened opened: SendingTurns.OnOpened(step, opened.Database); break;
            case SendingEvent.FilterChanged filter: SendingRequests.OnFilter(step, filter.Filter); break;
            case SendingEvent.CopySent: SendingTurns.OnCopySent(step); break;
            case SendingEvent.StreamBroken broken: SendingTurns.OnBroken(step, broken); break;
            case SendingEvent.ClaimJudged judged: LostWriteClaims.OnJudged(step, judged); break;
            case SendingEvent.CopyAsked: SendingRequests.OnCopyAsked(step); break;
            case SendingEvent.Tick: SendingTurns.OnTick(step); break;
        }

        return step.Done();
    }

    internal SendingState WithRemoved(ImmutableHashSet<NodeName> removed) => this with { Context = Context with { Removed = removed } };

    /// <summary>The state after the socket has ended for a reason outside the session.</summary>
    internal SendingState Cut() => this with { Phase = SendingPhase.Ended };
}
