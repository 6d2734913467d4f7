using System.Collections.Frozen;
using System.Collections.Immutable;
using Harper.Actors.Membership;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Sessions;

namespace Harper.Actors.Residency;

/// <summary>With whom a spread table flows. Every poll needs that several times, so it is kept until one of its sources changes.</summary>
internal sealed class TablePeers
{
    private readonly FrozenDictionary<NodeName, (bool Sends, bool Receives)> _flows;
    private readonly Sources _sources;
    private readonly TableName _table;

    /// <param name="mayHold">Whether a peer knows partial rows.</param>
    public TablePeers(Sources sources, TableName table, Func<NodeName, bool> mayHold)
    {
        (_sources, _table) = (sources, table);
        var (known, local) = (sources.Membership, LocalDatabase.Of(sources.Catalog));
        _flows = known.Plan.Peers.Keys.ToFrozenDictionary(peer => peer, peer => FlowOf(peer, local));
        Holders =
        [
            .. known.Plan.Peers.Values.Where(peer =>
                (peer.Record is not null || !known.Settings.Databases.Gossips) && mayHold(peer.Peer) && _flows[peer.Peer] is (true, true)),
        ];
        Hash = $"{StableHash.Of(string.Join(',', Holders.Select(peer => peer.Peer).Append(known.Settings.Self).Order())):x}";
    }

    /// <summary>The peers with which the table flows both ways, and which can hold a share of it.</summary>
    public ImmutableArray<PeerPlan> Holders { get; }

    /// <summary>See <see cref="SharedTable.Members"/>.</summary>
    public string Hash { get; }

    public bool IsOf(Sources sources) => ReferenceEquals(sources.Membership, _sources.Membership) && ReferenceEquals(sources.Catalog, _sources.Catalog)
        && ReferenceEquals(sources.Cursors, _sources.Cursors) && sources.Meetings == _sources.Meetings;

    public (bool Sends, bool Receives) FlowOf(NodeName peer) =>
        _flows.TryGetValue(peer, out var flow) ? flow : FlowOf(peer, LocalDatabase.Of(_sources.Catalog));

    private (bool Sends, bool Receives) FlowOf(NodeName peer, LocalDatabase local)
    {
        var link = _sources.Membership.LinkWith(peer, local);
        return (LocalTables.MayPass(_sources.Catalog, _table, link.Sends), link.Receives.Allows(_table));
    }

    /// <param name="Cursors">Those into the logs of originals.</param>
    /// <param name="Meetings">How often a peer has announced what it can do.</param>
    internal readonly record struct Sources(MembershipSnapshot Membership, DatabaseCatalog Catalog, object Cursors, long Meetings);
}
