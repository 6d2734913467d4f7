using System.Runtime.CompilerServices;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Routing.Following;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Routing.Following;

/// <summary>Reads the log of a routed table, of which each node has only a part, from the nodes that took the writes.</summary>
internal static class RoutedAudit
{
    /// <summary>The transactions with versions between two times, both included, oldest first.</summary>
    /// <exception cref="OperationError">502: the logs that can be reached lack some of them.</exception>
    public static async IAsyncEnumerable<LoggedTransaction> ReadAsync(
        RoutedTable routed, double from, double to, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var logs = new OriginLogs(routed);
        var origins = logs.Nodes.Union(routed.Table.Database.Engine.Positions.Through.Keys).Where(origin => !AgreedOrigin.Is(origin));
        var open = new PriorityQueue<(NodeName Origin, OriginStretch Stretch, int At), Stamp>();
        foreach (var (origin, first) in await Task.WhenAll(origins.Select(origin => NextAsync(origin, Math.BitDecrement(from)))).ConfigureAwait(false))
            if (first.Transactions is [var entry, ..]) open.Enqueue((origin, first, 0), entry.Stamp);

        while (open.TryDequeue(out var next, out _))
        {
            var (origin, stretch, at) = next;
            yield return stretch.Transactions[at++];
            if (at == stretch.Transactions.Length && stretch.HasMore) ((_, stretch), at) = (await NextAsync(origin, stretch.Through).ConfigureAwait(false), 0);
            if (at < stretch.Transactions.Length) open.Enqueue((origin, stretch, at), stretch.Transactions[at].Stamp);
        }

        async Task<(NodeName, OriginStretch)> NextAsync(NodeName origin, double after)
        {
            while (true)
            {
                var question = new OriginQuestion(origin, Math.Max(0, after), to) { NeedsValues = true };
                var stretch = await logs.AskAsync(origin, question, cancellation).ConfigureAwait(false);
                stretch ??= await logs.AskOthersAsync(question, awaitsAll: false, cancellation).ConfigureAwait(false) is (var united, true) ? united
                    : throw new OperationError(502, $"The writes of {origin} to '{routed.Table}' are logged on nodes that do not answer: see 'cluster_status'");
                if (!stretch.Transactions.IsEmpty || !stretch.HasMore) return (origin, stretch);
                after = stretch.Through;
            }
        }
    }
}
