using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Schema;
using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>
/// Builds, checks and stores the rows that one step writes to a table (ADR 65). Foreign keys are left to <see cref="ForeignKeyActions"/>.
/// </summary>
internal sealed class RowWriter(PgSession session, WriteTarget target, PgTable table, PgConstraints constraints)
{
    private readonly TableDefinition _table = table.Definition;
    private RowPolicies? _policies;

    public PgTable Table => table;

    public PgConstraints Constraints => constraints;

    public SessionRows Rows => constraints.Rows;

    public ConstraintJudge Judge => constraints.Judge;

    public ReferentialActions Actions => field ??= new(Judge);

    /// <summary>Gets the changes, if they are stored elsewhere than in the transaction's buffer.</summary>
    public List<RowChange>? Unbuffered { get; init; }

    /// <summary>Set if the step never reads its own rows. It then tells whether a key is taken, and unique values are checked later.</summary>
    public Func<RecordKey, bool>? IsKeyTaken { get; init; }

    /// <summary>Stored keys and all constraints between rows are left to the commit.</summary>
    public bool IsBlind { get; init; }

    /// <summary>The statement may commit without locking its rows.</summary>
    public bool IsOptimistic { get; init; }

    /// <summary>The rows were read and locked before this step, so a trigger or a function may have changed them since.</summary>
    public bool RereadsRows { get; init; }

    /// <summary>The columns on which the statement's changes depend. Null for all.</summary>
    public ImmutableArray<string>? ReadColumns { get; init; }

    private RowPolicies Policies => session.Caller.Rules is not { } rules ? RowPolicies.None
        : _policies ??= new(rules.UnderPolicies(table.Database, _table), RolePolicyCheck.For(table, constraints.Host.Session));

    public static void CheckCount(PgSession session, int writes)
    {
        var most = session.Parts.Sql.Operations.MaxTransactionRecords;
        if (writes > most) throw PgError.Of("54000", $"a transaction has at most {most} writes: {PgError.AdviceForLargeWrites}");
    }

    public RowVersions WithDefaults(RowVersions row) => row with { New = DefaultValues.Fill(row.New!.Value, target.Declaration, Judge) };

    /// <summary>A new row with its defaults and its generated values. It has passed NOT NULL, CHECK and the table's policies.</summary>
    public EncodedRecord Complete(TableOperation operation, EncodedRecord row)
    {
        if (!operation.Layout.IsComplete(row)) row = constraints.Completed(target.Declaration, row);
        Policies.OfTable?.Check(table, null, Filled(row, before: null), operation.ReadsNewRows);
        return row;
    }

    /// <param name="checksKeys">False leaves unique keys to the end of an update, and a row with a new key to <see cref="CompleteMove"/>.</param>
    public RowChange Write(TableOperation operation, in RowVersions row, bool checksKeys)
    {
        try
        {
            return row.Old is null ? Insert(Complete(operation, row.New!.Value)) : Change(operation, row, checksKeys);
        }
        catch (OperationError broken) when (row.Line > 0 && broken.Violation is not null)
        {
            throw CopiedRows.AtLine(broken, row.Line);
        }
    }

    public RowChange Insert(EncodedRecord completed)
    {
        var change = Insert(target.KeyOf(completed), completed, WriteSource.Complete);
        if (!IsBlind && IsKeyTaken is null && !target.Declaration.Indexes.IsEmpty) Judge.CheckKeys(change, IsImmediate, isLatest: true);
        return change;
    }

    /// <summary>Stores a row under its new key, once all rows of the update have left their old ones.</summary>
    public RowChange CompleteMove(TableOperation operation, RowChange move) => Insert(move.Key, move.After!.Value, SourceOf(operation));

    public void CheckKeys(RowChange change) => Judge.CheckKeys(change, IsImmediate);

    /// <summary>Checks a row that ON CONFLICT keeps out of the table, but on which a BEFORE trigger may have acted.</summary>
    public void CheckProposed(EncodedRecord completed) => Policies.OfRole?.Check(Rows.Pending, before: null, Filled(completed, before: null));

