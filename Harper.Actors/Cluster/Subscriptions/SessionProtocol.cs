using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Harper.Core.Identity;

namespace Harper.Actors.Subscriptions;

/// <summary>What has happened to a connection since it began to rest.</summary>
internal enum RestNews
{
    None,

    /// <summary>Only figures of its status have moved, or positions in changes that it does not carry.</summary>
    Minor,
    Work,
}

/// <summary>
/// Messages from connection actors to the coordinator. It answers with events of their state machines: ReceivingEvent.TurnGiven, Yield, AskAgain and
/// DirectChanged, SendingEvent.SourcesChanged, OwnCopyChanged and SchemaChanged.
/// </summary>
internal static class SessionProtocol
{
    public interface ICommand;

    /// <summary>The connection that sends this takes part until it stops.</summary>
    /// <param name="Receives">True for a socket that this node dialled and receives on; false for one that the peer dialled and this node serves.</param>
    public sealed record Join(DatabaseName Database, NodeName Peer, bool Receives) : ICommand;

    /// <summary>The session decides nothing by who the members are, or which of them are away, so it need not hear of each that comes.</summary>
    public sealed record IgnoresMembers : ICommand;

    public sealed record AskTurn(bool Copy) : ICommand;

    public sealed record PassTurn : ICommand
    {
        public static readonly PassTurn Instance = new();
    }

    public sealed record CopyEnded : ICommand
    {
        public static readonly CopyEnded Instance = new();
    }

    /// <summary>The connection has stopped its timers. It is told <see cref="Stirred"/> once, when it has news, or after half a minute.</summary>
    /// <param name="News">Called on the coordinator's thread.</param>
    /// <param name="Interval">How often to look.</param>
    public sealed record Rests(Func<RestNews> News, TimeSpan Interval) : ICommand, INoSerializationVerificationNeeded;

    public sealed record Stirred : INotInfluenceReceiveTimeout, IDeadLetterSuppression
    {
        public static readonly Stirred Instance = new();
    }

    /// <summary>The members have changed, or what may flow between them and this node.</summary>
    /// <param name="Behind">Hub → its leaves that are no neighbours of this node.</param>
    public sealed record MembersMoved(ImmutableDictionary<NodeName, ImmutableHashSet<NodeName>> Behind) : ICommand;

    /// <summary>A database was made, dropped, or has changed tables. Sent from the databases' own threads.</summary>
    internal sealed record SchemaChanged(DatabaseName Database) : IDeadLetterSuppression;
}
