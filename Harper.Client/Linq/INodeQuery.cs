using System.ComponentModel;

namespace Harper.Client;

/// <summary>Elements that come from a node. An operator that fetches them to work on them in the program gives a notice.</summary>
public interface INodeSequence<out T> : IAsyncEnumerable<T>;

/// <summary>Takes the operators that are given expressions. A lambda fits both kinds, and the compiler prefers those of the narrower interface.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IExpressionQuery<out T> : INodeSequence<T>;

/// <summary>A query whose operators run on a node where they can. After <c>AsAsyncEnumerable()</c> they run in the program.</summary>
public interface INodeQuery<out T> : INodeSequence<T>, IExpressionQuery<T>, IOrderedAsyncEnumerable<T>
{
    IOrderedAsyncEnumerable<T> IOrderedAsyncEnumerable<T>.CreateOrderedAsyncEnumerable<TKey>(
        Func<T, TKey> keySelector, IComparer<TKey>? comparer, bool descending) =>
        this.Step().Sorted().CreateOrderedAsyncEnumerable(keySelector, TextOrder.For(comparer), descending).Step();

    IOrderedAsyncEnumerable<T> IOrderedAsyncEnumerable<T>.CreateOrderedAsyncEnumerable<TKey>(
        Func<T, CancellationToken, ValueTask<TKey>> keySelector, IComparer<TKey>? comparer, bool descending) =>
        this.Step().Sorted().CreateOrderedAsyncEnumerable(keySelector, TextOrder.For(comparer), descending).Step();
}
