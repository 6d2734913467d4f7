using System.Collections.Immutable;
using Harper.Actors.Consensus;
using Harper.Core.Agreement;
using Harper.Core.Commit;

namespace Harper.Actors.Agreement;

/// <summary>The locks of SQL while this node leads, and the gate at which all writes to agreed tables meet them (ADR 36). Any thread may use it.</summary>
/// <param name="mayHaveHolders">An earlier leader may have granted locks that other nodes still hold.</param>
internal sealed class LeaderLocks(ILeadership lead, bool mayHaveHolders)
{
    /// <summary>How long sessions have to claim their locks from a new leader.</summary>
    private const int ReclaimMs = 2000;

    /// <summary>A request that waits is answered after this time, and asks again.</summary>
    private const int PollMs = 500;

    /// <summary>The waiters of a long queue ask less often. They only do so to renew their leases, since a grant is sent at once.</summary>
    private const int PollMsPerWaiter = 20, LongestPollMs = 2000;

    /// <summary>How long a write of another road than SQL waits. Its node gives the leader twice as long to answer.</summary>
    private const int WritePatienceMs = 4000;

    private readonly Lock _gate = new();
    private readonly LockSessions _sessions = Open(lead, mayHaveHolders);
    private readonly LinkedList<Admitted> _admitted = [];
    private long _sweptAt = NowMs;

    public int Waiters
    {
        get
        {
            lock (_gate) return _sessions.Queues.Waiters;
        }
    }

    private static long NowMs => Environment.TickCount64;

    public List<LockStatus> List()
    {
        lock (_gate) return lead.Lost.IsCancellationRequested ? [] : _sessions.List();
    }

    /// <inheritdoc cref="IAgreedMachine.TryExport"/>
    public bool TryExport(out ReadOnlyMemory<byte> state)
    {
        lock (_gate)
        {
            state = _sessions.Export();
            return NowMs >= _sessions.OpensAtMs && _admitted.Count == 0;
        }
    }

    /// <inheritdoc cref="LockSessions.Hear"/>
    public void Hear(LockRequest request)
    {
        lock (_gate) _sessions.Hear(request, NowMs);
    }

    /// <summary>Goes by the time of the sweep before. So sessions can still renew their locks after a stall of this node.</summary>
    public void Sweep()
    {
        lock (_gate)
        {
            _sessions.Sweep(_sweptAt);
            _sweptAt = NowMs;
        }
    }

    /// <summary>Answers a request without writes, once the writes are decided that had passed the granted locks before.</summary>
    public async Task<LockGrant> AskAsync(LockRequest request)
    {
        var (refusal, session, served) = Ask(request, mayWait: true);
        if (served is not null)
        {
            await WaitAsync(served, PollInterval(session)).ConfigureAwait(false);
            (refusal, session, _) = Ask(request, mayWait: false);
        }

        if (refusal is { } refused) throw refused.ToError();
        List<Task>? earlier = null;
        bool hasCredit;
        lock (_gate)
        {
            foreach (var writes in _admitted)
                if (writes.ExcludesAny(request.Wanted)) (earlier ??= []).Add(writes.Ended);
            hasCredit = _sessions.TryGiveCredit(session, request);
        }

        if (earlier is not null) await Task.WhenAll(earlier).ConfigureAwait(false);
        return new LockGrant(ReadIndex.None) { IsServed = true, Term = lead.Term, HasCredit = hasCredit, Groups = session.TakenGroups };
    }

    /// <summary>Grants locks that are free. After null, <see cref="AskAsync"/> answers the same request.</summary>
    public LockGrant? TryGrant(LockRequest request)
    {
        lock (_gate)
        {
            if (!_sessions.CanGrantAtOnce(request, NowMs)) return null;
            foreach (var writes in _admitted)
                if (writes.ExcludesAny(request.Wanted)) return null;
            if (_sessions.Ask(request, NowMs, out var session) is { } refusal) throw refusal.ToError();
            return new LockGrant(ReadIndex.None) { IsServed = true, Term = lead.Term, HasCredit = _sessions.TryGiveCredit(session, request) };
        }
    }

    /// <inheritdoc cref="LockSessions.TryAdd"/>
    public bool TryAdd(LockRequest granted, ImmutableArray<WantedLock> batch)
    {
        lock (_gate) return !_admitted.Any(writes => writes.ExcludesAny(batch)) && _sessions.TryAdd(granted, batch, NowMs);
    }

