using System.Text.Json;
using GraphQL.Types;
using GraphQLParser.AST;

namespace Harper.Host.GraphQl;

/// <summary>A type of attributes that GraphQL lacks. Values are shown as in REST, and the search gives arguments their meaning.</summary>
internal sealed class StoredScalar : ScalarGraphType
{
    public StoredScalar(string name, string description) => (Name, Description) = (name, description);

    /// <summary>Whether values may be objects, of which a query may select parts.</summary>
    public bool HasParts => Name == "Any";

    public override object? Serialize(object? value) => value;

    public override object? ParseValue(object? value) => value;

    public override object? ParseLiteral(GraphQLValue value) => value switch
    {
        GraphQLStringValue text => text.Value.ToString(),
        GraphQLBooleanValue truth => truth.BoolValue,
        GraphQLIntValue whole => JsonElement.Parse(whole.Value.Span),
        GraphQLFloatValue number => JsonElement.Parse(number.Value.Span),
        GraphQLNullValue => null,
        GraphQLListValue list when HasParts => (list.Values ?? []).Select(ParseLiteral).ToList(),
        GraphQLObjectValue members when HasParts => (members.Fields ?? []).ToDictionary(field => field.Name.StringValue, field => ParseLiteral(field.Value)),
        _ => ThrowLiteralConversionError(value, value is GraphQLVariable ? "send the whole value as one variable" : null),
    };
}
