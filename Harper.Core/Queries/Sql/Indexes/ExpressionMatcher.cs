using Harper.Core.Operations;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Indexes;

/// <summary>Compares the expressions of a statement with those of an index. Both must read the same table only.</summary>
internal sealed class ExpressionMatcher(Formulas formulas)
{
    public static string OperatorOf(Call call) => call.Function?.Signature?.Name ?? call.Name;

    /// <summary>The operator that gives the same result with its operands swapped; null if there is none.</summary>
    public static string? CommutatorOf(string operation) => operation switch
    {
        "=" or "<>" or "&&" or "@@" or "@@@" => operation,
        "<" or "<=" => operation.Replace('<', '>'),
        ">" or ">=" => operation.Replace('>', '<'),
        "@>" => "<@",
        "<@" => "@>",
        _ => null,
    };

    public bool AreSame(Expression one, Expression other)
    {
        if (one is Field left) return other is Field right && left.Name == right.Name;
        if (one is Literal || other is Literal)
            return TryEvaluate(one, out var first) && TryEvaluate(other, out var second) && Likeness.Holds(first, second);
        if (one is not Call { Detail: null } call || other is not Call { Detail: null } another) return false;
        if (call.Name != another.Name || call.Arguments.Length != another.Arguments.Length) return false;
        for (var at = 0; at < call.Arguments.Length; at++)
            if (!AreSame(call.Arguments[at], another.Arguments[at])) return false;
        return true;
    }

    public KeyForm? FormOf(IndexColumn column, Expression value)
    {
        foreach (var form in column.Forms)
            if (AreSame(form.Expression, value)) return form;
        return null;
    }

    /// <summary>False if the expression is no constant, or fails. The statement reports such an error only if a row needs the value.</summary>
    /// <param name="compared">The other side of its comparison.</param>
    public bool TryEvaluate(Expression constant, out object? value, Expression? compared = null)
    {
        value = null;
        if (!Formulas.IsConstant(constant)) return false;
        try
        {
            value = formulas.Constant(constant, compared ?? constant);
            return true;
        }
        catch (OperationError error) when (Postgres.PgError.IsDataException(error))
        {
            return false;
        }
    }
}
