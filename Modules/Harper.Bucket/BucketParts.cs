using Harper.Actors.Cluster;
using Harper.Actors.Membership;
using Harper.Actors.Node;
using Harper.Core.Buckets;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Storage;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Buckets;

/// <summary>Opens a store as the database of a node, for a restore: nothing is synced, and no border is guarded.</summary>
internal delegate DatabaseEngine OpenReplica(IOrderedStore store, DatabaseName name, NodeName node, double now);

/// <summary>The applications that a node runs.</summary>
internal interface IApplicationFiles
{
    /// <summary>Changes with any of them. Empty: there are none.</summary>
    Guid Version { get; }

    Task PackAsync(Stream to, CancellationToken cancellation);
}

/// <summary>What the host gives to the bucket of a node.</summary>
internal sealed record BucketParts(NodeServices Node, MembershipView Members, OtherNodes Others, IApplicationFiles Applications)
{
    /// <summary>The bucket of the configuration, which no operation and no peer replaces.</summary>
    public BucketNaming? Configured { get; init; }

    public required TimeSpan Interval { get; init; }

    public required ChainRetention Retention { get; init; }

    /// <summary>The bucket lies inside the strict places of this node, which therefore neither takes one from a peer nor passes its own on.</summary>
    public bool IsInPlace { get; init; }

    /// <summary>What goes to a bucket that a peer has named: none, data or all.</summary>
    public required string FromPeers { get; init; }

    /// <summary>Holds the naming and the last segment. Only its owner may read it.</summary>
    public required string Folder { get; init; }

    /// <summary>Where checks and undos rebuild databases.</summary>
    public required string Scratch { get; init; }

    public required Func<BucketNaming, SealedBucket> Open { get; init; }

    public required OpenReplica OpenReplica { get; init; }

    public required ILogger Log { get; init; }

    public string Era => NewIdentity.EraOf(Members.Current.Records);

    public double Now => Node.Clock.NowMs;
}
