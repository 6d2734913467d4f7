using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Snapshots;
using Harper.Core.Storage;

namespace Harper.Actors.Databases;

/// <summary>Prepares, receives and installs the snapshots of one database, beside its writer (ADR 51). Safe for any thread.</summary>
/// <param name="scheduler">Runs one task at a time, in order.</param>
internal sealed class DatabaseSnapshots(DatabaseEngine engine, IStoreFolders folders, EngineGuard guard, TaskScheduler scheduler, Func<double> now)
{
    /// <summary>Each attempt holds up the writer for a moment, so attempts get rarer while a long read is in the way.</summary>
    private const int FirstRetryMs = 50, LongestRetryMs = 5000, InstallDeadlineMs = 10 * 60_000;

    private readonly IncomingSnapshot _incoming = new(engine, folders, now());
    private Task _cleaning = Task.CompletedTask;

    public OutgoingSnapshots Outgoing { get; } = new(engine, folders);

    /// <inheritdoc cref="IncomingSnapshot.Progress"/>
    public SnapshotProgress? Progress => _incoming.Progress;

    public double Now => now();

    /// <summary>Runs the swap between two commits. The writer sets this when it starts.</summary>
    public Func<Func<InstallOutcome>, InstallOutcome> BetweenCommits { get; set; } = _ => InstallOutcome.Busy;

    public required Action<string> Log { get; init; }

    public Task<SnapshotMessage.Start> PrepareAsync(NodeName peer, TableFilter filter, SnapshotRequest request, CancellationToken cancellation) =>
        Run(() => Outgoing.Prepare(peer, filter, request, now(), cancellation), cancellation);

    /// <summary>The peer needs its snapshot no longer.</summary>
    public void Release(NodeName peer)
    {
        if (!Outgoing.IsEmpty) _ = Clean(() => Outgoing.Remove(peer));
    }

    /// <param name="cancellation">Ends with the session.</param>
    public Task<CommitResult> RunAsync(SnapshotStep step, CancellationToken cancellation) => Run<CommitResult>(() =>
    {
        try
        {
            if (step is SnapshotStep.Receive received) _incoming.Receive(received.Message, now());
            else Install((SnapshotStep.Install)step, cancellation);
            return new CommitResult.Applied(true);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            _incoming.GiveUp();
            return new CommitResult.Rejected(
                CommitRejection.Malformed, $"the snapshot cannot be used, so the database is copied row by row: {failure.Message}");
        }
    }, cancellation);

    /// <summary>Called every few seconds by the database's actor.</summary>
    public void RemoveUnused(bool isDiskFull)
    {
        if (!_cleaning.IsCompleted || (Outgoing.IsEmpty && Progress?.Manifest is null)) return;
        _cleaning = Clean(() =>
        {
            Outgoing.RemoveUnused(now(), isDiskFull);
            _incoming.RemoveIfUnusable();
        });
    }

    private void Install(SnapshotStep.Install step, CancellationToken cancellation)
    {
        using var install = _incoming.BeginInstall(step.Cursor, now());
        var deadline = now() + InstallDeadlineMs;
        for (var retryMs = FirstRetryMs; now() < deadline;)
        {
            cancellation.ThrowIfCancellationRequested();
            if (install.CatchUp(now())) continue;
            var pausedAt = now();
            var outcome = BetweenCommits(() => install.TryFinish(now()));
            if (outcome == InstallOutcome.Installed)
            {
                Log($"installed a snapshot from {step.Cursor.Source}; writes waited for {now() - pausedAt:0} ms");
                _incoming.Remove();
            }

            if (outcome != InstallOutcome.Busy) return;
            SnapshotThread.Pause(TimeSpan.FromMilliseconds(retryMs), cancellation);
            retryMs = Math.Min(2 * retryMs, LongestRetryMs);
        }

        throw new SnapshotException("the reads and writes of clients left no moment to install it");
    }

    private Task<bool> Clean(Action remove) => Run(() =>
    {
        try
        {
            remove();
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Log($"could not delete a snapshot: {failure.Message}");
            return false;
        }
    }, CancellationToken.None);

    /// <summary>The work counts as a reader, so that the database's folder is neither moved nor deleted under it.</summary>
    private Task<T> Run<T>(Func<T> work, CancellationToken cancellation) =>
        Task.Factory.StartNew(() => guard.Reading(work), cancellation, TaskCreationOptions.HideScheduler, scheduler);
}
