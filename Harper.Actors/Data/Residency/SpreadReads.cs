using Harper.Actors.Data;
using Harper.Actors.Routing;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Sharing;

namespace Harper.Actors.Residency;

/// <summary>Reads a database that has spread tables. Records that lie on other nodes are fetched, and their replicas count them.</summary>
internal sealed class SpreadReads : TableReads
{
    public override ValueTask<VisibleRecord?> FindAsync(IReadView view, TableDefinition table, KeyName key, CancellationToken cancellation) =>
        ((SpreadView)view).FindAsync(table, key, cancellation);

    public override IKeyLookup Find(IReadView view, TableDefinition table, List<KeyName> keys) =>
        ((SpreadView)view).Fetching(table, keys) is { } records ? new InBatches(records) : base.Find(view, table, keys);

    public override bool HasAllKeys(IReadView view, TableDefinition table) => ((SpreadView)view).Routed(table) is null;

    public override async ValueTask<long?> AskSizeAsync(IReadView view, TableDefinition table, CancellationToken cancellation) =>
        ((SpreadView)view).Routed(table) is { } routed ? await RoutedTally.SizeAsync(routed.Reader, cancellation).ConfigureAwait(false) : null;

    public override Task<long?> TallyAsync(
        IReadView view, TableDefinition table, SearchQuery counting, PartialGroups? groups, ReadSlices slices, CancellationToken cancellation)
    {
        var ruleStaysHere = RuledSearch.IsRuled(counting) && !RuledSearch.Travels(counting.Condition!);
        if (ruleStaysHere || ((SpreadView)view).Routed(table) is not { } routed) return Task.FromResult<long?>(null);
        return RoutedTally.RunAsync(routed.Reader, RoutedTally.Plan(view, table, counting), groups, slices.CheckDeadline, cancellation);
    }

    public override IShareReader? SharesOf(
        IReadView view, TableDefinition table, SearchCondition? condition, Metrics.TableCounts? counts, Action tick, CancellationToken cancellation) =>
        ((SpreadView)view).Routed(table) is { } routed ? RoutedShares.Of(routed.Reader, condition, counts, tick, cancellation) : null;

    public override bool CanPushDownTyped(IReadView view, TableDefinition table) => ((SpreadView)view).Routed(table)?.Reader.Routed is { } routed
        && routed.Layout.Nodes.All(node => routed.Table.Holders.EvaluatesTyped(node.Name) || !routed.IsPresent(node.Name));

    public override Joiners? JoinersOf(IReadView view, TableDefinition[] tables, JoinedPart part, Action tick, CancellationToken cancellation) =>
        RoutedJoins.Of(part, Array.ConvertAll(tables, table => (RoutedShares?)SharesOf(view, table, null, null, tick, cancellation)), cancellation);

    private sealed class InBatches(IFetchingCursor records) : IKeyLookup
    {
        public ValueTask<VisibleRecord?> NextAsync(CancellationToken cancellation) => records.NextAsync(cancellation);

        public void Dispose() => records.Dispose();
    }
}
