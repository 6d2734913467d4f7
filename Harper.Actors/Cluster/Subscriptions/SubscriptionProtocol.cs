using Harper.Core.Identity;
using Harper.Core.Sessions;

namespace Harper.Actors.Subscriptions;

/// <summary>Messages between a sending connection and its SubscriptionActor.</summary>
internal static class SubscriptionProtocol
{
    public interface ICommand;

    public interface IEvent;

    /// <summary>End the stream. The actor stops when nothing of the stream can reach the socket any more.</summary>
    public sealed record Stop : ICommand
    {
        public static readonly Stop Instance = new();
    }

    /// <summary>All rows of the copy were sent; the log follows.</summary>
    public sealed record CopySent : IEvent
    {
        public static readonly CopySent Instance = new();
    }

    /// <summary>A stream that was stopped could not finish its blobs, so no other may follow on the socket (<see cref="StreamStop"/>).</summary>
    public sealed record BlobsCut(string Reason) : IEvent;

    /// <summary>The stream ended although it was not stopped.</summary>
    public sealed record Broken(string Reason, double? OwnSeen, bool IsGap = false) : IEvent;
}

/// <summary>What a subscription streams.</summary>
/// <param name="Copy">What is copied before the log is streamed; null: the log is streamed at once.</param>
internal sealed record SubscriptionWork(SendPlan Plan, CopyPlan? Copy, PeerKind Kind, NodeName Peer = default)
{
    /// <summary>The peer may ask before it can take anything (<see cref="OriginalListening"/>).</summary>
    public bool MayNotListen { get; init; }
}
