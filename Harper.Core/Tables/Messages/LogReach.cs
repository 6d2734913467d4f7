using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Schema;

namespace Harper.Core.Messages;

/// <summary>Says how far back a log surely has the events of a table.</summary>
internal static class LogReach
{
    /// <summary>The version up to which a trim or a copy may have left the log without events of the table; 0: it has all.</summary>
    /// <param name="only">The one origin whose events count; null: all do.</param>
    public static double LostTo(ReplicationPositions positions, TableDefinition table, NodeName? only = null)
    {
        var lostTo = positions.Floor.Where(floor => only is null || floor.Key == only)
            .Select(floor => Math.Min(floor.Value, positions.Through.GetValueOrDefault(floor.Key))).DefaultIfEmpty().Max();

        // Among peers a table has the time of the node that made it last, and may have had events long before.
        var isAlone = positions.Through.Count <= 1
            && positions is { CopiedAt.IsEmpty: true, Confirmed.IsEmpty: true, PeerIncarnations.IsEmpty: true, Cursors.IsEmpty: true };
        return lostTo >= Math.Max(table.Began, isAlone ? table.Born : 0) ? lostTo : 0;
    }
}
