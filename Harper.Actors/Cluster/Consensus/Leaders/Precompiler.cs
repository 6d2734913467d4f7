using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace Harper.Actors.Consensus;

/// <summary>
/// Compiles the methods of some types, and the generic library code that they call, without running them. ReadyToRun leaves out such code if
/// a type argument is a struct, which includes the state machine of every async method.
/// </summary>
internal sealed class Precompiler
{
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Deeper calls into collections and LINQ are mostly on branches that are not taken.</summary>
    private const int MaxLibraryDepth = 2;

    private readonly HashSet<MethodBase> _seen = [];
    private readonly Dictionary<short, OpCode> _opCodes =
        typeof(OpCodes).GetFields().Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value);

    public IReadOnlyCollection<MethodBase> Compiled => _seen;

    /// <summary>Includes nested types, where the C# compiler puts lambdas and state machines.</summary>
    public void Compile(Type type)
    {
        foreach (var method in type.GetMembers(Declared).OfType<MethodBase>()) Compile(method, depth: 0);
        foreach (var nested in type.GetNestedTypes(Declared))
        {
            if (!type.IsGenericType) Compile(nested);
            else if (nested.GetGenericArguments().Length == type.GenericTypeArguments.Length) Compile(nested.MakeGenericType(type.GenericTypeArguments));
        }
    }

    private static Type[] MethodArguments(MethodBase method) => method.IsGenericMethod ? method.GetGenericArguments() : [];

    private static Type[] AllArguments(MethodBase method) => [.. method.DeclaringType!.GenericTypeArguments, .. MethodArguments(method)];

    private static int OperandSize(OperandType type, ReadOnlySpan<byte> operand) => type switch
    {
        OperandType.InlineNone => 0,
        OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
        OperandType.InlineVar => 2,
        OperandType.InlineI8 or OperandType.InlineR => 8,
        OperandType.InlineSwitch => 4 + (4 * BinaryPrimitives.ReadInt32LittleEndian(operand)),
        _ => 4,
    };

    private void Compile(MethodBase method, int depth)
    {
        if (method.ContainsGenericParameters || method.GetMethodBody()?.GetILAsByteArray() is not { } code || !_seen.Add(method)) return;
        RuntimeHelpers.PrepareMethod(method.MethodHandle, Array.ConvertAll(AllArguments(method), type => type.TypeHandle));
        foreach (var callee in Callees(method, code))
        {
            var owner = callee.DeclaringType!;
            if (!Array.Exists(AllArguments(callee), type => type.IsValueType) || callee.Name.Contains("Debug", StringComparison.Ordinal)) continue;

            // The task that holds a state machine is run through virtual calls.
            if (callee.IsConstructor && owner.IsNested && owner.IsSubclassOf(typeof(Task))) Compile(owner);
            else if (owner.Namespace == typeof(AsyncTaskMethodBuilder).Namespace) Compile(callee, depth);
            else if (depth < MaxLibraryDepth) Compile(callee, depth + 1);
        }
    }

    private IEnumerable<MethodBase> Callees(MethodBase method, byte[] code)
    {
        for (var offset = 0; offset < code.Length;)
        {
            var isLong = code[offset] == OpCodes.Prefix1.Value;
            var opCode = _opCodes[isLong ? BinaryPrimitives.ReadInt16BigEndian(code.AsSpan(offset)) : code[offset]];
            offset += opCode.Size;
            if (opCode.OperandType == OperandType.InlineMethod)
            {
                var token = BinaryPrimitives.ReadInt32LittleEndian(code.AsSpan(offset));
                yield return method.Module.ResolveMethod(token, method.DeclaringType!.GenericTypeArguments, MethodArguments(method))!;
            }

            offset += OperandSize(opCode.OperandType, code.AsSpan(offset));
        }
    }
}
