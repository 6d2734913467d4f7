using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;

namespace Harper.Core.Sessions;

/// <summary>Takes a copy, in the order of these methods: asked, begun, rows, end, stored (rules 21, 22).</summary>
internal static class ReceivingCopy
{
    public static void OnRequested(ReceivingSteps step, PlannedRequest request, bool copy) => step.Copying = step.Copying with
    {
        Stage = copy ? CopyStage.Asked : CopyStage.None,
        Number = copy ? step.Copying.Number + 1 : step.Copying.Number,
        AskedAt = step.Moment.Now,
        IsResync = step.Wish.IsResync,
        Since = request.Since,
        AcceptsSnapshot = request.Frame.Entries is [{ CopyResume.Snapshot: not null }, ..],
        IsIgnoring = copy && step.Copying.IsIgnoring,
        Snapshot = null,
        Resumes = request.Resumes,
        Cursor = null,
        Given = step.Moment.Positions.Given.GetValueOrDefault(step.Context.Peer, TableFilter.All),
    };

    /// <summary>
    /// A source begins a copy when it was asked for one. It also begins one when its log does not reach back to what was asked (rule 13), or when it may send
    /// more than before (rule 20). Then this node asks for a copy in its turn, and takes nothing of the one that came unasked.
    /// </summary>
    public static void OnStart(ReceivingSteps step, ControlFrame.CopyStart start)
    {
        var state = step.State;
        var isAwaited = state is { Phase: not ReceivingPhase.Waiting, Copying.Stage: CopyStage.Asked or CopyStage.Running }
            && step.Dialect.Answers(state, start);
        step.Copying = step.Copying with { IsIgnoring = !isAwaited };
        if (state.Phase == ReceivingPhase.Waiting) return;
        if (isAwaited) Begin(step, start);
        // This copy began before the request arrived. The source will still answer the request.
        else if (state is { Copying.HasTurn: true, Phase: ReceivingPhase.Requested }) return;
        else if (state.TakesRows) step.Close(SessionClose.Resume("a copy began within another"));
        else ReceivingTurns.AskForCopy(step, widenedFrom: start.Source is { IsPartial: true } ? step.Context.Filter : null);
    }

