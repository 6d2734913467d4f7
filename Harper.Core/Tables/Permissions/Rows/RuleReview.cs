using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Permissions;

/// <summary>Finds what a rule names that its tables lack, and what would not do what its author means.</summary>
/// <param name="tableOf">Null: only the rule's own table is known so far.</param>
internal sealed class RuleReview(DatabaseName database, Func<TableName, TableDefinition?>? tableOf)
{
    private const int MostHops = 4;

    public static string NoRelationship(TableName table, string name) =>
        $"'{name}' is no relationship of {table}, and a rule cannot look into a value: declare it with @relationship";

    public static string OtherDatabase(string name) => $"'{name}' leads to another database, and a rule reads only its own: keep both tables in one";

    /// <summary>As much of a declared table as a review reads.</summary>
    public static TableDefinition TableOf(TableSpec spec) => new()
    {
        Id = 0,
        Name = spec.Name,
        PrimaryKey = spec.PrimaryKey,
        Incarnation = Guid.Empty,
        Attributes = spec.Attributes,
        Derived = spec.Derived,
        Residency = spec.Residency,
        SchemaDefined = true,
    };

    /// <summary>Null: the rule means something for the table.</summary>
    public string? ProblemOf(TableRule rule, TableDefinition table) => rule.Fault
        ?? rule.Conditions.Select(each => ProblemOf(each.Value, table, [], isSearched: each.Key is RuleName.Read or RuleName.Public))
            .Concat(rule.Fills.Select(fill => ProblemOfFill(fill.Attribute, table))).FirstOrDefault(problem => problem is not null);

    /// <summary>A rule compares values as they are stored. That does for the equality of labels, and to tell that a value has stayed as it was.</summary>
    public static string? ProblemOfColumn(AttributeDefinition? attribute, RuleTerm.Comparison comparison) => (attribute?.Column, comparison) switch
    {
        (not { IsRanked: true }, _) or (_, { How: >= RuleOperator.IsNull } or { How: RuleOperator.Equal, Right: RuleOperand.Stored }) => null,
        ({ Family: TypeFamily.Enum }, { How: RuleOperator.Equal or RuleOperator.NotEqual or RuleOperator.Has }) => null,
        _ => $"a rule cannot compare {attribute!.Name} so, which has the type {attribute.Column}: use a CHECK, or a numeric of at most 15 digits",
    };

    private static string? ProblemOfFill(string name, TableDefinition table) => table.Find(name) switch
    {
        null => table.SchemaDefined ? Missing(table, name) : null,
        { IsPrimaryKey: true } or { IsWriteTime: true } or { Type: AttributeTypes.Array } =>
            $"'fill' cannot set {name}: it sets single values, and neither the key nor the times of writing",
        { Nullable: false } => $"{name} is required, so a record without it is refused before 'fill' can set it: leave its ! out",
        _ => null,
    };

    private static string Missing(TableDefinition table, string name) => $"the table {table.Name} stores no attribute '{name}'";

    private static string? ProblemOf(RuleTerm.Comparison comparison, TableDefinition table, bool isRelated, bool isSearched)
    {
        if (comparison.Left is not RuleOperand.Stored(var name)) return null;
        var attribute = table.Find(name);
        if (attribute is null) return table.SchemaDefined ? Missing(table, name) : null;
        if (ProblemOfColumn(attribute, comparison) is { } ofColumn) return ofColumn;
        if (comparison.Right is RuleOperand.Stored(var old)) return table.SchemaDefined && table.Find(old) is null ? Missing(table, old) : null;
        if (attribute.Type == AttributeTypes.Array && comparison.How < RuleOperator.Has) return $"{name} is a list: ask for an element, as in $user IN {name}";
        var isTimed = comparison.Right is RuleOperand.Now;
        if (isTimed && attribute.Type is not (null or "Any" or "Date" or "Float" or "Long"))
            return $"{name} cannot be compared with $now: declare it as a Date, or as a Float of milliseconds";
        var leadsToRows = isRelated
            ? comparison is { How: RuleOperator.Equal or RuleOperator.Has, Right: RuleOperand.User or RuleOperand.Claim } : isTimed;
        return isSearched && leadsToRows && !RuleHop.IsFound(table, name) ? RuleHop.NeedsIndex(table, name) : null;
    }

    /// <param name="path">The relationships that have led to the table.</param>
    /// <param name="isSearched">Searches and subscribers must find the rows that meet the term.</param>
    private string? ProblemOf(RuleTerm term, TableDefinition table, ImmutableList<(TableName, string)> path, bool isSearched) => term switch
    {
        RuleTerm.Comparison comparison => ProblemOf(comparison, table, !path.IsEmpty, isSearched),
        RuleTerm.Old old => ProblemOf(old.Inner, table, path, isSearched),
        RuleTerm.Related related => ProblemOfPath(related, table, path, isSearched),
        RuleTerm.Group group => group.Parts.Select(part => ProblemOf(part, table, path, isSearched)).FirstOrDefault(problem => problem is not null)
            ?? (group.NeedsAll ? Apart(group, table) : null),
        _ => null,
    };

    private string? ProblemOfPath(RuleTerm.Related term, TableDefinition table, ImmutableList<(TableName, string)> path, bool isSearched)
    {
        if (table.Derived.Find(term.Name)?.Relationship is not { } relationship) return NoRelationship(table.Name, term.Name);
        if (relationship.Database != database) return OtherDatabase(term.Name);
        if (path.Contains((table.Name, term.Name))) return $"the path runs in a cycle through '{term.Name}': store the record at its end in each row";
        if (path.Count == MostHops) return $"a path follows at most {MostHops} relationships";
        if (tableOf is null) return null;
        if (tableOf(relationship.Table) is not { } other) return $"'{term.Name}' leads to the table {relationship.Table}, which does not exist";
        var hop = RuleHop.Of(relationship, table, other);
        return hop.FaultIn(other) ?? (isSearched && !RuleHop.IsFound(table, hop.From) ? RuleHop.NeedsIndex(table, hop.From) : null)
            ?? ProblemOf(term.Inner, other, path.Add((table.Name, term.Name)), isSearched);
    }

    /// <summary><c>members.user = $user AND members.role = 'admin'</c> would hold for each member of a team that has any admin.</summary>
    private string? Apart(RuleTerm.Group all, TableDefinition table) =>
        all.Parts.Select(part => PathToMany(part, table)).OfType<string>().CountBy(path => path).FirstOrDefault(path => path.Value > 1).Key is { } twice
            ? $"two conditions on {twice} could be met by different records: write {twice}[... AND ...] for one, or give each its own brackets" : null;

    /// <summary>The path of a term up to its first relationship to many; null: it has none, or names that one with brackets.</summary>
    private string? PathToMany(RuleTerm term, TableDefinition? table) => term switch
    {
        RuleTerm.Group { Parts: [_, ..] } group =>
            group.Parts.Select(part => PathToMany(part, table)).Distinct().ToList() is [var only] ? only : null,
        RuleTerm.Related(var name, var inner) when table?.Derived.Find(name) is { Relationship: { } relationship, IsList: var isToMany } =>
            isToMany ? inner is RuleTerm.Group ? null : name
            : PathToMany(inner, tableOf?.Invoke(relationship.Table)) is { } rest ? $"{name}.{rest}" : null,
        _ => null,
    };
}
