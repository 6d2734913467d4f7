using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Membership;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>One step of the state machine while it is being made: the state and the effects so far. Only this class changes the phase.</summary>
internal sealed class ReceivingSteps(ReceivingState state, SessionMoment moment)
{
    private readonly ImmutableArray<ReceivingEffect>.Builder _effects = ImmutableArray.CreateBuilder<ReceivingEffect>();

    public ReceivingState State { get; private set; } = state;

    public SessionMoment Moment { get; } = moment;

    public ReceivingContext Context => State.Context;

    public ReceivingDialect Dialect => State.Dialect;

    public RequestState Asked { get => State.Asked; set => State = State with { Asked = value }; }

    public RelayState Relay { get => State.Relay; set => State = State with { Relay = value }; }

    public CopyWish Wish { get => State.Wish; set => State = State with { Wish = value }; }

    public CopyState Copying { get => State.Copying; set => State = State with { Copying = value }; }

    public CatchUpState CatchUp { get => State.CatchUp; set => State = State with { CatchUp = value }; }

    public ConfirmingState Confirming { get => State.Confirming; set => State = State with { Confirming = value }; }

    public Figures Figures { get => State.Figures; set => State = State with { Figures = value }; }

    public ReceivingDialectStates Dialects { get => State.Dialects; set => State = State with { Dialects = value }; }

    public ReceivingStep Done() => new(State, _effects.DrainToImmutable());

    /// <summary>Naming to Waiting: the peer has named itself.</summary>
    public void Named(Dialect dialect, PeerAnnouncement? theirs) =>
        State = State with { Phase = ReceivingPhase.Waiting, Kind = dialect.Kind, Theirs = theirs, HandshakeLeft = 0 };

    /// <summary>To Requested. All that belonged to the request before ends, and so does the wish for a copy.</summary>
    public void Requested(PlannedRequest request, bool copy)
    {
        State = State with { Phase = ReceivingPhase.Requested, ProgressAt = Moment.Now };
        ReceivingRequests.OnSent(this, request.Frame);
        ReceivingCopy.OnRequested(this, request, copy);
        ReceivingTurns.OnRequested(this);
        ReceivingFigures.OnRequested(this);
    }

    /// <summary>Requested to Streaming: the peer has answered a request for its log.</summary>
    public void StreamBegins() => State = State with { Phase = ReceivingPhase.Streaming, ProgressAt = Moment.Now };

    /// <summary>Requested to Copying.</summary>
    public void CopyBegins() => State = State with { Phase = ReceivingPhase.Copying, ProgressAt = Moment.Now };

    /// <summary>Copying to Streaming: the end of the copy is durable.</summary>
    public void CopyStored()
    {
        State = State with { Phase = ReceivingPhase.Streaming };
        ReceivingCopy.OnStored(this);
    }

    /// <summary>To Waiting: the session asks for no origin any more.</summary>
    public void Withdrawn()
    {
        State = State with { Phase = ReceivingPhase.Waiting };
        ReceivingRequests.OnWithdrawn(this);
    }

    /// <summary>To Waiting, for a turn to copy the same origins.</summary>
    public void WaitToCopy() => State = State with { Phase = ReceivingPhase.Waiting };

    /// <summary>To Ended.</summary>
    public void Close(SessionClose close)
    {
        if (close.Disconnect) Send(ControlFrame.Disconnect.Instance);
        State = State with { Phase = ReceivingPhase.Ended, End = close };
        Add(new ReceivingEffect.Close(close));
    }

    /// <summary>The peer has shown that it speaks another dialect than its name suggested.</summary>
    public void Speaks(Dialect dialect) => State = State with { Kind = dialect.Kind };

    public void Takes(TableFilter filter) => State = State with { Context = Context with { Filter = filter }, Passing = State.Passing.Taking(filter) };

    public void IsOffered(PassingTables passing) => State = State with { Passing = passing };

    public void Progressed() => State = State with { ProgressAt = Moment.Now };

    public void BlobCame() => State = State with { BlobAt = Moment.Now };

    /// <summary>The handshake is over once the writer has answered all that it has now.</summary>
    public void HandshakeEndsHere() => State = State with { HandshakeLeft = State.Pending };

    public void Add(ReceivingEffect effect) => _effects.Add(effect);

    public void Send(ControlFrame frame) => Add(new ReceivingEffect.Send(frame));

    public void Alarm(string text) => Add(new ReceivingEffect.Alarm(text));

    public void Apply(CommitRequest? request, double? position, long bytes = 0)
    {
        // An edge stores a position before it confirms it (rule 49).
        if (Context.IsFromHub && position is { } reached && Moment.Positions.Hubs.GetValueOrDefault(Context.Peer).IsReplacedBy(reached, Moment.Now))
            request = (request ?? new CommitRequest.Positions([])) with { HubPosition = new(Context.Peer, reached) };

        // The writer's deadline starts with its first request, however long the link was idle before.
        if (State.Pending == 0) Progressed();
        State = State with { Pending = State.Pending + 1, PendingBytes = State.PendingBytes + bytes };
        Add(new ReceivingEffect.Apply(request is null ? null : request with { Bytes = bytes }, position, bytes));
    }

    public void Remember(PositionUpdate update) => Apply(new CommitRequest.Positions([update]), null);

    public void Applied(AppliedBatch batch) => State = State with
    {
        Pending = State.Pending - batch.Count,
        PendingBytes = State.PendingBytes - batch.Bytes,
        HandshakeLeft = State.HandshakeLeft - batch.Count,
        ProgressAt = Moment.Now,

        // A quarantine can stay full for hours. After progress, the node would reconnect at once, only to have the same change refused again.
        MadeProgress = batch.Failure?.Reason != CommitRejection.Overloaded && (State.MadeProgress || batch.Count > 0),
    };
}
