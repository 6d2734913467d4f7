using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Agreement;

/// <summary>
/// The locks that one session of SQL holds in the cluster (ADR 36). It renews them, and claims them from a new leader. The session calls it from one thread
/// at a time, beside the renewal.
/// </summary>
internal sealed class LockHolder(ILockService service, Guid id)
{
    /// <summary>So often a silent session asks, that it finds a new leader while that takes claims.</summary>
    private const int RenewalMs = 300;

    /// <summary>How often a request is repeated whose answer was lost.</summary>
    private const int MostRepeats = 3;

    /// <summary>Room for this many is kept between transactions.</summary>
    private const int UsualLocks = 512;

    /// <summary>Comparing this many locks costs less than hashing them.</summary>
    private const int MaxScanned = 32;

    /// <summary>A release that takes longer is left to the renewal.</summary>
    private static readonly TimeSpan ReleasePatience = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly List<ImmutableArray<WantedLock>> _batches = [];

    /// <summary>For each lock of the transaction, the modes that others cannot have.</summary>
    private readonly Dictionary<LockName, int> _exclusions = [];

    /// <summary>How often each was taken.</summary>
    private readonly Dictionary<WantedLock, int> _ofSession = [];
    private DatabaseName _database;
    private long _number, _term, _sentAt, _heardAt, _releases, _toldReleases;
    private bool _isRenewing, _wantsCredit, _hasWholeTable;

    /// <summary>One request is under way at a time, because each says all that is held.</summary>
    private bool _isAsking;
    private Action? _onTurnEnded;

    /// <summary>Is cancelled to abandon the renewal in flight, which then counts as a lost message.</summary>
    private volatile TaskCompletionSource<LockGrant>? _overtaken;

    /// <summary>The database in which the session has <see cref="LockKind.Credit"/>; null: none.</summary>
    private DatabaseName? _credit;

    /// <summary>So many of the last batches were taken on credit, and the leader may not know them.</summary>
    private int _untold;

    /// <summary>Each comes with a row's lock, so they do not count towards the limit.</summary>
    private int _writeIntents;

    /// <summary>How many batches the transaction has. A savepoint keeps this number.</summary>
    public int Depth => _batches.Count;

    /// <summary>Identifies the session at the leader.</summary>
    public Guid SessionId => id;

    public int CountOfTransaction => _exclusions.Count - _writeIntents;

    public int CountOfSession => _ofSession.Count;

    public bool HoldsAny => Depth > 0 || CountOfSession > 0;

    /// <summary>It stays so until the transaction ends.</summary>
    public bool HasLostOfTransaction { get; private set; }

    public bool HasLostOfSession { get; private set; }

    /// <summary>The renewal may learn of a loss while a request waits for its turn. That request would then name no locks, and pass.</summary>
    public bool HasLost => HasLostOfTransaction || HasLostOfSession;

    private long NowMs => service.Time.MonotonicMs();

    /// <summary>The leader may hold more for this session than it should.</summary>
    private bool OwesRelease => _releases != _toldReleases;

    /// <summary>Whether the transaction has this lock in this mode or a stronger one, or its whole table.</summary>
    public bool Has(WantedLock wanted)
    {
        lock (_gate) return Covers(wanted);
    }

    /// <summary>Leaves out duplicates, and what the transaction has.</summary>
    public ImmutableArray<WantedLock> Missing(ImmutableArray<WantedLock> wanted)
    {
        lock (_gate)
        {
            if (wanted.Length > MaxScanned) return [.. wanted.Where(one => !Covers(one)).Distinct()];
            Span<int> places = stackalloc int[MaxScanned];
            var count = 0;
            for (var place = 0; place < wanted.Length; place++)
                if (!Covers(wanted[place]) && !wanted.AsSpan(0, place).Contains(wanted[place])) places[count++] = place;
            if (count == wanted.Length) return wanted;
            var missing = new WantedLock[count];
            for (var i = 0; i < count; i++) missing[i] = wanted[places[i]];
            return ImmutableCollectionsMarshal.AsImmutableArray(missing);
        }
    }

