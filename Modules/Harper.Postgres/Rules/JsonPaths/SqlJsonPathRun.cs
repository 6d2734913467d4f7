using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using Harper.Core.Sql.Nesting;

namespace Harper.Core.Sql.Postgres;

/// <summary>Evaluates a path on one document. Items are produced lazily, because a later error does not count once an earlier item has decided.</summary>
internal sealed partial class SqlJsonPathRun(SqlJsonPath path, JsonElement document, JsonElement? variables, SqlRun run)
{
    private const int ItemBytes = 16;

    private int _lastObjectId;

    public IEnumerable<JsonElement> Items => Evaluate(path.Root, new Scope(document, Last: 0, IgnoresStructure: path.IsLax));

    private static JsonElement Json(PgNumeric number) => PgJson.Parse(number.ToString());

    private static PgNumeric? NumberOf(JsonElement item) => item.ValueKind == JsonValueKind.Number ? PgNumeric.Parse(item.GetRawText()) : null;

    private static string TypeOf(JsonElement item) =>
        item.ValueKind is JsonValueKind.True or JsonValueKind.False ? "boolean" : item.ValueKind.ToString().ToLowerInvariant();

    private static IEnumerable<JsonElement> ChildrenOf(JsonElement item) => item.ValueKind switch
    {
        JsonValueKind.Array => item.EnumerateArray(),
        JsonValueKind.Object => item.EnumerateObject().Select(member => member.Value),
        _ => [],
    };

    private static bool HasDescendants(PathNode node) => node is PathNode.Descendants || (node is PathNode.Accessor step && HasDescendants(step.Source));

    private static IEnumerable<JsonElement> Descend(JsonElement item, PathNode.Descendants levels, int level)
    {
        var isLeaf = level > 0 && item.ValueKind is not (JsonValueKind.Array or JsonValueKind.Object);
        var below = level < levels.To ? ChildrenOf(item).SelectMany(child => Descend(child, levels, level + 1)) : [];
        return level >= levels.From || (isLeaf && levels is { From: int.MaxValue, To: int.MaxValue }) ? below.Prepend(item) : below;
    }

    private static IEnumerable<JsonElement> MembersOf(JsonElement item, string? name, Scope scope)
    {
        if (item.ValueKind != JsonValueKind.Object)
            return scope.Mismatch(name is null ? "2203C" : "2203A", "jsonpath member accessor can only be applied to an object");
        if (name is null) return ChildrenOf(item);
        return item.TryGetProperty(name, out var value) ? [value] : scope.Mismatch("2203A", $"JSON object does not contain key \"{name}\"");
    }

    private static PgNumeric NumericMethod(string name, JsonElement item) => (name, NumberOf(item)) switch
    {
        ("abs", { } number) => number.Digits.Sign < 0 ? number.Negated() : number,
        ("floor", { } number) => number.Rounded(0, MidpointRounding.ToNegativeInfinity),
        ("ceiling", { } number) => number.Rounded(0, MidpointRounding.ToPositiveInfinity),
        ("double", var number) when double.TryParse(PgJson.TextOf(item), NumberStyles.Float, CultureInfo.InvariantCulture, out var parsed)
            && double.IsFinite(parsed) => number ?? PgNumeric.Parse(parsed.ToString("E14", CultureInfo.InvariantCulture)).Trimmed(),
        _ => throw PgError.Of("22036", $"jsonpath item method .{name}() can only be applied to a numeric value"),
    };

    private IEnumerable<JsonElement> Evaluate(PathNode node, Scope scope)
    {
        StatementState.CheckStack();
        var items = node switch
        {
            PathNode.Constant constant => [constant.Value],
            PathNode.Context context => [context.Symbol switch { "$" => document, "@" => scope.Current, _ => Json(PgNumeric.Of(scope.Last)) }],
            PathNode.Variable variable => [ValueOf(variable.Name)],
            PathNode.Predicate predicate => [PgJson.Parse(Test(predicate, scope) switch { true => "true", false => "false", null => "null" })],
            PathNode.Arithmetic arithmetic => Compute(arithmetic, scope).Select(Json),
            _ => Follow((PathNode.Accessor)node, scope),
        };
        foreach (var item in items)
        {
            run.Host.CheckDeadline();
            yield return item;
        }
    }

    /// <summary>The operators have no variables, and read each as null.</summary>
    private JsonElement ValueOf(string name) => variables is not { } given ? PgJson.Parse("null")
        : given.TryGetProperty(name, out var value) ? value : throw PgError.Of("42704", $"could not find jsonpath variable \"{name}\"");

