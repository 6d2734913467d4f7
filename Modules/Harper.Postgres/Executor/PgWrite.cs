using System.Runtime.CompilerServices;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Sql;
using Harper.Core.Operations;
using Harper.Core.Postgres;
using Harper.Core.Records;
using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;
using Harper.Core.Sql.Syntax;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

/// <summary>The answer to a write.</summary>
internal sealed record PgWritten(string Tag, PgField[]? Columns, object?[][] Rows)
{
    /// <summary>The rows of a large statement, in place of <see cref="Rows"/>. They can be read until the transaction ends.</summary>
    public IEnumerable<object?[]>? Spilled { get; init; }
}

/// <summary>Binds, locks and retries a statement that writes (ADR 65). It can run again at the commit.</summary>
internal sealed class PgWrite(PgSession session, PgPrepared prepared, object?[] values, CopyInput? copied = null) : IDisposable
{
    private readonly PgSettings _settings = session.Transaction.Settings;

    /// <summary>Each single step gets the values that an earlier one has drawn.</summary>
    private readonly SequenceCalls _sequences = new(session, mayWrite: true);

    /// <summary>The steps with which the next attempt has to begin.</summary>
    private WriteSteps? _successor = copied?.Steps;
    private PgStatementLocks? _locks;
    private bool _hasAnswered, _callsRoutines = prepared.Statement.CallsRoutines;

    public Caller Caller => session.Caller;

    /// <summary>Null while the statement runs as a single step. Other steps add their rows to the transaction, and never run again.</summary>
    public WriteSteps? Steps { get; private set; }

    public long Bytes => prepared.Statement.Bytes + SqlValue.Size(values) + (copied?.Bytes ?? 0);

    /// <param name="isAlone">It is the whole transaction. A single step that calls no routines then commits.</param>
    public ValueTask<(PendingRows Pending, PgWritten Answer)> RunAsync(PendingRows pending, bool isAlone, CancellationToken cancellation) =>
        Restarts.RunAsync(
            session.Parts, session.Transaction, (Write: this, pending, isAlone, cancellation),
            static (run, reason) => run.Write.AttemptAsync(reason, run.pending, run.isAlone && !run.Write._callsRoutines, run.cancellation),
            cancellation);

    public void Dispose() => Steps?.Dispose();

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<Attempt<(PendingRows, PgWritten)>> AttemptAsync(
        RestartReason? reason, PendingRows pending, bool isAlone, CancellationToken cancellation)
    {
        if (NeedsNewStrategy(reason)) _locks = null;
        var locks = _locks ??= await BeginAsync(isAlone && reason is null, cancellation).ConfigureAwait(false);
        var host = locks.BeginRun(reason);
        BoundStatement? bound = null;
        try
        {
            bound = await BindAsync(locks, host, pending).ConfigureAwait(false);
            var attempt = !FitsStrategy(bound, locks, cancellation) ? new(RestartReason.NewStrategy)
                : Steps is null ? await RunSingleStepAsync(bound, locks, isAlone, cancellation).ConfigureAwait(false)
                : new((pending, await StatementWriter.WriteAllAsync(Steps, bound, locks, copied).ConfigureAwait(false)));
            await locks.EndRunAsync(attempt.Restart).ConfigureAwait(false);
            if (attempt.Restart is null) (_hasAnswered, _locks) = (true, null);
            return attempt;
        }
        catch (Exception failure)
        {
            if (await locks.FailRunAsync(failure).ConfigureAwait(false) is not { } restart) throw;
            return new(restart);
        }
        finally
        {
            bound?.Dispose();
        }
    }

    /// <summary>After a conflict at its commit, a statement is no longer optimistic.</summary>
    private bool NeedsNewStrategy(RestartReason? reason) => reason is null or RestartReason.NewStrategy || (Steps is null
        && reason is RestartReason.LockBusy or RestartReason.CommitConflict or RestartReason.DuplicateKey or RestartReason.IndexBuilding
            or RestartReason.TableRewriting);

    private async ValueTask<PgStatementLocks> BeginAsync(bool isOptimistic, CancellationToken cancellation)
    {
        if (_successor is not null) await BeginStepsAsync(_successor).ConfigureAwait(false);
        var locks = new PgStatementLocks(session, prepared, cancellation) { Values = values, CallsRoutines = _callsRoutines };
        var offered = Steps is not null ? LockStrategy.Stepwise : !isOptimistic ? LockStrategy.Deferred
            : prepared.Statement is PgStatement.CopyIn or PgStatement.Insert { Conflict: null } ? LockStrategy.Blind : LockStrategy.Optimistic;
        await locks.BeginAsync(offered).ConfigureAwait(false);
        if (Steps is null && locks.Strategy == LockStrategy.Stepwise) await BeginStepsAsync(TriggerSteps(cancellation)).ConfigureAwait(false);
        return locks;
    }

    private async Task BeginStepsAsync(WriteSteps steps)
    {
        Steps = steps;
        await steps.BeginAsync().ConfigureAwait(false);
        _successor = null;
    }

