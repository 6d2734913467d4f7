using System.Collections.Immutable;
using System.Text.Json.Nodes;

namespace Harper.Core.Schema;

/// <summary>The row-level security of a table that SQL has declared (ADR 26).</summary>
internal sealed record RowSecurity
{
    public bool IsEnabled { get; init; }

    /// <summary>The policies also apply to the table's owners, which are the roles that may change its schema.</summary>
    public bool IsForced { get; init; }

    public ImmutableArray<PolicyDeclaration> Policies { get; init; } = [];

    /// <summary>
    /// Marks a protected table with a rule that allows no row. It applies wherever the declaration is missing, and it keeps the
    /// table from nodes that enforce no rules.
    /// </summary>
    public static string? AddTo(string? nestedTypes, TableDeclaration table)
    {
        if (table.RowSecurity is not { IsEnabled: true }) return nestedTypes;
        var root = JsonNode.Parse(nestedTypes ?? NestedColumnTypes.NoTypes)!;
        root[Permissions.TableRule.Field] = new JsonObject { ["read"] = "false" };
        return root.ToJsonString();
    }

    /// <summary>A row must satisfy one permissive policy, and all restrictive ones.</summary>
    /// <param name="isNewRow">Selects WITH CHECK, which defaults to USING.</param>
    public (List<PolicyCondition> Permissive, List<PolicyCondition> Restrictive) ConditionsFor(
        string? role, PolicyCommand command, bool isNewRow = false)
    {
        List<PolicyCondition> permissive = [], restrictive = [];
        foreach (var policy in Policies)
        {
            if (policy.Command != command && policy.Command != PolicyCommand.All) continue;
            if (!policy.Roles.IsEmpty && (role is null || !policy.Roles.Contains(role))) continue;
            var condition = isNewRow ? policy.Check ?? policy.Using : policy.Using;
            if (condition is not null) (policy.IsRestrictive ? restrictive : permissive).Add(condition);
        }

        return (permissive, restrictive);
    }
}

internal enum PolicyCommand : byte { All, Select, Insert, Update, Delete }

internal sealed record PolicyDeclaration(string Name, PolicyCommand Command, bool IsRestrictive)
{
    /// <summary>The IDs of the roles. Empty for PUBLIC.</summary>
    public ImmutableArray<string> Roles { get; init; } = [];

    public PolicyCondition? Using { get; init; }

    public PolicyCondition? Check { get; init; }

    public string? Comment { get; init; }

    public bool Reads(string column) => Using?.Columns.Contains(column) == true || Check?.Columns.Contains(column) == true;
}

/// <param name="Sql">As PostgreSQL's dialect has it.</param>
/// <param name="Rule">The same condition in the language of <c>@rows</c>, which every API enforces.</param>
internal sealed record PolicyCondition(string Sql, string Rule, ImmutableArray<string> Columns);
