using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>What a sending session does differently from one dialect to another. A dialect has no fields: it keeps its state in the session's.</summary>
internal abstract class SendingDialect
{
    /// <summary>The peer understands the options of tables, such as expiry and residency.</summary>
    public abstract bool KnowsOptions { get; }

    /// <summary>The peer takes no copy that it did not ask for, and asks for one whenever it needs one.</summary>
    public abstract bool AsksForItsCopies { get; }

    /// <summary>The peer confirms the last transactions also when no more follow.</summary>
    public abstract bool ConfirmsAll { get; }

    /// <summary>The dialect reads <see cref="SendingContext.Removed"/> between requests too, so that must be kept up to date.</summary>
    public virtual bool WatchesRemovals => false;

    /// <summary>A running stream can leave out further origins (<see cref="LogSelection.Narrow"/>).</summary>
    public virtual bool Narrows => false;

    /// <summary>The peer waits patiently while this node is still empty.</summary>
    public virtual bool WaitsForFirstCopy => false;

    /// <summary>The dialect waits for no time to pass.</summary>
    public virtual bool Rests => false;

    /// <summary>Whether a peer that named itself so may ask before it can take anything.</summary>
    public virtual bool MayNotListen(ControlFrame.PeerName name) => false;

    /// <summary>Called for each request before it is taken.</summary>
    public virtual void OnRequest(SendingSteps step, ControlFrame.SubscriptionRequest request) { }

    /// <summary>Whether the socket serves a third node's changes alone. What the peer confirms there says nothing about this node's changes.</summary>
    public virtual bool IsRelay(SendingState state) => false;

    public virtual bool AsksForCopy(SubscriptionEntry first) => first.CopyResume is not null;

    /// <summary>Closes the socket, and returns true, when what the peer was told at the handshake holds no more.</summary>
    public virtual bool ClosesOutdated(SendingSteps step) => false;

    /// <summary>The database that the peer dialled for exists by now. The peer dials again and finds it.</summary>
    public virtual void OnCreated(SendingSteps step) => step.Close(SessionClose.Resume("the database exists now"));

    /// <summary>Answers a request for what must not flow.</summary>
    public virtual void Refuse(SendingSteps step, ControlFrame.SubscriptionRequest request) =>
        step.Close(new SessionClose(ConnectionEndKind.Refused, SessionClose.Policy, $"Unauthorized database subscription to {step.Context.Database}"));

    /// <summary>The tables for which this node must remember that they were given (rule 20).</summary>
    public abstract TableFilter Offered(SendingContext context, ControlFrame.SubscriptionRequest request);

    /// <summary>An answer that needs no wait although this node copies the database itself; null when there is none.</summary>
    public virtual SendAnswer? AnswerAtOnce(SendingSteps step, ControlFrame.SubscriptionRequest request) => null;

    /// <summary>Why the peer gets a copy whatever it asks for; null when it need not.</summary>
    public virtual string? ReasonToCopy(SendingState state, ControlFrame.SubscriptionRequest request) => null;

    /// <summary>Decides how a request is served: by the log or by a copy, from where, and what of it (rules 12, 13, 15, 21).</summary>
    /// <param name="copy">Why the peer must get a copy from the beginning, whatever it asks for; null when it need not.</param>
    /// <param name="added">The tables that must be copied, when the peer can follow the others from where it stands; null: all.</param>
    public abstract SendAnswer Plan(
        SendingContext context, NodeName peer, ControlFrame.SubscriptionRequest request, ReplicationPositions positions, string? copy, TableFilter? added);

    /// <summary>Called before a whole copy is sent. True: it must wait.</summary>
    public virtual bool DefersCopy(SendingSteps step) => false;

    /// <summary>Whether a copy to the peer must wait for the end of this node's own copy from that peer.</summary>
    public virtual bool AwaitsMerge(CopyCursor own) => false;

    /// <summary>Called before the answer to a request is sent.</summary>
    public virtual void OnServing(SendingSteps step) { }

    public virtual void OnCopy(SendingSteps step, ControlFrame.SubscriptionRequest request, CopyPlan plan, TableFilter offered) { }

    /// <summary>The plan with which the stream goes on when other nodes are excluded; null: the dialect has served the request anew.</summary>
    /// <param name="isMore">The peer may lack changes that the stream has passed.</param>
    /// <param name="anew">This node's own copy has ended since the stream was planned.</param>
    public virtual SendPlan? Continue(SendingSteps step, SendPlan serving, ImmutableHashSet<NodeName> excluded, bool isMore, bool anew) =>
        serving with { Excluded = excluded };

    public virtual void OnConfirmed(SendingSteps step) { }

    /// <summary>
    /// This node began to copy the database while it streams, or that copy ended. While it copies, its log lacks some of what is merged here, and afterwards it
    /// begins higher. So the subscriber must ask anew.
    /// </summary>
    public virtual void OnOwnCopy(SendingSteps step, bool copying) =>
        step.Close(SessionClose.Resume(copying ? "the database is being copied" : OwnSupply.Copied));

    /// <summary>The peer confirmed the copy, or had time enough. What came here since is served once this node's own copy is complete.</summary>
    public virtual void EndConfirming(SendingSteps step) => step.Close(SessionClose.Resume(OwnSupply.Copied));

    /// <summary>The log no longer has what the stream needs.</summary>
    public virtual void OnGap(SendingSteps step, string reason) => step.Close(SessionClose.Resume(reason));

    /// <summary>The writer believes that changes of this node are lost here. The peer asks anew, by the new incarnation.</summary>
    public virtual void OnBelieved(SendingSteps step, string claim) => step.Close(SessionClose.Resume(claim));

    /// <summary>The writer does not believe it. The peer is told so, and dials slowly.</summary>
    public virtual void OnDisbelieved(SendingSteps step, string claim, string refusal)
    {
        step.Note($"{step.State.Named} is not served: {refusal}", isAlarm: true);
        step.Close(new SessionClose(ConnectionEndKind.Refused, SessionClose.Policy, Admission.Cut($"not believed: {claim}")));
    }

    public virtual void OnTick(SendingSteps step) { }
}
