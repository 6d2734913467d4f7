using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Residency;

/// <summary>What a node knows of the records that it does not hold: each is whole on at least <paramref name="Fewest"/> of these nodes.</summary>
/// <param name="Nodes">With their lives, because a node that has begun anew no longer has what it vouched for.</param>
public sealed record Coverage(ImmutableHashSet<(NodeName Name, string Life)> Nodes, int Fewest)
{
    public static readonly Coverage AllHere = new([], int.MaxValue);

    /// <summary>Also covers a record for which these nodes have vouched.</summary>
    public Coverage With(IReadOnlyCollection<HolderNode> vouching) => vouching.Count >= Fewest && vouching.All(node => Nodes.Contains((node.Name, node.Life)))
        ? this : new Coverage(Nodes.Union(vouching.Select(node => (node.Name, node.Life))), Math.Min(Fewest, vouching.Count));

    /// <summary>Whether every record is here or on one of these nodes.</summary>
    public bool IsMetBy(IEnumerable<(NodeName Name, string Life)> there) => Nodes.Except(there).Count < Fewest;

    /// <summary>
    /// Whether the indexes of the nodes that answered hold every record. A node that vouched for a record may have passed it on since, so the coverage of each
    /// of them must be met, not only that of the asker.
    /// </summary>
    /// <param name="areAll">Every node that the asker knows has answered, so one that does not know its coverage yet hides nothing.</param>
    internal static bool IsComplete(IReadOnlyCollection<(NodeName Name, IndexStretch Stretch)> answers, bool areAll) =>
        answers.All(answer => answer.Stretch.Coverage?.IsMetBy(answers.Select(each => (each.Name, each.Stretch.Life))) ?? areAll);
}
