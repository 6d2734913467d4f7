using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>What a sending session has heard of this node's receiving sessions for the same database.</summary>
[WrittenBy(typeof(OwnSupply))]
internal sealed record SupplyState
{
    /// <summary>The peers that surely have everything that is here and not in the log, because this node copied it from them.</summary>
    public ImmutableHashSet<NodeName> Sources { get; init; } = [];

    /// <summary>This node's own copy ended while it sent one to the peer. So this node has more by now than it told the peer.</summary>
    public bool GotMore { get; init; }

    /// <summary>The copy with which the last request was answered, until the peer confirms a position. Its last rows may still be in flight.</summary>
    public CopyPlan? UnconfirmedCopy { get; init; }

    /// <summary>The floor under which the stream was planned; null: the peer was served a copy, or no copy had ended here.</summary>
    public ImmutableDictionary<NodeName, double>? PlannedFloor { get; init; }

    /// <summary>Why this node lacked rows when it began to serve the peer.</summary>
    public MissingCause Lacked { get; init; }

    /// <summary>The handshake said that this node was recovering from a restore or repair, which may have ended before it served the peer.</summary>
    public bool WasRecovering { get; init; }

    /// <summary>Some member does not stream to this node.</summary>
    public bool IsApart { get; init; }

    /// <summary>Member → when it last began to stream to this node; infinity while it does not.</summary>
    public ImmutableDictionary<NodeName, double> AwayUntil { get; init; } = ImmutableDictionary<NodeName, double>.Empty;
}

/// <summary>Decides what a sending session does while this node's own database is incomplete, and when it has become complete.</summary>
internal static class OwnSupply
{
    public const string Copied = "the database was copied";

    /// <summary>After this long a copy is served in any case. Otherwise two nodes whose copies from each other were cut would wait for each other.</summary>
    private const double CopyAnywayAfterMs = 30_000;

    private const double FirstCopyWithinMs = 10_000;

    public static void OnSources(SendingSteps step, ImmutableHashSet<NodeName> peers) => step.Supply = step.Supply with { Sources = peers };

    public static void OnReach(SendingSteps step, SendingEvent.ReachChanged reach)
    {
        var until = step.Supply.AwayUntil;
        foreach (var (member, time) in step.Supply.AwayUntil)
            if (time > step.Now && !reach.Away.Contains(member)) until = until.SetItem(member, step.Now);
        foreach (var member in reach.Away) until = until.SetItem(member, double.PositiveInfinity);
        step.Supply = step.Supply with { IsApart = reach.IsApart, AwayUntil = until };
    }

    public static void OnCopy(SendingSteps step, bool copying)
    {
        switch (step.State.Phase)
        {
            // A close could lose the end of the copy or its confirmation, and two nodes that copy from each other would repeat their copies forever.
            case SendingPhase.Streaming when step.Given.Giving is not null || step.Supply.UnconfirmedCopy is not null: AwaitConfirmation(step); break;
            case SendingPhase.Streaming when DeliversRename(step): break;
            case SendingPhase.Streaming: step.Dialect.OnOwnCopy(step, copying); break;
            case SendingPhase.Waiting when !copying: SendingTurns.Serve(step); break;
            // The peer was served a copy in spite of this node's own copy, from before the rows that came here since.
            case SendingPhase.Copying when !copying: step.Supply = step.Supply with { GotMore = true }; break;
        }
    }

    /// <summary>A stream begins, which tells the peer all that this node has.</summary>
    public static void OnToldAll(SendingSteps step) => step.Supply = step.Supply with { GotMore = false };

    /// <param name="copy">Null if the peer gets a stream.</param>
    public static void OnPlanned(SendingSteps step, CopyPlan? copy) => step.Supply = step.Supply with
    {
        PlannedFloor = copy is null && step.Moment?.Positions is { Copy: null, HasHistory: true, Floor: { IsEmpty: false } floor } ? floor : null,
        Lacked = step.Moment is { } moment ? new ReplicaState(moment.Positions).LacksAsSource : MissingCause.None,

        // The peer confirms a copy that it has requested, and answers any other with a request. An empty database has no position to confirm.
        UnconfirmedCopy = step.Dialect.AsksForItsCopies && step.Moment is { Positions.Head: > 0 } ? copy : null,
    };

    /// <summary>After a request for a copy, the peer confirms nothing until it has stored the whole copy.</summary>
    public static void OnConfirmed(SendingSteps step)
    {
        if (step.Supply.UnconfirmedCopy is not null) step.Supply = step.Supply with { UnconfirmedCopy = null };
    }

