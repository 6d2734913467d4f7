using System.Numerics;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>Finds conditions that follow from an OR, and can be tested before it: as the key of a join, or while one table is read.</summary>
internal static class Alternatives
{
    private const int MostConditions = 256;

    /// <summary>The conditions that all branches have, and for each table the choice among what the branches want of it alone.</summary>
    public static IEnumerable<Expression> Implied(Call any)
    {
        var branches = Branches(any).Select(branch => Conditions.Split(branch).Where(NeverFails).ToList()).ToList();
        if (branches.Sum(branch => branch.Count) > MostConditions) yield break;
        var common = branches[0].FindAll(part => branches.TrueForAll(branch => branch.Exists(other => AreSame(part, other))));
        foreach (var part in common) yield return part;
        foreach (var table in branches[0].Select(JoinConditions.TablesOf).Where(BitOperations.IsPow2).Distinct())
        {
            var own = branches.ConvertAll(branch =>
                Conditions.All(branch.Where(part => JoinConditions.TablesOf(part) == table && !common.Exists(other => AreSame(part, other)))));
            if (!own.Contains(null)) yield return new Call(any.At, "OR", [.. own.OfType<Expression>()]);
        }
    }

    /// <summary>Only such an expression may be computed for rows that a condition before it would have kept from it.</summary>
    public static bool NeverFails(Expression value) => value is not Call call || call.Detail is OuterValue
        || (Formulas.IsConstant(call) && !call.Parts().Any(part => part is Call { Detail: not null } or Call { Function: not null }))
        || ((call.IsComparison || IsPlainLike(call) || call.Function is { NeverFails: true }
                || (call.Name == "-" && Array.TrueForAll(call.Arguments, IsNumber))
                || call.Name is "AND" or "OR" or "NOT" or "IS" or "CASE" or "COALESCE" or "+" or "*" or "/" or "%" or "LENGTH" or "ROUND" or "LOWER" or "UPPER"
                    or "IF" or "IIF" or "IFNULL" or "NULLIF" or "ABS" or "->" or DateFunctions.AsTimeName or CalendarFunctions.IsDateName
                    or "+x" or Kinds.ImplicitCasts.Converting)
            && Array.TrueForAll(call.Arguments, NeverFails));

    /// <summary>Whether one expression can stand for the other.</summary>
    public static bool GiveTheSame(Expression one, Expression other) => one.IsSameAs(other) && !JoinConditions.IsVolatile(one);

    private static bool IsPlainLike(Call call) => call is { Name: "LIKE", Arguments: [_, Literal] }
        || (call.IsTypedLike && call.Arguments is [_, Literal { Value: string pattern }] && !pattern.EndsWith('\\'));

    private static bool IsNumber(Expression value) =>
        value is Literal { Value: double } or Call { Name: "*" or "/" } || Kinds.DeclaredTypes.IsNumber(value.Declared);

    private static IEnumerable<Expression> Branches(Expression any) => any is Call { Name: "OR" } call ? call.Arguments.SelectMany(Branches) : [any];

    private static bool AreSame(Expression one, Expression other) =>
        GiveTheSame(one, other)
        || (other is Call { Name: "=", Arguments: [var left, var right] } equal && GiveTheSame(one, equal with { Arguments = [right, left] }));
}
