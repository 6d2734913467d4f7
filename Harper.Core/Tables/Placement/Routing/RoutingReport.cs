using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Core.Routing;

/// <summary>What a node tells its peers about a spread table, routed or not.</summary>
internal sealed record RoutingReport(TableName Table, string Life)
{
    /// <summary>Null: the node keeps partial rows, and answers no routed question.</summary>
    public TableRouting? Routing { get; init; }

    /// <summary>0: none.</summary>
    public ulong LayoutId => Routing?.Layout.Id ?? 0;

    public double Since => Routing?.Since ?? 0;

    /// <summary>The id of the layout that a node without one would enter, since its records are in place under it; 0: none.</summary>
    public ulong Offer { get; init; }

    /// <summary>Why the table must not be routed; null: this node knows no reason.</summary>
    public string? Refusal { get; init; }

    /// <summary>The members that do not answer the node.</summary>
    public ImmutableArray<NodeName> Away { get; init; } = [];

    /// <summary>The node has handed over all that its layout places elsewhere.</summary>
    public bool Walked { get; init; }

    /// <summary>The node may lack changes to its share.</summary>
    public bool IsBehind { get; init; }

    /// <summary>The node leaves the cluster, and asks for a layout without it.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>The version up to which all changes that the node has are on their holders.</summary>
    public double PlacedTo { get; init; }

    /// <summary>For each peer: the version up to which it durably has its share of the node's own changes.</summary>
    public ImmutableDictionary<NodeName, double> Delivered { get; init; } = ImmutableDictionary<NodeName, double>.Empty;

    /// <summary>The records that the node stores.</summary>
    public long Records { get; init; }

    /// <summary>The attributes that have had values which JSON shows as something else.</summary>
    public ImmutableSortedDictionary<string, Disguise> Disguised { get; init; } = Disguises.None;

    /// <summary>The <see cref="StoredTypes.Hash"/> under which the node has found <see cref="Former"/>.</summary>
    public ulong Types { get; init; }

    /// <summary>The attributes of which the node may store values of a former type.</summary>
    public ImmutableSortedSet<string> Former { get; init; } = FormerValues.NoNames;

    /// <summary>What the node has seen of the runs of replicas, with its own last one. Null: it is of an earlier version, which knows no runs.</summary>
    public ImmutableDictionary<NodeName, ImmutableArray<ReplicaRun>>? Runs { get; init; }

    /// <summary>When SQL created or last truncated the table. 0: it was not created by SQL, or the node runs an earlier release.</summary>
    public double Began { get; init; }

    /// <summary>Changes with all that peers must hear at once, and not with the figures that every write moves.</summary>
    public ulong News => StableHash.Of((this with { PlacedTo = 0, Delivered = Delivered.Clear(), Records = 0, Runs = null }).Write().Span);

    /// <exception cref="InvalidDataException">The bytes are no report.</exception>
    public static RoutingReport Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        var (table, life, routing, flags) = (new TableName(from.Text()), from.Text(), from.Counted(), from.Number());
        return new RoutingReport(table, life)
        {
            Routing = routing.IsEmpty ? null : TableRouting.Read(routing),
            Walked = (flags & 1) != 0,
            IsBehind = (flags & 2) != 0,
            IsLeaving = (flags & 4) != 0,
            Away = RoutingBytes.ReadNames(ref from),
            Offer = RoutingBytes.ReadId(ref from),
            Refusal = from.Text() is { Length: > 0 } refusal ? refusal : null,
            PlacedTo = from.Double(),
            Records = (long)from.Double(),
            Delivered = RoutingBytes.ReadVector(ref from),
            Disguised = Disguises.ReadRest(ref from),
            Types = from.AtEnd ? 0 : RoutingBytes.ReadId(ref from),
            Former = from.AtEnd ? FormerValues.NoNames : FormerValues.ReadNames(ref from),
            Runs = ReadRuns(ref from),
            Began = from.AtEnd ? 0 : from.Double(),
        };
    }

    public ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Text(Table.Value);
        to.Text(Life);
        to.Counted(Routing is null ? [] : Routing.Write().Span);
        to.Number((Walked ? 1 : 0) | (IsBehind ? 2 : 0) | (IsLeaving ? 4 : 0));
        RoutingBytes.Write(to, Away);
        RoutingBytes.WriteId(to, Offer);
        to.Text(Refusal ?? "");
        to.Double(PlacedTo);
        to.Double(Records);
        RoutingBytes.Write(to, Delivered);
        Disguises.Write(to, Disguised);
        if (Types == 0 && Runs is null) return bytes.WrittenMemory;
        RoutingBytes.WriteId(to, Types);
        FormerValues.Write(to, Former);
        if (Runs is null) return bytes.WrittenMemory;
        RoutingBytes.Write(to, Delivered.Clear());
        RoutingBytes.Write(to, Runs);
        if (Began > 0) to.Double(Began);
        return bytes.WrittenMemory;
    }

    /// <summary>An unused vector comes first, because some earlier builds read and write one in this place.</summary>
    private static ImmutableDictionary<NodeName, ImmutableArray<ReplicaRun>>? ReadRuns(ref StoredReader from)
    {
        if (!from.AtEnd) RoutingBytes.ReadVector(ref from);
        return from.AtEnd ? null : RoutingBytes.ReadRuns(ref from);
    }
}
