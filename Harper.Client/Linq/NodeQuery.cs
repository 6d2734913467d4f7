using System.Runtime.CompilerServices;

namespace Harper.Client;

/// <summary>A query of this library, as opposed to a program's own implementation of its interfaces.</summary>
internal interface IPlanned
{
    /// <summary>What a node is asked; null: an operator of the query runs in the program.</summary>
    Plan? Plan { get; }
}

internal interface IPlanned<T> : IPlanned
{
    NodeQuery<T> Step { get; }
}

/// <summary>
/// A query up to one of its operators, both as a node runs it and as the program does. The program takes over at the first operator that the node cannot run.
/// </summary>
/// <param name="plan">It is asked for each run, because a delegate sees its variables as they are then.</param>
/// <param name="inProgram">Runs the operator on the elements of the query before it.</param>
internal sealed class NodeQuery<T>(Func<Plan?> plan, Func<IAsyncEnumerable<T>> inProgram) : INodeQuery<T>, IPlanned<T>
{
    public Plan? Plan => plan();

    public NodeQuery<T> Step => this;

    /// <summary>Sorts by all keys so far, for a <c>ThenBy</c> in the program; null: there are none.</summary>
    private Func<IAsyncEnumerable<T>, IOrderedAsyncEnumerable<T>>? Sort { get; init; }

    /// <summary>The elements, if an operator has sorted them whose keys are not known here.</summary>
    private IOrderedAsyncEnumerable<T>? Ordered { get; init; }

    private bool HasOrder => Sort is not null || Ordered is not null;

    public static NodeQuery<T> Of(Plan plan) => new(() => plan, () => Projection.Read<T>(plan));

    /// <summary>Elements that the program has made, or a program's own query, such as a list that stands in for a table in a test.</summary>
    public static NodeQuery<T> Of(IAsyncEnumerable<T> elements) =>
        new(() => null, () => elements) { Ordered = elements is INodeSequence<T> ? null : elements as IOrderedAsyncEnumerable<T> };

    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        var asked = Plan;
        var rows = Try(asked, Projection.Read<T>);
        var elements = rows is null ? inProgram()
            : asked!.FollowsMemory ? rows.OrElse(IsRefusal, inProgram, cancellationToken)
            : asked.IsSql ? rows.OrElse(SqlNumbers.IsGivenUp, inProgram, cancellationToken) : rows;
        return elements.GetAsyncEnumerator(cancellationToken);
    }

    /// <summary>Adds an operator that makes other elements.</summary>
    /// <param name="onNode">Gives null or throws <see cref="NotSupportedException"/> if a node cannot run it.</param>
    public NodeQuery<TResult> Then<TResult>(
        Func<Plan, Plan?> onNode, Func<IAsyncEnumerable<T>, IAsyncEnumerable<TResult>> local, [CallerMemberName] string name = "") =>
        new(() => Try(Plan, onNode), () => local(this.Fetched(name))) { Sort = HasOrder ? NodeQuery<TResult>.SortByLostKeys : null };

    /// <summary>Adds an operator that leaves elements out.</summary>
    public NodeQuery<T> Narrowed(Func<Plan, Plan?> onNode, Func<IAsyncEnumerable<T>, IAsyncEnumerable<T>> local, [CallerMemberName] string name = "") =>
        new(() => Try(Plan, onNode), () => local(this.Fetched(name))) { Sort = Ordered is null ? Sort : SortByLostKeys };

    /// <param name="key">Gives the function, which for an expression is compiled only if the program needs it.</param>
    public NodeQuery<T> SortedBy<TKey>(
        Func<Plan, Plan?> onNode, Func<Func<T, TKey>> key, IComparer<TKey>? comparer, bool descending, bool isFirst, string name)
    {
        comparer = TextOrder.For(comparer);
        if (!isFirst && Ordered is not null) return Of(Ordered.CreateOrderedAsyncEnumerable(key(), comparer, descending));
        var before = isFirst ? null : Sort;
        return new(() => Try(Plan, onNode), () => SortAll(this.Fetched(name))) { Sort = SortAll };

        IOrderedAsyncEnumerable<T> SortAll(IAsyncEnumerable<T> all) => before?.Invoke(all).CreateOrderedAsyncEnumerable(key(), comparer, descending)
            ?? (descending ? all.OrderByDescending(key(), comparer) : all.OrderBy(key(), comparer));
    }

    /// <summary>The same query with the plan of this moment, since an expression takes the values that its variables have when it is given.</summary>
    public NodeQuery<T> Settled()
    {
        var now = Plan;
        return new(() => now, inProgram) { Sort = Sort, Ordered = Ordered };
    }

    /// <summary>The elements, for a further key that the program sorts by.</summary>
    public IOrderedAsyncEnumerable<T> Sorted() => Ordered ?? Sort?.Invoke(this.Fetched("ThenBy")) ?? this.Fetched("ThenBy").OrderBy(_ => 0);

    /// <param name="onNode">Throws at once what a node cannot compute, and later what it refuses.</param>
    public async ValueTask<TResult> ResultAsync<TResult>(
        Func<Plan, Task<TResult>> onNode, Func<IAsyncEnumerable<T>, ValueTask<TResult>> local, [CallerMemberName] string name = "")
    {
        var asked = Plan;
        try
        {
            if (Try(asked, onNode) is { } answer) return await answer.ConfigureAwait(false);
        }
        catch (HarperException refusal) when (IsRefusal(refusal) && (asked!.FollowsMemory || asked.Shape == asked.Record || SqlNumbers.IsGivenUp(refusal)))
        {
            // The program reads the records that the role may see, or meets the same refusal.
        }
        return await local(this.Fetched(name)).ConfigureAwait(false);
    }

    /// <summary>The table lacks an attribute, or the role may not read it or may not use SQL. A delegate has a result all the same.</summary>
    private static bool IsRefusal(HarperException refusal) => refusal.Status is 400 or 403;

    /// <summary>What fails while a delegate is translated fails in the program too, if a record gets that far.</summary>
    private static TResult? Try<TResult>(Plan? plan, Func<Plan, TResult?> translate) where TResult : class
    {
        try
        {
            return plan is null ? null : translate(plan);
        }
        catch (Exception failure) when (failure is NotSupportedException || (plan!.FollowsMemory && failure is not OutOfMemoryException))
        {
            return null;
        }
    }

    private static IOrderedAsyncEnumerable<T> SortByLostKeys(IAsyncEnumerable<T> elements) =>
        throw new NotSupportedException("This ThenBy runs in the program, which no longer has the earlier keys: call it right after OrderBy");
}
