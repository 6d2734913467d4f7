using System.Buffers;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Messages;
using Harper.Core.Operations;
using Harper.Core.Records;

namespace Harper.Actors.Routing.Following;

/// <summary>Finds the place before the last events of a routed table: each node names the last that it has written itself.</summary>
internal static class LatestEvents
{
    private const int StretchBytes = 256 << 10, MaxBytes = 64 << 20;

    /// <param name="keys">The key of the events, or with <paramref name="isExact"/> false the beginning of their keys.</param>
    /// <param name="onCut">Hears how many events are certainly the last, if a node has stopped its search before the others.</param>
    /// <exception cref="OperationError">502: a node does not answer.</exception>
    public static async Task<LogPlace> PlaceAsync(
        RoutedFeed feed, ReadOnlyMemory<byte> keys, bool isExact, int count, Action<int> onCut, CancellationToken cancellation)
    {
        await feed.SettleAsync(cancellation).ConfigureAwait(false);
        var (routed, end) = (feed.Routed, feed.End);
        var heard = await Task.WhenAll(routed.Layout.Nodes.Select(node =>
            AskAsync(routed, node.Name, Question(end.Seen.Seen.GetValueOrDefault(node.Name), count, isExact, keys.Span), cancellation))).ConfigureAwait(false);
        var (seen, reach) = (end.Seen, heard.Select(each => each.Reach).DefaultIfEmpty().Max());
        var latest = heard.SelectMany(each => each.Events).OrderDescending().Take(count).ToList();
        if (reach > 0 && latest.Count(each => each.Stamp.Version >= reach) is var sure && sure < count) onCut(sure);
        foreach (var (stamp, index) in latest.GroupBy(each => each.Stamp.Origin, (_, all) => all.Last()))
        {
            seen = seen with { Seen = seen.Seen.SetItem(stamp.Origin, Math.BitDecrement(stamp.Version)) };
            if (index > 0) seen = seen.Within(stamp, index - 1);
        }

        return end with { Seen = seen, Position = 0 };
    }

    /// <param name="withReach">The answer begins with the position at which the search has met its limit or the log's floor, or else with 0.</param>
    public static async Task<ReadOnlyMemory<byte>> AnswerAsync(
        RoutedTable routed, ReadOnlyMemory<byte> question, bool withReach, CancellationToken cancellation)
    {
        var from = new StoredReader(question);
        var (until, count, isExact, keys) = (from.Double(), from.Number(), from.Byte() != 0, from.Rest());
        var (engine, began, found) = (routed.Table.Database.Engine, routed.Table.Definition?.Began ?? 0, new ArrayBufferWriter<byte>());
        var before = Math.BitIncrement(until);
        for (var bytes = 0L; count > 0 && before > began && bytes < MaxBytes; bytes += StretchBytes)
        {
            var stretch = engine.ReadLogBackwards(before, StretchBytes);
            foreach (var entry in stretch.Transactions.Where(entry => entry.Stamp.Origin == routed.Self && entry.Stamp.Version >= began))
            {
                var changes = FollowAnswers.ChangesOf(entry, routed.Table.Name);
                for (var index = changes.Length - 1; index >= 0 && count > 0; index--)
                {
                    var change = changes[index].Change;
                    if (!change.Key.Span.StartsWith(keys.Span) || (isExact && change.Key.Length != keys.Length)) continue;
                    if (changes[index].IsNote) continue;
                    new StoredWriter(found).Double(entry.Stamp.Version);
                    new StoredWriter(found).Number(index);
                    count--;
                }
            }

            before = stretch.Transactions.IsEmpty ? 0 : stretch.ReadThrough;
            cancellation.ThrowIfCancellationRequested();
            await Task.Yield();
        }

        var answer = new ArrayBufferWriter<byte>();
        var lostTo = routed.Table.Definition is { } table ? LogReach.LostTo(engine.Positions, table, routed.Self) : 0;
        if (withReach) new StoredWriter(answer).Double(count > 0 ? Math.Max(before > began ? before : 0, lostTo) : 0);
        answer.Write(found.WrittenSpan);
        return answer.WrittenMemory;
    }

    private static ReadOnlyMemory<byte> Question(double until, int count, bool isExact, ReadOnlySpan<byte> keys)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Double(until);
        to.Number(count);
        to.Number(isExact ? 1 : 0);
        to.Bytes(keys);
        return bytes.WrittenMemory;
    }

    private static async Task<(double Reach, List<(Stamp Stamp, int Index)> Events)> AskAsync(
        RoutedTable routed, NodeName node, ReadOnlyMemory<byte> question, CancellationToken cancellation)
    {
        var (answer, failure) = await routed.AskAsync(node, FollowAnswers.LatestWithReach, question, OriginLogs.Patience, cancellation).ConfigureAwait(false);
        var isOlder = failure == HolderAnswers.UnknownTopic;
        if (isOlder) (answer, failure) = await routed.AskAsync(node, FollowAnswers.Latest, question, OriginLogs.Patience, cancellation).ConfigureAwait(false);
        var from = new StoredReader(answer?.Body ?? throw new OperationError(
            502, $"The last events of table '{routed.Table}' lie on all nodes, and {node} does not answer ({failure}): subscribe without them"));
        var (reach, events) = (isOlder ? 0 : from.Double(), new List<(Stamp, int)>());
        while (!from.AtEnd) events.Add((new Stamp(from.Double(), node), from.Number()));
        return (reach, events);
    }
}
