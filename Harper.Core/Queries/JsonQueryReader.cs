using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Operations;
using Harper.Core.Search;

namespace Harper.Core.Queries;

/// <summary>
/// Reads a query in JSON, as <c>QUERY</c> requests and applications write it: <c>{"conditions": [{"attribute", "comparator", "value"}], "operator", "sort",
/// "limit", "offset", "select"}</c>, or only the list of conditions.
/// </summary>
public static class JsonQueryReader
{
    private const int MaxDepth = 32;

    /// <exception cref="OperationError">400: the JSON is not a query.</exception>
    public static RecordQuery Read(JsonElement query)
    {
        if (query.ValueKind == JsonValueKind.Array) return new RecordQuery { Condition = Group(query, null, "conditions", 0) };
        if (query.ValueKind != JsonValueKind.Object) throw OperationError.Bad("A query is an object with 'conditions', 'select', 'sort', 'limit' or 'offset'");
        return new RecordQuery
        {
            Condition = Find(query, "conditions") is { } conditions ? Group(conditions, Text(query, "operator"), "conditions", 0) : null,
            Select = (Find(query, "select") ?? Find(query, "get_attributes")) is { } select ? Selected(select, query, 0) : null,
            Sort = Find(query, "sort") is { } sort ? [.. Sorts(sort)] : [],
            Limit = Whole(query, "limit"),
            Offset = Whole(query, "offset") ?? 0,
        };
    }

    private static QueryCondition? Group(JsonElement conditions, string? operation, string label, int depth)
    {
        if (depth > MaxDepth) throw OperationError.Bad($"'{label}' is nested deeper than {MaxDepth} levels");
        if (conditions.ValueKind != JsonValueKind.Array) throw OperationError.Bad($"'{label}' must be an array");
        var parts = conditions.EnumerateArray().Select((item, index) => One(item, $"{label}[{index}]", depth)).ToImmutableArray();
        if (parts.Length < 2) return parts.IsEmpty ? null : parts[0];
        return (operation ?? "and").ToUpperInvariant() switch
        {
            "AND" => new QueryCondition.All(parts),
            "OR" => new QueryCondition.Any(parts),
            _ => throw OperationError.Bad("'operator' must be one of [and, or]"),
        };
    }

    private static QueryCondition One(JsonElement item, string label, int depth)
    {
        if (item.ValueKind != JsonValueKind.Object) throw OperationError.Bad($"'{label}' must be of type object");
        if (Find(item, "conditions") is { } nested)
            return Group(nested, Text(item, "operator"), $"{label}.conditions", depth + 1) ?? throw OperationError.Bad($"'{label}.conditions' must contain at least 1 items");
        var path = ConditionParser.Path(Find(item, "attribute") ?? Find(item, "search_attribute")) ?? throw OperationError.Bad($"'{label}.attribute' is required");
        var value = Find(item, "value") ?? Find(item, "search_value") ?? throw OperationError.Bad($"'{label}.value' is required");
        // A value that came from a URL is a text until the attribute's type says what it means.
        QueryValue operand = Text(item, "urlType") is { } type && value.ValueKind == JsonValueKind.String
            ? new QueryValue.Text(value.GetString()!, type.Length == 0 ? null : type) : new QueryValue.Json(value);
        return new QueryCondition.Test(path, Comparators.Parse(Text(item, "comparator") ?? Text(item, "search_type")), operand);
    }

    private static IEnumerable<QuerySort> Sorts(JsonElement sort)
    {
        if (sort.ValueKind == JsonValueKind.Array) return sort.EnumerateArray().SelectMany(Sorts);
        var terms = new List<QuerySort>();
        for (JsonElement? next = sort; next is { ValueKind: JsonValueKind.Object } term && terms.Count < MaxDepth; next = Find(term, "next"))
            terms.Add(new QuerySort(
                ConditionParser.Path(Find(term, "attribute")) ?? throw OperationError.Bad("'sort.attribute' is required"), Find(term, "descending") is { ValueKind: JsonValueKind.True }));
        return terms;
    }

    private static Selection Selected(JsonElement select, JsonElement owner, int depth)
    {
        if (depth > MaxDepth) throw OperationError.Bad($"'select' is nested deeper than {MaxDepth} levels");
        if (select.ValueKind == JsonValueKind.String) return new Selection([new SelectedAttribute(select.GetString()!)], select.GetString() == "*" ? SelectionForm.Object : SelectionForm.Value);
        if (select.ValueKind != JsonValueKind.Array) throw OperationError.Bad("'select' must be an attribute or an array of them");
        return new Selection([.. select.EnumerateArray().Select(item => item.ValueKind switch
        {
            JsonValueKind.String => new SelectedAttribute(item.GetString()!),
            JsonValueKind.Object when Text(item, "name") is { } name => new SelectedAttribute(name, Find(item, "select") is { } inner ? Selected(inner, item, depth + 1) : null),
            _ => throw OperationError.Bad("'select' has names, or objects with 'name' and 'select'"),
        })], Find(owner, "selectAsArray") is { ValueKind: JsonValueKind.True } ? SelectionForm.List : SelectionForm.Object);
    }

    private static int? Whole(JsonElement query, string name) => Find(query, name) is not { } value || value.ValueKind == JsonValueKind.Null ? null
        : value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out var number) && number >= 0 ? number
        : throw OperationError.Bad($"'{name}' must be a whole number, 0 or more");

    private static JsonElement? Find(JsonElement item, string name) => item.TryGetProperty(name, out var value) ? value : null;

    private static string? Text(JsonElement item, string name) => Find(item, name) is { ValueKind: JsonValueKind.String } value ? value.GetString() : null;
}
