using System.Globalization;
using System.Runtime.CompilerServices;
using Harper.Actors.Operations;
using Harper.Core.Commit;
using Harper.Core.Operations;
using Harper.Core.Postgres;
using Harper.Core.Sql.Postgres;
using static Harper.Core.Sql.Postgres.PgStatement;

namespace Harper.Actors.Postgres;

/// <summary>Describes and runs the statements of a session, and sends their rows while they are read.</summary>
internal sealed class PgExecution(PgSession session, PgChannel channel)
{
    private readonly PgReplies _replies = channel.Replies;
    private readonly PgTransaction _transaction = session.Transaction;
    private readonly PgCommands _commands = new(session, channel.Replies);
    private readonly TimeProvider _time = session.Parts.Sql.Time;
    private (Caller? Caller, StatementOwner Owner) _counted;

    /// <param name="given">Has the types of the first parameters, as far as the client names them.</param>
    public async ValueTask PrepareAsync(string name, PgPrepared given)
    {
        await AdmitAsync(given.Statement).ConfigureAwait(false);
        var described = session.Parts.Statements.Find(given, session, _transaction.Settings)?.Description
            ?? await DescribeAsync(given).ConfigureAwait(false);

        // An execution writes into the types.
        session.Add(name, described with { Types = [.. described.Types] });
    }

    /// <summary>Runs a portal until it has given the most rows, and answers.</summary>
    /// <param name="isLast">No statement follows before the transaction ends by itself.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask RunAsync(PgPortal portal, long most, bool isLast)
    {
        var statement = portal.Prepared.Statement;
        await AdmitAsync(statement).ConfigureAwait(false);
        var (began, sent) = (_time.GetTimestamp(), 0L);
        var counted = statement is Execute execute && portal.Result is null ? session.Prepared(execute.Name).Statement : statement;
        string? tag;
        if (statement is Read or Write or Execute or Show or Explain or CopyOut)
        {
            sent = await SendAsync(portal, portal, most, isLast).ConfigureAwait(false);
            tag = sent == most ? null : portal.Result!.Tag ?? (sent == 1 ? "SELECT 1" : $"SELECT {sent}");
        }
        else if (statement is Set or Command or Empty or NotificationCommand) tag = await _commands.RunAsync(statement, isLast).ConfigureAwait(false);
        else tag = await RunUtilityAsync(portal, most, isLast).ConfigureAwait(false);

        if (isLast && !_transaction.IsInBlock) await session.CommitAsync().ConfigureAwait(false);
        if (tag is not "") Record(portal, counted, began, sent, tag);
        if (tag is [_, ..]) _replies.Complete(tag);
        else _replies.Bare(tag is null ? PgReplies.Suspended : PgReplies.NoStatement);
    }

    /// <inheritdoc cref="PgSession.RunNestedUtility"/>
    public ValueTask<string> RunNestedAsync(PgPortal portal) => portal.Prepared.Statement switch
    {
        CopyIn or CopyOut => throw PgError.NotServed("COPY in a function"),
        Fetch or Declare => throw PgError.NotServed("this cursor command in a function", "use a cursor variable of PL/pgSQL"),
        Set { Tag: not ("SET" or "RESET") } or Command { Tag: "COMMIT" or "ROLLBACK" or "SAVEPOINT" or "RELEASE" } =>
            throw PgError.NotServed("a transaction command in this place"),
        Command { Tag: "DISCARD ALL" or "CLOSE CURSOR" or "CLOSE CURSOR ALL" or "RESET" } command =>
            throw PgError.NotServed($"{(command.Tag == "RESET" ? "RESET ALL" : command.Tag)} in a function"),
        Set or Command or Empty or NotificationCommand => _commands.RunAsync(portal.Prepared.Statement, isLast: false),
        _ => RunUtilityAsync(portal, long.MaxValue, isLast: false),
    };

