using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>Takes a condition apart at its ANDs, and puts it together again. Null stands for no condition.</summary>
internal static class Conditions
{
    public static IEnumerable<Expression> Split(Expression? condition) => condition switch
    {
        null => [],
        Call { Name: "AND" } all => all.Arguments.SelectMany(Split),
        _ => [condition],
    };

    public static Expression? All(IEnumerable<Expression> conditions) => conditions.ToArray() is [var first, ..] all ? new Call(first.At, "AND", all) : null;
}
