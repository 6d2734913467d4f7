using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Residency;

/// <summary>Says which nodes may have a record of a strict table in their files. Only the rule counts: no wish, no blob and no state of a node does.</summary>
internal static class Border
{
    /// <summary>Null: the row has no place, because an attribute decides, and the row is a tombstone or has only changes to other attributes.</summary>
    public static Placement? PlaceOf(ResidencyRule rule, RecordKey key, Row row, out ulong seed)
    {
        var isKnown = rule.TryPlace(key, rule.By is null ? EncodedRecord.Empty : Counter.Visible(row), out var placement, out seed);
        return isKnown && (rule.By is not { } by || row.Alive || RecordReader.TryFind(row.Value, by, out _)) ? placement : null;
    }

    /// <param name="hasKey">The node has a row of this key. A row without a place goes only to such nodes.</param>
    public static bool MayStore(ResidencyRule rule, NodeName node, int? shard, RecordKey key, Row row, bool hasKey) =>
        !rule.IsStrict || (PlaceOf(rule, key, row, out _)?.Admits(node, shard) ?? (hasKey && IsInAnyPlace(rule, node, shard)));

    public static bool IsInAnyPlace(ResidencyRule rule, NodeName node, int? shard) =>
        !rule.IsStrict || rule.Placements.Any(placement => placement.Admits(node, shard));

    /// <summary>A key for a text that may be logged.</summary>
    public static string Shown(TableDefinition table, RecordKey key) => table.IsStrict ? "(key withheld)" : WriteRefusals.TextOf(key);

    public static string TooFew(Placement placement, int wanted, int inside) => inside == 0
        ? $"The strict place ({placement.Where}) has no node, so its records can be neither written nor read: add a node to it"
        : $"{wanted} copies are asked for, but the strict place ({placement.Where}) has nodes for only {inside}: add a node to it, or ask for fewer";
}
