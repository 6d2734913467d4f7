using Harper.Actors.Operations.Sql;
using Harper.Core.Commit;
using Harper.Core.Postgres;
using Harper.Core.Sql;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Postgres;
using static Harper.Core.Sql.Postgres.PgStatement;

namespace Harper.Actors.Postgres;

/// <summary>Describes and runs the statements of a session, and sends their rows while they are read.</summary>
internal sealed class PgExecution(PgSession session, PgChannel channel)
{
    private static readonly PgField[] OfPlan = [new("QUERY PLAN", PgType.Text)];

    private readonly PgReplies _replies = channel.Replies;
    private readonly PgTransaction _transaction = session.Transaction;

    /// <param name="given">The types of the first parameters, as far as the client names them.</param>
    public async ValueTask PrepareAsync(string name, PgStatement statement, PgType[] given)
    {
        await AdmitAsync(statement).ConfigureAwait(false);
        session.Add(name, await DescribeAsync(statement, given, keeper: null).ConfigureAwait(false));
    }

    /// <summary>The same for a statement that is all of its text, by which it may be known.</summary>
    public async ValueTask PrepareAsync(string name, PgStatement statement, PgType[] given, DescribedStatements described)
    {
        await AdmitAsync(statement).ConfigureAwait(false);
        session.Add(name, described.Find(statement, given, session) ?? await DescribeAsync(statement, given, described).ConfigureAwait(false));
    }

    /// <returns>The tag of the command; null: it has given the most rows, and may have more.</returns>
    public async ValueTask<string?> RunAsync(PgPortal portal, long most, bool isLast)
    {
        await AdmitAsync(portal.Prepared.Statement).ConfigureAwait(false);
        switch (portal.Prepared.Statement)
        {
            case Prepare prepare:
                await PrepareAsync(prepare.Name, prepare.Inner, [.. prepare.Types]).ConfigureAwait(false);
                return "PREPARE";
            case Declare declare:
                if (!declare.IsWithHold) PgCommands.NeedBlock(_transaction, "DECLARE CURSOR");
                var declared = new PgPortal(portal.Prepared, portal.Values, []) { Bytes = portal.Bytes, IsWithHold = declare.IsWithHold };
                await session.AddAsync(declare.Name, declared).ConfigureAwait(false);
                await session.WatchAsync(declared, () => SendAsync(declared, null, 0, isLast)).ConfigureAwait(false);
                return "DECLARE CURSOR";
            case Fetch fetch:
                var cursor = session.Portal(fetch.Name);
                if (most < fetch.Count) throw PgError.NotServed("FETCH under a limit of rows");
                var moved = await session.WatchAsync(cursor, () => SendAsync(cursor, fetch.IsMove ? null : portal, fetch.Count, false)).ConfigureAwait(false);
                return $"{(fetch.IsMove ? "MOVE" : "FETCH")} {moved}";
            case SetConstraints modes:
                return await session.WatchAsync(portal, () => PgConstraintModes.RunAsync(session, modes, _replies, isLast, portal.Cancelling.Token))
                    .ConfigureAwait(false);
            case LockTables tables:
                return await session.WatchAsync(portal, () => PgTableLocking.RunAsync(session, tables, isLast, portal.Cancelling.Token)).ConfigureAwait(false);
            case PgDefinition.Maintain { Tag: "CHECKPOINT" }:
                return await CheckpointAsync().ConfigureAwait(false);
            case PgDefinition definition:
                if (definition.Warning is { } warning) _replies.Warning("01000", warning);
                var defining = session.WatchAsync(portal, new PgDefining(session, _replies, portal, isLast).RunAsync).AsTask();
                return await session.Audit.RecordAsync(definition, defining).ConfigureAwait(false);
            case PgBlock block:
                await new PgBlockRun(_transaction, session.Audit, RunUnseenAsync).RunAsync(block).ConfigureAwait(false);
                return "DO";
            case Set or Command or Empty:
                return await new PgCommands(session, _replies, isLast).RunAsync(portal.Prepared.Statement).ConfigureAwait(false);
            default:
                var sent = await session.WatchAsync(portal, () => SendAsync(portal, portal, most, isLast)).ConfigureAwait(false);
                return sent == most ? null : portal.Tag ?? $"SELECT {sent}";
        }
    }

    private static PgQuery? QueryOf(PgStatement statement) =>
        statement switch { Read read => read.Query, Show show => show.Query, Declare cursor => cursor.Query, CopyOut copy => copy.Query, _ => null };

    private static object?[] LineOf(object?[] step) =>
        [WatchedStatement.LineOf(step) + (step is [_, _, _, var estimate, double rows, _] ? $" (rows={estimate}) (actual rows={rows})" : "")];