    /// <summary>Stores where the copy begins before any of its rows (rule 21).</summary>
    /// <param name="start">Null: the dialect has no marker for the start of a copy.</param>
    public static void Begin(ReceivingSteps step, ControlFrame.CopyStart? start)
    {
        var (context, moment) = (step.Context, step.Moment);
        var vector = start?.Source?.Vector ?? ImmutableDictionary<NodeName, double>.Empty;
        var edgeVector = context.IsFromEdge
            ? new EdgeVector(vector, step.State.Passing.Of(vector.Keys)) { OwnFloor = start?.Source?.Floor.GetValueOrDefault(context.Peer) ?? 0 }
            : null;
        if (context.IsFromEdge) vector = vector.RemoveRange(vector.Keys.Where(origin => origin != context.Peer && origin != context.Self));
        var impossible = RelayTrust.Impossible(vector, context.Peer, context.Self, moment.Now);
        if (!impossible.IsEmpty)
        {
            vector = vector.RemoveRange(impossible);
            step.Alarm($"{context.Peer} claims to hold changes from the future of {string.Join(", ", impossible)}: it is not believed; "
                + "compare the clocks, and look at who runs that node");
        }

        // The copy may have left a stage when its first source swapped it in. A source that has not come so far would bring the rest under neither name.
        // To wait for that source would never end if it can get the swap only from here, so the copy goes back to its first row.
        if (step.Copying.Resumes is { Table: not null } left && start?.Source is not null && Snapshots.SnapshotRules.LacksSwap(vector, moment.Catalog))
        {
            step.Apply(new CommitRequest.CopyChunk([], left with { Table = null, After = default }), null);
            step.Close(SessionClose.Resume("the source lacks a change of the schema that this node has, so the copy begins anew"));
            return;
        }

        // Two sources can have the same head. If the copy begins at its first row again, the stream follows the new source's vector, so this node must too.
        var cut = step.Copying.Resumes;
        var startsAgain = cut is { Table: null } && start?.Source is not null && cut.Source != context.Peer;
        var cursor = cut is not null && start?.StartTime == cut.StartPosition && !startsAgain ? Resumed(step, cut, vector) : Fresh(step, start, vector);
        var lacks = start?.Source?.Lacks;
        if (lacks == MissingCause.None && ReplicaTransitions.IsFellowNewcomer(moment.Positions, context.Self, vector)) lacks = MissingCause.Join;
        if (lacks > cursor.SourceLacks) cursor = cursor with { SourceLacks = lacks.Value };
        cursor = cursor with { Purges = start?.Source?.Purges, EdgeVector = edgeVector, IsResync = step.Copying.IsResync };
        var measure = CopyMeasure.From(new CopyBeginning(moment.Now, cursor.Rows, cursor.Bytes), start?.Source?.Records);

        // An edge and its hub resume only with the same source.
        var mayHaveOtherStart = start?.Source is not null && context.Rows is null && start.StartTime == step.Copying.Resumes?.StartPosition
            && step.Copying.Resumes.Table is not null;
        step.CopyBegins();
        step.Copying = step.Copying with { Confirms = mayHaveOtherStart ? null : cursor.StartPosition };
        step.Copying = step.Copying with { Stage = CopyStage.Running, Cursor = cursor, LastRow = null, Measure = measure, Snapshot = null };

        // When the request is narrowed, the source starts again from where it has resumed, and not from the first row.
        if (start?.StartTime != step.Copying.Resumes?.StartPosition || start?.Source is null) step.Copying = step.Copying with { Resumes = null };
        if (vector.TryGetValue(context.Self, out var own) && own > PeerMarks.Known(moment.Positions, context.Self))
            step.Apply(new CommitRequest.OwnWritesAhead(own, context.Peer), null);
        var floor = context.IsFromEdge || context.IsFromLeaf ? null : start?.Source?.Floor;
        step.Apply(new CommitRequest.CopyChunk([], cursor) { IsStart = true, SourceFloor = floor }, null);
    }

    /// <summary>Hands the rows of consecutive messages to the writer as one chunk, together with the cursor.</summary>
    public static void OnRows(ReceivingSteps step, List<ReceivedTransaction> rows, long bytes)
    {
        // Rows of a copy that was stopped, or that was not asked for, belong to no cursor.
        if (step.State is not { TakesRows: true, Copying.Cursor: { } cursor }) return;
        var (context, dialect) = (step.Context, step.Dialect);
        var (since, copiesNotes) = (dialect.CopiesOldRows ? cursor.Since : null, dialect.CopiesNotes);
        var changes = ImmutableArray.CreateBuilder<CopiedChange>(rows.Sum(row => row.Changes.Length));
        var (dropped, setAside) = (0L, 0L);
        List<(TableName, RecordKey)>? sentKeys = null;
        (TableName Table, RecordKey Key)? last = step.Copying.LastRow, complete = null;
        foreach (var transaction in rows)
        {
            foreach (ref readonly var received in transaction.Changes.AsSpan())
            {
                var at = (received.Change.Table, received.Change.Key);
                if (at.Table != HiddenTables.Schema && last != at) (complete, last) = (last, at);
                if (received.Kind is ReceivedKind.Stub or ReceivedKind.Ignored || (received.Change.Kind == ChangeKind.Message && !copiesNotes)) continue;
                if (!Intake.Passes(context, step.Moment.Catalog, received.Change) || ReceivingRows.Limits(context, received.Change.Table))
                {
                    if (LocalTables.IsLocal(context.Database, received.Change.Table)) dropped++;
                    continue;
                }

                if (received.Stamp.Version <= since) continue;
                var isInChunk = received.Kind is ReceivedKind.Change or ReceivedKind.Message;
                if (!isInChunk) sentKeys ??= [.. CopySweep.KeysOf(changes)];
                if (received.Change.Kind != ChangeKind.Message) sentKeys?.Add(at);
                if (isInChunk) changes.Add(new CopiedChange(received.Change, received.Stamp));
                else if (received.Kind == ReceivedKind.Blobs) dialect.OnRowWithBlobs(step, Alone(transaction, received));
                else
                {
                    setAside++;
                    step.Apply(Intake.SetAside(context, Alone(transaction, received), null, dialect.ChainsChanges, isCopied: true), null);
                }
            }
        }

        // The end of a message may cut a row, however few rows the message holds. So the cursor stays before the last row until the next one is seen.
        if (complete is { } whole) cursor = cursor with { Table = whole.Table, After = whole.Key };
        cursor = cursor with { Rows = cursor.Rows + rows.Sum(row => row.Changes.Length), Bytes = cursor.Bytes + bytes };
        var measure = step.Copying.Measure?.Seeing(new CopyBeginning(step.Moment.Now, cursor.Rows, cursor.Bytes));
        step.Copying = step.Copying with { Cursor = cursor, LastRow = last, Measure = measure, Snapshot = null };
        ReceivingFigures.OnRows(step, changes.Count, bytes, dropped, setAside);
        step.Apply(new CommitRequest.CopyChunk(changes.DrainToImmutable(), cursor) { AskedAt = step.Copying.AskedAt, SentKeys = sentKeys }, null, bytes);
    }