    private BufferedSteps TriggerSteps(CancellationToken cancellation) =>
        _hasAnswered || Steps is not null ? throw PgTransaction.Overtaken() : new(session, prepared, cancellation) { HasEvents = true };

    private ValueTask<BoundStatement> BindAsync(PgStatementLocks locks, SqlHost host, PendingRows pending)
    {
        if (Steps is not null) return Steps.BindAsync(locks, host, values);
        var context = new PgContext(host, _settings, session.Transaction.Began)
        {
            Pending = pending,
            Locks = locks,
            Trigger = session.Transaction.TriggerState,
            Sequences = _sequences,
            Counters = session.Transaction.Sequences,
            Notifications = session.Notifications,
            Merges = session.Merges,
        };
        _sequences.BeginRun();
        return session.Parts.Statements.BindAsync(prepared, session, context, values);
    }

    /// <summary>Only binding finds the routines in views and defaults, and the triggers that have arrived while the node caught up.</summary>
    private bool FitsStrategy(BoundStatement bound, PgStatementLocks locks, CancellationToken cancellation)
    {
        prepared.Checked(bound.Columns);
        if (bound.Write!.IsStepwise && Steps?.Events is null) _successor = TriggerSteps(cancellation);
        _callsRoutines |= bound.Lowering.AwaitsCalls;
        return _successor is null && (Steps is not null || locks.CallsRoutines || !_callsRoutines);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<Attempt<(PendingRows, PgWritten)>> RunSingleStepAsync(
        BoundStatement bound, PgStatementLocks locks, bool isAlone, CancellationToken cancellation)
    {
        var (plan, context) = (bound.Write!, bound.Lowering.Context);
        var host = (SqlHost)context.Host;
        SingleStep? step = null;
        PgWritten answer;
        long count;
        try
        {
            StatementWriter.Open(plan, host.Session);
            var lookup = plan.Inserted is null ? bound.Lowering.LookupOf(plan.Change!.Query) : null;
            var found = lookup is null ? null : await locks.FindAndLockAsync(plan, lookup).ConfigureAwait(false);
            var constraints = new PgConstraints(plan.Table.Database, context, _sequences, locks.Track(plan, context));
            step = new SingleStep(session, prepared, plan, locks, constraints, cancellation)
            {
                IsAlone = isAlone,
                MayOverflow = !_hasAnswered && !bound.Lowering.NestsStatements,
                ByKey = (lookup, found),
            };
            step.BeginAttempt(plan, bound.Lowering);
            (count, var returned) = await new StatementWriter(step, plan).WriteAsync(copied).ConfigureAwait(false);
            answer = StatementWriter.Answer(plan.TagOf(count), bound, returned);
            if (returned is not null) CheckPrintable(answer.Rows, bound);
        }
        catch (OperationError error)
        {
            if (!locks.IsDeferred && !await _sequences.ConfirmFailureAsync(error, cancellation).ConfigureAwait(false))
                return new(RestartReason.SequenceConflict);
            var described = error.Violation is { Kind: not ViolationKind.Other } ? Violations.Described(error, context) : error;
            if (WriteDependencies.IsConflict(described) && !locks.IsDeferred) await locks.ConfirmConflictAsync().ConfigureAwait(false);
            throw described;
        }
        finally
        {
            _successor = step?.Successor;
        }

        if (!await _sequences.ConfirmAsync(locks, cancellation).ConfigureAwait(false)) return new(RestartReason.SequenceConflict);
        await locks.LockWrittenAsync(plan, hasWritten: count > 0).ConfigureAwait(false);
        var written = step.Constraints.Rows.Pending;
        if (!isAlone) return new((written, answer));
        host.EndReading();

        // A view that stayed open during the commit would need a snapshot.
        host.Session.MoveOn();
        var commit = await session.Transaction.StoreAsync(written, session.Caller, locks.IsOptimistic, cancellation).ConfigureAwait(false);
        if (answer.Rows is not []) Stamp(plan, answer.Rows, host.Now.ToUnixTimeMilliseconds(), commit);
        return new((context.Pending, answer));
    }

    /// <summary>No error may follow a write that is stored, so the rows of RETURNING are printed before the commit.</summary>
    private static void CheckPrintable(object?[][] rows, BoundStatement bound)
    {
        var (columns, lowering) = (bound.Write!.Returning!.Columns, bound.Lowering);
        foreach (var row in rows)
        {
            for (var index = 0; index < columns.Count; index++)
                lowering.Run.Hold(SqlValue.Size(row[index] is { } value ? PgText.Of(value, columns[index].Type, lowering.Context) : null));
        }
    }

    /// <summary>Only the commit gives the times that the node assigns.</summary>
    private static void Stamp(WriteLowering plan, object?[][] rows, double provisional, Stamp commit)
    {
        foreach (var (place, output) in (plan.Returning?.Columns ?? []).Index())
            foreach (var row in output.Value.Origin is { Column.Attribute.IsWriteTime: true } ? rows : [])
                if (provisional.Equals(row[place])) row[place] = output.Type.Form == PgForm.Float ? commit.Version : Math.Floor(commit.Version);
    }
}
