using System.Globalization;
using System.Linq.Expressions;
using static System.Linq.Expressions.ExpressionType;

namespace Harper.Client;

/// <summary>
/// The arithmetic of C# in SQL: whole numbers wrap around, and floats are rounded at each step. SQL has no exceptions and no infinity. So for a record that
/// gives one the node gives the statement up, and the program runs the query.
/// </summary>
internal sealed class SqlNumbers(SqlReader reader)
{
    /// <summary>Rounding and checking repeat their operand, so deep formulas grow fast.</summary>
    private const int LongestRepeated = 20_000;

    /// <summary>The function refuses a sign that it does not know, and a result beyond 28 digits, in every release.</summary>
    public static bool IsGivenUp(HarperException refusal) => refusal.Status == 400 && refusal.Message.Contains("DECIMAL_OF", StringComparison.Ordinal);

    public static TypeCode CodeOf(Type type) => Type.GetTypeCode(Nullable.GetUnderlyingType(type) ?? type);

    /// <summary>Whether both are types of whole numbers, and the second lacks some of the first.</summary>
    public static bool Narrows(Type from, Type to) => RangeOf(from) is var (least, most) && RangeOf(to) is var (low, high) && (least < low || most > high);

    /// <summary>The nearest float. A float64 drops just the other bits when it is added to a number that is 29 bits greater.</summary>
    public static SqlText Rounded(SqlText number)
    {
        SqlText greater = $"805306368 * POWER(2, FLOOR(LOG2(GREATEST(ABS({Repeated(number)}), 1.2e-38))))";
        return $"({number} + {greater} - {greater})";
    }

    /// <summary>A result that C# has only within the range of its type.</summary>
    public static SqlText Checked(SqlText number, Type type, bool isLikely = true) =>
        RangeOf(type) is var (least, most) ? Unless($"{number} NOT BETWEEN {Whole(least)} AND {Whole(most)}", number, isLikely) : number;

    /// <summary>A float64 that SQL gives as null where it is infinite or no number.</summary>
    public static SqlText Finite(SqlText number, IEnumerable<SqlText> operands, bool isLikely = true) =>
        Unless(SqlText.Join(" AND ", [$"{number} IS NULL", .. operands.Select(SqlText (operand) => $"{operand} IS NOT NULL")]), number, isLikely);

    /// <summary>Null: the operator is none of arithmetic.</summary>
    public static string? SignOf(Expression operation) => operation.NodeType switch
    {
        Add or AddChecked => "+",
        Subtract or SubtractChecked => "-",
        Multiply or MultiplyChecked => "*",
        Divide => "/",
        Modulo => "%",
        _ => null,
    };

    public SqlText Negated(UnaryExpression minus) => Fitted($"(0 - {reader.Number(minus.Operand)})", minus);

    public SqlText Of(BinaryExpression pair) => CodeOf(pair.Type) switch
    {
        TypeCode.Double => OfDoubles(pair),
        TypeCode.Single => AsFloat(Unbounded(pair), Greatest(pair)),
        _ => pair.NodeType is Divide or Modulo ? Unbounded(pair) : Fitted(Unbounded(pair), pair),
    };

    /// <summary>Null: the cast changes no value.</summary>
    public SqlText? Cast(NodeValue value, UnaryExpression cast) => (CodeOf(value.Type), CodeOf(cast.Type), reader.Number(value)) switch
    {
        ( >= TypeCode.Single, < TypeCode.Single, var number) => Checked($"TRUNC({number})", cast.Type),
        (var from, < TypeCode.Int32 and var to, _) when to < from => throw SqlReader.Refused(cast, "the cast may drop bits"),
        (_, _, var number) when Narrows(value.Type, cast.Type) => Fitted(number, cast),
        ( >= TypeCode.Int32, TypeCode.Single, var number) => AsFloat($"CAST({number} AS DOUBLE)", Greatest(cast.Operand)),
        (TypeCode.Int64 or TypeCode.UInt64 or TypeCode.Single, TypeCode.Double, var number) => $"CAST({number} AS DOUBLE)",
        // Since .NET 11, the cast keeps the exact binary value, which has the node's digits only for a whole number.
        ((TypeCode.Single or TypeCode.Double) and var from, TypeCode.Decimal, _) when Environment.Version.Major >= 11 =>
            Unless($"{Repeated(value.Sql)} <> TRUNC({value.Sql}) OR ABS({value.Sql}) >= {Whole(from == TypeCode.Single ? 1e7m : 1e15m)}", value.Sql),
        // Before, it kept 7 digits of a float, and 15 of a double.
        ((TypeCode.Single or TypeCode.Double) and var from, TypeCode.Decimal, _) =>
            Unless($"LEN(REPLACE(CONCAT(ABS({value.Sql})), '.', '')) > {Whole(from == TypeCode.Single ? 7 : 15)}", value.Sql),
        _ => null,
    };

