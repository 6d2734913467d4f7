using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Snapshots;

/// <summary>Decides whether a snapshot gives the same result as a row-by-row copy (ADR 51). An obstacle says why not; null: it does.</summary>
internal static class SnapshotRules
{
    /// <summary>The table in a copy's cursor once a snapshot is installed. It sorts last, so earlier releases can complete the copy too.</summary>
    public static readonly TableName AfterAllTables = new("\uFFFF\uFFFF");

    public static string? SourceObstacle(ReplicationPositions positions, DatabaseCatalog catalog, TableFilter filter, NodeName self)
    {
        if (positions.Copy is not null) return "the source is still copying the database";
        if (!new ReplicaState(positions).Allows(ReplicaUse.Copy)) return "the source lacks rows";
        var filtersDeclarations = catalog.Hidden.Count > 0
            && (!filter.ByDefault || catalog.Tables.Values.Any(table => table.IsOfSql && !LocalTables.MayPass(catalog, table.Name, filter)));
        return filtersDeclarations ? "only some of the objects that DDL has created replicate" : CommonObstacle(positions, catalog, self);
    }

    /// <summary>The receiver keeps only what its log can reproduce.</summary>
    public static string? ReceiverObstacle(ReplicationPositions positions, DatabaseCatalog catalog, NodeName self)
    {
        if (!positions.Floor.IsEmpty || !positions.Seen.IsEmpty || positions.SeededAt is not null || positions.Copy?.Table is not null)
            return "the database has rows that are not in its log";
        if (catalog.Tables.Values.Any(table => DisplacedTables.SavedFrom(table) is not null)) return "the database keeps rows of a dropped table";

        // The source's vector also covers its own writes that it has lost, of which this node could have the last copy.
        if (positions.Through.Keys.Any(origin => origin != self && !AgreedOrigin.Is(origin))) return "the database has writes of other nodes";
        return CommonObstacle(positions, catalog, self);
    }

    /// <summary>Whether this node has replaced a table with its staging table in a commit that a source lacks.</summary>
    public static bool LacksSwap(ImmutableDictionary<NodeName, double> vector, DatabaseCatalog catalog) =>
        catalog.Schema.Tables.Any(table => table.Life.SwappedAt > AgreedOrigin.LatestIn(vector));

    /// <summary>What a snapshot depends on, other than the log. A stored snapshot is sent only while this is unchanged.</summary>
    public static string TermsOf(ReplicationPositions positions, DatabaseCatalog catalog, TableFilter filter)
    {
        var covers = positions.Covers.OrderBy(each => each.Key).Select(each => $"{each.Key}: {each.Value}");
        return $"{positions.Incarnation}\n{LocalTables.Stated(catalog, filter)}\n{string.Join('\n', covers)}";
    }

    /// <summary>Whether the log still has everything that the receiver needs after the snapshot (rule 13).</summary>
    public static bool LogContinues(SnapshotManifest manifest, ReplicationPositions positions) => positions.Floor.All(
        floor => Math.Min(floor.Value, positions.Through.GetValueOrDefault(floor.Key)) <= manifest.Vector.GetValueOrDefault(floor.Key));

    /// <summary>Counts the drops that a disconnected receiver would miss. A transfer does not resume after another of them.</summary>
    public static int UnloggedDrops(IEnumerable<StoredTable> tables) => tables.Count(table => table is { DroppedAt: not null, Definition.IsOfSql: false });

    /// <summary>
    /// Whether Raft entries must wait for the end of a full copy that contains them. Applied on top of the copy, an old entry would bring back
    /// rows whose tombstones the source has purged. A node that is past those deletes continues with the entries until a snapshot replaces its rows.
    /// </summary>
    public static bool DefersRaftEntries(ReplicationPositions positions, NodeName origin)
    {
        if (positions.Copy is not { } copy) return false;
        var applied = positions.Through.GetValueOrDefault(origin);
        if (applied >= copy.Vector.GetValueOrDefault(origin)) return false;
        if (applied < copy.Purges?.PurgedTo.GetValueOrDefault(origin) || positions.SetBackAt is not null) return true;
        return copy.Table == AfterAllTables || (applied == 0 && positions.IsFirstCopyRunning);
    }

    private static string? CommonObstacle(ReplicationPositions positions, DatabaseCatalog catalog, NodeName self)
    {
        if (!catalog.Policy.Allows(TableFeature.WholeBackup)) return "the database has a sharded table";
        if (!positions.RowFilters.IsEmpty) return "the database replicates with a row filter";
        if (!positions.Cursors.IsEmpty || !positions.CopiedTo.IsEmpty) return "the database replicates with a Harper node";
        if (positions.Since is not null) return "the database was copied with a start time";
        if (positions.SetBackAt is not null || PeerMarks.RecoversOwn(positions, self)) return "the database was restored or has lost writes";
        return catalog.Tables.Values.FirstOrDefault(table => table.IsThinned || table.WasDroppedAlone) is { } partial
            ? $"rows of '{partial.Name}' were deleted on one node only"
            : null;
    }
}
