using System.Collections.Immutable;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;

namespace Harper.Core.Sessions;

/// <summary>A request as a dialect has planned it.</summary>
/// <param name="Resumes">The copy that should go on; null: a copy begins, or none is asked for.</param>
/// <param name="Since">The copy leaves out rows that did not change after this time.</param>
internal readonly record struct PlannedRequest(ControlFrame.SubscriptionRequest Frame, CopyCursor? Resumes, double? Since);

/// <summary>What a receiving session does differently from one dialect to another. A dialect has no fields: it keeps its state in the session's.</summary>
internal abstract class ReceivingDialect
{
    /// <summary>Each change names the one before it of its origin, so that the writer can find gaps.</summary>
    public abstract bool ChainsChanges { get; }

    /// <summary>Stored positions may not show for long that a copy has ended. So a second copy on one socket needs a reason of its own.</summary>
    public virtual bool CopiesOnce => false;

    /// <summary>The peer copies rows from before the start time too, so they are left out here.</summary>
    public virtual bool CopiesOldRows => false;

    /// <summary>A copy brings the notes that are kept with rows. Otherwise a message within a copy is left out.</summary>
    public virtual bool CopiesNotes => false;

    /// <summary>A message has a version of its own. Otherwise its version may be anybody's.</summary>
    public virtual bool VersionsMessages => true;

    /// <summary>False: <see cref="Leaves"/> ends the socket in place of a second request.</summary>
    public virtual bool TakesSecondRequest => true;

    /// <summary>Ends the handshake, and asks for a turn once the peer is known well enough.</summary>
    public abstract void OnNamed(ReceivingSteps step, ControlFrame.PeerName name);

    /// <summary>Whether the peer has said how far it has changes of this node (rule 16).</summary>
    public virtual bool HasToldOwnWrites(ReceivingState state) => true;

    /// <summary>Whether only a copy from this peer brings back changes of this node that are lost here.</summary>
    public virtual bool HasLostWrites(ReceivingSteps step) => false;

    public virtual bool AwaitsDatabase(ReceivingState state) => false;

    public virtual bool MayAskTurn(ReceivingState state) => true;

    /// <summary>Whether the stored positions call for a copy.</summary>
    public abstract bool NeedsCopy(ReceivingSteps step);

    /// <summary>Called before the session asks for a turn to copy. True: the dialect has to find something out first.</summary>
    public virtual bool DefersCopy(ReceivingSteps step) => false;

    /// <summary>Builds the request, and sends what must go before it.</summary>
    /// <param name="from">A position that the dialect itself has asked for, in place of the stored one.</param>
    public abstract PlannedRequest PlanRequest(ReceivingSteps step, bool copy, double? from);

    public virtual void OnRequested(ReceivingSteps step, bool copy) { }

    /// <summary>Called before a request is withdrawn or replaced. True: the socket is dialled anew instead.</summary>
    public virtual bool Leaves(ReceivingSteps step, string reason) => false;

    public virtual bool IsLeaving(ReceivingState state) => false;

    /// <summary>Called for what looks like the answer to a request for the log. False: the stream does not begin with it.</summary>
    public virtual bool TakesAnswer(ReceivingSteps step) => true;

    /// <summary>The origins whose changes should not come from this peer.</summary>
    public virtual ImmutableHashSet<Identity.NodeName> Unwanted(ReceivingSteps step) => step.Relay.Unwanted;

    /// <summary>Other nodes than before send directly, while the session streams.</summary>
    public virtual void OnDirect(ReceivingSteps step) => ReceivingRequests.FollowExcluded(step);

    public virtual void OnMembers(ReceivingSteps step) { }

    /// <summary>Whether a known message has a form that this dialect should not have.</summary>
    public virtual bool IsStrange(ControlFrame frame) => false;

    /// <summary>A control message that <see cref="ReceivingFrames"/> leaves to the dialect.</summary>
    public abstract void OnFrame(ReceivingSteps step, ControlFrame frame);

