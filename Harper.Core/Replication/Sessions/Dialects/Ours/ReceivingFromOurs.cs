using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;

namespace Harper.Core.Sessions;

/// <summary>Receives from a node of this system, which is asked by vector and marks its copies.</summary>
internal sealed class ReceivingFromOurs : ReceivingDialect
{
    public override bool ChainsChanges => true;

    public override bool CopiesNotes => true;

    public override bool ReliesOnConfirmations => true;

    public override bool TakesRuns(ReceivingState state) => state.Theirs!.Capabilities.Contains(WireCapabilities.Runs);

    /// <summary>
    /// The peer does not have this database, so nothing is asked for. A copy of nothing would only keep this node from serving others. The peer closes the
    /// socket when the database appears there, and this node dials again.
    /// </summary>
    public static bool IsAbsentThere(ReceivingState state) => state.Theirs?.Incarnation == Incarnations.Absent;

    public override void OnNamed(ReceivingSteps step, ControlFrame.PeerName name)
    {
        if (IsAbsentThere(step.State)) return;
        Compare(step, step.State.Theirs!);
        step.HandshakeEndsHere();
        ReceivingTurns.AskTurn(step);
    }

    public override bool HasLostWrites(ReceivingSteps step) => PeerMarks.HasLostOf(step.Moment.Positions, step.Context.Peer);

    public override bool AwaitsDatabase(ReceivingState state) => state.Phase == ReceivingPhase.Waiting && IsAbsentThere(state);

    public override bool MayAskTurn(ReceivingState state) => !IsAbsentThere(state);

    public override bool NeedsCopy(ReceivingSteps step) =>
        OurRequests.NeedsCopy(step.Context.Self, step.Context.Peer, step.State.Theirs!, step.Moment.Positions, step.Context.Filter, step.Context.StartTime)
        || ReplicaTransitions.NeedsCopyFrom(
            step.Moment.Positions, step.Context.Peer, step.Context.Filter,
            hasRecovered: step.State.Theirs is { IsIncomplete: false } theirs && step.Copying.Completed == 0
                && (theirs.Head > 0 || ReplicaTransitions.KnowsNoWrites(step.Moment.Positions, step.Context.Self)));

    public override PlannedRequest PlanRequest(ReceivingSteps step, bool copy, double? from)
    {
        var (context, positions, wish, theirs) = (step.Context, step.Moment.Positions, step.Wish, step.State.Theirs!);
        var mayTakeLess = copy && !wish.IsResync;
        var resumed = mayTakeLess ? OurRequests.ResumableFrom(positions.Copy, context.Peer, theirs.Incarnation, context.Filter) : null;

        // Each hub must have given an edge all its rows itself (rule 49). A copy from an edge is complete only with what follows its last row.
        var isFiltered = context.Rows is not null || (resumed is not null && positions.RowFilters.ContainsKey(resumed.Source));
        if (isFiltered && resumed?.Source != context.Peer) resumed = null;
        if (context.IsFromHub && resumed is not null && AgreedGuard.HasOvertaken(positions, resumed.Vector)) resumed = null;

        // A complete source must also send the part that an incomplete one has sent.
        if (resumed is { SourceLacks: not MissingCause.None } && (resumed.Source != context.Peer || !theirs.IsIncomplete)) resumed = null;
        if (resumed is not null && TableRenames.MustRestart(resumed, positions, step.Moment.Catalog.Tables.Values)) resumed = null;
        var only = mayTakeLess && resumed is null && (wish.WidenedFrom is not null || !wish.IsWanted)
            ? OurRequests.OnlyAdded(context.Self, context.Peer, theirs, positions, context.Filter, wish.WidenedFrom) : null;
        var since = mayTakeLess ? resumed?.Since ?? OurRequests.CopySince(context, positions) : null;
        var stated = LocalTables.Stated(step.Moment.Catalog, context.Filter);
        var request = OurRequests.Of(context.Self, context.Peer, positions, stated, Unwanted(step), resumed, copy, since, only, step.Copying.Number + 1);
        return new PlannedRequest(ReceivingSnapshots.AddTo(request, step), resumed, since);
    }

