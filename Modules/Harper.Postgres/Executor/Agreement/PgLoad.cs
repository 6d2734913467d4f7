using Harper.Actors.Agreement;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>
/// Inserts more rows than one decision holds. They go batch by batch into the table's next life, after the rows that it has, and the commit of the transaction
/// puts that life in place (ADR 35). So memory is bounded, and nobody sees a part. It serves where write intents are not available (ADR 46).
/// </summary>
internal sealed class PgLoad(PgSession session, PgPrepared prepared, object?[] values, CancellationToken cancellation)
{
    public const int BatchRows = 2000, BatchBytes = 1 << 20;

    /// <summary>Somewhat less than a decision holds, because the size of a row is only estimated.</summary>
    private const int MostPendingRows = 90_000, MostPendingBytes = 10 << 20;

    /// <summary>About what a write takes beside its values and their names.</summary>
    private const int BytesOfWrite = 100, BytesOfValue = 8;

    private readonly PgStatement.Write _statement = (PgStatement.Write)prepared.Statement;
    private readonly PgTransaction _transaction = session.Transaction;
    private Target? _target;

    public long Count { get; private set; }

    public bool HasBegun => _target is not null;

    /// <summary>
    /// It needs the right to lock the table. Neither a rule by row nor a foreign key that is NOT VALID could be judged for the new rows alone.
    /// </summary>
    public static bool IsPossible(PgTable table, PgSession session) =>
        table.Definition is { IsAgreed: true, Declaration: { } declared } && declared.ForeignKeys.All(key => key.IsValid)
        && PgTableLocking.MayStopWriters(table, session) && session.Transaction.Pending.Intents is null
        && session.Transaction is { HasUnfinishedWrite: false, HasUncheckedCallerWrites: false }
        && !session.Transaction.Large.IsAvailable(table.Database, session.Caller);

    /// <summary>Whether so many rows more would not fit the commit of a transaction.</summary>
    /// <param name="bytes">Of their values as texts.</param>
    public static bool IsNeeded(PgTable table, PendingRows pending, int rows, long bytes)
    {
        long ofRow = BytesOfWrite + table.Definition.Attributes.Sum(one => one.Name.Length + BytesOfValue);

        // Pending rows take about twice as much in memory as on their way.
        return pending.Count + rows > MostPendingRows || (pending.Bytes / 2) + bytes + (rows * ofRow) > MostPendingBytes;
    }

    /// <summary>Locks the table, and gives its next life the rows that the transaction sees in it.</summary>
    public async Task BeginAsync(PgTable described)
    {
        var (database, name) = (described.Database, described.Definition.Name);
        _transaction.Pending.AdmitDefinition(database);
        await _transaction.Locks.TryTakeAsync(database, [WantedLock.OfTable(database, name, LockMode.AccessExclusive)], LockWait.Wait, cancellation)
            .ConfigureAwait(false);
        var current = _transaction.NeedsSnapshot ? await _transaction.Locks.TryCatchUpAllAsync(cancellation).ConfigureAwait(false) : null;
        _transaction.NoteQuery(current);
        using var host = WholeTable.OpenHost(session, _statement, cancellation);
        var catalog = _transaction.ContextOf(host).Catalog;

        // This catalog shows all tables, so the name in the statement might mean one that is hidden from the caller.
        if (catalog.Find([new PgName(database.Value), new PgName(name.Value)]) is not PgTable table || !IsPossible(table, session))
            throw PgTransaction.Overtaken();
        _transaction.Isolation?.Admit(table);
        var schema = catalog.SchemaOf(database.Value);
        _transaction.Define(ReplicaRole.NoteWrite(session, _transaction.Settings, _transaction.Pending, table, schema, isLoad: true));
        var declared = table.Definition.Declaration!;
        _transaction.Isolation?.LockedReads?.AddWithRelated(database, declared, schema);
        var columns = new ColumnMapping(declared, declared);
        _target = new Target(database, schema, declared, _transaction.BeginStage(database, declared, session.Caller));
        await foreach (var (row, expiresAt) in WholeTable.RowsAsync(host, table, _transaction.Pending.Of(table)).ConfigureAwait(false))
        {
            await _target.Stage.AddAsync(columns.Copy(row).Build(), expiresAt).ConfigureAwait(false);
            host.Session.RenewDeadline();
        }
    }

