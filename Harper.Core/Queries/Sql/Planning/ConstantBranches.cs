using Harper.Core.Sql.Indexes;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>Simplifies optional filters such as <c>$1 IS NULL OR id = $1</c> once their values are known, so that indexes can serve them.</summary>
internal static class ConstantBranches
{
    /// <summary>Returns a condition that is true for the same rows, or null if that is all rows.</summary>
    public static Expression? Remove(Expression condition, Formulas formulas)
    {
        if (condition is not Call { Name: "AND" or "OR" } junction) return TruthOf(condition, formulas) == true ? null : condition;
        var isChoice = junction.Name == "OR";
        List<Expression> kept = [];
        foreach (var argument in junction.Arguments)
        {
            var part = Remove(argument, formulas);
            if (part is null && isChoice) return kept.Exists(JoinConditions.IsVolatile) ? condition : null;
            if (part is not null && !(isChoice && TruthOf(part, formulas) == false)) kept.Add(part);
        }

        return kept switch
        {
            [] => isChoice ? condition : null,
            [var only] => only,
            _ => kept.SequenceEqual(junction.Arguments, ReferenceEqualityComparer.Instance) ? condition : junction with { Arguments = [.. kept] },
        };
    }

    /// <summary>Null if the condition is no constant. An unknown result counts as false, as it does in WHERE.</summary>
    private static bool? TruthOf(Expression condition, Formulas formulas) =>
        Formulas.IsConstant(condition) && !Formulas.HasLatePart(condition) && new ExpressionMatcher(formulas).TryEvaluate(condition, out var value)
            ? SqlValue.Truth(value) == true
            : null;
}
