using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Evaluates one batch on the leader, with the code of any local write, and stores nothing. The results are finished transactions, which have the same effect
/// on every node, however often they arrive (rule 39). They carry their merged rows, for later batches and for the commit.
/// </summary>
internal sealed class DraftResolution
{
    public static readonly CommitResult.Rejected Locked = new(CommitRejection.Overloaded, "Another transaction holds a lock that the write needs");

    private readonly CommitGroup _group;
    private readonly ImmutableArray<Transaction>.Builder _transactions;
    private readonly double _latest;
    private UniqueValues? _unique;
    private EdgeProposal? _edge;

    /// <summary>Null: the request that is being judged changes no schema.</summary>
    private SchemaDraft? _schema;
    private Stamp _last;
    private double _since;
    private long _bytes;

    private DraftResolution(CommitGroup group, Stamp basis, int requests)
    {
        _transactions = ImmutableArray.CreateBuilder<Transaction>(requests);
        (_group, _latest) = (group, group.Now + group.State.Settings.MaxClockAheadMs);

        // The head is above every change that is here, but it follows this node's own clock too, which may be wrong.
        _last = group.Head <= _latest && group.Head > basis.Version ? basis with { Version = group.Head } : basis;
    }

    /// <summary>Collects the locks of the current request, if it has a gate to pass.</summary>
    public RequiredLocks? Locks { get; private set; }

    public static CommitResult Resolve(CommitGroup group, CommitRequest.Draft draft)
    {
        var positions = group.Positions;
        var through = positions.Through.GetValueOrDefault(draft.Basis.Origin);
        if (!Continues(draft, through) || !new ReplicaState(positions).Allows(ReplicaUse.Lead))
            return new CommitResult.Rejected(CommitRejection.Gap, "its database is not where the last decision left it");
        var (savepoint, now) = (group.Save(), group.Now);
        (group.Now, group.Constraints) = (draft.Time, null);
        try
        {
            LoadInFlight(group, draft, through);
            return new DraftResolution(group, draft.Basis, draft.Requests.Length).Judge(draft.Requests);
        }
        finally
        {
            group.Restore(savepoint);
            (group.Now, group.Constraints) = (now, null);
        }
    }

    /// <summary>The stamp for a transaction: after all that is here, and after the creation of its tables.</summary>
    public Stamp StampFor(CommitRequest.Local request)
    {
        if (_schema is not null) return _schema.Stamp;
        var version = Math.Max(_group.Now, Math.BitIncrement(Math.Max(_last.Version, request.After <= _latest ? request.After : 0)));
        foreach (ref readonly var write in request.Writes.AsSpan())
        {
            if (_group.State.Tables.GetValueOrDefault(write.Table)?.Definition is not { } table) continue;
            version = Math.Max(version, Math.BitIncrement(Math.Max(table.Began, table.Born <= _latest ? table.Born : 0)));
        }

        return _last with { Version = version };
    }

    /// <summary>Takes a transaction whose changes have just been applied; null: it is part of the draft.</summary>
    public CommitResult.Rejected? Take(CommitRequest.Local request, TransactionChanges changes, Stamp stamp)
    {
        var finished = ImmutableArray.CreateBuilder<Change>(changes.Count);
        var bytes = 0L;
        for (var i = 0; i < changes.Count; i++)
        {
            var change = changes[i];
            if (changes.Row(i) is { } row)
            {
                if ((_edge?.Refuse(row) ?? Refuse(row, change, stamp)) is { } refusal) return refusal;
                if (change.Kind == ChangeKind.Patch && row.Table.Definition.IsAgreed) change = change with { Value = WithSums(change.Value, row.Current!) };
                if (row.Table.Definition.HasUnique) _unique ??= new UniqueValues(_group);
                _since = Math.Max(_since, row.Table.Definition.AgreedSince);
            }

            finished.Add(change);
            bytes += change.Key.Length + change.Value.Values.Length + change.Value.Shape.NameBytes + change.Table.Value.Length + 32;
        }

        if (_bytes + bytes > Proposal.MaxBytes) return new(CommitRejection.TooLarge, Proposal.TooLarge);
        if (_unique?.Refuse(changes, Locks) is { } taken) return taken;
        if (_schema is not null && ConstrainedWrites.RefuseStored(_group, _schema, request) is { } broken) return broken;
        if (RefuseLocked(request) is { } locked) return locked;
        var evaluated = _schema is null ? _group.State.InFlightRows.Keep(_group, changes) : null;
        _transactions.Add(new Transaction(stamp, request.User, finished.MoveToImmutable()) { Evaluated = evaluated });
        (_last, _bytes) = (stamp, _bytes + bytes);
        return null;
    }

