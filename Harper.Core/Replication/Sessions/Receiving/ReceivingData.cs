using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Data;

namespace Harper.Core.Sessions;

/// <summary>Hands received transactions and copied rows to the writer, and acts on the writer's answers.</summary>
internal static class ReceivingData
{
    public static void On(ReceivingSteps step, ImmutableArray<ReceivedTransaction> transactions, long bytes)
    {
        if (!step.Asked.WasSent)
        {
            step.Close(new SessionClose(ConnectionEndKind.Resume, SessionClose.Policy, "data came before anything was asked for"));
            return;
        }

        var dialect = step.Dialect;
        step.Progressed();
        ReceivingFigures.OnData(step);
        ReceivingRequests.OnData(step);
        if (transactions.IsEmpty) ReceivingCopy.OnPart(step, bytes);
        transactions = dialect.Translate(step, transactions);
        var share = transactions.IsEmpty ? 0 : bytes / transactions.Length;
        var rest = bytes - share * transactions.Length;
        var claimed = step.State.PendingBytes;
        var rows = new List<ReceivedTransaction>();
        var rowBytes = 0L;
        foreach (var transaction in transactions)
        {
            var transactionBytes = share + rest;
            rest = 0;
            if (transaction is { Held: not null } or { Blob: not null })
            {
                OnHeld(step, transaction, transactionBytes);
                continue;
            }

            if (transaction.Snapshot is { } part)
            {
                ReceivingSnapshots.On(step, part, transactionBytes);
                continue;
            }

            if (transaction.IsFiltered)
            {
                if (rows.Count > 0) ReceivingCopy.OnRows(step, rows, rowBytes);
                rows.Clear();
                rowBytes = 0;
                ReceivingRows.On(step, transaction, transactionBytes);
                continue;
            }

            dialect.OnChanges(step, transaction);
            var isCopied = dialect.IsCopied(step.State, transaction);
            if (isCopied)
            {
                rows.Add(transaction);
                rowBytes += transactionBytes;
                if (!dialect.AreLastRows(transaction)) continue;
            }

            if (rows.Count > 0) ReceivingCopy.OnRows(step, rows, rowBytes);
            rows.Clear();
            rowBytes = 0;
            if (isCopied) dialect.OnLastRows(step, transaction);
            else dialect.OnStreamed(step, transaction, transactionBytes);
        }

        if (rows.Count > 0) ReceivingCopy.OnRows(step, rows, rowBytes);

        // Bytes that no request carries go back to the budgets.
        claimed = step.State.PendingBytes - claimed;
        if (claimed < bytes && step.State.Phase != ReceivingPhase.Ended) step.Apply(null, null, bytes - claimed);
    }

    /// <summary>Finds out what is taken of a transaction of the peer's log, and counts it.</summary>
    public static Intake Examine(ReceivingSteps step, ReceivedTransaction transaction)
    {
        var intake = Intake.Of(step.Context, step.Moment.Catalog, transaction);
        ReceivingFigures.OnTransaction(step, transaction, intake);
        if (intake.Problem is { } problem)
            step.Alarm($"a transaction of {transaction.Stamp.Origin} at {transaction.Stamp.Version:R} cannot be applied and is set aside: {problem}");
        return intake;
    }

    /// <summary>Hands an examined transaction to the writer, which applies it or sets it aside.</summary>
    /// <param name="files">The contents of its blobs; null: it has none.</param>
    /// <param name="position">Is confirmed to the peer once the transaction is durable.</param>
    /// <param name="cursor">Is stored with the transaction as the place from which to ask for the peer's log; null: no such place is stored.</param>
    public static void Commit(
        ReceivingSteps step, ReceivedTransaction transaction, in Intake intake, IReadOnlyList<string>? files, double? position, double? cursor, long bytes)
    {
        var (context, isChained) = (step.Context, step.Dialect.ChainsChanges);
        var (version, origin) = transaction.Stamp;
        var under = step.State.Passing.Under(origin);
        if (intake.Problem is not null)
        {
            var aside = Intake.SetAside(context, transaction, cursor, isChained, transaction.IsPiece);
            step.Apply(aside with { BlobFiles = files, Under = under }, position, bytes);
            return;
        }

        // This node must not assign a version that another node has seen already (rule 16).
        var run = intake.HasMessages ? step.Asked.Run : null;
        if (origin == context.Self && run is not { IsUnversioned: true } && version > PeerMarks.Known(step.Moment.Positions, context.Self))
            step.Apply(new CommitRequest.OwnWritesAhead(version, null) { Claimant = context.Peer }, null);
        var request = new CommitRequest.Remote(intake.Transaction, transaction.Previous, context.Peer, !isChained, cursor)
        {
            Under = under,
            HasBlobs = files is not null,
            IsPiece = transaction.IsPiece,
            IsPatient = step.Confirming.PatienceMs > 0,
            AskedAfter = isChained && origin == context.Peer ? step.Asked.PeerVersion : null,
            Run = run,
            Rows = context.Rows,
            Stubs = intake.Stubs,
        };
        step.Apply(request, position, bytes);
    }

