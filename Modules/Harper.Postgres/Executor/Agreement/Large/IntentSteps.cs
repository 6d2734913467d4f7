using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Sql.Syntax;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>
/// Stores each step as a batch of write intents (ADR 46). Rows are not locked beforehand, so a step applies what the statement has selected in
/// its snapshot to the latest versions of those rows.
/// </summary>
internal sealed class IntentSteps(PgSession session, PgPrepared prepared, PgTable table, CancellationToken cancellation)
    : WriteSteps(session, prepared, cancellation)
{
    /// <summary>Leaving columns out of a shorter record saves less than it costs.</summary>
    private const int ShortRecordBytes = 128;

    /// <summary>Is reused, because a full batch would go to the large object heap.</summary>
    private readonly List<RowVersions> _due = [];
    private readonly List<RowAtHand> _rechecked = [];
    private readonly ShapeCache _shapes = new();
    private WriteLowering _plan = null!;

    /// <summary>The rows of the running step.</summary>
    private LatestRows _latest = null!;

    /// <summary>The statement's snapshot has at least this version.</summary>
    private double _beganAt;

    /// <summary>The intents show which rows the statement has written.</summary>
    public override bool TracksRows => false;

    private LargeScope Scope => field ??= Transaction.Large.ScopeOf(table.Database, Session.Caller, Prepared.Text, Cancellation);

    private IntentWriter Writer => field ??= new(Scope, Session);

    /// <summary>As in PostgreSQL, the statement sees the new versions of changed rows, and all other rows as of its snapshot.</summary>
    private SelectStatement Recheck => field ??= _plan.Change!.Query with
    {
        From = [Queries.Lowering.Uses[_plan.Change.Query.From[0].Alias!].AtHand(_rechecked), .. _plan.Change.Query.From.Skip(1)],
    };

    private SelectStatement NewValues => field ??= Recheck with { Where = null };

    /// <summary>Only a step can run again with other values of a sequence, so the query of such an UPDATE selects just the keys.</summary>
    public static bool DrawsValues(WriteLowering plan) => plan.Statement is PgStatement.Change change && (change.UsesSequences || (
        from assigned in change.Assignments.Zip(plan.Change!.Columns)
        where assigned.First.Value is PgTerm.Default
        select plan.Table.Definition.Declaration?.Find(assigned.Second.Name))
        .Any(column => column?.Sequence is not null || column?.Default?.Contains("nextval", StringComparison.OrdinalIgnoreCase) == true));

    /// <summary>Locks the table against DDL, and empties the transaction's buffer, whose rows would hide the statement's intents.</summary>
    public override async Task BeginAsync()
    {
        Transaction.Pending.Admit(table);
        await Transaction.Locks.LockTableAsync(table.Database, table.Definition.Name, LockMode.RowExclusive, Cancellation).ConfigureAwait(false);
        await Transaction.Locks.CatchUpAsync(table.Database, Cancellation).ConfigureAwait(false);
        await Transaction.Large.SpillAsync(Scope).ConfigureAwait(false);
        _beganAt = Scope.Version;
    }

    public override void BeginAttempt(WriteLowering plan, PgLowering lowering)
    {
        var isSameTable = plan.Table.Database == table.Database && plan.Table.Definition.Name == table.Definition.Name;
        if (!isSameTable || !LargeTransaction.CanHaveIntents(plan.Table.Definition)) throw PgTransaction.Overtaken();
        base.BeginAttempt(_plan = plan, lowering);
        Transaction.Define(ReplicaRole.NoteWrite(Session, Transaction.Settings, Transaction.Pending, plan.Table, plan.Schema, isLoad: false));
    }

    public override async ValueTask<T> WriteAsync<T>(TableOperation operation, Func<RowWriter, ValueTask<T>> step)
    {
        var (name, result) = (operation.Target.Definition.Name, default(T)!);
        await Writer.WriteAsync(name, async latest =>
        {
            if (operation.IsUpsert) latest.Judge.Locks = new RequiredLocks(table.Database);
            var writer = WriterOf(operation, latest);
            result = await step(writer).ConfigureAwait(false);
            if (!operation.IsAction && latest.PolicyOf(name) is { } policy) writer.Unbuffered!.ForEach(change => policy.Check(change));
            return writer.Unbuffered!;
        }).ConfigureAwait(false);
        return result;
    }

    public override ValueTask<T> ReadAsync<T>(TableOperation operation, Func<RowWriter, ValueTask<T>> step) =>
        Scope.ReadAsync(latest => step(WriterOf(operation, latest)).AsTask(), new SequenceCalls(Session, mayWrite: true));

    public override RowChange? ToCheck(TableOperation operation, RowChange change) => Writer.Constrained.Reduce(change);

    public override ValueTask CheckAsync(List<(TableOperation Operation, ChangeList Changes)> writes)
    {
        var hasForeignKeys = !Transaction.Settings.IsReplica;
        return new(new LargeChecks(Scope).CheckAsync(writes.ConvertAll(write => write.Changes), _ => hasForeignKeys));
    }

    /// <summary>A child is read again before it is written, so only its key and its reference are kept.</summary>
    public override EncodedRecord Keep(TableOperation operation, SessionRows rows, EncodedRecord found)
    {
        if (!operation.IsAction) return rows.Detached(found);
        if (found.Values.Length <= ShortRecordBytes) return found;
        var part = RecordBuilder.Only(found, name => name == operation.Target.Definition.PrimaryKey || operation.Assigned.Contains(name), _shapes);
        return part with { Values = part.Values.ToArray() };
    }

    public override bool HasWritten(WriteTarget target, RecordKey key) =>
        _latest.Read(_latest.Table(target.Definition.Name), key)?.Version > _beganAt && _latest.HasOwnIntent(target.Definition.Name, key);

    /// <summary>The latest versions of as many of the first rows as fit into a batch, without those that no longer qualify.</summary>
    public async ValueTask<(int Consumed, List<RowVersions> Rows)> RefreshAsync(TableOperation operation, RowWriter step, List<RowVersions> rows)
    {
        var (target, stored) = (operation.Target, step.Table.Definition);
        var policy = operation.IsAction ? null : _latest.PolicyOf(stored.Name);

        // Until they are resolved, another transaction's committed rows have versions from before its commit.
        var committed = _latest.CommittedIntents(stored.Name).ToList();
        var (due, keys) = (_due, new HashSet<RecordKey>(rows.Count));
        due.Clear();
        Dictionary<RecordKey, EncodedRecord> outdated = [], withoutValues = [];
        var snapshot = Transaction.Isolation is null ? null : Queries.Host.Scope.ViewWithHiddenRows(table.Database);
        var consumed = 0;
        for (var bytes = 0L; consumed < rows.Count && bytes < WriteIntents.BatchBytes; consumed++)
        {
            // A join may match a row several times, and only the first match counts.
            var row = rows[consumed];
            var key = row.OldKeyIn(target);
            if (!keys.Add(key)) continue;
            var current = _latest.Read(stored, key);
            bytes += IntentWriter.SizeOf(current?.Record);
            var latest = row with { Old = current?.Record, Stored = (key, 0) };
            if (operation.IsAction)
            {
                if (current is { Record: var child } && HasSameParent(operation, row.Old!.Value, child)) due.Add(latest);
                continue;
            }

            var hasChanged = !(current?.Version <= _beganAt);
            if (hasChanged && _latest.HasOwnIntent(stored.Name, key)) continue;
            if (snapshot is not null && snapshot.ReadRow(stored, key)?.Latest.Version != current?.Version) throw PgIsolation.ConcurrentUpdate();
            if (current is not { Record: var before } || policy?.Shows(before) == false) continue;
            if (hasChanged || (committed is not [] && _latest.HasIntent(committed, key))) outdated[key] = before;
            else if (row.New is null && operation.Kind == TriggerEvents.Update) withoutValues[key] = before;
            else due.Add(latest);
        }

        using var ofActions = operation.IsAction ? Scope.OpenSnapshot() : null;
        if (ofActions?.Session.HasChanged(table.Database, stored.Name, due.Select(row => row.Stored.Key!.Value)) == true)
            throw PgIsolation.ConcurrentUpdate();
        if (withoutValues.Count > 0) due.AddRange(await EvaluateAsync(NewValues, withoutValues).ConfigureAwait(false));
        if (outdated.Count > 0) due.AddRange(await EvaluateAsync(Recheck, outdated).ConfigureAwait(false));
        return (consumed, due);

        ValueTask<IEnumerable<RowVersions>> EvaluateAsync(SelectStatement query, Dictionary<RecordKey, EncodedRecord> records)
        {
            _rechecked.Clear();
            _rechecked.AddRange(records.Values.Select(record => new RowAtHand(record, [])));
            return Queries.ChangesOfAsync(_plan, query, records, step);
        }
    }

    /// <summary>Another transaction may have given a child another parent since it was found.</summary>
    private static bool HasSameParent(TableOperation action, EncodedRecord found, EncodedRecord now)
    {
        foreach (var column in action.Assigned)
            if (!StoredValues.In(found, column).Span.SequenceEqual(StoredValues.In(now, column).Span)) return false;
        return true;
    }

    private RowWriter WriterOf(TableOperation operation, LatestRows latest)
    {
        var stored = (_latest = latest).Table(operation.Target.Definition.Name);
        return new RowWriter(Session, operation.Target, TableOf(operation.Target, stored, latest.Context), latest.Constraints)
        {
            Unbuffered = [],
            IsKeyTaken = operation.IsUpsert ? null : key => !latest.TryClaim(stored, key),
        };
    }
}
