using System.Collections.Immutable;
using Akka.Actor;
using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Time;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Peers;

/// <summary>What all peer connections of a node share.</summary>
public sealed record ConnectionServices
{
    public required NodeName Self { get; init; }

    /// <summary>Identifies the node's root folder; announced to peers that run this system (rule 17).</summary>
    public required Guid NodeId { get; init; }

    public required IDatabaseDirectory Databases { get; init; }

    public required IPeerOperations Operations { get; init; }

    public required IClock Clock { get; init; }

    public required ConnectionSettings Settings { get; init; }

    /// <summary>Is told what peers confirm, for writes that wait for it; null where no write waits.</summary>
    public PeerConfirmations? Confirmations { get; init; }

    /// <summary>Null: no table is spread.</summary>
    public SpreadTables? Spread { get; init; }

    /// <summary>Told what a peer announces.</summary>
    internal Action<NodeName, ControlFrame.PeerName>? Met { get; init; }

    /// <summary>The nodes that were removed from the cluster, as of now.</summary>
    internal Func<ImmutableHashSet<NodeName>> Removed { get; init; } = () => [];

    internal Func<NodeName, DatabaseName, bool> IsFirstHubOf { get; init; } = (_, _) => false;

    /// <summary>Whether a peer shares the log of the consensus with this node.</summary>
    internal Func<NodeName, bool> Votes { get; init; } = _ => false;

    public required InboundBudget Budget { get; init; }

    /// <summary>The node's one <see cref="Subscriptions.SessionCoordinatorActor"/>, a child of PeersActor.</summary>
    public required IActorRef Coordinator { get; init; }

    /// <summary>Which databases replicate, as of now (<c>replication.databases</c>).</summary>
    public required Func<ReplicatedDatabases> Replicated { get; init; }

    /// <summary>
    /// Which tables of a database may be sent to a peer, as of now. A peer that is no member but was let in by credentials may have everything that replicates.
    /// </summary>
    public required Func<NodeName, LocalDatabase, TableFilter> Sends { get; init; }

    /// <summary>Which tables of a database may be taken from a peer, as of now.</summary>
    public required Func<NodeName, LocalDatabase, TableFilter> Receives { get; init; }

    /// <summary>What this node announces beside the capabilities of its version.</summary>
    internal Func<IEnumerable<string>> Traits { get; init; } = () => [];

    internal ControlFrame WithTraits(ControlFrame frame) => frame is ControlFrame.PeerName { Announcement: { } ours } name
        ? name with { Announcement = ours with { Capabilities = ours.Capabilities.AddRange(Traits()) } }
        : frame;
}
