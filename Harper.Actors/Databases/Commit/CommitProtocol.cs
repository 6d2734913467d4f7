using Akka.Actor;
using Akka.Event;

namespace Harper.Actors.Commit;

/// <summary>Messages to the writer. Commit requests do not come as messages: they wait in its queue.</summary>
internal static class CommitProtocol
{
    /// <summary>Requests wait in the queue.</summary>
    public sealed record Wake : INotInfluenceReceiveTimeout, IDeadLetterSuppression
    {
        public static readonly Wake Instance = new();
    }

    /// <summary>Commit the requests in the queue, refuse new ones, then stop.</summary>
    public sealed record Drain
    {
        public static readonly Drain Instance = new();
    }
}
