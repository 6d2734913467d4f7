using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Sharing;

namespace Harper.Actors.Routing;

/// <summary>Lets the holders of a routed table count and add up their records, each record on one of them. That works only while the table is calm.</summary>
internal static class RoutedTally
{
    /// <summary>More groups are made from the records, because that may go on in a file.</summary>
    private const long MostGroupBytes = 32 << 20;

    /// <summary>Holders walk one range. Where several would find much of the table, reading all of it there costs less than sending what they find.</summary>
    public static SearchPlan Plan(IReadView view, TableDefinition table, SearchQuery counting)
    {
        var plan = CostPlanner.Plan(view, table, counting, readsOthers: true, maySurvey: false);
        return plan.Path is AccessPath.Merged merged
            ? plan with { Path = merged with { Ordinary = OneRange(view, table, counting, merged.Ordinary) } } : OneRange(view, table, counting, plan);
    }

    private static SearchPlan OneRange(IReadView view, TableDefinition table, SearchQuery counting, SearchPlan plan)
    {
        var isBroad = plan.Path is AccessPath.Ordered
            || (plan.Path is AccessPath.Union union && union.Branches.Any(branch => branch.Path is not AccessPath.ByKey) && FindsMuch(counting.Condition!));
        return isBroad ? new SearchPlan(table, new AccessPath.KeyScan(default), counting.Condition, Descending: false, []) : plan;

        // The records of this node are no sample for the attribute that places them.
        bool FindsMuch(SearchCondition condition) => condition.Attributes.Contains(table.Residency!.Rule.By)
            || SearchEstimates.Of(view, table, condition) >= view.Count(table, exact: false) / 20d;
    }

    /// <summary>How many records a search finds. Null: the holders cannot tell, and the groups are of no use.</summary>
    /// <param name="groups">Null: the records are only counted.</param>
    /// <param name="tick">Throws at the deadline.</param>
    public static async Task<long?> RunAsync(RoutedReader reader, SearchPlan plan, PartialGroups? groups, Action tick, CancellationToken cancellation)
    {
        var sieve = plan.Filter is { } filter ? Sieve.Of(filter, isRouted: true) : null;
        var question = groups is null && plan.Filter is not null && sieve is not { IsExact: true } ? null : plan.Path switch
        {
            AccessPath.KeyScan scan => StretchQuestion.OfKeys(scan.Range, descending: false),
            AccessPath.IndexScan scan => new StretchQuestion(new IndexWalk(scan.Attribute.Name, scan.Range, Descending: false)),
            AccessPath.Merged merged => new StretchQuestion(merged.Scan.Walk),
            _ => null,
        };
        if (question is null) return null;
        question = question with { Sieve = sieve, Statement = groups?.Part };
        var count = await AskAsync(reader, ReadAnswers.Sum, question, plan.Filter, groups, tick, cancellation).ConfigureAwait(false);
        return plan.Path is AccessPath.Merged { Scan.Obstacle: ScanObstacle.NoIndex, Ordinary: var ordinary }
            ? await RunAsync(reader, ordinary, groups, tick, cancellation).ConfigureAwait(false) : count;
    }

    /// <summary>How many records the table has: exactly if it is small, otherwise by the running counts of its nodes. Null: the holders cannot tell.</summary>
    public static Task<long?> SizeAsync(RoutedReader reader, CancellationToken cancellation) =>
        AskAsync(reader, ReadAnswers.Size, StretchQuestion.OfKeys(default, descending: false), null, null, static () => { }, cancellation);

    /// <summary>How many records the table has by the last word of its nodes, for a planner.</summary>
    /// <param name="own">The rows of this node.</param>
    public static long Estimate(RoutedTable routed, long own) =>
        (long)Math.Round((own + routed.Layout.Nodes.Sum(node => routed.Reports.GetValueOrDefault(node.Name)?.Records ?? 0))
            / SoughtPlace.UsualCopies(routed.Layout));

