using Harper.Core.Identity;

namespace Harper.Core.Schema;

/// <summary>
/// What follows from the kind of a table. It refuses what the kind lacks, and each later layer chooses its own part by it, in a folder named Policies. All
/// tables of a kind share one instance.
/// </summary>
internal sealed class PlacementPolicy
{
    private static readonly PlacementPolicy[] ByKinds = Every();

    private readonly ulong _lacking;

    private PlacementPolicy(TableKinds kinds)
    {
        Kinds = kinds;
        if (kinds == TableKinds.Plain) return;
        foreach (var exclusion in Exclusions.All)
            if (Is(exclusion.Kind)) _lacking |= 1UL << (int)exclusion.Feature;
    }

    public TableKinds Kinds { get; }

    public static PlacementPolicy Of(TableKinds kinds) => ByKinds[(int)kinds];

    public static PlacementPolicy Of(TableDefinition table) => Of((table.IsAgreed ? TableKinds.Agreed : 0)
        | (table.HasLocalConstraints ? TableKinds.LocalConstraints : 0)
        | (table.Residency is null ? 0 : TableKinds.Spread | (table.IsRouted ? TableKinds.Routed : 0) | (table.IsStrict ? TableKinds.Strict : 0)));

    /// <summary>The policy of a database, which lacks what any of its tables does.</summary>
    public static PlacementPolicy Of(IEnumerable<TableDefinition> tables)
    {
        var kinds = TableKinds.Plain;
        foreach (var table in tables) kinds |= table.Policy.Kinds;
        return Of(kinds);
    }

    public bool Is(TableKinds kind) => (Kinds & kind) != 0;

    public bool Allows(TableFeature feature) => (_lacking & (1UL << (int)feature)) == 0;

    /// <summary>The cause and the remedy; null: the feature works.</summary>
    public string? Refuses(TableFeature feature, TableName table) => Allows(feature) ? null : WordsOf(feature, table);

    private string WordsOf(TableFeature feature, TableName table) =>
        Exclusions.All.First(each => each.Feature == feature && Is(each.Kind)).Say(table.Value, "");

    private static PlacementPolicy[] Every()
    {
        var all = new PlacementPolicy[(int)TableKinds.LocalConstraints * 2];
        for (var i = 0; i < all.Length; i++) all[i] = new PlacementPolicy((TableKinds)i);
        return all;
    }
}
