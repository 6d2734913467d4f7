using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;

namespace Harper.Core.Sessions;

/// <summary>
/// What receiving from 4.7 and from v5 have in common: both are asked by a position of their own log, and send contents of blobs at any time.
/// </summary>
internal class ReceivingFromOriginal : ReceivingDialect
{
    public override bool ChainsChanges => false;

    public override bool CopiesOnce => true;

    public override bool CopiesOldRows => true;

    public static ReceivingFromOriginal Of(ReceivingSteps step) => (ReceivingFromOriginal)step.Dialect;

    /// <param name="at">Null: no answer is awaited any more.</param>
    public static void AwaitOwnWrites(ReceivingSteps step, double? at) => step.Original = step.Original with { OwnWritesAskedAt = at };

    public override void OnNamed(ReceivingSteps step, ControlFrame.PeerName name)
    {
        var tables = name.Tables.IsDefault ? [] : name.Tables;
        step.Original = step.Original with { WasEmpty = tables.IsEmpty, Tables = [.. tables.Select(table => table.Table)] };
        RemadeTables.OnTables(step, OriginalNames.Here(tables));
        step.HandshakeEndsHere();
    }

    /// <summary>An original says it with its answer to a request.</summary>
    public override bool HasToldOwnWrites(ReceivingState state) =>
        (state.Phase is ReceivingPhase.Streaming or ReceivingPhase.Copying || AwaitsDatabase(state)) && state.Dialects.Original.OwnWritesAskedAt is null;

    public override bool NeedsCopy(ReceivingSteps step) =>
        !step.Copying.IsDone && OriginalRequests.NeedsCopy(step.Context.Peer, step.Moment.Positions, step.Context.Filter, step.Moment.Now);

    public override PlannedRequest PlanRequest(ReceivingSteps step, bool copy, double? from) =>
        Plan(step, copy, from, step.Context.Filter, step.Relay.Unwanted, relayed: null);

    public override bool TakesAnswer(ReceivingSteps step)
    {
        if (step.Original.OwnWritesAskedAt is not null) AwaitOwnWrites(step, step.Moment.Now);
        return true;
    }

    /// <summary>5.3 puts a map of its own where ours describe the source of a copy.</summary>
    public override bool IsStrange(ControlFrame frame) => frame is ControlFrame.CopyStart { Source: not null };

    public override void OnFrame(ReceivingSteps step, ControlFrame frame)
    {
        if (frame is ControlFrame.BlobChunk chunk) ReceivingBlobs.OnChunk(step, chunk);
        else if (frame is ControlFrame.OperationResponse answer) OnOperationAnswer(step, answer);
    }

    public override void OnSchema(ReceivingSteps step, ControlFrame.DbSchema schema)
    {
        ReceivingRequests.OnAnswer(step);
        var tables = OriginalNames.Here(schema.Tables);
        if (schema.Database == step.Context.Database && !tables.IsDefaultOrEmpty)
        {
            step.Original = step.Original with { Tables = step.Original.Tables.Union(tables.Select(table => table.Table)) };
            RemadeTables.OnTables(step, tables);
        }

        ReceivingFrames.TakeSchema(step, schema with { Tables = tables });
    }

    public override void OnTable(ReceivingSteps step, AnnouncedTable table, int id)
    {
        table = table with { Attributes = OriginalNames.Here(table.Attributes) };
        RemadeTables.OnId(step, table, id);
        ReceivingFrames.Ensure(step, [table]);
    }

    public override void OnPosition(ReceivingSteps step, double position)
    {
        if (position <= 0 || step.State.TakesRows || !TakesStream(step)) return;
        if (ReceivingBlobs.Reached(step, position) is { } reached) OriginalCursor.Pass(step, reached);
    }

    public override ImmutableArray<ReceivedTransaction> Translate(ReceivingSteps step, ImmutableArray<ReceivedTransaction> transactions) =>
        OriginalNames.Here(transactions);

    public override void OnChanges(ReceivingSteps step, ReceivedTransaction transaction) => RemadeTables.OnChanges(step, transaction);