    /// <summary>A new leader cannot tell until the sessions have reclaimed their locks.</summary>
    public bool AreFree(IEnumerable<WantedLock> locks)
    {
        lock (_gate) return NowMs >= _sessions.OpensAtMs && _sessions.Admits(null, locks);
    }

    /// <summary>Has writes decided that no lock of another stands against.</summary>
    public async Task<Verdict> DecideAsync(Proposal proposal, Func<Proposal, Task<Verdict>> decide)
    {
        var (writes, deadline) = (new Admitted(this, proposal, []), NowMs + WritePatienceMs);
        if (proposal.Request.Locks is { } request)
        {
            writes.Session = AdmitOfSession(writes, request);
            var verdict = await DecideAdmittedAsync(writes, decide).ConfigureAwait(false);
            return writes.IsBlocked ? throw LockRefusal.Busy.ToError() : verdict;
        }

        do
        {
            if (!TryAdmit(writes, null) && !await TryAdmitLaterAsync(writes, deadline).ConfigureAwait(false)) continue;
            var verdict = await DecideAdmittedAsync(writes, decide).ConfigureAwait(false);
            if (!writes.IsBlocked) return verdict;
            writes = writes.NextAttempt();
        }
        while (NowMs < deadline);

        throw Rounds.Unwritten("a transaction of SQL has locked one of the records, or their table: try again when it has ended");
    }

    private static LockSessions Open(ILeadership lead, bool mayHaveHolders)
    {
        if (lead.Handover is not { } handover || handover.States.Find(each => each.Topic == AgreedTopic.Tables) is not { Bytes: var state })
            return new LockSessions(lead.Term, lead.EarlierTerm, mayHaveHolders ? NowMs + ReclaimMs : 0);
        var sessions = new LockSessions(lead.Term, lead.EarlierTerm, opensAtMs: 0);
        sessions.Import(state.Span, NowMs);
        return sessions;
    }