    private IEnumerable<JsonElement> Unwrapped(PathNode node, Scope scope) =>
        Evaluate(node, scope).SelectMany(item => item.ValueKind == JsonValueKind.Array && path.IsLax ? ChildrenOf(item) : [item]);

    private IEnumerable<JsonElement> Follow(PathNode.Accessor step, Scope outer)
    {
        var scope = outer with { IgnoresStructure = outer.IgnoresStructure || HasDescendants(step) };
        var takesArrays = step is PathNode.Elements or PathNode.Descendants or PathNode.Method { Name: "type" or "size" };
        return (takesArrays ? Evaluate(step.Source, outer) : Unwrapped(step.Source, outer)).SelectMany(item => step switch
        {
            PathNode.Member member => MembersOf(item, member.Name, scope),
            PathNode.Descendants levels => Descend(item, levels, 0),
            PathNode.Filter filter => Test(filter.Condition, scope with { Current = item }) == true ? [item] : [],
            PathNode.Elements or PathNode.Method { Name: "size" } when !path.IsLax && item.ValueKind != JsonValueKind.Array =>
                scope.Mismatch("22039", "jsonpath array accessor can only be applied to an array"),
            PathNode.Elements elements => ElementsOf(item, elements, scope),
            PathNode.Method { Name: "size" } => [Json(PgNumeric.Of(item.ValueKind == JsonValueKind.Array ? item.GetArrayLength() : 1))],
            PathNode.Method { Name: "type" } => [PgJson.Parse(PgJson.Quoted(TypeOf(item)))],
            PathNode.Method { Name: "keyvalue" } => PairsOf(item),
            _ => [Json(NumericMethod(((PathNode.Method)step).Name, item))],
        });
    }

    private IEnumerable<JsonElement> ElementsOf(JsonElement item, PathNode.Elements step, Scope outer)
    {
        JsonElement[] elements = item.ValueKind == JsonValueKind.Array ? [.. item.EnumerateArray()] : [item];
        var scope = outer with { Last = elements.Length - 1 };
        return step.Ranges?.SelectMany(range =>
        {
            var first = Subscript(range.From);
            var last = range.To is null ? first : Subscript(range.To);
            if (first < 0 || first > last || last > scope.Last) _ = scope.Mismatch("22033", "jsonpath array subscript is out of bounds");
            return elements.Take(Math.Min(last, scope.Last) + 1).Skip(first);
        }) ?? elements;

        int Subscript(PathNode node) =>
            Evaluate(node, scope).Take(2).ToList() is [var only] && NumberOf(only)?.ToDouble() is >= int.MinValue and <= int.MaxValue and var index
                ? (int)index : throw PgError.Of("22033", "jsonpath array subscript is not a single integer");
    }

    private IEnumerable<JsonElement> PairsOf(JsonElement item)
    {
        if (item.ValueKind != JsonValueKind.Object) throw PgError.Of("2203C", "jsonpath item method .keyvalue() can only be applied to an object");
        var id = JsonMarshal.GetRawUtf8Value(item) == JsonMarshal.GetRawUtf8Value(document) ? 0 : ++_lastObjectId;
        run.Make(JsonMarshal.GetRawUtf8Value(item).Length);
        return item.EnumerateObject().Select(member =>
            PgJson.Parse(PgJson.ObjectOf([("id", $"{id}"), ("key", PgJson.Quoted(member.Name)), ("value", member.Value.GetRawText())])));
    }

    private IEnumerable<PgNumeric> Compute(PathNode.Arithmetic node, Scope scope)
    {
        if (node.Left is null)
        {
            return Unwrapped(node.Right, scope)
                .Select(item => NumberOf(item) ?? throw PgError.Of("2203B", $"operand of unary jsonpath operator {node.Sign} is not a numeric value"))
                .Select(number => node.Sign == "-" ? number.Negated() : number);
        }

        var (left, right) = (Operand(node.Left), Operand(node.Right));
        var result = node.Sign switch
        {
            "+" => left.Plus(right),
            "-" => left.Plus(right.Negated()),
            "*" => left.Times(right),
            "/" => left.Over(right),
            _ => left.Remainder(right),
        };
        return [result];

        PgNumeric Operand(PathNode side) => Unwrapped(side, scope).Take(2).ToList() is [var only] && NumberOf(only) is { } number
            ? number : throw PgError.Of("22038", $"operand of jsonpath operator {node.Sign} is not a single numeric value");
    }

    /// <param name="IgnoresStructure">A missing member or element is no error. That holds in lax mode, and after <c>.**</c>.</param>
    private readonly record struct Scope(JsonElement Current, int Last, bool IgnoresStructure)
    {
        public JsonElement[] Mismatch(string state, string message) => IgnoresStructure ? [] : throw PgError.Of(state, message);
    }
}
