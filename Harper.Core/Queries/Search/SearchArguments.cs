using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Queries;

namespace Harper.Core.Search;

/// <summary>The three search operations. As in the original, they answer errors with different statuses.</summary>
public enum SearchKind : byte { ById, ByValue, ByConditions }

/// <summary>The arguments of a search, not yet checked against its table.</summary>
/// <param name="Wanted">The attributes that the answer shall have; null: all.</param>
public sealed record SearchArguments(SearchKind Kind, DatabaseName Database, TableName Table, ImmutableArray<string>? Wanted)
{
    public ReadOnlyMemory<byte> Ids { get; init; }

    public ImmutableArray<string> Attribute { get; init; } = [];

    public JsonElement Value { get; init; }

    public string? Operator { get; init; }

    public ImmutableArray<SortTerm> Sort { get; init; } = [];

    /// <summary><see cref="Sort"/> as the client wrote it, with its targets; default: there is no more to say.</summary>
    internal ImmutableArray<QuerySort> Order { get; init; }

    public bool Reverse { get; init; }

    public int? Limit { get; init; }

    public int Offset { get; init; }

    /// <summary>The names beside an asterisk. They add computed attributes and relationships, which the asterisk does not stand for.</summary>
    internal ImmutableArray<string> BesideAll { get; init; } = [];

    /// <summary>The wanted attributes of which only a part is selected.</summary>
    internal ImmutableArray<SelectedAttribute> Parts { get; init; } = [];

    /// <summary>The search asks for the nearest of all records, so it needs no conditions.</summary>
    internal bool IsNearestOfAll => Order is { IsDefault: false } and [{ Near: not null }, ..]
        && (Value.ValueKind == JsonValueKind.Undefined || (Value.ValueKind == JsonValueKind.Array && Value.GetArrayLength() == 0 && Operator is null));

    internal bool Explain { get; init; }

    /// <summary>Each record is answered together with its version.</summary>
    internal bool WithVersions { get; init; }

    /// <summary>The status with which the original answers an error in this search. Where the original gave its error no status, that is 500.</summary>
    public int ErrorStatus => Kind == SearchKind.ByConditions ? 400 : 500;

    public static SearchArguments Parse(OperationFields fields, SearchKind kind)
    {
        var check = new FieldCheck(fields);
        var database = check.Database();
        var table = check.RequiredName("table");
        var arguments = kind switch
        {
            SearchKind.ById => ById(check, database, table),
            SearchKind.ByValue => ByValue(check, database, table),
            _ => ByConditions(check, database, table),
        };
        if (kind != SearchKind.ByConditions && check.Fields.Element("conditions") is { ValueKind: JsonValueKind.Array } conditions && conditions.GetArrayLength() > 0)
            throw OperationError.Bad("This search would ignore 'conditions': send them with search_by_conditions");
        if (kind != SearchKind.ById && arguments.WithVersions)
            throw OperationError.Bad("Only search_by_id gives 'versions': send it the keys that this search finds");
        check.Throw(arguments.ErrorStatus);
        return arguments;
    }

    private static SearchArguments ById(FieldCheck check, string database, string table)
    {
        if (check.Fields.Raw("ids") is not { } ids) check.Problem("'hash_values' is required");
        else if (ids.Span[0] != (byte)'[') check.Problem("'hash_values' must be an array");
        if (!check.Fields.Has("get_attributes") && !check.Fields.Has("select")) check.Problem("'get_attributes' is required");
        return Common(SearchKind.ById, check, database, table) with { Ids = check.Fields.Raw("ids") ?? default };
    }

    private static SearchArguments ByValue(FieldCheck check, string database, string table)
    {
        var path = ConditionParser.Path(check.Fields.Element("attribute"));
        if (path is null) check.Problem("'attribute' is required");
        if (check.Fields.Element("value") is not { } value) check.Problem("'value' is required");
        return Common(SearchKind.ByValue, check, database, table) with
        {
            Attribute = path ?? [],
            Value = check.Fields.Element("value") ?? default,
        };
    }

    private static SearchArguments ByConditions(FieldCheck check, string database, string table)
    {
        var isNear = check.Fields.Element("sort") is { ValueKind: JsonValueKind.Object } sort && sort.TryGetProperty("target", out _);
        if (!check.Fields.Has("conditions") && !isNear) check.Problem("'conditions' is required");
        return Common(SearchKind.ByConditions, check, database, table) with
        {
            Value = check.Fields.Element("conditions") ?? default,
            Operator = check.Fields.IsNull("operator") ? null : check.Fields.Element("operator")?.ToString(),
        };
    }

    private static SearchArguments Common(SearchKind kind, FieldCheck check, string database, string table)
    {
        var names = AttributesOf(check, out var parts);
        var order = check.Fields.Element("sort") is { } sort ? JsonQueryReader.Sorts(sort) : [];
        var hasAll = names?.Contains("*") == true;
        return new(kind, new DatabaseName(database), new TableName(table), hasAll ? null : names)
        {
            Parts = parts,
            BesideAll = hasAll ? names!.Value.Remove("*") : [],
            Sort = order.IsEmpty ? [] : [.. order.Select(term => new SortTerm(term.Path, term.Descending))],
            Order = order,
            Reverse = (check.Flag("reverse") ?? false) || (check.Flag("desc") ?? false),
            WithVersions = check.Flag("versions") ?? false,
            Explain = check.Flag("explain") ?? false,
            Limit = check.Count("limit", 1),
            Offset = check.Count("offset", 0) ?? 0,
        };
    }

    /// <summary><c>select</c> overrides <c>get_attributes</c>.</summary>
    private static ImmutableArray<string>? AttributesOf(FieldCheck check, out ImmutableArray<SelectedAttribute> parts)
    {
        parts = [];
        var name = check.Fields.Has("select") ? "select" : "get_attributes";
        if (check.Fields.Raw(name) is not { } raw || raw.Span.SequenceEqual("""["*"]"""u8) || check.Fields.IsNull(name)) return null;
        var list = check.Fields.Element(name)!.Value;
        if (list.ValueKind != JsonValueKind.Array) check.Problem($"'{name}' must be an array");
        else if (list.GetArrayLength() == 0) check.Problem($"'{name}' must contain at least 1 items");
        else if (list.EnumerateArray().Any(item => item.ValueKind is not (JsonValueKind.String or JsonValueKind.Number)
            && JsonQueryReader.Nested(item) is null))
            check.Problem($"'{name}' must be an array of attribute names");
        else
        {
            parts = [.. list.EnumerateArray().Select(JsonQueryReader.Nested).OfType<SelectedAttribute>()];
            return list.EnumerateArray().Select(item => JsonQueryReader.Nested(item)?.Name ?? item.ToString()).Distinct().ToImmutableArray();
        }
        return null;
    }
}