    /// <summary>The cursor stays where it is, so a resumed copy reports the table again.</summary>
    public static void OnEmptyTable(ReceivingSteps step, TableName table)
    {
        if (step.State is not { TakesRows: true, Copying.Cursor: { } cursor }) return;
        if (Intake.Passes(step.Context, step.Moment.Catalog, table))
            step.Apply(new CommitRequest.CopyChunk([], cursor) { EmptyTable = table }, null);
    }

    public static void OnDroppedTable(ReceivingSteps step, TableName table)
    {
        if (step.State is not { TakesRows: true, Copying.Cursor: { Purges: { } purges } cursor }) return;
        var complete = purges.Complete.Without(TableFilter.Only([table])).Bounded;
        step.Copying = step.Copying with { Cursor = cursor with { Purges = purges with { Complete = complete } } };
    }

    /// <summary>Counts a part of a long message, whose rows arrive only with its last part.</summary>
    public static void OnPart(ReceivingSteps step, long bytes)
    {
        if (step.State is not { TakesRows: true, Copying.Cursor: { } cursor }) return;
        step.Copying = step.Copying with { Cursor = cursor with { Bytes = cursor.Bytes + bytes } };
        ReceivingFigures.OnRows(step, 0, bytes, 0, 0);
    }

    public static void OnSnapshot(ReceivingSteps step, Snapshots.SnapshotProgress progress, long bytes)
    {
        var reached = new CopyBeginning(step.Moment.Now, progress.Manifest!.RowsIn(progress.Offset), progress.Offset);
        var measure = step.Copying.Snapshot is null ? CopyMeasure.From(reached, progress.Manifest.Rows) : step.Copying.Measure?.Seeing(reached);
        step.Copying = step.Copying with { Snapshot = progress, Measure = measure };
        ReceivingFigures.OnRows(step, 0, bytes, 0, 0);
    }

    /// <summary>Moves the cursor behind rows of a filtered table, which were handed to the writer just before.</summary>
    public static void OnRange(ReceivingSteps step, RowRange range, int rows, long bytes)
    {
        if (step.Copying.Cursor is not { } cursor || (rows == 0 && range.UpTo is null)) return;
        if (range.UpTo is { } upTo) cursor = cursor with { Table = range.Table, After = upTo };
        cursor = cursor with { Rows = cursor.Rows + rows, Bytes = cursor.Bytes + bytes };
        step.Copying = step.Copying with { Cursor = cursor, LastRow = null };
        ReceivingFigures.OnRows(step, rows, bytes, 0, 0);
        step.Apply(new CommitRequest.CopyChunk([], cursor), null);
    }

