using Harper.Core.Identity;

namespace Harper.Core.Consensus;

/// <summary>The other voters as possible successors of the leader.</summary>
/// <param name="peers">The voters that respond and support a transfer.</param>
internal sealed class LeaderCandidates(
    NodeName leader, IReadOnlySet<NodeName> voters, IReadOnlyDictionary<NodeName, Candidacy> peers, LeaderPreference preference)
{
    private const double DominantShare = 0.85;

    /// <summary>Nodes within this round-trip time count as one region.</summary>
    private const double RegionMs = QuickMajority.NearMs;

    /// <summary>Preferred nodes come first, and then the nearest.</summary>
    public IEnumerable<NodeName> Successors =>
        from peer in peers
        where peer.Value.IsWilling && CanWin(peer.Key)
        orderby preference.RankOf(peer.Key), peer.Value.DistanceTo(leader), peer.Key
        select peer.Key;

    /// <summary>The first available node of the operator's list, which may be the leader.</summary>
    public NodeName? Preferred => preference.Nodes.Intersect(Successors.Append(leader)).Cast<NodeName?>().FirstOrDefault();

    /// <summary>A voter on an earlier release refuses its vote until an election timeout has passed.</summary>
    public bool CanWin(NodeName node)
    {
        if (!peers.TryGetValue(node, out var candidate)) return false;
        var votes = 1 + candidate.RoundTripsMs.Keys.Count(other => other == leader || peers.ContainsKey(other));
        return 2 * votes > voters.Count;
    }

    /// <summary>The distant successors whose region has sent nearly all requests, busiest first.</summary>
    public IEnumerable<NodeName> NearWorkload(IReadOnlyDictionary<NodeName, long> requests) =>
        from node in Successors
        where peers[node].DistanceTo(leader) > RegionMs
        let ofRegion = requests.Where(sender => sender.Key == node || peers[node].DistanceTo(sender.Key) <= RegionMs / 2)
        where ofRegion.Sum(sender => sender.Value) > DominantShare * requests.Values.Sum()
        orderby requests.GetValueOrDefault(node) descending
        select node;
}
