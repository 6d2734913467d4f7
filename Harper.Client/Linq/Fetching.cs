using System.Runtime.CompilerServices;

namespace Harper.Client;

/// <summary>The passage from a node's part of a query to that of the program.</summary>
internal static class Fetching
{
    public static NodeQuery<T> Step<T>(this IAsyncEnumerable<T> source) => (source as IPlanned<T>)?.Step ?? NodeQuery<T>.Of(source);

    /// <summary>The elements for an operator that runs in the program. Each time that it takes them from a node, the client gives a notice.</summary>
    public static IAsyncEnumerable<T> Fetched<T>(this IAsyncEnumerable<T> source, [CallerMemberName] string name = "") => new Noticed<T>(source, name);

    /// <summary>The rows, or other ones if the node refuses before it has sent any.</summary>
    public static async IAsyncEnumerable<T> OrElse<T>(
        this IAsyncEnumerable<T> first, Func<HarperException, bool> isMeant, Func<IAsyncEnumerable<T>> other,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var rows = first.GetAsyncEnumerator(cancellation);
        await using (rows.ConfigureAwait(false))
        {
            if (await TryBeginAsync().ConfigureAwait(false) is { } hasMore)
            {
                for (; hasMore; hasMore = await rows.MoveNextAsync().ConfigureAwait(false)) yield return rows.Current;
                yield break;
            }
        }
        await foreach (var row in other().WithCancellation(cancellation).ConfigureAwait(false)) yield return row;

        async Task<bool?> TryBeginAsync()
        {
            try
            {
                return await rows.MoveNextAsync().ConfigureAwait(false);
            }
            catch (HarperException refusal) when (isMeant(refusal))
            {
                return null;
            }
        }
    }

    private sealed class Noticed<T>(IAsyncEnumerable<T> source, string name) : IAsyncEnumerable<T>
    {
        public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default)
        {
            if (source is IPlanned { Plan.Table: var table })
                table.Client.Options.Notify(
                    $"HARPER001: {name} runs in the program, and fetches all that the query finds in {table}. "
                    + "If that is meant, call AsAsyncEnumerable() before it.");
            return source.GetAsyncEnumerator(cancellationToken);
        }
    }
}
