using Harper.Actors.Operations.Sql;
using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>One attempt to write rows whose values are known. Foreign keys are left to the <see cref="AfterEvents"/> of the statement.</summary>
internal sealed class WriteStep : IDisposable
{
    private readonly PgSession _session;
    private readonly WriteTarget _target;
    private readonly TableDefinition _table;
    private readonly TableDeclaration _declared;

    public WriteStep(StepScope scope, WriteTarget target, SqlHost host, SequenceCalls sequences)
    {
        (_session, _target, _declared, Host) = (scope.Session, target, target.Declaration, host);
        _table = scope.DefinitionOf(target.Database, target.Definition.Name, host);

        // A table that this node did not know when the statement began has not been locked against DDL.
        if (!ReferenceEquals(_table.Declaration, _declared) && _table.Declaration!.FormWithDefaults() != _declared.FormWithDefaults())
            throw PgTransaction.Overtaken();
        Context = _session.Transaction.ContextOf(host);
        Context.Sequences = sequences;
        Dependencies = _table.IsAgreed ? new WriteDependencies(target.Database, Context, isDeclared: true) : null;
        Constraints = new PgConstraints(_session.Parts, target.Database, Context, sequences, Dependencies);
    }

    public SqlHost Host { get; }

    public PgContext Context { get; }

    /// <summary>Null if the table has no locks.</summary>
    public WriteDependencies? Dependencies { get; }

    public PgConstraints Constraints { get; }

    public SessionRows Rows => Constraints.Rows;

    public ConstraintJudge Judge => Constraints.Judge;

    public PgTable Table => field ??= new(_target.Database, _table, Context.Catalog);

    private RowRights? Policies => field ??= _session.Caller.Rules?.UnderPolicies(_target.Database, _table);

    private RolePolicyCheck? RolePolicy => field ??= RolePolicyCheck.For(Table, Host.Session);

    public EncodedRecord WithDefaults(EncodedRecord row) => DefaultValues.Fill(row, _declared, Judge);

    /// <summary>A new row with its defaults, its generated values and its key. It has passed NOT NULL and CHECK.</summary>
    public EncodedRecord Completed(EncodedRecord row)
    {
        row = Constraints.Completed(_declared, row);
        if (_table.PrimaryKey != TableDeclaration.HiddenKey) return row;
        var keyed = new RecordBuilder(Judge.Shapes);
        keyed.Set(TableDeclaration.HiddenKey, RowSpace.ValueOf(_table, Rows.HiddenKeys.Next()));
        keyed.AddAll(row);
        return keyed.Build();
    }

    /// <param name="isRead">The statement returns the row.</param>
    public RowVersions Insert(EncodedRecord completed, bool isRead)
    {
        var change = new RowChange(_table, _target.KeyOf(completed), null, Filled(completed, before: null));
        Policies?.Check(Table, null, change.After!.Value, isRead);
        CheckRolePolicy(change);
        var isRandom = _table.PrimaryKey == TableDeclaration.HiddenKey;
        if (!isRandom && Rows.Read(_table, change.Key) is not null) throw Constraints.KeyTaken(_table, change.Key);
        Judge.Locks?.AddWrite(_table, new LocalWrite(_table.Name, change.Key, WriteMode.Insert, completed) { HasRandomKey = isRandom });
        Write(change, completed, WriteSource.Complete);
        return new RowVersions(null, change.After, []);
    }

    /// <summary>Checks a row that ON CONFLICT keeps out of the table.</summary>
    /// <param name="hasFired">A BEFORE trigger may have acted on it.</param>
    public void CheckProposed(EncodedRecord completed, bool hasFired)
    {
        var row = Filled(completed, before: null);
        Policies?.Check(Table, null, row);
        if (hasFired) RolePolicy?.Check(Rows.Pending, before: null, row);
    }

    /// <summary>Checks a row before its BEFORE triggers, which may act on it and then skip it.</summary>
    public EncodedRecord CheckTarget(RowVersions row, bool isAction)
    {
        var stored = Current(row);
        if (!isAction) RolePolicy?.CheckTarget(Rows.Pending, stored, isDelete: row.New is null);
        return stored;
    }

