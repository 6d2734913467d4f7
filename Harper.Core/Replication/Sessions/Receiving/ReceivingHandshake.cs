using Harper.Core.Edges;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Takes a session from the open socket to the known peer, and chooses its dialect.</summary>
internal static class ReceivingHandshake
{
    public static void Opened(ReceivingSteps step)
    {
        step.Progressed();
        step.Send(EdgeGreeting.With(Greeting.OfDialler(step.Context, step.Moment), step.Context.Rows));
    }

    public static void OnName(ReceivingSteps step, ControlFrame.PeerName name)
    {
        var context = step.Context;
        if (name.Node == context.Self)
        {
            step.Close(new SessionClose(ConnectionEndKind.ForGood, SessionClose.Policy, "Should not connect to self", Disconnect: true));
            return;
        }

        if (name.Node != context.Peer)
        {
            step.Alarm($"{context.Peer} says that it is {name.Node}: a node must announce the name under which it is listed");
            step.Close(new SessionClose(ConnectionEndKind.ForGood, SessionClose.Policy, "Node name mismatch", Disconnect: true));
            return;
        }

        // A second NODE_NAME on a socket says nothing new.
        if (step.State.Phase != ReceivingPhase.Naming) return;
        if (EdgeGreeting.Refusal(name, context.Rows, context.Self) is { } refusal)
        {
            step.Close(refusal);
            return;
        }

        step.Named(Dialect.Of(name), Greeting.AnnouncementIn(name));
        step.Dialect.OnNamed(step, name);
    }
}
