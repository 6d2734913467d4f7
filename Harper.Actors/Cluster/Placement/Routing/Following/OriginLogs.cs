using System.Collections.Concurrent;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.Routing.Following;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Routing.Following;

/// <summary>
/// Reads what an origin has written to a routed table: from its own log, which has all of it, or else from the shares in the logs of the other nodes.
/// Safe for any thread.
/// </summary>
internal sealed class OriginLogs(RoutedTable routed)
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);

    private const int KeysAtOnce = 256, MostRowBytes = 4 << 20;

    private static readonly Row None = new(default, false, EncodedRecord.Empty, [], [], null);

    private readonly ConcurrentDictionary<(NodeName Node, NodeName Origin), double> _reached = new();

    /// <summary>A leaving node counts while it answers, because a feed may still lack its last writes when it gives up its share.</summary>
    public IEnumerable<NodeName> Nodes => routed.Layout.Nodes.Select(node => node.Name).Append(routed.Self)
        .Union(routed.Reports.Where(report => report.Value.IsLeaving && routed.IsPresent(report.Key)).Select(report => report.Key));

    /// <summary>Nodes join or leave. A node may then be silent, or lack its share, for some seconds although nothing has failed.</summary>
    public bool AreRowsMoving => routed.Relied.Length != 1 || routed.Reports.Any(each => routed.IsPresent(each.Key) && each.Value.LayoutId != routed.Layout.Id);

    /// <returns>Null: the node does not answer.</returns>
    public async Task<OriginStretch?> AskAsync(NodeName node, OriginQuestion question, CancellationToken cancellation) =>
        routed.IsPresent(node) ? (await HearAsync(node, question, cancellation).ConfigureAwait(false)).Stretch : null;

    /// <inheritdoc cref="OriginStretch.Unite(IReadOnlyCollection{OriginStretch}, bool)"/>
    /// <returns>And whether the nodes that answered have every record between them.</returns>
    public async Task<(OriginStretch Stretch, bool IsWhole)> AskOthersAsync(OriginQuestion question, bool awaitsAll, CancellationToken cancellation)
    {
        var asked = Nodes.Where(node => node != question.Origin && routed.IsPresent(node) && !(node == routed.Self && routed.Table.IsAttached))
            .Select(node => HearAsync(node, question, cancellation));
        var heard = (await Task.WhenAll(asked).ConfigureAwait(false)).Where(each => each.Stretch is not null).ToList();
        return heard.Count == 0
            ? (new OriginStretch([], question.After), false)
            : (OriginStretch.Unite([.. heard.Select(each => each.Stretch!)], awaitsAll), Completeness.OfTable([.. heard.Select(each => each.Header!)], false));
    }

    /// <summary>What an origin has written between two versions, or the beginning of it. It is short if no logs that answer have all of it.</summary>
    public async Task<OriginStretch> BetweenAsync(NodeName origin, double after, double until, CancellationToken cancellation)
    {
        var question = new OriginQuestion(origin, after, until);

        // A node that leaves counts as away while it knows other members than this one, and still answers.
        var mayAnswer = routed.IsPresent(origin) || routed.Reports.GetValueOrDefault(origin) is { IsLeaving: true };
        var stretch = mayAnswer ? (await HearAsync(origin, question, cancellation).ConfigureAwait(false)).Stretch : null;
        if (stretch is null or { IsShort: true } || (!stretch.HasMore && stretch.Through < until))
        {
            var (united, isWhole) = await AskOthersAsync(question, awaitsAll: false, cancellation).ConfigureAwait(false);

            // What a removed node wrote to records whose replicas have all been removed is in no log that is left.
            var (layout, removals) = (routed.Layout, routed.Table.Tables?.Membership.Records.RemovedAt.Count(at => at > after) ?? 0);
            isWhole &= stretch is not null || routed.Table.IsPeer(origin)
                || (removals < 2 && layout.Nodes.All(node => layout.IsCoveredBy(other => other != node)));
            if (stretch is null || (isWhole && !united.IsShort)) stretch = united with { IsShort = united.IsShort || !isWhole, IsSecondHand = stretch is null };
        }

        return stretch.HasMore ? stretch : stretch with { Through = until, IsShort = stretch.IsShort || stretch.Through < until };
    }

    /// <summary>Waits until the nodes that are present have their share of an origin's changes. False: one of them does not get it.</summary>
    public async Task<bool> AwaitSharesAsync(NodeName origin, ImmutableDictionary<NodeName, double> owed, int attempts, CancellationToken cancellation)
    {
        var open = owed.Where(each => each.Value > _reached.GetValueOrDefault((each.Key, origin)) && routed.IsPresent(each.Key));
        return Array.TrueForAll(await Task.WhenAll(open.Select(each => ReachesAsync(each.Key, each.Value))).ConfigureAwait(false), has => has);

        async Task<bool> ReachesAsync(NodeName node, double version)
        {
            for (var left = attempts; left > 0; left--)
            {
                // A node that is silent is not read from either.
                var wanted = ImmutableDictionary<NodeName, double>.Empty.Add(origin, version);
                if (await ReachAsync(node, wanted, cancellation).ConfigureAwait(false) is not { } said) return true;
                if (said.HasReached) return (_reached[(node, origin)] = version) > 0;
            }

            return false;
        }
    }

    /// <summary>Whether every node answers, has these versions, and lacks nothing of its share.</summary>
    public async Task<bool> AreWholeAsync(ImmutableDictionary<NodeName, double> versions, CancellationToken cancellation) => Nodes.All(routed.IsPresent)
        && Array.TrueForAll(
            await Task.WhenAll(Nodes.Select(node => ReachAsync(node, versions, cancellation))).ConfigureAwait(false),
            said => said is { HasReached: true, IsBehind: false });

    /// <summary>Adds the rows as their holders have them now, so that subscribers share one reading. See <see cref="LoggedTransaction.Found"/>.</summary>
    /// <returns>And whether every row that was looked up shows its change, or a later one.</returns>
    public async Task<(ImmutableArray<LoggedTransaction> Entries, bool AreShown)> WithRowsAsync(
        ImmutableArray<LoggedTransaction> entries, Func<Change, bool> wants, CancellationToken cancellation)
    {
        var keys = entries.SelectMany(entry => entry.Changes).Where(logged => logged.IsApplied && wants(logged.Change)).Select(logged => logged.Change.Key);
        var (rows, bytes, areShown) = (new Dictionary<RecordKey, Row>(), 0L, true);
        foreach (var chunk in keys.Distinct().Chunk(KeysAtOnce).TakeWhile(_ => bytes < MostRowBytes))
        {
            var found = await RoutedLookup.FindAsync(routed.Table, chunk, new LookupOptions { AsksAll = true, Patience = Patience }, cancellation)
                .ConfigureAwait(false);
            areShown &= found.Failure is null;
            for (var i = 0; i < chunk.Length && bytes < MostRowBytes; i++)
            {
                if (!found.IsKnown(i)) continue;
                var row = rows[chunk[i]] = found[i] is { } lent ? lent with { Value = lent.Value with { Values = lent.Value.Values.ToArray() } } : None;
                bytes += row.Value.Values.Length;
            }
        }

        return ([.. entries.Select(WithRows)], areShown);

        LoggedTransaction WithRows(LoggedTransaction entry)
        {
            var found = entry.Changes.Select(logged => logged.IsApplied ? rows.GetValueOrDefault(logged.Change.Key) : null).ToArray();
            for (var i = 0; i < found.Length; i++)
                areShown &= found[i] is not { } row || row.Latest >= entry.Stamp || (!row.HasValues && entry.Changes[i].Change.Kind == ChangeKind.Delete);
            return entry with { Found = found, Bytes = (int)Math.Min(int.MaxValue, entry.Bytes + found.Sum(row => (long?)row?.Value.Values.Length ?? 0)) };
        }
    }

    private async Task<RoutedHeader?> ReachAsync(NodeName node, ImmutableDictionary<NodeName, double> versions, CancellationToken cancellation) =>
        (await routed.AskAsync(node, RoutedAnswers.Header, default, Patience, cancellation, versions).ConfigureAwait(false)).Answer?.Header;

    /// <summary>Asks a node although it may count as away.</summary>
    public async Task<(OriginStretch? Stretch, RoutedHeader? Header)> HearAsync(NodeName node, OriginQuestion question, CancellationToken cancellation)
    {
        var patience = question.Waits ? FollowAnswers.Held + Patience : Patience;
        var (answer, _) = await routed.AskAsync(node, FollowAnswers.Changes, question.Write(), patience, cancellation).ConfigureAwait(false);
        return answer is null ? default : (OriginStretch.Read(answer.Body, question.Origin, routed.Table.Name), answer.Header);
    }
}
