using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>When a session last looked whether the peer has tables that lack changes here, and how often it did so in vain.</summary>
[WrittenBy(typeof(CoveredOrigins))]
internal sealed record LackingSearch
{
    /// <summary>0: the session looks as soon as the peer says which tables it has.</summary>
    public double At { get; init; }

    public int Vain { get; init; }
}

/// <summary>
/// Finds tables that lack changes here, and copies them. A vector says up to which version an origin's changes are here. Some tables still lack changes when
/// these came through a filter that lets fewer tables pass: of this node, of the peer, or of a node that the peer has them from. This node copies such tables
/// from the origin itself once the origin lets them pass. When the origin does not send directly, it copies them from any peer that has all of the changes, or
/// more than are here (rules 12, 20).
/// </summary>
internal static class CoveredOrigins
{
    /// <summary>Milliseconds until this node looks again. The time doubles with each look that finds something lacking.</summary>
    private const double AskAgainMs = 5_000;

    private const int MaxDoublings = 7, News = 1;

    public static void OnMap(ReceivingSteps step, ControlFrame.NodeNameToIdMap map)
    {
        // All that this node ever wants of the database system passes. Tables that are local to this node are never lacking.
        var offered = step.Context.Database.IsSystem ? TableFilter.All : (map.Offered ?? TableFilter.All).Or(step.Asked.OwnTables);

        // An edge has a part of what others wrote. Of its own changes, those that it gives are all that count elsewhere (rule 48).
        if (step.Context is { Rows: { } rows, IsFromEdge: false }) offered = offered.Without(rows.Limited(toEdge: true));
        var (at, vain) = (step.Lacking.At, step.Lacking.Vain);
        var before = vain > News ? Lacking(step).Tables : null;
        step.IsOffered(new PassingTables(offered, map.Covers, step.Context.Filter) { Through = map.Through, Parts = map.Parts, Dropped = map.Dropped });

        // The peer has more than before, so this node looks again soon. After many looks in vain it would wait long.
        if (before is not null && !before.Includes(Lacking(step).Tables)) Looked(step, at, News);
        if (at == 0) Seek(step, mayAskHow: false);
    }

    public static void OnTick(ReceivingSteps step)
    {
        var (at, vain) = (step.Lacking.At, step.Lacking.Vain);
        if (step.Moment.Now - at >= AskAgainMs * (1 << Math.Min(vain, MaxDoublings))) Seek(step, mayAskHow: true);
    }

    /// <summary>Nothing was lacking lately, and each tick looks. So only other positions can lead to anything.</summary>
    public static bool Rests(ReceivingState state, double now) => state.Dialects.Ours is { Vain: 0, At: var at } && now - at >= AskAgainMs;

    /// <param name="mayAskHow">This node may send a request only to hear how far the peer is, which the peer says with each answer.</param>
    private static void Seek(ReceivingSteps step, bool mayAskHow)
    {
        var (before, positions) = (step.Lacking.Vain, step.Moment.Positions);
        if (step.State.Phase != ReceivingPhase.Streaming || !positions.HasHistory) return;
        var (lacking, isBehind) = Lacking(step);
        isBehind |= EdgeMayHaveLostWrites(step.State, positions);

        // The count falls step by step. Otherwise a node that lacks something again and again would copy all the time.
        if (lacking.IsNone && !isBehind)
        {
            if (before > 0) Looked(step, step.Moment.Now, before - 1);
            return;
        }

        // When the first copy left out old rows, one table cannot be copied alone: all newer rows are copied with it. So this is done as rarely as possible.
        var vain = positions.Since is null ? before + 1 : MaxDoublings;
        if (!lacking.IsNone)
        {
            Looked(step, step.Moment.Now, vain);
            ReceivingTurns.AskForCopy(step, widenedFrom: TableFilter.All.Without(lacking));
            return;
        }

        // The time 0 makes this node look at the peer's answer as soon as it comes.
        Looked(step, mayAskHow ? 0 : step.Moment.Now, mayAskHow ? vain : before);
        if (mayAskHow) ReceivingRequests.Send(step, copy: false);
    }

