using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;

namespace Harper.Core.Membership;

/// <summary>The release whose features all members support (ADR 61).</summary>
internal sealed class ClusterVersion
{
    public static readonly Version V010 = new(0, 1, 0), V020 = new(0, 2, 0), V030 = new(0, 3, 0), V040 = new(0, 4, 0), V050 = new(0, 5, 0);

    /// <summary>The latest release that added a capability.</summary>
    public static readonly Version Own = V050;

    /// <summary>Harper (Node.js) receives nothing that depends on the cluster version, so it sorts above all releases.</summary>
    public static readonly Version NodeJs = new(int.MaxValue, 0, 0);

    private static readonly string[] CapabilitiesOf040 =
    [
        WireCapabilities.OnlineSchemas, WireCapabilities.ExtendedSchemas, WireCapabilities.WriteIntents,
        WireCapabilities.TableRenames, WireCapabilities.ReadLeases, WireCapabilities.ReplicaRole, WireCapabilities.PersonRoles,
    ];

    private readonly Version _oldest;

    /// <param name="peers">The release of each other member, or null if no node has seen it.</param>
    /// <param name="finalized">The latest release that all members have run at the same time.</param>
    public ClusterVersion(ImmutableSortedDictionary<NodeName, Version?> peers, Version? finalized)
    {
        Peers = peers;
        _oldest = peers.Values.Append(Own).Min()!;

        // A node that is still joining must not turn features off, unless the cluster has admitted an older node too.
        if (!Unknown.Any()) Active = _oldest;
        else if (finalized <= _oldest) Active = finalized;
        ReadsCounterRuns = !peers.IsEmpty && IsAtLeast(V050) && !peers.ContainsValue(NodeJs);
    }

    public ImmutableSortedDictionary<NodeName, Version?> Peers { get; }

    /// <summary>Null: a member may run any release.</summary>
    public Version? Active { get; }

    /// <summary>A single node needs no runs, so it keeps its file format.</summary>
    public bool ReadsCounterRuns { get; }

    public IEnumerable<NodeName> Unknown => Running(null);

    /// <summary>The release that a handshake shows. A later release than this one looks like <see cref="Own"/>.</summary>
    public static Version ReleaseOf(PeerAnnouncement? announcement)
    {
        if (announcement is not { Capabilities: var announced }) return NodeJs;
        if (!announced.Contains(WireCapabilities.Consensus)) return V010;
        if (!announced.Contains(WireCapabilities.Schemas)) return V020;
        if (!CapabilitiesOf040.All(announced.Contains)) return V030;
        return announced.Contains(WireCapabilities.Release5) ? V050 : V040;
    }

    public bool IsAtLeast(Version release) => Active >= release;

    /// <summary>Whether a peer is known to run this release of Harper for .NET, or a later one.</summary>
    public bool Runs(NodeName peer, Version release) =>
        Peers.GetValueOrDefault(peer) is { } known && known >= release && known != NodeJs;

    public IEnumerable<NodeName> Running(Version? release) => Peers.Where(peer => peer.Value == release).Select(peer => peer.Key);

    /// <summary>The members that are known to run an earlier release.</summary>
    public IEnumerable<NodeName> Before(Version release) => _oldest >= release ? []
        : Peers.Where(peer => peer.Value is { } known && known < release).Select(peer => peer.Key);
}
