using System.Runtime.CompilerServices;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Permissions;

/// <summary>
/// What a role or a schema file says of the rows of a table. That of a file stands in <see cref="TableDefinition.NestedTypes"/>, and is stored and announced
/// with it. A rule that cannot be understood allows no row.
/// </summary>
internal sealed class TableRule
{
    public const string Field = "rows";

    private static readonly ConditionalWeakTable<string, StrongBox<TableRule?>> Declared = [];
    private static readonly ConditionalWeakTable<DatabaseCatalog, StrongBox<bool>> Catalogues = [];

    private readonly string? _fault;

    public TableRule(JsonElement rows)
    {
        Json = rows.Clone();
        try
        {
            if (rows.ValueKind != JsonValueKind.Object || rows.GetPropertyCount() == 0
                || rows.EnumerateObject().Any(rule => rule is not { Name: "read" or "write", Value.ValueKind: JsonValueKind.String }))
                throw OperationError.Bad("it takes 'read', 'write' or both, each a text such as \"owner = $user\"");
            (Read, Write) = (Parse("read"), Parse("write"));
        }
        catch (OperationError fault)
        {
            _fault = fault.Message;
        }

        RuleTerm Parse(string name) => rows.TryGetProperty(name, out var text) ? RuleParser.Parse(text.GetString()!) : RuleTerm.True;
    }

    public JsonElement Json { get; }

    public RuleTerm Read { get; } = RuleTerm.False;

    public RuleTerm Write { get; } = RuleTerm.False;

    /// <summary>The rule of an object with <see cref="Field"/>; null: it has none.</summary>
    public static TableRule? In(JsonElement owner) =>
        owner.ValueKind == JsonValueKind.Object && owner.TryGetProperty(Field, out var rows) && rows.ValueKind != JsonValueKind.Null ? new(rows) : null;

    /// <summary>The rule of the schema file; null: it gives none.</summary>
    public static TableRule? DeclaredIn(string? nestedTypes) => nestedTypes is null ? null : Declared.GetValue(nestedTypes, ReadDeclared).Value;

    /// <summary>The tables whose rule every member must keep.</summary>
    public static IEnumerable<TableName> ReplicatedIn(DatabaseCatalog catalog) =>
        catalog.Tables.Values.Where(table => table.Replicate != false && DeclaredIn(table.NestedTypes) is not null).Select(table => table.Name);

    /// <summary>The words for members that know no rules.</summary>
    public static string Unkept(string nodes, TableName table) =>
        $"{nodes} would serve all rows of {table} in spite of its @rows: upgrade there, or put the rule into the roles";

    public static bool IsAnyIn(DatabaseCatalog catalog) =>
        Catalogues.GetValue(catalog, static all => new(all.Tables.Values.Any(table => DeclaredIn(table.NestedTypes) is not null))).Value;

    public static bool AreSame(TableRule? one, TableRule? other) => one is null || other is null ? one == other : JsonElement.DeepEquals(one.Json, other.Json);

    /// <summary>Null: the rule means something for a table with these attributes.</summary>
    /// <param name="isDeclared">False: the table gets its attributes from its records, so the rule may name one that is yet to come.</param>
    public string? ProblemWith(IEnumerable<AttributeDefinition> attributes, bool isDeclared)
    {
        foreach (var comparison in Read.Comparisons.Concat(Write.Comparisons))
        {
            if (comparison.Left is not RuleOperand.Stored(var name)) continue;
            var attribute = attributes.FirstOrDefault(each => each.Name == name);
            if (attribute is null && isDeclared) return $"the table stores no attribute '{name}'";
            if (attribute is { Type: AttributeTypes.Array } && comparison.How < RuleOperator.Has)
                return $"{name} is a list: ask for an element, as in $user IN {name}";
        }
        return _fault;
    }

    private static StrongBox<TableRule?> ReadDeclared(string text)
    {
        try
        {
            return new(text.Contains($"\"{Field}\"", StringComparison.Ordinal) ? In(JsonElement.Parse(text)) : null);
        }
        catch (JsonException)
        {
            return new(new TableRule(RuleParser.JsonOf(null)));
        }
    }
}
