using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Proves that one condition follows from another, as <c>a > 0</c> does from <c>a > 1</c>.</summary>
internal static class Implication
{
    /// <returns>False if no proof was found.</returns>
    public static bool Holds(Expression given, Expression wanted)
    {
        if (Typed.AreSame(given, wanted)) return true;
        if (wanted is Call { Name: "OR" } any) return Array.Exists(any.Arguments, branch => Holds(given, branch));
        if (given is not Call { IsComparison: true, Arguments: [var value, Literal { Value: { } known }] } comparison) return false;
        return wanted switch
        {
            Call { Name: "NOT", Arguments: [Call { Name: "IS", Arguments: [var tested, Literal { Value: null }] }] } =>
                value is not Call { Name: "[]" } && Typed.AreSame(value, tested),
            Call { IsComparison: true, Arguments: [var tested, Literal { Value: { } bound }] } other =>
                Typed.AreSame(value, tested) && RelationOfBounds(comparison.Name, other.Name) is { } sign
                && Operators.Comparison(sign)(known, bound) == true,
            _ => false,
        };
    }

    /// <summary>How the constant of the given comparison must compare with that of the wanted one.</summary>
    private static string? RelationOfBounds(string given, string wanted) => (given, wanted) switch
    {
        ("=", not "IN") => wanted,
        (">", ">" or ">=" or "<>") or (">=", ">=") => ">=",
        ("<", "<" or "<=" or "<>") or ("<=", "<=") => "<=",
        (">=", ">" or "<>") => ">",
        ("<=", "<" or "<>") => "<",
        _ => null,
    };
}
