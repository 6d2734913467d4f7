using System.Collections;
using System.Linq.Expressions;
using System.Reflection;
using System.Security.Cryptography;

namespace Harper.Client;

/// <summary>Finds the calls that must be made for each element, such as <c>random.Next()</c>. Others that do not use the record are made once.</summary>
internal sealed class Effects(Func<MethodInfo, bool> isMeant) : ExpressionVisitor
{
    private const int DeepestCall = 2;

    private static readonly HashSet<string> Drawing = ["Dequeue", "Pop", "ReadLine", "NewGuid", "CreateVersion7", "GetRandomFileName"];

    /// <summary>Within a method of the program, these mostly work on what that method has made itself.</summary>
    private static readonly HashSet<string> Changing = ["Add", "TryAdd", "Remove", "MoveNext", "Append", "AppendLine", "Read"];

    private bool _isFound;

    /// <summary>A call is known to change something, or to give another value each time.</summary>
    public static bool AreIn(Expression expression) => Search(expression, method => Changes(method, depth: 0));

    /// <summary>The same, or it calls a function of which nothing is known.</summary>
    public static bool MayBeIn(Expression expression) =>
        Search(expression, method => Changes(method, depth: 0) || method.DeclaringType?.IsSubclassOf(typeof(Delegate)) == true);

    /// <summary>A second evaluation may give something else: it calls an interface of the program, or makes a collection that later code can change.</summary>
    public static bool MayDiffer(Expression value) =>
        MayBeIn(value) || Search(value, method => method.DeclaringType is { IsInterface: true } type && !IsOfFramework(type))
        || (value is NewExpression or ListInitExpression or MethodCallExpression { Method.Name: "ToList" or "ToHashSet" or "ToDictionary" }
            && typeof(IEnumerable).IsAssignableFrom(value.Type));

    /// <summary>The compiler keeps a lambda or a list of constants in it, to make them only once.</summary>
    public static bool IsCache(FieldInfo field) =>
        field.Name.StartsWith("<>9__", StringComparison.Ordinal) || field.DeclaringType?.Name is "<>O" or "<PrivateImplementationDetails>";

    protected override Expression VisitMethodCall(MethodCallExpression node)
    {
        _isFound |= isMeant(node.Method);
        return base.VisitMethodCall(node);
    }

    private static bool Search(Expression expression, Func<MethodInfo, bool> isMeant)
    {
        var search = new Effects(isMeant);
        search.Visit(expression);
        return search._isFound;
    }

    private static bool Changes(MethodInfo method, int depth)
    {
        if (method.DeclaringType is not { } type) return false;
        if (typeof(Random).IsAssignableFrom(type) || type == typeof(RandomNumberGenerator) || type == typeof(Interlocked)) return true;
        if (IsOfFramework(type))
            return Drawing.Contains(method.Name)
                || (depth == 0 && Changing.Contains(method.Name) && !method.IsStatic && !type.IsValueType && type != typeof(string));
        return depth < DeepestCall && Array.Exists(CodeOf(method), instruction => instruction switch
        {
            // The compiler's own classes hold the variables of a method, which only its local functions share.
            { Name: "stfld" or "stsfld", Operand: FieldInfo field } => !IsCache(field) && (method.Name[0] == '<' || field.DeclaringType?.Name[0] != '<'),
            { Name: "call" or "callvirt", Operand: MethodInfo inner } => Changes(inner, depth + 1),
            _ => false,
        });
    }

    private static bool IsOfFramework(Type type) => type.Namespace is { } space && (space == "System" || space.StartsWith("System.", StringComparison.Ordinal));

    private static Instruction[] CodeOf(MethodInfo method)
    {
        try
        {
            return Instruction.Of(method);
        }
        catch (Exception failure) when (failure is NotSupportedException or InvalidOperationException)
        {
            return [];
        }
    }
}