    /// <summary>Whether the transactions in flight lead from the database's version to the basis of the draft.</summary>
    private static bool Continues(CommitRequest.Draft draft, double through) => draft.InFlight.IsEmpty
        ? through == draft.Basis.Version
        : through == draft.InFlightAfter || draft.InFlight.Any(transaction => transaction.Stamp.Version == through);

    /// <summary>Constraint checks search the group's rows for values that no stored index has yet.</summary>
    private static void LoadInFlight(CommitGroup group, CommitRequest.Draft draft, double through)
    {
        if (draft.InFlight.IsEmpty) group.State.InFlightRows.Clear();
        foreach (var transaction in draft.InFlight)
        {
            if (transaction.Stamp.Version <= through) continue;
            for (var i = 0; i < transaction.Changes.Length; i++)
            {
                ref readonly var change = ref transaction.Changes.ItemRef(i);
                if (change.Kind == ChangeKind.Message || TableChanges.FindOrMake(group, change.Table) is not { } table) continue;
                var row = group.Find(table, change.Key);
                if (!group.TryReuse(row, transaction.Evaluated, i)) group.Apply(row, change, transaction.Stamp);
            }
        }
    }

    private CommitResult.Drafted Judge(ImmutableArray<CommitRequest.Local> requests)
    {
        var results = ImmutableArray.CreateBuilder<CommitResult>(requests.Length);
        foreach (var request in requests)
        {
            var mark = _group.Mark();
            Locks = request.Gate is null ? null : new RequiredLocks(_group.State.Name);
            var result = IntentDraft.IsBatch(request) ? JudgeIntents(request, isLast: results.Count == requests.Length - 1) : Judge(request);

            // An open transaction may be about to remove the cause of a violation.
            if (result is CommitResult.Rejected && request.Gate is { IsBlocked: false }) result = RefuseLocked(request) ?? result;
            if (result is CommitResult.Rejected) _group.UndoTo(mark);

            // The request may fit a round of its own.
            if (result is CommitResult.Rejected { Reason: CommitRejection.TooLarge } && _transactions.Count > 0) break;
            results.Add(result);

            // A later write that needs the new index could only be refused in this draft.
            if (_schema?.Changed.Exists(changed => changed.Table.Builds.Any(build => !build.IsCommitted)) == true) break;
        }

        return new CommitResult.Drafted(results.DrainToImmutable(), _transactions.DrainToImmutable(), _since);
    }

    private CommitResult Judge(CommitRequest.Local request)
    {
        try
        {
            if ((IntentDraft.RefuseOther(_group, request) ?? Declare(ref request) ?? Unfit(request)) is { } refusal) return refusal;
            _edge = request.Rows is { } rows ? new EdgeProposal(_group, request, rows) : null;
            return LocalResolution.Resolve(_group, request, this);
        }
        catch (Exception malformed) when (MalformedChange.Is(malformed))
        {
            return new CommitResult.Rejected(CommitRejection.Malformed, $"The record cannot be read: {malformed.Message}");
        }
        finally
        {
            _group.Scans?.EndAttempt(_group.State);
            _group.Scans = null;
        }
    }

    private CommitResult JudgeIntents(CommitRequest.Local request, bool isLast)
    {
        _schema = null;
        var first = request with { Writes = [request.Writes[0]] };
        if ((IntentDraft.RefuseBatch(_group, request) ?? Unfit(first)) is { } refusal) return refusal;
        if (_bytes + request.Bytes > Proposal.MaxBytes) return new CommitResult.Rejected(CommitRejection.TooLarge, Proposal.TooLarge);
        _last = StampFor(first);
        _bytes += request.Bytes;
        _since = Math.Max(_since, DeclaredTables.AgreedFromStart);
        _transactions.Add(new Transaction(_last, request.User, IntentDraft.Apply(_group, request, _last, isLast)) { IsIntentBatch = true });
        return new CommitResult.Written(_last, [.. Enumerable.Repeat(true, request.Writes.Length)], []);
    }