    private static (decimal Least, decimal Most)? RangeOf(Type type) => CodeOf(type) switch
    {
        TypeCode.SByte => (sbyte.MinValue, sbyte.MaxValue),
        TypeCode.Byte => (0, byte.MaxValue),
        TypeCode.Int16 => (short.MinValue, short.MaxValue),
        TypeCode.UInt16 or TypeCode.Char => (0, ushort.MaxValue),
        TypeCode.Int32 => (int.MinValue, int.MaxValue),
        TypeCode.UInt32 => (0, uint.MaxValue),
        TypeCode.Int64 => (long.MinValue, long.MaxValue),
        TypeCode.UInt64 => (0, ulong.MaxValue),
        _ => null,
    };

    private static SqlText Whole(decimal number) =>
        number.ToString(CultureInfo.InvariantCulture) is var digits && digits.Length < 16 ? SqlText.Words(digits)
            : SqlText.Words($"CAST('{digits}' AS BIGINT)");

    private static SqlText Repeated(SqlText sql) => sql.Length <= LongestRepeated ? sql : throw new OnlyInProgramException("The formula is too deep for SQL");

    private static SqlText Unless(SqlText fails, SqlText number, bool isLikely = true)
    {
        SqlText guarded = $"CASE WHEN {fails} THEN DECIMAL_OF(0, 'none', 0) ELSE {Repeated(number)} END";
        guarded.MayFail |= isLikely;
        return guarded;
    }

    private static SqlText Fitted(SqlText number, Expression operation)
    {
        if (RangeOf(operation.Type) is not var (least, most)) return number;
        if (operation.NodeType is AddChecked or SubtractChecked or MultiplyChecked or NegateChecked or ConvertChecked) return Checked(number, operation.Type);
        var count = most - least + 1;
        return $"(({number} % {Whole(count)} + {Whole(count - least)}) % {Whole(count)} - {Whole(Math.Abs(least))})";
    }

    private static SqlText AsFloat(SqlText number, double greatest) =>
        greatest <= float.MaxValue ? Rounded(number) : Unless($"ABS({number}) > 3.4028235e38", Rounded(number), isLikely: false);

    private static double? ConstantOf(Expression value) =>
        value is ConstantExpression { Value: { } known } && CodeOf(value.Type) is >= TypeCode.SByte and <= TypeCode.Decimal
            ? System.Convert.ToDouble(known, CultureInfo.InvariantCulture) : null;

    /// <summary>No value of the expression is further from zero.</summary>
    private static double Greatest(Expression value) => (value, SignOf(value)) switch
    {
        (ConstantExpression, _) => Math.Abs(ConstantOf(value) ?? 0),
        _ when CodeOf(value.Type) is not (TypeCode.Single or TypeCode.Double) => (double)(RangeOf(value.Type)?.Most ?? decimal.MaxValue) + 1,
        (BinaryExpression pair, "+" or "-") => Greatest(pair.Left) + Greatest(pair.Right),
        (BinaryExpression pair, "*") => Greatest(pair.Left) * Greatest(pair.Right),
        (BinaryExpression pair, "/" or "%") => Greatest(pair.Left) / Math.Min(1, Math.Abs(ConstantOf(pair.Right) ?? 0)),
        (UnaryExpression cast, _) => Greatest(cast.Operand),
        _ => CodeOf(value.Type) == TypeCode.Single ? float.MaxValue : double.MaxValue,
    };

    /// <summary>Null spreads through a formula, so one look at its end is enough.</summary>
    private SqlText OfDoubles(BinaryExpression formula)
    {
        var (operands, divides) = (new List<SqlText>(), false);
        var number = Part(formula);
        return double.IsFinite(Greatest(formula)) ? number : Finite(number, operands, divides);

        SqlText Part(Expression part)
        {
            if (part is BinaryExpression pair && SignOf(pair) is { } sign)
            {
                divides |= sign is "/" or "%" && ConstantOf(pair.Right) is null or 0;
                return $"({Part(pair.Left)} {SqlText.Words(sign)} {Part(pair.Right)})";
            }
            operands.Add(reader.Number(part));
            return operands[^1];
        }
    }

    /// <summary>The true result, before it is brought into the range of its type.</summary>
    private SqlText Unbounded(BinaryExpression pair)
    {
        var (sign, range) = (SignOf(pair)!, RangeOf(pair.Type));
        var (left, right) = (Operand(pair.Left), Operand(pair.Right));
        var isLong = sign == "*" && range is not null && Greatest(pair.Left) * Greatest(pair.Right) >= 1L << 53;
        var result = reader.Arithmetic(left, sign, right, isLong ? typeof(long) : pair.Type).Sql;
        if (sign is not ("/" or "%") || ConstantOf(pair.Right) is not (null or 0 or -1)) return result;
        SqlText overflows = range is ( < 0 and var least, _) ? $" OR {right} = -1 AND {left} = {Whole(least)}" : SqlText.Empty;
        return Unless($"{right} = 0 AND {left} IS NOT NULL{overflows}", result);

        // A sum of sums needs to wrap only once.
        SqlText Operand(Expression side) => range is not null && pair.NodeType is Add or Subtract && side.NodeType is Add or Subtract
            ? Unbounded((BinaryExpression)side) : reader.Number(side);
    }
}
