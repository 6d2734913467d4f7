using System.Collections.Immutable;
using Harper.Core.Records;
using Harper.Core.Routing;

namespace Harper.Core.Commit;

/// <summary>Unites the rows of an attached node with those of its hub that have sums. Merged change by change, a sum would count anew.</summary>
internal static class CopiedSums
{
    /// <summary>Asked before the changes of one row are merged. Null: they have no sums.</summary>
    public static (PendingRow Row, Row United)? United(CommitGroup group, List<CopiedChange> changes)
    {
        if (!group.State.Tables.TryGetValue(changes[0].Change.Table, out var table) || SummedRows.RowOf(changes, table.Expiry) is not { } hubs) return null;
        var row = group.Find(table, changes[0].Change.Key);
        return (row, row.Current is { HasValues: true } own ? SummedRows.Unite(own, hubs, table.Expiry) : RowUnion.Of(row.Current, hubs, table.Expiry));
    }

    /// <summary>The same for a chunk of a copy, which has each such row whole.</summary>
    public static List<(PendingRow Row, Row United)> In(CommitGroup group, ImmutableArray<CopiedChange> chunk) => !chunk.Any(SummedRows.IsSum) ? []
        : [.. chunk.GroupBy(each => (each.Change.Table, each.Change.Key)).Select(row => United(group, [.. row])).OfType<(PendingRow, Row)>()];
}
