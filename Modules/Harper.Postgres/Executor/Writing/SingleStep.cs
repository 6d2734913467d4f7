using System.Collections.Immutable;
using Harper.Actors.Operations.Sql;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Sql.Syntax;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>
/// Makes one attempt of a statement a single step. Its rows stay out of the transaction until it has their locks, so a restart undoes nothing.
/// </summary>
internal sealed class SingleStep(
    PgSession session, PgPrepared prepared, WriteLowering plan, PgStatementLocks locks, PgConstraints constraints, CancellationToken cancellation)
    : WriteSteps(session, prepared, cancellation)
{
    private RowWriter? _writer;
    private Dictionary<WriteTarget, RowWriter>? _children;
    private Overflow? _overflow;
    private long _readBytes, _heldBytes;

    public PgConstraints Constraints => constraints;

    /// <summary>The statement is its whole transaction.</summary>
    public bool IsAlone { get; init; }

    /// <inheritdoc cref="RowWriter.IsBlind"/>
    public bool IsBlind => locks.Strategy == LockStrategy.Blind;

    /// <summary>The statement can restart with other steps if it fills the buffer.</summary>
    public bool MayOverflow { get; init; }

    /// <summary>Set if the statement calls routines, which see its earlier rows.</summary>
    public OuterStatement? Outer => locks.CallsRoutines ? locks.Outer : null;

    /// <summary>The lookup of an UPDATE or a DELETE by key, and the row that it has found.</summary>
    public (PointLookup? Lookup, PointRow? Row) ByKey { get; init; }

    /// <summary>The steps with which the statement has to restart.</summary>
    public WriteSteps? Successor { get; private set; }

    /// <summary>A write that runs again at the commit keeps the settings that it had.</summary>
    public override bool IsReplica => constraints.Context.Settings.IsReplica;

    public override ScratchFile? Scratch => null;

    /// <summary>The columns on which the commit of a change depends. Null for all.</summary>
    public ImmutableArray<string>? ReadColumns =>
        IsAlone && plan is { Inserted: null, Returning: null, Statement.Tables.Count: 1, Change.Read: var read }
        && read.TrueForAll(name => plan.Table.Definition.Find(name) is not null) ? [.. read] : null;

    public RowWriter WriterOf(TableOperation operation) => operation.IsAction ? _children![operation.Target]
        : _writer ??= new(Session, operation.Target, plan.Table, constraints)
        {
            IsBlind = IsBlind || DocumentWriter.IsNeeded(plan.Table),
            IsOptimistic = locks.IsOptimistic,
            ReadColumns = ReadColumns,
        };

    public override void BeginAttempt(WriteLowering write, PgLowering lowering)
    {
        base.BeginAttempt(write, lowering);
        Outer?.Writes = constraints.Rows;
    }

    public override ValueTask<T> WriteAsync<T>(TableOperation operation, Func<RowWriter, ValueTask<T>> step) => step(WriterOf(operation));

    public override RowChange? ToCheck(TableOperation operation, RowChange change) => IsBlind ? null : base.ToCheck(operation, change);

    public override ValueTask CheckAsync(List<(TableOperation Operation, ChangeList Changes)> writes)
    {
        List<RowChange> all = [];
        foreach (var (_, changes) in writes) all.AddRange(changes.ReadAll());
        constraints.Check(all, IsAlone);
        return default;
    }

    public override ValueTask<WriteTarget> OpenChildAsync(DatabaseName database, TableDefinition child)
    {
        var table = new PgTable(database, child, constraints.Context.Catalog);
        var target = WriteTarget.Of(table, constraints.Context.Catalog);
        (_children ??= [])[target] = new RowWriter(Session, target, table, constraints) { IsOptimistic = locks.IsOptimistic };
        return new(target);
    }

    public override EncodedRecord Keep(TableOperation operation, SessionRows rows, EncodedRecord found)
    {
        _readBytes += found.Values.Length;
        return found;
    }

    /// <summary>Accounts for the memory of the rows so far, and restarts the statement if they belong elsewhere.</summary>
    /// <param name="found">The number of rows that are about to be written.</param>
    public void CheckSize(int found = 0)
    {
        var (start, now) = (constraints.Context.Pending, constraints.Rows.Pending);
        var isBeyondLimit = now.Count + found > Session.Parts.Sql.Operations.MaxTransactionRecords;
        if (MayOverflow && (isBeyondLimit || PendingRows.ExceedsBuffer(now.Count + found, Math.Max(now.Bytes, _readBytes))))
        {
            var rows = isBeyondLimit ? int.MaxValue : now.Count + found - start.Count;
            _overflow ??= new Overflow(Session, Prepared, plan, Cancellation) { CallsRoutines = Outer is not null };
            Successor = _overflow.StepsFor(rows, Math.Max(now.Bytes - start.Bytes, _readBytes), Queries.InsertedBytes);
            if (Successor is not null) throw new RestartException(RestartReason.NewStrategy);
        }

        RowWriter.CheckCount(Session, now.Count + found);
        var grown = Math.Max(now.BytesWithTemporary - start.BytesWithTemporary, _readBytes) - _heldBytes;
        if (grown <= 0) return;
        Queries.Lowering.Run.Hold(grown);
        _heldBytes += grown;
    }
}
