using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Schema;

namespace Harper.Core.Sessions;

/// <summary>
/// Keeps a node that has missed a rewrite from serving a peer that has it (rule 54). The peer would merge writes of the old form into the new table,
/// whereas this node withdraws them when the rewrite arrives.
/// </summary>
internal static class ReplacedTables
{
    /// <summary>This node may no longer receive the table, or its source may itself wait for a copy from here.</summary>
    private const double ServeAnywayAfterMs = 600_000;

    /// <summary>What a dialler announces of the tables that it receives. Null: none has replaced another.</summary>
    public static ImmutableDictionary<TableName, double>? In(DatabaseCatalog catalog, TableFilter filter)
    {
        var replaced = ImmutableDictionary.CreateBuilder<TableName, double>();
        foreach (var (name, table) in catalog.Tables)
            if (table.Declaration?.Life.ReplacedAt is { } version && filter.Allows(name)) replaced[name] = version;
        return replaced.Count == 0 ? null : replaced.ToImmutable();
    }

    public static bool HoldsBack(SendingSteps step) => FindMissed(step) is not null && !(step.Now - step.State.WaitingSince > ServeAnywayAfterMs);

    /// <summary>A table that the peer has in a later form than this node; null: there is none.</summary>
    public static TableName? FindMissed(SendingSteps step)
    {
        if (step.State.Theirs?.Replaced is not { } replaced || step.Moment is not { } moment) return null;
        foreach (var (table, version) in replaced)
        {
            var hasDeclaration = moment.Catalog.Schema.Versions.TryGetValue(TableDeclaration.RowKeyOf(table.Value), out var known);
            if (hasDeclaration && known < version && step.Context.Filter.Allows(table)) return table;
        }

        return null;
    }
}
