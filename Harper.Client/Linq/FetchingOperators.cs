using System.ComponentModel;
using Harper.Client;

namespace System.Linq;

/// <summary>Operators that a node cannot run, or not with a delegate. They run in the program on all that the query finds, and the compiler says so.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FetchingOperators
{
    private const string Warning = "HARPER001";
    private const string Fetches =
        "This operator runs in the program, and fetches all that the query finds. If that is meant, call AsAsyncEnumerable() before it.";

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static IAsyncEnumerable<T> Where<T>(this INodeSequence<T> source, Func<T, bool> predicate) => source.AsAsyncEnumerable().Where(predicate);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static IAsyncEnumerable<T> Where<T>(this INodeSequence<T> source, Func<T, int, bool> predicate) => source.AsAsyncEnumerable().Where(predicate);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static IAsyncEnumerable<T> SkipWhile<T>(this INodeSequence<T> source, Func<T, bool> predicate) => source.AsAsyncEnumerable().SkipWhile(predicate);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<int> CountAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().CountAsync(predicate, cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<long> LongCountAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().LongCountAsync(predicate, cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<bool> AnyAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().AnyAsync(predicate, cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<bool> AllAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().AllAsync(predicate, cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<T> FirstAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().FirstAsync(predicate, cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<T?> FirstOrDefaultAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().FirstOrDefaultAsync(predicate, cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<T> SingleAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().SingleAsync(predicate, cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<T?> SingleOrDefaultAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().SingleOrDefaultAsync(predicate, cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<T> LastAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().LastAsync(predicate, cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<T?> LastOrDefaultAsync<T>(this INodeSequence<T> source, Func<T, bool> predicate, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().LastOrDefaultAsync(predicate, cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<T> LastAsync<T>(this INodeSequence<T> source, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().LastAsync(cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<T?> LastOrDefaultAsync<T>(this INodeSequence<T> source, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().LastOrDefaultAsync(cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<bool> ContainsAsync<T>(
        this INodeSequence<T> source, T value, IEqualityComparer<T>? comparer = null, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().ContainsAsync(value, comparer, cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<T?> MinByAsync<T, TKey>(
        this INodeSequence<T> source, Func<T, TKey> keySelector, IComparer<TKey>? comparer = null, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().MinByAsync(keySelector, comparer, cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<T?> MaxByAsync<T, TKey>(
        this INodeSequence<T> source, Func<T, TKey> keySelector, IComparer<TKey>? comparer = null, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().MaxByAsync(keySelector, comparer, cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<T> AggregateAsync<T>(this INodeSequence<T> source, Func<T, T, T> func, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().AggregateAsync(func, cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static ValueTask<TTotal> AggregateAsync<T, TTotal>(
        this INodeSequence<T> source, TTotal seed, Func<TTotal, T, TTotal> func, CancellationToken cancellationToken = default) =>
        source.AsAsyncEnumerable().AggregateAsync(seed, func, cancellationToken);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static IOrderedAsyncEnumerable<T> OrderBy<T, TKey>(this INodeSequence<T> source, Func<T, TKey> keySelector, IComparer<TKey>? comparer = null) =>
        source.AsAsyncEnumerable().OrderBy(keySelector, comparer);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static IOrderedAsyncEnumerable<T> OrderByDescending<T, TKey>(
        this INodeSequence<T> source, Func<T, TKey> keySelector, IComparer<TKey>? comparer = null) =>
        source.AsAsyncEnumerable().OrderByDescending(keySelector, comparer);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static IAsyncEnumerable<IGrouping<TKey, T>> GroupBy<T, TKey>(
        this INodeSequence<T> source, Func<T, TKey> keySelector, IEqualityComparer<TKey>? comparer = null) =>
        source.AsAsyncEnumerable().GroupBy(keySelector, comparer);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static IAsyncEnumerable<TResult> GroupBy<T, TKey, TResult>(
        this INodeSequence<T> source, Func<T, TKey> keySelector, Func<TKey, IEnumerable<T>, TResult> resultSelector) =>
        source.AsAsyncEnumerable().GroupBy(keySelector, resultSelector);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static IAsyncEnumerable<T> DistinctBy<T, TKey>(this INodeSequence<T> source, Func<T, TKey> keySelector, IEqualityComparer<TKey>? comparer = null) =>
        source.AsAsyncEnumerable().DistinctBy(keySelector, comparer);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static IAsyncEnumerable<T> Distinct<T>(this INodeSequence<T> source, IEqualityComparer<T>? comparer) =>
        source.AsAsyncEnumerable().Distinct(comparer);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static IAsyncEnumerable<T> Reverse<T>(this INodeSequence<T> source) => source.AsAsyncEnumerable().Reverse();

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static IAsyncEnumerable<T> TakeLast<T>(this INodeSequence<T> source, int count) => source.AsAsyncEnumerable().TakeLast(count);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static IAsyncEnumerable<TResult> SelectMany<T, TResult>(this INodeSequence<T> source, Func<T, IEnumerable<TResult>> selector) =>
        source.AsAsyncEnumerable().SelectMany(selector);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static IAsyncEnumerable<TResult> SelectMany<T, TItem, TResult>(
        this INodeSequence<T> source, Func<T, IEnumerable<TItem>> collectionSelector, Func<T, TItem, TResult> resultSelector) =>
        source.AsAsyncEnumerable().SelectMany(collectionSelector, resultSelector);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static IAsyncEnumerable<TResult> Select<T, TResult>(this INodeSequence<T> source, Func<T, TResult> selector) =>
        source.AsAsyncEnumerable().Select(selector);

    [Obsolete(Fetches, DiagnosticId = Warning)]
    public static IAsyncEnumerable<TResult> Join<T, TInner, TKey, TResult>(
        this INodeSequence<T> outer,
        IAsyncEnumerable<TInner> inner,
        Func<T, TKey> outerKeySelector,
        Func<TInner, TKey> innerKeySelector,
        Func<T, TInner, TResult> resultSelector) => outer.AsAsyncEnumerable().Join(inner, outerKeySelector, innerKeySelector, resultSelector);
}
