using System.Collections;
using System.Linq.Expressions;
using System.Text.Json.Serialization.Metadata;

namespace Harper.Client;

/// <summary>The operators of LINQ on a group, on a list within the record, and on a list of the program. Null stands for any other method.</summary>
internal sealed class SqlSequences(SqlReader reader)
{
    /// <summary>In the place of the name Average, it asks for a <see cref="NodeValue.IsFraction">fraction</see>.</summary>
    public const string SumAndCount = "SumAndCount";

    private int _lists;

    public bool HasSubSelects => _lists > 0;

    /// <summary>The elements that an aggregate takes.</summary>
    /// <param name="From">The places of a list; null: the rows of the group.</param>
    private sealed record Sequence(Expression Element, SqlText? From = null, SqlText? Filter = null, bool IsDistinct = false);

    /// <summary>The comparer by which <c>Contains</c> searches a list of the program; null: the default one.</summary>
    public static object? ComparerOf(Expression list, Expression[] given) => (given, (list as ConstantExpression)?.Value) switch
    {
        ([ConstantExpression { Value: { } comparer }], _) => comparer,
        (_, HashSet<string> set) => set.Comparer,
        var (_, collection) => Members.ComparerIn(collection),
    } is { } found && !Members.IsDefault(found) ? found : null;

    /// <summary>Whether a call is of the framework's collections, and not a method of the program with the same name.</summary>
    public static bool IsOfFramework(MethodCallExpression call) => call.Method.DeclaringType?.Namespace is { } space
        && call.Method.DeclaringType != typeof(string)
        && (space is "System" or "System.Linq" || space.StartsWith("System.Collections", StringComparison.Ordinal));

    public static bool IsOfGroup(Expression expression) =>
        expression is NodeGroup || (expression is MethodCallExpression { Object: null, Arguments: [var source, ..] } && IsOfGroup(source));

    public SqlText? Test(MethodCallExpression call) => !IsOfCollection(call) ? null : (call.Method.Name, Simplifier.OperandsOf(call)) switch
    {
        ("Contains", [var list, var item, .. var comparer]) =>
            Contains(call, Simplifier.Unspanned(list), item, ComparerOf(Simplifier.Unspanned(list), comparer)),
        ("ContainsKey", [var owner, var key]) when reader.Value(owner) is var whole && reader.KeyOf(whole, key) is { } name =>
            $$"""SEARCH_JSON('k in $keys(m)', {"m": {{whole.Sql}}, "k": {{RecordJson.Of(name)}} })""",
        ("Any", [var source]) => $"{Count(source)} > 0",
        ("Any" or "Exists", [var source, LambdaExpression test]) => Any(source, test, holds: true),
        ("All" or "TrueForAll", [var source, LambdaExpression test]) => $"({Any(source, test, holds: false)}) IS NOT TRUE",
        _ => null,
    };

    public NodeValue? Value(MethodCallExpression call) => !IsOfFramework(call) ? null : (call.Method.Name, Simplifier.OperandsOf(call)) switch
    {
        ("Count" or "LongCount", [var source]) => reader.Made(Count(source), call.Type),
        ("Count" or "LongCount", [var source, LambdaExpression test]) => Total("Count", Where(Of(source), test), call.Type),
        ("Sum" or "Average" or "Min" or "Max", [var source]) => Total(call.Method.Name, Of(source), call.Type),
        ("Sum" or "Average" or "Min" or "Max", [var source, LambdaExpression value]) => Total(call.Method.Name, Select(Of(source), value), call.Type),
        _ => null,
    };

    /// <summary>A list that is null counts as empty.</summary>
    public NodeValue Length(Expression list) => reader.Made($"COALESCE(CARDINALITY({ListOf(list).Sql}), 0)", typeof(int));

    /// <summary>An aggregate over the rows of a SELECT.</summary>
    /// <param name="name">The name of its method in LINQ.</param>
    public NodeValue Total(string name, Expression value, Type type) => Total(name, new Sequence(value), type);

    private static bool IsOfCollection(MethodCallExpression call) =>
        IsOfFramework(call) || call is { Method.Name: "Contains", Object: ConstantExpression { Value: IEnumerable and not string } };

    private NodeValue Total(string name, Sequence source, Type type)
    {
        SqlText filter = source.Filter is null ? SqlText.Empty : $" FILTER (WHERE {source.Filter})";
        var distinct = SqlText.Words(source.IsDistinct ? "DISTINCT " : "");
        var extreme = name is "Min" or "Max" ? reader.Sortable(source.Element) : null;
        // Null stands for the first time of all, which the program reads for it, and a whole group is never empty.
        var nullIsFirst = reader.FillsEveryType && source is { From: null, Filter: null } && extreme is { IsTime: true } && extreme.Type == extreme.PlainType;
        SqlText sql = name switch
        {
            "Min" when nullIsFirst => $"CASE WHEN COUNT({extreme!.Sql}) = COUNT(*) THEN {Of(name, extreme.Sql)} END",
            // In a list of one, null counts as a value too.
            "Count" => source.IsDistinct ? Of("COUNT", $"@[{reader.Equatable(source.Element).Sql}]") : Of("COUNT", $"*"),
            "Sum" => Of(SqlReader.NeedsDigits(type) ? "DECIMAL_SUM" : "SUM", reader.Number(source.Element)),
            SumAndCount => $"@[{Of("DECIMAL_SUM", reader.Number(source.Element))}, {Of("COUNT", reader.Number(source.Element))}]",
            "Average" when SqlReader.NeedsDigits(type) =>
                reader.Arithmetic(Of("DECIMAL_SUM", reader.Number(source.Element)), "/", Of("COUNT", reader.Number(source.Element)), type).Sql,
            "Average" => Of("AVG", reader.Number(source.Element)),
            _ => Of(name, extreme!.Sql),
        };
        if (source.From is not null) sql = $"(SELECT {sql} FROM {source.From})";
        if (name == "Sum") sql = SqlNumbers.Checked(sql, type, isLikely: source.From is not null);
        var needsElements = name is not ("Count" or "Sum") && !nullIsFirst;
        return new NodeValue(sql, type, extreme?.Json ?? reader.Json)
        {
            NeedsElements = needsElements,
            IsFraction = name == SumAndCount,
            IsExact = extreme?.IsExact == true,
            // A sum of floats is rounded only at its end.
            IsInner = extreme is null && SqlNumbers.CodeOf(type) == TypeCode.Single,
        };

        SqlText Of(string function, SqlText value) => $"{SqlText.Words(function)}({distinct}{value}){filter}";
    }

