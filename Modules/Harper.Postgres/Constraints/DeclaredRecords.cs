using Harper.Actors.Operations;
using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>Makes the writes of one statement to a table that SQL has declared. The statement has given each value the form that its column stores.</summary>
internal sealed class DeclaredRecords
{
    private readonly WriteLowering _plan;
    private readonly PgConstraints _constraints;
    private readonly Caller _caller;
    private readonly TableDefinition _table;
    private readonly TableDeclaration _declared;
    private readonly int _form;
    private readonly RowRights? _policies;
    private readonly RecordBuffer _buffer = new(128);
    private (Shape Shape, bool IsPlain)? _inserted;
    private Shape? _changed;

    public DeclaredRecords(WriteLowering plan, PgConstraints constraints, Caller caller)
    {
        (_plan, _constraints, _caller, _table, _declared) = (plan, constraints, caller, plan.Table.Definition, plan.Table.Definition.Declaration!);
        _form = _declared.FormWithDefaults();
        _policies = caller.Rules?.UnderPolicies(plan.Table.Database, _table);
        plan.Defaults = column => SqlCodec.Decode(constraints.Judge.DefaultOf(_declared, column).Span);
    }

    public SessionRows Rows => _constraints.Rows;

    public ShapeCache Shapes => _constraints.Judge.Shapes;

    public bool IsByCluster => _declared.Placement.IsByCluster;

    /// <summary>The write of a new row that has these values in the inserted columns.</summary>
    public LocalWrite Inserted(object?[] values)
    {
        // An upsert holds its conflicting rows before it writes any.
        if (_plan.Conflicts.Count > 0) Rows.CheckBuffer(_plan.Conflicts.Count, 0);
        var isHidden = _table.PrimaryKey == TableDeclaration.HiddenKey;
        var (shape, isPlain) = _inserted ??= PlanInserts(isHidden);
        _buffer.BeginRecord();
        if (isHidden) new ValueWriter(_buffer).Raw(RowSpace.ValueOf(_table, Rows.HiddenKeys.Next()));
        for (var place = 0; place < _plan.Inserted!.Count; place++)
        {
            Append(values[place], _buffer);
            isPlain &= values[place] is not null || _plan.Inserted[place].Attribute is { Nullable: true, IsPrimaryKey: false };
        }

        var row = new EncodedRecord(shape, _buffer.Written.ToArray());
        if (!isPlain) row = _constraints.Completed(_declared, row);
        _policies?.Check(_plan.Table, null, row, isRead: _plan.Returning is not null || _plan.Change is not null);
        return Insertion(row) with { HasRandomKey = isHidden };
    }

    public LocalWrite Insertion(EncodedRecord row) => Write(KeyOf(row), WriteMode.Insert, row, WriteCondition.New);

    /// <summary>What a statement does to a row, and its write. That of a row whose key changes is only the delete.</summary>
    /// <param name="columns">Empty: the row is deleted.</param>
    public (RowChange Change, LocalWrite Write) Changed(List<PgColumn> columns, IEnumerable<object?> values, EncodedRecord before, WriteCondition condition)
    {
        var (judge, key) = (_constraints.Judge, KeyOf(before));
        if (columns is []) return (new RowChange(_table, key, before, null), Write(key, WriteMode.Delete, EncodedRecord.Empty, condition));
        var patch = judge.WithGenerated(_declared, before, PatchOf(columns, values));
        var after = RecordBuilder.Overlay(before, patch, judge.Shapes);
        _policies?.Check(_plan.Table, before, after);
        judge.CheckRow(_declared, after);
        if (KeyOf(after) is var moved && moved == key) return (new RowChange(_table, key, before, after), Write(key, WriteMode.Update, patch, condition));
        RefuseMove(_plan.Table, _caller);
        var asRead = new WriteCondition { Match = [RecordTag.Of(before, null)] };
        return (new RowChange(_table, moved, before, after) { MovedFrom = key }, Write(key, WriteMode.Delete, EncodedRecord.Empty, asRead));
    }