    /// <summary>
    /// Whether a relay has brought writes of an edge that the edge itself has neither named nor sent. No stream returns them to the edge, so only a
    /// new request can tell it of a rollback (rule 16).
    /// </summary>
    private static bool EdgeMayHaveLostWrites(ReceivingState state, ReplicationPositions positions) =>
        state is { Context.IsFromEdge: true, Context.Peer: var edge, Pending: 0, Passing.Through: { } atRequest }
        && positions.Through.GetValueOrDefault(edge) > Math.Max(atRequest.GetValueOrDefault(edge), state.Figures.LastVersion);

    private static void Looked(ReceivingSteps step, double at, int vain) => step.Lacking = new LackingSearch { At = at, Vain = vain };

    /// <summary>
    /// The tables of which a copy from this peer would bring something new. <c>IsBehind</c> says that there are others: the peer has them in full, but only up
    /// to a version that is here already, so a copy would be in vain.
    /// </summary>
    private static (TableFilter Tables, bool IsBehind) Lacking(ReceivingSteps step)
    {
        var (state, positions) = (step.State, step.Moment.Positions);
        var (lacking, isBehind) = (TableFilter.None, false);
        if (positions.Hubs.GetValueOrDefault(state.Context.Peer).NeedsCopy) lacking = FollowedByPosition(state, positions);
        var parts = state.Passing.PassingParts(step.Moment.Catalog);

        // The peer cannot send tables that were dropped there, and this node does not want tables that were dropped here.
        var dropped = state.Passing.Dropped.Or(TableFilter.Only(step.Moment.Catalog.Dropped.Keys));
        foreach (var (origin, covered) in positions.Covers)
        {
            if (origin != state.Context.Peer && state.Context.IsFromEdge) continue;
            if (origin != state.Context.Peer && (state.Relay.Direct.Contains(origin) || state.Relay.Distrusted.Contains(origin))) continue;
            var whole = (state.Passing.Under(origin) ?? TableFilter.All).Without(covered).Without(dropped);
            if (origin == state.Context.Self || state.Passing.Through is not { } reached || !(reached.GetValueOrDefault(origin) < positions.Through.GetValueOrDefault(origin)))
            {
                lacking = lacking.Or(whole);
            }
            else
            {
                foreach (var table in step.Moment.Catalog.Tables.Keys.Where(whole.Allows))
                {
                    if (positions.Parts.Of(origin, table) < reached.GetValueOrDefault(origin)) lacking = lacking.Or(TableFilter.Only([table]));
                    else isBehind = true;
                }
            }

            // Perhaps no reachable peer has these tables in full. Then it is enough that this peer has more of them than this node.
            foreach (var (table, version) in parts.GetValueOrDefault(origin, NoParts))
                if (version > positions.Parts.Of(origin, table) && !covered.Allows(table) && !dropped.Allows(table) && RelayTrust.CanBeKnown(version, step.Moment.Now))
                    lacking = lacking.Or(TableFilter.Only([table]));
        }

        return (lacking, isBehind);
    }

    /// <summary>The filtered tables of an edge, or those of a hub's edges once it accepts their changes from this peer again (rules 49, 51).</summary>
    private static TableFilter FollowedByPosition(ReceivingState state, ReplicationPositions positions)
    {
        if (state.Context.IsFromHub) return state.Context.Rows!.Limited(toEdge: true);
        var filters = positions.FiltersOfEdges.ToList();
        if (filters.Exists(rows => state.Relay.Distrusted.Contains(rows.Edge))) return TableFilter.None;
        return TableFilter.Only(filters.SelectMany(rows => rows.Tables).Distinct());
    }

    private static readonly ImmutableDictionary<TableName, double> NoParts = ImmutableDictionary<TableName, double>.Empty;
}