    /// <summary>Counts a successful execution for <c>pg_stat_statements</c>.</summary>
    private void Record(PgPortal portal, PgStatement statement, long began, long rows, string? tag)
    {
        if (!ReferenceEquals(_counted.Caller, session.Caller))
            _counted = (session.Caller, new(_transaction.Settings.User, _transaction.Settings.Database, ClusterSessions.IdentityOf(session.Caller)));
        if (rows == 0 && portal.Milliseconds is null && tag is [.., >= '0' and <= '9'])
            _ = long.TryParse(tag.AsSpan(tag.LastIndexOf(' ') + 1), CultureInfo.InvariantCulture, out rows);
        var now = _time.GetTimestamp();
        var execution = ExecutionTotals.Of(rows, _time.GetElapsedTime(began, now).TotalMilliseconds, portal.Milliseconds);
        portal.Milliseconds = execution.MaxTime;
        session.Parts.Statistics.Record(_counted.Owner, statement, execution, now);
    }

    private async ValueTask<string> RunUtilityAsync(PgPortal portal, long most, bool isLast)
    {
        switch (portal.Prepared.Statement)
        {
            case Prepare prepare:
                var cached = session.Parts.Statements.Add(prepare.Inner, prepare.Inner);
                await PrepareAsync(prepare.Name, new PgPrepared(prepare.Inner, [.. prepare.Types], null) { Cached = cached }).ConfigureAwait(false);
                return "PREPARE";
            case Declare declare:
                if (!declare.IsWithHold) PgCommands.NeedBlock(_transaction, "DECLARE CURSOR");
                var declared = new PgPortal(portal.Prepared, portal.Values, []) { Bytes = portal.Bytes, IsWithHold = declare.IsWithHold };
                await session.AddAsync(declare.Name, declared).ConfigureAwait(false);
                await SendAsync(declared, null, 0, isLast).ConfigureAwait(false);
                return "DECLARE CURSOR";
            case Fetch fetch:
                var cursor = session.Portal(fetch.Name);
                if (most < fetch.Count) throw PgError.NotServed("FETCH under a limit of rows");
                var moved = await SendAsync(cursor, fetch.IsMove ? null : portal, fetch.Count, false).ConfigureAwait(false);
                return $"{(fetch.IsMove ? "MOVE" : "FETCH")} {moved}";
            case SetConstraints modes:
                return await session.WatchAsync(portal, () => PgConstraintModes.RunAsync(session, modes, _replies, isLast, portal.Cancelling.Token))
                    .ConfigureAwait(false);
            case ImportSnapshot snapshot:
                return await session.WatchAsync(portal, () => ReplicationCommands.ImportAsync(session, snapshot)).ConfigureAwait(false);
            case LockTables tables:
                return await session.WatchAsync(portal, () => PgTableLocking.RunAsync(session, tables, isLast, portal.Cancelling.Token)).ConfigureAwait(false);
            case DoStatement block:
                return await session.WatchAsync(portal, () => PlPgSqlLanguage.RunBlockAsync(block, session, portal.Cancelling.Token)).ConfigureAwait(false);
            default:
                return await session.WatchAsync(portal, () => new ValueTask<string>(DefineAsync(portal, isLast))).ConfigureAwait(false);
        }
    }