    public override bool DefersCopy(ReceivingSteps step) => ReceivingSnapshots.AwaitsOtherSource(step);

    /// <summary>The peer may be another hub of this node's edges, and have taken a change that was refused here (rule 51).</summary>
    public override ImmutableHashSet<NodeName> Unwanted(ReceivingSteps step) =>
        step.Moment.Positions.RowFilters.IsEmpty || step.Context is not { Rows: null, IsFromLeaf: false } ? step.Relay.Unwanted
        : step.Relay.Direct.Except(step.Moment.Positions.FiltersOfEdges.Select(rows => rows.Edge)).Union(step.Relay.Distrusted);

    public override void OnDirect(ReceivingSteps step)
    {
        if (!step.State.Theirs!.Capabilities.Contains(WireCapabilities.Narrows) || !ReceivingRequests.ExcludesMore(step)) base.OnDirect(step);
    }

    public override void OnFrame(ReceivingSteps step, ControlFrame frame)
    {
        if (frame is ControlFrame.Patience patience) ReceivingConfirmations.OnPatience(step, patience);
        else if (frame is ControlFrame.EmptyTable empty) ReceivingCopy.OnEmptyTable(step, empty.Table);
        else if (frame is ControlFrame.DroppedTable dropped) ReceivingCopy.OnDroppedTable(step, dropped.Table);
        // Contents of blobs come in batches here, so the bytes of this message only go back to the budgets.
        else if (frame is ControlFrame.BlobChunk chunk) step.Apply(null, null, chunk.Bytes.Length);
        else if (frame is ControlFrame.AppliedQuery query) AppliedReports.Answer(step, query.Stamp);
    }

    public override void OnSchema(ReceivingSteps step, ControlFrame.DbSchema schema)
    {
        ReceivingRequests.OnAnswer(step);
        ReceivingFrames.TakeSchema(step, schema);
    }

    public override void OnTable(ReceivingSteps step, AnnouncedTable table, int id) => ReceivingFrames.Ensure(step, [table]);

    public override void OnMap(ReceivingSteps step, ControlFrame.NodeNameToIdMap map)
    {
        base.OnMap(step, map);
        CoveredOrigins.OnMap(step, map);
    }

    /// <summary>The position is not stored, because the vector says what is here. It is confirmed once everything before it is durable.</summary>
    public override void OnPosition(ReceivingSteps step, double position) => step.Apply(null, position);

    public override void OnStreamed(ReceivingSteps step, ReceivedTransaction transaction, long bytes)
    {
        var position = transaction.Position is > 0 ? transaction.Position : null;
        ReceivingFigures.OnStreamed(step, position ?? transaction.Stamp.Version, isDrained: false);
        var isOfOther = step.Context.IsFromEdge && transaction.Stamp.Origin != step.Context.Peer;
        if (isOfOther || ReceivingRelay.RefusesUnasked(step, transaction.Stamp.Origin) || ReceivingRelay.RefusesFuture(step, transaction.Stamp))
        {
            // An edge gets its rows by position, whichever origins it accepts, so the hub will not send these again (rule 49).
            if (step.Context.IsFromHub) Edges.ReceivingRows.OnRefused(step, transaction);

            // The peer's log goes on all the same, so its position still counts.
            step.Apply(null, position, bytes);
            return;
        }

        if (LacksMessages(step, transaction.Stamp.Origin) || (!step.Moment.Positions.RowFilters.IsEmpty && IsNarrowerWay(step, transaction.Stamp.Origin)))
            transaction = transaction with { Previous = RemoteResolution.Unordered };
        var intake = ReceivingData.Examine(step, transaction);
        var files = intake.HasBlobs || intake.Problem is not null ? ReceivingData.FilesOf(transaction) : [];
        ReceivingData.Commit(step, transaction, intake, files.IsEmpty ? null : files, position, cursor: null, bytes);
    }

    public override bool Answers(ReceivingState state, ControlFrame.CopyStart start) => start.Source?.Answers == state.Copying.Number;

    public override Guid IncarnationOf(ReceivingState state) => state.Theirs!.Incarnation;

    /// <summary>The contents have come before the row.</summary>
    public override void OnRowWithBlobs(ReceivingSteps step, ReceivedTransaction row) => step.Apply(ReceivingCopy.WithBlobs(step, row), null);

