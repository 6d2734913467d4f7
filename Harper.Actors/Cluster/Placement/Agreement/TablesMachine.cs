using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Harper.Actors.Cluster;
using Harper.Actors.Consensus;
using Harper.Actors.Databases;
using Harper.Actors.Dispatch;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Consensus;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Storage.Layout;
using Harper.Core.Time;
using Harper.Core.Values;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Agreement;

/// <summary>What the agreed tables work with at the leader.</summary>
internal sealed record AgreementParts(IDatabaseDirectory Databases, OtherNodes Others, IClock Clock, ILogger Log)
{
    /// <inheritdoc cref="AgreedDatabases.Wake"/>
    public Action<DatabaseName> Wake { get; init; } = static _ => { };

    public CommitLimits Limits { get; init; } = CommitLimits.Default;

    /// <summary>Measures leases and deadlines.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    public LeaseTime LeaseNow => new(Time.MonotonicMs(), (long)Clock.NowMs);

    public Func<Guid> NewId { get; init; } = Guid.NewGuid;

    /// <inheritdoc cref="LeaderLocks.Resume"/>
    public Action<IThreadPoolWorkItem> ResumeWaiter { get; init; } = Wakeup.OnThreadPool;

    /// <summary>Returns the task that the sender of a proposal awaits. The simulator polls the verdict, which would resume on the thread pool.</summary>
    public Func<Task<Verdict>, Task<Verdict>> AwaitVerdict { get; init; } = static verdict => verdict;

    /// <summary>Says where the reads continue that have shared a request to the leader.</summary>
    public TaskCreationOptions SharedReads { get; init; } = TaskCreationOptions.RunContinuationsAsynchronously;

    /// <summary>Returns the task that one of those reads awaits. If several await the same task, all but the first resume on the thread pool.</summary>
    public Func<Task<LockGrant>, Task<LockGrant>> AwaitSharedRead { get; init; } = static answer => answer;

    /// <summary>The other voters; null: this node is none.</summary>
    public Func<IEnumerable<NodeName>?> Voters { get; init; } = () => null;

    /// <summary>Whether no member is known to run a release without read leases.</summary>
    public Func<bool> MayAskForReadLeases { get; init; } = () => false;

    /// <summary>Whether every node that could lead next is known to respect read leases.</summary>
    public Func<bool> MayGrantReadLeases { get; init; } = () => false;

    /// <summary>The same for short read leases.</summary>
    public Func<bool> MayGrantShortLeases { get; init; } = () => false;

    /// <inheritdoc cref="AgreedTables.OlderMembers"/>
    public Func<List<NodeName>> OlderMembers { get; init; } = () => [];
}

/// <summary>
/// What the log of the consensus adds up to for agreed tables: the last decision of each database. The records themselves are in the databases, and a node that
/// lacks some gets them as it gets any others.
/// </summary>
internal sealed class TablesMachine(AgreementParts parts) : IAgreedMachine
{
    private readonly ConcurrentDictionary<DatabaseName, CommitDriver> _drivers = new();
    private readonly ConditionalWeakTable<ILeadership, LeaderTerm> _terms = [];
    private readonly ShapeCache _shapes = new();
    private volatile LeaderTerm? _latestTerm;

    public ClusterTime Time { get; } = new(parts);

    public IEnumerable<DecidedChanges> Decided => _drivers.Values.Select(driver => driver.Decided);

    /// <summary>How many sessions and writes wait for a lock. Only the leader has any.</summary>
    public int LockWaiters => _terms.Where(each => !each.Key.Lost.IsCancellationRequested).Sum(each => each.Value.Locks.Waiters);

    public IEnumerable<Type> LeaderTypes =>
    [
        typeof(TablesMachine), typeof(LeaderTerm), typeof(LeaderCommits), typeof(DraftResolution), typeof(Proposal), typeof(Decision),
        typeof(CommitMachine), typeof(CommitBatch), typeof(ProposalQueue), typeof(InFlightRows),
        typeof(LeaderLocks), typeof(LockSessions), typeof(LockQueues), typeof(TransferredLocks), typeof(RequiredLocks),
        typeof(LeaderReadLeases), typeof(GrantedReadLeases), typeof(GrantedShortLeases),
    ];

    public DecidedChanges? Find(DatabaseName database) => FindDriver(database)?.Decided;

