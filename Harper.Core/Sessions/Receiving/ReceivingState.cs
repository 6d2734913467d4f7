using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>The next state of a receiving session and what it wants done.</summary>
public readonly record struct ReceivingStep(ReceivingState State, ImmutableArray<ReceivingEffect> Effects);

/// <summary>
/// One socket that this node dialled, from open to closed, as a pure state machine. It decides what to ask for, what to hand to the writer, what to confirm and
/// when to end. <see cref="ReceivingPhase"/> shows its states.
/// </summary>
public sealed record ReceivingState
{
    public required ReceivingContext Context { get; init; }

    public ReceivingPhase Phase { get; init; }

    public PeerKind Kind { get; init; }

    /// <summary>What a peer of ours announced of itself; null for originals.</summary>
    public PeerAnnouncement? Theirs { get; init; }

    /// <summary>What a v5 node announced of itself.</summary>
    public V5Capabilities? V5 { get; init; }

    /// <summary>Since when an original without capabilities is asked for its version. Until it answers, <see cref="Kind"/> is a guess.</summary>
    internal double? VersionAskedAt { get; init; }

    /// <summary>The id that the answer to the last request must carry, when the peer promised that. Empty: any answer counts.</summary>
    public ReadOnlyMemory<byte> AwaitedSetup { get; init; }

    /// <summary>How many requests carried such an id.</summary>
    public int Setups { get; init; }

    public ImmutableHashSet<NodeName> Direct { get; init; } = [];

    /// <summary>The names in the last map of origins (141).</summary>
    public ImmutableHashSet<NodeName> Mapped { get; init; } = [];

    /// <summary>Nodes whose changes of this database should come here.</summary>
    public ImmutableHashSet<NodeName> Members { get; init; } = [];

    /// <summary>Since when there are nodes that neither send directly nor were asked for on this socket.</summary>
    public double? RelayWantedSince { get; init; }

    /// <summary>Members that do not send directly, and since when. Kept only towards v5.</summary>
    public ImmutableDictionary<NodeName, double> AwaySince { get; init; } = ImmutableDictionary<NodeName, double>.Empty;

    /// <summary>Where an original's last copy began, or the highest position of v5 that was handed to the writer since; 0 when there was none.</summary>
    public double CursorAt { get; init; }

    /// <summary>The tables that the last request excluded because they are local to this node.</summary>
    public TableFilter OwnTables { get; init; } = TableFilter.None;

    /// <summary>Which tables pass, as the peer said last.</summary>
    public PassingTables Passing { get; init; } = PassingTables.All;

    /// <summary>When this node last looked whether the peer has tables that lack changes here, and how often it did so in vain.</summary>
    public (double At, int Vain) LackingSought { get; init; }

    /// <summary>The nodes that the last request named.</summary>
    public ImmutableArray<NodeName> Origins { get; init; } = [];

    /// <summary>Nodes that the last request excluded.</summary>
    public ImmutableHashSet<NodeName> Excluded { get; init; } = [];

    /// <summary>A request was sent on this socket. Before that nothing is taken.</summary>
    public bool HasRequested { get; init; }

    /// <summary>Origins of which the peer passed on changes that it cannot have. The peer is not asked for them any more.</summary>
    public ImmutableHashSet<NodeName> Distrusted { get; init; } = [];

    /// <summary>Origins whose changes came unasked, and for which the log says so already.</summary>
    public ImmutableHashSet<NodeName> Reported { get; init; } = [];

    /// <summary>How many transactions came in another node's name and were not taken.</summary>
    public long Disbelieved { get; init; }

    /// <summary>The copy as of the last chunk that was handed to the writer; null when this session does not copy.</summary>
    public CopyCursor? Copy { get; init; }

    /// <summary>Where the copy stood some seconds ago, and how many rows the source has. Used to show progress.</summary>
    public CopyMeasure? CopyMeasure { get; init; }

    /// <summary>The row that the last message of the copy ended with. It is complete for sure only once another row follows.</summary>
    public (TableName Table, RecordKey Key)? LastCopied { get; init; }

    /// <summary>Bytes of copied rows that this connection received, including those of copies that were cut.</summary>
    public long CopiedBytes { get; init; }

    /// <summary>The cursor from which a copy should resume. It is compared with the CopyStart that answers.</summary>
    public CopyCursor? ResumedFrom { get; init; }

    /// <summary>A copy is wanted for a reason that positions do not show: a resync, a wider filter, or a log that does not reach back.</summary>
    public bool CopyWanted { get; init; }

    /// <summary>
    /// The tables that were taken before, when a copy is wanted only for tables that are new to this node. Null when a copy is wanted for another reason.
    /// </summary>
    public TableFilter? WidenedFrom { get; init; }

    /// <summary>An operator asked for the copy. It brings everything, even what earlier copies left out.</summary>
    public bool ResyncWanted { get; init; }

    /// <summary>The last request was for such a copy.</summary>
    internal bool ResyncAsked { get; init; }

    /// <summary>The copy that was asked for leaves out rows that did not change after this time.</summary>
    public double? Since { get; init; }

