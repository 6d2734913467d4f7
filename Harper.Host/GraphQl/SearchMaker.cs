using System.Collections;
using System.Collections.Immutable;
using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Nodes;
using GraphQL;
using GraphQL.Execution;
using GraphQL.Types;
using GraphQLParser.AST;

namespace Harper.Host.GraphQl;

/// <summary>Turns the arguments and the selection of a top field into the body of a <c>QUERY</c>.</summary>
/// <param name="key">The primary key of the table.</param>
internal sealed class SearchMaker(string key)
{
    /// <exception cref="ExecutionError">The arguments make no search.</exception>
    public byte[] Of(IResolveFieldContext context)
    {
        try
        {
            return JsonSerializer.SerializeToUtf8Bytes(Query(context));
        }
        catch (JsonException error)
        {
            throw new ExecutionError("The arguments are nested deeper than the 64 levels of a search: use fewer", error);
        }
    }

    private JsonObject Query(IResolveFieldContext context)
    {
        var (query, conditions) = (new JsonObject(), new List<JsonNode>());
        foreach (var argument in context.FieldDefinition.Arguments!)
        {
            if (context.Arguments?.TryGetValue(argument.Name, out var given) != true || given.Source == ArgumentSource.FieldDefault) continue;
            var (member, type) = (Member.Of(argument), argument.ResolvedType!.GetNamedType());
            if (member.Kind != MemberKind.Word) conditions.AddRange(Matches([member.Attribute], given.Value, type));
            else if (given.Value is null) continue;
            else if (member.Attribute == "where") conditions.AddRange(Filter([], given.Value, type));
            else if (member.Attribute == "sort") query["sort"] = Order(Items(given.Value), type);
            else query[member.Attribute] = Json(given.Value);
        }
        query["conditions"] = new JsonArray([.. conditions]);
        query["select"] = Select([context.FieldAst], (IComplexGraphType)context.FieldDefinition.ResolvedType!.GetNamedType(), context);
        return query;
    }

    /// <summary>A selection is never empty, so that each record comes as an object.</summary>
    private static JsonArray Select(IEnumerable<GraphQLField> above, IComplexGraphType type, IResolveFieldContext context)
    {
        var select = new JsonArray();
        foreach (var same in SelectedFields.Below(above, context).GroupBy(field => field.Name.StringValue))
        {
            if (type.GetField(same.Key) is not { } field) continue;
            var member = Member.Of(field);
            select.Add(member.Kind != MemberKind.Relationship ? member.Attribute
                : new JsonObject { ["name"] = member.Attribute, ["select"] = Select(same, (IComplexGraphType)field.ResolvedType!.GetNamedType(), context) });
        }
        if (select.Count == 0) select.Add((JsonNode)Member.Of(type.Fields.First()).Attribute);
        return select;
    }

    private static IEnumerable<JsonNode> Matches(ImmutableArray<string> path, object? value, IGraphType type) => value switch
    {
        IDictionary<string, object?> parts when type is StoredScalar => parts.SelectMany(part => Matches(path.Add(part.Key), part.Value, type)),
        IDictionary<string, object?> => Parts(value, type).SelectMany(part => Matches(path.Add(part.Member.Attribute), part.Value, part.Type)),
        IList => throw new ExecutionError($"{string.Join('.', path)} is compared with a list: for one of several values, use 'in' within 'where'"),
        _ => [Test(path, "eq", value)],
    };

    private static JsonObject? Order(IEnumerable<object?> terms, IGraphType type)
    {
        JsonObject? next = null;
        if (terms.Skip(32).Any()) throw new ExecutionError("A sort has at most 32 attributes");
        foreach (var term in terms.Reverse())
        {
            var first = Term([], term, type);
            if (next is not null) first["next"] = next;
            next = first;
        }
        return next;
    }

