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
        if (!isEquality && Array.Find(sides, side => side is Literal { Value: string given } && type.RankOf(given) is null) is Literal wrong)
            throw text.Invalid(wrong.At, $"'{SqlText.Short((string)wrong.Value!)}' is not {type.Wanted()}");
        var exact = comparison with { Arguments = Array.ConvertAll(sides, side => Ranked(side, type)) };
        if (comparison is not { Name: "=", Arguments: [Field, Literal { Value: { } sought }] } || subject is not Field
            || type.RangeOfEquals(SqlValue.Text(sought)!) is not var (least, most))
            return exact;

        // The first part changes no answer, but an index can serve it.
        return new Call(subject.At, "AND", [new Call(subject.At, "BETWEEN", [subject, new Literal(subject.At, least), new Literal(subject.At, most)]), exact]);
    }

    private static Expression Ranked(Expression value, ColumnType type)
    {
        if (value is Literal literal) return new Literal(literal.At, literal.Value is null ? null : RankOf(literal.Value));
        var name = $"(rank {type.Family} {type.EnumName})";
        return new Call(value.At, name, [value]) { Function = new SqlFunction(name, 1, 1, (values, _) => RankOf(values[0]!)) };

        // Any other value, such as the second of a COALESCE, comes after all ranks.
        string RankOf(object given) => type.RankOf(SqlValue.Text(given)) ?? $"~{SqlValue.Text(given)}";
    }
}
