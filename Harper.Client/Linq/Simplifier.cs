using System.Diagnostics.CodeAnalysis;
using System.Linq.Expressions;
using System.Reflection;
using static System.Linq.Expressions.Expression;

namespace Harper.Client;

/// <summary>Turns all that does not depend on the record into constants, and the methods that compare texts into operators.</summary>
internal sealed class Simplifier : ExpressionVisitor
{
    private static readonly Simplifier Instance = new();
    private static readonly MethodInfo Above = new Func<string?, string?, bool>(IsAbove).Method;
    private static readonly MethodInfo AtLeast = new Func<string?, string?, bool>(IsAtLeast).Method;
    private static readonly MethodInfo Upper = new Func<string?, string?>(ToUpper).Method;
    private static readonly MethodInfo SameGuid = new Func<Guid, Guid, bool>(IsSame).Method;
    private static readonly ConstantExpression NoText = Constant(null, typeof(string));

    public static Expression Apply(Expression expression) => Instance.Visit(expression);

    public static bool Mentions(Expression expression, ParameterExpression parameter) => Dependence.Of(expression, parameter);

    /// <summary>Both texts as they are compared in a manner; null: the manner depends on a culture.</summary>
    public static (Expression Left, Expression Right)? Texts(Expression left, Expression right, IEnumerable<Expression> manner) => manner.ToList() switch
    {
        _ when left.Type != typeof(string) || right.Type != typeof(string) => null,
        [] or [ConstantExpression { Value: StringComparison.Ordinal }] => (left, right),
        [ConstantExpression { Value: StringComparison.OrdinalIgnoreCase }] => (Apply(Call(Upper, left)), Apply(Call(Upper, right))),
        _ => null,
    };

    /// <summary>The compiler searches an array as a span.</summary>
    public static Expression Unspanned(Expression list) => list switch
    {
        MethodCallExpression { Method.Name: "op_Implicit", Type.IsByRefLike: true, Arguments: [var array] } => Unspanned(array),
        UnaryExpression { NodeType: ExpressionType.Convert, Type.IsValueType: false } or UnaryExpression { Type.IsByRefLike: true } =>
            Unspanned(((UnaryExpression)list).Operand),
        _ => list,
    };

    public static Expression[] OperandsOf(MethodCallExpression call) => call.Object is null ? [.. call.Arguments] : [call.Object, .. call.Arguments];

    [return: NotNullIfNotNull(nameof(node))]
    public override Expression? Visit(Expression? node) => node is null or ConstantExpression ? node
        : node is LambdaExpression || node.Type.IsByRefLike || Dependence.Of(node) ? base.Visit(node) : Constant(ValueOf(node), node.Type);

    // The sides are read one by one, so that the right one of "filter == null || dog.Name == filter.Name" is not evaluated without need.
    protected override Expression VisitBinary(BinaryExpression node)
    {
        if (node.NodeType is not (ExpressionType.AndAlso or ExpressionType.OrElse))
        {
            var pair = base.VisitBinary(node);
            return Ordered(pair) ?? pair;
        }
        var left = Visit(node.Left);
        return left is not ConstantExpression { Value: bool truth } ? node.Update(left, null, Visit(node.Right))
            : truth == (node.NodeType == ExpressionType.OrElse) ? left : Visit(node.Right);
    }

    protected override Expression VisitConditional(ConditionalExpression node) =>
        Visit(node.Test) is var test && test is ConstantExpression { Value: bool truth }
        ? Visit(truth ? node.IfTrue : node.IfFalse) : node.Update(test, Visit(node.IfTrue), Visit(node.IfFalse));

    protected override Expression VisitMemberInit(MemberInitExpression node) =>
        node.Update((NewExpression)VisitNew(node.NewExpression), node.Bindings.Select(VisitMemberBinding));

    // Libraries that combine predicates call one within the other.
    protected override Expression VisitInvocation(InvocationExpression node) =>
        node is { Expression: LambdaExpression lambda, Arguments: [var argument] } ? Visit(Inliner.Apply(lambda, argument)) : base.VisitInvocation(node);

    protected override Expression VisitListInit(ListInitExpression node) => node;

