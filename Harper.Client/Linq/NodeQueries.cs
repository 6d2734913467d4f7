using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using Harper.Client;

// The operators share the namespace of those that run in the program, so that no missing using makes a query fetch its table.
namespace System.Linq;

/// <summary>
/// The operators that make a query of a node from another. Those that take expressions are reached through <see cref="ExpressionOperators"/>, so that a lambda
/// goes to <see cref="DelegateOperators"/>.
/// </summary>
public static class NodeQueries
{
    /// <summary>The same elements, for operators that are to run in the program.</summary>
    public static IAsyncEnumerable<T> AsAsyncEnumerable<T>(this INodeSequence<T> source) => source;

    /// <summary>The node sends only the attributes, keys and aggregates that the selector names. The selector itself may be any code.</summary>
    public static INodeQuery<TResult> Select<T, TResult>(INodeQuery<T> source, Expression<Func<T, TResult>> selector) =>
        source.Step().Then(plan => plan.Select(selector), all => all.Select(selector.Compile()));

    public static INodeQuery<T> Where<T>(INodeQuery<T> source, Expression<Func<T, bool>> predicate) =>
        source.Step().Narrowed(plan => plan.Where(predicate), all => all.Where(predicate.Compile())).Settled();

    public static INodeQuery<T> Order<T>(this INodeQuery<T> source) => Sorted(source, element => element, descending: false, isFirst: true);

    public static INodeQuery<T> OrderDescending<T>(this INodeQuery<T> source) => Sorted(source, element => element, descending: true, isFirst: true);

    public static INodeQuery<T> OrderBy<T, TKey>(INodeQuery<T> source, Expression<Func<T, TKey>> keySelector) =>
        Sorted(source, keySelector, descending: false, isFirst: true).Settled();

    public static INodeQuery<T> OrderByDescending<T, TKey>(INodeQuery<T> source, Expression<Func<T, TKey>> keySelector) =>
        Sorted(source, keySelector, descending: true, isFirst: true).Settled();

    public static INodeQuery<T> ThenBy<T, TKey>(INodeQuery<T> source, Expression<Func<T, TKey>> keySelector) =>
        Sorted(source, keySelector, descending: false, isFirst: false).Settled();

    public static INodeQuery<T> ThenByDescending<T, TKey>(INodeQuery<T> source, Expression<Func<T, TKey>> keySelector) =>
        Sorted(source, keySelector, descending: true, isFirst: false).Settled();

    public static INodeQuery<T> Skip<T>(this INodeQuery<T> source, int count) => source.Step().Narrowed(plan => plan.Skip(count), all => all.Skip(count));

    public static INodeQuery<T> Take<T>(this INodeQuery<T> source, int count) => source.Step().Narrowed(plan => plan.Take(count), all => all.Take(count));

    public static INodeQuery<T> Distinct<T>(this INodeQuery<T> source) => source.Step().Narrowed(plan => plan.Distinct(), all => all.Distinct());

    /// <summary>The records of the groups stay on the node if a later <c>Select</c> takes only keys and aggregates.</summary>
    public static INodeQuery<IGrouping<TKey, T>> GroupBy<T, TKey>(INodeQuery<T> source, Expression<Func<T, TKey>> keySelector) =>
        source.Step().Then(plan => plan.GroupBy(typeof(IGrouping<TKey, T>), keySelector, null), all => all.GroupBy(keySelector.Compile())).Settled();

    /// <inheritdoc cref="GroupBy{T, TKey}"/>
    public static INodeQuery<IGrouping<TKey, TElement>> GroupBy<T, TKey, TElement>(
        INodeQuery<T> source, Expression<Func<T, TKey>> keySelector, Expression<Func<T, TElement>> elementSelector) => source.Step().Then(
        plan => plan.GroupBy(typeof(IGrouping<TKey, TElement>), keySelector, elementSelector),
        all => all.GroupBy(keySelector.Compile(), elementSelector.Compile())).Settled();

    public static INodeQuery<KeyValuePair<TKey, int>> CountBy<T, TKey>(INodeQuery<T> source, Expression<Func<T, TKey>> keySelector) => source.Step().Then(
        plan => plan.GroupBy(typeof(IGrouping<TKey, T>), keySelector, null).Select(Counted<TKey, T>()),
        all => Count(all, keySelector.Compile(), null)).Settled();

    internal static Expression<Func<IGrouping<TKey, T>, KeyValuePair<TKey, int>>> Counted<TKey, T>() => group => new(group.Key, group.Count());

    /// <summary>The framework's <c>CountBy</c> takes no null as a key, which a node does.</summary>
    internal static IAsyncEnumerable<KeyValuePair<TKey, int>> Count<T, TKey>(IAsyncEnumerable<T> all, Func<T, TKey> key, IEqualityComparer<TKey>? comparer) =>
        all.GroupBy(key, _ => true, comparer).Select(group => new KeyValuePair<TKey, int>(group.Key, group.Count()));

    private static NodeQuery<T> Sorted<T, TKey>(
        INodeQuery<T> source, Expression<Func<T, TKey>> key, bool descending, bool isFirst, [CallerMemberName] string name = "") =>
        source.Step().SortedBy(plan => plan.OrderBy(key, descending, isFirst), key.Compile, null, descending, isFirst, name);
}