    /// <summary>Whether the stream was planned after the end of this node's only copy, which a busy node tells its sessions seconds later.</summary>
    public static bool FollowsOnlyCopy(SendingSteps step) =>
        !step.Supply.Sources.IsEmpty && step.Moment?.Positions is { Copy: null } positions && ReferenceEquals(positions.Floor, step.Supply.PlannedFloor);

    public static void OnHandshake(SendingSteps step)
    {
        var isRecovering = step.Moment?.Positions.Missing?.Cause is MissingCause.Restore or MissingCause.Repair;
        if (isRecovering) step.Supply = step.Supply with { WasRecovering = true };
    }

    /// <summary>A peer that waits for a complete source learns from the next handshake that this node has become one.</summary>
    public static bool ClosesOnceComplete(SendingSteps step)
    {
        if (step.Supply is { Lacked: MissingCause.None, WasRecovering: false }) return false;
        if (step.State.Phase != SendingPhase.Streaming || !step.Dialect.AsksForItsCopies) return false;
        if (step.Moment is not { } moment || !new ReplicaState(moment.Positions).Allows(ReplicaUse.Copy)) return false;
        step.Close(SessionClose.Resume(Copied));
        return true;
    }

    /// <summary>Whether a request must wait, because another node is the better source for now, or this node has missed a rewrite.</summary>
    public static bool HoldsBack(SendingSteps step) => (IsIncomplete(step) && !IsOverdue(step)) || AwaitsFirstCopy(step) || ReplacedTables.HoldsBack(step);

    /// <summary>A restored node rejects every copy that predates a rename, and those attempts must not end the stream that brings it to their source.</summary>
    private static bool DeliversRename(SendingSteps step)
    {
        if (step.Moment is not { Positions.SetBackAt: not null } moment || step.State.Serving is not { } plan) return false;
        var applied = AgreedOrigin.LatestIn(plan.Starts);
        return moment.Catalog.Tables.Values.Any(table => table.RenamedAt > applied);
    }

    private static void AwaitConfirmation(SendingSteps step)
    {
        step.AwaitConfirmation();

        // The end of a resumed copy confirms no position (rule 21), and the stream may have stopped before it sent one.
        if (step.Supply.UnconfirmedCopy is { Start.Table: not null } resumed) step.Send(new ControlFrame.SequenceIdUpdate(resumed.Then.After));
    }

    /// <summary>
    /// An empty database is about to be copied, which would end the stream at once. The peer would then ask all its other peers anew, for the changes of a
    /// node that has none.
    /// </summary>
    private static bool AwaitsFirstCopy(SendingSteps step) =>
        step.Dialect.WaitsForFirstCopy && step.Supply.IsApart
        && step.Moment is { Positions: { HasHistory: false, Through.IsEmpty: true, Cursors.IsEmpty: true } }
        && !SendingRequests.AsksForCopy(step.State) && !(step.Now - step.State.WaitingSince > FirstCopyWithinMs);

    /// <summary>
    /// The database is incomplete while this node copies it, while lost changes of this node are being fetched back, after it was set back, and for a copy also
    /// when this node's first copy left out old rows.
    /// </summary>
    public static bool IsIncomplete(SendingSteps step) =>
        step.Moment is { Positions: var positions } && (positions.Copy is not null || PeerMarks.RecoversOwn(positions, step.Context.Self)
            || (positions.Since is not null && SendingRequests.AsksForCopy(step.State))
            || (positions is { SetBackAt: not null, Missing: null or { Merged.IsEmpty: true } }
                && positions.PeerIncarnations.ContainsValue(Incarnations.Void)));

    /// <summary>
    /// Whether a waiting peer is served although this node's own copy runs. A stream is not, but a copy is, because this node's copy may be waiting for that
    /// very peer. So is a stream if the copy predates a rename: no source can provide a newer one until it has that commit, which only this node may have.
    /// </summary>
    private static bool IsOverdue(SendingSteps step)
    {
        if (step.State.Phase != SendingPhase.Waiting || step.Moment is not { } moment) return false;
        var waited = step.Now - step.State.WaitingSince > CopyAnywayAfterMs;
        if (moment.Positions.Copy is not { } copy) return waited;
        if (waited && TableRenames.MustRestart(copy, moment.Positions, moment.Catalog.Tables.Values)) return true;
        return SendingRequests.AsksForCopy(step.State) && ((copy.Source == step.State.Named && !step.Dialect.AwaitsMerge(copy)) || waited);
    }
}
