using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Harper.Actors.Consensus;
using Harper.Actors.Dispatch;
using Harper.Core.Agreement;
using Harper.Core.Commit;

namespace Harper.Actors.Agreement;

/// <summary>The locks of SQL while this node leads, and the gate at which all writes to agreed tables meet them (ADR 36). Any thread may use it.</summary>
/// <param name="closing">Ends all waits, so that their requests go to the next leader.</param>
internal sealed class LeaderLocks(LockSessions sessions, TimeProvider time, CancellationToken closing)
{
    /// <summary>How long sessions have to claim their locks from a new leader. In a local network, it grants others after half of that.</summary>
    private const int ReclaimMs = 2000;

    /// <summary>A request that waits is answered after this time, and asks again.</summary>
    private const int PollMs = 500;

    /// <summary>The waiters of a long queue ask less often. They only do so to renew their leases, since a grant is sent at once.</summary>
    private const int PollMsPerWaiter = 20, LongestPollMs = 2000;

    /// <summary>How long a write of another road than SQL waits. Its node gives the leader twice as long to answer.</summary>
    private const int WritePatienceMs = 4000;

    private readonly Lock _gate = new();
    private readonly LockSessions _sessions = sessions;
    private readonly LinkedList<Admitted> _admitted = [];
    private List<WantedLock>? _spareLocks;
    private long _sweptAt = time.MonotonicMs();

    /// <summary>Continues a request that has waited. It is called under a lock, so it must only queue the work.</summary>
    public Action<IThreadPoolWorkItem> Resume { get; init; } = Wakeup.OnThreadPool;

    public int Waiters
    {
        get
        {
            lock (_gate) return _sessions.Queues.Waiters;
        }
    }

    private long NowMs => time.MonotonicMs();

    public static LeaderLocks Open(ILeadership lead, AgreementParts parts)
    {
        // An earlier leader may have granted locks that other nodes still hold.
        var mayHaveHolders = lead.EarlierTerm > 0 && parts.Others.All.Count > 0;
        var (now, transferred) = (parts.Time.MonotonicMs(), lead.Handover?.States.Find(each => each.Topic == AgreedTopic.Tables));
        var opensAt = mayHaveHolders && transferred is null ? now + ReclaimMs : 0;
        var sessions = new LockSessions(lead.Term, lead.EarlierTerm, opensAt) { HeadStartMs = lead.IsQuorumDistant ? 0 : ReclaimMs / 2 };
        if (transferred is { Bytes: var state }) sessions.Import(state.Span, now);
        return new LeaderLocks(sessions, parts.Time, lead.Closing) { Resume = parts.ResumeWaiter };
    }