    /// <summary>The number of the last request for a copy. A copy that begins with another number was asked for earlier, or not at all.</summary>
    public int CopyNumber { get; init; }

    /// <summary>The last request asked for a copy, after the coordinator had allowed it.</summary>
    public bool CopyTurn { get; init; }

    /// <summary>The end of the copy was handed to the writer and is not durable yet.</summary>
    public bool CopyEnding { get; init; }

    /// <summary>How many copies this session brought to their end.</summary>
    public int CopiesCompleted { get; init; }

    /// <summary>
    /// The peer's log must be applied up to this position before this node claims to have whole transactions only (rule 23). Null: nothing is lacking.
    /// </summary>
    public double? CatchUpTo { get; init; }

    /// <summary>The position for which this session already told the writer that it is reached.</summary>
    public double? SaidCaughtUp { get; init; }

    /// <summary>
    /// Requests of the handshake that the writer has not answered yet. At 0, what the peer said about changes of this node is stored. Originals say it with
    /// their answer to a request.
    /// </summary>
    public int? HandshakeLeft { get; init; }

    /// <summary>The peer was asked whether it has changes of this node that are lost here, and its answer is stored (rule 16).</summary>
    public bool OwnWritesAsked => HandshakeLeft <= 0 && (IsOurs || ((Phase is ReceivingPhase.Streaming or ReceivingPhase.Copying || AwaitsDatabase) && OwnWritesAskedAt is null));

    /// <summary>
    /// When an original was asked for writes of this node that are lost here. Null when it was not asked, has answered (v5), or has had enough time to begin to
    /// send them: 4.7 says neither how many it has nor that it has none.
    /// </summary>
    public double? OwnWritesAskedAt { get; init; }

    /// <summary>Requests handed to the writer and not yet answered.</summary>
    public int Pending { get; init; }

    public long PendingBytes { get; init; }

    public double? Confirmed { get; init; }

    internal ConfirmingPace Confirming { get; init; }

    /// <summary>A durable position that the peer was not told yet. Only while it streams, because a source takes the next confirmation for the end of its copy (rule 20).</summary>
    public double? Owed => Confirming.IsOwed && Phase == ReceivingPhase.Streaming ? Confirmed : null;

    public double LastReceived { get; init; }

    public double? LastReceivedAt { get; init; }

    public bool LastWasRecord { get; init; }

    /// <summary>The peer said that it has nothing more to send, so whatever it sends next is new.</summary>
    public bool Drained { get; init; }

    /// <summary>When there was progress last: a message arrived, or the writer answered.</summary>
    public double ProgressAt { get; init; }

    public bool MadeProgress { get; init; }

    /// <summary>
    /// An original announced no table of the database, so the database did not exist there yet. A copy that is asked for on this socket would be empty,
    /// whatever the database holds by then.
    /// </summary>
    public bool WasEmpty { get; init; }

    /// <summary>All tables that an original said the database has, whether they pass or not. A request for a copy names those that it is not for.</summary>
    public ImmutableHashSet<TableName> TheirTables { get; init; } = [];

    /// <summary>What an original said last of each table, from which <see cref="RemadeTables"/> tells that it made one again.</summary>
    internal ImmutableDictionary<TableName, TableOfOriginal> TablesSeen { get; init; } = ImmutableDictionary<TableName, TableOfOriginal>.Empty;

    /// <summary>
    /// A copy from an original was finished on this socket. The original may state no position for long, so this node then asks for its log and not for another
    /// copy.
    /// </summary>
    public bool HasCopied { get; init; }

    /// <summary>A copy of 4.7 has ended, and the stream that follows it is passed over until the next request is answered (<see cref="OriginalClock.RereadFrom"/>).</summary>
    internal bool AwaitsReread { get; init; }

    /// <summary>When an original was asked for its time, by this node's clock. Null when it was not asked, or has answered.</summary>
    public double? ClockAskedAt { get; init; }

    /// <summary>The time at which the copy that runs was asked for, by the original's clock or by this node's, whichever is earlier.</summary>
    public double? ClockAtCopy { get; init; }

    /// <summary>When v5 was last asked for its time because nothing had come for long (<see cref="V5Positions.OnTick"/>).</summary>
    public double QuietAskedAt { get; init; }

    /// <summary>How many messages came with a command, an element or a type of change that this version does not know.</summary>
    public long Unknown { get; init; }

    /// <summary>How often in a row the request was repeated because of an unknown name (rule 19).</summary>
    public int Repeats { get; init; }

    public long Transactions { get; init; }

    public long Records { get; init; }

    public long Dropped { get; init; }

    public long Quarantined { get; init; }

    /// <summary>Blobs of originals whose content has begun to come, and that no record has taken yet.</summary>
    public ImmutableDictionary<string, BlobProgress> Blobs { get; init; } = ImmutableDictionary<string, BlobProgress>.Empty;

    /// <summary>The last contents that records took, and when. An original does not send a file for a record while it sends it for another.</summary>
    internal ImmutableList<(string File, double At)> TakenBlobs { get; init; } = [];

