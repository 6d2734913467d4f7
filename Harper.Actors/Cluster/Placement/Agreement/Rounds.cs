using System.Collections.Immutable;
using System.Diagnostics;
using Harper.Actors.Consensus;
using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Agreement;

/// <summary>
/// Decides the writes to the agreed tables of one database while this node leads. All that wait are judged together and become one entry of the log. One round
/// runs at a time, on top of all earlier ones. A write that finds none running runs its own, and the actor of the database the rest.
/// With a distant quorum, a round leaves its entry to the <see cref="EntryPipeline"/> instead of waiting for the commit.
/// </summary>
internal sealed partial class Rounds(ILeadership lead, DecidedChanges decided, ClusterTime time, AgreementParts parts)
{
    /// <summary>Fewer than the additions that a counter keeps one by one, so that a draft never adds them up early.</summary>
    private const int MaxRequests = 1000;

    private const long MaxRoundBytes = 2 << 20, MaxWaitingBytes = 64 << 20;

    private static readonly TimeSpan CatchUpDeadline = TimeSpan.FromSeconds(4), BeforeAskingMembers = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SlicePause = TimeSpan.FromMilliseconds(5);

    private readonly Lock _gate = new();
    private readonly LinkedList<Waiting> _waiting = [];
    private readonly EntryPipeline _pipeline = new();
    private readonly string _group = lead.Group.ToString("N");

    /// <summary>The tables of which this node has made sure that it has all records.</summary>
    private readonly HashSet<Guid> _whole = [];
    private long _waitingBytes;
    private bool _isRunning;

    public bool IsLeading => !lead.Lost.IsCancellationRequested;

    public LeaderReadLeases Leases => field ?? LazyInitializer.EnsureInitialized(ref field, () => new(lead, decided, this, parts));

    public long Count { get; private set; }

    public int WaitingWrites => _waiting.Count;

    public static OperationError Unwritten(string reason) =>
        new(503, $"Nothing was written, because {reason}") { RetryAfterSeconds = 1, Case = WriteCase.Unavailable };

    public static OperationError Refusal(AgreementParts parts, string reason) => Unwritten($"{parts.Others.Self} leads the cluster and {reason}");

    /// <summary>The refusal for what another node may not lack, so that one should lead.</summary>
    public static OperationError Resign(ILeadership lead, AgreementParts parts, string reason)
    {
        LogUnfit(parts.Log, reason);
        lead.Resign();
        return Refusal(parts, reason);
    }

    /// <summary>A write that needs an incomplete index waits here, outside the rounds, for a part of its deadline.</summary>
    public async Task<Verdict> DecideAsync(Proposal proposal, CancellationToken cancellation)
    {
        // Waiting for lease holders here lets writes to other tables pass.
        using var invalidated = Leases.AreInUse ? await Leases.InvalidateAsync(WrittenBy(proposal)).ConfigureAwait(false) : null;
        for (var began = Stopwatch.GetTimestamp(); ;)
        {
            var database = parts.Databases.Find(decided.Name);
            var catalog = database?.Engine.Catalog;
            var verdict = await DecideOnceAsync(proposal, cancellation).ConfigureAwait(false);
            if (verdict.Result is not CommitResult.Rejected rejected || !IndexNotReady.Is(rejected) || database is null) return verdict;
            var left = CatchUpDeadline - Stopwatch.GetElapsedTime(began);
            if (left > TimeSpan.Zero && proposal.Request.Writes[0].Table == HiddenTables.Schema)
            {
                // Each attempt of a schema change runs one slice of its scans.
                await Task.Delay(SlicePause, cancellation).ConfigureAwait(false);
                continue;
            }

            if (!await database.WaitUntilAsync(() => !ReferenceEquals(database.Engine.Catalog, catalog), left, cancellation).ConfigureAwait(false))
                return verdict;
        }
    }

