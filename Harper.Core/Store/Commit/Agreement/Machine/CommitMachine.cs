using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Agreement;

/// <summary>
/// Commits the strongly consistent writes of one database on one voter (ADR 64). Any thread may add to <see cref="Queue"/> and
/// <see cref="Decided"/>. Everything else happens in <see cref="Step"/>, one call at a time.
/// </summary>
internal sealed class CommitMachine(DatabaseName name, CommitLimits limits)
{
    /// <summary>In log order, and all of one term. Each batch was evaluated on top of those before it.</summary>
    private readonly List<CommitBatch> _inFlight = [];

    /// <summary>The names in the batches. Another attempt of such a write must wait until the log has the outcome of the first.</summary>
    private readonly HashSet<string> _names = [];

    /// <summary>Proposals that need an incomplete index, each with its refusal and the catalog in which the index was incomplete.</summary>
    private readonly List<(PendingProposal Pending, Verdict Refusal, DatabaseCatalog? Catalog, long AtMs)> _deferred = [];

    /// <summary>No batch starts until this work has ended. If it fails, so do the proposals that have needed it.</summary>
    private (Task Work, CommitBatch Batch)? _blocked;
    private bool _mustDrain;
    private long _lastBatchAtMs;

    public ProposalQueue Queue { get; } = new(limits);

    public DecidedChanges Decided { get; } = new(name);

    public long Batches { get; private set; }

    /// <summary>Applies committed entries, answers their proposals, and starts at most one batch.</summary>
    /// <param name="store">Null if this node has no such database open.</param>
    /// <param name="nowMs">A monotonic clock.</param>
    /// <returns>The milliseconds until the next step is due. Null if the machine only waits for input.</returns>
    public int? Step(ICommitStore? store, long nowMs)
    {
        if (Finish(store, nowMs)) return 0;
        if (_deferred.Count > 0) ResumeDeferred(store, nowMs);
        if (_blocked is { Work.IsCompleted: true }) Unblock();
        if (NextBatchIn(nowMs) == 0)
        {
            StartBatch(store, nowMs);

            // A sole voter has committed the entry by now.
            if (_inFlight is [.., { Replication.IsCompleted: true }] && Finish(store, nowMs)) return 0;
        }

        if (_blocked is { Work.IsCompleted: true }) return 0;
        return NextBatchIn(nowMs) ?? (_deferred.Count > 0 ? limits.PauseMs : null);
    }

    private static Exception FailureOf(Task work) => work.Exception?.InnerException ?? new OperationCanceledException();

    private int? NextBatchIn(long nowMs)
    {
        if (_blocked is not null || !Queue.TryPeek(out var next)) return null;
        if (_inFlight is not [.., var last] || !next.Term.IsLeading) return 0;
        if (_mustDrain || last.IsExclusive || last.Term != next.Term || last.Term.IsAppendPending || MustWait(next)) return null;
        if (_inFlight.Count >= (last.Term.IsQuorumDistant ? limits.DistantBatches : limits.NearbyBatches)) return null;
        if (!last.Term.PipelinesAppends && !Queue.IsWorthOverlapping) return null;
        var bytes = 0L;
        foreach (var batch in _inFlight) bytes += batch.Entry?.Bytes.Length ?? 0;
        if (bytes > limits.InFlightBytes) return null;
        return _inFlight.Count < limits.UnpacedBatches ? 0 : (int)Math.Max(0, _lastBatchAtMs + limits.PauseMs - nowMs);
    }

    private bool MustWait(PendingProposal next) =>
        (next.IsExclusive && _inFlight.Count > 0) || (next.Request.Name is { } write && _names.Contains(write.Text));

