using System.Linq.Expressions;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Harper.Client;

/// <summary>The way from a record to one of its values: <c>dog.Owner.City</c>.</summary>
internal sealed record AttributePath(IReadOnlyList<JsonPropertyInfo> Steps)
{
    public JsonPropertyInfo Last => Steps[^1];

    /// <exception cref="NotSupportedException">The expression is something else than stored properties of the lambda's record.</exception>
    public static AttributePath Of(Expression expression, JsonSerializerOptions json) => StepsOf(expression, json) is [_, ..] steps
        ? new AttributePath(steps)
        : throw new NotSupportedException($"'{expression}' is no stored property of the record, so a node cannot work with it");

    public void Write(Utf8JsonWriter json)
    {
        if (Steps is [var only])
        {
            json.WriteString("attribute", only.Name);
            return;
        }
        json.WriteStartArray("attribute");
        foreach (var step in Steps) json.WriteStringValue(step.Name);
        json.WriteEndArray();
    }

    private static JsonPropertyInfo[]? StepsOf(Expression expression, JsonSerializerOptions json) => expression switch
    {
        ParameterExpression => [],
        UnaryExpression { NodeType: ExpressionType.Convert or ExpressionType.ConvertChecked } cast when KeepsValue(cast) => StepsOf(cast.Operand, json),
        MemberExpression { Member.Name: "Value", Expression: { } owner } when Nullable.GetUnderlyingType(owner.Type) is not null => StepsOf(owner, json),
        MemberExpression { Expression: { } owner } member when StepsOf(owner, json) is { } before && json.GetTypeInfo(owner.Type).Find(member.Member.Name) is { } step
            => [.. before, step],
        _ => null,
    };

    /// <summary>The codes of numeric types rise with their range. A cast downwards, as in <c>(int)dog.Weight</c>, changes values.</summary>
    private static bool KeepsValue(UnaryExpression cast) => SqlNumbers.CodeOf(cast.Type) is var code
        && (code == TypeCode.Object || (code >= SqlNumbers.CodeOf(cast.Operand.Type) && !SqlNumbers.Narrows(cast.Operand.Type, cast.Type)));
}
