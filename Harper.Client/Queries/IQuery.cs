using System.Linq.Expressions;

namespace Harper.Client;

/// <summary>
/// A search that a node runs each time that it is enumerated. The methods here return a narrower search and leave this one as it is. The node also runs the
/// operators of <see cref="NodeQueries"/> and <see cref="NodeResults"/>.
/// </summary>
public interface IQuery<T> : IAsyncEnumerable<T>, INodeQuery<T> where T : class
{
    /// <exception cref="NotSupportedException">A node cannot search by this predicate.</exception>
    IQuery<T> Where(Expression<Func<T, bool>> predicate);

    IQuery<T> OrderBy<TValue>(Expression<Func<T, TValue>> property);

    IQuery<T> OrderByDescending<TValue>(Expression<Func<T, TValue>> property);

    IQuery<T> ThenBy<TValue>(Expression<Func<T, TValue>> property);

    IQuery<T> ThenByDescending<TValue>(Expression<Func<T, TValue>> property);

    IQuery<T> Skip(int count);

    IQuery<T> Take(int count);

    /// <summary>Runs the search, and tells in place of its records how the node found them.</summary>
    Task<QueryReport> ExplainAsync(CancellationToken cancellation = default) => throw new NotSupportedException("Only a search of a node can be explained");

    /// <summary>The same records, for operators that are to run in the program.</summary>
    IAsyncEnumerable<T> AsAsyncEnumerable() => this;

    /// <summary>
    /// The records that the search finds now, then <see cref="ChangeKind.Loaded"/>, then each change, from whichever node it comes. When the connection is
    /// lost, the subscription goes on where it was, at another node if need be.
    /// </summary>
    /// <param name="after">The <see cref="Change{T}.Place"/> that an earlier subscription had reached: only what happened since is sent.</param>
    IAsyncEnumerable<Change<T>> SubscribeAsync(string? after = null, CancellationToken cancellation = default);
}
