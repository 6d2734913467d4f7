using System.Linq.Expressions;
using Harper.Client;

// The operators share the namespace of those that run in the program, so that no missing using makes a query fetch its table.
namespace System.Linq;

/// <summary>The operators that make a query of a node from another. One that the node cannot run throws <see cref="NotSupportedException"/>.</summary>
public static class NodeQueries
{
    /// <summary>The same elements, for operators that are to run in the program.</summary>
    public static IAsyncEnumerable<T> AsAsyncEnumerable<T>(this INodeSequence<T> source) => source is LocalQuery<T> local ? local.Elements : source;

    /// <summary>The node sends only the attributes, keys and aggregates that the selector names. The selector itself may be any code.</summary>
    public static INodeQuery<TResult> Select<T, TResult>(this INodeQuery<T> source, Expression<Func<T, TResult>> selector) =>
        Then(source, plan => plan.Select(selector), all => all.Select(selector.Compile()));

    public static INodeQuery<T> Where<T>(this INodeQuery<T> source, Expression<Func<T, bool>> predicate) =>
        Then(source, plan => plan.Where(predicate), all => all.Where(predicate.Compile()));

    public static INodeQuery<T> Order<T>(this INodeQuery<T> source) => source.OrderBy(element => element);

    public static INodeQuery<T> OrderDescending<T>(this INodeQuery<T> source) => source.OrderByDescending(element => element);

    public static INodeQuery<T> OrderBy<T, TKey>(this INodeQuery<T> source, Expression<Func<T, TKey>> keySelector) =>
        Then(source, plan => plan.OrderBy(keySelector, descending: false, isFirst: true), all => all.OrderBy(keySelector.Compile()));

    public static INodeQuery<T> OrderByDescending<T, TKey>(this INodeQuery<T> source, Expression<Func<T, TKey>> keySelector) =>
        Then(source, plan => plan.OrderBy(keySelector, descending: true, isFirst: true), all => all.OrderByDescending(keySelector.Compile()));

    public static INodeQuery<T> ThenBy<T, TKey>(this INodeQuery<T> source, Expression<Func<T, TKey>> keySelector) =>
        Then(source, plan => plan.OrderBy(keySelector, descending: false, isFirst: false), all => Ordered(all).ThenBy(keySelector.Compile()));

    public static INodeQuery<T> ThenByDescending<T, TKey>(this INodeQuery<T> source, Expression<Func<T, TKey>> keySelector) =>
        Then(source, plan => plan.OrderBy(keySelector, descending: true, isFirst: false), all => Ordered(all).ThenByDescending(keySelector.Compile()));

    public static INodeQuery<T> Skip<T>(this INodeQuery<T> source, int count) => Then(source, plan => plan.Skip(count), all => all.Skip(count));

    public static INodeQuery<T> Take<T>(this INodeQuery<T> source, int count) => Then(source, plan => plan.Take(count), all => all.Take(count));

    public static INodeQuery<T> Distinct<T>(this INodeQuery<T> source) => Then(source, plan => plan.Distinct(), all => all.Distinct());

    /// <summary>A later <c>Select</c> takes the keys and aggregates of the groups. Their records stay on the node.</summary>
    public static INodeQuery<IGrouping<TKey, T>> GroupBy<T, TKey>(this INodeQuery<T> source, Expression<Func<T, TKey>> keySelector) =>
        Then(source, plan => plan.GroupBy(typeof(IGrouping<TKey, T>), keySelector, null), all => all.GroupBy(keySelector.Compile()));

    /// <inheritdoc cref="GroupBy{T, TKey}"/>
    public static INodeQuery<IGrouping<TKey, TElement>> GroupBy<T, TKey, TElement>(
        this INodeQuery<T> source, Expression<Func<T, TKey>> keySelector, Expression<Func<T, TElement>> elementSelector) => Then(
        source,
        plan => plan.GroupBy(typeof(IGrouping<TKey, TElement>), keySelector, elementSelector),
        all => all.GroupBy(keySelector.Compile(), elementSelector.Compile()));

    public static INodeQuery<KeyValuePair<TKey, int>> CountBy<T, TKey>(this INodeQuery<T> source, Expression<Func<T, TKey>> keySelector) =>
        source.GroupBy(keySelector).Select(group => new KeyValuePair<TKey, int>(group.Key, group.Count()));

    private static INodeQuery<TResult> Then<T, TResult>(
        INodeQuery<T> source, Func<Plan, Plan> onNode, Func<IAsyncEnumerable<T>, IAsyncEnumerable<TResult>> inProgram) =>
        source is IPlanned planned ? new NodeQuery<TResult>(onNode(planned.Plan)) : new LocalQuery<TResult>(inProgram(source.AsAsyncEnumerable()));

    private static IOrderedAsyncEnumerable<T> Ordered<T>(IAsyncEnumerable<T> elements) => elements as IOrderedAsyncEnumerable<T> ?? elements.OrderBy(_ => 0);
}