    protected override Expression VisitMethodCall(MethodCallExpression node)
    {
        var call = (MethodCallExpression)base.VisitMethodCall(node);
        return (call.Method.Name, OperandsOf(call)) switch
        {
            ("IsNullOrEmpty", [var text]) when call.Method.DeclaringType == typeof(string) => OrElse(Equal(text, NoText), Equal(text, Constant(""))),
            ("Equals", [var one, var other, .. var manner]) when call.Method.DeclaringType == typeof(string) && Texts(one, other, manner) is var (left, right)
                => Equal(left, right),
            ("Equals", [var one, var other]) when one.Type == other.Type && one.Type.IsPrimitive => Equal(one, other),
            ("Equals", [var one, var other]) when one.Type == other.Type && one.Type == typeof(Guid) => Equal(one, other, liftToNull: false, SameGuid),
            _ => call,
        };
    }

    /// <summary>Reads <c>string.Compare(a, b) > 0</c> and its kin, for which null comes before every text.</summary>
    private Expression? Ordered(Expression expression)
    {
        if (expression is not BinaryExpression { Left: var first, Right: var second } pair) return null;
        var isMirrored = first is ConstantExpression;
        if ((isMirrored ? (second, first) : (first, second)) is not (MethodCallExpression call, ConstantExpression { Value: 0 })) return null;
        if (call.Method.DeclaringType != typeof(string) || call.Method.Name is not ("Compare" or "CompareOrdinal" or "CompareTo")) return null;
        if (OperandsOf(call) is not [var one, var other, .. var manner] || Texts(one, other, manner) is not var (left, right)) return null;
        if (isMirrored) (left, right) = (right, left);
        var above = Visit(OrElse(AndAlso(Equal(right, NoText), NotEqual(left, NoText)), GreaterThan(left, right, liftToNull: false, Above)));
        var atLeast = Visit(OrElse(Equal(right, NoText), GreaterThanOrEqual(left, right, liftToNull: false, AtLeast)));
        return pair.NodeType switch
        {
            ExpressionType.GreaterThan => above,
            ExpressionType.GreaterThanOrEqual => atLeast,
            ExpressionType.LessThan => Not(atLeast),
            ExpressionType.LessThanOrEqual => Not(above),
            ExpressionType.Equal => Equal(left, right),
            ExpressionType.NotEqual => NotEqual(left, right),
            _ => null,
        };
    }

    private static object? ValueOf(Expression expression)
    {
        if (expression is MemberExpression { Member: FieldInfo variable, Expression: ConstantExpression closure }) return variable.GetValue(closure.Value);
        return Lambda<Func<object?>>(Convert(expression, typeof(object))).Compile(preferInterpretation: !Dependence.HasSpan(expression))();
    }

    private static bool IsAbove(string? left, string? right) => string.CompareOrdinal(left, right) > 0;

    private static bool IsAtLeast(string? left, string? right) => string.CompareOrdinal(left, right) >= 0;

    private static bool IsSame(Guid left, Guid right) => left == right;

    private static string? ToUpper(string? text) => text?.ToUpperInvariant();

    /// <summary>Looks for a parameter of an enclosing lambda, and for values of the node.</summary>
    private sealed class Dependence(ParameterExpression? sought) : ExpressionVisitor
    {
        private readonly List<ParameterExpression> _own = [];
        private bool _isFound;
        private bool _hasSpan;

        /// <param name="sought">Null: any.</param>
        public static bool Of(Expression expression, ParameterExpression? sought = null) => Search(expression, sought)._isFound;

        /// <summary>The interpreter cannot hold a span.</summary>
        public static bool HasSpan(Expression expression) => Search(expression, null)._hasSpan;

        public override Expression? Visit(Expression? node)
        {
            if (node is LambdaExpression lambda) _own.AddRange(lambda.Parameters);
            _hasSpan |= node?.Type.IsByRefLike == true;
            _isFound |= sought is not null ? node == sought : node is NodeValue or NodeGroup || (node is ParameterExpression named && !_own.Contains(named));
            return base.Visit(node);
        }

        private static Dependence Search(Expression expression, ParameterExpression? sought)
        {
            var search = new Dependence(sought);
            search.Visit(expression);
            return search;
        }
    }
}
