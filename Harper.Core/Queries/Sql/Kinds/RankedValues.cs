using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Kinds;

/// <summary>Compares and orders the values of a column that <see cref="ColumnType.IsRanked"/> by their ranks, so that "9.50" comes before "10.00".</summary>
internal static class RankedValues
{
    /// <summary>What rows are ordered and grouped by; null: the value has no such type.</summary>
    public static Expression? Comparable(Expression value) => value.Declared?.Ranking is { } type ? Ranked(value, type) : null;

    /// <summary>Null: no side has such a type, or equal values of it are equal texts.</summary>
    public static Call? Compared(Call comparison, SqlText text)
    {
        var (sides, isEquality) = (comparison.Arguments, comparison.Name is "=" or "<>" or "IN");
        if (Array.Find(sides, side => side.Declared?.Ranking is not null) is not { Declared.Ranking: { } type } subject) return null;
        if (isEquality && type.Family == TypeFamily.Enum) return null;
        if (type.Family == TypeFamily.Numeric) comparison = comparison with { Arguments = sides = Array.ConvertAll(sides, side => AsWritten(side, text)) };
        if (!isEquality && Array.Find(sides, side => side is Literal { Value: string given } && type.RankOf(given) is null) is Literal wrong)
            throw text.Invalid(wrong.At, $"'{SqlText.Short((string)wrong.Value!)}' is not {type.Wanted()}");
        var exact = comparison with { Arguments = Array.ConvertAll(sides, side => Ranked(side, type)) };
        if (comparison is not { Name: "=", Arguments: [Field, Literal { Value: { } sought }] } || subject is not Field
            || type.RangeOfEquals(SqlValue.Text(sought)!) is not var (least, most))
            return exact;

        // The first part changes no answer, but an index can serve it.
        return new Call(subject.At, "AND", [new Call(subject.At, "BETWEEN", [subject, new Literal(subject.At, least), new Literal(subject.At, most)]), exact]);
    }

    /// <summary>The value behind its rank, for MIN and MAX to choose from.</summary>
    public static Call Paired(Expression value, ColumnType type) =>
        Applied($"(ranked {type.Family} {type.EnumName})", value, given => new[] { RankOf(given, type), given });

    /// <summary>A constant counts with all its digits. Those of a parameter are gone.</summary>
    private static Expression AsWritten(Expression side, SqlText text) => RoundedNumbers.DigitsOf(side, text) is { } digits ? new Literal(side.At, digits)
        : side is Literal given && RoundedNumbers.IsParameter(given.Value, text)
            ? throw text.Invalid(side.At, "this dialect would round so long a number to a float before it meets an exact decimal: send it as a text")
            : side;

    private static Call Applied(string name, Expression value, Func<object, object> apply) =>
        new(value.At, name, [value]) { Function = new SqlFunction(name, 1, 1, (values, _) => apply(values[0]!)) };

    private static Expression Ranked(Expression value, ColumnType type) => value is Literal literal
        ? new Literal(literal.At, literal.Value is null ? null : RankOf(literal.Value, type))
        : Applied($"(rank {type.Family} {type.EnumName})", value, given => RankOf(given, type));

    /// <summary>Any other value, such as the second of a COALESCE, comes after all ranks.</summary>
    private static string RankOf(object given, ColumnType type) => type.RankOf(SqlValue.Text(given)) ?? $"~{SqlValue.Text(given)}";
}
