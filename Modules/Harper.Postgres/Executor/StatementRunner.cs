using System.Runtime.CompilerServices;
using Harper.Actors.Operations.Sql;
using Harper.Core.Postgres;
using Harper.Core.Sql;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Postgres;
using static Harper.Core.Sql.Postgres.PgStatement;

namespace Harper.Actors.Postgres;

/// <summary>
/// Runs queries and writes within the transaction of a session (ADR 48). It knows nothing of the protocol, and keeps no state of a
/// statement, so one statement can run others.
/// </summary>
internal sealed class StatementRunner(PgSession session)
{
    public static readonly PgField[] PlanColumns = [new("QUERY PLAN", PgType.Text)];

    private readonly PgTransaction _transaction = session.Transaction;

    /// <param name="values">Decodes the parameters.</param>
    /// <param name="isLast">No statement follows before the transaction ends by itself, so a write may commit.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<StatementResult> RunAsync(
        PgPrepared prepared, Func<PgContext, object?[]> values, bool isLast, CancellationToken cancellation)
    {
        var statement = prepared.Statement;
        if (statement is Execute) return await ExecuteAsync(prepared, values, isLast, cancellation).ConfigureAwait(false);
        var result = new StatementResult(session);
        try
        {
            if (statement is Write)
            {
                _transaction.RefuseReadOnly();
                var write = new PgWrite(session, prepared, values(result.Context));
                var written = await _transaction.WriteAsync(write, isLast, cancellation).ConfigureAwait(false);
                (result.Tag, result.Columns, result.Buffered) = written;
                result.Streamed = written.Spilled?.ToAsyncEnumerable().GetAsyncEnumerator(CancellationToken.None);
                if (_transaction.Pending.Bytes > 0) session.Hold(0);
                return result;
            }

            result.Temporary = _transaction.Pending.Temporary;
            var locks = new PgStatementLocks(session, prepared, cancellation)
            {
                Decoder = DecoderOf(values, result),
                CaughtUp = session.Routines.Snapshot?.CaughtUp,
            };
            await locks.BeginAsync(statement is Read ? LockStrategy.Deferred : LockStrategy.TablesFirst).ConfigureAwait(false);
            if (statement.Tables.Count > 0 || statement.UsesSequences) _transaction.NoteRead();
            if (statement is (Read or Declare) and ({ LocksRows: true } or { UsesSequences: true }))
            {
                await BufferAsync(prepared, values(result.Context), locks, result, cancellation).ConfigureAwait(false);
                TagCall(statement, result);
                return result;
            }

            var context = result.Context = locks.ContextOf(result.Host = session.HostOf(prepared.Text, cancellation));
            if (statement is Explain) return await ExplainAsync(prepared, values(context), result).ConfigureAwait(false);
            var bound = result.Bound = await session.Parts.Statements.BindAsync(prepared, session, context, values(context)).ConfigureAwait(false);
            (result.Tag, result.Columns, result.Lookup) = (statement is Show ? "SHOW" : null, bound.Columns, bound.Lookup());
            if (result.Lookup is null) result.Streamed = bound.PlannedRows().GetAsyncEnumerator(CancellationToken.None);
            if (bound.Lowering.AwaitsCalls && statement is Read { IsCall: true } or Declare { IsWithHold: true })
                await CompleteAsync(statement, result).ConfigureAwait(false);
            return result;
        }
        catch
        {
            await result.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Runs a statement as a part of another one. It sees the transaction's writes, adds its own, and never commits.</summary>
    /// <param name="cancellation">That of the outer statement, whose timeout covers both.</param>
    public ValueTask<StatementResult> RunNestedAsync(PgPrepared prepared, object?[] values, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        StatementState.CheckStack();
        _transaction.Isolation?.Admit(_transaction.Pending);
        _transaction.Locks.RefuseLost();
        session.Routines.RefuseInStableFunction(prepared.Statement);
        return prepared.Statement is Read or (Write and not CopyIn) or Execute or Show or Explain
            ? RunAsync(prepared, _ => values, isLast: false, cancellation) : RunUtilityAsync(prepared, values, cancellation);
    }

    private async ValueTask<StatementResult> RunUtilityAsync(PgPrepared prepared, object?[] values, CancellationToken cancellation)
    {
        using var cancelling = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var tag = await session.RunNestedUtility!(new PgPortal(prepared, _ => values, []) { Cancelling = cancelling }).ConfigureAwait(false);
        return new StatementResult(session) { Tag = tag };
    }

    /// <summary>A procedure runs to its end at once, and so must a query that calls functions and outlives its transaction.</summary>
    private async ValueTask CompleteAsync(PgStatement statement, StatementResult result)
    {
        var (rows, bytes) = (new List<object?[]>(), 0L);
        while (await result.NextAsync().ConfigureAwait(false) is { } row)
        {
            session.Hold(bytes += SqlValue.Size(row));
            rows.Add([.. row]);
        }

        if (result.Streamed is { } streamed) await streamed.DisposeAsync().ConfigureAwait(false);
        (result.Streamed, result.Buffered) = (null, [.. rows]);
        TagCall(statement, result);
    }

    private static Func<object?[]> DecoderOf(Func<PgContext, object?[]> values, StatementResult result) => () => values(result.Context);

    private static void TagCall(PgStatement statement, StatementResult result)
    {
        if (statement is not Read { IsCall: true }) return;
        result.Tag = "CALL";
        if (result.Columns is []) (result.Columns, result.Buffered) = (null, []);
    }

    private static async ValueTask<StatementResult> ExplainAsync(PgPrepared prepared, object?[] values, StatementResult result)
    {
        var lowering = await PgLowering.OfAsync(prepared.Statement, result.Context, prepared.Types, values).ConfigureAwait(false);
        (result.Tag, result.Columns) = ("EXPLAIN", PlanColumns);
        result.Streamed = Steps((Explain)prepared.Statement, lowering).Select(LineOf).GetAsyncEnumerator();
        return result;
    }

    private static object?[] LineOf(object?[] step) =>
        [WatchedStatement.LineOf(step) + (step is [_, _, _, var estimate, double rows, _] ? $" (rows={estimate}) (actual rows={rows})" : "")];

    private static IAsyncEnumerable<object?[]> Steps(Explain explain, PgLowering lowering)
    {
        var query = BoundStatement.QueryOf(explain.Inner);
        if (explain.IsAnalyzed) return lowering.AnalyzeAsync(lowering.Query(query!).Query);
        var write = explain.Inner is Write written ? new WriteLowering(written, lowering) : null;
        var parts = write?.With?.Parts ?? [new StatementPart { Write = write, Output = write is null ? lowering.Query(query!) : null }];
        return parts.SelectMany(part => Steps(part.Write, part.Output, lowering)).ToList().ToAsyncEnumerable();
    }

    private static IEnumerable<object?[]> Steps(WriteLowering? write, Lowered? query, PgLowering lowering)
    {
        var plan = lowering.Plan(write?.NewRows ?? write?.Change!.Query ?? query!.Query);
        var target = write is null ? null : new SqlTarget(write.Table.Database, write.Table.Definition.Name, write.Mode, []);
        return PlanSteps.Of(plan, target);
    }

    private async ValueTask<StatementResult> ExecuteAsync(
        PgPrepared prepared, Func<PgContext, object?[]> values, bool isLast, CancellationToken cancellation)
    {
        var execute = (Execute)prepared.Statement;
        var named = session.Prepared(execute.Name);
        if (named.Statement is Execute or CopyIn or CopyOut) throw PgError.NotServed("EXECUTE for this command");
        var arguments = await _transaction.Locks.WithCurrentNamesAsync<object?[]>(async () =>
        {
            using var host = session.HostOf(execute, cancellation);
            var context = _transaction.ContextOf(host);
            var lowering = await PgLowering.OfAsync(execute, context, prepared.Types, values(context)).ConfigureAwait(false);
            return lowering.Arguments(execute.Arguments, Array.ConvertAll(named.Types, type => PgLowering.CurrentType(type, context)));
        }).ConfigureAwait(false);
        var result = await RunAsync(named, _ => arguments, isLast, cancellation).ConfigureAwait(false);
        try
        {
            named.Checked(result.Columns);
            return result;
        }
        catch
        {
            await result.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>No row is sent before all are locked and all values of sequences are drawn, because the query may have to run again.</summary>
    private async Task BufferAsync(
        PgPrepared prepared, object?[] values, PgStatementLocks locks, StatementResult result, CancellationToken cancellation)
    {
        var calls = new SequenceCalls(session, mayWrite: !_transaction.Settings.IsReadOnly);
        result.Buffered = await locks.RunAsync(host => calls.RunOnceAsync(() => ReadAsync(locks.ContextOf(host)), cancellation))
            .ConfigureAwait(false);

        async Task<object?[][]> ReadAsync(PgContext context)
        {
            context.Sequences = calls;
            result.Bound?.Dispose();
            result.Bound = null;
            var bound = result.Bound = await session.Parts.Statements.BindAsync(prepared, session, context, values).ConfigureAwait(false);
            result.Columns = bound.Columns;
            if (bound.Lookup() is { } lookup) return await lookup.FindAsync().ConfigureAwait(false) is { } only ? [lookup.Project(only)] : [];
            var (rows, bytes) = (new List<object?[]>(), 0L);
            await foreach (var row in bound.PlannedRows().ConfigureAwait(false))
            {
                session.Hold(bytes += SqlValue.Size(row));
                rows.Add([.. row]);
            }

            return [.. rows];
        }
    }
}