    private SqlText Count(Expression source) => source is MemberExpression or NodeValue ? Length(source).Sql : Total("Count", Of(source), typeof(int)).Sql;

    private SqlText Any(Expression source, LambdaExpression test, bool holds)
    {
        if (source is ConstantExpression { Value: IEnumerable values })
            return Either(values.Cast<object?>().Select(value => Holding(test, Expression.Constant(value, test.Parameters[0].Type), holds)));
        return Any(Of(source), element => Holding(test, element, holds));
    }

    private SqlText Any(Sequence source, Func<Expression, SqlText> test)
    {
        source = Where(source, test(source.Element));
        return source.From is null ? (SqlText)$"COUNT(*) FILTER (WHERE {source.Filter!}) > 0" : $"EXISTS (SELECT 1 FROM {source.From} WHERE {source.Filter!})";
    }

    private SqlText Holding(LambdaExpression test, Expression element, bool holds = true) =>
        reader.Condition(Simplifier.Apply(Inliner.Apply(test, element) is var body && holds ? body : Expression.Not(body)));

    private static SqlText Either(IEnumerable<SqlText> conditions) =>
        conditions.ToList() is [_, ..] all ? $"({SqlText.Join(" OR ", all)})" : SqlText.Words("FALSE");

    private SqlText Contains(MethodCallExpression call, Expression list, Expression item, object? comparer)
    {
        if (comparer is not null && comparer != StringComparer.OrdinalIgnoreCase)
            throw new OnlyInProgramException($"A node does not know the comparer of '{call}'");
        if (list is ConstantExpression { Value: IEnumerable constants })
        {
            var value = reader.Equatable(Folded(item));
            var values = constants.Cast<object?>().Select(one => comparer is null ? one : ((string?)one)?.ToUpperInvariant()).ToList();
            var mistaken = values.OfType<object>().ToLookup(one => !value.IsExact && StoredBounds.Mistaken(one, value.PlainType) is not null);
            var listed = Either(
                [$"{value.Sql} IN ({RecordJson.ListOf(mistaken[false].Select(value.Write))})", .. mistaken[true].Select(one => SqlReader.Is(value, one))]);
            return values.Contains(null) ? $"({listed} OR {value.Sql} IS NULL)" : listed;
        }
        var source = Of(list);
        reader.Equatable(source.Element);
        // This form needs no sub-select.
        if (comparer is null && list is MemberExpression && item is ConstantExpression { Value: { } sought }
            && source.Element is NodeValue { IsTime: false } form)
            return $"{form.Write(sought)} = ANY({ListOf(list).Sql})";
        return Any(source, element => reader.Same(Folded(element), Folded(item)));

        Expression Folded(Expression text) =>
            comparer is null ? text : Simplifier.Texts(text, text, [Expression.Constant(StringComparison.OrdinalIgnoreCase)])!.Value.Left;
    }

    private Sequence Of(Expression source)
    {
        if (source is NodeGroup group) return new Sequence(group.Element);
        if (source is MethodCallExpression call && call.Method.DeclaringType == typeof(Enumerable))
            return (call.Method.Name, call.Arguments) switch
            {
                ("Where", [var before, LambdaExpression { Parameters.Count: 1 } test]) => Where(Of(before), test),
                ("Select", [var before, LambdaExpression { Parameters.Count: 1 } value]) => Select(Of(before), value),
                ("Distinct", [var before]) => Of(before) with { IsDistinct = true },
                _ => throw SqlReader.Refused(call),
            };
        var (list, name) = (ListOf(source), SqlText.Name($"s{++_lists}"));
        var element = new NodeValue($"({list.Sql}->({name}.place))", list.Info.ElementType!, reader.Json) { IsInner = true };
        return new Sequence(element, $"GENERATE_SERIES(0, CARDINALITY({list.Sql}) - 1) AS {name}(place)");
    }

    private NodeValue ListOf(Expression list) =>
        reader.Value(Simplifier.Unspanned(list)) is { Info.Kind: JsonTypeInfoKind.Enumerable } value ? value
            : throw SqlReader.Refused(list, "it is no stored list");

    private Sequence Where(Sequence source, LambdaExpression test) => Where(source, Holding(test, source.Element));

    private static Sequence Where(Sequence source, SqlText test) => source with { Filter = source.Filter is null ? test : $"{source.Filter} AND {test}" };

    private static Sequence Select(Sequence source, LambdaExpression value) => source.IsDistinct
        ? throw SqlReader.Refused(value, "select before Distinct") : source with { Element = Simplifier.Apply(Inliner.Apply(value, source.Element)) };
}