    private static IEnumerable<TableName> WrittenBy(Proposal proposal) =>
        proposal.Request.Writes.Where(write => write.Mode is not (WriteMode.Check or WriteMode.Publish)).Select(write => write.Table);

    private async Task<Verdict> DecideOnceAsync(Proposal proposal, CancellationToken cancellation)
    {
        var (waiting, bytes) = (new Waiting(proposal, cancellation), proposal.Request.Bytes);
        bool wasRunning;
        lock (_gate)
        {
            if (_waitingBytes + bytes > MaxWaitingBytes) throw Refusal(parts, "has more writes waiting than it can take: try again in a moment");
            _waiting.AddLast(waiting);
            (_waitingBytes, wasRunning, _isRunning) = (_waitingBytes + bytes, _isRunning, true);
        }

        if (!wasRunning && await RunOneAsync().ConfigureAwait(false)) parts.Wake(decided.Name, this);
        return await waiting.Task.WaitAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Runs rounds until no write waits.</summary>
    public async Task RunAsync()
    {
        for (var goesOn = true; goesOn;) goesOn = await RunOneAsync().ConfigureAwait(false);
    }

    /// <returns>Whether writes wait for another round, to which the caller must see.</returns>
    private async Task<bool> RunOneAsync()
    {
        List<Waiting>? round = null;
        try
        {
            var database = await _pipeline.WaitForRoomAsync().ConfigureAwait(false) ?? await ReadyDatabaseAsync().ConfigureAwait(false);
            if (await database.EndTablesAsync(decided.DueIn(database.Engine.Catalog)).ConfigureAwait(false) is { } refusal)
                throw Resign(lead, parts, $"cannot drop a table: {refusal}");
            var now = await time.NowAsync().ConfigureAwait(false);
            (round, Count) = (Take(), Count + 1);
            if (!_pipeline.IsEmpty && !MayOverlap(round)) await RetryAfterDrainAsync(round).ConfigureAwait(false);
            else await (round is [{ IsDrop: true } drop] ? DropAsync(database, drop, now) : DecideAsync(database, round, now)).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // Whatever went wrong is the answer of those who wait, and the next round begins afresh.
            foreach (var waiting in round ?? Take()) waiting.TrySetException(failure);
        }

        lock (_gate) return _isRunning = _waiting.Count > 0;
    }

    private bool MayOverlap(List<Waiting> round) => lead.IsQuorumDistant && round.TrueForAll(waiting => _pipeline.Admits(waiting.Proposal));

    private ValueTask RetryAfterDrainAsync(List<Waiting> round)
    {
        PutBack(round, from: 0);
        return _pipeline.DrainAsync();
    }

    private async Task DropAsync(IDatabaseHandle database, Waiting drop, double now)
    {
        var (basis, isAll) = (decided.Last!.Last, drop.Proposal.Purpose == ProposalPurpose.DropAll);
        ImmutableArray<TableDrop> drops =
        [
            .. from table in drop.Proposal.Ending(database.Engine.Catalog)
               let born = Math.Min(table.Born, now + EngineSettings.Default.MaxClockAheadMs)
               select new TableDrop(table.Name, Math.Max(Math.Max(now, basis.Version), Math.Max(born, table.Began)), table.Born),
        ];

        // The next database of this name begins empty, and must not wait for changes that only an absent node still has.
        var last = isAll ? new Stamp(0, AgreedOrigin.Of(Guid.NewGuid())) : basis;
        var invalidated = await Leases.InvalidateAsync([HiddenTables.Schema]).ConfigureAwait(false);
        await AppendAsync(new Decision(decided.Name, basis, last, _group, 0) { Drops = drops }.With([]), invalidated).ConfigureAwait(false);
        drop.TrySetResult(Verdict.Current(last, decided.Drops));
    }

    /// <summary>A table that was dropped on this node alone, and made again, lacks keys that are taken.</summary>
    private async ValueTask RefusePartialTablesAsync(IDatabaseHandle database, List<Waiting> round, Stamp basis)
    {
        foreach (var (name, _) in round.SelectMany(waiting => waiting.Proposal.Tables))
        {
            if (database.Engine.Catalog.Find(name) is not { IsAgreed: true, Began: > 0, Declaration: null } table) continue;
            if (_whole.Contains(table.Incarnation)) continue;
            if (LoneDrops.InDoubt(parts, database).Any(each => each.Id == table.Id)
                && !await LoneDrops.WaitAsync(database, table, default).ConfigureAwait(false))
                throw Resign(lead, parts, LoneDrops.Describe(database, table));

            // An earlier version has left no mark of such a drop.
            if (await UnmarkedDrops.CompareAsync(parts, database, table, basis).ConfigureAwait(false) is { } doubt)
                throw doubt.Lacks ? Resign(lead, parts, doubt.Reason) : Refusal(parts, doubt.Reason);
            _whole.Add(table.Incarnation);
        }
    }

    private async Task DecideAsync(IDatabaseHandle database, List<Waiting> round, double now)
    {
        var committed = decided.Last!.Last;
        if (!LeavesSomeAfterRepeats(round, committed)) return;
        await RefusePartialTablesAsync(database, round, committed).ConfigureAwait(false);
        var basis = _pipeline.Last ?? committed;
        var overlaps = !_pipeline.IsEmpty || MayOverlap(round);
        var draft = new CommitRequest.Draft([.. round.Select(waiting => waiting.Request)], basis, Math.Max(now, basis.Version))
        {
            Bytes = round.Sum(waiting => waiting.Request.Bytes),
        };
        var result = round.TrueForAll(waiting => waiting.Request.Writes.IsEmpty)
            ? new CommitResult.Drafted([.. round.Select(_ => new CommitResult.Written(default, [], []))], [], 0)
            : await database.CommitAsync(_pipeline.Precede(draft)).ConfigureAwait(false);
        if (result is CommitResult.Rejected && !_pipeline.IsEmpty)
        {
            await RetryAfterDrainAsync(round).ConfigureAwait(false);
            return;
        }

        if (result is CommitResult.Rejected { Reason: CommitRejection.TooLarge } large)
            throw new OperationError(round.Count == 1 ? 413 : 503, large.Message).Unwritten();

        // The first copy of a new database has begun since the round did, and the next round waits for its end.
        if (result is CommitResult.Rejected { Reason: CommitRejection.Gap } && database.VersionOf(basis.Origin) == basis.Version)
        {
            PutBack(round, from: 0);
            return;
        }

        // The database has moved on by itself if another node leads by now, and that one can judge the writes.
        if (result is CommitResult.Rejected { Reason: CommitRejection.Gap }) await lead.ConfirmAsync().ConfigureAwait(false);
        if (result is not CommitResult.Drafted drafted) throw Resign(lead, parts, $"cannot judge writes now: {((CommitResult.Rejected)result).Message}");
        PutBack(round, from: drafted.Results.Length);
        var last = drafted.Transactions.IsEmpty ? basis : drafted.Transactions[^1].Stamp;
        var decision = new Decision(decided.Name, basis, last, _group, drafted.Since) { Names = NamesOf(round, drafted, last) };
        if (decision.Names.Any(named => named.Name.IsInDoubt)) decision = decision with { Time = (long)now };
        var hasEntry = !drafted.Transactions.IsEmpty || !decision.Names.IsEmpty;
        if (hasEntry) decision = decision.With(drafted.Transactions);

        // Only the dry run knows the tables that cascades have changed.
        var changed = drafted.Transactions.SelectMany(transaction => transaction.Changes).Where(change => change.Kind != ChangeKind.Message);
        var invalidated = await Leases.InvalidateAsync(changed.Select(change => change.Table)).ConfigureAwait(false);
        var answering = AnswerAsync(round, drafted, last, hasEntry ? AppendAsync(decision, invalidated) : ConfirmAsync(last));
        if (overlaps) _pipeline.Add(database, decision, drafted.Transactions, answering);
        else await answering.ConfigureAwait(false);
    }

    /// <returns>False if the commit has failed.</returns>
    private async Task<bool> AnswerAsync(List<Waiting> round, CommitResult.Drafted drafted, Stamp last, Task committing)
    {
        try
        {
            await committing.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            for (var i = 0; i < round.Count; i++)
            {
                // A request that has no change in the entry can be judged again by the next leader.
                var mayRetry = failure is UndecidedException && drafted.Results[i] is not CommitResult.Written { Stamp.Version: > 0 };
                round[i].TrySetException(mayRetry ? new NotLeadingException() : failure);
            }

            return false;
        }

        // An appended entry counts whatever has come after it, and the next leader would carry out its writes a second time.
        for (var i = 0; i < round.Count; i++)
            round[i].TrySetResult(round[i].Request.Writes.IsEmpty ? Verdict.Current(last, decided.LatestDrops) : new Verdict(last, drafted.Results[i]));
        return true;
    }

    private async Task ConfirmAsync(Stamp last)
    {
        // An answer that has seen uncommitted entries must wait for them.
        await (IsDecided(last) && lead.IsQuorumDistant ? lead.ConfirmReadAsync() : lead.ConfirmAsync()).ConfigureAwait(false);
        if (!IsDecided(last) || !IsLeading) throw new NotLeadingException();
    }

    private bool IsDecided(Stamp stamp) => decided.Last?.Last is { } last && last.Origin == stamp.Origin && last.Version >= stamp.Version;

    /// <summary>Answers the named writes that were decided before. The second of two attempts waits for the next round.</summary>
    private bool LeavesSomeAfterRepeats(List<Waiting> round, Stamp basis)
    {
        HashSet<string>? names = null;
        for (var i = 0; i < round.Count; i++)
        {
            if (round[i].Request.Name is not { } name) continue;
            if (decided.Recall(name, out var mayBeForgotten) is { } earlier) round[i].TrySetResult(earlier with { Last = basis });
            else if (mayBeForgotten)
                round[i].TrySetException(new OperationError(503, $"The write {UndecidedException.Words}: the leader has forgotten writes of that age"));
            else if (!(names ??= []).Add(name.Text)) PutBack(round, from: i);
        }

        round.RemoveAll(waiting => waiting.Task.IsCompleted);
        return round.Count > 0;
    }

    /// <summary>The refusal of a repeat is logged too, so that an earlier attempt cannot succeed after it.</summary>
    private static ImmutableArray<NamedVerdict> NamesOf(List<Waiting> round, CommitResult.Drafted drafted, Stamp last) =>
    [
        .. from pair in round.Zip(drafted.Results)
           let name = pair.First.Request.Name
           where pair.First.Request.Gate is not { IsBlocked: true }
           where name is not null && (name.IsInDoubt || pair.Second is CommitResult.Written { Stamp.Version: > 0 })
           select new NamedVerdict(name, new Verdict(last, pair.Second).Write().ToArray()),
    ];

    /// <summary>
    /// Waits until the database has exactly what was decided. Begins a new origin where that cannot come about: for the first write, in a new group of voters,
    /// and when no member has the changes any more, because the database was dropped or put back from a backup.
    /// </summary>
    private async ValueTask<IDatabaseHandle> ReadyDatabaseAsync()
    {
        for (var began = Stopwatch.GetTimestamp(); ; await Task.Delay(100).ConfigureAwait(false))
        {
            if (lead.Lost.IsCancellationRequested) throw new NotLeadingException();
            var database = parts.Databases.Find(decided.Name) ?? throw Resign(lead, parts, $"cannot use its database '{decided.Name}'");
            var isLate = Stopwatch.GetElapsedTime(began) > CatchUpDeadline;
            if (!database.Replica().Allows(ReplicaUse.Lead))
            {
                if (isLate) throw Resign(lead, parts, $"is still copying database '{decided.Name}'");
                continue;
            }

            var last = decided.Last;
            var isOfGroup = last?.Group == _group;
            decided.Apply();
            if (isOfGroup && await database.WaitForVersionAsync(last!.Last, BeforeAskingMembers, default).ConfigureAwait(false))
            {
                if (database.VersionOf(last.Last.Origin) == last.Last.Version) return database;

                // The database has more than this node has decided, so most likely another one leads.
                await lead.ConfirmAsync().ConfigureAwait(false);
                if (decided.Last != last) continue;
            }

            var obstacle = await MemberPositions.WhyNotAnewAsync(parts, database, decided, mustHearAll: isOfGroup).ConfigureAwait(false);
            if (obstacle is null && (!isOfGroup || database.VersionOf(last!.Last.Origin) != last.Last.Version))
            {
                if (isOfGroup) LogAnew(parts.Log, decided.Name.Value);
                await BeginOriginAsync(last?.Last ?? default).ConfigureAwait(false);
                return database;
            }

            if (obstacle is not { } found || !isLate) continue;
            var reason = $"lacks changes that were decided for database '{decided.Name}': {found.Reason}";
            throw found.IsBehind ? Resign(lead, parts, reason) : Refusal(parts, reason);
        }
    }

    private async Task BeginOriginAsync(Stamp basis)
    {
        var beginning = new Stamp(0, AgreedOrigin.Of(Guid.NewGuid()));
        try
        {
            var invalidated = await Leases.InvalidateAsync([HiddenTables.Schema]).ConfigureAwait(false);
            await AppendAsync(new Decision(decided.Name, basis, beginning, _group, 0).With([]), invalidated).ConfigureAwait(false);
        }
        catch (UndecidedException)
        {
            // No write is in this entry.
            throw new NotLeadingException();
        }
    }

    private async Task AppendAsync(Decision decision, IDisposable? invalidated)
    {
        using (invalidated) await lead.AppendAsync(AgreedTopic.Tables, decision.Bytes).ConfigureAwait(false);

        // After a change of the lead, decisions of the next leader may have been applied along with this one.
        if (!IsDecided(decision.Last) && IsLeading) throw new UndecidedException("another decision came in between");
    }

    private List<Waiting> Take()
    {
        List<Waiting> round = [];
        lock (_gate)
        {
            for (var bytes = 0L; _waiting.First?.Value is { } next && round.Count < MaxRequests && (bytes == 0 || bytes + next.Request.Bytes <= MaxRoundBytes);)
            {
                if (round.Count > 0 && (next.IsDrop || round[0].IsDrop)) break;
                _waiting.RemoveFirst();
                _waitingBytes -= next.Request.Bytes;
                if (next.IsGivenUp) continue;
                round.Add(next);
                bytes += next.Request.Bytes;
            }
        }

        return round;
    }

    private void PutBack(List<Waiting> round, int from)
    {
        lock (_gate)
        {
            for (var i = round.Count - 1; i >= from; i--) _waitingBytes += _waiting.AddFirst(round[i]).Value.Request.Bytes;
        }

        round.RemoveRange(from, round.Count - from);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Database [{Database}]: the members do not have what was last decided for its agreed tables, "
        + "as after a drop or a restore. The cluster goes on from the records that they have")]
    private static partial void LogAnew(ILogger log, string database);

    [LoggerMessage(Level = LogLevel.Warning, Message = "This node leaves the lead of the cluster to another voter, if there is one, because it {Reason}")]
    private static partial void LogUnfit(ILogger log, string reason);

    private sealed class Waiting(Proposal proposal, CancellationToken cancellation)
        : TaskCompletionSource<Verdict>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public Proposal Proposal => proposal;

        public CommitRequest.Local Request => proposal.Request;

        /// <summary>A drop has a round to itself.</summary>
        public bool IsDrop => proposal.IsDrop;

        public bool IsGivenUp => cancellation.IsCancellationRequested;
    }
}