    /// <summary>Waits for locks as the request says, and then for the commits that their grant names.</summary>
    /// <param name="onWaiting">Is called whenever the leader says that the request still waits. It may throw.</param>
    /// <returns>A grant, or a refusal that is final.</returns>
    public async ValueTask<LockGrant> TakeAsync(DatabaseName database, LockRequest request, Action? onWaiting, CancellationToken cancellation)
    {
        if (request.Step == LockStep.TakeForSession && TryTakeAgain(request.Wanted[0])) return new LockGrant(ReadIndex.None) { IsServed = true };
        LockGrant? answer = null;
        long number;
        await BeginTurnAsync(cancellation).ConfigureAwait(false);
        try
        {
            _database = database;
            answer = HasLost ? LockGrant.Refused(LockRefusal.Lost) : await AskAsync(request, onWaiting, cancellation).ConfigureAwait(false);
            number = _number;
            if (answer.IsServed) Add(request, answer);
            if (answer.HasKeyLocks) Add(new LockRequest(LockStep.Take) { Wanted = request.Draw!.KeyLocks(database, answer.Values) }, answer);
        }
        finally
        {
            // The request may still stand in a queue, or have been granted.
            if (answer is not { Refusal: null }) lock (_gate) _releases++;
            EndTurn();
        }

        await service.WaitForAsync(database, answer.Index, cancellation).ConfigureAwait(false);
        lock (_gate)
        {
            if (answer.HasCredit && _number == number) _credit = database;
        }

        return answer;
    }

    /// <summary>Takes the locks of a writer on its tables without a question. False: the leader must be asked for them.</summary>
    public bool TryTakeOnCredit(DatabaseName database, ImmutableArray<WantedLock> wanted)
    {
        if (Depth == 0) return false;
        foreach (var one in wanted)
            if (!one.IsOfWriter || one.Name.Database != database) return false;
        lock (_gate)
        {
            // Credit makes changes of schema wait, so only a session that has once had a use for it asks for it.
            _wantsCredit = true;
            if (_credit != database) return false;
            _batches.Add(wanted);
            _untold++;
            Note(wanted);
            return true;
        }
    }

