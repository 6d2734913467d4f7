using Harper.Actors.Routing;
using Harper.Actors.Routing.Keeping;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.Values;

namespace Harper.Actors.Operations.Verification;

/// <summary>
/// Compares the records of a routed table that this node and a peer both hold, by ranges of keys (rule 28). A record that differs is united from all its nodes
/// and given to its holders, and to no other node.
/// </summary>
internal sealed class RoutedComparison(RoutedTable routed, TableRouting routing, NodeName peer, CancellationToken cancellation)
{
    private const int HealedAtOnce = 200;

    /// <summary>Changes on their way make a difference for a moment.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromMilliseconds(500);

    private long _here, _there;

    private Layout Layout => routing.Layout;

    public async Task<TableVerdict> RunAsync()
    {
        try
        {
            var (differing, ranges) = (new List<SharedRows.Range>(), 0);
            for (var range = default(SharedRows.Range); ; range = new(range.UpTo, null, IsListed: false))
            {
                var theirs = await AskAsync(range).ConfigureAwait(false);
                range = range with { UpTo = theirs.UpTo };
                if (Own(range).Digest != theirs.Digest) differing.Add(range);
                if (range.UpTo is null) break;
            }

            if (differing.Count > 0) await Task.Delay(Settling, cancellation).ConfigureAwait(false);
            var stays = false;
            foreach (var range in differing)
            {
                var keys = await DifferencesAsync(range).ConfigureAwait(false);
                if (keys.Count == 0) continue;
                ranges++;
                foreach (var some in keys.Chunk(HealedAtOnce)) await HealAsync(some).ConfigureAwait(false);
                stays |= keys.Overlaps(await DifferencesAsync(range).ConfigureAwait(false));
            }

            return stays
                ? new(peer, TableVerdict.Differs, ranges, _here, _there,
                    "records differ still after merging: where they are written to, compare again when it is quiet")
                : new(peer, _here + _there == 0 ? TableVerdict.Equal : TableVerdict.Healed, ranges, _here, _there, null);
        }
        catch (Exception failure) when (failure is OperationError or InvalidDataException or ValueFormatException)
        {
            return new TableVerdict(peer, TableVerdict.Failed, 0, _here, _there, failure.Message);
        }
    }

    private async Task<HashSet<RecordKey>> DifferencesAsync(SharedRows.Range range)
    {
        var theirs = new HashSet<(RecordKey Key, ulong Print)>();
        for (var rest = range with { IsListed = true }; ;)
        {
            var answer = await AskAsync(rest).ConfigureAwait(false);
            theirs.UnionWith(answer.Prints);
            if (answer.UpTo == range.UpTo) break;
            rest = rest with { After = answer.UpTo };
        }

        theirs.SymmetricExceptWith(Own(range with { IsListed = true }).Prints);
        return [.. theirs.Select(each => each.Key)];
    }

    private async Task HealAsync(RecordKey[] keys)
    {
        var united = await RoutedLookup.FindAsync(routed.Table, keys, new() { AsksAll = true }, cancellation).ConfigureAwait(false);
        if (united.Failure is { } failure) throw failure;
        var path = new SlowPath(routed, routing, routed.Members.Where(node => node != routed.Self && routed.IsPresent(node)).ToHashSet(), cancellation);
        _here += await GiveAsync(routed.Self).ConfigureAwait(false);
        _there += await GiveAsync(peer).ConfigureAwait(false);

        // A record that has moved leaves its old holders.
        if (Layout.IsScattered) await path.PlaceAsync([.. keys], static (_, _) => { }).ConfigureAwait(false);

        async Task<int> GiveAsync(NodeName node)
        {
            var (asked, own) = (Enumerable.Range(0, keys.Length).ToArray(), new List<(int Index, Row Row)>());
            for (var done = 0; done < keys.Length;)
                done += RowsByKey.Read(await AskAsync(node, ReadAnswers.Rows, RowsByKey.Question(keys, asked.AsSpan(done))).ConfigureAwait(false),
                    asked.AsSpan(done), own);
            var (had, now) = (own.DistinctBy(each => each.Index).ToDictionary(), routed.Table.Now);
            var lacking = asked.Where(i => united[i] is { } row && SharedRows.PrintOf(row, now) != SharedRows.PrintOf(had.GetValueOrDefault(i), now)
                && RowPlace.Includes(Layout, node, keys[i], row, had.ContainsKey(i)));
            return (await path.GiveAsync(node, [.. lacking.Select(i => (keys[i], united[i]!))]).ConfigureAwait(false))
                .Count(handling => handling != Handling.Refused);
        }
    }

    private SharedRows Own(SharedRows.Range range)
    {
        using var view = routed.Table.Database.OpenView();
        return SharedRows.Of(view, routed.Table.In(view.Catalog) ?? throw RoutedReads.Dropped(routed.Table), Layout, (routed.Self, peer), range, int.MaxValue);
    }

    private async Task<SharedRows> AskAsync(SharedRows.Range range) =>
        SharedRows.Read(await AskAsync(peer, ReadAnswers.Shared, range.Write()).ConfigureAwait(false));

    private async Task<ReadOnlyMemory<byte>> AskAsync(NodeName node, byte topic, ReadOnlyMemory<byte> question)
    {
        var (answer, failure) = await routed.AskAsync(node, topic, question, SlowPath.Patience, cancellation, under: Layout).ConfigureAwait(false);
        if (answer is null) throw new OperationError(502, failure!);
        return answer.Header.IsProven && answer.Header.LayoutId == Layout.Id && routed.IsProven ? answer.Body
            : throw new OperationError(409, "its records are moving: compare again when 'residency_status' says 'in place'");
    }
}