    public override void OnStreamed(ReceivingSteps step, ReceivedTransaction transaction, long bytes)
    {
        if (!TakesStream(step)) return;
        var (origin, stated) = (transaction.Stamp.Origin, transaction.Position is > 0 ? transaction.Position : null);
        ReceivingFigures.OnStreamed(step, stated ?? transaction.Stamp.Version, isDrained: stated is not null);
        var position = ReceivingBlobs.Reached(step, stated);
        if (transaction.Changes.IsEmpty)
        {
            if (position is { } bare) OriginalCursor.Pass(step, bare, bytes);
            return;
        }

        // An original may send changes of this node, because it is asked for those that are lost here (rule 16). Changes that it relays from the future are
        // not refused: they move no position, and wait in quarantine.
        if (origin != step.Context.Self && ReceivingRelay.RefusesUnasked(step, origin))
        {
            // The peer's log goes on all the same, so its position still counts.
            if (position is { } after) OriginalCursor.Pass(step, after, bytes);
            else step.Apply(null, null, bytes);
            return;
        }

        var intake = ReceivingData.Examine(step, transaction);
        var cursor = OriginalCursor.After(step, position, origin);
        var mayHaveBlobs = intake.HasBlobs || intake.Problem is not null;
        if (!mayHaveBlobs || !ReceivingBlobs.Await(step, transaction, isCopied: false, bytes))
            ReceivingData.Commit(step, transaction, intake, mayHaveBlobs ? ReceivingBlobs.Claim(step, transaction) : null, position, cursor, bytes);
        else if (ReceivingBlobs.Reached(step, stated) is { } reached)
            OriginalCursor.Pass(step, reached);
    }

    public override Guid IncarnationOf(ReceivingState state) => Incarnations.OfOriginal;

    /// <summary>An original sends the rows of a copy as it sends transactions.</summary>
    public override bool IsCopied(ReceivingState state, ReceivedTransaction transaction) => transaction.IsCopy || state.TakesRows;

    public override void OnRowWithBlobs(ReceivingSteps step, ReceivedTransaction row) => ReceivingBlobs.OnRow(step, row);

    public override void OnCopyComplete(ReceivingSteps step, ControlFrame.CopyComplete complete) => EndCopy(step, step.Copying.Cursor!.StartPosition);

    public override bool OnDeadlines(ReceivingSteps step, double idle)
    {
        ReceivingBlobs.OnTick(step);
        return false;
    }

    public override void OnIdle(ReceivingSteps step, double idle)
    {
        if (step.Moment.Now - step.Original.OwnWritesAskedAt > step.Context.Deadlines.OwnWritesOfOriginals) AwaitOwnWrites(step, null);
    }

    public override double ProgressDeadline(SessionDeadlines deadlines) => deadlines.ProgressOfOriginals;

    /// <summary>An original that has nothing to send often says nothing.</summary>
    public override double SilenceOfLevelPeer(SessionDeadlines deadlines) => deadlines.SilentCopy / 2;

    /// <summary>See <see cref="OriginalCursor.After"/>.</summary>
    public virtual double CursorAfter(ReceivingSteps step, double position, NodeName origin) => position;

    /// <summary>When the content that this piece ends is asked for again. Null: it has come, or is given up.</summary>
    public virtual double? RetriesAt(ReceivingSteps step, ControlFrame.BlobChunk last) => null;

    /// <param name="from">The original is asked for its own changes alone, from this position instead of the stored one.</param>
    protected static PlannedRequest Plan(
        ReceivingSteps step, bool copy, double? from, TableFilter filter, ImmutableHashSet<NodeName> unwanted, IEnumerable<NodeName>? relayed)
    {
        var (context, moment) = (step.Context, step.Moment);
        var stated = LocalTables.Stated(moment.Catalog, filter);
        var request = OriginalRequests.Of(context.Self, context.Peer, moment.Positions, stated, unwanted, relayed, copy, context.StartTime, moment.Now);
        if (from is { } start) request = request with { Entries = [request.Entries[0] with { StartTime = start }] };
        return new PlannedRequest(request, null, copy && !step.Wish.IsResync ? OriginalRequests.CopySince(context, moment.Positions) : null);
    }

    /// <param name="position">The position that the original states with the end; 0 or null when it states none.</param>
    protected void EndCopy(ReceivingSteps step, double? position)
    {
        var cursor = ReceivingCopy.End(step);
        var stated = ReceivingBlobs.Reached(step, position > 0 ? position : null);
        (cursor, var start) = OnCopyEnd(step, cursor, position);
        OriginalCursor.OnCopyEnd(step, start);
        step.Apply(new CommitRequest.CopyComplete(cursor, step.Blobs.Awaiting.IsEmpty ? start : null), stated);
    }

    /// <summary>Returns the cursor to store, and from where the log follows the copy: null when that is not known.</summary>
    protected virtual (CopyCursor Cursor, double? Start) OnCopyEnd(ReceivingSteps step, CopyCursor cursor, double? position) =>
        (cursor, position == 0 ? null : position);

    /// <summary>False: what the original streams now is passed over, because it will be asked for again.</summary>
    protected virtual bool TakesStream(ReceivingSteps step) => true;

    /// <summary>The answer to an <see cref="OriginalQuestion"/>.</summary>
    protected virtual void OnOperationAnswer(ReceivingSteps step, ControlFrame.OperationResponse answer) { }
}
