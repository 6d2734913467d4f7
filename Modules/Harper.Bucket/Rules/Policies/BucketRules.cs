using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Buckets;

/// <summary>What a bucket does differently for spread, strict and agreed tables.</summary>
internal static class BucketRules
{
    /// <summary>A strict table of which this node's files may hold records; null: there is none. The log keeps those of a dropped table.</summary>
    public static TableName? Confined(IDatabaseEngine database, NodeName self) => database.StoredTables.FirstOrDefault(table =>
        table.Definition is { IsStrict: true, Residency.Rule: var rule }
        && (table.DroppedAt is null || database.Catalog.Tables.Values.Any(kept => DisplacedTables.SavedFrom(kept) == table.Definition.Name.Value)
            || (database.ReadLog(0, 1).Transactions is [var oldest, ..] && oldest.Position <= table.DroppedAt))
        && (Border.IsInAnyPlace(rule, self, database.Shard) || database.CleanSince(table.Definition) is null))?.Definition.Name;

    /// <summary>The files of a node may be unpacked only on a node that is inside all its strict places.</summary>
    public static bool MayRead(IEnumerable<StoredTable> tables, ChainHead of, RestoreWish by) =>
        tables.Where(table => table.Definition.IsStrict).SelectMany(table => table.Definition.Residency!.Rule.Placements)
            .All(place => !place.Admits(new NodeName(of.Node), of.Shard) || by.CrossesBorders || place.Admits(by.Self, by.Shard));

    /// <summary>A table of which this node is outside, and whose present borders did not hold yet at the moment; null: there is none.</summary>
    public static TableName? ConfinedSince(IDatabaseEngine live, DatabasePlan past) => live.Catalog.Tables.Values.Where(live.IsOutside).FirstOrDefault(now =>
        past.Sources.SelectMany(source => source.Chain.Tables[past.Name.Value]).Any(then =>
            then.Definition.Name == now.Name
                && (now.Residency!.Changed > past.Moment || then.Definition.Residency?.Rule.Json != now.Residency.Rule.Json)))?.Name;

    /// <summary>Whether a restore on this node would have had the record, if it existed then.</summary>
    public static bool IsInReach(TableDefinition table, VisibleRecord record, RestoreWish by) => !table.IsStrict
        || Border.MayStore(table.Residency!.Rule, by.Self, by.Shard, record.Key, new Row(default, true, record.Record, [], [], null), hasKey: false);

    /// <summary>Says for which routed tables the sources do not have a holder of every record.</summary>
    public static void JudgeShares(
        List<TableDefinition> tables, HashSet<string> members, HashSet<string> sources, RestoreWish by, List<string> problems, List<string> notes)
    {
        foreach (var forms in tables.Where(table => table.IsRouted).GroupBy(table => table.Name))
        {
            var rule = forms.First().Residency!.Rule;
            var own = rule.Placements.Where(place => by.CrossesBorders || place.Admits(by.Self, by.Shard)).ToList();
            if (rule.IsStrict && own.Count == 0)
                problems.Add($"this node is in no place of the strict table '{forms.Key}': give it the shard or the name of one");
            else if (rule.IsStrict && own.Count < rule.Placements.Count())
                notes.Add($"Of the strict table '{forms.Key}' there are only the places of this node");

            var layouts = forms.SelectMany(table => table.Routing!.Relied).ToList();
            if (!members.IsSubsetOf(sources) && (layouts.Count == 0 || !layouts.TrueForAll(layout => layout.IsCoveredBy(IsThere))))
                problems.Add($"some records of '{forms.Key}' lay only on {string.Join(", ", members.Except(sources).Order())}, whose share is not in reach");

            bool IsThere(LayoutNode node) => sources.Contains(node.Name.Value) || (rule.IsStrict && !own.Exists(place => place.Admits(node.Name, node.Shard)));
        }
    }

    /// <summary>Whether so many nodes had dropped a table that the others do not have all of it. It then counts as dropped.</summary>
    public static bool IsDropped(TableDefinition table, DatabasePlan plan)
    {
        var drops = (
            from source in plan.Sources
            where source.Chain.Living(plan.Name.Value, plan.Moment).All(living => living.Name != table.Name)
            from stored in source.Chain.Tables[plan.Name.Value]
            where stored.Definition.Name == table.Name && stored.DroppedAt <= plan.Moment && stored.Definition.Born >= table.Born
            select (source.Chain.Node, stored.Definition)).ToList();
        return drops.Exists(drop => drop.Definition.IsEndedByDecision
            || drop.Definition.Routing?.Layout.IsCoveredBy(node => !drops.Exists(each => each.Node == node.Name.Value)) == false);
    }

    /// <summary>A partial row without the additions that its holders may have put into their values.</summary>
    public static Row ToUnite(Row row, double settledTo) =>
        row.Adds.RemoveAll(add => add.Stamp.Version <= settledTo && PartialRow.IsElsewhere(RowOverlay.Find(row.Value, add.Name).Span)) is var adds
        && adds.Length < row.Adds.Length ? row with { Adds = adds } : row;

    /// <summary>A new node gets its share from the holders.</summary>
    public static bool IsHandedOver(TableDefinition table) => table.IsRouted;

    /// <summary>A declaration of a table like one of the past, within the borders that it has now.</summary>
    public static TableSpec Like(TableDefinition table, TableDefinition? now, TableName name) => TableSpec.Of(table) with
    {
        Name = name,
        Attributes = table.Attributes,
        Residency = now is { IsStrict: true } ? now.Residency : table.Residency,
        IsAgreed = table.IsAgreed,
        Exported = table.Exported && name == table.Name,
    };

    /// <summary>The marks that say that the files are clean were true of the node that wrote the base.</summary>
    public static IEnumerable<CommitRequest> Unmarking(DatabaseCatalog catalog) =>
        catalog.Tables.Values.Where(table => table.IsStrict).Select(table => new CommitRequest.Scrub(table.Name, table.Residency!, ScrubStep.Unmark));

    public static bool HasShare(IDatabaseEngine database, NodeName node) =>
        database.Catalog.Tables.Values.Any(table => table.Residency is not null && table.Routing?.Layout.Names(node) != false);
}
