using System.Collections.Immutable;

namespace Harper.Core.Schema;

/// <param name="Words">The refusal, or what happens instead. <c>{table}</c> stands for the name of the table.</param>
internal sealed record Exclusion(TableFeature Feature, TableKinds Kind, string Words);

/// <summary>The one list of what a kind of table lacks.</summary>
internal static class Exclusions
{
    public static readonly ImmutableArray<Exclusion> All =
    [
        new(TableFeature.LocalDelete, TableKinds.Spread,
            "Records of '{table}' cannot be deleted on this node alone, because it may be their last holder: use 'delete', or give the table an expiration"),
        new(TableFeature.LocalDelete, TableKinds.Agreed,
            "Records of '{table}' cannot be deleted on this node alone, because the cluster agrees on them: use 'delete', or an expiration"),
        new(TableFeature.ShortWay, TableKinds.Spread, "Requests take the usual way, because they may wait for other nodes"),
        new(TableFeature.ShortRestWrite, TableKinds.Agreed, "They take the usual way"),
        new(TableFeature.EarlyReads, TableKinds.Spread, "In the whole database they show after the sync, because a replica vouches for what it shows"),
        new(TableFeature.IndexAlone, TableKinds.Spread, "The records are read, and SQL sorts a join by itself"),
        new(TableFeature.BlockScan, TableKinds.Spread, "The table is read record by record"),
        new(TableFeature.RowFilter, TableKinds.Strict,
            "An edge would store records of '{table}' outside of their place, so nothing of it flows: without the filter, the edge asks its hub for them"),
        new(TableFeature.Will, TableKinds.Strict, "A will is stored on every node, so it cannot have a topic of a strict table"),
        new(TableFeature.StoredKeys, TableKinds.Strict,
            "The filters of durable and shared subscriptions are stored on every node, so they cannot name keys of a strict table: use wildcards alone"),
    ];
}
