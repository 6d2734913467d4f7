using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;

namespace Harper.Core.Routing;

/// <summary>The parts that messages about routed tables have in common. For malformed bytes, readers throw <see cref="InvalidDataException"/>.</summary>
internal static class RoutingBytes
{
    public static void WriteId(StoredWriter to, ulong id) => to.Double(BitConverter.UInt64BitsToDouble(id));

    public static ulong ReadId(ref StoredReader from) => BitConverter.DoubleToUInt64Bits(from.Double());

    public static void Write(StoredWriter to, ImmutableDictionary<NodeName, double> vector)
    {
        to.Number(vector.Count);
        foreach (var (node, version) in vector)
        {
            to.Text(node.Value);
            to.Double(version);
        }
    }

    public static ImmutableDictionary<NodeName, double> ReadVector(ref StoredReader from)
    {
        var vector = ImmutableDictionary<NodeName, double>.Empty;
        for (var left = from.Count(); left > 0; left--) vector = vector.SetItem(new NodeName(from.Text()), from.Double());
        return vector;
    }

    public static void Write(StoredWriter to, ImmutableDictionary<NodeName, ImmutableArray<ReplicaRun>> seen)
    {
        to.Number(seen.Count);
        foreach (var (node, runs) in seen)
        {
            to.Text(node.Value);
            to.Counted(ReplicaRun.Write(runs.AsSpan()));
        }
    }

    public static ImmutableDictionary<NodeName, ImmutableArray<ReplicaRun>> ReadRuns(ref StoredReader from)
    {
        var seen = ImmutableDictionary<NodeName, ImmutableArray<ReplicaRun>>.Empty;
        for (var left = from.Count(); left > 0; left--) seen = seen.SetItem(new NodeName(from.Text()), ReplicaRun.ReadAll(from.Counted().Span));
        return seen;
    }

    public static void Write(StoredWriter to, ImmutableArray<NodeName> names)
    {
        to.Number(names.Length);
        foreach (var name in names) to.Text(name.Value);
    }

    public static ImmutableArray<NodeName> ReadNames(ref StoredReader from)
    {
        var names = ImmutableArray.CreateBuilder<NodeName>(from.Count());
        while (names.Count < names.Capacity) names.Add(new NodeName(from.Text()));
        return names.MoveToImmutable();
    }

    /// <param name="known">The id of a layout that the reader has, which takes one byte.</param>
    public static void Write(StoredWriter to, ImmutableArray<Layout> layouts, ulong known)
    {
        to.Number(layouts.Length);
        foreach (var layout in layouts) to.Counted(layout.Id == known ? [] : layout.Bytes.Span);
    }

    public static ImmutableArray<Layout> ReadLayouts(ref StoredReader from, Layout known)
    {
        var layouts = ImmutableArray.CreateBuilder<Layout>(from.Count());
        while (layouts.Count < layouts.Capacity) layouts.Add(from.Counted() is { IsEmpty: false } bytes ? Layout.Read(bytes) : known);
        return layouts.MoveToImmutable();
    }
}
