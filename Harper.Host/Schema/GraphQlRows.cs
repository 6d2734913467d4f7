using System.Text.Json;
using GraphQLParser.AST;
using Harper.Core.Permissions;
using Harper.Core.Schema;

namespace Harper.Host.Schema;

/// <summary>Reads <c>@rows</c>, the rule by row of a type.</summary>
internal static class GraphQlRows
{
    /// <summary>Gives the table its rule. Returns what is wrong with it; null: nothing.</summary>
    public static string? AddTo(ref DeclaredTable table, GraphQLObjectTypeDefinition type)
    {
        var given = (type.Directives?.Items ?? []).FindAll(directive => directive.Name.StringValue == TableRule.Field);
        if (given.Count == 0) return null;
        var texts = given.SelectMany(directive => directive.Arguments?.Items ?? [])
            .ToLookup(argument => argument.Name.StringValue, argument => (argument.Value as GraphQLStringValue)?.Value.ToString());
        if (texts.FirstOrDefault(same => same.Count() > 1) is { } twice) return $"'{twice.Key}' is given twice: join the rules with AND or OR";
        var rule = new TableRule(JsonSerializer.SerializeToElement(texts.ToDictionary(text => text.Key, text => text.Single())));
        table = table with { Spec = table.Spec with { NestedTypes = new DeclaredRule(rule, 0, IsOfPeer: false).In(table.Spec.NestedTypes) } };
        return rule.ProblemWith(table.Spec.Attributes, isDeclared: true);
    }
}
