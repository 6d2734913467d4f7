using System.ComponentModel;
using Harper.Client;

namespace System.Linq;

/// <summary>Operators that run in the program on all that the query finds, with a notice. The others of this kind are generated.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FetchingOperators
{
    public static IAsyncEnumerable<T> Where<T>(this INodeSequence<T> source, Func<T, bool> predicate) => source.Fetched().Where(predicate);

    public static IAsyncEnumerable<T> Where<T>(this INodeSequence<T> source, Func<T, int, bool> predicate) => source.Fetched().Where(predicate);

    public static IAsyncEnumerable<T> SkipWhile<T>(this INodeSequence<T> source, Func<T, bool> predicate) => source.Fetched().SkipWhile(predicate);

    public static ValueTask<int> CountAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.Fetched().CountAsync(predicate, cancellationToken);

    public static ValueTask<long> LongCountAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.Fetched().LongCountAsync(predicate, cancellationToken);

    public static ValueTask<bool> AnyAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.Fetched().AnyAsync(predicate, cancellationToken);

    public static ValueTask<bool> AllAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.Fetched().AllAsync(predicate, cancellationToken);

    public static ValueTask<T> FirstAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.Fetched().FirstAsync(predicate, cancellationToken);

    public static ValueTask<T?> FirstOrDefaultAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.Fetched().FirstOrDefaultAsync(predicate, cancellationToken);

    public static ValueTask<T> SingleAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.Fetched().SingleAsync(predicate, cancellationToken);

    public static ValueTask<T?> SingleOrDefaultAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.Fetched().SingleOrDefaultAsync(predicate, cancellationToken);

    public static ValueTask<T> LastAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.Fetched().LastAsync(predicate, cancellationToken);

    public static ValueTask<T?> LastOrDefaultAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.Fetched().LastOrDefaultAsync(predicate, cancellationToken);

    public static ValueTask<T> LastAsync<T>(this INodeSequence<T> source, CancellationToken cancellationToken = default) =>
        source.Fetched().LastAsync(cancellationToken);

    public static ValueTask<T?> LastOrDefaultAsync<T>(this INodeSequence<T> source, CancellationToken cancellationToken = default) =>
        source.Fetched().LastOrDefaultAsync(cancellationToken);

    public static ValueTask<bool> ContainsAsync<T>(
        this INodeSequence<T> source, T value, IEqualityComparer<T>? comparer = null, CancellationToken cancellationToken = default) =>
        source.Fetched().ContainsAsync(value, comparer, cancellationToken);

    public static ValueTask<T?> MinByAsync<T, TKey>(
        this INodeSequence<T> source, Func<T, TKey> keySelector, IComparer<TKey>? comparer = null, CancellationToken cancellationToken = default) =>
        source.Fetched().MinByAsync(keySelector, TextOrder.For(comparer), cancellationToken);

    public static ValueTask<T?> MaxByAsync<T, TKey>(
        this INodeSequence<T> source, Func<T, TKey> keySelector, IComparer<TKey>? comparer = null, CancellationToken cancellationToken = default) =>
        source.Fetched().MaxByAsync(keySelector, TextOrder.For(comparer), cancellationToken);

    public static ValueTask<T> AggregateAsync<T>(this INodeSequence<T> source, Func<T, T, T> func, CancellationToken cancellationToken = default) =>
        source.Fetched().AggregateAsync(func, cancellationToken);

    public static ValueTask<TTotal> AggregateAsync<T, TTotal>(
        this INodeSequence<T> source, TTotal seed, Func<TTotal, T, TTotal> func, CancellationToken cancellationToken = default) =>
        source.Fetched().AggregateAsync(seed, func, cancellationToken);

    public static IOrderedAsyncEnumerable<T> OrderBy<T, TKey>(this INodeSequence<T> source, Func<T, TKey> keySelector, IComparer<TKey>? comparer = null) =>
        source.Fetched().OrderBy(keySelector, TextOrder.For(comparer)).Step();

    public static IOrderedAsyncEnumerable<T> OrderByDescending<T, TKey>(
        this INodeSequence<T> source, Func<T, TKey> keySelector, IComparer<TKey>? comparer = null) =>
        source.Fetched().OrderByDescending(keySelector, TextOrder.For(comparer)).Step();

    public static IAsyncEnumerable<IGrouping<TKey, T>> GroupBy<T, TKey>(
        this INodeSequence<T> source, Func<T, TKey> keySelector, IEqualityComparer<TKey>? comparer = null) =>
        source.Fetched().GroupBy(keySelector, comparer);

    public static IAsyncEnumerable<TResult> GroupBy<T, TKey, TResult>(
        this INodeSequence<T> source, Func<T, TKey> keySelector, Func<TKey, IEnumerable<T>, TResult> resultSelector) =>
        source.Fetched().GroupBy(keySelector, resultSelector);

    public static IAsyncEnumerable<T> DistinctBy<T, TKey>(this INodeSequence<T> source, Func<T, TKey> keySelector, IEqualityComparer<TKey>? comparer = null) =>
        source.Fetched().DistinctBy(keySelector, comparer);

    public static IAsyncEnumerable<T> Distinct<T>(this INodeSequence<T> source, IEqualityComparer<T>? comparer) =>
        source.Fetched().Distinct(comparer);

    public static IAsyncEnumerable<T> Reverse<T>(this INodeSequence<T> source) => source.Fetched().Reverse();

    public static IAsyncEnumerable<T> TakeLast<T>(this INodeSequence<T> source, int count) => source.Fetched().TakeLast(count);

    public static IAsyncEnumerable<TResult> SelectMany<T, TResult>(this INodeSequence<T> source, Func<T, IEnumerable<TResult>> selector) =>
        source.Fetched().SelectMany(selector);

    public static IAsyncEnumerable<TResult> SelectMany<T, TItem, TResult>(
        this INodeSequence<T> source, Func<T, IEnumerable<TItem>> collectionSelector, Func<T, TItem, TResult> resultSelector) =>
        source.Fetched().SelectMany(collectionSelector, resultSelector);

    public static IAsyncEnumerable<TResult> Select<T, TResult>(this INodeSequence<T> source, Func<T, TResult> selector) =>
        source.Fetched().Select(selector);

    public static IAsyncEnumerable<TResult> Join<T, TInner, TKey, TResult>(
        this INodeSequence<T> outer,
        IAsyncEnumerable<TInner> inner,
        Func<T, TKey> outerKeySelector,
        Func<TInner, TKey> innerKeySelector,
        Func<T, TInner, TResult> resultSelector) => outer.Fetched().Join(inner, outerKeySelector, innerKeySelector, resultSelector);
}
