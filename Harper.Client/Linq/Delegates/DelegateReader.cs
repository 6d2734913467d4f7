using System.Diagnostics.CodeAnalysis;
using System.Linq.Expressions;
using System.Reflection;
using static System.Linq.Expressions.Expression;
using static Harper.Client.Operands;

namespace Harper.Client;

/// <summary>
/// Reads the compiled code of a lambda as the expression that it computes, by following it with expressions in the place of values. It refuses loops and
/// assignments, and an expression that would not make each call with an effect once, as the code does.
/// </summary>
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = "A program that was compiled ahead has no code to read.")]
internal sealed class DelegateReader
{
    private const int End = int.MaxValue, MostWays = 200, MostInstructions = 5000, DeepestLambda = 8;

    private readonly MethodInfo _method;
    private readonly Expression[] _arguments;
    private readonly Type[] _variables;
    private readonly HashSet<Expression> _doubled = [], _acting = [];
    private readonly int _depth;
    private bool _keepsValues;

    private DelegateReader(MethodInfo method, Expression[] arguments, int depth)
    {
        var body = Instruction.BodyOf(method);
        if (body.ExceptionHandlingClauses.Count > 0 || depth > DeepestLambda) throw Refused("a try block or a recursion");
        (_method, _arguments, _depth) = (method, arguments, depth);
        _variables = [.. body.LocalVariables.Select(variable => variable.LocalType)];
    }

    /// <exception cref="NotSupportedException">No expression does what the function does.</exception>
    public static LambdaExpression Read(Delegate function) => function.GetInvocationList().Length == 1 && function.Method.DeclaringType is not null
        ? Read(function.GetType(), function.Method, Constant(function.Target), depth: 0) : throw Refused("code that was made while the program runs");

    /// <summary>Only the methods that the compiler makes are read. One that has a name of the program stays a call.</summary>
    private static LambdaExpression Read(Type type, MethodInfo method, Expression target, int depth)
    {
        ParameterExpression[] parameters = [.. method.GetParameters().Select(parameter => Parameter(parameter.ParameterType, parameter.Name))];
        var body = method.Name.StartsWith('<') ? new DelegateReader(method, method.IsStatic ? [.. parameters] : [target, .. parameters], depth).Follow()
            : method.IsVirtual || target is Placeholder ? throw Refused("a virtual method")
            : Call(method.IsStatic ? null : target, method, parameters);
        return Lambda(type, body, parameters);
    }

    /// <summary>Jumps lead forward, so all ways to an instruction are known when its turn comes.</summary>
    private Expression Follow()
    {
        var code = Instruction.Of(_method);
        if (code.Length > MostInstructions) throw Refused("so much code");
        Ways ways = new Way(0, [], new Expression?[_variables.Length]);
        for (var place = 0; place < code.Length; place++)
        {
            if (Join(ref ways, code[place].Offset) is not { } way) continue;
            way.Offset = place + 1 < code.Length ? code[place + 1].Offset : End;
            if (TestOf(code[place], way) is not { } test)
            {
                Run(code[place], way);
                if (code[place].Operand is MethodBase) _acting.UnionWith(way.Stack.Concat(way.Variables).Where(Acts)!);
                continue;
            }
            var target = (int)code[place].Operand!;
            if (target <= code[place].Offset || ways.Ends.Count() > MostWays) throw Refused("a loop, or so many branches");
            if (test is not ConstantExpression { Value: bool jumps }) ways = ways.Replace(end => end == way, new Fork(test, way.CopyAt(target), way));
            else if (jumps) way.Offset = target;
        }
        var body = ways.Choose(way => way.Stack.Single())!;
        if (_acting.Count == 0) return body;
        // A value that a variable keeps would be read only after such a call.
        var calls = Effects.In(body);
        return !_keepsValues && _acting.All(call => calls.Count(each => each == call) == 1) ? body : throw Refused("a call that is made for its effect");

        static bool Acts(Expression? value) => value is not MemberInitExpression && Effects.Of(value) != Effect.None;
    }

    /// <summary>Makes one way of those that have reached an offset; null: none has.</summary>
    private static Way? Join(ref Ways ways, int offset)
    {
        var (all, arrived) = (ways, ways.Ends.Where(way => way.Offset == offset).Distinct().ToList());
        if (arrived.Count <= 1) return arrived.FirstOrDefault();
        var joined = new Way(
            offset,
            [.. arrived[0].Stack.Select((_, place) => all.Choose(way => way.Offset == offset ? way.Stack[place] : null)!)],
            [.. arrived[0].Variables.Select((_, place) => all.Choose(way => way.Offset == offset ? way.Variables[place] : null))]);
        ways = all.Replace(arrived.Contains, joined);
        return joined;
    }

    /// <summary>The test under which an instruction jumps; null: it is no jump.</summary>
    private static Expression? TestOf(Instruction instruction, Way way) => instruction.Name switch
    {
        "br" => Constant(true),
        "brtrue" => Truth(way.PopValue()),
        "brfalse" => Negation(Truth(way.PopValue())),
        "bne" => Negation(Compare(ExpressionType.Equal, instruction, way)),
        "beq" => Compare(ExpressionType.Equal, instruction, way),
        "bgt" => Compare(ExpressionType.GreaterThan, instruction, way),
        "bge" => Compare(ExpressionType.GreaterThanOrEqual, instruction, way),
        "blt" => Compare(ExpressionType.LessThan, instruction, way),
        "ble" => Compare(ExpressionType.LessThanOrEqual, instruction, way),
        _ => null,
    };

    private static Expression Compare(ExpressionType kind, Instruction instruction, Way way)
    {
        var (right, left) = (way.PopValue(), way.PopValue());
        return Comparison(kind, left, right, instruction.IsUnsigned);
    }