    /// <summary>Checks a row before its BEFORE triggers, which may act on it and then skip it.</summary>
    public void CheckTarget(TableOperation operation, RowVersions row)
    {
        var stored = Reread(row, target.KeyOf(row.Old!.Value));
        if (!operation.IsAction) Policies.OfRole?.CheckTarget(Rows.Pending, stored, isDelete: row.New is null);
    }

    private static bool IsImmediate(TableDefinition _, string name, Deferral deferral) => deferral == Deferral.NotDeferrable;

    private static WriteSource SourceOf(TableOperation operation) => operation.IsAction ? WriteSource.Action : WriteSource.Complete;

    private RowChange Insert(RecordKey key, EncodedRecord row, WriteSource source)
    {
        var change = new RowChange(_table, key, null, source == WriteSource.Action ? row : Filled(row, before: null));
        if (!change.After!.Value.Values.Equals(row.Values)) Judge.CheckRow(target.Declaration, change.After.Value);
        if (source != WriteSource.Action) Policies.OfRole?.Check(Rows.Pending, before: null, change.After);
        if (!target.HasHiddenKey && (IsKeyTaken?.Invoke(key) ?? Rows.Has(_table, key, isOwn: IsBlind))) throw constraints.KeyTaken(_table, key);
        var write = NewWrite(key, WriteMode.Insert, row, WriteCondition.New, source) with { HasRandomKey = target.HasHiddenKey };
        if (!IsBlind) constraints.Locks?.AddWrite(_table, write);
        Store(change, write);
        return change;
    }

    private RowChange Change(TableOperation operation, in RowVersions row, bool checksKeys)
    {
        var (old, source) = (row.Old!.Value, SourceOf(operation));
        var key = row.OldKeyIn(target);
        var stored = RereadsRows ? Reread(row, key) : old;
        var patch = row.New ?? EncodedRecord.Empty;
        var change = row.New is null ? new RowChange(_table, key, old, null) : Updated(operation, key, old, ref patch);

        // A row with another key is stored as a delete and an insert, and policies see it as these.
        var isMoved = change.MovedFrom is not null;
        var atOldKey = isMoved ? new RowChange(_table, key, old, null) : change;
        if (!operation.IsAction) Policies.OfRole?.Check(Rows.Pending, stored, atOldKey.After);
        var read = isMoved || operation.IsAction ? null : ReadColumns;
        // Replication ignores local locks. At READ COMMITTED, a change that arrives before the commit merges as if it had arrived afterwards.
        var merges = _table.HasLocalConstraints && !IsOptimistic;
        if (_table.HasLocalConstraints && row.New is not null) RefuseUndoing(operation, key, patch);
        if (merges && !isMoved && !constraints.Context.Settings.ReadsOneMoment) read = [];
        var condition = Unbuffered is null ? Rows.ConditionOf(_table, key, stored, row.Stored.Version, read) : null;
        var write = atOldKey.After is null ? NewWrite(key, WriteMode.Delete, EncodedRecord.Empty, condition, source)
            : NewWrite(key, WriteMode.Update, patch, condition, source);
        if (operation.Incremented is { } counters) write = IncrementedColumns.Apply(write, counters, old, session.Parts.Data.ClusterRuns(ClusterVersion.V050));
        if (merges && write.Mode == WriteMode.Update) write = IncrementedColumns.OnlyChanges(write, target, old);
        if (!operation.IsConstrained && session.Caller.Rules is null) constraints.Locks?.AddWrite(_table, write);
        else Judge.LockChanged(change, operation.IsAction ? LockPurpose.Action : LockPurpose.Change);
        Store(atOldKey, write);
        if (!checksKeys) return change;
        if (isMoved) CompleteMove(operation, change);
        Judge.CheckKeys(change, IsImmediate, isLatest: true);
        return change;
    }

    private void RefuseUndoing(TableOperation operation, RecordKey key, in EncodedRecord patch)
    {
        if (session.Transaction.LockedRows.Find(table, key) is not { } locked || Rows.Committed(_table, key) is not { } stored) return;
        if (LockedRows.UndoneColumn(operation, locked, stored, patch) is not { } column) return;
        throw PgError.Of("40001",
            $"could not serialize access: another node has changed column \"{column}\" since this transaction locked the row, so retry the transaction");
    }

