using Harper.Actors.Agreement;
using Harper.Actors.Consensus;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>One term of a leader. It stands for <c>LeaderCommits</c>, which connects the commit state machine to Raft.</summary>
internal sealed partial class SimulatedTerm(SimulatedCluster cluster, SimulatedVoter leader, long number) : ICommitTerm
{
    private const double CatchUpDeadlineMs = 4000;
    private const int ReclaimMs = 2000;
    private const string Redirected = "does not lead";

    /// <summary>An item without an entry only confirms the leadership.</summary>
    private readonly Queue<(Decision? Entry, TaskCompletionSource<EntryOutcome> Outcome)> _inFlight = new();
    private readonly CancellationTokenSource _ended = new();
    private readonly long _beganAt = (long)cluster.Time;
    private ReadLeaseRecord? _recorded;

    public GrantedReadLeases Leases { get; } =
        new(cluster.NextGuid(), leader.Machine.Decided.Leases with { Tables = [ListAppendWorkload.Table] }, (long)cluster.Time);

    public SimulatedVoter Leader => leader;

    public long Number => number;

    public string Group => "group";

    /// <summary>As far as its leader knows.</summary>
    public bool IsLeading => !_ended.IsCancellationRequested;

    public bool IsQuorumDistant { get; } = !cluster.Setup.Has(Feature.LocalQuorum) && cluster.Setup.Pick("distant", true, false);

    public bool PipelinesAppends => !cluster.Setup.Has(Feature.LocalQuorum);

    public bool IsIdle => _inFlight.Count == 0;

    /// <summary>The oldest item in flight is an entry, which a majority must store first.</summary>
    public bool AwaitsStorage => _inFlight.TryPeek(out var oldest) && oldest.Entry is not null;

    public List<ReadOnlyMemory<byte>> UncommittedEntries => [.. _inFlight.Select(item => item.Entry).OfType<Decision>().Select(entry => entry.Bytes)];

    private DecidedChanges Decided => leader.Machine.Decided;

    public LeaderLocks Locks => field ??= new(
        new LockSessions(number, number - 1, _beganAt + ReclaimMs) { HeadStartMs = IsQuorumDistant ? 0 : ReclaimMs / 2 },
        new VirtualTime(cluster), _ended.Token)
    {
        Resume = new VirtualTime(cluster).Queue,
    };

    public static OperationError Unavailable(string reason) => new(503, reason);

    public Guid NewId() => cluster.NextGuid();

    public void Tick()
    {
        Locks.Sweep();
        Leases.ForgetExpired((long)cluster.Time);
        if (IsLeading && cluster.Setup.Has(Feature.Sql)) Intents.Wake(leader.Node);
    }

    /// <summary>Passes a client's writes through the locks and the read leases. The message of a refusal for locks is its name.</summary>
    public async Task<Verdict> AdmitAsync(Proposal proposal)
    {
        try
        {
            return await Locks.DecideAsync(proposal, InvalidateAndDecideAsync);
        }
        catch (OperationError error) when (LockRefusals.Of(error) is { } refusal)
        {
            return Unwritten($"{refusal}");
        }
    }

    public async Task<long> RenewAsync(ReadLeaseRequest request)
    {
        var (validFrom, record) = (Leases.Renew(request, (long)cluster.Time), Leases.Record);
        var entry = ReferenceEquals(record, _recorded) ? null : Decision.Read(record.ToEntry(DatabaseName.Data).Bytes);
        _recorded = record;
        return await AppendAsync(entry) == EntryOutcome.Committed ? validFrom : 0;
    }

    public async Task<Verdict> DecideAsync(Proposal proposal)
    {
        var waiter = new Waiter(proposal, this);
        Assert.True(leader.Machine.Queue.TryAdd(waiter, out var needsStep));
        if (needsStep) leader.Wake();

        // The caller must not continue within the machine's step.
        await cluster.Calls.WaitAsync(() => waiter.Outcome.IsCompleted, double.PositiveInfinity, leader.Node);
        return Verdict.Read((await waiter.Outcome).Write().Span);
    }