    private async Task<Verdict> DecideAdmittedAsync(Admitted writes, Func<Proposal, Task<Verdict>> decide)
    {
        var (proposal, session, request) = (writes.Proposal, writes.Session, writes.Proposal.Request.Locks);
        if (request is null or { IsOptimistic: true }) proposal = proposal with { Request = proposal.Request with { Gate = writes } };
        Verdict? verdict = null;
        try
        {
            return verdict = await decide(proposal).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _admitted.Remove(writes.Place);
                writes.End();
                session?.HeardAtMs = NowMs;
                if (session is not null && request!.Step == LockStep.Commit && verdict?.Result is CommitResult.Written)
                    _sessions.EndTransaction(session, request);
            }
        }
    }

    private long PollInterval(LockSession session)
    {
        if (_sessions.OpensAtMs - NowMs is > 0 and < PollMs and var opensIn) return opensIn;
        lock (_gate)
        {
            return session.NeedsDeadlockCheck ? PollMs
                : Math.Clamp(_sessions.Queues.QueueLength(session) * PollMsPerWaiter, PollMs, LongestPollMs);
        }
    }

    private (LockRefusal? Refusal, LockSession Session, Task? Served) Ask(LockRequest request, bool mayWait)
    {
        lock (_gate)
        {
            var refusal = _sessions.Ask(request, NowMs, out var session);
            if (refusal != LockRefusal.Waiting || !mayWait) return (refusal, session, null);
            var served = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            session.Waking = () => served.TrySetResult();
            return (refusal, session, served.Task);
        }
    }

    /// <summary>A session waits for locks by requests of its own, which its client can cancel.</summary>
    /// <returns>Null: it holds no locks.</returns>
    private LockSession? AdmitOfSession(Admitted writes, LockRequest request)
    {
        lock (_gate)
        {
            LockSession? session = null;
            if (request.HoldsAny && _sessions.Ask(request, NowMs, out session) is { } refusal) throw refusal.ToError();
            var mustWait = !request.HoldsAny && NowMs < _sessions.OpensAtMs;
            return !mustWait && TryAdmit(writes, session) ? session : throw LockRefusal.Busy.ToError();
        }
    }

    private bool TryAdmit(Admitted writes, LockSession? session)
    {
        lock (_gate)
        {
            if (_sessions.Queues.Count > 0 && !_sessions.Admits(session, writes.Needed)) return false;
            Admit(writes);
            return true;
        }
    }

    private void Admit(Admitted writes)
    {
        if (NowMs < _sessions.OpensAtMs) _sessions.NoteWrites(writes.Needed, NowMs);
        _admitted.AddLast(writes.Place);
    }

    /// <summary>The writes stand in line for their locks, and give them back at once. So many that have waited for one row share a round.</summary>
    /// <returns>False if the time is up, or if they left the queue to resolve a deadlock.</returns>
    private async Task<bool> TryAdmitLaterAsync(Admitted writes, long deadline)
    {
        var served = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var owner = new LockOwner { Served = served.SetResult };
        lock (_gate) _sessions.Queues.Ask(owner, writes.Needed);
        while (true)
        {
            await WaitAsync(served.Task, Math.Clamp(deadline - NowMs, 0, PollMs)).ConfigureAwait(false);
            lock (_gate)
            {
                var givesUp = NowMs >= deadline || _sessions.Queues.IsDeadlocked(owner);
                var isServed = owner.Awaited.Count == 0;
                if (!isServed && !givesUp) continue;
                if (isServed) Admit(writes);
                _sessions.Queues.Withdraw(owner);
                return isServed;
            }
        }
    }

    private async Task WaitAsync(Task served, long milliseconds)
    {
        await served.WaitAsync(TimeSpan.FromMilliseconds(milliseconds), lead.Closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (lead.Closing.IsCancellationRequested) throw new NotLeadingException();
    }

    /// <summary>Writes that have passed the gate, and are not decided yet. What only locks need is made when one asks, under the gate.</summary>
    /// <param name="ofConstraints">The locks that earlier dry runs have found.</param>
    private sealed class Admitted(LeaderLocks leader, Proposal proposal, List<WantedLock> ofConstraints) : ILockGate
    {
        /// <summary>Comparing this many locks costs less than hashing them.</summary>
        private const int MaxScanned = 32;

        private TaskCompletionSource? _ended;
        private Dictionary<LockName, int>? _exclusions;

        public LinkedListNode<Admitted> Place => field ??= new(this);

        public Proposal Proposal => proposal;

        public LockSession? Session { get; set; }

        public bool IsBlocked { get; private set; }

        /// <summary>The right to commit stays last, so that nobody waits for a row while holding it.</summary>
        public IEnumerable<WantedLock> Needed => ofConstraints is [] ? OfWrites
            : OfWrites.Concat(ofConstraints).Distinct().OrderBy(one => one.Name.Kind == LockKind.Commits);

        public Task Ended => (_ended ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

        private List<WantedLock> OfWrites => field ??= [.. WantedLock.ToCommit(proposal.Database, proposal.Request.Writes)];

        public void End() => _ended?.SetResult();

        public Admitted NextAttempt() => new(leader, proposal, ofConstraints);

        public bool ExcludesAny(ImmutableArray<WantedLock> locks)
        {
            foreach (var (name, mode) in locks)
                if (mode.IsAmong(ExclusionsOf(name))) return true;
            return false;
        }

        public bool TryPass(RequiredLocks required)
        {
            if (IsBlocked || required.Held is []) return !IsBlocked;
            var cascaded = required.Held.Where(one => one.Purpose == LockPurpose.Action).Select(one => one.Table.Name).Distinct();
            List<WantedLock> found =
            [
                .. required.Held.Concat(required.Conflicts).Select(one => one.Wanted),
                .. cascaded.Select(table => WantedLock.OfCommits(proposal.Database, table, LockMode.RowExclusive)),
            ];
            lock (leader._gate)
            {
                IsBlocked = found.Exists(one => !leader._sessions.Queues.IsFree(Session, one) && !HasPassed(one));
                if (!IsBlocked) leader._sessions.NoteWrites(found, NowMs);
                ofConstraints.AddRange(found);
                _exclusions = null;
            }

            return !IsBlocked;
        }

        /// <summary>Whoever was granted such a lock since then is waiting for these writes.</summary>
        private bool HasPassed(WantedLock wanted) => (wanted.Mode.Exclusions() & ~ExclusionsOf(wanted.Name)) == 0;

        private int ExclusionsOf(LockName locked)
        {
            if (ofConstraints is [] && OfWrites.Count <= MaxScanned)
            {
                var excluded = 0;
                foreach (var (name, mode) in OfWrites)
                    if (name.Item == locked.Item && name == locked) excluded |= mode.Exclusions();
                return excluded;
            }

            if (_exclusions is null)
            {
                _exclusions = [];
                foreach (var (name, mode) in OfWrites.Concat(ofConstraints))
                    _exclusions[name] = _exclusions.GetValueOrDefault(name) | mode.Exclusions();
            }

            return _exclusions.GetValueOrDefault(locked);
        }
    }
}