    /// <summary>The row that keeps a new one out of an index that ON CONFLICT names.</summary>
    public EncodedRecord? ObstacleTo(EncodedRecord row)
    {
        if (_plan.ArbiterIndexes is [] || _constraints.ObstacleTo(_table, row, _plan.ArbiterIndexes) is not var (owner, taken)) return null;

        // DO UPDATE would read and change the row, which it may not do with one that is hidden.
        var isUpdated = _plan.Change is not null && Rows.Shows(_table, owner.Key, owner.Record);
        var locks = _constraints.Judge.Locks;
        if (isUpdated) locks?.AddRow(_table, owner.Key, AssignsKey() ? LockMode.ForUpdate : LockMode.ForNoKeyUpdate, LockPurpose.Conflict);
        else locks?.AddConflict(_table, owner.Key);
        _constraints.RefuseInvisible(_table, owner.Key);
        return isUpdated || _plan.Change is null ? owner.Record : throw taken;

        bool AssignsKey() => _constraints.Judge.Of(_table).Referenceable.SelectMany(key => key.Index.Parts)
            .Any(part => _plan.Change!.Columns.Exists(column => column.Name == part.Column));
    }

    public void Note(RowChange change)
    {
        if (IsByCluster) _constraints.Note(change);
    }

    public OperationError KeyTaken(RecordKey key) => _constraints.KeyTaken(_table, key);

    /// <summary>A plain row needs no default, no generated value and no check other than for null.</summary>
    private (Shape Shape, bool IsPlain) PlanInserts(bool hasHiddenKey)
    {
        var names = _plan.Inserted!.Select(column => column.Name);
        var shape = _constraints.Judge.Shapes.Intern([.. hasHiddenKey ? names.Prepend(_table.PrimaryKey) : names]);
        var needed = _declared.Columns.Where(column => column.HasDefault || column.IsRequired || column.Name == _table.PrimaryKey);
        var hasNoExpressions = _declared is { Checks: [], HasGenerated: false } && !_declared.Indexes.Any(RoutinePrecheck.Covers);
        return (shape, hasNoExpressions && needed.All(column => shape.IndexOf(column.Name) >= 0));
    }

    private EncodedRecord PatchOf(List<PgColumn> columns, IEnumerable<object?> values)
    {
        _changed ??= _constraints.Judge.Shapes.Intern([.. columns.Select(column => column.Name)]);
        _buffer.BeginRecord();
        foreach (var value in values.Take(columns.Count)) Append(value, _buffer);
        return new EncodedRecord(_changed, _buffer.Written.ToArray());
    }

    public static void Append(object? value, RecordBuffer to)
    {
        var start = to.Length;
        SqlCodec.Encode(value, new ValueWriter(to));
        if (Counter.TryReadAdd(to.Written[start..], out _)) throw PgError.NotServed("a JSON object with __op__");
    }

    private RecordKey KeyOf(in EncodedRecord row) => RowSpace.KeyOf(_table, StoredValues.In(row, _table.PrimaryKey));

    private LocalWrite Write(RecordKey key, WriteMode mode, EncodedRecord value, WriteCondition condition) =>
        new(_table.Name, key, mode, value) { Condition = condition, Source = WriteSource.Complete, Form = _form };

    /// <summary>A row with another key is stored as a delete and an insert, and a rule by row judges it as these.</summary>
    public static void RefuseMove(PgTable table, Caller caller)
    {
        if (!table.Definition.Declaration!.Placement.IsByCluster)
            throw PgError.NotServed("changing a primary key outside an agreed table", "insert a new row and delete the old one");
        if (caller.Rules is not null && table.HidesRows && !table.Permission.Granted.HasFlag(Grants.Insert | Grants.Delete))
            throw PgError.Of("42501", $"permission denied for table {table.StoredName}: under a rule by row, changing a primary key needs insert and delete");
    }
}