    private static JsonObject Term(ImmutableArray<string> path, object? value, IGraphType type)
    {
        if (Parts(value, type).Where(part => part.Value is not null).ToList() is not [var (member, inner, innerType)])
            throw new ExecutionError("Each object in 'sort' names one attribute, as in sort: [{age: DESC}, {name: ASC}]");
        path = path.Add(member.Attribute);
        if (inner is string direction) return new JsonObject { ["attribute"] = Path(path), ["descending"] = direction == "DESC" };
        return member.Kind == MemberKind.Vector ? WithTarget(new JsonObject { ["attribute"] = Path(path) }, inner) : Term(path, inner, innerType);
    }

    private static JsonObject WithTarget(JsonObject item, object? value)
    {
        foreach (var (name, given) in (IDictionary<string, object?>)value!)
            if (name is "target" or "distance") item[name] = Json(given);
        return item;
    }

    private static IEnumerable<(Member Member, object? Value, IGraphType Type)> Parts(object? value, IGraphType type) =>
        from part in (IDictionary<string, object?>)value!
        let field = ((IComplexGraphType)type).GetField(part.Key)
        select (Member.Of(field), part.Value, field.ResolvedType!.GetNamedType());

    private static IEnumerable<object?> Items(object? list) => ((IEnumerable)list!).Cast<object?>();

    private static JsonObject Test(ImmutableArray<string> path, string comparator, object? value) =>
        new() { ["attribute"] = Path(path), ["comparator"] = comparator, ["value"] = Json(value) };

    private static JsonNode? Path(ImmutableArray<string> path) => path is [var only] ? only : Json(path);

    /// <summary>The serializer does not know a big integer as a number.</summary>
    private static JsonNode? Json(object? value) => value switch
    {
        BigInteger whole => JsonNode.Parse(whole.ToString(CultureInfo.InvariantCulture)),
        IDictionary<string, object?> members => new JsonObject(members.Select(member => KeyValuePair.Create(member.Key, Json(member.Value)))),
        IList items => new JsonArray([.. Items(items).Select(Json)]),
        _ => JsonSerializer.SerializeToNode(value),
    };

    /// <summary>A null asks for nothing, as that of a variable that a form left empty, except after <c>eq</c> and <c>ne</c>.</summary>
    private IEnumerable<JsonNode> Filter(ImmutableArray<string> path, object? value, IGraphType type) =>
        Parts(value, type).Where(part => part.Value is not null || part.Member is { Kind: MemberKind.Word, Attribute: "eq" or "ne" })
            .SelectMany(part => part.Member switch
            {
                { Kind: MemberKind.Vector } => Thresholds(path.Add(part.Member.Attribute), part.Value, part.Type),
                { Kind: not MemberKind.Word } => Filter(path.Add(part.Member.Attribute), part.Value, part.Type),
                { Attribute: "and" } => Items(part.Value).SelectMany(item => Filter(path, item, part.Type)),
                { Attribute: "or" } => [Group("or", Items(part.Value).Select(item => Group("and", Filter(path, item, part.Type))))],
                { Attribute: "in" } => [Group("or", Items(part.Value).Select(item => Test(path, "eq", item)))],
                _ => [Test(path, part.Member.Attribute, part.Value)],
            });

    private static List<JsonNode> Thresholds(ImmutableArray<string> path, object? value, IGraphType type)
    {
        var bounds = Parts(value, type).Where(part => part is { Member.Attribute: "lt" or "le", Value: not null });
        List<JsonNode> tests = [.. bounds.Select(bound => WithTarget(Test(path, bound.Member.Attribute, bound.Value), value))];
        return tests.Count > 0 ? tests : throw new ExecutionError("A 'target' within 'where' needs 'lt' or 'le'. For the nearest records, use 'sort'");
    }

    /// <summary>A search refuses an empty group. No key is null, which says the same: none of no choices holds, and all of no demands do.</summary>
    private JsonNode Group(string joint, IEnumerable<JsonNode> parts) => parts.ToArray() switch
    {
        [] => Test([key], joint == "or" ? "eq" : "ne", null),
        [var only] => only,
        var several => new JsonObject { ["operator"] = joint, ["conditions"] = new JsonArray(several) },
    };
}
