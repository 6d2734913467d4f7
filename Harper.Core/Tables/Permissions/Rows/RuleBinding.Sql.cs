using System.Runtime.CompilerServices;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Permissions;

/// <summary>The part for the policies that CREATE POLICY declares.</summary>
internal sealed partial class RuleBinding
{
    private static readonly ConditionalWeakTable<PolicyCondition, RuleTerm> ParsedPolicies = [];
    private static readonly ConditionalWeakTable<DatabaseCatalog, OwnerLimits> LimitsOfOwners = [];

    /// <summary>The table's policies, if they apply to the role. A rewrite copies all rows, so an owner's stage is exempt.</summary>
    public static RowSecurity? SecurityFor(RolePermission role, DatabaseName database, TableDefinition table)
    {
        if (table.Declaration is not { RowSecurity: { IsEnabled: true } security } declared || role.SuperUser) return null;
        var exemptsOwners = !security.IsForced || declared.StagedAs is not null;
        return exemptsOwners && role.MayStructure(database) ? null : security;
    }

    /// <summary>The rights on a table that the catalog does not have yet. FORCE must not keep an owner from changing the schema.</summary>
    public RowRights? OnUnknownTable(DatabaseCatalog catalog) =>
        role.Rows.Count == 0 && role.MayStructure(catalog.Database) && !LimitsIn(catalog).HasFileRule ? null : RowRights.None;

    /// <summary>What the table's policies alone allow. Null if none apply.</summary>
    public RowRights? UnderPolicies(DatabaseName database, TableDefinition table)
    {
        if (SecurityFor(role, database, table) is not { } security) return null;
        var visible = Combined(PolicyCommand.Select);
        return new RowRights(visible,
        [
            new(RuleName.Insert, WriteMoments.Inserted, Combined(PolicyCommand.Insert, isNewRow: true)),
            new(RuleName.Update, WriteMoments.BeforeUpdate, Combined(PolicyCommand.Update)),
            new(RuleName.After, WriteMoments.AfterUpdate, Combined(PolicyCommand.Update, isNewRow: true)),
            new(RuleName.Read, WriteMoments.AfterUpdate, visible),
            new(RuleName.Delete, WriteMoments.BeforeDelete, Combined(PolicyCommand.Delete)),
        ]);

        RowTest Combined(PolicyCommand command, bool isNewRow = false)
        {
            var (permissive, restrictive) = security.ConditionsFor(role.Id, command, isNewRow);
            var permitted = RowTest.Join(needsAll: false, permissive.Select(OfCondition));
            return RowTest.Join(needsAll: true, restrictive.Select(OfCondition).Prepend(permitted));
        }

        RowTest OfCondition(PolicyCondition condition) => OfTerm(ParsedPolicies.GetValue(condition, one => RuleParser.Parse(one.Rule)));

        RowTest OfTerm(RuleTerm term) => term switch
        {
            RuleTerm.Group group => RowTest.Join(group.NeedsAll, group.Parts.Select(OfTerm)),
            RuleTerm.Comparison comparison => Bind(comparison, table),
            _ => RowTest.Never,
        };
    }

    /// <summary>The rule of a schema file. That of a table with SQL policies is only a marker: see <see cref="RowSecurity.AddTo"/>.</summary>
    public static TableRule? FileRuleOf(TableDefinition table) =>
        table.Declaration?.RowSecurity is { IsEnabled: true } ? null : TableRule.DeclaredIn(table.NestedTypes);

    private static OwnerLimits LimitsIn(DatabaseCatalog catalog) => LimitsOfOwners.GetValue(catalog, static all => new OwnerLimits(
        all.Tables.Values.Any(table => FileRuleOf(table) is not null),
        all.Tables.Values.Any(table => table.Declaration?.RowSecurity is { IsEnabled: true, IsForced: true })));

    private bool IsExemptOwner(DatabaseCatalog catalog) =>
        role.MayStructure(catalog.Database) && LimitsIn(catalog) is { HasFileRule: false, HasForcedTable: false };

    private sealed record OwnerLimits(bool HasFileRule, bool HasForcedTable);
}