    /// <summary>Updates or deletes a row that the statement has locked.</summary>
    public RowVersions Change(RowVersions row, bool isAction)
    {
        var stored = Current(row);
        var patch = row.New is { } assigned ? Judge.WithGenerated(_declared, row.Old!.Value, assigned) : EncodedRecord.Empty;
        if (row.New is not null && !isAction) patch = Filled(patch, row.Old);
        EncodedRecord? after = row.New is null ? null : RecordBuilder.Overlay(row.Old!.Value, patch, Judge.Shapes);
        if (after is not null && !isAction) Policies?.Check(Table, row.Old, after.Value);
        if (after is { } whole) Judge.CheckRow(_declared, whole);
        var change = _target.ChangeOf(stored, after) with { Table = _table };
        if (change.MovedFrom is not null)
        {
            if (!isAction) DeclaredRecords.RefuseMove(Table, _session.Caller);
            if (Rows.Read(_table, change.Key) is not null) throw Constraints.KeyTaken(_table, change.Key);
        }

        if (!isAction) CheckRolePolicy(change);
        Judge.LockChanged(change, isAction ? LockPurpose.Action : LockPurpose.Change);
        Write(change, patch, isAction ? WriteSource.Action : WriteSource.Complete);
        return row with { New = after };
    }

    /// <summary>The row as it is stored. Under the statement's lock, only a trigger or a function of the statement can have changed it.</summary>
    public EncodedRecord Current(RowVersions row)
    {
        var old = row.Old!.Value;
        if (Rows.Read(_table, _target.KeyOf(old)) is { } stored && AreSame(old, Rows.Detached(stored))) return stored;
        throw !_table.Declaration!.Placement.IsByCluster ? PgTransaction.Overtaken() : PgError.Of("27000",
            $"tuple to be {(row.New is null ? "deleted" : "updated")} was already modified by an operation triggered by the current command");
    }

    public void Dispose() => Dependencies?.Dispose();

    /// <summary>A change of the primary key counts as a delete and an insert, as it does at the commit.</summary>
    private void CheckRolePolicy(RowChange change)
    {
        if (RolePolicy is not { } policy) return;
        var isMoved = change.MovedFrom is not null;
        if (isMoved) policy.Check(Rows.Pending, change.Before, after: null);
        policy.Check(Rows.Pending, isMoved ? null : change.Before, change.After);
    }

    private bool AreSame(EncodedRecord one, EncodedRecord other)
    {
        if (one.Shape == other.Shape && one.Values.Span.SequenceEqual(other.Values.Span)) return true;
        foreach (var column in _declared.Columns)
        {
            var (left, right) = (StoredValues.In(one, column.Name), StoredValues.In(other, column.Name));
            if (!left.Span.SequenceEqual(right.Span) && !(StoredValues.IsNull(left) && StoredValues.IsNull(right))) return false;
        }

        return true;
    }

    /// <summary>With the values that the caller's row-level security policy fills in.</summary>
    private EncodedRecord Filled(EncodedRecord written, EncodedRecord? before)
    {
        if (_session.Caller.Rules is not { } rules) return written;
        var write = new LocalWrite(_table.Name, default, before is null ? WriteMode.Insert : WriteMode.Update, written);
        return Host.Session.Table(_target.Database, _table.Name, before is null ? Grants.Insert : Grants.Update).Filled(write, before, rules).Value;
    }

    private void Write(RowChange change, EncodedRecord patch, WriteSource source)
    {
        Host.CheckDeadline();
        var most = _session.Parts.Sql.Operations.MaxTransactionRecords;
        if (Rows.Pending.Count >= most) throw PgError.Of("54000", $"a transaction has at most {most} writes: {PgError.AdviceForLargeWrites}");
        Rows.Pending.Admit(Table);
        Rows.Pending = ReplicaRole.NoteWrite(_session, Context.Settings, Rows.Pending, Table, _target.Schema, isLoad: false);
        Rows.Write(change, patch, source);
        Judge.CheckKeys(change, static (_, _, deferral) => deferral == Deferral.NotDeferrable);
    }
}
