using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Core.Commit;

/// <summary>Takes values out of rows and puts them back, and keeps the rules of spread tables. Nothing of this is logged, since no stamp changes (rule 29).</summary>
internal static class ResidencyResolution
{
    public static CommitResult Release(CommitGroup group, CommitRequest.ReleaseValues request)
    {
        if (!group.State.Tables.TryGetValue(request.Table, out var table) || table.Definition.Residency is null) return new CommitResult.Maintained(0);

        // The table has become routed since its keeper chose the rows.
        if (table.Definition.IsRouted) return new CommitResult.Maintained(0);
        var released = 0L;
        foreach (var (key, fingerprint) in request.Rows)
        {
            var row = group.Find(table, key);

            // A change that came after the holders were asked may be on this node alone (rule 31).
            if (row.Current is { } current && PartialRow.Fingerprint(current) == fingerprint && Replace(group, row, PartialRow.Release(current, table.Definition)))
                released++;
        }

        return new CommitResult.Maintained(released);
    }

    public static CommitResult Fill(CommitGroup group, CommitRequest.FillValues request)
    {
        // Additions that a partial row has dropped since may be missing in the lent values.
        if (request.PartialSums != group.State.PartialSums) return new CommitResult.Maintained(0);
        var filled = 0L;
        foreach (var lent in request.Rows)
        {
            if (!group.State.Tables.TryGetValue(lent.Table, out var table)) continue;
            var row = group.Find(table, lent.Key);
            if (row.Current is not { } current || !RowFilling.MayStore(current, lent, group.Positions.Through, group.Now)) continue;
            if (Replace(group, row, RowFilling.Fill(current, lent))) filled++;
        }

        return new CommitResult.Maintained(filled);
    }

    public static CommitResult Sync(CommitGroup group)
    {
        group.MustSync |= !group.State.Settings.Sync || group.State.MayBeUnsynced;
        return new CommitResult.Maintained(0);
    }

    public static CommitResult Store(CommitGroup group, CommitRequest.StoreDisguised request)
    {
        if (group.State.Tables.TryGetValue(request.Table, out var table)) table.Keeping.Disguised.Store(group.Batch, table.Id);
        return new CommitResult.Maintained(0);
    }

    /// <summary>Gives a table the rule of the edit that has just created or described it.</summary>
    public static void Follow(CommitGroup group, SchemaEdit edit)
    {
        var spec = (edit as SchemaEdit.CreateTable)?.Table ?? (edit as SchemaEdit.EnsureTable)?.Table;
        if (spec is null || !group.State.Tables.TryGetValue(spec.Name, out var table)) return;
        if (edit is not SchemaEdit.EnsureTable { Declared: false }) Declare(group, table, spec.Residency);

        // A peer that still has a dropped table of this name does not pass that table's rule on.
        else if (spec.Born >= table.Definition.Began) Adopt(group, table, spec.Residency);
        if (spec.IsRouted && spec.Born >= table.Definition.Began) RoutingResolution.Join(group, table);
    }

    public static void Spread(CommitGroup group, TableState table, ResidencyRule? rule = null)
    {
        if (rule is not null) Set(group, table, rule);
        else if (table.Definition.Residency is null) Become(group, table, TableResidency.Unset);
    }

    /// <summary>Sets a rule that was given on this node.</summary>
    private static void Set(CommitGroup group, TableState table, ResidencyRule rule, bool isFromSchema = false)
    {
        var before = table.Definition.Residency;
        if (before?.Rule.Json != rule.Json || (!isFromSchema && (table.Definition.Routing?.Loss is not null || Routing.DoubtedRecords.Exist(group, table))))
            Become(group, table, TableResidency.After(before, rule, group.NextVersion, isFromSchema));
        else if (before.IsFromSchema != isFromSchema)
            Become(group, table, before with { IsFromSchema = isFromSchema });
    }

    /// <summary>Follows the table's declaration on this node. One without a rule takes back only a rule that a schema file had set.</summary>
    private static void Declare(CommitGroup group, TableState table, TableResidency? declared)
    {
        // A schema file is applied at every start, which must not open a border that an operator or another node has drawn.
        if (table.Definition is { IsStrict: true, Residency.IsFromSchema: false } && declared is { IsFromSchema: true, Rule.IsStrict: false }) return;
        if (declared is not null) Set(group, table, declared.Rule, declared.IsFromSchema);
        else if (table.Definition.Residency is { IsFromSchema: true }) Set(group, table, ResidencyRule.Unset);
    }

    /// <summary>Takes a rule if it is newer than the table's.</summary>
    private static void Adopt(CommitGroup group, TableState table, TableResidency? other)
    {
        var own = table.Definition.Residency;
        if (other?.Supersedes(own) == true) Become(group, table, other with { IsFromSchema = own is { IsFromSchema: true } && own.Rule.Json == other.Rule.Json });
    }

    private static void Become(CommitGroup group, TableState table, TableResidency residency)
    {
        // An operator who sets the rule has accepted a loss, and the rule takes that word to the other nodes.
        var routing = table.Definition.Routing;
        if (routing?.Loss is not null && residency.Changed != table.Definition.Residency?.Changed) routing = routing with { Loss = null };
        if (table.Definition.Residency is { } before && residency.Changed != before.Changed) Routing.DoubtedRecords.Clear(group, table);
        var definition = table.Definition with { Residency = residency, Routing = routing };
        if (!group.State.Name.IsSystem) TableChanges.Become(group, table, table.Stored with { Definition = definition });
        group.State.HasBorders |= residency.Rule.IsStrict;
    }

    private static bool Replace(CommitGroup group, PendingRow row, Row next)
    {
        if (ReferenceEquals(next, row.Current)) return false;
        group.Replace(row, next);
        return true;
    }
}