    private CommitResult.Rejected? RefuseLocked(CommitRequest.Local request) => request.Gate?.TryPass(Locks!) == false ? Locked : null;

    private CommitResult.Rejected? Declare(ref CommitRequest.Local request)
    {
        _schema = null;
        if (request.Writes is not [{ Table: var first }, ..] || (first != HiddenTables.Schema && first != HiddenTables.Sequences)) return null;
        TableChanges.FindOrMake(_group, first);
        if (first != HiddenTables.Schema) return null;

        // A new life must begin after the drop of any table that had its name.
        var stamp = StampFor(request);
        var ended = _group.State.Dropped.Values.Select(table => table.Definition.DroppedUpTo).DefaultIfEmpty().Max();
        var version = Math.Max(stamp.Version, Math.BitIncrement(ended));

        // All clocks follow Raft's versions, so the leader does not follow a clock that is far ahead.
        var superseded = request.Locks?.Supersedes ?? 0;
        if (superseded >= version && superseded > _latest)
        {
            return new(CommitRejection.Overloaded, "Nothing was written, because this transaction with DDL could lose against earlier writes from a clock "
                + $"that is {superseded - _group.Now:0} ms ahead: correct the clock, and retry after that time");
        }

        _schema = new SchemaDraft(_group, stamp with { Version = Math.Max(version, Math.BitIncrement(superseded)) });
        return _schema.Apply(ref request);
    }

    /// <summary>Refuses writes to a table of which this node may not have every record.</summary>
    private CommitResult.Rejected? Unfit(CommitRequest.Local request)
    {
        var covered = _group.Positions.CoveredOf(_last.Origin);
        foreach (ref readonly var write in request.Writes.AsSpan())
        {
            if (write.Mode == WriteMode.Publish || _group.State.Tables.GetValueOrDefault(write.Table)?.Definition is not { } table) continue;
            if (table.Residency is not null) return new(CommitRejection.InvalidSchema, AgreementRules.NotSpread(table.Name));
            if (table.HasLocalConstraints && _schema is not null) continue;
            if (table is { IsAgreed: false, Declaration: not null })
                return new(CommitRejection.ConditionFailed, $"The consistency of table '{table.Name}' {WriteCondition.StaleRead}");
            if (!table.IsAgreed || !covered.Allows(table.Name) || _group.Positions.HasOnlySomeRows(table.Name))
                return new(CommitRejection.Overloaded, $"{_group.State.Self} leads, but does not have all of '{table.Name}' yet, so nothing was written");
        }

        return null;
    }

    private CommitResult.Rejected? Refuse(PendingRow row, in Change change, Stamp stamp)
    {
        if (row.Current?.Latest is { } latest && latest > stamp)
        {
            return new(CommitRejection.Overloaded, $"{latest.Origin} has written the record with a clock that is {latest.Version - stamp.Version:0} ms ahead, "
                + "and that would outlast this write, so nothing was written: set the clock right");
        }

        return BlobValue.Files(change.Value) is null ? null : new(
            CommitRejection.InvalidValue,
            "A write to an agreed table cannot keep a blob that an original has stored: leave it out of a patch, or send its content");
    }

    /// <summary>An original gets a decided change from each of our nodes, and would count an addition each time.</summary>
    private EncodedRecord WithSums(EncodedRecord patch, Row row)
    {
        RecordBuilder? builder = null;
        for (var reader = new RecordReader(patch); reader.MoveNext();)
        {
            if (!Counter.TryReadAdd(reader.Value, out _)) continue;
            if (builder is null) (builder = new RecordBuilder(_group.Shapes)).AddAll(patch);
            builder.Set(reader.Name, Counter.Visible(row, reader.Name).Span);
        }

        return builder?.Build() ?? patch;
    }
}
