using Harper.Actors.Commit;
using Harper.Actors.Consensus;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Operations;
using Harper.Core.Transactions;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Agreement;

/// <summary>Connects a database's <see cref="CommitMachine"/> to Raft, the read leases and the sequences, for one term in which this node leads.</summary>
internal sealed partial class LeaderCommits(ILeadership lead, CommitDriver driver, ClusterTime time, AgreementParts parts) : ICommitTerm
{
    private volatile bool _isAppendPending;

    public string Group { get; } = lead.Group.ToString("N");

    public bool IsLeading => !lead.Lost.IsCancellationRequested;

    public bool IsQuorumDistant => lead.IsQuorumDistant;

    public bool PipelinesAppends => lead.PipelinesAppends;

    public bool IsAppendPending => _isAppendPending;

    public LeaderReadLeases Leases => field ?? LazyInitializer.EnsureInitialized(ref field, () => new(lead, driver.Decided, this, parts));

    public GrantedShortLeases ShortLeases { get; init; } = new(CommitLimits.Default, inheritedUntilMs: 0);

    public LeaderSequences Sequences => field ?? LazyInitializer.EnsureInitialized(ref field, () => new(lead, driver.Decided.Name, this, parts));

    private LeaderRecovery Recovery => field ??= new(lead, this, driver, parts);

    public static OperationError Unwritten(string reason) =>
        new(503, $"Nothing was written, because {reason}") { RetryAfterSeconds = 1, Case = WriteCase.Unavailable };

    public OperationError Refusal(string reason) => Unwritten($"{parts.Others.Self} leads the cluster and {reason}");

    public OperationError Resign(string reason)
    {
        if (IsLeading) LogUnfit(parts.Log, reason);
        lead.Resign();
        return Refusal(reason);
    }

    public Guid NewId() => parts.NewId();

    /// <summary>Completes when the outcome is known. Any thread may call it.</summary>
    /// <param name="deadline">Withdraws the proposal, unless it is already in a batch.</param>
    public Task<Verdict> DecideAsync(Proposal proposal, CancellationToken deadline) =>
        Leases.AreInUse ? InvalidateAndProposeAsync(proposal, deadline) : ProposeAsync(proposal, deadline);

    /// <inheritdoc cref="ICommitTerm.ReplicateAsync"/>
    public async Task<EntryOutcome> AppendAsync(Decision entry, bool maySync)
    {
        IDisposable? invalidated = null;
        try
        {
            var now = parts.Time.MonotonicMs();
            var (number, notBefore) = ShortLeases.BeginWrite(entry, now);
            var invalidating = notBefore > now || Leases.AreInUse ? WaitForLeasesAsync(entry, notBefore) : default;
            var isDelayed = _isAppendPending = !invalidating.IsCompleted;
            invalidated = await invalidating.ConfigureAwait(false);
            driver.OwnEntries[entry.Bytes] = entry;
            var appending = lead.AppendAsync(AgreedTopic.Tables, entry.Bytes, maySync && !isDelayed);
            _isAppendPending = false;
            if (isDelayed) driver.Wake();
            await appending.ConfigureAwait(false);
            ShortLeases.OnCommitted(number);
            return EntryOutcome.Committed;
        }
        catch (Exception failure) when (failure is NotLeadingException or UndecidedException)
        {
            return failure is NotLeadingException ? EntryOutcome.Discarded : EntryOutcome.Unknown;
        }
        finally
        {
            driver.OwnEntries.TryRemove(entry.Bytes, out _);
            invalidated?.Dispose();
        }
    }

    Task<EntryOutcome> ICommitTerm.ReplicateAsync(Decision entry, bool maySync) => driver.WakeAfter(AppendAsync(entry, maySync));

    Task<EntryOutcome> ICommitTerm.ConfirmAsync(bool hasSeenUncommitted) => driver.WakeAfter(ConfirmAsync(hasSeenUncommitted));

    Task ICommitTerm.RecoverAsync() => driver.WakeAfter(Recovery.CatchUpAsync());

    Task? ICommitTerm.PrepareAsync(CommitBatch batch, out double clusterTime)
    {
        var work = time.TryRead(out clusterTime) ? Recovery.VerifyTablesAsync(batch) : time.NowAsync().AsTask();
        return work is null ? null : driver.WakeAfter(work);
    }

    private async ValueTask<IDisposable?> WaitForLeasesAsync(Decision entry, long notBeforeMs)
    {
        while (notBeforeMs - parts.Time.MonotonicMs() is > 0 and var leftMs)
            await Task.Delay(TimeSpan.FromMilliseconds(leftMs), parts.Time).ConfigureAwait(false);
        return await Leases.InvalidateAsync(entry.ChangedTables()).ConfigureAwait(false);
    }

    /// <summary>Waiting for lease holders before the queue lets writes to other tables pass.</summary>
    private async Task<Verdict> InvalidateAndProposeAsync(Proposal proposal, CancellationToken deadline)
    {
        var written = proposal.Request.Writes.Where(write => write.Mode is not (WriteMode.Check or WriteMode.Publish));
        using var invalidated = await Leases.InvalidateAsync(written.Select(write => write.Table)).ConfigureAwait(false);
        return await ProposeAsync(proposal, deadline).ConfigureAwait(false);
    }

    private Task<Verdict> ProposeAsync(Proposal proposal, CancellationToken deadline)
    {
        var waiter = new Waiter(proposal, this, deadline);
        if (!driver.Machine.Queue.TryAdd(waiter, out var needsStep))
            waiter.Fail(Refusal("has more writes waiting than it can take: try again in a moment"));
        else if (needsStep) driver.Wake(isSmallWrite: !waiter.IsExclusive && proposal.Request.Bytes <= CommitQueue.SmallBytes);
        return parts.AwaitVerdict(waiter.Outcome);
    }

    private async Task<EntryOutcome> ConfirmAsync(bool hasSeenUncommitted)
    {
        try
        {
            await (hasSeenUncommitted || !IsQuorumDistant ? lead.ConfirmAsync() : lead.ConfirmReadAsync()).ConfigureAwait(false);
            return EntryOutcome.Committed;
        }
        catch (NotLeadingException)
        {
            return EntryOutcome.Discarded;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "This node leaves the lead of the cluster to another voter, if there is one, because it {Reason}")]
    private static partial void LogUnfit(ILogger log, string reason);

    private sealed class Waiter(Proposal proposal, ICommitTerm term, CancellationToken deadline) : PendingProposal(proposal, term)
    {
        private readonly TaskCompletionSource<Verdict> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<Verdict> Outcome => _outcome.Task;

        public override bool IsAbandoned => deadline.IsCancellationRequested;

        public override void Answer(Verdict verdict)
        {
            if (verdict.Result is CommitResult.Written) Proposal.OnCommitted?.Invoke();
            _outcome.TrySetResult(verdict);
        }

        public override void Redirect() => Fail(new NotLeadingException());

        public override void LeaveInDoubt(string reason) => Fail(new UndecidedException(reason));

        public override void Fail(Exception failure) => _outcome.TrySetException(failure);
    }
}
