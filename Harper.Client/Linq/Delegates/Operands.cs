using System.Globalization;
using System.Linq.Expressions;
using static System.Linq.Expressions.Expression;

namespace Harper.Client;

/// <summary>Compiled code has whole numbers for truth values, characters and enumerations. These functions give its values the types of C# again.</summary>
internal static class Operands
{
    public static Expression As(Expression value, Type type) => value switch
    {
        _ when value.Type == type => value,
        ConstantExpression { Value: null } => Constant(null, type),
        _ when !type.IsValueType => !value.Type.IsValueType && type.IsAssignableFrom(value.Type) ? value : Convert(value, type),
        ConstantExpression { Value: int number } => Whole(number, type),
        ConstantExpression { Value: long number } => Whole(number, type),
        ConditionalExpression choice => Choice(choice.Test, As(choice.IfTrue, type), As(choice.IfFalse, type)),
        _ when type == typeof(bool) => Truth(value),
        _ when value.Type == typeof(bool) => As(Expression.Condition(value, Constant(1), Constant(0)), type),
        UnaryExpression { NodeType: ExpressionType.Convert, Operand: var narrow } when narrow.Type == type && Widened(type) == value.Type => narrow,
        _ => Convert(value, type),
    };

    /// <summary>The test whether a value is other than zero or null.</summary>
    public static Expression Truth(Expression value) => value switch
    {
        _ when value.Type == typeof(bool) => value,
        ConstantExpression constant => Constant(constant.Value is not (null or 0 or 0L)),
        ConditionalExpression choice when value.Type.IsValueType => Choice(choice.Test, Truth(choice.IfTrue), Truth(choice.IfFalse)),
        _ when !value.Type.IsValueType => ReferenceNotEqual(value, Constant(null, value.Type)),
        _ => Negation(Comparison(ExpressionType.Equal, value, Constant(0), isUnsigned: false)),
    };

    /// <summary>The compiler jumps where a test fails, so a negation is carried down until the test is the one that was written.</summary>
    public static Expression Negation(Expression test) => test switch
    {
        ConstantExpression { Value: bool truth } => Constant(!truth),
        UnaryExpression { NodeType: ExpressionType.Not } negation => negation.Operand,
        BinaryExpression { NodeType: ExpressionType.AndAlso } pair => OrElse(Negation(pair.Left), Negation(pair.Right)),
        BinaryExpression { NodeType: ExpressionType.OrElse } pair => AndAlso(Negation(pair.Left), Negation(pair.Right)),
        BinaryExpression { Method: null, Left.Type.IsPrimitive: true } pair when !IsFraction(pair.Left.Type) && Opposite(pair.NodeType) is { } opposite =>
            MakeBinary(opposite, pair.Left, pair.Right),
        _ => Not(test),
    };

    public static Expression Choice(Expression test, Expression yes, Expression no)
    {
        if (yes == no || (yes is ConstantExpression one && no is ConstantExpression other && one.Type == other.Type && Equals(one.Value, other.Value)))
            return yes;
        if (yes.Type != no.Type && !yes.Type.IsValueType)
        {
            var type = yes is ConstantExpression { Value: null } ? no.Type : no is ConstantExpression { Value: null } ? yes.Type
                : yes.Type.IsAssignableFrom(no.Type) ? yes.Type : no.Type.IsAssignableFrom(yes.Type) ? no.Type : typeof(object);
            return Expression.Condition(test, As(yes, type), As(no, type), type);
        }
        if (yes.Type != no.Type) (yes, no) = Alike(yes, no);
        return (yes, no) switch
        {
            (ConstantExpression { Value: true }, ConstantExpression { Value: false }) => test,
            (ConstantExpression { Value: false }, ConstantExpression { Value: true }) => Negation(test),
            (ConstantExpression { Value: bool truth }, _) => truth ? OrElse(test, no) : AndAlso(Negation(test), no),
            (_, ConstantExpression { Value: bool truth }) => truth ? OrElse(Negation(test), yes) : AndAlso(test, yes),
            _ => Expression.Condition(test, yes, no),
        };
    }

    /// <param name="isUnsigned">Of fractions it says that the test holds if one of them is no number.</param>
    public static Expression Comparison(ExpressionType kind, Expression left, Expression right, bool isUnsigned)
    {
        var isWithNothing = right is ConstantExpression { Value: null or 0 or 0L };
        if (kind == ExpressionType.GreaterThan && isUnsigned && isWithNothing) return Truth(left);
        if (!left.Type.IsValueType)
            return kind == ExpressionType.Equal && (isWithNothing || left is ConstantExpression { Value: null })
                ? Negation(Truth(isWithNothing ? left : right)) : throw Refused("a comparison of references");
        if (kind == ExpressionType.Equal && IsTruth(left) && IsTruth(right))
            return right is not ConstantExpression ? Equal(Truth(left), Truth(right))
                : Truth(right) is ConstantExpression { Value: true } ? Truth(left) : Negation(Truth(left));
        (left, right) = Alike(left, right);
        if (kind == ExpressionType.Equal) return Equal(left, right);
        if (IsFraction(left.Type)) return isUnsigned ? Not(MakeBinary(Opposite(kind)!.Value, left, right)) : MakeBinary(kind, left, right);
        return MakeBinary(kind, Signed(left, isUnsigned), Signed(right, isUnsigned));
    }

