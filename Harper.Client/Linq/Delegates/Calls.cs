using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using static Harper.Client.Operands;

namespace Harper.Client;

/// <summary>Gives the calls of compiled code the form that they have in an expression tree: properties, operators, initializers and formats.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2103", Justification = Reason)]
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = "A program that was compiled ahead has no code to read.")]
internal static class Calls
{
    private const string Reason = "A lambda that needs a trimmed member runs in the program.";

    private static readonly MethodInfo Concat = new Func<string?, string?, string>(string.Concat).Method;
    private static readonly MethodInfo Format = new Func<string, object?[], string>(string.Format).Method;
    private static readonly MethodInfo Letter = new Func<char, string>(char.ToString).Method;

    private static readonly Dictionary<string, ExpressionType> Operators = new()
    {
        ["op_Equality"] = ExpressionType.Equal,
        ["op_Inequality"] = ExpressionType.NotEqual,
        ["op_LessThan"] = ExpressionType.LessThan,
        ["op_LessThanOrEqual"] = ExpressionType.LessThanOrEqual,
        ["op_GreaterThan"] = ExpressionType.GreaterThan,
        ["op_GreaterThanOrEqual"] = ExpressionType.GreaterThanOrEqual,
        ["op_Addition"] = ExpressionType.Add,
        ["op_Subtraction"] = ExpressionType.Subtract,
        ["op_Multiply"] = ExpressionType.Multiply,
        ["op_Division"] = ExpressionType.Divide,
        ["op_Modulus"] = ExpressionType.Modulo,
    };

    /// <summary>An initializer may still add to it.</summary>
    public static bool IsBeingMade(Expression value) => value is NewExpression or MemberInitExpression or ListInitExpression or NewArrayExpression;

    public static Expression New(ConstructorInfo constructor, Way way)
    {
        var type = constructor.DeclaringType!;
        // The compiler joins a character to a text as a span.
        if (type == typeof(ReadOnlySpan<char>) && way.Stack[^1] is VariableAddress) return SpanOf(Expression.Call(Letter, way.PopValue()), type);
        var arguments = Arguments(constructor, way);
        if (type == typeof(DefaultInterpolatedStringHandler) && arguments.Length == 2) return new Interpolation("", []);
        if (Nullable.GetUnderlyingType(type) is not null) return Expression.Convert(arguments[0], type);
        return type.Name.Contains("AnonymousType", StringComparison.Ordinal) && arguments.Length > 0
            ? Expression.New(constructor, arguments, constructor.GetParameters().Select(MemberInfo (parameter) => type.GetProperty(parameter.Name!)!))
            : Expression.New(constructor, arguments);
    }

    public static void Call(MethodBase called, bool isVirtual, Way way)
    {
        if (called is ConstructorInfo constructor)
        {
            var made = New(constructor, way);
            way.Variables[(way.Pop() as VariableAddress ?? throw Refused("an assignment")).Index] = made;
            return;
        }
        var method = (MethodInfo)called;
        if (method.DeclaringType == typeof(RuntimeHelpers) && way.Stack is [.., ConstantExpression { Value: FieldInfo data }])
        {
            way.Pop();
            ReadConstants(method, data, way);
            return;
        }
        if (method.Name == nameof(Type.GetTypeFromHandle) && way.Stack is [.., ConstantExpression { Value: Type }]) return;
        var (arguments, owner) = (Arguments(method, way), method.IsStatic ? null : way.Pop());
        if (owner is VariableAddress address && way.Variables[address.Index] is Interpolation text) Interpolate(text, address, method, arguments, way);
        else if (method.ReturnType != typeof(void)) way.Push(Result(method, owner is null ? null : Receiver(way.ValueOf(owner), method, isVirtual), arguments));
        else if (owner is not null && arguments is [var value] && method.IsSpecialName) Initialize(owner, Expression.Bind(method, value), way);
        else if (owner is NewExpression or ListInitExpression && method.Name == "Add") AddElement(owner, Expression.ElementInit(method, arguments), way);
        else throw Refused("a statement");
    }

    public static void Initialize(Expression owner, MemberBinding binding, Way way)
    {
        var made = way.ValueOf(owner) switch
        {
            NewExpression bare => Expression.MemberInit(bare, binding),
            MemberInitExpression begun => begun.Update(begun.NewExpression, [.. begun.Bindings, binding]),
            ConstantExpression { Type.IsValueType: true } empty when owner is VariableAddress => Expression.MemberInit(Expression.New(empty.Type), binding),
            _ => throw Refused("an assignment"),
        };
        if (owner is VariableAddress address) way.Variables[address.Index] = made;
        else Complete(owner, made, way);
    }

    public static void SetElement(Way way)
    {
        var (value, place, owner) = (way.PopValue(), way.PopValue(), way.PopValue());
        if (owner is not NewArrayExpression array || place is not ConstantExpression { Value: int index }) throw Refused("an assignment");
        Complete(array, array.Update([.. array.Expressions.Select((old, at) => at == index ? As(value, array.Type.GetElementType()!) : old)]), way);
    }

    private static void AddElement(Expression owner, ElementInit element, Way way) => Complete(
        owner,
        owner is ListInitExpression begun ? begun.Update(begun.NewExpression, [.. begun.Initializers, element])
            : Expression.ListInit((NewExpression)owner, element),
        way);