    /// <summary>Keeps the renewal from sending until <see cref="EndTurn"/>. A request renews the locks too, so it abandons a slow renewal.</summary>
    public async ValueTask BeginTurnAsync(CancellationToken cancellation)
    {
        while (TryBeginTurn() is { } running)
        {
            _overtaken?.TrySetCanceled(CancellationToken.None);
            await running.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    public void EndTurn()
    {
        Action? ended;
        bool startsRenewing;
        lock (_gate)
        {
            (ended, _onTurnEnded, _isAsking) = (_onTurnEnded, null, false);
            startsRenewing = !_isRenewing && (HoldsAny || OwesRelease);
            _isRenewing |= startsRenewing;
        }

        if (startsRenewing) _ = RenewWhileHoldingAsync();
        ended?.Invoke();
    }

    /// <summary>Within a turn: numbers a request, and adds what the session holds. The leader takes writes only while that is held.</summary>
    /// <param name="request">Is completed in place the first time, so sessions must not share it.</param>
    public LockRequest Next(LockRequest request)
    {
        lock (_gate)
        {
            (_credit, _sentAt) = (null, NowMs);
            var sent = request.Step == LockStep.Reclaim ? Depth : _untold;

            // A leader in this process may still refer to a request that was sent.
            var next = request.Number == 0 ? request : request with { };
            (next.Session, next.Number, next.Term, next.Depth) = (id, ++_number, _term, Depth);
            next.WantsCredit = _wantsCredit && request.Step == LockStep.Take;
            next.OfSession = _ofSession.Count == 0 ? [] : [.. _ofSession.Keys];
            next.Batches = sent == 0 ? [] : [.. CollectionsMarshal.AsSpan(_batches)[^sent..]];
            return next;
        }
    }

    /// <summary>Within a turn: the writes that were sent with a request are committed.</summary>
    /// <param name="wasRetried">The leader may only have recalled an earlier attempt, and kept the locks.</param>
    public void OnWritten(LockRequest request, bool wasRetried)
    {
        if (request.HoldsAny) _heardAt = _sentAt;
        if (request.Step != LockStep.Commit) return;
        if (wasRetried) ReleaseTo(0);
        else lock (_gate) Forget(depth: 0);
    }

    /// <summary>Within a turn: handles <see cref="LockRefusal.NewLeader"/>. Afterwards, <see cref="HasLost"/> may be set.</summary>
    public ValueTask<LockGrant> ReclaimAsync(CancellationToken cancellation) => AskAsync(new LockRequest(LockStep.Reclaim), null, cancellation);

    /// <summary>Handles <see cref="LockRefusal.Lost"/>.</summary>
    public LockGrant Lose()
    {
        lock (_gate)
        {
            (HasLostOfTransaction, HasLostOfSession) = (HasLostOfTransaction || Depth > 0, HasLostOfSession || CountOfSession > 0);
            ReleaseTo(0);
            ReleaseAllOfSession();
        }

        return LockGrant.Refused(LockRefusal.Lost);
    }

    /// <summary>Gives up the later batches of the transaction. <see cref="TellReleasesAsync"/> or the next request tells the leader.</summary>
    public void ReleaseTo(int depth)
    {
        lock (_gate)
        {
            if (Depth > depth) _releases++;
            Forget(depth);
        }
    }

    public void EndTransaction()
    {
        lock (_gate)
        {
            ReleaseTo(0);
            HasLostOfTransaction = false;
        }
    }

    /// <summary>False: the session does not hold it.</summary>
    public bool ReleaseOfSession(WantedLock held)
    {
        lock (_gate)
        {
            if (!_ofSession.Remove(held, out var times)) return false;
            if (times > 1) _ofSession[held] = times - 1;
            else _releases++;
            return true;
        }
    }

    public void ReleaseAllOfSession()
    {
        lock (_gate)
        {
            if (_ofSession.Count > 0) _releases++;
            _ofSession.Clear();
        }
    }

    /// <summary>Called before the client is answered, so that whoever it tells finds the locks free.</summary>
    public ValueTask TellReleasesAsync()
    {
        return OwesRelease ? TellAsync() : default;

        async ValueTask TellAsync() =>
            await RenewAsync().WaitAsync(ReleasePatience, service.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Returns null if the caller has the turn, and otherwise the end of the running one.</summary>
    private Task? TryBeginTurn()
    {
        lock (_gate)
        {
            if (!_isAsking)
            {
                _isAsking = true;
                return null;
            }

            // A shared task would resume all waiters but the first on the thread pool, in no fixed order.
            var ended = new TaskCompletionSource();
            _onTurnEnded += ended.SetResult;
            return ended.Task;
        }
    }

    private bool Covers(in WantedLock wanted) => Holds(wanted) || (_hasWholeTable && Holds(wanted.Escalated()));

    private bool Holds(in WantedLock wanted) => _exclusions.TryGetValue(wanted.Name, out var held) && (wanted.Mode.Exclusions() & ~held) == 0;

    private bool TryTakeAgain(WantedLock wanted)
    {
        lock (_gate) return _ofSession.TryGetValue(wanted, out var times) && (_ofSession[wanted] = times + 1) > 1;
    }

    private static ImmutableArray<WantedLock> TakenGroups(LockRequest request, LockGrant grant) =>
        [.. request.Wanted.Where((_, place) => grant.Groups[place / request.Groups.Size])];

    private void Add(LockRequest request, LockGrant grant)
    {
        var taken = request.Wait != LockWait.Skip ? request.Wanted : TakenGroups(request, grant);
        if (taken.IsEmpty) return;
        lock (_gate)
        {
            if (request.Step == LockStep.TakeForSession)
            {
                _ofSession[taken[0]] = 1;
                return;
            }

            _batches.Add(taken);
            Note(taken);
        }
    }

    private void Note(ImmutableArray<WantedLock> batch)
    {
        foreach (var (name, mode) in batch)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(_exclusions, name, out var isKnown) |= mode.Exclusions();
            if (!isKnown && name.Kind == LockKind.WriteIntent) _writeIntents++;
            _hasWholeTable |= name.Kind == LockKind.Table && mode >= LockMode.Exclusive;
        }
    }

    private void Forget(int depth)
    {
        if (Depth <= depth) return;
        (_credit, _untold) = (null, Math.Max(0, _untold - (Depth - depth)));
        _batches.RemoveRange(depth, Depth - depth);
        _exclusions.Clear();
        (_writeIntents, _hasWholeTable) = (0, false);
        if (depth == 0) _exclusions.TrimExcess(UsualLocks);
        foreach (var batch in _batches) Note(batch);
    }

    private async ValueTask<LockGrant> AskAsync(LockRequest asked, Action? onWaiting, CancellationToken cancellation)
    {
        var (releases, request, repeats) = (Volatile.Read(ref _releases), Next(asked), 0);
        while (true)
        {
            LockGrant answer;
            try
            {
                var mayBeOvertaken = asked.Step == LockStep.Keep && request.HoldsAny && service.IsLeaderDistant;
                answer = mayBeOvertaken ? await AskUnlessOvertakenAsync(request).ConfigureAwait(false)
                    : await service.AskAsync(_database, request, cancellation).ConfigureAwait(false);
            }
            catch (OperationError error) when (error.Case == WriteCase.Unknown)
            {
                request = ++repeats <= MostRepeats ? Next(asked)
                    : throw new OperationError(503, "The leader was lost before it could answer for the locks: try again").Unwritten();
                continue;
            }

            switch (answer.Refusal)
            {
                case LockRefusal.Waiting:
                    (_heardAt, _sentAt, repeats) = (_sentAt, NowMs, 0);
                    onWaiting?.Invoke();
                    break;
                case LockRefusal.NewLeader:
                    if (await ReclaimAsync(cancellation).ConfigureAwait(false) is { Refusal: not null } refused) return refused;
                    request = Next(asked);
                    break;

                // After its lease the leader before may have given the locks to others.
                case null when asked.Step == LockStep.Reclaim && NowMs - _heardAt > LockSessions.LeaseMs:
                case null when request.HoldsAny && !answer.IsServed:
                case LockRefusal.Lost:
                    return Lose();
                case null:
                    lock (_gate) (_term, _heardAt, _toldReleases, _untold) = (answer.Term, _sentAt, releases, 0);
                    return answer;
                default:
                    return answer;
            }
        }
    }

    private ValueTask<LockGrant> AskUnlessOvertakenAsync(LockRequest renewal) =>
        new(Task.WhenAny(service.AskAsync(_database, renewal, default).AsTask(), (_overtaken = new()).Task).Unwrap());

    private async Task RenewWhileHoldingAsync()
    {
        while (true)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(RenewalMs), service.Time).ConfigureAwait(false);
            lock (_gate)
            {
                if (!(_isRenewing = HoldsAny || OwesRelease)) return;
            }

            if (!_isAsking && (OwesRelease || NowMs - _heardAt >= RenewalMs)) await RenewAsync().ConfigureAwait(false);
        }
    }

    private async Task RenewAsync()
    {
        while (TryBeginTurn() is { } running) await running.ConfigureAwait(false);
        try
        {
            await AskAsync(new LockRequest(LockStep.Keep), null, default).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The next renewal tries again, until the leader has freed all by itself.
            if (NowMs - _heardAt <= LockSessions.LeaseMs) return;
            _ = Lose();
            _toldReleases = Volatile.Read(ref _releases);
        }
        finally
        {
            EndTurn();
        }
    }
}