    /// <param name="patch">The assigned columns. Gets those that follow from them.</param>
    private RowChange Updated(TableOperation operation, RecordKey key, EncodedRecord old, ref EncodedRecord patch)
    {
        if (target.Declaration.HasGenerated) patch = Judge.WithGenerated(target.Declaration, old, patch);
        if (!operation.IsAction) patch = Filled(patch, old);
        var after = RecordBuilder.Overlay(old, patch, target.Shapes);
        if (!operation.IsAction) Policies.OfTable?.Check(table, old, after);
        if (!operation.Layout.IsComplete(patch)) Judge.CheckRow(target.Declaration, after);
        var next = patch.Shape.IndexOf(_table.PrimaryKey) < 0 ? key : target.KeyOf(after);
        if (next == key) return new RowChange(_table, key, old, after);
        if (!target.HasConstraints)
            throw PgError.NotServed("changing a primary key in an eventually consistent table", "insert a new row and delete the old one");
        if (!operation.IsAction && session.Caller.Rules is not null && table.HidesRows && !table.Permission.Granted.HasFlag(Grants.Insert | Grants.Delete))
            throw PgError.Of("42501", $"permission denied for table {table.StoredName}: with row security, changing a primary key needs insert and delete");
        return new RowChange(_table, next, old, after) { MovedFrom = key };
    }

    private EncodedRecord Reread(in RowVersions row, RecordKey key)
    {
        if (Rows.Read(_table, key) is { } stored && AreSame(row.Old!.Value, Rows.Detached(stored))) return stored;
        // The row is locked, so only replication can have changed it if the transaction has not.
        if (_table.HasLocalConstraints && !Rows.HasWritten(_table, key))
            return Rows.Read(_table, key) is null ? throw PgTransaction.Overtaken() : row.Old!.Value;
        throw !target.HasConstraints ? PgTransaction.Overtaken() : PgError.Of("27000",
            $"tuple to be {(row.New is null ? "deleted" : "updated")} was already modified by an operation triggered by the current command");
    }

    private bool AreSame(EncodedRecord one, EncodedRecord other)
    {
        if (one.Shape == other.Shape && one.Values.Span.SequenceEqual(other.Values.Span)) return true;
        foreach (var column in target.Declaration.Columns)
            if (!StoredValues.AreSame(StoredValues.In(one, column.Name), StoredValues.In(other, column.Name))) return false;
        return true;
    }

    /// <summary>With the values that the caller's row-level security policy fills in.</summary>
    private EncodedRecord Filled(EncodedRecord written, EncodedRecord? before) => Policies.OfRole?.Fill(written, before, target.Shapes) ?? written;

    private LocalWrite NewWrite(RecordKey key, WriteMode mode, EncodedRecord value, WriteCondition? condition, WriteSource source) =>
        new(_table.Name, key, mode, value) { Condition = condition, Source = source, Form = target.Form };

    private void Store(RowChange change, in LocalWrite write)
    {
        Unbuffered?.Add(change);
        if (IsKeyTaken is not null) return;
        constraints.Host.CheckDeadline();
        var pending = Rows.Pending;
        if (Unbuffered is null) CheckCount(session, pending.Count + 1);
        if (IsConverted(pending)) throw PgTransaction.Overtaken();
        pending.Admit(table);
        pending = ReplicaRole.NoteWrite(session, constraints.Context.Settings, pending, table, target.Schema, isLoad: false);
        var key = SqlCodec.Decode(StoredValues.In(change.After ?? change.Before!.Value, _table.PrimaryKey).Span)!;
        var isUnseen = write.Source == WriteSource.Action && change.After is { } after && !Rows.Shows(_table, write.Key, after);
        Rows.Pending = pending.With(table, key, change.After, write, default, isUnseen);
    }

    /// <summary>Whether another transaction has changed the consistency of the table that this one wrote first.</summary>
    private bool IsConverted(PendingRows pending) => pending is { Schema: null, First: var (database, first) } && first.Policy != _table.Policy
        && database == table.Database && Rows.Table(first.Name.Value)?.Declaration?.Placement != first.Declaration?.Placement;

    private sealed record RowPolicies(RowRights? OfTable, RolePolicyCheck? OfRole)
    {
        public static readonly RowPolicies None = new(null, null);
    }
}