    private static IAsyncEnumerable<object?[]> Steps(Explain explain, PgLowering lowering)
    {
        var statement = explain.Inner;
        if (explain.IsAnalyzed) return lowering.AnalyzeAsync(lowering.Query(QueryOf(statement)!).Query);
        var write = statement is Write written ? new WriteLowering(written, lowering) : null;
        var plan = lowering.Plan(write?.NewRows ?? write?.Change!.Query ?? lowering.Query(QueryOf(statement)!).Query);
        var target = write is null ? null : new SqlTarget(write.Table.Database, write.Table.Definition.Name, write.Mode, []);
        return PlanSteps.Of(plan, target).ToAsyncEnumerable();
    }

    /// <summary>With asynchronous durability, commits may not have reached the disk yet.</summary>
    private async Task<string> CheckpointAsync()
    {
        foreach (var database in session.Parts.Data.Databases.All.Where(database => session.Caller.Sight.Sees(database.Name)))
        {
            if (await database.CommitAsync(new CommitRequest.Sync()).ConfigureAwait(false) is CommitResult.Rejected refusal)
                throw PgError.Of("58030", $"could not sync database \"{database.Name}\": {refusal.Message}");
        }

        return "CHECKPOINT";
    }

    /// <returns>The number of its rows, which are passed over.</returns>
    private async ValueTask<long> RunUnseenAsync(PgStatement statement)
    {
        _transaction.Isolation?.Admit(_transaction.Pending);
        var portal = new PgPortal(new PgPrepared(statement, [], null), _ => [], []);
        if (statement is not PgDefinition) return await session.WatchAsync(portal, () => SendAsync(portal, null, long.MaxValue, false)).ConfigureAwait(false);
        await RunAsync(portal, long.MaxValue, isLast: false).ConfigureAwait(false);
        return 0;
    }

    private ValueTask AdmitAsync(PgStatement statement)
    {
        if (statement is Empty or Command { Tag: "COMMIT" or "ROLLBACK" }) return session.CheckRightsAsync();
        if (_transaction.HasFailed) throw PgError.Of("25P02", "current transaction is aborted, commands ignored until end of transaction block");
        _transaction.Locks.RefuseLost();
        if (statement is not (Set or Command)) _transaction.Isolation?.Admit(_transaction.Pending);
        return session.CheckRightsAsync();
    }

    private ValueTask<PgPrepared> DescribeAsync(PgStatement statement, PgType[] given, DescribedStatements? keeper) =>
        _transaction.Locks.WithCurrentNamesAsync<PgPrepared>(async () =>
        {
            PgType[] types = [.. given, .. Enumerable.Repeat(PgType.Unknown, Math.Max(0, statement.Parameters - given.Length))];
            using var host = session.HostOf(statement, default);
            var lowering = await PgLowering.OfAsync(statement, _transaction.ContextOf(host), types, null).ConfigureAwait(false);
            var prepared = new PgPrepared(statement, types, Describe(statement, lowering));
            keeper?.Keep(prepared, given, session, lowering.Context.Catalog);
            return prepared;
        });

    private PgField[]? Describe(PgStatement statement, PgLowering lowering)
    {
        var columns = statement switch
        {
            Explain explain => Describe(explain.Inner, lowering),
            Write write => PgField.Of(new WriteLowering(write, lowering).Returning),
            Fetch { IsMove: false } fetch => session.Portal(fetch.Name).Columns,
            Execute execute => session.Prepared(execute.Name).Columns,
            _ => QueryOf(statement) is { } query ? PgField.Of(lowering.Query(query)) : null,
        };
        return statement is Explain ? OfPlan : statement is Declare or CopyOut ? null : columns;
    }

    /// <param name="asker">Says how the rows are wanted; null: they are passed over.</param>
    private async ValueTask<long> SendAsync(PgPortal portal, PgPortal? asker, long most, bool isLast)
    {
        if (portal.Context is null) await OpenAsync(portal, isLast).ConfigureAwait(false);
        var (count, formats) = (0L, portal.Columns is { } columns ? PgMessage.Each(asker?.Formats ?? [], asker?.Prepared.Checked(columns)!.Length ?? 0) : []);
        if (asker is { DescribesItself: true } && portal.Columns is not null) _replies.Describe(portal.Columns, []);
        for (; count < most && portal.Rows is { } rows && await rows.MoveNextAsync().ConfigureAwait(false); count++)
        {
            if (asker is not null) _replies.Row(rows.Current, portal.Columns!, formats, portal.Context!);
            if (_replies.IsFull) await channel.FlushAsync().ConfigureAwait(false);
        }

        if (count < most) await portal.DisposeAsync().ConfigureAwait(false);
        return count;
    }