    private Task<string> DefineAsync(PgPortal portal, bool isLast)
    {
        var definition = (PgDefinition)portal.Prepared.Statement;
        if (definition is PgDefinition.Maintain { Tag: "CHECKPOINT" }) return CheckpointAsync();
        if (definition.Warning is { } warning) _replies.Warning("01000", warning);
        return session.Audit.RecordAsync(definition, new PgDefining(session, _replies, portal, isLast));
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

    private ValueTask AdmitAsync(PgStatement statement)
    {
        if (statement is Empty or Command { Tag: "COMMIT" or "ROLLBACK" }) return session.CheckRightsAsync();
        if (_transaction.HasFailed) throw PgError.Of("25P02", "current transaction is aborted, commands ignored until end of transaction block");
        _transaction.Locks.RefuseLost();
        if (statement is not (Set or Command)) _transaction.Isolation?.Admit(_transaction.Pending);
        return session.CheckRightsAsync();
    }

    private ValueTask<PgPrepared> DescribeAsync(PgPrepared given) => _transaction.Locks.WithCurrentNamesAsync<PgPrepared>(async () =>
    {
        var (statement, cached) = (given.Statement, session.Parts.Statements.Find(given, session, _transaction.Settings));
        PgType[] types = [.. given.Types, .. Enumerable.Repeat(PgType.Unknown, Math.Max(0, statement.Parameters - given.Types.Length))];
        using var host = session.HostOf(statement, default);
        var lowering = await PgLowering.OfAsync(statement, _transaction.ContextOf(host), types, null).ConfigureAwait(false);
        var prepared = given with { Types = types, Columns = Describe(statement, lowering) };
        if (cached is not null && ViewLowering.RelationsOf(statement, lowering.Context.Catalog).TrueForAll(IsDeclared)) cached.Description = prepared;
        return prepared;

        // A column without a declared type gets one from the records.
        static bool IsDeclared((PgRelation? Relation, PgStatement, int) named) =>
            named.Relation is not PgTable table || (table.Definition.SchemaDefined && !table.Columns.Exists(column => column.IsUndeclared));
    });

    private PgField[]? Describe(PgStatement statement, PgLowering lowering)
    {
        var columns = statement switch
        {
            Explain explain => Describe(explain.Inner, lowering),
            Write write => PgField.Of(new WriteLowering(write, lowering).Returning),
            Fetch { IsMove: false } fetch => session.Portal(fetch.Name).Columns,
            Execute execute => session.Prepared(execute.Name).Columns,
            _ => BoundStatement.QueryOf(statement) is { } query ? PgField.Of(lowering.Query(query)) : null,
        };
        return statement is Explain ? StatementRunner.PlanColumns
            : statement is Declare or CopyOut || (statement is Read { IsCall: true } && columns is []) ? null : columns;
    }

    /// <param name="asker">Says how the rows are wanted; null: they are passed over.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<long> SendAsync(PgPortal portal, PgPortal? asker, long most, bool isLast)
    {
        using var running = session.Watch(portal);
        try
        {
            var rows = portal.Result ??= await OpenAsync(portal, isLast).ConfigureAwait(false);
            if (rows.Columns is { } columns && asker is not null) PgMessage.CheckFormats(asker.Formats, asker.Prepared.Checked(columns)!.Length);
            if (asker is { DescribesItself: true } && rows.Columns is not null) _replies.Describe(rows.Columns, []);
            var count = 0L;
            for (; count < most && await rows.NextAsync().ConfigureAwait(false) is { } row; count++)
            {
                if (asker is not null) _replies.Row(row, rows.Columns!, asker.Formats, rows.Context);
                if (_replies.IsFull) await channel.FlushAsync().ConfigureAwait(false);
            }

            if (count < most) await rows.DisposeAsync().ConfigureAwait(false);
            return count;
        }
        catch
        {
            await portal.FailAsync().ConfigureAwait(false);
            throw;
        }
    }

    private ValueTask<StatementResult> OpenAsync(PgPortal portal, bool isLast)
    {
        var prepared = portal.Prepared;
        if (prepared.Statement is CopyIn or CopyOut) return CopyAsync(portal, isLast);

        // No error may follow a write that has committed.
        if (prepared is { Statement: Write or Execute, Columns: { } columns }) PgMessage.CheckFormats(portal.Formats, columns.Length);
        return session.Runner.RunAsync(prepared, portal.Values, isLast, portal.Cancelling.Token);
    }

    private async ValueTask<StatementResult> CopyAsync(PgPortal portal, bool isLast)
    {
        var (prepared, cancellation) = (portal.Prepared, portal.Cancelling.Token);
        if (prepared.Statement is CopyIn copy)
        {
            _transaction.RefuseReadOnly();
            var written = await new PgCopy(session, channel, copy.Format).ReceiveAsync(prepared, isLast, cancellation).ConfigureAwait(false);
            if (_transaction.Pending.Bytes > 0) session.Hold(0);
            return new StatementResult(session) { Tag = written.Tag };
        }

        var rows = await session.Runner.RunAsync(prepared, portal.Values, isLast, cancellation).ConfigureAwait(false);
        await using (rows.ConfigureAwait(false))
        {
            var count = await new PgCopy(session, channel, ((CopyOut)prepared.Statement).Format).SendAsync(rows).ConfigureAwait(false);
            return new StatementResult(session) { Tag = $"COPY {count}" };
        }
    }
}