    private void Run(Instruction instruction, Way way)
    {
        switch (instruction.Name, instruction.Operand)
        {
            case ("nop" or "constrained" or "readonly", _):
                break;
            case ("ret", _):
                way.Push(As(way.PopValue(), _method.ReturnType));
                way.Offset = End;
                break;
            case ("dup", _):
                _doubled.Add(Calls.IsBeingMade(way.Stack[^1]) ? way.Stack[^1] : Repeatable(way.Stack[^1]));
                way.Push(way.Stack[^1]);
                break;
            case ("pop", _):
                if (way.Pop() is var dropped and not VariableAddress && !_doubled.Contains(dropped)) throw Refused("a statement");
                break;
            case ("stloc", int index):
                way.Variables[index] = way.Pop() is var stored && stored is Closure ? stored : As(Repeatable(NoAddress(stored, way)), _variables[index]);
                _keepsValues |= stored is not (Closure or ConstantExpression or MemberExpression { Expression: ParameterExpression });
                break;
            case ("initobj", Type type) when way.Pop() is VariableAddress address:
                way.Variables[address.Index] = Constant(RecordJson.DefaultOf(type), type);
                break;
            case ("stfld" or "stsfld", FieldInfo field):
                Store(field, way);
                break;
            case ("stelem", _):
                Calls.SetElement(way);
                break;
            case ("call" or "callvirt", MethodBase method):
                Calls.Call(method, isVirtual: instruction.Name == "callvirt", way);
                break;
            default:
                way.Push(Compute(instruction, way));
                break;
        }
    }

    private Expression Compute(Instruction instruction, Way way) => (instruction.Name, instruction.Operand) switch
    {
        ("ldarg" or "ldarga", int index) => _arguments[index],
        ("ldloc", int index) => way.Variables[index] ?? throw Refused("a variable without a value"),
        ("ldloca", int index) => new VariableAddress(index),
        ("ldc" or "ldstr" or "ldnull" or "ldtoken" or "ldftn", var value) => Constant(value),
        ("ldfld" or "ldflda" or "ldsfld" or "ldsflda", FieldInfo field) => Load(field, way),
        ("ldlen", _) => ArrayLength(way.PopValue()),
        ("ldelem" or "ldelema", _) when (way.PopValue(), way.PopValue()) is var (index, array) => ArrayIndex(array, As(index, typeof(int))),
        ("newarr", Type type) when way.PopValue() is ConstantExpression { Value: int length and <= MostInstructions } =>
            NewArrayInit(type, Enumerable.Repeat(Constant(RecordJson.DefaultOf(type), type), length)),
        ("newobj", ConstructorInfo { DeclaringType: { } type }) when type.IsSubclassOf(typeof(Delegate)) =>
            way.Pop() is ConstantExpression { Value: MethodInfo inner } ? Read(type, inner, way.Pop(), _depth + 1) : throw Refused("a pointer"),
        ("newobj", ConstructorInfo { DeclaringType: { } type }) when type.Name.StartsWith("<>c__", StringComparison.Ordinal) => new Closure(),
        ("newobj", ConstructorInfo constructor) => Calls.New(constructor, way),
        ("box", Type type) => type.IsValueType ? As(As(way.PopValue(), type), typeof(object)) : way.PopValue(),
        ("castclass" or "unbox", Type type) => Convert(way.PopValue(), type),
        ("ceq", _) => Compare(ExpressionType.Equal, instruction, way),
        ("cgt", _) => Compare(ExpressionType.GreaterThan, instruction, way),
        ("clt", _) => Compare(ExpressionType.LessThan, instruction, way),
        ("neg", _) => Negate(Widened(way.PopValue())),
        ("not", _) => OnesComplement(Widened(way.PopValue())),
        ("conv", _) => Conversion(instruction, way.PopValue()),
        ("add" or "sub" or "mul" or "div" or "rem" or "and" or "or" or "xor" or "shl" or "shr", _) when (way.PopValue(), way.PopValue()) is var (right, left) =>
            Arithmetic(instruction, left, right),
        _ => throw Refused($"the instruction {instruction.Name}"),
    };

    /// <summary>A cache of the compiler is read as empty, so that the code goes on to make what it would hold.</summary>
    private static Expression Load(FieldInfo field, Way way)
    {
        var owner = field.IsStatic ? null : way.Pop();
        if (Effects.IsCache(field)) return field.FieldType.IsValueType ? throw Refused("a pointer") : Constant(null, field.FieldType);
        return owner is Closure closure ? closure.Fields.GetValueOrDefault(field.Name) ?? throw Refused("a variable without a value")
            : Field(owner is null ? null : As(way.ValueOf(owner), field.DeclaringType!), field);
    }

    private static void Store(FieldInfo field, Way way)
    {
        var (value, owner) = (way.Pop(), field.IsStatic ? null : way.Pop());
        if (Effects.IsCache(field)) return;
        if (value is not Closure) value = As(way.ValueOf(value), field.FieldType);
        if (owner is not Closure closure) Calls.Initialize(owner ?? throw Refused("an assignment"), Bind(field, way.ValueOf(value)), way);
        else if (!closure.Fields.TryAdd(field.Name, Repeatable(value))) throw Refused("an assignment");
    }

    private static Expression NoAddress(Expression value, Way way) => value is VariableAddress ? throw Refused("a reference") : way.ValueOf(value);

    /// <summary>An expression has no variables, so it computes a value anew wherever the code uses it.</summary>
    private static Expression Repeatable(Expression value) =>
        value is not Placeholder && Effects.MayDiffer(value) ? throw Refused("a call whose result is kept") : value;
}
