using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Consensus;

/// <summary>The part of a greeting that says with whom a node exchanges agreed tables, and how far it is from the voters. Older nodes leave it out.</summary>
internal sealed record Reach
{
    /// <summary>The distance of a node that knows no way to a voter. A request passes fewer nodes than this.</summary>
    public const byte Unreached = 8;

    /// <summary>The node is a leaf or an edge, so it neither votes nor counts when a group is founded.</summary>
    public bool IsOuter { get; init; }

    public bool HasAgreedData { get; init; }

    /// <summary>There may be a group: the node has decided changes, is still copying, has given up a log, or has never replicated with some member.</summary>
    public bool MayKnowGroup { get; init; }

    /// <summary>The node has been unable to found a group for a while, so the next by name need not wait for it.</summary>
    public bool CannotFound { get; init; }

    /// <summary>The members with which it does not exchange all agreed tables whole and both ways.</summary>
    public ImmutableHashSet<NodeName> Apart { get; init; } = [];

    /// <summary>Those of <see cref="Apart"/> to which it does not even send them.</summary>
    public ImmutableHashSet<NodeName> Unfed { get; init; } = [];

    /// <summary>Its databases with agreed tables, as far as they flow to the receiver, which may not have them yet.</summary>
    public ImmutableArray<DatabaseName> Databases { get; init; } = [];

    /// <summary>0: it votes. 1: it reaches a voter, and so on.</summary>
    public byte Distance { get; init; } = Unreached;

    /// <summary>A node that does not vote repeats this, the leader and the term from its nearest hub.</summary>
    public ImmutableHashSet<NodeName> Voters { get; init; } = [];

    public NodeName? Leader { get; init; }

    public long Term { get; init; }

    public static Reach Read(Unpacker from) => new()
    {
        IsOuter = from.Flag(),
        HasAgreedData = from.Flag(),
        MayKnowGroup = from.Flag(),
        CannotFound = from.Flag(),
        Apart = [.. from.Names()],
        Unfed = [.. from.Names()],
        Databases = from.List(each => new DatabaseName(each.Text())),
        Distance = from.Byte(),
        Voters = [.. from.Names()],
        Leader = from.Text() is { Length: > 0 } leader ? new NodeName(leader) : null,
        Term = from.Long(),
    };

    public Packer Write(Packer to) => to.Flag(IsOuter).Flag(HasAgreedData).Flag(MayKnowGroup).Flag(CannotFound).Names(Apart).Names(Unfed)
        .List(Databases, (each, name) => each.Text(name.Value)).Byte(Distance).Names(Voters).Text(Leader?.Value ?? "").Long(Term);
}
