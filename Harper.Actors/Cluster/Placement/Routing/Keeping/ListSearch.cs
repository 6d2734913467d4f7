using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Routing;
using Harper.Core.Schema;

namespace Harper.Actors.Routing.Keeping;

/// <summary>
/// Looks through the rows of this node for <see cref="DecidingLists"/> that the writer has not seen: after a start and under each new layout. While there are
/// some, it looks again from time to time, because they may be gone.
/// </summary>
internal sealed class ListSearch(RoutedTable routed)
{
    private const int RowsAtOnce = 10_000;
    private const double AgainMs = 600_000;

    private double? _since, _endedAt;
    private RecordKey? _after;

    /// <summary>True: more rows are waiting.</summary>
    public async ValueTask<bool> StepAsync(TableDefinition table, TableRouting routing, DecidingLists lists)
    {
        var hasSome = routing.ListHolders.Contains(routed.Self);
        if (!hasSome && (routing.Layout.Rule.By is not { } by || !(routing.Layout.Rule.HasPrefixes || DecidingLists.MayBeWritten(table, by)))) return false;
        if (_since != routing.Since || (hasSome && routed.Table.Now - _endedAt > AgainMs))
        {
            (_since, _endedAt, _after) = (routing.Since, null, null);
            lists.BeginLook();

            // The writer notes a row before a view shows it.
            if (!lists.Seen.IsEmpty) await routed.Table.Database.CommitAsync(new CommitRequest.Positions([])).ConfigureAwait(false);
        }

        if (_endedAt is not null) return false;
        using var view = routed.Table.Database.OpenView();
        using var rows = view.ScanRows(table, _after);
        for (var count = 1; rows.MoveNext() && !lists.Note(routing.Layout, routed.Self, rows.Key, rows.Row); count++)
        {
            if (count < RowsAtOnce) continue;
            _after = new RecordKey(rows.Key.Span.ToArray());
            return true;
        }

        _endedAt = routed.Table.Now;
        lists.EndLook();
        return false;
    }
}
