using System.Collections.Concurrent;
using Harper.Actors.Consensus;
using Harper.Actors.Databases;
using Harper.Actors.Dispatch;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Agreement;

/// <summary>
/// Resolves committed write intents and drops abandoned ones while this node leads (ADR 46). It keeps no state that matters, so after any
/// failure the next call starts again. Any thread may use it.
/// </summary>
/// <param name="decide">Commits writes without asking the lock table.</param>
/// <param name="lost">See <see cref="ILeadership.Lost"/>.</param>
/// <param name="closing">See <see cref="ILeadership.Closing"/>.</param>
internal sealed partial class IntentResolver(
    LeaderLocks locks, Func<Proposal, CancellationToken, Task<Verdict>> decide, ILogger log, CancellationToken lost, CancellationToken closing)
{
    private static readonly TimeSpan StepDeadline = TimeSpan.FromSeconds(30), WritePatience = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<DatabaseName, bool> _running = new();

    public static bool Concerns(Proposal proposal, Verdict verdict) =>
        proposal.ChangesSchema || verdict.Result is CommitResult.Rejected { BlockedBy: not null };

    /// <summary>Starts the resolution after a commit, and lets a blocked write wait for a while. A SQL session waits by itself.</summary>
    public async Task<Verdict> FollowAsync(
        IDatabaseHandle database, Proposal proposal, Verdict verdict, Func<Task<Verdict>> decideAgain, CancellationToken cancellation)
    {
        Wake(database, verdict.Last);
        if (proposal.Request.Locks is not null || verdict.Result is not CommitResult.Rejected { BlockedBy: { } intents }) return verdict;
        var isFree = await database.WaitUntilAsync(() => !database.Engine.Catalog.Hidden.ContainsKey(intents), WritePatience, cancellation)
            .ConfigureAwait(false);
        return isFree ? await decideAgain().ConfigureAwait(false) : verdict;
    }

    /// <summary>Starts the work that a database needs, unless that is running.</summary>
    /// <param name="decided">A commit that the database may not have applied yet.</param>
    public void Wake(IDatabaseHandle database, Stamp? decided = null)
    {
        if (database.Engine.Catalog.Schema is { IntentTables.IsEmpty: true, Fences.IsEmpty: true }) return;
        if (_running.TryAdd(database.Name, true)) _ = RunAsync(database, decided);
    }

    private async Task RunAsync(IDatabaseHandle database, Stamp? decided)
    {
        // The request that has asked for the work must not wait for its first batch.
        var started = new Wakeup(locks.Resume);
        started.Set();
        await started.Task.ConfigureAwait(false);
        try
        {
            if (decided is { } commit) await database.WaitForVersionAsync(commit, StepDeadline, lost).ConfigureAwait(false);
            Dictionary<TableName, IntentResolution> resolutions = [];
            for (var goesOn = true; goesOn;) goesOn = await StepAsync(database, resolutions).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            if (!closing.IsCancellationRequested) LogInterrupted(log, database.Name.Value, failure.Message);
        }
        finally
        {
            _running.TryRemove(database.Name, out _);
        }
    }

    /// <summary>Gives each table one batch, so that a small transaction does not wait for a huge one.</summary>
    /// <returns>False if nothing is left to do.</returns>
    private async Task<bool> StepAsync(IDatabaseHandle database, Dictionary<TableName, IntentResolution> resolutions)
    {
        // A full copy brings the declaration of an intent table before its rows, which may only follow in the log.
        var catalog = database.Engine.Catalog;
        var replica = database.Replica();
        if (replica.Positions.Copy is not null || !replica.Allows(ReplicaUse.ReadCurrent)) return false;
        var tables = WriteIntents.In(catalog).ToLookup(table => WriteIntents.StateOf(table).IsCommitted);
        var fences = catalog.Schema.Fences.Select(fence => catalog.Hidden.GetValueOrDefault(new TableName(fence.StagedAs!))).OfType<TableDefinition>();
        var abandoned = tables[false].Concat(fences).Where(table => locks.AreFree([WantedLock.OfIntents(database.Name, table.Name, isOwner: false)])).ToList();

        // A commit that this catalog lacks has freed its locks too, and makes the request fail.
        if (abandoned is not []) await DecideAsync(database, IntentResolution.Drop(catalog, abandoned)).ConfigureAwait(false);
        foreach (var group in tables[true].GroupBy(table => (WriteIntents.StateOf(table).Owner, table.Declaration!.Name)))
        {
            var name = group.First().Name;
            if (!resolutions.TryGetValue(name, out var resolution)) resolutions[name] = resolution = new IntentResolution([.. group]);
            CommitRequest.Local request;
            if (resolution.IsComplete)
            {
                resolutions.Remove(name);
                request = IntentResolution.Drop(catalog, group);
            }
            else
            {
                using var view = database.OpenView();
                request = resolution.Next(view);
            }

            if (!request.Writes.IsEmpty) WriteResult.Of(await DecideAsync(database, request).ConfigureAwait(false)).OrThrow();
        }

        return tables.Contains(true) || !ReferenceEquals(catalog, database.Engine.Catalog);
    }

    /// <summary>Intents exclude all other writers of their rows, so these requests need no locks.</summary>
    private async Task<CommitResult> DecideAsync(IDatabaseHandle database, CommitRequest.Local request)
    {
        using var deadline = new LinkedDeadline(StepDeadline, database.Time, lost);
        var proposal = new Proposal(database.Name, [(request.Writes[0].Table, [])], request);
        var verdict = await decide(proposal, deadline.Token).ConfigureAwait(false);
        return await database.WaitForVersionAsync(verdict.Last, StepDeadline, deadline.Token).ConfigureAwait(false)
            ? verdict.Result
            : throw new TimeoutException("this node has not applied the last batch");
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Database [{Database}]: the cleanup after a large transaction will be retried: {Reason}")]
    private static partial void LogInterrupted(ILogger log, string database, string reason);
}
