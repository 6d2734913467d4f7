using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Actors.Membership;

/// <summary>Messages to MembershipActor, and its answers.</summary>
public static class MembershipProtocol
{
    public interface ICommand;

    public interface IEvent;

    /// <summary>
    /// Write attributes of a node record as a patch; a record that was removed comes back. Answered with <see cref="Written"/> or <see cref="Failed"/>.
    /// </summary>
    public sealed record WriteRecord(NodeName Name, ImmutableArray<NodeField> Changes) : ICommand;

    /// <summary>
    /// Write two records in one commit: this node's own, with the terms agreed with the peer, and the peer's. Records that were removed come back. Answered as
    /// <see cref="WriteRecord"/>.
    /// </summary>
    public sealed record Introduce(NodeName Peer, ImmutableArray<NodeField> Changes, PeerTerms Terms) : ICommand;

    /// <summary>Give this node empty databases, because it was removed and is about to rejoin (rule 25). Answered as <see cref="WriteRecord"/>.</summary>
    public sealed record SetAside : ICommand
    {
        public static readonly SetAside Instance = new();
    }

    /// <summary>Delete a node record; the deletion gossips. Answered as <see cref="WriteRecord"/>.</summary>
    public sealed record DeleteRecord(NodeName Name) : ICommand;

    /// <summary>
    /// Replace the configured routes at once (D35). <paramref name="Explicit"/> lists the peers that are newly named; if there are any and this node was
    /// removed, it becomes a member again.
    /// </summary>
    public sealed record SetRoutes(ImmutableArray<JsonElement> Routes, ImmutableArray<NodeName> Explicit) : ICommand;

    public sealed record Written(bool Changed) : IEvent;

    public sealed record Failed(string Reason) : IEvent;

    /// <summary>A peer has announced a release that the node records may lack.</summary>
    internal sealed record ReleaseAnnounced
    {
        public static readonly ReleaseAnnounced Instance = new();
    }

    /// <summary>The view holds a new authority of this node's certificate.</summary>
    internal sealed record AuthorityMoved
    {
        public static readonly AuthorityMoved Instance = new();
    }
}
