using System.Text.Json;
using System.Text.Json.Nodes;
using GraphQLParser.AST;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;

namespace Harper.Host.Schema;

/// <summary>Reads <c>@default(value: ...)</c>.</summary>
internal static class GraphQlDefaults
{
    public static TableSpec AddTo(TableSpec table, GraphQLObjectTypeDefinition type, List<string> problems)
    {
        foreach (var field in type.Fields?.Items ?? [])
        {
            if (GraphQlDirectives.Find(field, AttributeDefaults.Field) is not { } directive) continue;
            var name = field.Name.StringValue;
            var value = directive.Arguments?.Items is [{ Name.StringValue: "value" } only] ? JsonElement.Parse(JsonOf(only.Value)?.ToJsonString() ?? "null")
                : default(JsonElement?);
            var problem = value is not { } given ? "it takes one argument, 'value'"
                : table.Attributes.FirstOrDefault(one => one.Name == name) is not { } attribute ? "records do not store this field"
                : DefaultValues.Problem(attribute, table.NestedTypes, given);
            if (problem is null) table = table with { NestedTypes = AttributeDefaults.With(table.NestedTypes, name, value) };
            else problems.Add($"type {type.Name.StringValue}: @default has no effect on {name}: {problem}");
        }

        return table;
    }

    private static JsonNode? JsonOf(GraphQLValue value) => value switch
    {
        GraphQLStringValue text => text.Value.ToString(),
        GraphQLEnumValue word => word.Name.StringValue,
        GraphQLBooleanValue flag => flag.BoolValue,
        GraphQLIntValue number => JsonNode.Parse(number.Value.ToString()),
        GraphQLFloatValue number => JsonNode.Parse(number.Value.ToString()),
        GraphQLListValue list => new JsonArray([.. (list.Values ?? []).Select(JsonOf)]),
        GraphQLObjectValue members => new JsonObject(
            (members.Fields ?? []).DistinctBy(one => one.Name.StringValue).Select(one => KeyValuePair.Create(one.Name.StringValue, JsonOf(one.Value)))),
        _ => null,
    };
}