    public Task AddAsync(CopyPiece piece, CopyFormat format) =>
        AddAsync((plan, lowering) => new CopiedRows(piece, format, plan.Table, plan.Inserted!, lowering.Context).Read());

    /// <summary>Adds the rows that the query of an INSERT gives.</summary>
    public async Task AddSelectedAsync()
    {
        var locks = new PgStatementLocks(session, _statement, cancellation);
        await locks.BeginAsync().ConfigureAwait(false);
        using var host = session.HostOf(_statement, cancellation);
        var source = await PgLowering.OfAsync(_statement, locks.ContextOf(host), prepared.Types, values).ConfigureAwait(false);
        var (batch, bytes) = (new List<object?[]>(), 0L);
        await foreach (var row in source.Rows(new WriteLowering(_statement, source).NewRows!).ConfigureAwait(false))
        {
            batch.Add([.. row]);
            if ((bytes += SqlValue.Size(row)) < BatchBytes && batch.Count < BatchRows) continue;
            await AddAsync((_, _) => batch).ConfigureAwait(false);
            (batch, bytes) = ([], 0);

            // A load takes as long as it is large, so only each batch has a deadline.
            host.Begin(cancellation);
            host.Session.RenewDeadline();
        }

        await AddAsync((_, _) => batch).ConfigureAwait(false);
    }

    /// <summary>Hands the next life to the transaction. The leader judges its foreign keys at the commit.</summary>
    public async Task FinishAsync()
    {
        var (database, schema, before, stage) = _target!;
        var after = await DescribedAsync(stage.FinishAsync).ConfigureAwait(false);
        var changes = (_transaction.Pending.Schema?.Changes ?? PendingSchema.None).With(schema, schema.With(after));
        if (before.Life.Began != 0) changes = changes.HavingRead(before.Life.Table, stage.ReadAt);
        _transaction.Define(_transaction.Pending.Under(database, changes, [new TableName(before.Name)]));
    }

    private async Task AddAsync(Func<WriteLowering, PgLowering, IEnumerable<object?[]>> rowsOf) => Count += await DescribedAsync(async () =>
    {
        using var host = session.HostOf(_statement, cancellation);
        var (context, sequences) = (_transaction.ContextOf(host), new SequenceCalls(session, mayWrite: true));
        var lowering = await PgLowering.OfAsync(_statement, context, prepared.Types, values).ConfigureAwait(false);
        var plan = new WriteLowering(_statement, lowering);
        if (plan.IsStepwise) throw PgTransaction.Overtaken();
        _ = PgWrite.Open(plan, host.Session);
        var records = await sequences.RunAsync(() =>
        {
            var declared = new DeclaredRecords(plan, new PgConstraints(session.Parts, plan.Table.Database, context, sequences), session.Caller);
            return Task.FromResult(rowsOf(plan, lowering).Select(row => declared.Inserted(row).Value).ToList());
        }, cancellation).ConfigureAwait(false);
        foreach (var record in records) await _target!.Stage.AddAsync(record).ConfigureAwait(false);
        return records.Count;
    }).ConfigureAwait(false);

    /// <summary>Gives a broken constraint PostgreSQL's words.</summary>
    private async Task<T> DescribedAsync<T>(Func<Task<T>> step)
    {
        try
        {
            return await step().ConfigureAwait(false);
        }
        catch (OperationError broken) when (broken.Violation is { Kind: not ViolationKind.Other })
        {
            using var host = session.HostOf(_statement, default);
            throw Violations.Described(broken, _transaction.ContextOf(host));
        }
    }

    /// <summary>An INSERT has met more rows than its transaction holds, and has to become a load.</summary>
    internal sealed class NeededException(PgTable table) : Exception
    {
        public PgTable Table => table;
    }

    /// <param name="Schema">As the transaction has it, like <paramref name="Table"/>.</param>
    private sealed record Target(DatabaseName Database, DatabaseSchema Schema, TableDeclaration Table, TableStage Stage);
}
