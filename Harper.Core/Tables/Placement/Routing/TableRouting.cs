using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;

namespace Harper.Core.Routing;

/// <summary>How far a node has come with a table. It takes the next step only when all others have taken the last, so that no reader meets a gap.</summary>
internal enum RoutingMode : byte
{
    /// <summary>The node keeps partial rows as in any spread table, but answers the questions of routed nodes.</summary>
    Prepared = 1,

    /// <summary>The node no longer expects to have every row. It still sends every change to all, and drops no row.</summary>
    Routed,

    /// <summary>All nodes are routed, so changes go to their holders only and the others drop their rows.</summary>
    Filtering,

    /// <summary>The node is routed under a layout in which every node holds every row. Once that is proven, the table needs no routing.</summary>
    Returning,
}

/// <summary>What a node stores about a routed table. Each node has its own.</summary>
/// <param name="Relied">The layouts under which rows may lie: those since the last proven one. Empty: the node does not know them.</param>
/// <param name="Since">The head of the node's log when it entered the layout and the mode. The writer sets it, and it rises with each such step.</param>
internal sealed record TableRouting(RoutingMode Mode, Layout Layout, ImmutableArray<Layout> Relied, double Since)
{
    public bool IsRouted => Mode != RoutingMode.Prepared;

    public bool Filters => Mode == RoutingMode.Filtering;

    /// <summary>The fewest copies that a write has wished for, which the next layout takes over; 0: there was no wish.</summary>
    public int Wished { get; init; }

    /// <summary>Why records may be gone for good; null: nothing says so, or an operator has accepted it.</summary>
    public string? Loss { get; init; }

    /// <summary>
    /// When the node came into a table that was routed already, or was restored; 0: never. It is part of the node's life, since it may lack its share.
    /// </summary>
    public double Joined { get; init; }

    /// <summary>The nodes that may have a record with a list in the deciding attribute, by name (<see cref="DecidingLists"/>).</summary>
    public ImmutableArray<NodeName> ListHolders { get; init; } = [];

    /// <summary>Some node may have a record under the text of a number, which that number must find if the key gets a number's type.</summary>
    public bool HadTextKeys { get; init; }

    /// <summary>Whether a node is a replica under none of the layouts, as a leaf or an edge.</summary>
    public bool IsAttached(NodeName node) => IsRouted && !Relied.IsEmpty && !Layout.Names(node) && !Relied.Any(layout => layout.Names(node));

    /// <summary>The lesser of two numbers of wished copies, of which 0 means none.</summary>
    public static int Fewest(int one, int other) => one == 0 || other == 0 ? one + other : Math.Min(one, other);

    /// <exception cref="InvalidDataException">The bytes are malformed.</exception>
    public static TableRouting Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        var (mode, layout) = ((RoutingMode)from.Byte(), Layout.Read(from.Counted()));
        if (!Enum.IsDefined(mode)) throw new InvalidDataException("The table is routed in a way that this version does not know.");
        return new TableRouting(mode, layout, RoutingBytes.ReadLayouts(ref from, layout), from.Double())
        {
            Wished = from.Number(),
            Loss = from.Text() is { Length: > 0 } loss ? loss : null,
            Joined = from.Double(),
            ListHolders = from.AtEnd ? [] : RoutingBytes.ReadNames(ref from),
            HadTextKeys = !from.AtEnd && from.Byte() != 0,
        };
    }

    public ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Byte((byte)Mode);
        to.Counted(Layout.Bytes.Span);
        RoutingBytes.Write(to, Relied, Layout.Id);
        to.Double(Since);
        to.Number(Wished);
        to.Text(Loss ?? "");
        to.Double(Joined);
        if (!ListHolders.IsEmpty || HadTextKeys) RoutingBytes.Write(to, ListHolders);
        if (HadTextKeys) to.Byte(1);
        return bytes.WrittenMemory;
    }

    public bool Equals(TableRouting? other) => other is not null
        && (Mode, Layout.Id, Since, Wished, Loss, Joined) == (other.Mode, other.Layout.Id, other.Since, other.Wished, other.Loss, other.Joined)
        && Relied.SequenceEqual(other.Relied) && ListHolders.SequenceEqual(other.ListHolders) && HadTextKeys == other.HadTextKeys;

    public override int GetHashCode() => HashCode.Combine(Mode, Layout, Since);
}
