namespace Harper.Client;

/// <summary>Elements that come from a node. An operator that would fetch them all to work on them in the program is a warning of the compiler here.</summary>
public interface INodeSequence<T> : IAsyncEnumerable<T>;

/// <summary>A query whose operators run on a node. After <c>AsAsyncEnumerable()</c> they run in the program.</summary>
public interface INodeQuery<T> : INodeSequence<T>;

/// <summary>A query whose elements are something else than the records of its table.</summary>
internal sealed class NodeQuery<T>(Plan plan) : INodeQuery<T>, IPlanned
{
    public Plan Plan => plan;

    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        Projection.Read<T>(plan).GetAsyncEnumerator(cancellationToken);
}

/// <summary>What operators make of a program's own <see cref="IQuery{T}"/>, such as a list that stands in for a table in a test.</summary>
internal sealed class LocalQuery<T>(IAsyncEnumerable<T> elements) : INodeQuery<T>
{
    public IAsyncEnumerable<T> Elements => elements;

    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default) => elements.GetAsyncEnumerator(cancellationToken);
}