    public static Expression Arithmetic(Instruction instruction, Expression left, Expression right)
    {
        if (instruction.Name is "and" or "or" && IsTruth(left) && IsTruth(right) && !Effects.MayBeIn(right))
            return instruction.Name == "and" ? AndAlso(Truth(left), Truth(right)) : OrElse(Truth(left), Truth(right));
        (left, right) = instruction.Name is "shl" or "shr" ? (Widened(left), Widened(right)) : Alike(left, right);
        // The compiler tests a range by letting such a difference wrap around, which it does not do on a node.
        if (instruction.Name == "sub" && HasNoSign(left.Type)) throw Refused("a difference without a sign");
        if (instruction.IsChecked || instruction.Name is "div" or "rem" or "shr") left = Signed(left, instruction.IsUnsigned);
        return instruction.Name switch
        {
            "add" => instruction.IsChecked ? AddChecked(left, right) : Add(left, right),
            "sub" => instruction.IsChecked ? SubtractChecked(left, right) : Subtract(left, right),
            "mul" => instruction.IsChecked ? MultiplyChecked(left, right) : Multiply(left, right),
            "div" => Divide(left, right),
            "rem" => Modulo(left, right),
            "and" => And(left, right),
            "or" => Or(left, right),
            "xor" => ExclusiveOr(left, right),
            "shl" => LeftShift(left, right),
            _ => RightShift(left, right),
        };
    }

    public static Expression Conversion(Instruction instruction, Expression value)
    {
        var name = instruction.Parts[instruction.IsChecked ? 2 : 1];
        value = Widened(value);
        var isExtended = name == "u8" && !instruction.IsChecked && !IsFraction(value.Type);
        if (isExtended && value is ConstantExpression { Value: int bits }) return Constant((long)(uint)bits);
        var type = name switch
        {
            "i1" => typeof(sbyte),
            "u1" => typeof(byte),
            "i2" => typeof(short),
            "u2" => typeof(ushort),
            "i4" => typeof(int),
            "u4" => typeof(uint),
            "i8" => typeof(long),
            "u8" => isExtended ? typeof(long) : typeof(ulong),
            "r4" => typeof(float),
            "r8" or "r" => typeof(double),
            _ => throw Refused("a pointer"),
        };
        if (instruction.IsChecked || name is "i8" or "u8" or "r4" or "r8" or "r") value = Signed(value, isExtended || instruction.IsUnsigned);
        return value.Type == type ? value : instruction.IsChecked ? ConvertChecked(value, type)
            : value is ConstantExpression { Value: int number } && name == "i8" ? Constant((long)number) : Convert(value, type);
    }

    public static Expression Widened(Expression value) => As(value, Widened(value.Type));

    public static NotSupportedException Refused(string what) => new($"No expression holds {what}");

    private static Type Widened(Type type) => Type.GetTypeCode(type) is >= TypeCode.Boolean and <= TypeCode.Int32 ? typeof(int)
        : type.IsEnum ? Enum.GetUnderlyingType(type) : type;

    private static (Expression Left, Expression Right) Alike(Expression left, Expression right)
    {
        (left, right) = (Widened(left), Widened(right));
        var type = right is ConstantExpression || HasNoSign(left.Type) ? left.Type : right.Type;
        return (As(left, type), As(right, type));
    }

    /// <summary>A cast that only changes the sign of a type leaves no trace but the instruction that follows, and a node has no such cast.</summary>
    private static Expression Signed(Expression value, bool isUnsigned) =>
        IsFraction(value.Type) || HasNoSign(value.Type) == isUnsigned || IsNeverNegative(value) ? value : throw Refused("a change of the sign");

    private static bool IsNeverNegative(Expression value) => value is ConstantExpression { Value: >= 0 or >= 0L }
        || (value is UnaryExpression { NodeType: ExpressionType.Convert, Operand.Type: var narrow } && HasNoSign(narrow)
            && Type.GetTypeCode(narrow) < Type.GetTypeCode(value.Type));

    private static bool HasNoSign(Type type) =>
        Type.GetTypeCode(type) is TypeCode.Char or TypeCode.Byte or TypeCode.UInt16 or TypeCode.UInt32 or TypeCode.UInt64;

    private static bool IsFraction(Type type) => type == typeof(double) || type == typeof(float);

    private static bool IsTruth(Expression value) => value.Type == typeof(bool) || value is ConstantExpression { Value: 0 or 1 }
        || (value is ConditionalExpression choice && IsTruth(choice.IfTrue) && IsTruth(choice.IfFalse));

    private static ExpressionType? Opposite(ExpressionType kind) => kind switch
    {
        ExpressionType.Equal => ExpressionType.NotEqual,
        ExpressionType.NotEqual => ExpressionType.Equal,
        ExpressionType.LessThan => ExpressionType.GreaterThanOrEqual,
        ExpressionType.LessThanOrEqual => ExpressionType.GreaterThan,
        ExpressionType.GreaterThan => ExpressionType.LessThanOrEqual,
        ExpressionType.GreaterThanOrEqual => ExpressionType.LessThan,
        _ => null,
    };

    private static ConstantExpression Whole(long bits, Type type) => Constant(
        type.IsEnum ? Enum.ToObject(type, bits) : type == typeof(uint) ? (uint)bits : type == typeof(ulong) ? (ulong)bits
            : System.Convert.ChangeType(bits, type, CultureInfo.InvariantCulture),
        type);
}
