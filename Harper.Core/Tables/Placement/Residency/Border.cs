using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Residency;

/// <summary>Says which nodes may have a record of a strict table in their files. Only the rule counts: no wish, no blob and no state of a node does.</summary>
internal static class Border
{
    /// <summary>Stands for a record of which only the key is known.</summary>
    public static readonly Row NoRow = new(default, false, EncodedRecord.Empty, [], [], null);

    /// <summary>Null: the row has no place, because an attribute decides, and the row is a tombstone or has only changes to other attributes.</summary>
    public static Placement? PlaceOf(ResidencyRule rule, RecordKey key, Row row, out ulong seed)
    {
        var isKnown = rule.TryPlace(key, rule.By is null ? EncodedRecord.Empty : Counter.Visible(row), out var placement, out seed);
        return isKnown && (rule.By is not { } by || row.Alive || RecordReader.TryFind(row.Value, by, out _)) ? placement : null;
    }

    /// <summary>The place of a record after a change; null: the change does not tell.</summary>
    public static Placement? PlaceOf(ResidencyRule rule, in Change change)
    {
        if (rule.By is not { } by) return rule.TryPlace(change.Key, EncodedRecord.Empty, out var byKey, out _) ? byKey : null;
        var tells = change.Kind == ChangeKind.Put ? change.Value.Shape is { Count: > 0 }
            : change.Kind == ChangeKind.Patch && RecordReader.TryFind(change.Value, by, out var value) && !Counter.TryReadAdd(value, out _);
        return tells && rule.TryPlace(change.Key, change.Value, out var placement, out _) ? placement : null;
    }

    /// <param name="hasKey">The node has a row of this key. A row without a place goes only to such nodes.</param>
    public static bool MayStore(ResidencyRule rule, NodeName node, int? shard, RecordKey key, Row row, bool hasKey) =>
        !rule.IsStrict || (PlaceOf(rule, key, row, out _)?.Admits(node, shard) ?? (hasKey && IsInAnyPlace(rule, node, shard)));

    public static bool IsInAnyPlace(ResidencyRule rule, NodeName node, int? shard) =>
        !rule.IsStrict || rule.Placements.Any(placement => placement.Admits(node, shard));

    /// <summary>Whether a node is in every place of another one, so that it may store whatever that may.</summary>
    public static bool SharesPlaces(ResidencyRule rule, (NodeName Name, int? Shard) node, (NodeName Name, int? Shard) other) =>
        rule.Placements.All(placement => !placement.Admits(other.Name, other.Shard) || placement.Admits(node.Name, node.Shard));

    /// <summary>Whether the streams of this node follow the rule of a strict table.</summary>
    public static bool IsLaidOut(TableDefinition table) => table.Routing is { Filters: true } routing && routing.Layout.Rule.Json == table.Residency!.Rule.Json;

    /// <summary>Why no node takes a write to a strict table; null: one inside its place does.</summary>
    public static string? Refusal(TableDefinition table, Placement? wished, in LocalWrite write)
    {
        var rule = table.Residency!.Rule;
        if (wished is not null) return table.Refuses(TableFeature.WishedReplicas);
        if (write.Mode == WriteMode.Publish)
            return Message.Of(write.Value).IsNote ? null : table.Refuses(TableFeature.Publishing);
        if (write.Mode is WriteMode.Delete or WriteMode.Check) return null;
        var (record, isNamed) = (write.Value, false);
        if (rule.By is { } by && RecordReader.TryFind(record, by, out var value))
        {
            if (Counter.TryReadAdd(value, out _)) return $"'{by}' decides where the records of '{table.Name}' lie, so it cannot be added to: set it";
            isNamed = true;
        }

        var decides = rule.By is null ? write.Mode != WriteMode.Update : isNamed || write.Mode is WriteMode.Insert or WriteMode.Put;
        return decides && rule.RefusesUnplaced && rule.TryPlace(write.Key, write.Value, out _, out _, out var isTaken) && !isTaken ? Unplaced(table) : null;
    }

    public static string Unplaced(TableDefinition table) =>
        $"No place of the strict rule of '{table.Name}' takes a record by its {(table.Residency!.Rule.By is { } by ? $"'{by}'" : "key")}, "
        + "so nothing was written: correct the record, or give the rule a place for it, or 'nodes' or a 'shard' for all others";

    /// <summary>The writer's refusal of a record that has just moved, or whose rule has just changed.</summary>
    public static string Outside(TableName table, NodeName node) =>
        $"A record of '{table}' may not be stored on {node} now, so nothing was written: try again";

    public static string TooFew(Placement placement, int wanted, int inside) => inside == 0
        ? $"The strict place ({placement.Where}) has no node, so its records can be neither written nor read: add a node to it"
        : $"{wanted} copies are asked for, but the strict place ({placement.Where}) has nodes for only {inside}: add a node to it, or ask for fewer";
}
