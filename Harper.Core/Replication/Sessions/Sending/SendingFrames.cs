using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Handles the control messages of a subscriber.</summary>
internal static class SendingFrames
{
    public static void On(SendingSteps step, ControlFrame frame)
    {
        if (frame.IsOfLaterProtocol) step.CountUnknown();
        switch (frame)
        {
            case ControlFrame.PeerName name: OnName(step, name); break;
            case ControlFrame.SubscriptionRequest request:
                step.Dialect.OnRequest(step, request);
                SendingRequests.On(step, request);
                break;
            case ControlFrame.SubscriptionUpdate update: SendingRequests.OnUpdate(step, update); break;
            case ControlFrame.CommittedUpdate committed: SendingConfirmations.On(step, committed.Position); break;
            case ControlFrame.ByteCredit credit: step.Add(new SendingEffect.Credit(credit.UpTo)); break;
            case ControlFrame.OperationRequest operation: step.Add(new SendingEffect.RunOperation(operation)); break;
            case ControlFrame.GetRecord get:
                step.Add(new SendingEffect.ServeRecord(get, step.Context.Filter.Without(Membership.TableFilter.Only(step.Context.Rows?.Tables ?? []))));
                break;
            case ControlFrame.Disconnect:
                step.Close(new SessionClose(ConnectionEndKind.ForGood, 1000, "the peer said DISCONNECT"));
                break;
        }
    }

    /// <summary>The reason with which a node refuses a database that it does not replicate.</summary>
    public static string NotReplicated(DatabaseName database) => $"Access to database \"{database}\" is not permitted";

    private static void OnName(SendingSteps step, ControlFrame.PeerName name)
    {
        if (step.State.Phase != SendingPhase.Naming) return;
        var context = step.Context;
        if (name.Node == context.Self)
        {
            step.Close(new SessionClose(ConnectionEndKind.ForGood, SessionClose.Policy, "Should not connect to self", Disconnect: true));
            return;
        }

        if (!context.IsReplicated)
        {
            step.Close(new SessionClose(ConnectionEndKind.Refused, SessionClose.Policy, NotReplicated(context.Database)));
            return;
        }

        if (EdgeGreeting.Refusal(name, context.Rows, context.Self) is { } refusal)
        {
            step.Close(refusal);
            return;
        }

        step.Named(Dialect.Of(name), name);
        step.Send(EdgeGreeting.With(Greeting.OfAcceptor(context, step.Moment, name.Node), context.Rows, context.Declined));
        OwnSupply.OnHandshake(step);
        if (context.Database.IsSystem) step.Add(new SendingEffect.AnnounceDatabases(null));

        // The writer must check this before the peer copies from here. After that the peer has newer changes of this node, and no longer says that there were
        // others (rule 16).
        if (step.State.Theirs is not { } theirs || step.Moment is null) return;
        foreach (var claim in theirs.Claims) LostWriteClaims.Ask(step, claim);
    }
}
