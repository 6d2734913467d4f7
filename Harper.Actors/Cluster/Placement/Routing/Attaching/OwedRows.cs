using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Records;

namespace Harper.Actors.Routing;

/// <summary>
/// Sees that an edge gets a copy when a member returns without which a row has entered its filter. That member may have had the only copy of an earlier write,
/// of which no log tells the edge again (rule 53).
/// </summary>
internal sealed class OwedRows(NodeName edge, IDatabaseHandle database)
{
    public bool AwaitsMember => double.IsInfinity(database.Engine.Positions.RowsOwed.GetValueOrDefault(edge));

    /// <summary>A copy to the edge would remove the rows that the replicas have lost, so the edge must return them first.</summary>
    public bool AwaitsEdge => database.Engine.Positions is var positions
        && positions.Taken.GetValueOrDefault(edge) is not { IsNone: true }
        && (positions.Hubs.GetValueOrDefault(edge).NeedsCopy || positions.Copy?.Source == edge);

    /// <summary>The newest version that only one of these members may have; 0: the replicas have all their writes.</summary>
    public double UndeliveredBy(SpreadTable table, IEnumerable<NodeName> members) => members
        .Select(member => database.Engine.Positions.Through.GetValueOrDefault(member) is var last && !table.Routed.HasDelivered(member, last) ? last : 0)
        .DefaultIfEmpty().Max();

    /// <summary>A copy that began earlier would wait for the member, and hold up all other changes.</summary>
    public bool AreAllBack(IEnumerable<SpreadTable> tables) => tables.All(table =>
        table.Routed.Routing is not { IsRouted: true } || UndeliveredBy(table, table.Routed.Members.Where(member => !table.Routed.IsPresent(member))) == 0);

    /// <summary>
    /// Comes before rows are sent. If they have a write that is not yet in this node's log, only the edge may ever receive it. The next handshake must
    /// name that write, so that its origin notices if it has lost it. The edge then gets a copy.
    /// </summary>
    /// <exception cref="OperationError">503: it cannot be stored.</exception>
    public Task NoteSentAsync(RoutedTable routed, IEnumerable<Row> rows)
    {
        var positions = database.Engine.Positions;
        var unknown = rows.SelectMany(row => row.Stamps)
            .Where(stamp => stamp.Origin != routed.Self && routed.Members.Contains(stamp.Origin))
            .Where(stamp => stamp.Version > (PeerMarks.Of(positions, stamp.Origin) ?? 0));
        ImmutableArray<PositionUpdate> newest = [.. unknown.GroupBy(stamp => stamp.Origin).Select(stamps => new PositionUpdate.Saw(stamps.Max()))];
        return newest.IsEmpty ? Task.CompletedTask : StoreAsync(newest);
    }

    /// <inheritdoc cref="StoreAsync(ImmutableArray{PositionUpdate})"/>
    public Task StoreAsync(bool isDue)
    {
        var owes = new PositionUpdate.OwesRows(edge, isDue);
        return StoreAsync(isDue ? [new PositionUpdate.NewHead(), owes] : [owes]);
    }

    /// <exception cref="OperationError">503: it cannot be stored.</exception>
    public async Task StoreAsync(ImmutableArray<PositionUpdate> updates)
    {
        var result = await database.CommitAsync(new CommitRequest.Positions(updates)).ConfigureAwait(false);
        if (result is CommitResult.Rejected refused) throw new OperationError(503, refused.Message);
    }
}