    public List<LockStatus> List()
    {
        lock (_gate) return closing.IsCancellationRequested ? [] : _sessions.List();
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
            foreach (var writes in _admitted) writes.CopySessionLocks();
            _sessions.Sweep(_sweptAt);
            _sweptAt = NowMs;
        }
    }

    /// <summary>Answers a request without writes, once the writes are decided that had passed the granted locks before.</summary>
    public async ValueTask<LockGrant> AskAsync(LockRequest request)
    {
        for (var mayWait = true; ; mayWait = false)
        {
            var answer = Ask(request, mayWait, out var pending, out var pollMs);
            if (answer is null)
            {
                await WaitAsync(pending!, pollMs).ConfigureAwait(false);
                continue;
            }

            if (pending is not null) await pending.ConfigureAwait(false);
            return answer;
        }
    }

    /// <inheritdoc cref="LockSessions.TryAdd"/>
    public bool TryAdd(LockRequest granted, ImmutableArray<WantedLock> batch)
    {
        lock (_gate) return !_admitted.Any(writes => writes.ExcludesAny(batch)) && _sessions.TryAdd(granted, batch, NowMs);
    }

    /// <summary>A new leader cannot tell until the sessions have reclaimed their locks.</summary>
    public bool AreFree(ReadOnlySpan<WantedLock> locks)
    {
        lock (_gate) return NowMs >= _sessions.OpensAtMs && _sessions.Admits(null, locks);
    }

    /// <summary>Has writes decided that no lock of another stands against.</summary>
    public async Task<Verdict> DecideAsync(Proposal proposal, Func<Proposal, Task<Verdict>> decide)
    {
        var (writes, deadline) = (new Admitted(this, proposal, []), NowMs + WritePatienceMs);
        var request = proposal.Request.Locks;
        do
        {
            if (request is not null) AdmitOfSession(writes, request);
            else if (!TryAdmit(writes) && !await TryAdmitLaterAsync(writes, deadline).ConfigureAwait(false)) continue;
            var gated = request is null or { IsOptimistic: true } ? proposal.Request with { Gate = writes } : proposal.Request;
            Verdict? verdict = null;
            try
            {
                verdict = await decide(proposal with { Request = gated, OnCommitted = writes.OnCommitted }).ConfigureAwait(false);
            }
            finally
            {
                writes.End(isWritten: verdict?.Result is CommitResult.Written);
            }

            if (!writes.IsBlocked) return verdict;
            writes = request is null ? writes.NextAttempt() : throw LockRefusal.Busy.ToError();
        }
        while (NowMs < deadline);

        throw LeaderCommits.Unwritten("a transaction of SQL has locked one of the records, or their table: try again when it has ended");
    }

    private long PollInterval(LockSession session, long now)
    {
        if ((now < _sessions.GrantsAtMs ? _sessions.GrantsAtMs : _sessions.OpensAtMs) - now is > 0 and < PollMs and var opensIn) return opensIn;
        return session.NeedsDeadlockCheck ? PollMs : Math.Clamp(_sessions.Queues.QueueLength(session) * PollMsPerWaiter, PollMs, LongestPollMs);
    }

    /// <param name="pending">The writes that a grant has to wait for, or without an answer, the wait for the locks.</param>
    private LockGrant? Ask(LockRequest request, bool mayWait, out Task? pending, out long pollMs)
    {
        (pending, pollMs) = (null, 0);
        lock (_gate)
        {
            var now = NowMs;
            if (AskSessions(request, now, out var session) is { } refusal)
            {
                if (refusal != LockRefusal.Waiting || !mayWait) return LockGrant.Refused(refusal);
                var served = new Wakeup(Resume);
                (session.Waking, pending, pollMs) = (served.Set, served.Task, PollInterval(session, now));
                return null;
            }

            List<Task>? earlier = null;
            foreach (var writes in _admitted)
                if (writes.ExcludesAny(request.Wanted)) (earlier ??= []).Add(writes.WhenEnded());
            if (earlier is not null) pending = Task.WhenAll(earlier);

            // A claim could not be checked against what is taken on credit.
            var hasCredit = now >= _sessions.OpensAtMs && _sessions.TryGiveCredit(session, request);
            return new LockGrant(ReadIndex.None) { IsServed = true, Term = _sessions.Term, HasCredit = hasCredit, Groups = session.TakenGroups };
        }
    }

    /// <summary>A session that has given up on its commit releases its locks, but that commit may still take effect.</summary>
    private LockRefusal? AskSessions(LockRequest request, long now, out LockSession session)
    {
        foreach (var writes in _admitted)
            if (writes.SessionId == request.Session) writes.CopySessionLocks();
        return _sessions.Ask(request, now, out session);
    }

    /// <summary>A session waits for locks by requests of its own, which its client can cancel.</summary>
    private void AdmitOfSession(Admitted writes, LockRequest request)
    {
        lock (_gate)
        {
            LockSession? session = null;
            if (request.HoldsAny && AskSessions(request, NowMs, out session) is { } refusal) throw refusal.ToError();
            writes.Session = session;
            if ((!request.HoldsAny && NowMs < _sessions.GrantsAtMs) || !TryAdmit(writes)) throw LockRefusal.Busy.ToError();
        }
    }

    private bool TryAdmit(Admitted writes)
    {
        lock (_gate)
        {
            if (_sessions.Queues.Count > 0 && !_sessions.Admits(writes.Session, writes.Needed)) return false;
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
        var served = new Wakeup(Resume);
        var owner = new LockOwner { Waking = served.Set };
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
        await served.WaitAsync(TimeSpan.FromMilliseconds(milliseconds), time, closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (closing.IsCancellationRequested) throw new NotLeadingException();
    }

    /// <summary>Writes that have passed the gate, and are not decided yet. What only locks need is made when one asks, under the gate.</summary>
    /// <param name="ofConstraints">The locks that earlier dry runs have found.</param>
    private sealed class Admitted(LeaderLocks leader, Proposal proposal, List<WantedLock> ofConstraints) : ILockGate
    {
        /// <summary>Comparing this many locks costs less than hashing them.</summary>
        private const int MaxScanned = 128;

        private Action? _onEnded;
        private List<WantedLock>? _ofWrites;
        private Dictionary<LockName, int>? _exclusions;
        private bool _hasSessionLocks;

        public LinkedListNode<Admitted> Place => field ??= new(this);

        public LockSession? Session { get; set; }

        public Guid? SessionId => proposal.Request.Locks?.Session;

        public bool IsBlocked { get; private set; }

        /// <summary>The right to commit stays last, so that nobody waits for a row while holding it.</summary>
        public ReadOnlySpan<WantedLock> Needed => ofConstraints is [] ? CollectionsMarshal.AsSpan(OfWrites)
            : OfWrites.Concat(ofConstraints).Distinct().OrderBy(one => one.Name.Kind == LockKind.Commits).ToArray();

        private List<WantedLock> OfWrites =>
            _ofWrites ??= WantedLock.ToCommit(proposal.Database, proposal.Request.Writes, Interlocked.Exchange(ref leader._spareLocks, null));

        /// <summary>Each waiter gets its own task. A shared one would resume all but the first on the thread pool, bypassing <see cref="Resume"/>.</summary>
        public Task WhenEnded()
        {
            var ended = new Wakeup(leader.Resume);
            _onEnded += ended.Set;
            return ended.Task;
        }

        public void OnCommitted() => End(isWritten: true);

        /// <summary>Only the first call counts.</summary>
        public void End(bool isWritten)
        {
            lock (leader._gate)
            {
                if (Place.List is null) return;
                leader._admitted.Remove(Place);
                if (_ofWrites is { Capacity: <= MaxScanned }) (leader._spareLocks, _ofWrites) = (_ofWrites, null);
                _onEnded?.Invoke();
                if (Session is null) return;
                Session.HeardAtMs = leader.NowMs;
                if (isWritten && proposal.Request.Locks is { Step: LockStep.Commit } commit) leader._sessions.EndTransaction(Session, commit);
            }
        }

        /// <summary>Whoever is granted one of these locks from now on waits until the writes are decided.</summary>
        public void CopySessionLocks()
        {
            if (_hasSessionLocks || Session is null) return;
            ofConstraints.AddRange(Session.Batches.SelectMany(batch => batch));
            (_hasSessionLocks, _exclusions) = (true, null);
        }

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
                if (!IsBlocked) leader._sessions.NoteWrites(CollectionsMarshal.AsSpan(found), leader.NowMs);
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
                foreach (ref readonly var one in CollectionsMarshal.AsSpan(OfWrites))
                    if (one.Name == locked) excluded |= one.Mode.Exclusions();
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
