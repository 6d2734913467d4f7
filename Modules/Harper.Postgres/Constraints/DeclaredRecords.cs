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

    public DeclaredRecords(WriteLowering plan, PgConstraints constraints, Caller caller)
    {
        (_plan, _constraints, _caller, _table, _declared) = (plan, constraints, caller, plan.Table.Definition, plan.Table.Definition.Declaration!);
        _form = _declared.FormWithDefaults();
        plan.Defaults = column => SqlCodec.Decode(constraints.Judge.DefaultOf(_declared, column).Span);
    }

    public SessionRows Rows => _constraints.Rows;

    public bool IsByCluster => _declared.Placement.IsByCluster;

    /// <summary>The write of a new row that has these values in the inserted columns.</summary>
    public LocalWrite Inserted(object?[] values)
    {
        var record = new RecordBuilder(_constraints.Judge.Shapes);
        var isHidden = _table.PrimaryKey == TableDeclaration.HiddenKey;
        if (isHidden) record.Set(_table.PrimaryKey, RowSpace.ValueOf(_table, Rows.HiddenKeys.Next()));
        return Insertion(_constraints.Completed(_declared, With(record, _plan.Inserted!, values))) with { HasRandomKey = isHidden };
    }

    public LocalWrite Insertion(EncodedRecord row) => Write(KeyOf(row), WriteMode.Insert, row, WriteCondition.New);

    /// <summary>What a statement does to a row, and its write. That of a row whose key changes is only the delete.</summary>
    /// <param name="columns">Empty: the row is deleted.</param>
    public (RowChange Change, LocalWrite Write) Changed(List<PgColumn> columns, IEnumerable<object?> values, EncodedRecord before, WriteCondition condition)
    {
        var (judge, key) = (_constraints.Judge, KeyOf(before));
        if (columns is []) return (new RowChange(_table, key, before, null), Write(key, WriteMode.Delete, EncodedRecord.Empty, condition));
        var patch = judge.WithGenerated(_declared, before, With(new RecordBuilder(judge.Shapes), columns, values));
        var after = RecordBuilder.Overlay(before, patch, judge.Shapes);
        judge.CheckRow(_declared, after);
        if (KeyOf(after) is var moved && moved == key) return (new RowChange(_table, key, before, after), Write(key, WriteMode.Update, patch, condition));
        RefuseMove();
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

    private static EncodedRecord With(RecordBuilder record, List<PgColumn> columns, IEnumerable<object?> values)
    {
        foreach (var (column, value) in columns.Zip(values))
        {
            // Adding zero turns minus zero into the zero that indexes know.
            var encoded = SqlCodec.Encode(value is double number ? number + 0.0 : value);
            if (Counter.TryReadAdd(encoded, out _)) throw PgError.NotServed("a JSON object with __op__");
            record.Set(column.Name, encoded);
        }

        return record.Build();
    }

    private RecordKey KeyOf(in EncodedRecord row) => RowSpace.KeyOf(_table, StoredValues.In(row, _table.PrimaryKey));

    private LocalWrite Write(RecordKey key, WriteMode mode, EncodedRecord value, WriteCondition condition) =>
        new(_table.Name, key, mode, value) { Condition = condition, Source = WriteSource.Complete, Form = _form };

    /// <summary>A row with another key is stored as a delete and an insert, and a rule by row judges it as these.</summary>
    private void RefuseMove()
    {
        if (!IsByCluster) throw PgError.NotServed("changing a primary key outside an agreed table", "insert a new row and delete the old one");
        if (_caller.Rules is not null && _plan.Table.HidesRows && !_plan.Table.Permission.Granted.HasFlag(Grants.Insert | Grants.Delete))
            throw PgError.Of("42501", $"permission denied for table {_table.Name}: under a rule by row, changing a primary key needs insert and delete");
    }
}
