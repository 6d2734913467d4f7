using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;

namespace Harper.Core.Routing;

/// <summary>
/// What one node says about its links for a table. Neighbours pass it on, so that all nodes of a chain find the same centre, also where no node records travel.
/// </summary>
/// <param name="Whole">The peers with which it lets the whole table flow both ways.</param>
/// <param name="InPart">The peers with which it has a filter on the table's rows.</param>
/// <param name="Replicas">The nodes of its last proven layout; empty: it knows none, or is attached.</param>
internal sealed record LinkState(NodeName Node, bool IsOuter, ImmutableArray<NodeName> Whole, ImmutableArray<NodeName> InPart, ImmutableArray<NodeName> Replicas)
{
    public double Version { get; init; }

    /// <summary>Where two centres meet, the larger one stays. A leaf counts last, because it may have missed that it is no replica any more.</summary>
    public static ImmutableArray<NodeName> Incumbents(IEnumerable<LinkState> states, IReadOnlyCollection<NodeName> reached) => states
        .Where(state => reached.Contains(state.Node) && state.Replicas.Length > (state.IsOuter ? 1 : 0))
        .OrderBy(state => state.IsOuter).ThenByDescending(state => state.Replicas.Count(reached.Contains)).ThenBy(state => state.Node)
        .FirstOrDefault()?.Replicas ?? [];

    /// <summary>Returns the same instance when nothing is newer.</summary>
    public static ImmutableDictionary<NodeName, LinkState> Merge(ImmutableDictionary<NodeName, LinkState> known, IEnumerable<LinkState> heard) =>
        heard.Aggregate(known, (all, state) => all.GetValueOrDefault(state.Node)?.Version >= state.Version ? all : all.SetItem(state.Node, state));

    public static List<LinkState> Read(ReadOnlyMemory<byte> bytes)
    {
        var states = new List<LinkState>();
        for (var from = new StoredReader(bytes); !from.AtEnd;)
        {
            var (node, version, isOuter) = (new NodeName(from.Text()), from.Double(), from.Number() != 0);
            var (whole, inPart) = (RoutingBytes.ReadNames(ref from), RoutingBytes.ReadNames(ref from));
            states.Add(new LinkState(node, isOuter, whole, inPart, RoutingBytes.ReadNames(ref from)) { Version = version });
        }

        return states;
    }

    public static ReadOnlyMemory<byte> Write(IEnumerable<LinkState> states)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        foreach (var state in states)
        {
            to.Text(state.Node.Value);
            to.Double(state.Version);
            to.Number(state.IsOuter ? 1 : 0);
            RoutingBytes.Write(to, state.Whole);
            RoutingBytes.Write(to, state.InPart);
            RoutingBytes.Write(to, state.Replicas);
        }

        return bytes.WrittenMemory;
    }

    public bool SaysTheSameAs(LinkState other) =>
        IsOuter == other.IsOuter && Whole.SequenceEqual(other.Whole) && InPart.SequenceEqual(other.InPart) && Replicas.SequenceEqual(other.Replicas);
}
