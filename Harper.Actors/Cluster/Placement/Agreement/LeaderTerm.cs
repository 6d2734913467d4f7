using System.Collections.Concurrent;
using System.Collections.Immutable;
using Harper.Actors.Consensus;
using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Agreement;

/// <summary>Answers the proposals and lock requests for strongly consistent tables while this node leads, for one term. Any thread may use it.</summary>
internal sealed class LeaderTerm(ILeadership lead, TablesMachine machine, AgreementParts parts)
{
    /// <summary>How long a write waits for the leader to hear of a table that has just been made elsewhere.</summary>
    private static readonly TimeSpan SchemaDeadline = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<DatabaseName, LeaderCommits> _commits = new();
    private readonly string _group = lead.Group.ToString("N");

    /// <summary>Nothing records the short leases that an earlier leader has granted, so the first writes wait for them.</summary>
    private readonly long _inheritedUntilMs =
        lead.EarlierTerm > 0 && parts.Others.All.Count > 0 ? parts.Time.MonotonicMs() + parts.Limits.ShortLeaseExpiryMs : 0;

    public ILeadership Lead => lead;

    public LeaderLocks Locks { get; } = LeaderLocks.Open(lead, parts);

    private IntentResolver Intents => field ?? LazyInitializer.EnsureInitialized(ref field, () => new IntentResolver(
        Locks, (proposal, deadline) => CommitsOf(proposal.Database).DecideAsync(proposal, deadline), parts.Log, lead.Lost, lead.Closing));

    public LeaderCommits CommitsOf(DatabaseName database) => _commits.GetValueOrDefault(database)
        ?? _commits.GetOrAdd(database, new LeaderCommits(lead, machine.DriverOf(database), machine.Time, parts)
        {
            ShortLeases = new(parts.Limits, _inheritedUntilMs),
        });

    public async Task<Verdict> ProposeAsync(NodeName asker, Proposal proposal, CancellationToken cancellation)
    {
        if (proposal.Purpose == ProposalPurpose.Judge) lead.NoteWork(asker);
        if (proposal.Purpose == ProposalPurpose.ListDrops) return Verdict.Current(default, machine.Find(proposal.Database)?.Drops ?? []);
        if (proposal is not { Purpose: ProposalPurpose.Judge, Tables.IsEmpty: true, Request.Locks: null })
        {
            var verdict = await JudgeAsync(proposal, cancellation).ConfigureAwait(false);
            if (IntentResolver.Concerns(proposal, verdict)) verdict = await FollowIntentsAsync(proposal, verdict, cancellation).ConfigureAwait(false);
            return verdict;
        }

        // A nearby quorum is cheap to ask, and then the read does not depend on clocks.
        if (!lead.IsQuorumDistant) await lead.ConfirmAsync().ConfigureAwait(false);
        var index = await ReadIndexAsync(proposal.Database, cancellation).ConfigureAwait(false);
        return Verdict.Current(index.Last, index.Drops);
    }

    public Task TendAsync()
    {
        Locks.Sweep();
        foreach (var database in parts.Databases.All) Intents.Wake(database);
        foreach (var decided in machine.Decided)
            if (!decided.Leases.Tables.IsEmpty) _ = CommitsOf(decided.Name).Leases.TendAsync();
        return Task.WhenAll(_commits.Values.Select(commits => commits.Sequences.TendAsync()));
    }

    /// <summary>Null if the read has to wait for a majority or for a round.</summary>
    public ReadIndex? TryReadIndex(DatabaseName database) => lead.IsCurrent ? KnownReadIndex(database) : null;

    /// <summary>The grant names the last decision, so that its holder reads what the one before has written.</summary>
    public async ValueTask<LockGrant> LockAsync(NodeName asker, LockCall call, CancellationToken cancellation)
    {
        var (database, request) = call;
        var isRenewal = request.Step is LockStep.Keep or LockStep.Reclaim;
        if (!isRenewal) lead.NoteWork(asker);
        var granted = request.Step != LockStep.Read ? await Locks.AskAsync(request).ConfigureAwait(false)
            : request.Wanted.IsEmpty || Locks.AreFree(request.Wanted.AsSpan()) ? new LockGrant(ReadIndex.None) : LockGrant.Refused(LockRefusal.Busy);
        if (isRenewal || granted.Refusal is not null) return granted;
        if (request.WantsCounters && _commits.TryGetValue(database, out var commits))
            await commits.Sequences.GiveBackAsync(cancellation).ConfigureAwait(false);
        if (request is { Step: LockStep.Take, Draw: { } draw })
        {
            var values = await DrawAsync(database, draw, cancellation).ConfigureAwait(false);
            var keys = draw.KeyLocks(database, values);
            granted = granted with { Values = values, HasKeyLocks = !keys.IsEmpty && Locks.TryAdd(request, keys) };
        }

        if (!request.TablesToLease.IsEmpty && asker != parts.Others.Self)
            granted = granted with { LeasedTables = GrantShortLease(database, request.TablesToLease) };
        var index = TryReadIndex(database) ?? await ReadIndexAsync(database, cancellation).ConfigureAwait(false);
        granted.Index = request.ReadsOnlyLockedRows && parts.Databases.Find(database) is { } own ? index.OfRows(request.Wanted, own.Engine) : index;
        return granted;
    }

    private ImmutableArray<TableName> GrantShortLease(DatabaseName name, ImmutableArray<TableName> asked)
    {
        if (!parts.MayGrantShortLeases() || parts.Databases.Find(name)?.Engine.Catalog is not { } catalog) return [];
        return CommitsOf(name).ShortLeases.Grant(asked.Where(table => catalog.Find(table) is { IsAgreed: true }), parts.Time.MonotonicMs());
    }

