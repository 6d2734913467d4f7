using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Xunit;
using static Harper.Core.Membership.ClusterVersion;

namespace Harper.Tests.Membership;

/// <summary>Nodes share one table of records here. A node that has met nobody stands for one that has just restarted.</summary>
public sealed class ClusterVersionSpecs
{
    private readonly SortedDictionary<string, NodeRecord> _records = [];
    private readonly Dictionary<string, ImmutableDictionary<NodeName, AnnouncedRelease>> _announced = [];

    public ClusterVersionSpecs() => Add("a", "b", "c");

    [Fact]
    public void The_capabilities_of_this_build_should_show_its_release() =>
        Assert.Equal(Own, ReleaseOf(new PeerAnnouncement(WireCapabilities.All, Guid.Empty, Guid.Empty, 0)));

    [Fact]
    public void A_rolling_upgrade_should_raise_the_version_with_its_last_node()
    {
        Run("a", "b");
        Assert.Null(VersionOn("b"));
        Meet("a", "c", V030);
        Assert.Equal(V030, VersionOn("b"));
        Meet("b", "c", V040);
        Run("a", "b");
        Assert.Equal(V040, VersionOn("a"));
        Run("c");
        Assert.Equal(Own, VersionOn("b"));
    }

    [Fact]
    public void A_new_member_should_lower_the_version_only_once_it_shows_an_older_release()
    {
        Run("c", "b", "a");
        Add("d");
        Assert.Equal(Own, VersionOn("b"));
        Meet("a", "d", V030);
        Assert.Equal(V030, VersionOn("b"));
        _records.Remove("d");
        Assert.Equal(Own, VersionOn("b"));
    }

    [Fact]
    public void A_downgrade_should_override_what_the_node_has_reported_until_its_next_upgrade()
    {
        Run("c", "b", "a");
        Meet("a", "c", V040);
        Assert.Equal(V040, VersionOn("b"));
        Run("c", "a");
        Assert.Equal(Own, VersionOn("b"));
    }

    [Fact]
    public void A_harper_node_should_not_hold_the_version_back()
    {
        Run("a", "b");
        Meet("a", "c", NodeJs);
        Assert.Equal(Own, VersionOn("b"));
    }

    [Fact]
    public void A_report_should_be_stored_again_when_its_author_is_removed()
    {
        Meet("a", "c", V040);
        Meet("b", "c", V040);
        _records.Remove("a");
        Run("b");
        _announced.Clear();
        Assert.Equal(V040, VersionOn("b"));
    }

    [Fact]
    public void A_joining_node_should_not_finalize_before_it_has_the_records()
    {
        _records.Remove("c");
        Meet("a", "b", Own);
        Add("c");
        Assert.Null(VersionOn("a"));
    }

    [Fact]
    public void A_peer_whose_record_never_arrives_should_be_reported()
    {
        Run("a", "b");
        Meet("a", "c", Own);
        Assert.Equal(Own, VersionOn("b"));
    }

    private static MembershipSettings SettingsOf(string node) => new() { Self = new(node), Url = $"ws://{node}:9933" };

    private void Add(params string[] nodes)
    {
        foreach (var node in nodes)
            _records[node] = NodeRecord.Of(new(node), NodeRecordGossip.OwnChanges(SettingsOf(node), null, RouteList.Empty).AsSpan());
    }

    private void Meet(string node, string peer, Version release)
    {
        _announced[node] = AnnouncedTo(node).SetItem(new(peer), new(release));
        Run(node);
    }

    /// <summary>Lets each node write until it has nothing to add.</summary>
    private void Run(params string[] nodes)
    {
        foreach (var node in nodes)
        {
            for (var writes = 0; ChangesOf(node) is [_, ..] changes; writes++)
            {
                Assert.True(writes < 2, "the node keeps writing");
                _records[node] = _records[node].With(changes.AsSpan());
            }
        }
    }

    private ImmutableArray<NodeField> ChangesOf(string node) =>
        StoredOn(node).OwnChanges(_announced[node] = StoredOn(node).Reconcile(AnnouncedTo(node)), isQuiet: true);

    private Version? VersionOn(string node) => StoredOn(node).With(AnnouncedTo(node)).Active;

    private ImmutableDictionary<NodeName, AnnouncedRelease> AnnouncedTo(string node) => _announced.GetValueOrDefault(node) ?? [];

    private StoredVersions StoredOn(string node)
    {
        var records = new NodeRecords([.. _records.Values], [], []);
        return new(records, DialPlanner.Plan(SettingsOf(node), records, RouteList.Empty, [new LocalDatabase(DatabaseName.System, [])]));
    }
}
