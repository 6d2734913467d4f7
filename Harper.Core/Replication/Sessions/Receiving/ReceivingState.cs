using System.Collections.Immutable;
using Harper.Core.Components;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>The next state of a receiving session and what it wants done.</summary>
public readonly record struct ReceivingStep(ReceivingState State, ImmutableArray<ReceivingEffect> Effects);

/// <summary>
/// One socket that this node dialled, from open to closed, as a pure state machine. It decides what to ask for, what to hand to the writer, what to confirm and
/// when to end. <see cref="ReceivingPhase"/> shows its states. Each part stands in the file of the one class that may write it.
/// </summary>
[WrittenBy(typeof(ReceivingSteps))]
public sealed partial record ReceivingState
{
    public required ReceivingContext Context { get; init; }

    public ReceivingPhase Phase { get; init; }

    /// <summary>Chooses the dialect. Unknown until the peer has named itself.</summary>
    public PeerKind Kind { get; init; }

    /// <summary>What the peer announced of its database; null when its dialect has no announcement.</summary>
    public PeerAnnouncement? Theirs { get; init; }

    /// <summary>Which tables pass, as the peer said last. Never more than the filter of <see cref="Context"/> allows.</summary>
    public PassingTables Passing { get; init; } = PassingTables.All;

    /// <summary>Requests handed to the writer and not yet answered. Never below 0.</summary>
    public int Pending { get; init; }

    /// <summary>
    /// The received bytes that those requests carry. Each received byte is carried by one request, whose answer gives it back to the budgets.
    /// </summary>
    public long PendingBytes { get; init; }

    /// <summary>
    /// Requests of the handshake that the writer has not answered yet. From 0 down, what the peer said about changes of this node is stored. Null until the
    /// peer has named itself.
    /// </summary>
    public int? HandshakeLeft { get; init; }

    /// <summary>When there was progress last: data arrived, an idle writer got a request, or the writer answered.</summary>
    public double ProgressAt { get; init; }

    public bool MadeProgress { get; init; }

    /// <summary>When the last piece of any blob came. While this is 0, loose contents of an earlier connection may still be stored.</summary>
    public double BlobAt { get; init; }

    /// <summary>Why the session closed its socket; null while it has not.</summary>
    public SessionClose? End { get; init; }

    internal RequestState Asked { get; init; } = new();

    internal RelayState Relay { get; init; } = new();

    internal CopyWish Wish { get; init; } = new();

    internal CopyState Copying { get; init; } = new();

    internal CatchUpState CatchUp { get; init; } = new();

    internal ConfirmingState Confirming { get; init; } = new();

    internal Figures Figures { get; init; } = new();

    internal ReceivingDialectStates Dialects { get; init; } = new();

    internal ReceivingDialect Dialect => Kind.Dialect.Receiving;

    /// <summary>Rows of a copy are taken now: it has begun, and its end has not come.</summary>
    internal bool TakesRows => Phase == ReceivingPhase.Copying && Copying.Stage != CopyStage.Ending;

    /// <summary>All rows of a copy have come, but no position is durable yet.</summary>
    internal bool HasUnconfirmedCopy => this is { Copying.IsDone: true, Confirming.Durable: null };

    /// <summary>The peer was asked whether it has changes of this node that are lost here, and its answer is stored (rule 16).</summary>
    public bool OwnWritesAsked => HandshakeLeft <= 0 && Dialect.HasToldOwnWrites(this);

    /// <summary>
    /// A durable position that the peer was not told yet. Only while it streams, since a source takes the next confirmation for the end of its copy (rule 20).
    /// </summary>
    public double? Owed => Confirming.IsOwed && Phase == ReceivingPhase.Streaming ? Confirming.Durable : null;

    /// <summary>The socket is open, and the peer will say when it has the database.</summary>
    public bool AwaitsDatabase => Dialect.AwaitsDatabase(this);

    /// <summary>A write that is made at the peer now would come here at once.</summary>
    public bool IsFlowing => Phase == ReceivingPhase.Streaming && CatchUp.To is null;

    /// <summary>Ticks change nothing until something comes, or the database has other positions or tables.</summary>
    internal bool Rests(double now) => Pending == 0 && Owed is null && Relay.Refused.IsEmpty && Dialect.Rests(this, now);

    public static ReceivingState Start(ReceivingContext context) => new()
    {
        Context = context,
        Passing = PassingTables.All.Taking(context.Filter),
        Wish = new CopyWish { IsWanted = context.Before.WantsCopy, IsResync = context.Before.WantsResync },
        Dialects = ReceivingDialectStates.After(context.Before),
    };

    public ReceivingStep On(ReceivingEvent happened, in SessionMoment moment)
    {
        if (Phase == ReceivingPhase.Ended) return new ReceivingStep(this, []);
        var step = new ReceivingSteps(this, moment);
        switch (happened)
        {
            case ReceivingEvent.Opened: ReceivingHandshake.Opened(step); break;
            case ReceivingEvent.FrameReceived received: ReceivingFrames.On(step, received.Frame); break;
            case ReceivingEvent.DataReceived data: ReceivingData.On(step, data.Transactions, data.Bytes); break;
            case ReceivingEvent.Undecodable undecodable: ReceivingRequests.OnUndecodable(step, undecodable); break;
            case ReceivingEvent.Applied applied: ReceivingData.OnApplied(step, applied.Batch); break;
            case ReceivingEvent.TurnGiven turn: ReceivingTurns.OnTurn(step, turn.Copy); break;
            case ReceivingEvent.Yield: ReceivingTurns.OnYield(step); break;
            case ReceivingEvent.AskAgain: ReceivingTurns.OnAskAgain(step); break;
            case ReceivingEvent.DirectChanged direct: ReceivingRelay.OnDirect(step, direct.Others); break;
            case ReceivingEvent.MembersChanged members: ReceivingRelay.OnMembers(step, members.Members); break;
            case ReceivingEvent.FilterChanged filter: ReceivingTurns.OnFilter(step, filter.Filter); break;
            case ReceivingEvent.ResyncAsked: ReceivingTurns.Resync(step); break;
            case ReceivingEvent.Tick: ReceivingDeadlines.OnTick(step); break;
        }

        step.Dialect.AfterEvent(step);
        return step.Done();
    }

    /// <summary>The state after the socket has ended for a reason outside the session.</summary>
    internal ReceivingState Cut() => this with { Phase = ReceivingPhase.Ended };
}