    private void StartBatch(ICommitStore? store, long nowMs)
    {
        Queue.TryPeek(out var first);
        var term = first!.Term;
        if (!term.IsLeading)
        {
            for (; Queue.TryPeek(out var next) && next.Term == term; next.Redirect()) Queue.RemoveFirst();
            return;
        }

        Decided.Term = term;
        var batch = new CommitBatch(term, _inFlight is [.., var last] ? last.Last : Decided.Last?.Last ?? default, store?.Engine.Catalog);
        try
        {
            var isReady = store is not null && (_inFlight.Count > 0 || Decided.IsAppliedIn(store.Engine, term.Group));
            Fill(batch, answersRetries: isReady);
            if (batch.Proposals.Count == 0) return;
            if (store is null) throw term.Resign($"cannot use its database '{name}'");
            if (Decided.ApplyDrops(store) is { } refusal) throw term.Resign($"cannot drop a table: {refusal}");
            if (!isReady) _blocked = (term.RecoverAsync(), batch);
            else if (term.PrepareAsync(batch, out var clusterTime) is { } work) _blocked = (work, batch);
            else if (Evaluate(store, batch, clusterTime)) Replicate(batch, nowMs);
        }
        catch (Exception failure)
        {
            batch.Fail(failure);
        }
        finally
        {
            if (batch.Replication is null) ReleaseNames(batch);
        }
    }

    private void Fill(CommitBatch batch, bool answersRetries)
    {
        while (Queue.TryPeek(out var next) && batch.HasRoomFor(next, limits) && !MustWait(next))
        {
            Queue.RemoveFirst();
            if (next.IsAbandoned)
            {
                next.Fail(new OperationCanceledException());
                continue;
            }

            if (next.Request.Name is { } write)
            {
                if (answersRetries && TryAnswerRetry(next, write)) continue;
                _names.Add(write.Text);
            }

            batch.Add(next);
        }
    }

    private bool TryAnswerRetry(PendingProposal pending, WriteName write)
    {
        if (Decided.Recall(write, out var mayBeForgotten) is { } earlier) pending.Answer(earlier with { Last = Decided.Last!.Last });
        else if (!mayBeForgotten) return false;
        else pending.Fail(new OperationError(503, "The write may or may not have taken effect: the leader has forgotten writes of that age"));
        return true;
    }

    private void Unblock()
    {
        var (work, batch) = _blocked!.Value;
        _blocked = null;
        if (work.IsCompletedSuccessfully) Queue.PutBack(batch.Proposals);
        else batch.Fail(FailureOf(work));
    }

    /// <returns>False if the proposals are back in the queue.</returns>
    private bool Evaluate(ICommitStore store, CommitBatch batch, double clusterTime)
    {
        if (batch.IsDrop)
        {
            batch.SealDrop(clusterTime);
            return true;
        }

        // Reads need no storage, and must also work on a full disk.
        var result = batch.Proposals.TrueForAll(static pending => pending.Request.Writes.IsEmpty)
            ? new CommitResult.Drafted([.. batch.Proposals.Select(static _ => new CommitResult.Written(default, [], []))], [], 0)
            : store.Commit([DraftOf(batch, clusterTime)]);
        if (result is CommitResult.Drafted drafted)
        {
            Queue.PutBack(batch.Proposals, from: drafted.Results.Length);
            batch.Seal(drafted, clusterTime);
            return true;
        }

        var rejected = (CommitResult.Rejected)result;
        _mustDrain = _inFlight.Count > 0;
        if (_mustDrain || !batch.Term.IsLeading || !Decided.IsAppliedIn(store.Engine, batch.Term.Group))
        {
            Queue.PutBack(batch.Proposals);
            return false;
        }

        throw rejected.Reason == CommitRejection.TooLarge
            ? new OperationError(batch.Proposals.Count == 1 ? 413 : 503, rejected.Message).Unwritten()
            : batch.Term.Resign($"cannot judge writes now: {rejected.Message}");
    }

    private CommitRequest.Draft DraftOf(CommitBatch batch, double clusterTime)
    {
        var requests = ImmutableArray.CreateBuilder<CommitRequest.Local>(batch.Proposals.Count);
        foreach (var pending in batch.Proposals) requests.Add(pending.Request);
        var inFlight = ImmutableArray.CreateBuilder<Transaction>(0);
        foreach (var earlier in _inFlight) inFlight.AddRange(earlier.Entry?.Transactions ?? []);
        return new CommitRequest.Draft(requests.MoveToImmutable(), batch.Basis, Math.Max(clusterTime, batch.Basis.Version))
        {
            Bytes = batch.Bytes,
            InFlight = inFlight.DrainToImmutable(),
            InFlightAfter = _inFlight is [var oldest, ..] ? oldest.Basis.Version : 0,
        };
    }