    public abstract void OnSchema(ReceivingSteps step, ControlFrame.DbSchema schema);

    public abstract void OnTable(ReceivingSteps step, AnnouncedTable table, int id);

    public virtual void OnMap(ReceivingSteps step, ControlFrame.NodeNameToIdMap map)
    {
        ReceivingRequests.OnMap(step);
        ReceivingRelay.OnMap(step, map);
    }

    /// <summary>The peer has stated a position without data.</summary>
    public abstract void OnPosition(ReceivingSteps step, double position);

    /// <summary>The peer has closed a floor of its own changes.</summary>
    public virtual void OnFloor(ReceivingSteps step, ClosedFloor floor) { }

    /// <summary>The transactions of a message, in the terms of this node.</summary>
    public virtual ImmutableArray<ReceivedTransaction> Translate(ReceivingSteps step, ImmutableArray<ReceivedTransaction> transactions) => transactions;

    /// <summary>Called for each transaction and for each message of copied rows, before it is taken.</summary>
    public virtual void OnChanges(ReceivingSteps step, ReceivedTransaction transaction) { }

    /// <summary>Takes a transaction of the peer's log.</summary>
    public abstract void OnStreamed(ReceivingSteps step, ReceivedTransaction transaction, long bytes);

    /// <summary>Whether the copy that begins so is the one that the last request asked for.</summary>
    public virtual bool Answers(ReceivingState state, ControlFrame.CopyStart start) => true;

    public virtual void OnCopyUnanswered(ReceivingSteps step) { }

    /// <summary>The incarnation of the peer's database, as the cursor of a copy stores it.</summary>
    public abstract Guid IncarnationOf(ReceivingState state);

    public virtual bool IsCopied(ReceivingState state, ReceivedTransaction transaction) => transaction.IsCopy;

    /// <summary>Whether the copy ends with these rows. <see cref="OnLastRows"/> is called once they are handed to the writer.</summary>
    public virtual bool AreLastRows(ReceivedTransaction rows) => false;

    public virtual void OnLastRows(ReceivingSteps step, ReceivedTransaction rows) { }

    /// <summary>Takes a copied row that refers to blobs. It is merged separately from the chunk that it came in.</summary>
    public abstract void OnRowWithBlobs(ReceivingSteps step, ReceivedTransaction row);

    /// <summary>Hands the end of the running copy to the writer.</summary>
    public abstract void OnCopyComplete(ReceivingSteps step, ControlFrame.CopyComplete complete);

    /// <summary>The copy is durable, and no other is wanted.</summary>
    public virtual void AfterCopy(ReceivingSteps step) { }

    /// <summary>Whether durable positions must not be confirmed now.</summary>
    public virtual bool ForbidsConfirming(ReceivingState state) => false;

    /// <summary>Whether the peer gives up what this node has confirmed: it trims its log, drops rows and tombstones, or leaves the cluster.</summary>
    public virtual bool ReliesOnConfirmations => false;

    /// <summary>Whether the peer hears with each confirmation how far this node's run has come (rule 47).</summary>
    public virtual bool TakesRuns(ReceivingState state) => false;

    /// <summary>Called first at each tick.</summary>
    public virtual void OnTick(ReceivingSteps step) { }

    /// <summary>Looks at the dialect's own deadlines. True: one has passed, which ends this tick.</summary>
    public virtual bool OnDeadlines(ReceivingSteps step, double idle) => false;

    /// <summary>Called last at a tick, when the session streams and nothing is pending.</summary>
    public virtual void OnIdle(ReceivingSteps step, double idle) { }

    /// <summary>Whether the dialect waits for no time to pass.</summary>
    public virtual bool Rests(ReceivingState state, double now) => false;

    public abstract double ProgressDeadline(SessionDeadlines deadlines);

    /// <summary>After so many milliseconds of silence a peer counts as having no backlog, although it has not said so.</summary>
    public virtual double SilenceOfLevelPeer(SessionDeadlines deadlines) => deadlines.Progress;

    public virtual void AfterEvent(ReceivingSteps step) { }
}
