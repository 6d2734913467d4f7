using System.Collections;
using System.Linq.Expressions;
using System.Reflection;
using System.Text.Json;
using static System.Linq.Expressions.ExpressionType;

namespace Harper.Client;

/// <summary>
/// Turns a predicate into the condition that finds the same records, or refuses it. Nodes know no "not", so a negation is carried down to the comparisons.
/// </summary>
internal sealed class PredicateReader(ParameterExpression record, JsonSerializerOptions json)
{
    private static readonly Dictionary<ExpressionType, (string Name, ExpressionType Mirrored, ExpressionType Opposite)> Comparators = new()
    {
        [Equal] = ("equals", Equal, NotEqual),
        [NotEqual] = ("not_equal", NotEqual, Equal),
        [LessThan] = ("less_than", GreaterThan, GreaterThanOrEqual),
        [LessThanOrEqual] = ("less_than_equal", GreaterThanOrEqual, GreaterThan),
        [GreaterThan] = ("greater_than", LessThan, LessThanOrEqual),
        [GreaterThanOrEqual] = ("greater_than_equal", LessThanOrEqual, LessThan),
    };

    private static readonly Dictionary<string, string> TextComparators = new()
    {
        [nameof(string.StartsWith)] = "starts_with",
        [nameof(string.EndsWith)] = "ends_with",
        [nameof(string.Contains)] = "contains",
    };

    /// <param name="holds">False: the condition for the records of which the expression is false.</param>
    public Condition Read(Expression expression, bool holds = true) => expression switch
    {
        _ when !UsesRecord(expression) => (bool)ValueOf(expression)! == holds ? Condition.Always : Condition.Never,
        UnaryExpression { NodeType: Not } negation => Read(negation.Operand, !holds),
        // The sides are read one by one, so that the right one of "filter == null || dog.Name == filter.Name" is not evaluated without need.
        BinaryExpression { NodeType: AndAlso or OrElse } pair =>
            Condition.Join(isAnd: pair.NodeType == AndAlso == holds, new[] { pair.Left, pair.Right }.Select(side => Read(side, holds))),
        BinaryExpression pair when Comparators.TryGetValue(pair.NodeType, out var comparator) => UsesRecord(pair.Left)
            ? Compare(PathOf(pair.Left), pair.NodeType, ValueOf(pair.Right), holds)
            : Compare(PathOf(pair.Right), comparator.Mirrored, ValueOf(pair.Left), holds),
        MemberExpression { Member.Name: "HasValue", Expression: { } owner } when Nullable.GetUnderlyingType(owner.Type) is not null =>
            Compare(PathOf(owner), NotEqual, null, holds),
        MemberExpression flag => Compare(PathOf(flag), Equal, true, holds),
        MethodCallExpression call => (call.Method.DeclaringType == typeof(string) ? OfText(call, holds) : OfList(call, holds)) ?? throw Refused(call, holds),
        _ => throw Refused(expression, holds),
    };

    /// <summary>For a node, null differs from nothing and lies in no range. Where C# says otherwise, the condition asks for null too.</summary>
    private static Condition Compare(AttributePath path, ExpressionType kind, object? value, bool holds)
    {
        if (kind == NotEqual) (kind, holds) = (Equal, !holds);
        if (value is null && kind != Equal) return holds ? Condition.Never : Condition.Always;
        var test = new Condition.Test(path, Comparators[holds ? kind : Comparators[kind].Opposite].Name, path.Last.ToJson(value));
        if (kind != Equal && path.Last.PlainType().IsEnum && test.Value.ValueKind == JsonValueKind.String)
            throw new NotSupportedException($"'{path.Last.Name}' is stored as a name, and names have another order than their numbers: compare it with == or !=");
        return holds || value is null ? test : Condition.Join(isAnd: false, test, Condition.Test.IsNull(path));
    }

    private Condition? OfText(MethodCallExpression call, bool holds)
    {
        if (!holds || call.Object is null || !TextComparators.TryGetValue(call.Method.Name, out var comparator)) return null;
        if (call.Arguments.Skip(1).Any(manner => ValueOf(manner) is not StringComparison.Ordinal) || ValueOf(call.Arguments[0]) is not { } sought) return null;
        return new Condition.Test(PathOf(call.Object), comparator, RecordJson.Of(sought.ToString()!));
    }

    /// <summary>Reads <c>dog.Tags.Contains("big")</c> and <c>names.Contains(dog.Name)</c>.</summary>
    private Condition? OfList(MethodCallExpression call, bool holds)
    {
        Expression[] operands = call.Object is null ? [.. call.Arguments] : [call.Object, .. call.Arguments];
        if (call.Method.Name != "Contains" || operands is not [var list, var item, .. var comparer] || comparer.Any(given => ValueOf(given) is not null)) return null;
        // The compiler searches an array as a span.
        if (list is MethodCallExpression { Method.Name: "op_Implicit", Arguments: [var array] }) list = array;
        if (UsesRecord(list))
            return holds && ValueOf(item) is { } element ? new Condition.Test(PathOf(list), "equals", json.ToJson(element)) : null;
        if (ValueOf(list) is not IEnumerable values) return null;
        var path = PathOf(item);
        return Condition.Join(isAnd: !holds, values.Cast<object?>().Select(value => Compare(path, Equal, value, holds)));
    }

    private AttributePath PathOf(Expression expression) => AttributePath.Of(expression, json);

    private object? ValueOf(Expression expression) => expression switch
    {
        ConstantExpression constant => constant.Value,
        MemberExpression { Member: FieldInfo variable, Expression: ConstantExpression closure } => variable.GetValue(closure.Value),
        _ when UsesRecord(expression) => throw new NotSupportedException($"A node compares a property with a given value, and '{expression}' depends on the record"),
        _ => Expression.Lambda<Func<object?>>(Expression.Convert(expression, typeof(object))).Compile(preferInterpretation: true)(),
    };

    private bool UsesRecord(Expression expression)
    {
        var search = new ParameterSearch(record);
        search.Visit(expression);
        return search.IsFound;
    }

    private static NotSupportedException Refused(Expression expression, bool holds) => new(
        $"A node cannot search by '{(holds ? "" : "!")}{expression}'. It knows comparisons, &&, ||, and Contains, StartsWith and EndsWith by exact letters; "
        + "filter the rest in the program, after AsAsyncEnumerable()");

    private sealed class ParameterSearch(ParameterExpression sought) : ExpressionVisitor
    {
        public bool IsFound { get; private set; }

        protected override Expression VisitParameter(ParameterExpression node)
        {
            IsFound |= node == sought;
            return node;
        }
    }
}
