using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using Harper.Client;

namespace System.Linq;

/// <summary>
/// The operators that are given lambdas, which may hold any code. A node runs one if it can compute what the lambda does. Otherwise the program runs it on all
/// that the query finds, and the client gives a notice.
/// </summary>
public static class DelegateOperators
{
    /// <summary>The node sends only the attributes, keys and aggregates that the selector names.</summary>
    public static INodeQuery<TResult> Select<T, TResult>(this INodeQuery<T> source, Func<T, TResult> selector) =>
        source.Step().Then(Read(selector, (plan, lambda) => plan.Select(lambda)), all => all.Select(selector));

    public static INodeQuery<T> Where<T>(this INodeQuery<T> source, Func<T, bool> predicate) => Matching(source, predicate);

    public static INodeQuery<T> Order<T>(this INodeQuery<T> source, IComparer<T>? comparer) =>
        Sorted(source, element => element, comparer, descending: false, isFirst: true);

    public static INodeQuery<T> OrderDescending<T>(this INodeQuery<T> source, IComparer<T>? comparer) =>
        Sorted(source, element => element, comparer, descending: true, isFirst: true);

    public static INodeQuery<T> OrderBy<T, TKey>(this INodeQuery<T> source, Func<T, TKey> keySelector, IComparer<TKey>? comparer = null) =>
        Sorted(source, keySelector, comparer, descending: false, isFirst: true);

    public static INodeQuery<T> OrderByDescending<T, TKey>(this INodeQuery<T> source, Func<T, TKey> keySelector, IComparer<TKey>? comparer = null) =>
        Sorted(source, keySelector, comparer, descending: true, isFirst: true);

    public static INodeQuery<T> ThenBy<T, TKey>(this INodeQuery<T> source, Func<T, TKey> keySelector, IComparer<TKey>? comparer = null) =>
        Sorted(source, keySelector, comparer, descending: false, isFirst: false);

    public static INodeQuery<T> ThenByDescending<T, TKey>(this INodeQuery<T> source, Func<T, TKey> keySelector, IComparer<TKey>? comparer = null) =>
        Sorted(source, keySelector, comparer, descending: true, isFirst: false);

    /// <summary>The records of the groups stay on the node if a later <c>Select</c> takes only keys and aggregates.</summary>
    public static INodeQuery<IGrouping<TKey, T>> GroupBy<T, TKey>(
        this INodeQuery<T> source, Func<T, TKey> keySelector, IEqualityComparer<TKey>? comparer = null) => source.Step().Then(
        Read(keySelector, (plan, key) => comparer is null ? plan.GroupBy(typeof(IGrouping<TKey, T>), key, null) : null),
        all => all.GroupBy(keySelector, comparer));

    /// <inheritdoc cref="GroupBy{T, TKey}"/>
    public static INodeQuery<IGrouping<TKey, TElement>> GroupBy<T, TKey, TElement>(
        this INodeQuery<T> source, Func<T, TKey> keySelector, Func<T, TElement> elementSelector, IEqualityComparer<TKey>? comparer = null) =>
        source.Step().Then(
            Read(keySelector, (plan, key) =>
                comparer is null ? plan.GroupBy(typeof(IGrouping<TKey, TElement>), key, DelegateReader.Read(elementSelector)) : null),
            all => all.GroupBy(keySelector, elementSelector, comparer));

    public static INodeQuery<KeyValuePair<TKey, int>> CountBy<T, TKey>(
        this INodeQuery<T> source, Func<T, TKey> keySelector, IEqualityComparer<TKey>? keyComparer = null) => source.Step().Then(
        Read(keySelector, (plan, key) =>
            keyComparer is null ? plan.GroupBy(typeof(IGrouping<TKey, T>), key, null).Select(NodeQueries.Counted<TKey, T>()) : null),
        all => NodeQueries.Count(all, keySelector, keyComparer));

    public static ValueTask<int> CountAsync<T>(this INodeQuery<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        Matching(source, predicate).CountAsync(cancellationToken);

    public static ValueTask<long> LongCountAsync<T>(this INodeQuery<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        Matching(source, predicate).LongCountAsync(cancellationToken);

    public static ValueTask<bool> AnyAsync<T>(this INodeQuery<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        Matching(source, predicate).AnyAsync(cancellationToken);

    public static async ValueTask<bool> AllAsync<T>(this INodeQuery<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        !await Matching(source, predicate, holds: false).AnyAsync(cancellationToken).ConfigureAwait(false);

    public static ValueTask<T> FirstAsync<T>(this INodeQuery<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        Matching(source, predicate).FirstAsync(cancellationToken);

    public static ValueTask<T?> FirstOrDefaultAsync<T>(this INodeQuery<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        Matching(source, predicate).FirstOrDefaultAsync(cancellationToken);

    public static ValueTask<T> SingleAsync<T>(this INodeQuery<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        Matching(source, predicate).SingleAsync(cancellationToken);

    public static ValueTask<T?> SingleOrDefaultAsync<T>(this INodeQuery<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        Matching(source, predicate).SingleOrDefaultAsync(cancellationToken);

    private static NodeQuery<T> Matching<T>(INodeQuery<T> source, Func<T, bool> predicate, bool holds = true, [CallerMemberName] string name = "") =>
        source.Step().Narrowed(Read(predicate, (plan, test) => plan.Where(test, holds)), all => all.Where(element => predicate(element) == holds), name);

    private static NodeQuery<T> Sorted<T, TKey>(
        INodeQuery<T> source, Func<T, TKey> key, IComparer<TKey>? comparer, bool descending, bool isFirst, [CallerMemberName] string name = "")
    {
        var onNode = Read(key, (plan, lambda) => TextOrder.IsOfNode(comparer) ? plan.OrderBy(lambda, descending, isFirst) : null);
        return source.Step().SortedBy(onNode, () => key, comparer, descending, isFirst, name);
    }

    private static Func<Plan, Plan?> Read(Delegate function, Func<Plan, LambdaExpression, Plan?> add)
    {
        ArgumentNullException.ThrowIfNull(function);
        LambdaExpression? lambda = null;
        return plan =>
        {
            try
            {
                return add(plan with { FollowsMemory = true }, lambda ??= DelegateReader.Read(function));
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                // The program runs the delegate itself, and fails where that fails.
                return null;
            }
        };
    }
}
