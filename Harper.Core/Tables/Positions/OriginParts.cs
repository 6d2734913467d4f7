using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Positions;

/// <summary>
/// Origin → table → version up to which all changes of the origin to the table are here. It holds only tables for which that is less than
/// <see cref="ReplicationPositions.Through"/>. Once an origin is gone, perhaps no node has all of a table any more. Then only these versions tell which node
/// has most of it (rules 12, 20).
/// </summary>
public static class OriginParts
{
    public static readonly ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> None = ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>>.Empty;

    /// <summary>The version of one table; 0 when perhaps none of the origin's changes to it are here.</summary>
    public static double Of(this ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> parts, NodeName origin, TableName table) =>
        parts.TryGetValue(origin, out var tables) ? tables.GetValueOrDefault(table) : 0;

    /// <summary>Raises the version; never lowers it.</summary>
    public static ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> Raised(
        this ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> parts, NodeName origin, TableName table, double version) =>
        version <= parts.Of(origin, table) ? parts
        : parts.SetItem(origin, parts.GetValueOrDefault(origin, ImmutableDictionary<TableName, double>.Empty).SetItem(table, version));

    /// <summary>Keeps only the tables that pass. The sender may have more of the others, but does not send them.</summary>
    public static ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> Within(
        this ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> parts, Func<TableName, bool> passes) =>
        parts.Keys.Aggregate(parts, (within, origin) => within.Without(origin, table => !passes(table)));

    /// <summary>Removes the tables that are complete here by now.</summary>
    public static ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> Without(
        this ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> parts, NodeName origin, Func<TableName, bool> isWhole)
    {
        if (!parts.TryGetValue(origin, out var tables) || !tables.Keys.Any(isWhole)) return parts;
        var left = tables.RemoveRange(tables.Keys.Where(isWhole));
        return left.IsEmpty ? parts.Remove(origin) : parts.SetItem(origin, left);
    }
}
