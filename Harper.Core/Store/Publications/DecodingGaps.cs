using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Raises the <see cref="DecodingFloor"/> in the batch that changes published rows without logging their images.</summary>
internal static class DecodingGaps
{
    /// <summary>Called when a request has succeeded, and before the group keeps it.</summary>
    public static void Note(CommitGroup group, CommitRequest request)
    {
        var known = group.Positions.DecodingFloor;
        if (known is null && group.State.Schema.Publications.IsEmpty) return;
        var floor = known ?? DecodingFloor.None;
        floor = request switch
        {
            CommitRequest.Draft or CommitRequest.Local or CommitRequest.Settle => floor,

            // TRUNCATE of an eventually consistent table keeps the rows that have overtaken it.
            CommitRequest.Remote => group.SchemaChanged ? AfterRows(group, floor, skipsLogged: true) : floor,
            CommitRequest.TrimLog => floor.RaisedTo(Math.BitDecrement(group.Trimmed), 0),

            // A consumer may have read beyond the end of the backup, and positions follow the clock.
            CommitRequest.BeginLife or CommitRequest.Positions { Updates: [PositionUpdate.Restored] } =>
                floor.RaisedTo(Math.BitDecrement(group.NextVersion), AgreedOrigin.LatestIn(group.Positions.Through)),
            _ => AfterRows(group, floor, skipsLogged: false),
        };
        if (floor != known) group.Positions = group.Positions with { DecodingFloor = floor };
    }

    /// <summary>Anti-entropy repair of a busy table would otherwise overtake replication, and invalidate its slots every hour.</summary>
    public static CommitRequest.MergeRows WithoutRowsInFlight(CommitGroup group, CommitRequest.MergeRows request)
    {
        var (schema, self) = (group.State.Schema, group.State.Self);
        if (schema.Publications.IsEmpty || request.From == self) return request;
        var inFlight = request.Changes
            .Where(copied => copied.Stamp.Origin != self && copied.Stamp.Version > group.Positions.Through.GetValueOrDefault(copied.Stamp.Origin))
            .Where(copied => schema.Publishes(schema.Table(copied.Change.Table.Value)))
            .Select(copied => (copied.Change.Table, copied.Change.Key)).ToHashSet();
        return request with { Changes = request.Changes.RemoveAll(copied => inFlight.Contains((copied.Change.Table, copied.Change.Key))) };
    }

    /// <summary>An expiry removes its row without a log entry.</summary>
    public static CommitResult.Rejected? RefuseExpiry(DatabaseSchema schema, TableDefinition table) => schema.Publishes(table.Declaration)
        ? new(CommitRejection.InvalidValue, $"A record of the published table '{table.Name}' cannot expire: delete it instead")
        : null;

    /// <summary>A node does not log the changes of rows that only other nodes store.</summary>
    public static string? RefuseSharding(DatabaseSchema schema, TableDefinition table) =>
        schema.Publishes(table.Declaration) ? Exclusions.WordsOf(TableFeature.SpreadingPublished, table.Name.Value) : null;

    private static DecodingFloor AfterRows(CommitGroup group, DecodingFloor floor, bool skipsLogged)
    {
        var applied = AgreedOrigin.LatestIn(group.Positions.Through);
        foreach (var (row, before) in group.Replacements)
        {
            // The rows of a stage become published rows without being logged again.
            var isCopiedStage = !skipsLogged && HiddenTables.IsStage(row.Table.Name.Value) && !HiddenTables.HoldsIntents(row.Table.Name);
            var table = isCopiedStage ? group.State.Schema.Table(HiddenTables.TargetOf(row.Table.Name).Value) : row.Table.Definition.Declaration;
            if (!row.Table.IsSchema && !group.State.Schema.Publishes(table)) continue;
            if (row.Table.IsDropped || (skipsLogged && (row.Table.IsSchema || group.IsInLastTransaction(row)))) continue;
            if (RowImageCapture.AreEqual(ValuesOf(before), ValuesOf(row.Current))) continue;
            var version = table is { Placement.IsByCluster: false } ? 0 : Math.Max(applied, row.Current?.Latest.Version ?? 0);
            floor = floor.RaisedTo(group.Head, version);
        }

        return floor;
    }

    private static EncodedRecord? ValuesOf(Row? row) => row is { Exists: true } ? Counter.Visible(row) : null;
}
