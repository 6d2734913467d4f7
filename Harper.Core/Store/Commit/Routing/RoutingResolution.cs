using System.Collections.Immutable;
using Harper.Core.Positions;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>Stores how this node routes a table. Nothing of this is logged, since each node has its own.</summary>
internal static class RoutingResolution
{
    public static void Route(CommitGroup group, TableState table, TableRouting? next)
    {
        var before = table.Definition.Routing;
        if (next is not null)
        {
            var isSame = next.Mode == before?.Mode && next.Layout.Equals(before.Layout);
            next = next with
            {
                Since = isSame ? before!.Since : Math.Max(group.Head, Math.BitIncrement(before?.Since ?? 0)),
                Wished = TableRouting.Fewest(next.Wished, before?.Wished ?? 0),
            };
        }

        if (next is { IsRouted: true } && before is not { IsRouted: true }) HandOverResolution.Begin(group, table);
        if (next == before || table.Definition.Residency is null) return;
        TableChanges.Become(group, table, table.Stored with { Definition = table.Definition with { Routing = next } });
        if (AttachedSteps.AwaitsCopy(next, group.State.Self)) WantCopy(group, table);
        if (before is not null && next is not null && next.Layout.HasNewIncarnationSince(before.Layout)) ResyncEdges(group, table);

        // Peers drop rows on the word that this node is under a layout.
        (group.MustSync, group.AdvancesRun) = (true, true);
        if (before is not { IsRouted: true } || next is { IsRouted: true }) return;

        // The log lacks the changes of other origins that did not concern this node, so a peer that needs all of them must copy.
        var positions = group.Positions;
        var raised = positions.Through.Where(origin => origin.Key != group.State.Self && origin.Value > positions.Floor.GetValueOrDefault(origin.Key));
        group.Positions = positions with { Floor = positions.Floor.SetItems(raised) };
    }

    /// <summary>
    /// A peer routes the table, so its copies and streams leave rows out. This node must not take its own rows for all, even before it has asked anybody.
    /// </summary>
    public static void Join(CommitGroup group, TableState table)
    {
        if (table.Definition is not { Routing: null, Residency.Rule: var rule }) return;

        // An edge keeps its rows, also while one of its hubs does not know the filter.
        if (!rule.IsStrict && group.Positions.RowFilters.Values.Any(filter => filter.Edge == group.State.Self && filter.Tables.Contains(table.Name))) return;
        var alone = new Layout(rule, 0, [new LayoutNode(group.State.Self, null, "")]);
        Route(group, table, new TableRouting(RoutingMode.Routed, alone, [], 0) { Joined = group.Now });
    }

    /// <summary>The vector has passed over the table's changes, as if a direction had kept them back. So the sessions copy it (rule 20).</summary>
    private static void WantCopy(CommitGroup group, TableState table)
    {
        var (positions, others) = (group.Positions, Membership.TableFilter.AllBut([table.Name]));
        var origins = positions.Through.Keys.Where(origin => origin != group.State.Self).ToList();
        group.Positions = CoverResolution.Without(positions, table.Name, origins) with
        {
            Taken = positions.PeerIncarnations.Keys.Aggregate(positions.Taken, (taken, peer) => PositionResolution.Less(taken, peer, others)),
        };
    }

    /// <summary>Only its new incarnation shows that a replica was restored while it counted as lost.</summary>
    /// <param name="before">The positions before the copy ended.</param>
    public static void OnCopyEnd(CommitGroup group, ReplicationPositions before, CopyCursor copy)
    {
        if (before.FilterOfEdge(copy.Source) is not null || !PeerMarks.HasNewIncarnation(before, copy.Source, copy.SourceIncarnation)) return;
        foreach (var table in group.State.Tables.Values.Where(table => table.Definition.Routing is not null)) ResyncEdges(group, table);
    }

    /// <summary>
    /// Edges may have changes that a replica has lost (rule 53). A copy from each edge returns its own writes, and a copy to it then removes the others.
    /// </summary>
    private static void ResyncEdges(CommitGroup group, TableState table)
    {
        foreach (var edge in group.Positions.FiltersOfEdges.Where(filter => filter.Tables.Contains(table.Name)).Select(filter => filter.Edge))
        {
            group.Positions = group.Positions with { RowsOwed = group.Positions.RowsOwed.SetItem(edge, double.PositiveInfinity) };
            if (group.Positions.Through.ContainsKey(edge)) group.Positions = Edges.HubFollowing.SetNeedsCopy(group.Positions, edge, true);
        }
    }

    /// <summary>The files are older than what the other nodes take this one to have.</summary>
    public static void Restored(CommitGroup group) => BeginLives(group, group.Now, static _ => true);

    /// <summary>
    /// A replica whose files were set back begins a new life, as after a restore. It gets its share again, or a loss is reported. A life that has begun after
    /// the lost changes, as by a restore, makes up for them already.
    /// </summary>
    public static void Lost(CommitGroup group, ImmutableArray<ReplicaRun> runs)
    {
        if (SetBackReplica.Lost(group.Positions, runs) is not [_, ..] lost) return;
        var lostTo = lost.Max(run => run.ChangedAt);
        group.Positions = SetBackReplica.Accept(group.Positions, lost);
        BeginLives(group, Math.Max(group.Now, lostTo), routing => routing.Joined < lostTo);
    }

    /// <summary>Comes last in a group. A change that goes into the quarantine is confirmed too, so it counts like one of a row.</summary>
    public static void AdvanceRun(CommitGroup group)
    {
        if (!group.AdvancesRun && (group.Positions.Run is null || group.State.Quarantine == group.QuarantineBefore)) return;
        group.Positions = SetBackReplica.Changed(group.Positions, group.State.RunId ??= group.State.NewGuid().GetHashCode(), group.Now);
    }

    /// <summary>The write is placed under the layout of now. The next layout knows of its wish, and the walk then moves its records.</summary>
    public static void NoteWish(CommitGroup group, IEnumerable<LocalWrite> writes, Placement wish)
    {
        foreach (var write in writes)
        {
            if (group.State.Tables.GetValueOrDefault(write.Table) is { Definition.Routing: { } routing } table
                && TableRouting.Fewest(routing.Wished, wish.Fewest) != routing.Wished) Route(group, table, routing with { Wished = wish.Fewest });
        }
    }

    private static void BeginLives(CommitGroup group, double at, Func<TableRouting, bool> isOutdated)
    {
        foreach (var table in group.State.Tables.Values)
        {
            if (table.Definition.Routing is { } routing && isOutdated(routing))
                Route(group, table, routing with { Joined = Math.Max(at, Math.BitIncrement(routing.Joined)) });
        }
    }
}
