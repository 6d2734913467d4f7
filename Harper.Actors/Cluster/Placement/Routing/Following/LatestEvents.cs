using System.Buffers;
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
    /// <exception cref="OperationError">502: a node does not answer.</exception>
    public static async Task<LogPlace> PlaceAsync(RoutedFeed feed, ReadOnlyMemory<byte> keys, bool isExact, int count, CancellationToken cancellation)
    {
        await feed.SettleAsync(cancellation).ConfigureAwait(false);
        var (routed, end) = (feed.Routed, feed.End);
        var heard = await Task.WhenAll(routed.Layout.Nodes.Select(async node =>
        {
            var question = Question(end.Seen.Seen.GetValueOrDefault(node.Name), count, isExact, keys.Span);
            var (answer, failure) = await routed.AskAsync(node.Name, FollowAnswers.Latest, question, OriginLogs.Patience, cancellation).ConfigureAwait(false);
            return Read(node.Name, answer?.Body ?? throw new OperationError(
                502, $"The last events of table '{routed.Table}' lie on all nodes, and {node.Name} does not answer ({failure}): subscribe without them"));
        })).ConfigureAwait(false);
        var seen = end.Seen;
        var latest = heard.SelectMany(events => events).OrderDescending().Take(count);
        foreach (var (stamp, index) in latest.GroupBy(each => each.Stamp.Origin, (_, all) => all.Last()))
        {
            seen = seen with { Seen = seen.Seen.SetItem(stamp.Origin, Math.BitDecrement(stamp.Version)) };
            if (index > 0) seen = seen.Within(stamp, index - 1);
        }

        return end with { Seen = seen, Position = 0 };
    }

    public static async Task<ReadOnlyMemory<byte>> AnswerAsync(RoutedTable routed, ReadOnlyMemory<byte> question, CancellationToken cancellation)
    {
        var from = new StoredReader(question);
        var (until, count, isExact, keys) = (from.Double(), from.Number(), from.Byte() != 0, from.Rest());
        var (engine, began, found) = (routed.Table.Database.Engine, routed.Table.Definition?.Began ?? 0, new ArrayBufferWriter<byte>());
        for (var (before, bytes) = (Math.BitIncrement(until), 0L); count > 0 && before > began && bytes < MaxBytes; bytes += StretchBytes)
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

        return found.WrittenMemory;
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

    private static List<(Stamp Stamp, int Index)> Read(NodeName origin, ReadOnlyMemory<byte> answer)
    {
        var events = new List<(Stamp, int)>();
        for (var from = new StoredReader(answer); !from.AtEnd;) events.Add((new Stamp(from.Double(), origin), from.Number()));
        return events;
    }
}
