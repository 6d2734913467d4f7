using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Commit;

/// <summary>
/// Makes tables agreed ones, and refuses what cannot be combined with that. A table stays agreed until it is dropped, on every node that hears of it: a node
/// that took it for an ordinary one would write past the others.
/// </summary>
internal static class AgreementRules
{
    public static string NotSpread(TableName table) => PlacementPolicy.Of(TableKinds.Agreed).Refuses(TableFeature.Spreading, table)!;

    /// <summary>Follows an edit that has just been applied.</summary>
    /// <param name="before">The table of the edit as it was; null: it did not exist.</param>
    public static CommitResult.Rejected? Follow(CommitGroup group, SchemaEdit edit, TableDefinition? before)
    {
        if (TableOf(edit) is not { } name || !group.State.Tables.TryGetValue(name, out var table)) return null;
        TableLives.BeginAfterDrop(group, table);
        if (SpecOf(edit) is not { } spec)
        {
            var reason = table.Definition.Refuses(TableFeature.Spreading) ?? DecodingGaps.RefuseSharding(group.State.Schema, table.Definition);
            return reason is null ? null : Invalid(reason);
        }

        if (edit is not SchemaEdit.EnsureTable { Declared: false }) return Declare(group, table, spec, before);

        // A peer that still has a dropped table of this name does not pass that table's consistency on.
        if (spec.AgreedSince > 0 && spec.Born >= table.Definition.Began && !group.State.Name.IsSystem) Adopt(group, table, spec);
        return null;
    }

    /// <summary>The table whose consistency an edit may touch; null: none.</summary>
    public static TableName? TableOf(SchemaEdit edit) => edit is SchemaEdit.Spread spread ? spread.Table : SpecOf(edit)?.Name;

    /// <summary>Whether a peer's description of a table says more about agreement than this node knows.</summary>
    public static bool IsNews(TableDefinition known, double since, double ruled, IEnumerable<string> unique) =>
        since > 0 && (!known.IsAgreed || since < known.AgreedSince || (ruled >= known.Ruled && unique.Any(name => known.Find(name) is { IsUnique: false })));

    private static TableSpec? SpecOf(SchemaEdit edit) => (edit as SchemaEdit.CreateTable)?.Table ?? (edit as SchemaEdit.EnsureTable)?.Table;

    private static CommitResult.Rejected? Declare(CommitGroup group, TableState table, TableSpec spec, TableDefinition? before)
    {
        var now = table.Definition;
        if (!spec.IsAgreed && !now.IsAgreed)
        {
            if (ReadLeaseOption.Of(now) == true) return Invalid(ReadLeaseOption.NeedsConsistency(now.Name.Value));
            return now.Attributes.FirstOrDefault(attribute => attribute.IsUnique) is not { } unique ? null : Invalid(
                Exclusions.WordsOf(TableFeature.Uniqueness, now.Name.Value, unique.Name));
        }

        if (now.Residency is not null && (!now.IsAgreed || before?.Residency is null)) return Invalid(NotSpread(now.Name));
        if (group.State.Name.IsSystem) return Invalid("The tables of 'system' cannot have consistency \"cluster\"");
        if (now.Replicate == false) return Invalid(Exclusions.WordsOf(TableFeature.StayingLocal, now.Name.Value));
        if (now is { IsThinned: true, IsAgreed: false })
            return Invalid($"Table '{now.Name}' cannot get consistency \"cluster\", because records of it were deleted on this node alone");
        if (!now.IsAgreed) Agree(group, table, group.NextVersion);
        foreach (var attribute in now.Attributes.Where(attribute => attribute.IsUnique && before?.Find(attribute.Name)?.IsUnique != true))
        {
            if (!attribute.Indexed) return Invalid($"Attribute '{attribute.Name}' cannot both be unique and have an index of vectors");
            if (UniqueValidation.Finish(group, table, attribute) is { } duplicate) return duplicate;
        }

        return null;
    }

    private static void Adopt(CommitGroup group, TableState table, TableSpec spec)
    {
        var wasAgreed = table.Definition.IsAgreed;
        if (!wasAgreed || spec.AgreedSince < table.Definition.AgreedSince) Agree(group, table, spec.AgreedSince);

        // These rules may have come through an older node before, which leaves out what is unique.
        if (wasAgreed && spec.Ruled < table.Definition.Ruled) return;
        foreach (var wanted in spec.Attributes.Where(attribute => attribute.IsUnique))
            if (table.Definition.Find(wanted.Name) is { } present) TableRules.Alter(group, table, present, present with { IsUnique = true, Indexed = true });
    }

    private static void Agree(CommitGroup group, TableState table, double since) =>
        TableChanges.Become(group, table, table.Stored with { Definition = table.Definition with { AgreedSince = since } });

    private static CommitResult.Rejected Invalid(string message) => new(CommitRejection.InvalidSchema, message);
}
