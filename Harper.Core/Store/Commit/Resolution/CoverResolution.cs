using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;

namespace Harper.Core.Commit;

/// <summary>
/// Keeps track of which tables have all changes of an origin, and up to which version the other tables have them. It changes with each move of the origin's
/// version (rules 12, 20).
/// </summary>
internal static class CoverResolution
{
    /// <summary>
    /// Sets which tables are complete up to the origin's new version. A table that was complete but is not among them stays complete up to the old version.
    /// </summary>
    /// <param name="from">The origin's old version.</param>
    public static ReplicationPositions Whole(CommitGroup group, ReplicationPositions positions, NodeName origin, TableFilter tables, double from)
    {
        var (before, now) = (positions.CoveredOf(origin), tables.Bounded);
        var parts = positions.Parts;
        if (from > 0 && !now.Includes(before))
            foreach (var table in group.State.Tables.Keys)
                if (before.Allows(table) && !now.Allows(table)) parts = parts.Raised(origin, table, from);
        return positions with { Covers = PositionResolution.Restricted(positions.Covers, origin, now), Parts = parts.Without(origin, now.Allows) };
    }

    /// <summary>Records that a table lacks changes of these origins, although the vector has passed them. The sessions then copy the table.</summary>
    public static ReplicationPositions Without(ReplicationPositions positions, TableName table, List<NodeName> origins) => positions with
    {
        Covers = origins.Aggregate(positions.Covers, (covers, origin) =>
            PositionResolution.Restricted(covers, origin, positions.CoveredOf(origin).Without(TableFilter.Only([table])).Bounded)),
        Parts = origins.Aggregate(positions.Parts, (parts, origin) => parts.Without(origin, name => name == table)),
    };

    /// <summary>
    /// Applies the end of a copy to the positions of one origin. The copied tables are complete up to the source's vector, and count as complete here unless
    /// this node is further on. A table of which the source lacks changes is complete as far as the source has it. A copy of all tables moves the origin to the
    /// source's vector. A copy of added tables leaves it where it is, and the stream continues from there. The log still lacks what it lacked before, and has
    /// nothing of added tables, so the floor covers that (rule 13).
    /// </summary>
    public static ReplicationPositions AfterCopy(CommitGroup group, ReplicationPositions positions, CopyCursor cursor, NodeName origin, double version)
    {
        var (through, brought) = (positions.Through.GetValueOrDefault(origin), cursor.Brought(origin));
        var (moves, isLacking) = (!cursor.IsPartial && version > through, !positions.CoveredOf(origin).Includes(brought));
        var isInLog = moves || (version < through && !cursor.IsPartial) || !(isLacking || version > through);
        if (moves) positions = Whole(group, positions, origin, brought, through);
        else if (isLacking && version >= through) positions = Whole(group, positions, origin, positions.CoveredOf(origin).Or(brought), through);
        else if (isLacking) positions = Partly(group, positions, origin, brought, version);
        positions = FromSource(positions, cursor, origin, version, moves ? version : through);
        return isInLog || version <= positions.Floor.GetValueOrDefault(origin) ? positions : positions with { Floor = positions.Floor.SetItem(origin, version) };
    }

    /// <summary>For a source that is behind this node: the copied tables are complete only up to the source's version.</summary>
    private static ReplicationPositions Partly(CommitGroup group, ReplicationPositions positions, NodeName origin, TableFilter brought, double version)
    {
        var (covered, parts) = (positions.CoveredOf(origin), positions.Parts);
        foreach (var table in group.State.Tables.Keys)
            if (brought.Allows(table) && !covered.Allows(table)) parts = parts.Raised(origin, table, version);
        return positions with { Parts = parts };
    }

    private static ReplicationPositions FromSource(ReplicationPositions positions, CopyCursor cursor, NodeName origin, double version, double through)
    {
        if (!cursor.Parts.ContainsKey(origin)) return positions;
        var covered = positions.CoveredOf(origin);
        var parts = WithSources(positions.Parts, cursor, origin, version, covered);
        var reached = parts.TryGetValue(origin, out var all) ? all.Where(part => part.Value >= through).Select(part => part.Key).ToList() : [];
        if (reached.Count == 0) return positions with { Parts = parts };
        covered = covered.Or(TableFilter.Only(reached)).Bounded;
        return positions with
        {
            Covers = PositionResolution.Restricted(positions.Covers, origin, covered), Parts = parts.Without(origin, covered.Allows),
            Floor = positions.Floor.SetItem(origin, Math.Max(through, positions.Floor.GetValueOrDefault(origin))),
        };
    }

    /// <summary>Adds how far the copy brought tables of which the source lacks changes.</summary>
    private static ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> WithSources(
        ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> parts, CopyCursor cursor, NodeName origin, double version, TableFilter covered)
    {
        if (!cursor.Parts.TryGetValue(origin, out var theirs)) return parts;
        foreach (var (table, upTo) in theirs)
            if (cursor.Copied.Allows(table) && !covered.Allows(table)) parts = parts.Raised(origin, table, Math.Min(upTo, version));
        return parts;
    }

    /// <summary>Records for which tables the copy brought back lost changes of this node. Another peer may have those of the other tables (rule 16).</summary>
    public static ReplicationPositions OwnAfterCopy(CommitGroup group, ReplicationPositions positions, CopyCursor cursor, double version)
    {
        var (self, brought) = (group.State.Self, cursor.Brought(group.State.Self));
        var lost = positions.Floor.GetValueOrDefault(self);
        if (version < lost) return positions;

        // A filtered table never passes in full, but the copy has brought all of the edge's changes that it is meant to keep (rule 48).
        if (positions.RowFilters.GetValueOrDefault(cursor.Source) is { } rows && rows.Edge == self)
            brought = brought.Or(rows.Limited(toEdge: true).And(cursor.Copied));

        // A hub that recovered from an edge lacks writes to the filtered tables. Any complete peer ends that, as it would have as the first source.
        // Otherwise all nodes would count these tables as incomplete for good, and could not tell purged rows from missing ones.
        if (cursor.SourceLacks == MissingCause.None && !positions.RowFilters.ContainsKey(cursor.Source))
            brought = brought.Or(TableFilter.Only(positions.FiltersOfEdges.SelectMany(edge => edge.Tables)).And(cursor.Brought(cursor.Source)));
        if (positions.Covers.TryGetValue(self, out var before)) return Own(before.Or(brought));
        return !cursor.IsPartial && lost > 0 && (PeerMarks.RecoversOwn(group.Positions, self) || PeerMarks.HasLostOf(group.Positions, cursor.Source)) ? Own(brought) : positions;

        // Also notes how far the source has the other tables, so that they are not fetched from it again.
        ReplicationPositions Own(TableFilter tables) => positions with
        {
            Covers = PositionResolution.Restricted(positions.Covers, self, tables.Bounded),
            Parts = WithSources(positions.Parts, cursor, self, version, tables).Without(self, tables.Allows),
        };
    }
}
