using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Kinds;

/// <summary>The steps for a value that is compared with several. ALL needs none, because the parser has turned it into NOT and ANY.</summary>
internal sealed partial class ImplicitCasts
{
    /// <summary>Its arguments are a value, a list, and the sign between the value and an element.</summary>
    private const string AnyElement = "(any)";

    /// <summary>The same with a list of candidates in place of the value. It reads the list once, and judges each element once.</summary>
    private static readonly SqlFunction AnyElementOfCandidates = new("(any of)", 3, 3, (values, _) =>
        SqlValue.Of(HoldsForAny((object?[])values[0]!, values[1] as object?[], (string)values[2]!)));

    /// <summary>An element is equal if it equals one candidate, and differs if it differs from all. In a range, the candidate of its kind decides.</summary>
    private static bool? HoldsForAny(object?[] candidates, object?[]? list, string sign)
    {
        if (list is null) return null;
        var compare = Operators.Comparison(sign);
        bool? any = false;
        foreach (var element in list)
        {
            var holds = compare(candidates[0], element);
            foreach (var candidate in candidates.AsSpan(1))
            {
                var next = compare(candidate, element);
                holds = sign switch { "=" => holds | next, "<>" => holds & next, _ => holds ?? next };
            }

            if ((any |= holds) == true) break;
        }

        return any;
    }

    /// <summary>Whether a list is stored in a column with a type, or within one, so that <see cref="OfColumn"/> has converted its elements.</summary>
    private static bool IsStoredList(Expression list) =>
        Stored(list) is Field { Type: not (null or "Any") } || (list is Call { Name: "->", Arguments: [var whole, _] } && IsStoredList(whole));

    private Call WithCandidatesOfElements(Call any)
    {
        if (any.Arguments is not [var sought, var list, Literal { Value: string sign } signed]) return any;
        if (PlainName(DeclaredTypes.ElementOf(list)) is not { } type) return any;
        var rules = IsStoredList(list) && DeclaredForm.Converts(type) ? CoercionRules.Sql | CoercionRules.OnlyDeclaredKind : CoercionRules.Sql;
        var side = ComparedSide.Of(sought, type, rules, _run);
        if (!side.IsChanged) return any;

        var candidates = side.CandidatesFor(sign);
        if (candidates is [var only]) return With(only);

        // Replicas know only the call with one value, and a column costs nothing to name twice.
        if (sign == "=" && list is Field) return new Call(any.At, "OR", [.. candidates.Select(With)]);
        var values = new Literal(sought.At, Array.ConvertAll(candidates, candidate => ((Literal)candidate).Value));
        return new Call(any.At, AnyElementOfCandidates.Names, [values, list, signed]) { Function = AnyElementOfCandidates };

        Call With(Expression candidate) => any with { Arguments = [candidate, list, signed] };
    }

    /// <summary>The call as comparisons that each have one subject. There are none if no constant needs a cast, so that the call keeps its plan.</summary>
    private Call? InPairs(Call call)
    {
        Call[] pairs = call switch
        {
            { Name: "IN", Arguments: [var first, .. var items] } when ComparedSide.IsConstant(first) => Each(first, "=", items),
            { Name: "BETWEEN", Arguments: [var first, var low, var high] } when ComparedSide.IsConstant(first) =>
                [Of(">=", first, low), Of("<=", first, high)],
            { Name: AnyElement, Arguments: [var first, var list, Literal { Value: string sign }] } when !JoinConditions.IsVolatile(first) =>
                sign == "=" ? [Of("IN", [first, .. ItemsOf(list, first)])] : Each(first, sign, ItemsOf(list, first)),
            _ => [],
        };
        if (!Array.Exists(pairs, NeedsCast)) return null;
        foreach (var _ in pairs) binder.Again(call.Arguments[0]);
        return new Call(call.At, call.Name == "BETWEEN" ? "AND" : "OR", [.. pairs.Select(Apply)]);

        Call Of(string sign, params Expression[] sides) => new(call.At, sign, sides);

        Call[] Each(Expression first, string sign, Expression[] items) => Array.ConvertAll(items, item => Of(sign, first, item));
    }

    /// <summary>The items of <c>ARRAY[a, b]</c>, or those of a constant list beside a value with a type. Other lists give none.</summary>
    private Expression[] ItemsOf(Expression list, Expression compared)
    {
        if (list is Call { Name: "[]" } written) return written.Arguments;
        if (compared.Declared is null || !ComparedSide.IsConstant(list)) return [];
        return new Formulas(_run).Of(list)([]) is object?[] items ? [.. items.Select(item => new Literal(list.At, item))] : [];
    }

    private bool NeedsCast(Call pair) =>
        Array.Find(pair.Arguments, side => !ComparedSide.IsConstant(side)) is { Declared: not null } subject
        && Array.Exists(SidesOf(pair, subject), side => side.IsChanged);
}
