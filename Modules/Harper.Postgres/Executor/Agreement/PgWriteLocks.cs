using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Identity;

namespace Harper.Actors.Postgres;

/// <summary>
/// Takes the locks that the runs of one writing statement require, and waits for the writers of conflicting rows (ADR 36). It throws a
/// <see cref="RestartException"/> when a run turns out to be outdated.
/// </summary>
internal sealed class PgWriteLocks(PgLocks locks, CancellationToken cancellation)
{
    /// <summary>Up to so many contended locks are awaited one by one, since each wait may show that the rest is not needed.</summary>
    private const int MaxSteps = 16;

    /// <summary>After so many releases a statement keeps all its locks, so that it is sure to make progress.</summary>
    private const int MaxReleases = 8;

    /// <summary>The locks in the transaction's batches from <see cref="_firstBatch"/> to <see cref="_endBatch"/>.</summary>
    private ImmutableArray<WantedLock> _taken = [];
    private int _firstBatch, _endBatch, _releases;

    /// <summary>Locks were granted after a run had read its rows, and no run has been checked since.</summary>
    private bool _mustValidate;

    /// <summary>The statement also takes locks explicitly, and those may coincide with the locks of its writes.</summary>
    public bool KeepsAll { get; init; }

    /// <summary>A function may have taken the locks of a run after the run had read its rows.</summary>
    public bool AlwaysValidates { get; init; }

    /// <summary>The statement has an ON CONFLICT clause.</summary>
    public bool IsUpsert { get; init; }

    /// <summary>Whether the leader has answered, so that this node has all commits from before the statement.</summary>
    public bool HasCaughtUp { get; private set; }

    public bool HasTaken => _taken is not [];

    /// <summary>Each conflict is awaited once, or a row that is updated all the time would starve the statement.</summary>
    private HashSet<WantedLock> Awaited => field ??= [];

    /// <summary>Takes locks that are released again if the statement turns out not to need them. Returns null if one is busy.</summary>
    /// <param name="request">Names only locks that are missing.</param>
    public async ValueTask<LockGrant?> TakeAsync(DatabaseName database, LockRequest request)
    {
        var depth = locks.Depth;
        if (await locks.AskAsync(database, request, cancellation).ConfigureAwait(false) is not { } grant) return null;
        NoteTaken(request.Wanted, depth);
        HasCaughtUp |= !request.ReadsOnlyLockedRows;
        return grant;
    }

    /// <summary>Asks for the table locks of a statement together with what its first run needs. Null if one of the locks is busy.</summary>
    public async ValueTask<LockGrant?> TryTakeAllAsync(DatabaseName database, IEnumerable<WantedLock> wanted, SequenceDraw? draw)
    {
        var request = new LockRequest(LockStep.Take) { Wanted = locks.Missing([.. wanted]), Wait = LockWait.Refuse, Draw = draw };
        if (await TakeAsync(database, request).ConfigureAwait(false) is not { IsServed: true } grant) return null;
        _mustValidate = true;
        return grant;
    }

    public async ValueTask AcquireAsync(WriteDependencies run)
    {
        // After its own DDL a transaction needs no further lock, and checks conflicts against a snapshot that may be older than that lock.
        _mustValidate |= AlwaysValidates || (IsUpsert && !run.CanRestart);
        var required = run.Locks;
        var wanted = required.AreTaken ? [] : ReleaseUnwanted(required.ToRequest());

        // A run that has failed on another constraint did not get as far as these values.
        if (run.Arbiters is not null) await WaitForAsync(run, [.. run.Arbiters.Except(wanted)]).ConfigureAwait(false);
        var isBusy = false;
        if (wanted is not [] && locks.Missing(wanted) is [_, ..] missing && !TryTakeOnCredit(required.Database, missing))
        {
            var request = new LockRequest(LockStep.Take) { Wanted = missing, Wait = required.Held.Count <= MaxSteps ? LockWait.Refuse : LockWait.Wait };
            isBusy = await TakeAsync(required.Database, request).ConfigureAwait(false) is null;
            _mustValidate |= !isBusy;
        }

        if (_mustValidate) Validate(run);
        if (isBusy) await TakeOneByOneAsync(run).ConfigureAwait(false);
        run.RefuseConcurrentUpdates(required.Held);

        if (required.Conflicts is []) return;
        var conflicts = NotAwaited(required.Conflicts);
        if (!await AreFreeAsync(run, conflicts).ConfigureAwait(false)) await WaitForAsync(run, conflicts).ConfigureAwait(false);
    }

