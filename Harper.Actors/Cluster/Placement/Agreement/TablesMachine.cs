using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Harper.Actors.Cluster;
using Harper.Actors.Consensus;
using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Storage.Layout;
using Harper.Core.Time;
using Harper.Core.Values;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Agreement;

/// <summary>What the agreed tables work with at the leader.</summary>
internal sealed record AgreementParts(IDatabaseDirectory Databases, OtherNodes Others, IClock Clock, ILogger Log)
{
    /// <inheritdoc cref="AgreedDatabases.Wake"/>
    public Action<DatabaseName, Rounds?> Wake { get; init; } = static (_, _) => { };

    /// <summary>The other voters; null: this node is none.</summary>
    public Func<IEnumerable<NodeName>?> Voters { get; init; } = () => null;

    /// <inheritdoc cref="AgreedTables.OlderMembers"/>
    public Func<List<NodeName>> OlderMembers { get; init; } = () => [];
}

/// <summary>
/// What the log of the consensus adds up to for agreed tables: the last decision of each database. The records themselves are in the databases, and a node that
/// lacks some gets them as it gets any others.
/// </summary>
internal sealed class TablesMachine(AgreementParts parts) : IAgreedMachine
{
    /// <summary>How long a write waits for the leader to hear of a table that has just been made elsewhere.</summary>
    private static readonly TimeSpan SchemaDeadline = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<DatabaseName, DecidedChanges> _decided = new();
    private readonly ConditionalWeakTable<ILeadership, ConcurrentDictionary<DatabaseName, Rounds>> _rounds = [];
    private readonly ConditionalWeakTable<ILeadership, LeaderLocks> _locks = [];
    private readonly ConditionalWeakTable<ILeadership, ConcurrentDictionary<DatabaseName, LeaderSequences>> _sequences = [];
    private readonly ClusterTime _time = new(parts.Others, parts.Clock, parts.Voters);
    private readonly ShapeCache _shapes = new();

    /// <summary>How many sessions and writes wait for a lock. Only the leader has any.</summary>
    public int LockWaiters => _locks.Where(each => !each.Key.Lost.IsCancellationRequested).Sum(each => each.Value.Waiters);

    public DecidedChanges? Find(DatabaseName database) => _decided.GetValueOrDefault(database);

    /// <summary>Null: this node has not decided for the database lately.</summary>
    public Rounds? LatestRounds(DatabaseName database) =>
        _rounds.OrderByDescending(each => each.Key.Term).Select(each => each.Value.GetValueOrDefault(database)).FirstOrDefault();

    public async Task<ReadOnlyMemory<byte>> AnswerAsync(ILeadership lead, NodeName asker, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var proposal = Proposal.Read(request.Span, _shapes);
        if (proposal.Purpose == ProposalPurpose.ListDrops) return Verdict.Current(default, Find(proposal.Database)?.Drops ?? []).Write();
        var answering = proposal.Request.Locks is { HasWrites: false } asked ? LockAsync(lead, proposal, asked, cancellation)
            : JudgeAsync(lead, proposal, cancellation);
        return (await answering.ConfigureAwait(false)).Write();
    }

    public Task TendAsync(ILeadership lead)
    {
        LocksOf(lead).Sweep();
        return Task.WhenAll(_sequences.GetOrCreateValue(lead).Values.Select(sequences => sequences.TendAsync()));
    }

    /// <summary>The grant names the last decision, so that its holder reads what the one before has written.</summary>
    private async Task<Verdict> LockAsync(ILeadership lead, Proposal proposal, LockRequest request, CancellationToken cancellation)
    {
        var locks = LocksOf(lead);
        if (request is { Step: LockStep.Read, Wanted.IsEmpty: false } && !locks.AreFree(request.Wanted)) throw LockRefusal.Busy.ToError();
        var granted = request.Step == LockStep.Read ? null : await locks.AskAsync(request).ConfigureAwait(false);
        if (request.Step is LockStep.Keep or LockStep.Reclaim) return new Verdict(default, granted!);
        if (request.WantsCounters && _sequences.GetOrCreateValue(lead).GetValueOrDefault(proposal.Database) is { } sequences)
            await sequences.GiveBackAsync(cancellation).ConfigureAwait(false);
        var current = locks.IsConfirmed(proposal.Database) && Find(proposal.Database) is var decided
            ? Verdict.Current(decided?.Last?.Last ?? default, decided?.LatestDrops ?? [])
            : await locks.ConfirmAsync(proposal.Database, () => JudgeAsync(lead, proposal, cancellation)).ConfigureAwait(false);
        return granted is null ? current : new Verdict(current.Last, granted);
    }