    public async Task<Verdict> ReadIndexAsync()
    {
        if (await ConfirmAsync(hasSeenUncommitted: false) != EntryOutcome.Committed) throw new NotLeadingException();
        return Decided.ReadIndexIn(leader.Engine, Group, isWritable: leader.Node.RefusesWrites is null) is { } index
            ? Verdict.Current(index.Last, [])
            : await OrRedirectAsync(DecideAsync(Proposal.WithoutWrites(DatabaseName.Data, ProposalPurpose.Judge, [])));
    }

    public bool CommitNext(List<ReadOnlyMemory<byte>> log)
    {
        var (entry, outcome) = _inFlight.Dequeue();
        if (entry is not null)
        {
            log.Add(entry.Bytes);
            leader.Take(entry);
        }

        leader.Wake();
        return outcome.TrySetResult(EntryOutcome.Committed);
    }

    public void End()
    {
        if (!IsLeading) return;
        _ended.Cancel();
        foreach (var (entry, outcome) in _inFlight) outcome.SetResult(entry is null ? EntryOutcome.Discarded : EntryOutcome.Unknown);
        leader.Wake();
    }

    public OperationError Resign(string reason)
    {
        cluster.Note($"{leader.Node} resigns, because it {reason}");
        End();
        return Unavailable(reason).Unwritten();
    }

    public async Task RecoverAsync()
    {
        if (Decided.Last is null)
            await AppendAsync(new Decision(DatabaseName.Data, default, new Stamp(0, AgreedOrigin.Of(NewId())), Group, 0).With([]));
        var isReady = await cluster.Calls.WaitAsync(() => !IsLeading || Decided.IsAppliedIn(leader.Engine, Group), CatchUpDeadlineMs);
        leader.Wake();
        if (!isReady) throw Resign("lacks commits");
    }

    /// <summary>A leader whose clock has jumped uses the time of the majority.</summary>
    public Task? PrepareAsync(CommitBatch batch, out double clusterTime)
    {
        clusterTime = Math.Abs(leader.Node.Skew) < SimulatedCluster.Second ? leader.Node.Now : cluster.Time;
        return null;
    }

    public Task<EntryOutcome> ReplicateAsync(Decision entry, bool maySync) => AppendAsync(entry);

    public Task<EntryOutcome> ConfirmAsync(bool hasSeenUncommitted) => AppendAsync(null);

    private static Verdict Unwritten(string reason) =>
        new(new Stamp(0, new NodeName("none")), new CommitResult.Rejected(CommitRejection.Stopping, reason));

    private async Task<Verdict> InvalidateAndDecideAsync(Proposal proposal)
    {
        var table = ListAppendWorkload.Table;
        if (!proposal.Request.Writes.Any(write => write.Table == table && write.Mode != WriteMode.Check)) return await DecideAsync(proposal);
        var notice = Leases.Invalidate(table);
        try
        {
            await cluster.Calls.WaitAsync(() => Leases.UnseenUntil(notice) <= cluster.Time, Leases.UnseenUntil(notice) - cluster.Time);
            return await DecideAsync(proposal);
        }
        finally
        {
            if (IsLeading) Leases.Revalidate(table, Decided.Last?.Last ?? default);
        }
    }

    private Task<EntryOutcome> AppendAsync(Decision? entry)
    {
        if (!IsLeading) return Task.FromResult(EntryOutcome.Discarded);
        if (entry is not null && _inFlight.Any(item => item.Entry is not null)) cluster.Reach(Branch.EntriesPipelined);
        var outcome = new TaskCompletionSource<EntryOutcome>();
        _inFlight.Enqueue((entry, outcome));
        return outcome.Task;
    }

    private sealed class Waiter(Proposal proposal, ICommitTerm term) : PendingProposal(proposal, term)
    {
        private readonly TaskCompletionSource<Verdict> _outcome = new();

        public Task<Verdict> Outcome => _outcome.Task;

        public override void Answer(Verdict verdict)
        {
            if (verdict.Result is CommitResult.Written) Proposal.OnCommitted?.Invoke();
            _outcome.SetResult(verdict);
        }

        /// <summary>The client is told that nothing was written, so the oracles hold the machine to that.</summary>
        public override void Redirect() => Answer(Unwritten(Redirected));

        public override void LeaveInDoubt(string reason) => Fail(Unavailable(reason));

        public override void Fail(Exception failure) => _outcome.SetException(failure);
    }
}
