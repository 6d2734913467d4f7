using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Syntax;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Indexes;

/// <summary>The keys of one column for which a condition can hold.</summary>
/// <param name="IsExact">It holds for all of them.</param>
internal readonly record struct AllowedKeys(KeySet Keys, bool IsExact);

/// <summary>Translates single tests of one column of an index, such as comparisons with constants, into sets of its keys.</summary>
internal sealed class ColumnTests(IndexColumn column, ExpressionMatcher matcher)
{
    private const int MaxListed = 70_000;

    private KeySet Nulls => KeySet.Point(column.NullKey);

    /// <summary>Null if the condition says nothing about the column.</summary>
    public AllowedKeys? Of(Expression condition, bool isNegated = false)
    {
        if (matcher.FormOf(column, condition) is { } truth) return Compared(truth, "=", !isNegated);
        if (condition is not Call { Arguments: [var subject, ..] } call) return null;
        if (call.Name == "NOT") return Of(subject, !isNegated);

        // IS NOT DISTINCT FROM compares two lists of one value.
        if (call is { Name: "=", Arguments: [Call { Name: "[]", Arguments: [var left] }, Call { Name: "[]", Arguments: [var right] }] })
            return matcher.FormOf(column, left) is { } listed ? Is(listed, right, isNegated) : null;

        var (operation, form) = (ExpressionMatcher.OperatorOf(call), matcher.FormOf(column, subject));
        if (form is not null) return operation == "IS" ? Is(form, call.Arguments[1], isNegated) : Test(form, operation, call, isNegated);
        if (call is not { IsComparison: true, Arguments: [_, var second] } || ExpressionMatcher.CommutatorOf(operation) is not { } swapped) return null;
        return matcher.FormOf(column, second) is { } other ? Test(other, swapped, call with { Arguments = [second, subject] }, isNegated) : null;
    }

    /// <summary>The text with which every match of a regular expression begins.</summary>
    private static string PrefixOf(string pattern)
    {
        if (!pattern.StartsWith('^') || pattern.Contains('|') || pattern.Contains("(?", StringComparison.Ordinal)) return "";
        var end = 1;
        while (end < pattern.Length && (char.IsLetterOrDigit(pattern[end]) || pattern[end] is ' ' or '-' or '_' or '/' or ':' or '@')) end++;
        var isLastOptional = end > 1 && end < pattern.Length && pattern[end] is '*' or '?' or '{';
        return pattern[1..(isLastOptional ? end - 1 : end)];
    }

    private AllowedKeys? Is(KeyForm form, Expression operand, bool isNegated)
    {
        if (!matcher.TryEvaluate(operand, out var value)) return null;
        var allowed = value is null ? new AllowedKeys(Nulls, IsExact: true) : Compared(form, "=", value);
        if (!isNegated) return allowed;
        return allowed is (var keys, true) ? new AllowedKeys(Domain(value).Union(Nulls).Except(keys), IsExact: true) : null;
    }

    private AllowedKeys? Test(KeyForm form, string operation, Call call, bool isNegated)
    {
        if (call.Detail is SubSelect { IsPlainIn: true, IsKnown: true, Answer: ValueSet set })
            return !isNegated && set.Values(MaxListed) is { } found ? Listed(form, [.. found], isNegated: false) : null;
        if (call.Detail is not null) return null;

        var operands = new object?[call.Arguments.Length - 1];
        for (var at = 0; at < operands.Length; at++)
            if (!matcher.TryEvaluate(call.Arguments[at + 1], out operands[at], call.IsComparison ? call.Arguments[0] : null)) return null;

        return (operation, operands) switch
        {
            ("=" or "IN", _) when operands.Length > 0 || !isNegated => Listed(form, operands, isNegated),
            ("<>", _) => Listed(form, operands, !isNegated),
            ("(any)", [object?[] items, "="]) when items.Length > 0 || !isNegated => Listed(form, items, isNegated),
            ("<" or "<=" or ">" or ">=", [var bound]) => Compared(form, isNegated ? Opposite(operation) : operation, bound),
            ("~~", [string pattern]) when !isNegated => Prefixed(form, pattern, "%_\\"),
            ("~~", [string pattern, string escape]) when !isNegated => Prefixed(form, pattern, "%_" + escape),
            ("~", [string pattern]) when !isNegated && Prefixed(form, PrefixOf(pattern), "") is { } begun => begun with { IsExact = false },
            ("starts_with" or "STARTS_WITH" or "^@", [string prefix]) when !isNegated => Prefixed(form, prefix, ""),
            _ => null,
        };

        static string Opposite(string sign) => sign switch { "<" => ">=", "<=" => ">", ">" => "<=", _ => "<" };
    }

    private AllowedKeys? Listed(KeyForm form, object?[] values, bool isNegated)
    {
        if (values.Length > MaxListed || (isNegated && form.IsLossy)) return null;
        List<(byte[] Start, byte[] End)> points = [];
        foreach (var value in values)
        {
            if (value is null && isNegated) return new AllowedKeys(KeySet.Empty, IsExact: true);
            if (value is null) continue;
            if (KeyOf(form, value) is not { } key) return null;
            points.Add((key, StoreKeys.After(key)));
        }

        return new AllowedKeys(isNegated ? Domain(values[0]).Except(KeySet.Of(points)) : KeySet.Of(points), !form.IsLossy);
    }

    private AllowedKeys? Compared(KeyForm form, string sign, object? value)
    {
        if (sign == "=" || value is null) return Listed(form, [value], isNegated: false);
        if (!form.IsOrdered || KeyOf(form, value) is not { } key) return null;
        var (first, end) = KeySet.NotNull.Ranges[0];
        var isInclusive = sign.Length == 2 || form.IsLossy;
        var keys = sign[0] == '>' != column.IsDescending
            ? KeySet.Between(isInclusive ? key : StoreKeys.After(key), end)
            : KeySet.Between(first, isInclusive ? StoreKeys.After(key) : key);
        return new AllowedKeys(keys, !form.IsLossy);
    }

    private AllowedKeys? Prefixed(KeyForm form, string pattern, string special)
    {
        // The successor of a later character could be half of a surrogate pair.
        var prefix = string.Concat(pattern.TakeWhile(letter => letter < '\uD7FF' && !special.Contains(letter)));
        if (prefix.Length == 0 || form.Convert is not null) return null;
        var successor = prefix[..^1] + (char)(prefix[^1] + 1);
        var isExact = special.Length == 0 ? pattern == prefix : special[2..] == "\\" && pattern == prefix + "%";
        return (Compared(form, ">=", prefix), Compared(form, "<", successor)) is ({ } low, { } high)
            ? new AllowedKeys(low.Keys.Intersect(high.Keys), isExact)
            : null;
    }

    /// <summary>A boolean that is not true is false, which makes a single value of <c>NOT flag</c>.</summary>
    private KeySet Domain(object? sample) =>
        sample is bool ? KeySet.Point(column.KeyOf(false)!).Union(KeySet.Point(column.KeyOf(true)!)) : KeySet.NotNull;

    private byte[]? KeyOf(KeyForm form, object value) => (form.Convert is null ? value : form.Convert(value)) is { } own ? column.KeyOf(own) : null;
}