    /// <inheritdoc cref="V5Handover.BlobTries"/>
    internal ImmutableDictionary<string, int> BlobTries { get; init; } = ImmutableDictionary<string, int>.Empty;

    /// <summary>Why the socket is about to be dialled anew (<see cref="V5Redial"/>); null while it stays.</summary>
    internal string? Leaving { get; init; }

    internal ProbeState Probe { get; init; }

    /// <summary>When the last piece of any blob came.</summary>
    public double BlobAt { get; init; }

    /// <summary>How many contents their sender could not read, or did not send in time.</summary>
    public long BlobFailures { get; init; }

    public double? BlobFailureAt { get; init; }

    public ImmutableList<AwaitingBlobs> Awaiting { get; init; } = [];

    /// <summary>The position to store and confirm once nothing waits for blobs any more.</summary>
    public double? Withheld { get; init; }

    /// <summary>The run that the last request asks for, and the one that is coming. A map of origins stands between two runs.</summary>
    internal Messages.MessageRun? AskedRun { get; init; }

    internal Messages.MessageRun? Run { get => field ?? AskedRun; init; }

    public SessionClose? End { get; init; }

    public bool IsOurs => Kind == PeerKind.Ours;

    /// <summary>
    /// The peer is one of ours and does not have this database, so nothing is asked for. A copy of nothing would only keep this node from serving others. The
    /// peer closes the socket when the database appears there, and this node dials again.
    /// </summary>
    public bool IsAbsentThere => Theirs is { } theirs && theirs.Incarnation == Incarnations.Absent;

    /// <summary>The socket is open, and the peer will say when it has the database. A v5 that names tables and does not answer may be stuck instead.</summary>
    public bool AwaitsDatabase => this is { Phase: ReceivingPhase.Waiting, IsAbsentThere: true } or { Phase: ReceivingPhase.Requested, Probe: ProbeState.Unanswered, WasEmpty: true };

    public bool AwaitsVersion => VersionAskedAt is not null;

    /// <summary>A write that is made at the peer now would come here at once.</summary>
    public bool IsFlowing => Phase == ReceivingPhase.Streaming && CatchUpTo is null;

    public static ReceivingState Start(ReceivingContext context) => new()
    {
        Context = context, Passing = PassingTables.All.Taking(context.Filter),
        CopyWanted = context.Before.WantsCopy, ResyncWanted = context.Before.WantsResync, BlobTries = context.Before.BlobTries, AwaySince = context.Before.AwaySince,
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
            case ReceivingEvent.Undecodable undecodable: ReceivingTurns.OnUndecodable(step, undecodable); break;
            case ReceivingEvent.Applied applied: ReceivingData.OnApplied(step, applied.Batch); break;
            case ReceivingEvent.TurnGiven turn: ReceivingTurns.OnTurn(step, turn.Copy); break;
            case ReceivingEvent.Yield: ReceivingTurns.OnYield(step); break;
            case ReceivingEvent.AskAgain: ReceivingTurns.OnAskAgain(step); break;
            case ReceivingEvent.DirectChanged direct: ReceivingTurns.OnDirect(step, direct.Others); break;
            case ReceivingEvent.MembersChanged members:
                step.State = step.State with { Members = members.Members };
                V5Origins.Follow(step);
                break;
            case ReceivingEvent.FilterChanged filter: ReceivingTurns.OnFilter(step, filter.Filter); break;
            case ReceivingEvent.ResyncAsked: ReceivingTurns.Resync(step); break;
            case ReceivingEvent.Tick: ReceivingDeadlines.OnTick(step); break;
        }

        V5Redial.CloseWhenDue(step);
        return step.Done();
    }
}

/// <summary>One step of the state machine while it is being made: the state and the effects so far.</summary>
internal sealed class ReceivingSteps(ReceivingState state, SessionMoment moment)
{
    private readonly ImmutableArray<ReceivingEffect>.Builder _effects = ImmutableArray.CreateBuilder<ReceivingEffect>();

    public ReceivingState State { get; set; } = state;

    public SessionMoment Moment { get; } = moment;

    public ReceivingContext Context => State.Context;

    public ReceivingStep Done() => new(State, _effects.DrainToImmutable());

    public void Add(ReceivingEffect effect) => _effects.Add(effect);

    public void Send(ControlFrame frame) => Add(new ReceivingEffect.Send(frame));

    public void Apply(CommitRequest? request, double? position, long bytes = 0)
    {
        State = State with { Pending = State.Pending + 1, PendingBytes = State.PendingBytes + bytes };
        Add(new ReceivingEffect.Apply(request is null ? null : request with { Bytes = bytes }, position, bytes));
    }

    public void Alarm(string text) => Add(new ReceivingEffect.Alarm(text));

    public void Close(SessionClose close)
    {
        if (close.Disconnect) Send(ControlFrame.Disconnect.Instance);
        State = State with { Phase = ReceivingPhase.Ended, End = close };
        Add(new ReceivingEffect.Close(close));
    }
}