    private static async Task<long?> AskAsync(
        RoutedReader reader, byte topic, StretchQuestion question, SearchCondition? condition, PartialGroups? groups, Action tick,
        CancellationToken cancellation)
    {
        var (routed, layout, started) = (reader.Routed, reader.Routed.Layout, reader.Routed.Table.Now);
        if (!RoutedReads.IsCalm(RoutedReads.OwnHeader(routed, reader.AtLeast), layout)) return null;
        var place = SoughtPlace.Of(layout, reader.Table, condition, routed.Steering.ListHolders);
        var nodes = reader.NodesToAsk(place, routed.IsPresent);
        if (place?.IsCoveredBy(nodes) != true && !layout.IsCoveredBy(node => nodes.Contains(node.Name))) return null;
        question = question with { Among = RoutedReader.Among(layout, nodes) };
        var (open, count) = (nodes.ConvertAll(node => (Node: node, After: default(IndexPlace?))), 0d);
        var earlier = EarlierRecords.Of(routed.Table, reader.Table, question.Walk, condition, reader.Now);
        while (open.Count > 0)
        {
            tick();
            var answers = await Task.WhenAll(open.Select(each => reader.AskAsync(
                each.Node, topic, question.After(each.After), layout, Read, RowBorrowing.Patience, earlier, cancellation)))
                .ConfigureAwait(false);

            // Nothing has been added up after the first round, so another plan can still begin.
            if (question.Merged is { } merged && open[0].After is null
                && Array.Exists(answers, each => each.Answer is null && each.Failure is null or HolderAnswers.UnknownTopic))
            {
                merged.Obstacle = ScanObstacle.NoIndex;
                return null;
            }

            var further = new List<(NodeName, IndexPlace?)>();
            foreach (var ((node, _), (header, tally, _)) in open.Zip(answers))
            {
                if (header is null || tally is null || !RoutedReads.IsCalm(header, layout)) return null;

                // A record that has moved meanwhile may have been counted in both its places, or in neither.
                if (layout.IsScattered && topic != ReadAnswers.Size && header.QuietMs <= routed.Table.Now - started) return null;
                count += tally.Records;
                groups?.Merge(tally.Groups);
                if (tally.Horizon is { } horizon) further.Add((node, horizon));
            }

            if (groups?.Bytes > MostGroupBytes) return null;

            // A record that has moved in the index between two rounds may have been counted in both, or in neither.
            if (open[0].After is not null && earlier is not null
                && (earlier.AreLost || earlier.TakeChanged().Length > 0 || earlier.Take().Any(was => question.PlaceOf(was) is not null))) return null;
            open = further;
        }

        // The size of a large table is an estimate anyway.
        var isEstimate = topic == ReadAnswers.Size && count > StretchWalk.Sample * layout.Nodes.Length;
        return isEstimate || await Twins.AreNoneAsync(routed, layout, place, nodes, started, cancellation).ConfigureAwait(false)
            ? (long)Math.Round(count)
            : topic == ReadAnswers.Size ? await CountKeysAsync(reader, cancellation).ConfigureAwait(false) : null;

        TalliedStretch Read(ReadOnlyMemory<byte> answer) => TalliedStretch.Read(topic == ReadAnswers.Sum ? reader.BodyOf(answer) : answer);
    }

    /// <summary>Null: not all records can be reached.</summary>
    private static async Task<long?> CountKeysAsync(RoutedReader reader, CancellationToken cancellation)
    {
        var scan = new RoutedScan(reader, StretchQuestion.OfKeys(default, descending: false) with { Needs = [reader.Table.PrimaryKey] }, condition: null);
        try
        {
            for (var count = 0L; ;)
            {
                var (records, areLast) = await scan.NextAsync(HolderQuestion.MaxKeys, cancellation).ConfigureAwait(false);
                count += records.Count;
                if (areLast) return count;
            }
        }
        catch (Core.Operations.OperationError away) when (away.Status >= 502)
        {
            return null;
        }
    }
}