    /// <summary>The copy that runs brings only the tables that both filters let pass.</summary>
    public static void OnFilter(ReceivingSteps step, TableFilter filter)
    {
        if (step.Copying.Cursor is { } cursor) step.Copying = step.Copying with { Cursor = cursor with { Filter = cursor.Filter.And(filter) } };
    }

    /// <summary>The last row has come. Returns the cursor that the dialect hands to the writer with the end of the copy.</summary>
    public static CopyCursor End(ReceivingSteps step)
    {
        var cursor = step.Copying.Cursor!;
        step.Copying = step.Copying with { Stage = CopyStage.Ending, Snapshot = null };
        if (step.State.Passing.Dropped is not { IsNone: false } dropped) return cursor;

        // Tables that were dropped at the source meanwhile did not come in full.
        var kept = cursor.Vector.Keys.ToImmutableDictionary(origin => origin, _ => TableFilter.All.Without(dropped));
        return cursor with { Covers = Both(cursor.Covers, kept) };
    }

    public static void OnStored(ReceivingSteps step) => step.Copying = step.Copying with
    {
        Stage = CopyStage.None,
        Cursor = null,
        Completed = step.Copying.Completed + 1,
        IsDone = step.Dialect.CopiesOnce,
    };

    public static CommitRequest.BlobRows WithBlobs(ReceivingSteps step, ReceivedTransaction row) =>
        new([.. row.Changes.Select(change => new CopiedChange(change.Change, change.Stamp))], step.Context.Peer) { AskedAt = step.Copying.AskedAt };

    /// <summary>The vector of a copy that two sources served one after the other: the smaller version of each origin.</summary>
    public static ImmutableDictionary<NodeName, double> Smaller(ImmutableDictionary<NodeName, double> first, ImmutableDictionary<NodeName, double> second)
    {
        var both = ImmutableDictionary.CreateBuilder<NodeName, double>();
        foreach (var (origin, version) in first)
            if (second.TryGetValue(origin, out var other)) both[origin] = Math.Min(version, other);
        return both.ToImmutable();
    }

    private static CopyCursor Fresh(ReceivingSteps step, ControlFrame.CopyStart? start, ImmutableDictionary<NodeName, double> vector) => new(
        step.Context.Peer, step.Dialect.IncarnationOf(step.State), vector, start?.StartTime ?? 0, null, default, 0, 0, step.Moment.Positions.HasHistory)
    {
        // A copy that begins anew brings the tables that were asked for, even when more are wanted by now.
        Filter = step.Context.Filter.And(step.Copying.Cursor?.Filter ?? TableFilter.All),
        Since = step.Copying.Since,
        IsPartial = start?.Source is { IsPartial: true },
        Only = start?.Source?.Only ?? TableFilter.None,
        Covers = step.State.Passing.Of(vector.Keys),
        Parts = step.State.Passing.PassingParts(step.Moment.Catalog),
    };

    private static CopyCursor Resumed(ReceivingSteps step, CopyCursor cut, ImmutableDictionary<NodeName, double> vector) => cut with
    {
        Filter = cut.Filter.And(step.Context.Filter),
        Source = step.Context.Peer,
        SourceIncarnation = step.Dialect.IncarnationOf(step.State),
        Vector = Smaller(cut.Vector, vector),
        Covers = Both(cut.Covers, step.State.Passing.Of(vector.Keys)),
        Parts = OriginParts.None,

        // A copy that was cut before its first whole row starts again, and a snapshot may replace it.
        Rows = cut.Table is null ? 0 : cut.Rows,
    };

    private static ReceivedTransaction Alone(ReceivedTransaction rows, in ReceivedChange row) => rows with { Stamp = row.Stamp, Changes = [row] };

    private static ImmutableDictionary<NodeName, TableFilter> Both(
        ImmutableDictionary<NodeName, TableFilter> one, ImmutableDictionary<NodeName, TableFilter> other) =>
        other.Aggregate(one, (both, more) => both.SetItem(more.Key, both.GetValueOrDefault(more.Key, TableFilter.All).And(more.Value)));
}