    /// <summary>An initializer works on a copy of the top of the stack. An object that anything else holds would not see the change.</summary>
    private static void Complete(Expression begun, Expression made, Way way) => way.Stack[^1] =
        way.Stack.IndexOf(begun) == way.Stack.Count - 1 && !way.Variables.Contains(begun) ? made : throw Refused("an assignment");

    private static Expression[] Arguments(MethodBase method, Way way)
    {
        var parameters = method.GetParameters();
        var arguments = new Expression[parameters.Length];
        for (var place = parameters.Length - 1; place >= 0; place--)
            arguments[place] = parameters[place].ParameterType is { IsByRef: false } type ? As(way.PopValue(), type) : throw Refused("a reference");
        return arguments;
    }

    private static Expression Receiver(Expression owner, MethodInfo method, bool isVirtual)
    {
        var type = method.DeclaringType!;
        if (!type.IsValueType && method is { IsVirtual: true, IsFinal: false } && !isVirtual) throw Refused("a call of the base class");
        var mayChange = type.IsValueType && !method.IsSpecialName && Nullable.GetUnderlyingType(type) is null
            && !type.IsDefined(typeof(IsReadOnlyAttribute), inherit: false) && !method.IsDefined(typeof(IsReadOnlyAttribute));
        return mayChange ? throw Refused("a change of a structure") : type.IsAssignableFrom(owner.Type) ? owner : As(owner, type);
    }

    private static Expression Result(MethodInfo method, Expression? owner, Expression[] arguments) => (method.Name, arguments) switch
    {
        _ when method.ReturnType.IsByRef => throw Refused("a reference"),
        (_, []) when method.IsSpecialName && method.Name.StartsWith("get_", StringComparison.Ordinal) => Expression.Property(owner, method),
        (_, [var left, var right]) when Operators.TryGetValue(method.Name, out var kind) => Expression.MakeBinary(kind, left, right, liftToNull: false, method),
        ("op_UnaryNegation", [var value]) => Expression.Negate(value, method),
        ("op_Implicit" or "op_Explicit", [var value]) when !method.ReturnType.IsByRefLike => Expression.Convert(value, method.ReturnType, method),
        ("Concat", _) when method.DeclaringType == typeof(string) && Texts(arguments) is [_, _, ..] texts =>
            texts.Aggregate((left, right) => Expression.Add(left, right, Concat)),
        _ => Expression.Call(owner, method, arguments),
    };

    private static Expression[]? Texts(Expression[] arguments)
    {
        Expression[] parts = arguments is [NewArrayExpression array] ? [.. array.Expressions] : [.. arguments.Select(Simplifier.Unspanned)];
        return Array.TrueForAll(parts, part => part.Type == typeof(string)) ? parts : null;
    }

    private static void Interpolate(Interpolation text, VariableAddress address, MethodInfo method, Expression[] arguments, Way way)
    {
        if (method.Name == nameof(DefaultInterpolatedStringHandler.ToStringAndClear))
        {
            way.Push(Expression.Call(Format, Expression.Constant(text.Format), Expression.NewArrayInit(typeof(object), text.Values)));
            return;
        }
        way.Variables[address.Index] = method.Name == "AppendLiteral" && arguments is [ConstantExpression { Value: string words }]
            ? new Interpolation(text.Format + words.Replace("{", "{{", StringComparison.Ordinal).Replace("}", "}}", StringComparison.Ordinal), text.Values)
            : new Interpolation(
                string.Create(CultureInfo.InvariantCulture, $"{text.Format}{{{text.Values.Length}{string.Concat(arguments[1..].Select(Manner))}}}"),
                [.. text.Values, As(arguments[0], typeof(object))]);

        static string Manner(Expression given) => given switch
        {
            ConstantExpression { Value: int width } => string.Create(CultureInfo.InvariantCulture, $",{width}"),
            ConstantExpression { Value: string format } => $":{format}",
            _ => throw Refused("a format that is computed"),
        };
    }

    /// <summary>The compiler keeps a list of numbers as the bytes of a field, from which it fills an array or makes a span.</summary>
    private static void ReadConstants(MethodInfo method, FieldInfo data, Way way)
    {
        var begun = method.IsGenericMethod ? null : (NewArrayExpression)way.PopValue();
        var type = begun?.Type.GetElementType() ?? method.GetGenericArguments()[0];
        var size = type == typeof(char) ? sizeof(char) : Marshal.SizeOf(type.IsEnum ? Enum.GetUnderlyingType(type) : type);
        var values = Array.CreateInstance(type, begun?.Expressions.Count ?? Marshal.SizeOf(data.FieldType) / size);
        RuntimeHelpers.InitializeArray(values, data.FieldHandle);
        var array = Expression.NewArrayInit(type, values.Cast<object>().Select(value => Expression.Constant(value, type)));
        if (begun is null) way.Push(SpanOf(array, method.ReturnType));
        else Complete(begun, array, way);
    }

    private static MethodCallExpression SpanOf(Expression whole, Type span) =>
        Expression.Call((whole.Type == typeof(string) ? whole.Type : span).GetMethod("op_Implicit", [whole.Type])!, whole);
}
