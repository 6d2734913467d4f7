using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Membership;

/// <summary>The release that a peer has announced to this node.</summary>
/// <param name="WasStored">The records have agreed with it once. If they differ now, they have later news.</param>
internal readonly record struct AnnouncedRelease(Version Release, bool WasStored = false);

/// <summary>Reads the cluster version from the node records, and decides what this node adds to its own record (ADR 61).</summary>
internal sealed class StoredVersions
{
    public const string FinalizedField = "finalized_version";

    private readonly NodeRecords _records;
    private readonly DialPlan _plan;
    private readonly HashSet<NodeName> _peers;
    private readonly Dictionary<NodeName, VersionReport> _latest = [];
    private readonly HashSet<NodeName> _selfReporting = [];
    private readonly Version? _finalized;

    public StoredVersions(NodeRecords records, DialPlan plan)
    {
        (_records, _plan, _peers) = (records, plan, [.. plan.Peers.Keys]);
        foreach (var record in records.All)
        {
            if (plan.Omitted > 0 && record.Name != plan.Self) _peers.Add(record.Name);
            if (Version.TryParse(record.Find(FinalizedField)?.ToString(), out var finalized) && finalized > _finalized)
                _finalized = finalized;
            foreach (var report in VersionReport.In(record))
            {
                if (report.Node == record.Name) _selfReporting.Add(record.Name);
                if (!_latest.TryGetValue(report.Node, out var other) || report.Supersedes(other)) _latest[report.Node] = report;
            }
        }
    }

    /// <summary>Forgets former members, and marks the announcements that the records now contain.</summary>
    public ImmutableDictionary<NodeName, AnnouncedRelease> Reconcile(ImmutableDictionary<NodeName, AnnouncedRelease> announced)
    {
        foreach (var (peer, news) in announced)
        {
            if (!_peers.Contains(peer)) announced = announced.Remove(peer);
            else if (Has(peer, news.Release)) announced = announced.SetItem(peer, news with { WasStored = true });
        }

        return announced;
    }

    /// <summary>An announcement counts at once, so that an older node is never ignored while its report is being written.</summary>
    public ClusterVersion With(ImmutableDictionary<NodeName, AnnouncedRelease> announced) => new(
        _peers.ToImmutableSortedDictionary(peer => peer, peer => NewsOf(peer, announced) ?? _latest.GetValueOrDefault(peer)?.Release),
        _finalized);

    /// <summary>The attributes that this node's record lacks. Only that record is written, so two nodes never conflict.</summary>
    /// <param name="isQuiet">The peers have had time to report themselves. One that has not may not replicate its record.</param>
    public ImmutableArray<NodeField> OwnChanges(ImmutableDictionary<NodeName, AnnouncedRelease> announced, bool isQuiet)
    {
        var self = _plan.Self;
        var stored = VersionReport.In(_records.Find(self)).ToList();
        var reports = new SortedDictionary<NodeName, VersionReport>();
        foreach (var report in stored)
        {
            var isMember = report.Node == self || _peers.Contains(report.Node);
            if (isMember && report == _latest[report.Node]) reports[report.Node] = report;
        }

        if (reports.GetValueOrDefault(self)?.Release != ClusterVersion.Own) reports[self] = Next(self, ClusterVersion.Own);
        foreach (var peer in _peers)
        {
            if (NewsOf(peer, announced) is not { } release) continue;
            if (isQuiet || !WillReportItself(peer, release)) reports[peer] = Next(peer, release);
        }

        ImmutableArray<NodeField> changes = reports.Values.SequenceEqual(stored) ? [] : [VersionReport.ToField(reports.Values)];
        return ShouldFinalize(announced) ? changes.Add(NodeField.Text(FinalizedField, ClusterVersion.Own.ToString())) : changes;
    }

    /// <summary>
    /// Handshakes do not suffice, because a joining node meets its first peer before it has the records of the others.
    /// One node writes for all.
    /// </summary>
    private bool ShouldFinalize(ImmutableDictionary<NodeName, AnnouncedRelease> announced)
    {
        if (_finalized >= ClusterVersion.Own || _selfReporting.Count < 2) return false;
        var writer = _records.All.FirstOrDefault(record => record.Hubs.IsEmpty && _selfReporting.Contains(record.Name));
        if (writer?.Name != _plan.Self) return false;
        var version = With(announced);
        return version.IsAtLeast(ClusterVersion.Own) && _peers.Except(version.Running(ClusterVersion.NodeJs)).All(_selfReporting.Contains);
    }

    private Version? NewsOf(NodeName peer, ImmutableDictionary<NodeName, AnnouncedRelease> announced)
    {
        if (!announced.TryGetValue(peer, out var news) || Has(peer, news.Release)) return null;
        return news.WasStored && _latest.ContainsKey(peer) ? null : news.Release;
    }

    private bool Has(NodeName peer, Version announced) => _latest.GetValueOrDefault(peer)?.Release is { } stored
        && (stored == announced || (announced == ClusterVersion.Own && stored > announced && stored != ClusterVersion.NodeJs));

    /// <summary>A peer can correct reports about itself only if node records are replicated in both directions.</summary>
    private bool WillReportItself(NodeName peer, Version release) => release >= ClusterVersion.V050 && release != ClusterVersion.NodeJs
        && _plan.Find(peer)?.ExchangesNodeRecords == true;

    private VersionReport Next(NodeName node, Version release) => new(node, release, (_latest.GetValueOrDefault(node)?.Generation ?? 0) + 1);
}
