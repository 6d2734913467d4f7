using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace Harper.Client;

/// <summary>An instruction of a compiled method. The short forms have the operand of their long ones, so <c>ldarg.1</c> is <c>ldarg</c> with 1.</summary>
/// <param name="Parts">Its name, split at the dots.</param>
/// <param name="Operand">A number, a text or a member; for a jump, the offset of its target.</param>
internal sealed record Instruction(int Offset, string[] Parts, object? Operand)
{
    private static readonly ConditionalWeakTable<MethodBase, Instruction[]> Known = [];

    private static readonly Dictionary<short, OpCode> Codes =
        typeof(OpCodes).GetFields().Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value);

    public string Name => Parts[0];

    public bool IsUnsigned => Parts.Contains("un");

    public bool IsChecked => Parts.Contains("ovf");

    /// <exception cref="NotSupportedException">The method has no code to read, as in a program that was compiled ahead.</exception>
    public static Instruction[] Of(MethodBase method) => Known.GetValue(method, Decode);

    /// <summary>Null: the method has no code to read, or names what cannot be loaded.</summary>
    public static Instruction[]? TryOf(MethodBase method)
    {
        try
        {
            return Of(method);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return null;
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The code is read as the trimmer has left it.")]
    public static MethodBody BodyOf(MethodBase method) => method.GetMethodBody() ?? throw new NotSupportedException($"{method.Name} has no code");

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The trimmer keeps the members that the remaining code names.")]
    private static Instruction[] Decode(MethodBase method)
    {
        using var code = new BinaryReader(new MemoryStream(BodyOf(method).GetILAsByteArray()!));
        var (ofType, ofMethod) = (method.DeclaringType?.GetGenericArguments(), method.IsGenericMethod ? method.GetGenericArguments() : null);
        List<Instruction> all = [];
        while (code.BaseStream.Position < code.BaseStream.Length)
        {
            var offset = (int)code.BaseStream.Position;
            var first = code.ReadByte();
            var found = Codes[first == 0xFE ? (short)(0xFE00 | code.ReadByte()) : first];
            var parts = found.Name!.Split('.');
            all.Add(new Instruction(offset, parts, found.OperandType switch
            {
                OperandType.InlineNone => parts[^1] == "m1" ? -1 : int.TryParse(parts[^1], CultureInfo.InvariantCulture, out var number) ? number : null,
                OperandType.ShortInlineBrTarget => code.ReadSByte() + (int)code.BaseStream.Position,
                OperandType.InlineBrTarget => code.ReadInt32() + (int)code.BaseStream.Position,
                OperandType.ShortInlineVar => (int)code.ReadByte(),
                OperandType.InlineVar => (int)code.ReadUInt16(),
                OperandType.ShortInlineI => (int)code.ReadSByte(),
                OperandType.InlineI or OperandType.InlineSig => code.ReadInt32(),
                OperandType.InlineI8 => code.ReadInt64(),
                OperandType.ShortInlineR => code.ReadSingle(),
                OperandType.InlineR => code.ReadDouble(),
                OperandType.InlineString => method.Module.ResolveString(code.ReadInt32()),
                OperandType.InlineSwitch => code.ReadBytes(4 * code.ReadInt32()),
                _ => (object?)method.Module.ResolveMember(code.ReadInt32(), ofType, ofMethod),
            }));
        }
        return [.. all];
    }
}
