using Akka.Actor;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Storage;
using Harper.Core.Time;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Consensus;

/// <summary>What the consensus works with.</summary>
internal sealed record ConsensusParts
{
    public required MembershipView View { get; init; }

    public required IPeerTransport Transport { get; init; }

    public required PeerSocketSettings Sockets { get; init; }

    public required IDatabaseDirectory Databases { get; init; }

    /// <summary>Starts an actor below the node.</summary>
    public required Func<Props, string, Task> Adopt { get; init; }

    public required IStoreFactory Stores { get; init; }

    public required string Folder { get; init; }

    public required IClock Clock { get; init; }

    public required ILogger Log { get; init; }

    /// <summary>Whether a member has announced that it can; null: it was not met yet.</summary>
    public Func<NodeName, bool?> CanVote { get; init; } = _ => null;

    public IReadOnlyDictionary<AgreedTopic, Func<IAgreedMachine>> Machines { get; init; } = new Dictionary<AgreedTopic, Func<IAgreedMachine>>();

    /// <summary>After so many entries a snapshot takes their place.</summary>
    public int SnapshotEntries { get; init; } = 4096;

    public NodeName Self => View.Settings.Self;
}
