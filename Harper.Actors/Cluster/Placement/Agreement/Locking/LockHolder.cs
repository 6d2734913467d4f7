using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Agreement;

/// <summary>
/// The locks that one session of SQL holds in the cluster (ADR 36). It renews them, and claims them from a new leader. The session calls it from one thread
/// at a time, beside the renewal.
/// </summary>
internal sealed class LockHolder(ClusterLocks cluster)
{
    /// <summary>So often a silent session asks, that it finds a new leader while that takes claims.</summary>
    private const int RenewalMs = 300;

    /// <summary>How often a request is repeated whose answer was lost.</summary>
    private const int MostRepeats = 3;

    /// <summary>Room for this many is kept between transactions.</summary>
    private const int UsualLocks = 64;

    /// <summary>A release that takes longer is left to the renewal.</summary>
    private static readonly TimeSpan ReleasePatience = TimeSpan.FromSeconds(1);

    private readonly Guid _id = Guid.NewGuid();
    private readonly Lock _gate = new();

    /// <summary>One request is under way at a time, because each says all that is held.</summary>
    private readonly SemaphoreSlim _asking = new(1);
    private readonly List<ImmutableArray<WantedLock>> _batches = [];

    /// <summary>For each lock of the transaction, the modes that others cannot have.</summary>
    private readonly Dictionary<LockName, int> _exclusions = [];

    /// <summary>How often each was taken.</summary>
    private readonly Dictionary<WantedLock, int> _ofSession = [];
    private DatabaseName _database;
    private long _number, _term, _heardAt, _releases, _toldReleases;
    private bool _isRenewing, _wantsCredit;

    /// <summary>Is cancelled to abandon the renewal in flight, which then counts as a lost message.</summary>
    private volatile TaskCompletionSource<LockGrant>? _overtaken;

    /// <summary>The database in which the session has <see cref="LockKind.Credit"/>; null: none.</summary>
    private DatabaseName? _credit;

    /// <summary>So many of the last batches were taken on credit, and the leader may not know them.</summary>
    private int _untold;

    /// <summary>Each comes with a row's lock, so they do not count towards the limit.</summary>
    private int _writeIntents;

    /// <summary>Is called whenever the leader says that a request still waits.</summary>
    public Action? Waiting { get; set; }

    /// <summary>How many batches the transaction has. A savepoint keeps this number.</summary>
    public int Depth => _batches.Count;

    public Guid Id => _id;

    public int CountOfTransaction => _exclusions.Count - _writeIntents;

    public int CountOfSession => _ofSession.Count;

    public bool HoldsAny => Depth > 0 || CountOfSession > 0;

    /// <summary>It stays so until the transaction ends.</summary>
    public bool HasLostOfTransaction { get; private set; }

    public bool HasLostOfSession { get; private set; }

    private static long NowMs => Environment.TickCount64;

    /// <summary>The leader may hold more for this session than it should.</summary>
    private bool OwesRelease => _releases != _toldReleases;

    /// <summary>Whether the transaction has this lock, in this mode or a stronger one.</summary>
    public bool Has(WantedLock wanted)
    {
        lock (_gate) return (wanted.Mode.Exclusions() & ~_exclusions.GetValueOrDefault(wanted.Name)) == 0;
    }

