using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;

namespace Harper.Core.Sessions;

/// <summary>Receives from 4.7, which marks neither the start nor the end of a copy, and relays only the origins that a request names.</summary>
internal sealed class ReceivingFromOriginal4 : ReceivingFromOriginal
{
    public override bool VersionsMessages => false;

    public override void OnNamed(ReceivingSteps step, ControlFrame.PeerName name)
    {
        base.OnNamed(step, name);
        step.Original4 = step.Original4 with { Stage = Original4Stage.AskingVersion, VersionAskedAt = step.Moment.Now };
        OriginalQuestion.Registration.Ask(step);
    }

    public override bool MayAskTurn(ReceivingState state) => state.Dialects.Original4.Stage != Original4Stage.AskingVersion;

    public override PlannedRequest PlanRequest(ReceivingSteps step, bool copy, double? from)
    {
        // 4.7 copies no rows when a request lists tables. So a copy of listed tables is asked for by excluding all others, and rows that are not wanted are
        // dropped here.
        var filter = step.Context.Filter;
        if (copy && !filter.ByDefault) filter = TableFilter.AllBut(step.Original.Tables.Except(filter.Tables));
        var request = Plan(step, copy, from, filter, step.Relay.Unwanted, RelayedOrigins.Of(step));
        if (copy) OriginalClock.Ask(step);
        if (copy && step.Asked.WasSent) Enter(step, Original4Stage.AwaitingCopy);
        var isAwaited = !step.Asked.WasSent || step.Original.OwnWritesAskedAt is not null;
        AwaitOwnWrites(step, isAwaited && request.Frame.Entries.Any(entry => entry.Name == step.Context.Self) ? step.Moment.Now : null);
        return request;
    }

    /// <summary>4.7 sends no marker: what follows a request from 0 is the copy.</summary>
    public override void OnRequested(ReceivingSteps step, bool copy)
    {
        BarePositions.OnRequested(step);
        EmptyCopies.OnNewWalk(step);
        if (copy) ReceivingCopy.Begin(step, null);
    }

    public override void OnSchema(ReceivingSteps step, ControlFrame.DbSchema schema)
    {
        base.OnSchema(step, schema);
        if (schema.Database != step.Context.Database || schema.Tables.IsDefaultOrEmpty) return;

        // 4.7 was seen to send nothing of what was written before the request, when the socket was opened before the database existed. On the next socket it
        // does.
        if (step.Original.WasEmpty && !step.Moment.Positions.Cursors.ContainsKey(step.Context.Peer))
            step.Close(SessionClose.Resume("the database came to be after the socket"));
    }

    public override void OnMap(ReceivingSteps step, ControlFrame.NodeNameToIdMap map)
    {
        if (step.Original4.Stage == Original4Stage.AwaitingCopy) Enter(step, Original4Stage.Following);
        if (step.Original4.Stage == Original4Stage.Rereading && step.Copying.Stage != CopyStage.Ending) Enter(step, Original4Stage.Following);
        BarePositions.OnMap(step);
        EmptyCopies.OnNewWalk(step);
        base.OnMap(step, map);
        RelayedOrigins.OnMap(step);
    }

    public override void OnTable(ReceivingSteps step, AnnouncedTable table, int id)
    {
        BarePositions.OnTable(step);
        base.OnTable(step, table, id);
    }

    /// <summary>Position 0 ends a copy. So this one was taken for empty while 4.7 passed over rows of other holders, and its stream has a gap.</summary>
    public override void OnStreamed(ReceivingSteps step, ReceivedTransaction transaction, long bytes)
    {
        base.OnStreamed(step, transaction, bytes);
        if (transaction.Position != 0 || step.Original4.ProbedAt is null || step.State.Phase != ReceivingPhase.Streaming) return;
        Enter(step, Original4Stage.Rereading);
        AfterCopy(step);
    }