    private async ValueTask OpenAsync(PgPortal portal, bool isLast)
    {
        var statement = portal.Prepared.Statement is Execute execute ? session.Prepared(execute.Name).Statement : portal.Prepared.Statement;
        var locks = new PgStatementLocks(session, statement, portal.Cancelling.Token) { Portal = portal.Prepared.Statement is Execute ? null : portal };

        // A write may run several times, and begins each by itself.
        if (statement is not Write) await locks.BeginAsync().ConfigureAwait(false);
        await BeginAsync(portal, portal.Prepared, portal.Values(portal.Open(session, locks)), locks, isLast).ConfigureAwait(false);
    }

    /// <summary>No row is sent before all are locked and all values of sequences are drawn, because the query may have to run again.</summary>
    private async Task<(PgField[]? Columns, object?[][] Rows)> ReadLockedAsync(PgPrepared prepared, object?[] values, PgContext context, SequenceCalls calls)
    {
        context.Sequences = calls;
        var lowering = await PgLowering.OfAsync(prepared.Statement, context, prepared.Types, values).ConfigureAwait(false);
        var (query, rows) = (lowering.Query(QueryOf(prepared.Statement)!), new List<object?[]>());
        var bytes = 0L;
        await foreach (var row in lowering.Rows(query.Query).ConfigureAwait(false))
        {
            session.Hold(bytes += SqlValue.Size(row));
            rows.Add([.. row]);
        }

        return (PgField.Of(query), [.. rows]);
    }

    private async ValueTask BeginAsync(PgPortal portal, PgPrepared prepared, object?[] values, PgStatementLocks locks, bool isLast)
    {
        if (prepared.Statement is Write)
        {
            await WriteAsync(portal, prepared, values, isLast).ConfigureAwait(false);
            return;
        }

        if (prepared.Statement.Tables.Count > 0 || prepared.Statement.UsesSequences) _transaction.NoteRead();
        if (prepared.Statement is (Read or Declare) and ({ LocksRows: true } or { UsesSequences: true }))
        {
            ((SqlHost)portal.Context!.Host).EndReading();
            var calls = new SequenceCalls(session, mayWrite: _transaction.Settings["transaction_read_only"] != "on");
            var cancellation = portal.Cancelling.Token;
            (portal.Columns, var rows) = await locks
                .RunAsync(host => calls.RunAsync(() => ReadLockedAsync(prepared, values, locks.ContextOf(host), calls), cancellation)).ConfigureAwait(false);
            portal.Rows = rows.ToAsyncEnumerable().GetAsyncEnumerator();
            return;
        }

        var lowering = await PgLowering.OfAsync(prepared.Statement, portal.Context!, prepared.Types, values).ConfigureAwait(false);
        if (prepared.Statement is Execute execute && session.Prepared(execute.Name) is var named)
        {
            await BeginAsync(portal, named, lowering.Arguments(execute.Arguments, named.Types), locks, isLast).ConfigureAwait(false);
            named.Checked(portal.Columns);
            return;
        }

        if (prepared.Statement is Explain explain)
            (portal.Tag, portal.Columns, portal.Rows) = ("EXPLAIN", OfPlan, Steps(explain, lowering).Select(LineOf).GetAsyncEnumerator());
        else if (lowering.Query(QueryOf(prepared.Statement) ?? throw PgError.NotServed("a cursor or EXECUTE for this command")) is var query
            && prepared.Statement is CopyOut copy)
            portal.Tag = $"COPY {await new PgCopy(session, channel, copy.Format).SendAsync(query, lowering).ConfigureAwait(false)}";
        else
            (portal.Tag, portal.Columns, portal.Rows) = (prepared.Statement is Show ? "SHOW"
                : null, PgField.Of(query), lowering.Rows(query.Query).GetAsyncEnumerator());
    }

    private async ValueTask WriteAsync(PgPortal portal, PgPrepared prepared, object?[] values, bool isLast)
    {
        if (_transaction.Settings["transaction_read_only"] == "on") throw PgError.Of("25006", "cannot write in a read-only transaction");
        _ = PgMessage.Each(prepared.Columns is null ? [] : portal.Formats, prepared.Columns?.Length ?? 0);

        // Each run of the write is listed as a query of its own.
        ((SqlHost)portal.Context!.Host).EndReading();
        var writing = prepared.Statement is CopyIn copy ? new PgCopy(session, channel, copy.Format).ReceiveAsync(prepared, isLast, portal.Cancelling.Token)
            : _transaction.WriteAsync(new PgWrite(session, prepared, values, default), isLast, portal.Cancelling.Token);
        (portal.Tag, portal.Columns, var rows) = await writing.ConfigureAwait(false);
        portal.Rows = rows.ToAsyncEnumerable().GetAsyncEnumerator();
        if (_transaction.Pending.Count > 0) session.Hold(0);
    }
}