    private async ValueTask<ReadIndex> ReadIndexAsync(DatabaseName database, CancellationToken cancellation)
    {
        await lead.ConfirmReadAsync().ConfigureAwait(false);
        if (KnownReadIndex(database) is { } index) return index;

        // The database was dropped or restored, or is behind. A round finds out what the members have.
        var verdict = await JudgeAsync(Proposal.WithoutWrites(database, ProposalPurpose.Judge, []), cancellation).ConfigureAwait(false);
        return new ReadIndex(verdict.Last, verdict.Drops);
    }

    /// <summary>Returns no values if the session has to draw them with a request of its own.</summary>
    private async ValueTask<ImmutableArray<long>> DrawAsync(DatabaseName name, SequenceDraw draw, CancellationToken cancellation)
    {
        // The session has not caught up yet, so the latest declaration counts, and not the one that it knows.
        var index = await ReadIndexAsync(name, cancellation).ConfigureAwait(false);
        if (parts.Databases.Find(name) is not { } database) return [];
        if (!await database.WaitForVersionAsync(index.Last, SchemaDeadline, cancellation).ConfigureAwait(false)) return [];
        if (database.Engine.Catalog.Schema.Sequence(draw.Name) is not { Cache: 1 } sequence || sequence.Id != draw.Id) return [];
        var verdict = await CommitsOf(name).Sequences.DrawAsync(sequence, draw.Count, cancellation).ConfigureAwait(false);
        if (verdict.Result is not CommitResult.Written { Drawn: { } before }) return [];
        return [.. before.Following(sequence).Take(draw.Count).Select(step => step.Last)];
    }

    private Task<Verdict> JudgeAsync(Proposal proposal, CancellationToken cancellation)
    {
        proposal.RefuseBeside(parts.OlderMembers);
        var hasTables = !proposal.Tables.IsEmpty && proposal.Lack(parts.Databases.Find(proposal.Database)?.Engine.Catalog) is null;
        return hasTables ? SubmitAsync(proposal, cancellation) : FindTablesAndSubmitAsync(proposal, cancellation);
    }

    private async Task<Verdict> FindTablesAndSubmitAsync(Proposal proposal, CancellationToken cancellation)
    {
        // A read begins no origin, because a group that has decided nothing can join another one without its operator.
        if (proposal.Tables.IsEmpty && (parts.Databases.Find(proposal.Database) is null || machine.Find(proposal.Database)?.Last is null))
        {
            await lead.ConfirmAsync().ConfigureAwait(false);
            return Verdict.Current(machine.Find(proposal.Database)?.Last?.Last ?? default, machine.Find(proposal.Database)?.Drops ?? []);
        }

        if (proposal.ChangesSchema && parts.Databases.Find(proposal.Database) is null)
            await parts.Databases.CreateAsync(proposal.Database).ConfigureAwait(false);
        if (await proposal.LackAsync(parts.Databases, SchemaDeadline, parts.Time, cancellation).ConfigureAwait(false) is { } lack)
        {
            if (lead.Lost.IsCancellationRequested) throw new NotLeadingException();
            var catalog = parts.Databases.Find(proposal.Database)?.Engine.Catalog;
            throw proposal.Tables.Select(table => table.Name).Where(table => TableDrop.HasEnded(catalog, table)).ToList() is [var ended, ..]
                ? OperationError.NotFound($"Table '{proposal.Database}.{ended}' was dropped")
                : CommitsOf(proposal.Database).Resign(proposal.Explain(lack, parts.Databases));
        }

        return await SubmitAsync(proposal, cancellation).ConfigureAwait(false);
    }

    private Task<Verdict> SubmitAsync(Proposal proposal, CancellationToken cancellation)
    {
        var commits = CommitsOf(proposal.Database);
        if (proposal.Request is { Writes.IsEmpty: true, Locks: not { HasWrites: true } }) return commits.DecideAsync(proposal, cancellation);

        // The first attempt of a commit has freed the locks that its repeat names.
        if (proposal.Request is { Locks: { } locks, Name: { IsInDoubt: true } name } && machine.Find(proposal.Database)?.Recall(name, out _) is { } earlier)
        {
            Locks.Hear(locks);
            return Task.FromResult(earlier);
        }

        var sequences = LeaderSequences.Concerns(proposal) ? commits.Sequences : null;
        if (sequences is not null && LeaderSequences.DrawnBy(proposal) is var (sequence, count)) return sequences.DrawAsync(sequence, count, cancellation);
        return Locks.DecideAsync(proposal, admitted => sequences?.DecideAsync(admitted, cancellation) ?? commits.DecideAsync(admitted, cancellation));
    }

    /// <summary>Null if only a round can tell. The caller has confirmed the leadership.</summary>
    private ReadIndex? KnownReadIndex(DatabaseName name)
    {
        if (machine.Find(name) is not { Last: not null } decided) return ReadIndex.None;
        if (parts.Databases.Find(name) is not { } database) return null;
        return decided.ReadIndexIn(database.Engine, _group, isWritable: database.RefusesWrites is null);
    }

    private Task<Verdict> FollowIntentsAsync(Proposal proposal, Verdict verdict, CancellationToken cancellation) =>
        parts.Databases.Find(proposal.Database) is { } database
            ? Intents.FollowAsync(database, proposal, verdict, () => JudgeAsync(proposal, cancellation), cancellation)
            : Task.FromResult(verdict);
}
