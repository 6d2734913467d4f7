using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Residency;

public enum HolderState
{
    Present,

    /// <summary>The node does not answer. It keeps its share, since most nodes come back soon.</summary>
    Away,

    /// <summary>The node has been away for so long that the others take over its share.</summary>
    Lost,
}

/// <summary>A node that can hold records of a table.</summary>
/// <param name="Life">Changes when the node may have lost rows of the table.</param>
public sealed record HolderNode(NodeName Name, int? Shard, HolderState State, string Life = "")
{
    /// <summary>Why the node is not present, or what it says that it lacks.</summary>
    public string? Trouble { get; init; }

    /// <summary>The node answers, and exchanges the table with other nodes than this one does.</summary>
    internal bool Disagrees { get; init; }

    /// <summary>The node answers and hands its rows over, but gets none, as when it leaves the cluster.</summary>
    internal bool TakesNoShare { get; init; }

    internal bool HasShare => State != HolderState.Lost && !TakesNoShare;

    internal ulong Hash { get; } = StableHash.Of(Name.Value);
}

/// <summary>The holders of one record.</summary>
/// <param name="Problem">Why the record cannot lie as it was asked.</param>
public readonly record struct HolderChoice(ImmutableArray<HolderNode> Holders, string? Problem = null)
{
    public bool Includes(NodeName name) => Holders.Any(node => node.Name == name);
}

/// <summary>
/// The nodes that share a table, as one of them sees them, and which of them hold a record (rule 30). Each node draws a lot for each record, and the highest lots
/// win (rendezvous hashing). So records spread evenly, and only the share of a node that comes or goes has to move.
/// </summary>
public sealed class HolderMap(ImmutableArray<HolderNode> nodes)
{
    public ImmutableArray<HolderNode> Nodes { get; } = nodes;

    /// <summary>The nodes that have a share.</summary>
    public ImmutableArray<HolderNode> Counted { get; } = nodes.RemoveAll(node => !node.HasShare);

    private HolderState? StateOf(NodeName name)
    {
        foreach (var node in Nodes)
            if (node.Name == name) return node.State;
        return null;
    }

    /// <summary>Whether every node that has a share in the other map has one here, in the same life and shard.</summary>
    public bool CountsAllOf(HolderMap other) => other.Counted.All(node => Counted.Any(own => (own.Name, own.Shard, own.Life) == (node.Name, node.Shard, node.Life)));

    /// <summary>All nodes, first those that are most likely to have a record.</summary>
    public ImmutableArray<HolderNode> Rank(Placement placement, ulong seed) =>
        Nodes.Sort((left, right) => Lot(right, placement, seed).CompareTo(Lot(left, placement, seed)));

    /// <summary>Nodes that the placement names come first. Others stand in for those that are lost, so that the number of copies holds.</summary>
    public HolderChoice Choose(Placement placement, ulong seed)
    {
        if (placement.IsEverywhere) return new HolderChoice(Counted);
        var named = placement.Shard is { } shard ? Nodes.Count(node => node.Shard == shard && !node.TakesNoShare) : placement.Nodes.Length;
        if (placement is { IsStrict: true, NamesNodes: true }) return ChooseInside(placement, seed, placement.Copies ?? Math.Max(named, 1));
        if (placement.Shard is not null && named == 0)
            return new HolderChoice(Counted, $"Shard {placement.Shard} is not defined, so its records stay on every node: give a node that 'replication.shard'");

        var wanted = placement.Copies ?? named;
        var ranked = Rank(placement, seed).RemoveAll(node => !node.HasShare);
        if (wanted > ranked.Length)
            return new HolderChoice(ranked, $"{wanted} copies are asked for, but only {ranked.Length} can be held: add a node, or ask for fewer");
        var stranger = placement.Nodes.FirstOrDefault(name => StateOf(name) is null);
        return new HolderChoice(ranked[..wanted], stranger == default ? null : $"{stranger} is named as a holder but cannot be one, so another node stands in");
    }

    private HolderChoice ChooseInside(Placement placement, ulong seed, int wanted)
    {
        var inside = Rank(placement, seed).RemoveAll(node => !node.HasShare || !placement.Admits(node.Name, node.Shard));
        return inside.Length >= wanted ? new HolderChoice(inside[..wanted]) : new HolderChoice(inside, Border.TooFew(placement, wanted, inside.Length));
    }

    private static (bool IsNamed, ulong Lot) Lot(HolderNode node, Placement placement, ulong seed) =>
        (placement.Shard is { } shard ? node.Shard == shard : placement.Nodes.Contains(node.Name), StableHash.Mix(seed ^ node.Hash));
}