    /// <summary>Waits for locks as the request says, and then for all that was decided in a database before they were granted.</summary>
    public async Task<LockGrant> TakeAsync(DatabaseName database, LockRequest request, CancellationToken cancellation)
    {
        if (request.Step == LockStep.TakeForSession && TryTakeAgain(request.Wanted[0])) return new LockGrant(ReadIndex.None) { IsServed = true };
        LockGrant answer;
        long number;
        await TakeTurnAsync(cancellation).ConfigureAwait(false);
        try
        {
            RefuseLost();
            _database = database;
            answer = await AskAsync(request with { WantsCredit = _wantsCredit }, cancellation).ConfigureAwait(false);
            number = _number;
            if (answer.IsServed) Add(request, answer);
            if (answer.HasKeyLocks) Add(new LockRequest(LockStep.Take) { Wanted = request.Draw!.KeyLocks(database, answer.Values) }, answer);
        }
        catch
        {
            // The request may still stand in a queue, or have been granted.
            lock (_gate) _releases++;
            throw;
        }
        finally
        {
            _asking.Release();
            StartRenewing();
        }

        await cluster.AwaitDecisionsAsync(database, answer.Index, cancellation).ConfigureAwait(false);
        lock (_gate)
        {
            if (answer.HasCredit && _number == number) _credit = database;
        }

        return answer;
    }