    private void Replicate(CommitBatch batch, long nowMs)
    {
        batch.Replication = batch.Entry is { } entry
            ? batch.Term.ReplicateAsync(entry, maySync: _inFlight.Count == 0)
            : batch.Term.ConfirmAsync(hasSeenUncommitted: !Decided.Has(batch.Last));
        _inFlight.Add(batch);
        _lastBatchAtMs = nowMs;
        Batches++;
    }

    /// <returns>Whether further committed entries can be applied.</returns>
    private bool Finish(ICommitStore? store, long nowMs)
    {
        foreach (var batch in _inFlight)
        {
            batch.HasEnded = batch.Replication!.IsCompleted;

            // Applying such an entry can take longer than the deadline of its proposals.
            if (batch.HasEnded && (batch.IsExclusive || batch.Entry?.Bytes.Length > limits.InFlightBytes)) Answer(batch, nowMs);
        }

        var hasMore = store is not null && Decided.Apply(store, limits.InFlightBytes);
        foreach (var batch in _inFlight)
            if (batch.HasEnded) Answer(batch, nowMs);
        for (; _inFlight is [{ HasEnded: true } oldest, ..]; _inFlight.RemoveAt(0)) ReleaseNames(oldest);
        _mustDrain &= _inFlight.Count > 0;
        return hasMore;
    }

    private void Answer(CommitBatch batch, long nowMs)
    {
        if (!batch.Replication!.IsCompletedSuccessfully) batch.Fail(FailureOf(batch.Replication));
        var outcome = OutcomeOf(batch);
        _mustDrain |= outcome != EntryOutcome.Committed;
        for (var i = 0; i < batch.Proposals.Count; i++)
        {
            var pending = batch.Proposals[i];
            if (outcome == EntryOutcome.Unknown && batch.HasWritten(i)) pending.LeaveInDoubt("the leader lost its majority while it decided");
            else if (outcome != EntryOutcome.Committed) pending.Redirect();
            else if (pending.Request.Writes.IsEmpty) pending.Answer(Verdict.Current(batch.Last, batch.IsDrop ? Decided.Drops : Decided.LatestDrops));
            else if (batch.Results[i] is CommitResult.Rejected rejected && IndexNotReady.Is(rejected))
            {
                pending.DeferredAtMs ??= nowMs;
                _deferred.Add((pending, new Verdict(batch.Last, rejected), batch.Catalog, nowMs));
            }
            else pending.Answer(new Verdict(batch.Last, batch.Results[i]));
        }

        batch.Proposals.Clear();
    }

    private EntryOutcome OutcomeOf(CommitBatch batch)
    {
        if (!batch.Replication!.IsCompletedSuccessfully) return EntryOutcome.Unknown;
        if (batch.Replication.Result is not EntryOutcome.Committed and var failed) return failed;
        if (batch.Entry is null) return Decided.Has(batch.Last) && batch.Term.IsLeading ? EntryOutcome.Committed : EntryOutcome.Discarded;

        // After the term, a later leader may have begun a new origin. The entry has counted all the same.
        return Decided.Has(batch.Last) || !batch.Term.IsLeading ? EntryOutcome.Committed : EntryOutcome.Unknown;
    }

    private void ResumeDeferred(ICommitStore? store, long nowMs)
    {
        for (var i = _deferred.Count - 1; i >= 0; i--)
        {
            // Each attempt of a schema change runs one slice of its scans.
            var (pending, refusal, catalog, atMs) = _deferred[i];
            var isDue = pending.Proposal.ChangesSchema ? nowMs - atMs >= limits.PauseMs : !ReferenceEquals(catalog, store?.Engine.Catalog);
            var isLate = nowMs - pending.DeferredAtMs >= limits.IndexWaitMs;
            if (!isDue && !isLate) continue;
            _deferred.RemoveAt(i);
            if (isLate || !Queue.TryAdd(pending, out _)) pending.Answer(refusal);
        }
    }

    private void ReleaseNames(CommitBatch batch)
    {
        foreach (var write in batch.Names) _names.Remove(write);
    }
}
