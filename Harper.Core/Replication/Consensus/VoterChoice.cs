using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Core.Consensus;

/// <summary>Chooses the <see cref="Centre"/> that votes. Its links come from greetings, since node records need not replicate (ADR 22).</summary>
internal static class VoterChoice
{
    /// <summary>So many voters stay beside a larger set. Fewer may be a hub with the first of its spokes.</summary>
    private const int SettledVoters = 3;

    private const int MostSeeds = 16;

    /// <param name="nodes">Those that may vote, with what each says now; null for a voter that does not answer.</param>
    /// <param name="isUsed">False: the group has just one voter and has decided nothing, so it may move anywhere.</param>
    public static ImmutableSortedSet<NodeName> Of(IReadOnlyDictionary<NodeName, Standing?> nodes, IReadOnlySet<NodeName> voters, bool isUsed)
    {
        var links = new LinkGraph(nodes.Keys, [], Accepts);
        var seeds = nodes.Keys.OrderByDescending(voters.Contains).ThenByDescending(name => links.NeighboursOf(name).Count).ThenBy(name => name);
        return seeds.Take(MostSeeds).Select(seed => Centre.Of(links, [seed])).Prepend(Centre.Of(links, [.. voters])).MaxBy(Worth)!;

        // A voter that was away may not have heard of a later one yet.
        bool Accepts(NodeName name, NodeName other) => nodes[name] is not { } said
            || (said.Reach?.Apart.Contains(other) != true && ((voters.Contains(name) && voters.Contains(other)) || said.Members.Contains(other)));

        // Where data flows one way the sender decides, since decisions of the receiver would not come back.
        (int, int, int, bool, int) Worth(ImmutableSortedSet<NodeName> set)
        {
            var kept = isUsed ? set.Count(voters.Contains) : 0;
            var said = set.Select(name => nodes[name]?.Reach).OfType<Reach>().ToList();
            var fed = nodes.Keys.Count(name => said.Exists(reach => !reach.Unfed.Contains(name)));
            return (kept < SettledVoters ? Math.Min(kept, 1) : kept, set.Count, kept, said.Exists(reach => reach.HasAgreedData), fed);
        }
    }
}
