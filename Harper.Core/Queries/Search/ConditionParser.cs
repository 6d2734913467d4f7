using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Queries;
using Harper.Core.Schema;

namespace Harper.Core.Search;

/// <summary>Reads conditions as clients write them, under their current and their old names (R-SRC-03, R-SRC-04), against a table's types.</summary>
public static class ConditionParser
{
    public static SearchCondition Parse(JsonElement conditions, string? operation, TableDefinition table) =>
        Bind(JsonQueryReader.Conditions(conditions, operation), table);

    /// <summary>
    /// The condition for the value of <c>search_by_value</c>. An asterisk at the beginning or the end stands for any text. <c>*</c> alone finds every record;
    /// the condition is then null.
    /// </summary>
    public static SearchCondition? OfValue(ImmutableArray<string> path, JsonElement value, TableDefinition table) =>
        TestOf(path, value) is { } test ? Bind(test, table) : null;

    /// <summary>The condition of a search by value or by conditions; null: it finds every record.</summary>
    internal static QueryCondition? Read(SearchArguments arguments) =>
        arguments.Kind == SearchKind.ByValue ? TestOf(arguments.Attribute, arguments.Value)
        : arguments.IsNearestOfAll ? null : JsonQueryReader.Conditions(arguments.Value, arguments.Operator);

    /// <summary>Binds a condition on stored attributes. <see cref="QueryBinding"/> also follows relationships and computes values.</summary>
    internal static SearchCondition Bind(QueryCondition condition, TableDefinition table) => condition switch
    {
        QueryCondition.All all => SearchCondition.All(all.Parts.Select(part => Bind(part, table))),
        QueryCondition.Any any => new SearchCondition.Or([.. any.Parts.Select(part => Bind(part, table))]),
        QueryCondition.Test { Near: null } test => TestBinding.OfStored(test.Path, test, table, QueryRules.OfOperations),
        _ => Bind((QueryCondition.Test)condition, table),
    };

    /// <summary>An attribute's name, or a list of names that leads into nested objects.</summary>
    public static ImmutableArray<string>? Path(JsonElement? attribute)
    {
        if (attribute is not { } json) return null;
        if (json.ValueKind == JsonValueKind.String && json.GetString() is { Length: > 0 } name) return [name];
        if (json.ValueKind == JsonValueKind.Number) return [json.GetRawText()];
        if (json.ValueKind != JsonValueKind.Array || json.GetArrayLength() == 0) return null;
        var names = json.EnumerateArray().Select(item => item.ValueKind == JsonValueKind.String ? item.GetString() : null).ToArray();
        return Array.TrueForAll(names, item => !string.IsNullOrEmpty(item)) ? [.. names!] : null;
    }

    /// <summary>
    /// The top-level attributes that a search looks at. They are found without the table, because the caller's permission to see them is checked first.
    /// </summary>
    public static IEnumerable<string> Attributes(SearchArguments arguments) =>
        arguments.Kind == SearchKind.ByConditions ? Attributes(Read(arguments)) : arguments.Attribute.Take(1);

    internal static IEnumerable<string> Attributes(QueryCondition? condition) => condition switch
    {
        QueryCondition.All all => all.Parts.SelectMany(Attributes).Distinct(),
        QueryCondition.Any any => any.Parts.SelectMany(Attributes).Distinct(),
        QueryCondition.Test test => [test.Path[0]],
        _ => [],
    };

    /// <summary>One comparison, with its value converted to the attribute's declared type.</summary>
    public static SearchCondition.Comparison Comparison(ImmutableArray<string> path, Comparator comparator, JsonElement value, TableDefinition table) =>
        Bind(new QueryCondition.Test(path, comparator, new QueryValue.Json(value)), table);

    /// <summary>The declared type of the attribute at a path, or of the elements if it is a list; null: there is none.</summary>
    public static string? ValueType(ImmutableArray<string> path, TableDefinition table) =>
        path.Length > 1 ? null : table.Find(path[0])?.CastType;

    private static SearchCondition.Comparison Bind(QueryCondition.Test test, TableDefinition table) => test.Near is not null
        ? throw Operations.OperationError.Bad("A condition cannot have a 'target' here")
        : TestBinding.Of(test.Path, test, ValueType(test.Path, table), table, QueryRules.OfOperations);

    private static QueryCondition.Test? TestOf(ImmutableArray<string> path, JsonElement value)
    {
        var text = value.ValueKind != JsonValueKind.String || ExactValue.Is(JsonMarshal.GetRawUtf8Value(value)[1..^1]) ? "" : value.GetString()!;
        if (text == "*") return null;
        var (open, ended) = (text.StartsWith('*'), text.EndsWith('*'));
        // An asterisk in the middle of the text stands for itself.
        if (!open && !ended) return new QueryCondition.Test(path, Comparator.Equals, new QueryValue.Json(value));
        var comparator = open && ended ? Comparator.Contains : ended ? Comparator.StartsWith : Comparator.EndsWith;
        return new QueryCondition.Test(path, comparator, new QueryValue.Text(text[(open ? 1 : 0)..^(ended ? 1 : 0)]));
    }
}