    /// <summary>The source says how far its log has come meanwhile. Up to there the copied rows may hold parts of transactions (rule 23).</summary>
    public override void OnCopyComplete(ReceivingSteps step, ControlFrame.CopyComplete complete)
    {
        var rest = complete.Head is { } head && RelayTrust.CanBeKnown(head, step.Moment.Now) ? new CopyRest(step.Context.Peer, head, complete.Vector) : null;
        var cursor = ReceivingCopy.End(step);
        step.Apply(new CommitRequest.CopyComplete(cursor, null) { Rest = rest }, step.Copying.Confirms);
    }

    /// <summary>The source takes the next confirmation for the end of its copy, so this node confirms nothing until then (rule 20).</summary>
    public override bool ForbidsConfirming(ReceivingState state) =>
        state is { Copying.HasTurn: true, Phase: ReceivingPhase.Requested or ReceivingPhase.Copying };

    public override void OnTick(ReceivingSteps step) => CoveredOrigins.OnTick(step);

    public override bool Rests(ReceivingState state, double now) => AwaitsDatabase(state) || (state.IsFlowing && CoveredOrigins.Rests(state, now));

    public override double ProgressDeadline(SessionDeadlines deadlines) => deadlines.Progress;

    /// <summary>Version 0.1.0 relays a member's changes without its messages. The vector stays behind, so the member sends those when it is back.</summary>
    private static bool LacksMessages(ReceivingSteps step, NodeName origin) =>
        origin != step.Context.Peer && !step.State.Theirs!.Capabilities.Contains(WireCapabilities.Messages) && step.Relay.Members.Contains(origin);

    /// <summary>The vector must not follow a peer that overtakes an edge with fewer of its tables, or the others would have to be copied.</summary>
    private static bool IsNarrowerWay(ReceivingSteps step, NodeName origin) => step.Relay.Direct.Contains(origin)
        && step.Moment.Positions.FilterOfEdge(origin) is not null
        && step.State.Passing.Under(origin)?.Includes(step.Moment.Positions.CoveredOf(origin)) == false;

    /// <summary>Checks the peer's incarnation, and whether it has more writes of this node than are here (rules 16, 17).</summary>
    private static void Compare(ReceivingSteps step, PeerAnnouncement theirs)
    {
        var (context, positions) = (step.Context, step.Moment.Positions);
        if (!positions.PeerIncarnations.TryGetValue(context.Peer, out var known))
        {
            // With a start time, the peer's incarnation is stored only at the end of the first copy, because the start time counts for that copy alone.
            if (context.StartTime is not null || SetBack.IsHealedBy(positions, context.Peer, theirs.Incarnation, theirs.Head)) return;
            step.Remember(new PositionUpdate.PeerIncarnation(context.Peer, theirs.Incarnation));
        }
        else if (known != theirs.Incarnation && known != Incarnations.Void && known != Incarnations.Unchecked)
        {
            step.Alarm($"the database of {context.Peer} was made anew or set back: it is merged again");
        }

        if (RelayTrust.IsContradicted(positions, context.Peer, theirs.Head, step.Moment.Now))
        {
            step.Alarm($"{context.Peer} has written up to {theirs.Head:R}, and this node was made to believe in changes of it from the future: "
                + "all of it is fetched again");
            step.Remember(new PositionUpdate.Doubted(context.Peer, theirs.Head));
            ReceivingTurns.WantCopy(step);
        }

        if (theirs.Through is not { } seen) return;
        var own = positions.Through.GetValueOrDefault(context.Self);
        if (seen > own)
        {
            // This node lost power without syncing, or got an old disk back: the peer holds writes of this node that are gone here.
            step.Alarm($"{context.Peer} has writes of this node up to {seen:R}, the newest here is {own:R}: they are fetched back");
            ReceivingTurns.WantCopy(step);
        }

        // The writer checks this even when this node has written newer changes since: the log shows whether it has that very write.
        foreach (var claim in theirs.Claims) step.Apply(new CommitRequest.OwnWritesAhead(claim, context.Peer), null);
    }
}
