namespace Harper.Actors.ControlPlane;

/// <summary>Marks the messages of the control plane. Of all messages of this system, only these are serialized for other nodes.</summary>
public interface IControlMessage;

/// <summary>
/// What nodes ask each other over the control plane. The messages are flat records of texts and numbers, so that no sender can nest them too deep.
/// </summary>
public static class ControlProtocol
{
    /// <summary>
    /// To the InspectionActor of another node: what are the actor at this path and those below it doing? Answered with <see cref="TreeSeen"/>.
    /// </summary>
    public sealed record SeeTree(string Path, long DeadlineMs) : IControlMessage;

    /// <param name="Actors">In the order of the tree, each after its parent; empty when there is no such actor.</param>
    /// <param name="Problem">Why there is no answer, or empty.</param>
    public sealed record TreeSeen(SeenActor[] Actors, string Problem) : IControlMessage;
}

/// <summary>One actor of another node.</summary>
/// <param name="Parent">Index of its parent in the answer; -1 for the first.</param>
public sealed record SeenActor(
    int Parent, string Path, string Kind, string State, SeenFigure[] Figures, int Restarts, int Queued, double AgeMs, bool Answered);

/// <param name="Form">n: none, b: yes or no, i: whole number, d: number, t: text.</param>
public sealed record SeenFigure(string Name, char Form, string Text);
