using System.Text.Json;
using System.Text.Json.Nodes;
using GraphQLParser.AST;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Host.Schema;

/// <summary>Reads <c>@residency</c> and its short form <c>@table(replicateTo:)</c> (R-SHD-13). Their arguments are the members of a <see cref="ResidencyRule"/>.</summary>
internal static class GraphQlResidency
{
    /// <summary>
    /// Null: the type has no rule. One that cannot be understood keeps the records on every node, so that a slip never costs a copy. A strict one lets no
    /// record move instead.
    /// </summary>
    public static TableResidency? Read(GraphQLObjectTypeDefinition type, GraphQLDirective table, List<AttributeDefinition> attributes, List<string> problems)
    {
        var arguments = (table.Arguments?.Items ?? []).Where(argument => argument.Name.StringValue == "replicateTo")
            .Concat(GraphQlDirectives.Find(type, "residency")?.Arguments?.Items ?? []).ToList();
        if (arguments.Count == 0) return null;
        try
        {
            var rule = ResidencyRule.Read(JsonSerializer.SerializeToElement(ObjectOf(arguments.Select(argument => (argument.Name, argument.Value)))));
            if (rule.By is { } by && !attributes.Exists(attribute => attribute.Name == by)) throw OperationError.Bad($"'by' names '{by}', which is no field");
            return new TableResidency(rule, IsFromSchema: true);
        }
        catch (Exception wrong) when (wrong is OperationError or JsonException)
        {
            if (arguments.Exists(argument => argument.Name.StringValue == "strict" && argument.Value is not GraphQLBooleanValue { BoolValue: false }))
            {
                problems.Add($"type {type.Name.StringValue}: it takes no writes, because its strict residency is wrong: {wrong.Message}");
                return new TableResidency(ResidencyRule.Parse("""{"strict":true}"""), IsFromSchema: true);
            }

            problems.Add($"type {type.Name.StringValue}: its records stay on every node, because its residency is wrong: {wrong.Message}");
            return new TableResidency(ResidencyRule.Parse("""{"replicateTo":0}"""), IsFromSchema: true);
        }
    }

    private static JsonObject ObjectOf(IEnumerable<(GraphQLName Name, GraphQLValue Value)> members)
    {
        var json = new JsonObject();
        foreach (var (name, value) in members)
            if (!json.TryAdd(name.StringValue, ValueOf(value))) throw OperationError.Bad($"'{name.StringValue}' is given twice");
        return json;
    }

    private static JsonNode? ValueOf(GraphQLValue value) => value switch
    {
        GraphQLStringValue text => text.Value.ToString(),
        GraphQLEnumValue word => word.Name.StringValue,
        GraphQLBooleanValue flag => flag.BoolValue,
        GraphQLIntValue number => JsonNode.Parse(number.Value.ToString()),
        GraphQLFloatValue number => JsonNode.Parse(number.Value.ToString()),
        GraphQLListValue list => new JsonArray([.. (list.Values ?? []).Select(ValueOf)]),
        GraphQLObjectValue members => ObjectOf((members.Fields ?? []).Select(member => (member.Name, member.Value))),
        _ => null,
    };
}
