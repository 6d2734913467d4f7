using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;

namespace Harper.Core.Routing;

/// <summary>Says which nodes shall have a row of a routed table, also where the layout names no holders for it.</summary>
internal static class RowPlace
{
    /// <summary>The nodes that must have the row before any other drops its form of it.</summary>
    /// <param name="having">The nodes that have a row of this key. A row without a place stays with these.</param>
    public static ImmutableArray<NodeName> Of(Layout layout, RecordKey key, Row row, IEnumerable<NodeName> having) =>
        HasNone(layout, key, row) ? [.. having.Where(node => MayStay(layout, node))] : layout.HoldersOf(key, row);

    /// <summary>
    /// Adds nodes until a record without a place has enough copies. They are in all places of the node that gives it, so it crosses no border.
    /// </summary>
    public static ImmutableArray<NodeName> WithCopies(Layout layout, RecordKey key, ImmutableArray<NodeName> holders, (NodeName Name, int? Shard) giver)
    {
        var wanted = layout.CopiesIn(giver.Name, giver.Shard);
        foreach (var node in layout.HoldersOf(key).Except(holders))
        {
            if (holders.Length >= wanted) break;
            var shard = layout.Nodes[layout.IndexOf(node)].Shard;
            if (MayStay(layout, node) && Border.SharesPlaces(layout.Rule, (node, shard), giver)) holders = holders.Add(node);
        }

        return holders;
    }

    /// <param name="hasKey">The node has a row of this key.</param>
    public static bool Includes(Layout layout, NodeName node, RecordKey key, Row row, bool hasKey) =>
        HasNone(layout, key, row) ? hasKey && MayStay(layout, node) : layout.Holds(node, key, row);

    /// <summary>Nothing tells where a tombstone of a scattered table belongs. A strict table does not guess for a row without its deciding value.</summary>
    public static bool HasNone(Layout layout, RecordKey key, Row row) =>
        layout.IsScattered && (!row.HasValues || (layout.IsStrict && Border.PlaceOf(layout.Rule, key, row, out _) is null));

    private static bool MayStay(Layout layout, NodeName node) =>
        layout.IndexOf(node) is >= 0 and var index && Border.IsInAnyPlace(layout.Rule, node, layout.Nodes[index].Shard);

    /// <summary>Whether a node's row is all that there is of its record outside of strict places, so that an original must have the same.</summary>
    public static bool IsWholeOn(NodeName node, Schema.TableDefinition table, RecordKey key, Row row) => table.Residency is null
        || (!table.IsStrict && PartialRow.IsWhole(row.Value)
            && (!table.IsRouted || (table.Routing is { Relied: [var layout] } && layout.Holds(node, key, row))));
}