    /// <summary>
    /// Whether an autocommit statement can go on without locks. The leader checks the locks of its writes, but never sees the rows that
    /// ON CONFLICT has left unchanged.
    /// </summary>
    public Task<bool> MaySkipAsync(WriteDependencies run)
    {
        var held = run.Locks.Held;
        if (run.Locks.Conflicts is [] && !held.Exists(one => one.Purpose == LockPurpose.Conflict)) return Task.FromResult(true);
        var unchanged = NotAwaited(run.Locks.Conflicts.Concat(held.Where(one => one is { Purpose: LockPurpose.Conflict, IsModified: false })));
        if (unchanged is not []) unchanged.AddRange(NotAwaited(held.Where(one => one.Wanted.Name.Kind == LockKind.Table)));
        return AreFreeAsync(run, unchanged);
    }

    private List<WantedLock> NotAwaited(IEnumerable<RequiredLock> conflicts) =>
        [.. conflicts.Select(one => one.Wanted).Where(one => !Awaited.Contains(one) && !locks.Has(one))];

    private async Task<bool> AreFreeAsync(WriteDependencies run, List<WantedLock> wanted)
    {
        if (wanted is []) return true;
        if (!await locks.AreFreeAsync(run.Locks.Database, wanted, cancellation).ConfigureAwait(false)) return false;
        HasCaughtUp = true;
        Awaited.UnionWith(wanted);
        Validate(run);
        return true;
    }

    /// <summary>Waits until locks are free, and does not keep them.</summary>
    private async Task WaitForAsync(WriteDependencies run, List<WantedLock> wanted)
    {
        if (wanted.TrueForAll(one => Awaited.Contains(one) || locks.Has(one))) return;
        await CatchUpAsync(run).ConfigureAwait(false);
        await locks.WaitUntilFreeAsync(run.Locks.Database, wanted, cancellation).ConfigureAwait(false);
        Awaited.UnionWith(wanted);
        Validate(run);
    }

    private async Task TakeOneByOneAsync(WriteDependencies run)
    {
        await CatchUpAsync(run).ConfigureAwait(false);

        // As in PostgreSQL, an upsert holds nothing of its row while it waits to learn whether it inserts.
        foreach (var arbiter in run.Arbiters ?? []) await WaitForAsync(run, [arbiter]).ConfigureAwait(false);
        foreach (var required in run.Locks.Held)
        {
            if (required.Purpose != LockPurpose.Action) run.RefuseConcurrentUpdates([required]);
            var hasAsked = locks.Missing([.. required.Locks]) is [_, ..] missing
                && await TakeAsync(run.Locks.Database, new LockRequest(LockStep.Take) { Wanted = missing }).ConfigureAwait(false) is not null;
            run.RefuseConcurrentUpdates([required], hasAsked);
            if (hasAsked) Validate(run);
        }
    }

    /// <summary>A run on a lagging replica must not wait for a lock that it only seems to need.</summary>
    private async Task CatchUpAsync(WriteDependencies run)
    {
        if (HasCaughtUp) return;
        if (!run.IsLocal) await locks.CatchUpAsync(run.Locks.Database, cancellation).ConfigureAwait(false);
        HasCaughtUp = true;
        Validate(run);
    }

    /// <summary>If a run can neither restart nor has relied on a conflict, the leader reports any violation that it can check.</summary>
    private void Validate(WriteDependencies run)
    {
        _mustValidate = false;
        if (!run.IsOutdated()) return;
        if (run.CanRestart) throw new RestartException(RestartReason.RowChanged);
        if (IsUpsert || run.IsLocal || run.Locks.Conflicts is not []) throw PgIsolation.ConcurrentUpdate();
    }

    /// <summary>The statement has run, and so needs no news of the leader unless it locks rows or values.</summary>
    private bool TryTakeOnCredit(DatabaseName database, ImmutableArray<WantedLock> missing)
    {
        var depth = locks.Depth;
        if (!locks.TryTakeOnCredit(database, missing)) return false;
        NoteTaken(missing, depth);
        return true;
    }

    private void NoteTaken(ImmutableArray<WantedLock> batch, int depthBefore)
    {
        if (depthBefore != _endBatch) (_taken, _firstBatch) = ([], depthBefore);
        (_taken, _endBatch) = (_taken.AddRange(batch), locks.Depth);
    }

    /// <summary>Gives up the locks of earlier runs if this one needs others. The next request takes the wanted ones back in the same step.</summary>
    /// <returns>The locks of that request.</returns>
    private ImmutableArray<WantedLock> ReleaseUnwanted(ImmutableArray<WantedLock> wanted)
    {
        if (KeepsAll || _taken is [] || locks.Depth != _endBatch || _releases == MaxReleases) return wanted;
        if (_taken.Except(wanted).All(one => one.Name.Kind == LockKind.Table)) return wanted;
        wanted = [.. _taken.Where(one => one.Name.Kind == LockKind.Table), .. wanted];
        locks.ReleaseTo(_endBatch = _firstBatch);
        _taken = [];
        _releases++;
        return wanted;
    }
}