    public CommitDriver? FindDriver(DatabaseName database) => _drivers.GetValueOrDefault(database);

    public async Task<ReadOnlyMemory<byte>> AnswerAsync(ILeadership lead, NodeName asker, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var term = TermOf(lead);
        if (LockCall.Read(request.Span) is { } call) return (await term.LockAsync(asker, call, cancellation).ConfigureAwait(false)).Write();
        return (await term.ProposeAsync(asker, Proposal.Read(request.Span, _shapes), cancellation).ConfigureAwait(false)).Write();
    }

    public Task TendAsync(ILeadership lead) => TermOf(lead).TendAsync();

    public bool TryExport(ILeadership lead, out ReadOnlyMemory<byte> state) => TermOf(lead).Locks.TryExport(out state);

    public async Task PrepareToLeadAsync(CancellationToken cancellation)
    {
        await Time.OfMajorityAsync().WaitAsync(cancellation).ConfigureAwait(false);
        foreach (var (name, driver) in _drivers)
        {
            // A database that a single node has dropped keeps its last decision, and must not prevent transfers for good.
            if (driver.Decided.Last?.Last is not { Version: > 0 } last || parts.Databases.Find(name) is not { } database) continue;
            driver.CatchUp();
            var isReady = database.Replica().Allows(ReplicaUse.Lead)
                && await database.WaitForVersionAsync(last, TimeSpan.FromSeconds(1), cancellation).ConfigureAwait(false);
            if (!isReady) throw new VoterLinkException($"it is still catching up with database '{name}'");
        }
    }

    public ValueTask ApplyAsync(IReadOnlyList<AgreedEntry> entries, CancellationToken cancellation)
    {
        CommitDriver? due = null;
        for (var i = 0; i < entries.Count; i++)
        {
            var driver = DriverOf(Decision.DatabaseOf(entries[i].Bytes.Span));
            if (!driver.Take(entries[i]) || driver == due) continue;
            due?.Wake();
            due = driver;
        }

        due?.Wake();
        return ValueTask.CompletedTask;
    }

    public async ValueTask<ReadOnlyMemory<byte>> SnapshotAsync(CancellationToken cancellation)
    {
        var snapshot = new ByteBuilder();
        foreach (var decided in Decided)
        {
            var database = parts.Databases.Find(decided.Name);
            foreach (var decision in decided.Save(database?.Engine)) snapshot.Number(decision.Bytes.Length).Bytes(decision.Bytes.Span);

            // Decided changes are written without a sync, and what the snapshot leaves out must be on the disk.
            if (database is null) continue;
            if (await database.CommitAsync(new CommitRequest.Sync()).ConfigureAwait(false) is CommitResult.Rejected refusal
                && parts.Databases.Find(decided.Name) == database)
                throw new IOException($"database '{decided.Name}' cannot be synced: {refusal.Message}");
        }

        return snapshot.WrittenMemory;
    }

    public ValueTask RestoreAsync(ReadOnlyMemory<byte> snapshot, CancellationToken cancellation)
    {
        List<Decision> saved = [];
        for (var parser = new ByteParser(snapshot.Span); parser.Left > 0;) saved.Add(Decision.Read(parser.Bytes(parser.Number()).ToArray()));
        var byDatabase = saved.ToLookup(decision => decision.Database);
        foreach (var driver in _drivers.Keys.Union(byDatabase.Select(decisions => decisions.Key)).Select(DriverOf))
        {
            driver.Decided.Restore(byDatabase[driver.Decided.Name]);
            driver.Wake();
        }

        return ValueTask.CompletedTask;
    }

    /// <summary>Empty unless this node leads.</summary>
    public List<LockStatus> ListLocks() => [.. _terms.SelectMany(term => term.Value.Locks.List())];

    public LeaderTerm TermOf(ILeadership lead) => _latestTerm is { } latest && latest.Lead == lead ? latest
        : _latestTerm = _terms.GetOrAdd(lead, BeginTerm);

    private LeaderTerm BeginTerm(ILeadership lead) => new(lead, this, parts);

    public CommitDriver DriverOf(DatabaseName name)
    {
        if (FindDriver(name) is { } known) return known;
        parts.Wake(name);
        return _drivers.GetOrAdd(name, new CommitDriver(name, parts));
    }
}