    private async Task<Verdict> JudgeAsync(ILeadership lead, Proposal proposal, CancellationToken cancellation)
    {
        // A read begins no origin, because a group that has decided nothing can join another one without its operator.
        if (proposal.Tables.IsEmpty && (parts.Databases.Find(proposal.Database) is null || Find(proposal.Database)?.Last is null))
        {
            await lead.ConfirmAsync().ConfigureAwait(false);
            return Verdict.Current(Find(proposal.Database)?.Last?.Last ?? default, Find(proposal.Database)?.Drops ?? []);
        }

        proposal.RefuseBeside(parts.OlderMembers);
        if (proposal.ChangesSchema && parts.Databases.Find(proposal.Database) is null)
            await parts.Databases.CreateAsync(proposal.Database).ConfigureAwait(false);
        if (await proposal.LackAsync(parts.Databases, SchemaDeadline, cancellation).ConfigureAwait(false) is { } lack)
        {
            if (lead.Lost.IsCancellationRequested) throw new NotLeadingException();
            var catalog = parts.Databases.Find(proposal.Database)?.Engine.Catalog;
            throw proposal.Tables.Select(table => table.Name).Where(table => TableDrop.HasEnded(catalog, table)).ToList() is [var ended, ..]
                ? OperationError.NotFound($"Table '{proposal.Database}.{ended}' was dropped")
                : Rounds.Resign(lead, parts, $"does not know {lack}: declare the table alike on every node");
        }

        var rounds = _rounds.GetOrCreateValue(lead)
            .GetOrAdd(proposal.Database, static (name, with) => with.Machine.RoundsOf(name, with.Lead), (Machine: this, Lead: lead));
        if (proposal.Request is { Writes.IsEmpty: true, Locks: not { HasWrites: true } })
            return await rounds.DecideAsync(proposal, cancellation).ConfigureAwait(false);

        // The first attempt of a commit has freed the locks that its repeat names.
        if (proposal.Request is { Locks: { } locks, Name: { IsInDoubt: true } name } && Of(proposal.Database).Recall(name, out _) is { } earlier)
        {
            LocksOf(lead).Hear(locks);
            return earlier;
        }

        var deciding = LeaderSequences.Concerns(proposal) ? CountAsync(lead, proposal, rounds, cancellation)
            : LocksOf(lead).DecideAsync(proposal, admitted => rounds.DecideAsync(admitted, cancellation));
        return await deciding.ConfigureAwait(false);
    }

    /// <summary>Decides what may move or end the counter of a sequence.</summary>
    private Task<Verdict> CountAsync(ILeadership lead, Proposal proposal, Rounds rounds, CancellationToken cancellation)
    {
        var (locks, name) = (LocksOf(lead), proposal.Database);
        var sequences = _sequences.GetOrCreateValue(lead).GetOrAdd(name, _ => new LeaderSequences(name, parts.Databases, locks, rounds));
        return LeaderSequences.DrawnBy(proposal) is var (sequence, count) ? sequences.DrawAsync(sequence, count, cancellation)
            : sequences.DecideAsync(proposal, cancellation);
    }

    public ValueTask ApplyAsync(IReadOnlyList<AgreedEntry> entries, CancellationToken cancellation)
    {
        foreach (var entry in entries)
        {
            var decision = Decision.Read(entry.Bytes);
            Of(decision.Database).Take(decision);
        }

        foreach (var (_, decided) in _decided) decided.Apply();
        return ValueTask.CompletedTask;
    }

    public async ValueTask<ReadOnlyMemory<byte>> SnapshotAsync(CancellationToken cancellation)
    {
        var snapshot = new ByteBuilder();
        foreach (var decided in _decided.Values)
        {
            foreach (var decision in decided.Save()) snapshot.Number(decision.Bytes.Length).Bytes(decision.Bytes.Span);

            // Decided changes are written without a sync, and what the snapshot leaves out must be on the disk.
            if (parts.Databases.Find(decided.Name) is not { } database) continue;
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
        foreach (var decided in _decided.Keys.Union(byDatabase.Select(decisions => decisions.Key)).Select(Of))
        {
            decided.Restore(byDatabase[decided.Name]);
            decided.Apply();
        }

        return ValueTask.CompletedTask;
    }

    /// <summary>Empty unless this node leads.</summary>
    public List<LockStatus> ListLocks() => [.. _locks.SelectMany(term => term.Value.List())];

    private LeaderLocks LocksOf(ILeadership lead) =>
        _locks.GetOrAdd(lead, static (lead, others) => new LeaderLocks(lead, mayHaveHolders: lead.EarlierTerm > 0 && others.All.Count > 0), parts.Others);

    private Rounds RoundsOf(DatabaseName database, ILeadership lead) => new(lead, Of(database), _time, parts);

    private DecidedChanges Of(DatabaseName database) => _decided.GetOrAdd(database, static (name, machine) => machine.Make(name), this);

    private DecidedChanges Make(DatabaseName name) =>
        new(name, parts.Databases, () => parts.Wake(name, null), () => LatestRounds(name) is { IsLeading: true });
}