    /// <summary>The files that the blobs of a transaction name, each once.</summary>
    public static ImmutableArray<string> FilesOf(ReceivedTransaction transaction)
    {
        ImmutableArray<string> files = [];
        foreach (ref readonly var change in transaction.Changes.AsSpan())
            if (change.BlobFiles is { } named) files = [.. files, .. named];
        return files.Length > 1 ? [.. files.Distinct()] : files;
    }

    public static void OnApplied(ReceivingSteps step, AppliedBatch batch)
    {
        // When the copy was asked for anew while its end was being stored, it is not over.
        var endsCopy = batch.CopyCompleted && step.Copying.Stage == CopyStage.Ending;
        step.Applied(batch);
        var isFurther = ReceivingConfirmations.OnDurable(step, batch.Confirmed);
        if (batch.Failure is { } failure)
        {
            Failed(step, failure);
            return;
        }

        var isStillOwed = ReceivingConfirmations.OnAnswers(step, batch.Count) && step.Confirming.IsOwed;
        if (endsCopy) OnCopyStored(step);
        else if (isFurther || isStillOwed) ReceivingConfirmations.TellWhenDue(step);
        CopyCatchUp.Follow(step);
        ReceivingSnapshots.OnApplied(step);
    }

    private static void OnCopyStored(ReceivingSteps step)
    {
        var copiedTo = step.Copying.Confirms;
        step.CopyStored();

        // The end of a copy is always confirmed, even when its position was confirmed before, and it is confirmed before this node asks for anything else.
        ReceivingConfirmations.TellCopyEnd(step, copiedTo);
        step.Add(ReceivingEffect.CopyEnded.Instance);
        if (step.Wish.IsWanted) ReceivingTurns.AskForCopy(step, step.Wish.WidenedFrom);
        else step.Dialect.AfterCopy(step);
    }

    /// <summary>
    /// Takes what the source had set aside, unchanged but for tables that do not pass here. Content of blobs comes before the transaction that refers to it.
    /// </summary>
    private static void OnHeld(ReceivingSteps step, ReceivedTransaction received, long bytes)
    {
        var peer = step.Context.Peer;
        if (received.Blob is { } piece)
        {
            if (step.State.BlobAt == 0) step.Apply(new CommitRequest.DropLooseBlobs(peer) { KeepsResumable = true }, null);
            step.BlobCame();
            step.Apply(new CommitRequest.LooseBlob(peer, piece), null, bytes);
            return;
        }

        if (!step.State.TakesRows || received.Held is not { } held) return;
        var transaction = held.Entry.Transaction;
        var passing = transaction.Changes.RemoveAll(change =>
            !Intake.Passes(step.Context, step.Moment.Catalog, change.Table) || ReceivingRows.Limits(step.Context, change.Table));
        if (passing.IsEmpty && !transaction.Changes.IsEmpty) return;

        // A release that does not support blobs yet sets changes with blobs aside, and its copies bring them like that. Here they become rows.
        if (held.Entry.Reason.Contains(BlobContents.NotKept, StringComparison.Ordinal))
        {
            step.Apply(new CommitRequest.BlobRows([.. passing.Select(change => new CopiedChange(change, transaction.Stamp))], peer), null, bytes);
            return;
        }

        ReceivingFigures.OnHeld(step);
        step.Apply(new CommitRequest.Held(held with { Entry = held.Entry with { Transaction = transaction with { Changes = passing } } }, peer), null, bytes);
    }

    private static void Failed(ReceivingSteps step, CommitResult.Rejected failure)
    {
        switch (failure.Reason)
        {
            case CommitRejection.Gap:
                step.Close(SessionClose.Resume($"gap: {failure.Message}"));
                break;
            case CommitRejection.Stopping or CommitRejection.StoreFailed:
                step.Close(new SessionClose(ConnectionEndKind.Resume, SessionClose.GoingAway, "the database is stopping"));
                break;
            case CommitRejection.NoRoom:
                step.Close(new SessionClose(ConnectionEndKind.Resume, SessionClose.GoingAway, Admission.Cut(failure.Message)));
                break;
            default:
                step.Alarm($"what {step.Context.Peer} sent was refused: {failure.Message}");
                step.Close(SessionClose.Resume($"refused: {failure.Reason}"));
                break;
        }
    }
}
