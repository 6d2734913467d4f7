using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>One step of the state machine while it is being made: the state and the effects so far. Only this class changes the phase.</summary>
internal sealed class SendingSteps(SendingState state, SessionMoment? moment, double now)
{
    private readonly ImmutableArray<SendingEffect>.Builder _effects = ImmutableArray.CreateBuilder<SendingEffect>();

    public SendingState State { get; private set; } = state;

    /// <summary>Null when this node does not have the database.</summary>
    public SessionMoment? Moment { get; } = moment;

    public double Now { get; } = now;

    public SendingContext Context => State.Context;

    public SendingDialect Dialect => State.Dialect;

    public AskedState Asked { get => State.Asked; set => State = State with { Asked = value }; }

    public ConfirmedState Confirmations { get => State.Confirmations; set => State = State with { Confirmations = value }; }

    public GivenState Given { get => State.Given; set => State = State with { Given = value }; }

    public SupplyState Supply { get => State.Supply; set => State = State with { Supply = value }; }

    public SendingDialectStates Dialects { get => State.Dialects; set => State = State with { Dialects = value }; }

    private Guid Incarnation => Moment?.Positions.Incarnation ?? Incarnations.Absent;

    public SendingStep Done() => new(State, _effects.DrainToImmutable());

    /// <summary>Naming to Idle: the peer has named itself, and what is stored about it is read.</summary>
    public void Named(Dialect dialect, ControlFrame.PeerName name)
    {
        State = State with
        {
            Phase = SendingPhase.Idle,
            Kind = dialect.Kind,
            Named = name.Node,
            Theirs = Greeting.AnnouncementIn(name),
            HasTables = !name.Tables.IsDefaultOrEmpty,
            Incarnation = Incarnation,
        };
        SendingConfirmations.OnNamed(this);
        GivenTables.OnNamed(this);
    }

    /// <summary>To Idle. The stream that runs is stopped.</summary>
    public void Idle()
    {
        StopStream();

        // The wait for a confirmation does not count as time that the next request has waited.
        var waitingSince = State.Phase == SendingPhase.Confirming ? null : State.WaitingSince;
        State = State with { Phase = SendingPhase.Idle, WaitingSince = waitingSince };
    }

    /// <summary>To Waiting. The stream that runs is stopped.</summary>
    public void BeginWaiting()
    {
        StopStream();
        State = State with { Phase = SendingPhase.Waiting, WaitingSince = State.WaitingSince ?? Now };
    }

    /// <summary>To Streaming or Copying. The wait ends, and so does all that this answer makes up for.</summary>
    /// <param name="plan">What is streamed, at once or after the copy.</param>
    public void Serves(SendPlan plan, bool copies)
    {
        State = State with { Phase = copies ? SendingPhase.Copying : SendingPhase.Streaming, Serving = plan, WaitingSince = null };
        SendingRequests.OnServed(this);
        OwnSupply.OnToldAll(this);
    }

    /// <summary>Copying to Streaming: all rows are on their way.</summary>
    public void CopySent()
    {
        State = State with { Phase = SendingPhase.Streaming };
        SendingRequests.OnCopySent(this);
        OwnSupply.OnToldAll(this);
    }

    /// <summary>Streaming to Confirming. The stream is stopped.</summary>
    public void AwaitConfirmation()
    {
        StopStream();
        State = State with { Phase = SendingPhase.Confirming, WaitingSince = Now };
    }

    /// <summary>To Judging. No stream runs any more.</summary>
    public void AwaitJudgement() => State = State with { Phase = SendingPhase.Judging };

    /// <summary>To Ended.</summary>
    public void Close(SessionClose close)
    {
        StopStream();
        if (close.Disconnect) Send(ControlFrame.Disconnect.Instance);
        SendingConfirmations.Store(this);
        State = State with { Phase = SendingPhase.Ended, End = close };
        Add(new SendingEffect.Close(close));
    }

    /// <summary>Stops the stream for one with another plan. The phase stays Streaming.</summary>
    public void Replan(SendPlan plan)
    {
        StopStream();
        State = State with { Serving = plan };
    }

    /// <summary>The plan excludes more origins, and the running stream follows it by itself.</summary>
    public void Narrow(SendPlan plan) => State = State with { Serving = plan };

    /// <summary>The peer has shown that it speaks another dialect than its name suggested.</summary>
    public void Speaks(Dialect dialect) => State = State with { Kind = dialect.Kind };

    public void Gives(TableFilter filter) => State = State with { Context = Context with { Filter = filter } };

    /// <summary>The database that the peer dialled for was not here, and is now.</summary>
    public void Created() => State = State with { Context = Context with { Exists = true }, Incarnation = Incarnation };

    public void CountUnknown() => State = State with { Unknown = State.Unknown + 1 };

    public void Add(SendingEffect effect) => _effects.Add(effect);

    public void Send(ControlFrame frame) => Add(new SendingEffect.Send(frame));

    public void Note(string text, bool isAlarm = false) => Add(new SendingEffect.Note(text, isAlarm));

    public void Remember(PositionUpdate update) => Add(new SendingEffect.Commit(new CommitRequest.Positions([update])));

    private void StopStream()
    {
        if (State.Phase is SendingPhase.Streaming or SendingPhase.Copying) Add(SendingEffect.StopStream.Instance);
    }
}
