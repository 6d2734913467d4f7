using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Actors.Membership;

/// <summary>Holds the cluster version, and the announcements that MembershipActor has yet to store. Safe for any thread.</summary>
internal sealed class MemberVersions(NodeName self)
{
    private readonly Lock _lock = new();
    private StoredVersions _stored = new(NodeRecords.Empty, DialPlan.Nobody(self));
    private ImmutableDictionary<NodeName, AnnouncedRelease> _announced = [];
    private volatile ClusterVersion? _cluster;

    public ClusterVersion Cluster
    {
        get
        {
            if (_cluster is { } known) return known;
            lock (_lock) return _cluster ??= _stored.With(_announced);
        }
    }

    public void Load(NodeRecords records, DialPlan plan)
    {
        var stored = new StoredVersions(records, plan);
        lock (_lock) (_stored, _cluster) = (stored, null);
    }

    /// <returns>False: the release was known.</returns>
    public bool Note(NodeName peer, Version release)
    {
        lock (_lock)
        {
            if (_announced.GetValueOrDefault(peer).Release == release && Cluster.Peers.GetValueOrDefault(peer) == release) return false;
            (_announced, _cluster) = (_announced.SetItem(peer, new AnnouncedRelease(release)), null);
            return true;
        }
    }

    /// <summary>What to write to this node's record. The loaded records must include its last write.</summary>
    public ImmutableArray<NodeField> OwnChanges(bool isQuiet)
    {
        lock (_lock) return _stored.OwnChanges(_announced = _stored.Reconcile(_announced), isQuiet);
    }
}