    /// <summary>Takes the locks of a writer on its tables without a question. False: the leader must be asked for them.</summary>
    public bool TryTakeOnCredit(DatabaseName database, ImmutableArray<WantedLock> wanted)
    {
        if (Depth == 0 || !wanted.All(one => one.IsOfWriter && one.Name.Database == database)) return false;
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

    /// <summary>Sends writes that the leader takes only while the locks are held.</summary>
    /// <param name="asked">Its step is <see cref="LockStep.Write"/> or <see cref="LockStep.Commit"/>.</param>
    public async Task<T> WriteAsync<T>(LockRequest asked, Func<LockRequest, Task<T>> write)
    {
        await TakeTurnAsync(default).ConfigureAwait(false);
        try
        {
            RefuseLost();
            while (true)
            {
                var (request, sentAt) = (Next(asked), NowMs);
                try
                {
                    var written = await write(request).ConfigureAwait(false);
                    if (request.HoldsAny) _heardAt = sentAt;

                    // The leader has freed them with the commit.
                    if (asked.Step == LockStep.Commit) lock (_gate) Forget(depth: 0);
                    return written;
                }
                catch (OperationError error) when (LockRefusals.Of(error) is LockRefusal.NewLeader or LockRefusal.Lost)
                {
                    if (LockRefusals.Of(error) == LockRefusal.Lost) throw Lose();
                    await ReclaimAsync(default).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            _asking.Release();
        }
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
    public async ValueTask TellReleasesAsync()
    {
        if (OwesRelease) await RenewAsync().WaitAsync(ReleasePatience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>A request renews the locks too, so it need not wait for the answer to a renewal.</summary>
    private Task TakeTurnAsync(CancellationToken cancellation)
    {
        var turn = _asking.WaitAsync(cancellation);
        if (!turn.IsCompleted) _overtaken?.TrySetCanceled(CancellationToken.None);
        return turn;
    }

    /// <summary>The renewal may have learnt of a loss while a request waited for its turn. That request would then name no locks, and pass.</summary>
    private void RefuseLost()
    {
        if (HasLostOfTransaction || HasLostOfSession) throw LockRefusal.Lost.ToError();
    }

    private bool TryTakeAgain(WantedLock wanted)
    {
        lock (_gate) return _ofSession.TryGetValue(wanted, out var times) && (_ofSession[wanted] = times + 1) > 1;
    }

    private void Add(LockRequest request, LockGrant grant)
    {
        var taken = request.Wait != LockWait.Skip ? request.Wanted : [.. request.Wanted.Where((_, place) => grant.Groups[place / request.Groups.Size])];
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
            if (!_exclusions.TryGetValue(name, out var excluded) && name.Kind == LockKind.WriteIntent) _writeIntents++;
            _exclusions[name] = excluded | mode.Exclusions();
        }
    }

    private void Forget(int depth)
    {
        if (Depth <= depth) return;
        (_credit, _untold) = (null, Math.Max(0, _untold - (Depth - depth)));
        _batches.RemoveRange(depth, Depth - depth);
        _exclusions.Clear();
        _writeIntents = 0;
        if (depth == 0) _exclusions.TrimExcess(UsualLocks);
        _batches.ForEach(Note);
    }

    private OperationError Lose()
    {
        lock (_gate)
        {
            (HasLostOfTransaction, HasLostOfSession) = (HasLostOfTransaction || Depth > 0, HasLostOfSession || CountOfSession > 0);
            ReleaseTo(0);
            ReleaseAllOfSession();
        }

        return LockRefusal.Lost.ToError();
    }

    private LockRequest Next(LockRequest request)
    {
        lock (_gate)
        {
            _credit = null;
            var sent = request.Step == LockStep.Reclaim ? Depth : _untold;
            return request with
            {
                Session = _id,
                Number = ++_number,
                Term = _term,
                Depth = Depth,
                OfSession = _ofSession.Count == 0 ? [] : [.. _ofSession.Keys],
                Batches = sent == 0 ? [] : [.. _batches.TakeLast(sent)],
            };
        }
    }

    private async Task<LockGrant> AskAsync(LockRequest asked, CancellationToken cancellation)
    {
        var (releases, request, repeats) = (Volatile.Read(ref _releases), Next(asked), 0);
        while (true)
        {
            var sentAt = NowMs;
            try
            {
                var asking = cluster.AskAsync(_database, request, cancellation);
                if (asked.Step == LockStep.Keep && request.HoldsAny && cluster.IsLeaderDistant)
                {
                    _overtaken = new(TaskCreationOptions.RunContinuationsAsynchronously);
                    asking = await Task.WhenAny(asking, _overtaken.Task).ConfigureAwait(false);
                }

                var answer = await asking.ConfigureAwait(false);
                if (request.HoldsAny && !answer.IsServed) throw LockRefusal.Lost.ToError();

                // After its lease the leader before may have given the locks to others.
                if (asked.Step == LockStep.Reclaim && NowMs - _heardAt > LockSessions.LeaseMs) throw LockRefusal.Lost.ToError();
                (_term, _heardAt, _toldReleases) = (answer.Term, sentAt, releases);
                lock (_gate) _untold = 0;
                return answer;
            }
            catch (OperationError error) when (LockRefusals.Of(error) == LockRefusal.Waiting)
            {
                (_heardAt, repeats) = (sentAt, 0);
                if (!asked.Wanted.IsEmpty) Waiting?.Invoke();
            }
            catch (OperationError error) when (LockRefusals.Of(error) == LockRefusal.NewLeader)
            {
                await ReclaimAsync(cancellation).ConfigureAwait(false);
                request = Next(asked);
            }
            catch (OperationError error) when (LockRefusals.Of(error) == LockRefusal.Lost)
            {
                throw Lose();
            }
            catch (OperationError error) when (error.Case == WriteCase.Unknown)
            {
                request = ++repeats <= MostRepeats ? Next(asked)
                    : throw new OperationError(503, "The leader was lost before it could answer for the locks: try again").Unwritten();
            }
        }
    }

    private Task<LockGrant> ReclaimAsync(CancellationToken cancellation) => AskAsync(new LockRequest(LockStep.Reclaim), cancellation);

    private void StartRenewing()
    {
        lock (_gate)
        {
            if (_isRenewing) return;
            _isRenewing = true;
        }

        _ = RenewWhileHoldingAsync();
    }

    private async Task RenewWhileHoldingAsync()
    {
        while (true)
        {
            await Task.Delay(RenewalMs).ConfigureAwait(false);
            lock (_gate)
            {
                if (!(_isRenewing = HoldsAny || OwesRelease)) return;
            }

            if (_asking.CurrentCount > 0 && (OwesRelease || NowMs - _heardAt >= RenewalMs)) await RenewAsync().ConfigureAwait(false);
        }
    }

    private async Task RenewAsync()
    {
        await _asking.WaitAsync().ConfigureAwait(false);
        try
        {
            await AskAsync(new LockRequest(LockStep.Keep), default).ConfigureAwait(false);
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
            _asking.Release();
        }
    }
}
