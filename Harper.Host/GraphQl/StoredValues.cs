using System.Text.Json;
using System.Text.Json.Nodes;
using GraphQL;
using GraphQL.Types;
using GraphQLParser.AST;

namespace Harper.Host.GraphQl;

/// <summary>Hands the JSON of records to the library, in the form that the type of each field takes.</summary>
internal static class StoredValues
{
    public static object? MemberOf(string attribute, IResolveFieldContext context) =>
        ((JsonElement)context.Source!).TryGetProperty(attribute, out var value) ? Of(value, context.FieldDefinition.ResolvedType!, context) : null;

    /// <exception cref="ExecutionError">The value does not have the type, as one that was written before its declaration may not.</exception>
    public static object? Of(JsonElement value, IGraphType type, IResolveFieldContext context) => (type, value.ValueKind) switch
    {
        (_, JsonValueKind.Null) => null,
        (NonNullGraphType required, _) => Of(value, required.ResolvedType!, context),
        (ListGraphType list, JsonValueKind.Array) => value.EnumerateArray().Select(item => Of(item, list.ResolvedType!, context)).ToList(),
        (ObjectGraphType, JsonValueKind.Object) => value,
        (StoredScalar, _) => context.FieldAst.SelectionSet is null ? value : JsonSerializer.SerializeToElement(Parts(value, [context.FieldAst], context)),
        (IdGraphType or StringGraphType, JsonValueKind.String or JsonValueKind.Number) => value.ToString(),
        (IdGraphType, JsonValueKind.Array) => value.GetRawText(),
        (FloatGraphType, JsonValueKind.Number) when value.TryGetDouble(out var number) && double.IsFinite(number) => number,
        (IntGraphType, JsonValueKind.Number) when value.TryGetInt32(out var whole) => whole,
        (BooleanGraphType, JsonValueKind.True or JsonValueKind.False) => value.GetBoolean(),
        _ => throw new ExecutionError($"The stored value is no {type}: write the record anew, or declare the attribute as Any"),
    };

    /// <summary>The selected parts of a value of the type Any.</summary>
    private static JsonNode? Parts(JsonElement value, IEnumerable<GraphQLField> fields, IResolveFieldContext context)
    {
        if (value.ValueKind == JsonValueKind.Array && fields.Any(field => field.SelectionSet is not null))
            return new JsonArray([.. value.EnumerateArray().Select(item => Parts(item, fields, context))]);
        if (value.ValueKind != JsonValueKind.Object || fields.All(field => field.SelectionSet is null))
        {
            ((QueryRun)context.UserContext).Take(1, 0, value.GetRawText().Length);
            return JsonSerializer.SerializeToNode(value);
        }
        var parts = new JsonObject();
        foreach (var same in SelectedFields.Below(fields, context).GroupBy(field => (field.Alias?.Name ?? field.Name).StringValue))
        {
            if (same.Any(field => field.Arguments is not null))
                throw new ExecutionError($"{same.Key} is a part of a value of the type Any, and takes no arguments");
            ((QueryRun)context.UserContext).Take(1, 0, same.Key.Length);
            var name = same.First().Name.StringValue;
            parts[same.Key] = name == "__typename" ? "Any" : value.TryGetProperty(name, out var part) ? Parts(part, same, context) : null;
        }
        return parts;
    }
}
