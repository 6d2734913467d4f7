using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Routing;

namespace Harper.Actors.Routing.Keeping;

/// <summary>
/// Keeps rows with many adds short without a settlement, which waits for every member (rule 46). Only an origin can know that it sees all its adds, so each
/// node sums its own, and gets the sums of the others with their rows. A sum that does not arrive costs room only.
/// </summary>
internal static class HotCounters
{
    /// <summary>Younger adds stay as they are, since a change that sets the counter between them may be on its way.</summary>
    private const double YoungMs = 1000;

    public static async Task SumAsync(RoutedTable routed, TableRouting routing, List<RecordKey> keys, SlowPath path, CancellationToken cancellation)
    {
        var (table, layout) = (routed.Table, routing.Layout);
        var upTo = Math.Min(table.Now - YoungMs, table.Database.Engine.Positions.Through.GetValueOrDefault(routed.Self));

        // The own rows are read first: one that is gone by then is on its holders.
        List<Row?> own;
        ExpiryRule expiry;
        using (var view = table.Database.OpenView())
        {
            if (table.In(view.Catalog) is not { } definition) return;
            (own, expiry) = (keys.ConvertAll(key => view.ReadRow(definition, key)), ExpiryRule.Of(definition));
        }

        var areHeard = await SumBarrier.HearsAllAsync(routed, cancellation).ConfigureAwait(false);
        var options = new LookupOptions { AsksAll = true, AsksWriters = areHeard, Patience = SlowPath.Patience };
        var found = await RoutedLookup.FindAsync(table, keys, options, cancellation).ConfigureAwait(false);
        areHeard &= routed.Members.All(found.Answered);
        var isSteady = routing.Relied is [var only] && only.Equals(layout) && routed.Routing == routing;
        var given = new List<(NodeName Node, RecordKey Key, Row Row)>();
        for (var i = 0; i < keys.Count; i++)
        {
            if (RowUnion.Of(own[i], found[i], expiry) is not { Adds.IsEmpty: false } united) continue;

            // While rows move, only a very long one is summed. While no holder answers, one that was lent with its base has all that this node added since.
            var isWhole = found.IsKnown(i) ? isSteady || united.Adds.Length > Counter.MaxAdds : isSteady && !layout.IsScattered && own[i] is { Alive: true };

            // A node that is not heard may have set the counter between two adds, and a sum cannot be split.
            var summed = isWhole && (areHeard || united.Adds.Length > Counter.MaxAdds) ? CounterSums.Fold(united, upTo, routed.Self) : united;
            var takers = ReferenceEquals(summed, united) ? [] : RowPlace.Of(layout, keys[i], summed, []);
            given.AddRange(takers.Union([routed.Self]).Where(routed.IsPresent).Select(node => (node, keys[i], summed)));
        }

        await Task.WhenAll(given.GroupBy(each => each.Node, each => (each.Key, each.Row)).Select(rows => path.GiveAsync(rows.Key, [.. rows])))
            .ConfigureAwait(false);
    }
}
