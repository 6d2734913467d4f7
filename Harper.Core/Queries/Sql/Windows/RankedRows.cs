using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Windows;

/// <summary>Only the first rows of each partition are of use, as after DISTINCT ON or under a bound on ROW_NUMBER.</summary>
internal sealed record RankedRows(Expression[] Partition, OrderTerm[] Order, int Keep)
{
    /// <summary>Null: the condition is no such bound, or another window needs the other rows.</summary>
    /// <param name="rank">The value of the SELECT that the first side of the condition stands for.</param>
    public static RankedRows? Of(BoundSelect select, Expression rank, Call condition) =>
        condition is { Name: "=" or "<" or "<=" or "BETWEEN", Arguments: [.., Literal { Value: double keep and >= 1 and < int.MaxValue }] }
        && rank is Call { Detail: WindowCall { Function.Name: "ROW_NUMBER" } window, Arguments: var terms } && select.Windows.Count() == 1
            ? new RankedRows(terms[..window.Partitions], [.. terms[window.Partitions..].Zip(window.Order, (term, way) => new OrderTerm(term, way))], (int)keep)
            : null;
}
