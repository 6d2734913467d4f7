using System.Collections.Immutable;
using Akka.Actor;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Time;

namespace Harper.Actors.Peers;

/// <summary>What PeersActor and its children need.</summary>
public sealed record PeersServices
{
    public required MembershipView View { get; init; }

    public required IDatabaseDirectory Databases { get; init; }

    public required IPeerTransport Transport { get; init; }

    public required PeerBoard Board { get; init; }

    public required IClock Clock { get; init; }

    /// <summary>Makes the SessionCoordinatorActor, a child of PeersActor. Null only in specs without sessions.</summary>
    public Props? Coordinator { get; init; }

    /// <summary>Makes the ComparisonActor, a child of PeersActor. Null: tables are not compared with peers.</summary>
    public Props? Comparison { get; init; }

    internal Props? BlobFetching { get; init; }

    /// <summary>Makes the ClocksActor, a child of PeersActor. Null: clocks are not compared.</summary>
    public Props? Clocks { get; init; }

    /// <summary>Makes the ResidencyActor, a child of PeersActor. Null: the records of spread tables stay where they are.</summary>
    public Props? Residency { get; init; }

    /// <summary>Makes the CallsActor, a child of PeersActor. Null only in specs without calls.</summary>
    internal Props? Calls { get; init; }

    /// <summary>Where the LeafActor, a child of PeersActor, says what goes wrong. Null: this node is no leaf.</summary>
    internal LeafTroubles? Leaf { get; init; }

    /// <summary>What lies below <see cref="Transport"/>, for the PrivatePathsActor. Null: this node is in no private network.</summary>
    internal Links.PrivateTransport? Private { get; init; }

    /// <summary>For the LinkMonitorActor. Null: failed links are not tunneled.</summary>
    internal Tunnels.TunnelTransport? Tunnels { get; init; }

    /// <summary>Says how the actors of connections are made, given the coordinator.</summary>
    public required Func<IActorRef, PeerConnections> Connections { get; init; }

    /// <summary>Every acknowledged write of this node is on disk (<c>storage.durability: sync</c>).</summary>
    public bool Synced { get; init; } = true;

    public PeerSocketSettings Sockets { get; init; } = new();

    /// <summary>The headers of the upgrade request when a peer is dialled: credentials that are kept for that peer.</summary>
    public Func<NodeName, ImmutableArray<KeyValuePair<string, string>>> HeadersFor { get; init; } = _ => [];

    public ReconnectPolicy Reconnect { get; init; } = ReconnectPolicy.Default;

    /// <summary>How long connecting and upgrading may take together.</summary>
    public TimeSpan DialDeadline { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long connections have to close before they are cut.</summary>
    public TimeSpan CloseDeadline { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>A random number from 0 up to 1, which varies the delay before the next dial.</summary>
    public Func<double> Chance { get; init; } = Random.Shared.NextDouble;

    public NodeName Self => View.Settings.Self;

    /// <summary>The tables that may go to a peer now. Its plan does not say that of a database that is younger than the plan, or not here yet.</summary>
    internal TableFilter SendsTo(PeerPlan plan, DatabaseName database) =>
        View.Current is var now && now.Plan.Find(plan.Peer) is null ? plan.SendsFor(database) : now.LinkWith(plan.Peer, Local(database)).SessionSends;

    internal Core.Edges.RowFilter? RowsWith(NodeName peer, DatabaseName database) =>
        database.IsSystem ? null : View.Current.LinkWith(peer, Local(database)).Rows?.Filter;

    internal TableFilter DeclinedFrom(NodeName peer, DatabaseName database) => View.Current.LinkWith(peer, Local(database)).DeclinedFrom(peer);

    internal LocalDatabase Local(DatabaseName name) => Databases.Find(name) is { } handle ? LocalDatabase.Of(handle.Engine.Catalog) : new LocalDatabase(name, []);
}

/// <summary>How PeerActor makes the actors of its connections: the real ones in production, others in specs.</summary>
public sealed record PeerConnections(Func<ReceivingConnection, Props> Receiving, Func<SendingConnection, Props> Sending);