    public override void OnPosition(ReceivingSteps step, double position)
    {
        var isTrusted = BarePositions.Trusts(step);
        if (step.State.TakesRows)
        {
            // After rows, the last of them is still held back, and comes with a position of its own.
            if (position == 0 || (isTrusted && step.Copying.Cursor is { Rows: 0 })) OnPositionInCopy(step, BarePositions.FirstCursor(step, position));
        }
        else if (position > 0 && TakesStream(step) && step.Blobs.Awaiting.IsEmpty) BarePositions.On(step, position, isTrusted);
    }

    public override double CursorAfter(ReceivingSteps step, double position, NodeName origin)
    {
        BarePositions.OnPositionInData(step);
        return position;
    }

    /// <summary>A position within the data ends a copy, even when it is 0.</summary>
    public override bool AreLastRows(ReceivedTransaction rows) => rows.Position is not null;

    public override void OnLastRows(ReceivingSteps step, ReceivedTransaction rows) => OnPositionInCopy(step, rows.Position);

    public override void AfterCopy(ReceivingSteps step)
    {
        if (step.Original4.Stage == Original4Stage.Rereading) ReceivingRequests.Send(step, copy: false, OriginalClock.RereadFrom(step));
    }

    public override void OnTick(ReceivingSteps step)
    {
        // An original that does not say its version is taken for 4.7.
        if (step.Original4 is { Stage: Original4Stage.AskingVersion } asking && step.Moment.Now - asking.VersionAskedAt > step.Context.Deadlines.Name)
            EndVersionQuestion(step);
        RelayedOrigins.OnTick(step);
    }

    public override bool OnDeadlines(ReceivingSteps step, double idle)
    {
        base.OnDeadlines(step, idle);
        if (!EmptyCopies.HasEnded(step, idle)) return false;
        EndCopy(step, null);
        return true;
    }

    /// <summary>4.7 says neither that it has no changes of this node, nor when it has sent all of them.</summary>
    public override void OnIdle(ReceivingSteps step, double idle)
    {
        base.OnIdle(step, idle);
        if (idle > step.Context.Deadlines.OwnWritesOfOriginals && PeerMarks.RecoversOwn(step.Moment.Positions, step.Context.Self))
            step.Apply(new CommitRequest.OwnWritesBack(), null);
    }

    protected override (CopyCursor Cursor, double? Start) OnCopyEnd(ReceivingSteps step, CopyCursor cursor, double? position)
    {
        Enter(step, position == 0 ? Original4Stage.Rereading : Original4Stage.Following);
        return (OriginalClock.WithStart(step, cursor, position), position == 0 ? OriginalClock.PositionAfterCopy(step) : position);
    }

    protected override bool TakesStream(ReceivingSteps step) => step.Original4.Stage != Original4Stage.Rereading;

    protected override void OnOperationAnswer(ReceivingSteps step, ControlFrame.OperationResponse answer)
    {
        if (OriginalClock.OnAnswer(step, answer) is { } time) OriginalClock.KeepForCopy(step, time);
        if (!OriginalQuestion.Registration.IsAnsweredBy(answer)) return;
        EmptyCopies.OnAnswer(step);
        var isV5 = OriginalVersion.SaysV5(step, answer);
        if (isV5) step.Speaks(Dialect.V5);
        if (step.Original4.Stage == Original4Stage.AskingVersion) EndVersionQuestion(step);
        else if (isV5) step.Close(SessionClose.Resume("its version came late"));
    }

    private void OnPositionInCopy(ReceivingSteps step, double? position)
    {
        if (position == 0 || step.Original4.Stage != Original4Stage.AwaitingCopy) EndCopy(step, position);
    }

    private static void EndVersionQuestion(ReceivingSteps step)
    {
        Enter(step, Original4Stage.Following);
        step.Progressed();
        ReceivingTurns.AskTurn(step);
    }

    private static void Enter(ReceivingSteps step, Original4Stage stage) => step.Original4 = step.Original4 with { Stage = stage };
}
