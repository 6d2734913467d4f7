using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Linq.Expressions;
using System.Reflection;

namespace Harper.Client;

/// <summary>Finds the calls that must be made once for each element, such as <c>random.Next()</c>. Others may be repeated, or left out.</summary>
internal sealed class Effects : ExpressionVisitor
{
    private readonly List<Expression> _found = [];
    private Effect _greatest;

    /// <summary>A call is known to change something, or to give another value each time.</summary>
    public static bool AreIn(Expression expression) => Search(expression)._greatest == Effect.Changes;

    /// <summary>The same, or it calls code of which that is not known.</summary>
    public static bool MayBeIn(Expression expression) => Search(expression)._greatest != Effect.None;

    /// <summary>Those calls, each as often as it stands in the expression.</summary>
    public static List<Expression> In(Expression expression) => Search(expression)._found;

    /// <summary>A second evaluation may give something else, if only because it makes a collection that later code can change.</summary>
    public static bool MayDiffer(Expression value) => MayBeIn(value)
        || (value is NewExpression or ListInitExpression or MethodCallExpression { Method.Name: "ToList" or "ToHashSet" or "ToDictionary" }
            && typeof(IEnumerable).IsAssignableFrom(value.Type));

    /// <summary>The compiler keeps a lambda or a list of constants in it, to make them only once.</summary>
    public static bool IsCache(FieldInfo field) =>
        field.Name.StartsWith("<>9__", StringComparison.Ordinal) || field.DeclaringType?.Name is "<>O" or "<PrivateImplementationDetails>";

    /// <summary>What one part of an expression does, without its operands.</summary>
    public static Effect Of(Expression? node) => node switch
    {
        MethodCallExpression { Method.Name: "Invoke", Object: { } function } when IsFunction(function) => OfFunction(function),
        InvocationExpression call => OfFunction(call.Expression),
        MethodCallExpression call => call.Arguments.Where(IsFunction).Select(OfFunction).Append(OfCall(call.Method, call.Object)).Max(),
        MemberExpression { Member: PropertyInfo { GetMethod: { } getter } } member => OfCall(getter, member.Expression),
        NewExpression { Constructor: { } constructor, Members: null } => MethodEffects.Of(constructor, isOnNew: true),
        MemberInitExpression made => made.Bindings.Select(binding => (binding.Member as PropertyInfo)?.SetMethod).OfType<MethodInfo>()
            .Select(setter => MethodEffects.Of(setter, isOnNew: true)).DefaultIfEmpty().Max(),
        BinaryExpression { Method: { } method } => OfCall(method, null),
        UnaryExpression { Method: { } method } => OfCall(method, null),
        _ => Effect.None,
    };

    public override Expression? Visit(Expression? node)
    {
        var effect = Of(node);
        if (effect != Effect.None) _found.Add(node!);
        if (effect > _greatest) _greatest = effect;
        return node is Placeholder ? node : base.Visit(node);
    }

    private static Effects Search(Expression expression)
    {
        var search = new Effects();
        search.Visit(expression);
        return search;
    }

    private static bool IsFunction(Expression value) => value.Type.IsSubclassOf(typeof(Delegate));

    private static Effect OfFunction(Expression function) => function is LambdaExpression ? Effect.None
        : Held(function) is Delegate known ? known.GetInvocationList().Max(each => MethodEffects.Of(each.Method, isOnNew: false)) : Effect.Unknown;

    /// <summary>The object in a variable tells which code a virtual method stands for.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A method that is not found is judged as it is declared.")]
    private static Effect OfCall(MethodInfo method, Expression? owner)
    {
        if (method.IsVirtual && Held(owner)?.GetType() is { } type && !Members.IsOfFramework(type))
            method = Array.Find(type.GetMethods(), own => own.Name == method.Name && own.ToString() == method.ToString()) ?? method;
        return MethodEffects.Of(method, isOnNew: owner is NewExpression);
    }

    /// <summary>Null: only running code could tell.</summary>
    private static object? Held(Expression? variable) => variable switch
    {
        ConstantExpression constant => constant.Value,
        MemberExpression { Member: FieldInfo { IsStatic: true } field } => field.GetValue(null),
        MemberExpression { Member: FieldInfo field } member when Held(member.Expression) is { } owner => field.GetValue(owner),
        _ => null,
    };
}
