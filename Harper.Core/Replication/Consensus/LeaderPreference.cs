using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Consensus;

/// <summary>The nodes that the operator wants to lead, best first. The highest version wins.</summary>
internal sealed record LeaderPreference(long Version, ImmutableArray<NodeName> Nodes)
{
    public static readonly LeaderPreference None = new(0, []);

    public static LeaderPreference Read(Unpacker from) => new(from.Long(), from.Names());

    public Packer Write(Packer to) => to.Long(Version).Names(Nodes);

    public LeaderPreference Next(ImmutableArray<NodeName> nodes, long nowMs) => new(Math.Max(Version + 1, nowMs), nodes);

    public bool Supersedes(LeaderPreference other) => Version != other.Version
        ? Version > other.Version
        : string.CompareOrdinal(string.Join(',', Nodes), string.Join(',', other.Nodes)) > 0;

    /// <summary>Lower is better. All nodes that are not listed share the last rank.</summary>
    public int RankOf(NodeName node) => Nodes.Contains(node) ? Nodes.IndexOf(node) : Nodes.Length;
}
