using Harper.Actors.Agreement;
using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

/// <summary>
/// Inserts more rows than one decision holds. They go batch by batch into the table's next life, after the rows that it has, and the commit of the transaction
/// puts that life in place (ADR 35). So memory is bounded, and nobody sees a part. It serves where write intents are not available (ADR 46).
/// </summary>
internal sealed class PgLoad(PgSession session, PgPrepared prepared, PgTable described, CancellationToken cancellation)
    : WriteSteps(session, prepared, cancellation)
{
    /// <summary>Somewhat less than a decision holds, because the size of a row is only estimated.</summary>
    private const int MostPendingRows = 90_000, MostPendingBytes = 10 << 20;

    /// <summary>About what a write takes beside its values and their names.</summary>
    private const int BytesOfWrite = 100, BytesOfValue = 8;

    private Target? _target;
    private double? _fencedAt;

    /// <summary>
    /// It needs the right to lock the table. Neither a rule by row nor a foreign key that is NOT VALID could be judged for the new rows alone.
    /// </summary>
    public static bool IsPossible(PgTable table, PgSession session) =>
        table.Definition is { HasLocks: true, Declaration: { } declared } && declared.ForeignKeys.All(key => key.IsValid && table.Definition.IsAgreed)
        && PgTableLocking.MayStopWriters(table, session) && session.Transaction.Pending.Intents is null
        && session.Transaction is { HasUnfinishedWrite: false, HasUncheckedCallerWrites: false }
        && MayStage(table, session) && !(table.Definition.IsAgreed && session.Transaction.Large.IsAvailable(table.Database, session.Caller));

    /// <summary>Whether so many rows more would not fit the commit of a transaction.</summary>
    /// <param name="bytes">Of their values.</param>
    public static bool IsNeeded(PgTable table, PendingRows pending, int rows, long bytes)
    {
        long ofRow = BytesOfWrite + table.Definition.Attributes.Sum(one => one.Name.Length + BytesOfValue);

        // Pending rows take about twice as much in memory as on their way.
        return rows > MostPendingRows - pending.Count || (pending.Bytes / 2) + bytes + (rows * ofRow) > MostPendingBytes;
    }

    /// <summary>Locks the table, and gives its next life the rows that the transaction sees in it.</summary>
    public override async Task BeginAsync()
    {
        var (database, name) = (described.Database, described.Definition.Name);
        Transaction.Pending.AdmitDefinition(database);
        await Transaction.Locks.TryTakeAsync(database, [WantedLock.OfTable(database, name, LockMode.AccessExclusive)], LockWait.Wait, Cancellation)
            .ConfigureAwait(false);
        _fencedAt = await Transaction.Fences.CreateAsync(database, name.Value, Session.Caller, Cancellation).ConfigureAwait(false);
        var current = Transaction.NeedsSnapshot ? await Transaction.Locks.TryCatchUpAllAsync(Cancellation).ConfigureAwait(false) : null;
        Transaction.NoteQuery(current);
        using var host = WholeTable.OpenHost(Session, Prepared.Statement, Cancellation);
        var catalog = Transaction.ContextOf(host).Catalog;

        // This catalog shows all tables, so the name in the statement might mean one that is hidden from the caller.
        if (catalog.Find([new PgName(database.Value), new PgName(name.Value)]) is not PgTable table || !IsPossible(table, Session))
            throw PgTransaction.Overtaken();
        Transaction.Isolation?.Admit(table);
        var schema = catalog.SchemaOf(database.Value);
        Transaction.Define(ReplicaRole.NoteWrite(Session, Transaction.Settings, Transaction.Pending, table, schema, isLoad: true));
        var declared = table.Definition.Declaration!;
        Transaction.Replication.RefuseMergedRows(database, declared, Transaction.Pending);
        Transaction.Isolation?.LockedReads?.AddWithRelated(database, declared, schema);
        var columns = new ColumnMapping(declared, declared);
        _target = new Target(database, schema, declared, Transaction.BeginStage(database, declared, Session.Caller));
        await foreach (var (row, expiresAt) in WholeTable.RowsAsync(host, table, Transaction.Pending.Of(table)).ConfigureAwait(false))
        {
            await _target.Stage.AddAsync(columns.Copy(row).Build(), expiresAt).ConfigureAwait(false);
            host.Session.RenewDeadline();
        }
    }

    public override ValueTask<T> WriteAsync<T>(TableOperation operation, Func<RowWriter, ValueTask<T>> step) =>
        Transaction.DescribedAsync(Session.Caller, StageAsync(operation, step));

    /// <summary>The staging table refuses duplicates.</summary>
    private async ValueTask<T> StageAsync<T>(TableOperation operation, Func<RowWriter, ValueTask<T>> step)
    {
        using var host = Session.HostOf(Prepared.Statement, Cancellation);
        var (context, sequences) = (Transaction.ContextOf(host), new SequenceCalls(Session, mayWrite: true));
        var table = new PgTable(described.Database, operation.Target.Definition, context.Catalog);
        var constraints = new PgConstraints(described.Database, context, sequences);
        var writer = new RowWriter(Session, operation.Target, table, constraints) { Unbuffered = [], IsKeyTaken = static _ => false };
        var result = await sequences.RunAsync(() =>
        {
            writer.Unbuffered.Clear();
            return step(writer).AsTask();
        }, Cancellation).ConfigureAwait(false);
        foreach (var change in writer.Unbuffered) await _target!.Stage.AddAsync(change.After!.Value).ConfigureAwait(false);
        return result;
    }

    public override RowChange? ToCheck(TableOperation operation, RowChange change) => null;

    /// <summary>Hands the next life to the transaction. The leader judges its foreign keys at the commit.</summary>
    public override async Task EndAsync()
    {
        var (database, schema, before, stage) = _target!;
        var after = await Transaction.DescribedAsync(Session.Caller, new ValueTask<TableDeclaration>(stage.FinishAsync())).ConfigureAwait(false);
        var changes = (Transaction.Pending.Schema?.Changes ?? PendingSchema.None).With(schema, schema.With(after));
        if (before.Life.Began != 0) changes = changes.HavingRead(before.Life.Table, _fencedAt ?? stage.ReadAt);
        Transaction.Define(Transaction.Pending.Under(database, changes, [new TableName(before.Name)]));
    }

    /// <summary>Row-level security on any table keeps its user from changing the schema, and so from creating a staging table.</summary>
    private static bool MayStage(PgTable table, PgSession session)
    {
        if (session.Parts.Data.Databases.Find(table.Database)?.Engine.Catalog is not { } catalog) return false;
        return session.Caller.Rules is not { } rules || !rules.MayLimit(catalog) || rules.OnUnknownTable(catalog) is null;
    }

    /// <param name="Schema">As the transaction has it, like <paramref name="Table"/>.</param>
    private sealed record Target(DatabaseName Database, DatabaseSchema Schema, TableDeclaration Table, TableStage Stage);
}
