using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Holds one transaction of a client to what SQL has declared, whatever road it has come by. Rows are judged as the whole transaction leaves them, so a child
/// may come before its parent, and two rows may swap their unique values.
/// </summary>
internal sealed class ConstrainedWrites
{
    private readonly CommitGroup _group;
    private readonly TransactionChanges _changes;
    private readonly ConstraintJudge _judge;
    private readonly WriterRows _rows;
    private readonly bool _isLeader;

    /// <summary>Some write has left the actions of foreign keys to the writer.</summary>
    private bool _takesActions;

    /// <param name="isLeader">The transaction is evaluated for a Raft entry. Its session has then checked all local constraints.</param>
    public ConstrainedWrites(CommitGroup group, TransactionChanges changes, CommitRequest.Local request, bool isLeader)
    {
        (_group, _changes, _judge, _isLeader) = (group, changes, JudgeOf(group), isLeader);
        _rows = (WriterRows)_judge.Rows;
        _rows.Changes = changes;
        (_rows.IsLeader, _rows.DrawnValues) = (isLeader, request.SequenceDefaults?.Open());
    }

    /// <summary>That of the transaction.</summary>
    public Identity.NodeName Origin { get; init; }

    /// <summary>The counter from which the transaction has drawn values, as it stood before; null: it has asked for none.</summary>
    public SequenceCounter? Drawn { get; private set; }

    public static bool Concerns(TableState table) => table.Definition.Declaration is not null || table.Name == HiddenTables.Sequences;

    public static CommitResult.Rejected RefusalOf(OperationError error) =>
        IndexNotReady.Is(error) ? new(CommitRejection.Overloaded, error.Message) { State = IndexNotReady.State } :
        error.Case == WriteCase.Replan ? new(CommitRejection.Overloaded, error.Message) { Case = WriteCase.Replan } :
        error.BlockedBy is { } intents ? IntentConflict.Rejection(intents) :
        new(error.Status switch { 409 => CommitRejection.RecordExists, 413 => CommitRejection.TooLarge, _ => CommitRejection.InvalidValue }, error.Message)
        {
            State = error.Sql?.State,
            Violation = error.Violation,
        };

    /// <summary>Judges the rows of the tables that a transaction has declared anew. It comes when its changes are applied.</summary>
    public static CommitResult.Rejected? RefuseStored(CommitGroup group, SchemaDraft draft, CommitRequest.Local request)
    {
        var judge = JudgeOf(group);
        ((WriterRows)judge.Rows).Changes = null;

        // Its lookups would miss the rows as they are after a refusal.
        group.Constraints = null;
        var validation = new ConstraintValidation(judge) { UncheckedTables = request.Locks?.UncheckedTables ?? [], ValidKeys = draft.ValidKeys };
        try
        {
            foreach (var (before, table) in draft.Changed)
            {
                if (table.Definition.Declaration is not { Placement.IsByCluster: true, StagedAs: null } declared) continue;
                var isSameLife = before?.Declaration?.Life.Identity == declared.Life.Identity;
                validation.Validate(draft.Satisfied[table.Name], table.Definition);
                if (!isSameLife) validation.ValidateChildren(table.Definition);
            }

            return null;
        }
        catch (OperationError error)
        {
            return RefusalOf(error);
        }
    }

    /// <summary>The refusal of a new row whose key is taken.</summary>
    public static CommitResult.Rejected RefuseTaken(CommitGroup group, TableDefinition table, in LocalWrite write) =>
        table.Declaration is { PrimaryKey: { } key } declared && declared.Key != TableDeclaration.HiddenKey
            ? RefusalOf(new Breaches(group.State.Name).Taken(declared, key, [StoredValues.In(write.Value, table.PrimaryKey)]))
            : RefusalOf(new Breaches(group.State.Name).Taken(table, table.PrimaryKey));

    /// <summary>Gives a write its defaults and generated values, before it is added to the transaction.</summary>
    /// <param name="isOnPeer">This replica lacks the row, but a complete one has it.</param>
    public CommitResult.Rejected? Complete(in LocalWrite write, PendingRow row, bool isOnPeer, ref ChangeKind kind, ref EncodedRecord value)
    {
        if (row.Table.Name == HiddenTables.Sequences && kind != ChangeKind.Delete && HasEnded(SchemaRow.KeyOf(row.Key)))
            return new(CommitRejection.ConditionFailed, $"The sequence {WriteCondition.StaleRead}");
        if (write.Source == WriteSource.Client && row.Table.Definition.Declaration is { IsMaterializedView: true, StagedAs: null })
            return new(CommitRejection.InvalidValue, $"'{write.Table}' is a materialized view, which only REFRESH MATERIALIZED VIEW can change");
        if (kind != ChangeKind.Put && row.Table.Definition.HasLocalConstraints)
        {
            if (_isLeader)
            {
                if (kind == ChangeKind.Patch && _changes.Of(row) is null) value = EventualUpdates.Marked(value, _group.Shapes);
                return null;
            }

            if (_group.Positions.Missing is not null && _rows.Now(row) is null) return EventualGuard.LacksRows(_group, row.Table.Definition);
        }

        try
        {
            if (write.Source == WriteSource.Client && row.Table.Definition.Declaration is { Triggers: not null }) RefuseTriggers(write, row, kind);
            if (row.Table.Definition.Declaration is not { } table) value = Draw(row, value);
            else if (kind != ChangeKind.Delete) (kind, value) = Completed(table, write, row, kind, value);
            _takesActions |= write.Source == WriteSource.Client && row.Table.Definition.Declaration is not null;
            return kind == ChangeKind.Patch && row.Table.Definition.Declaration is { Placement.IsByCluster: false } eventual
                ? PrepareForMerge(eventual, row, isOnPeer, ref kind, ref value) : null;
        }
        catch (OperationError error)
        {
            return RefusalOf(error);
        }
    }

    /// <summary>Takes the actions of foreign keys, and judges all rows. It comes after the last write, and before the changes are applied.</summary>
    public CommitResult.Rejected? Finish(CommitRequest.Local request, DraftResolution? draft)
    {
        if (draft is not null || request.Gate is not { } gate) return Check(request, draft?.Locks);
        var locks = new RequiredLocks(_group.State.Name);
        var violation = Check(request, locks);
        // An open transaction may be about to remove the cause of a violation.
        return gate.TryPass(locks) ? violation : DraftResolution.Locked;
    }

    private CommitResult.Rejected? Check(CommitRequest.Local request, RequiredLocks? locks)
    {
        var isChecked = request.Locks?.UncheckedTables is [_, ..] exempt ? Outside(exempt) : static _ => true;
        _judge.Locks = locks;
        try
        {
            var changes = NetChanges();
            foreach (var change in changes) _rows.Note(change.Table, change.Key, change.After);
            foreach (var change in changes) _judge.LockChanged(change, LockPurpose.Change);
            if (_takesActions && TakeActions(changes)) changes = NetChanges();
            foreach (var change in changes)
                if (change.After is { } after) _judge.CheckRow(change.Table.Declaration!, after);
            foreach (var change in changes) _judge.CheckKeys(change, IsAlwaysDue);
            foreach (var change in changes) _judge.CheckReferences(change, isChecked);
            return null;
        }
        catch (OperationError error)
        {
            return RefusalOf(error) is var refusal && IsOvertaken(error.Violation) ? refusal with { Reason = CommitRejection.ConditionFailed } : refusal;
        }
        finally
        {
            _rows.Changes = null;
            _judge.Locks = null;
        }
    }

    /// <summary>The transactions of a group share what is compiled and indexed, as long as schema and time are the same.</summary>
    private static ConstraintJudge JudgeOf(CommitGroup group) =>
        group.Constraints is { Rows: WriterRows rows } known && ReferenceEquals(rows.Schema, group.State.Schema) && rows.Moment == group.Now
            ? known : group.Constraints = new ConstraintJudge(new WriterRows(group));

    private static Func<Reference, bool> Outside(IEnumerable<string> tables) =>
        reference => !tables.Contains(reference.Child.Name.Value) && !tables.Contains(reference.Parent.Name.Value);

    private static bool IsAlwaysDue(TableDefinition table, string constraint, Deferral deferral) => true;

    /// <summary>A child that has come after the statement took its actions is no error: run again, the statement acts on that child too.</summary>
    private bool IsOvertaken(Violation? violation) => !_takesActions && violation is { Kind: ViolationKind.HasChildren }
        && _rows.Schema.Table(violation.Table)!.ForeignKeys.First(key => key.Name == violation.Constraint) is var key
        && (key.OnDelete > ReferentialAction.Restrict || key.OnUpdate > ReferentialAction.Restrict);

    private void RefuseTriggers(in LocalWrite write, PendingRow row, ChangeKind kind)
    {
        var table = row.Table.Definition.Declaration!;
        var operation = kind == ChangeKind.Delete ? TriggerEvents.Delete : _rows.Now(row) is null ? TriggerEvents.Insert : TriggerEvents.Update;
        TriggerGuard.Refuse(table, operation, "This write");
        if (write.ExpiresAt is not null) TriggerGuard.Refuse(table, TriggerEvents.Delete, "The expiry of this row");
    }

    private bool TakeActions(List<RowChange> changes)
    {
        var written = changes.Count;
        new ReferentialActions(_judge).Take(changes);
        return changes.Count > written;
    }

    /// <summary>The rows whose constraints this writer checks, each as it was before the transaction and as it is now.</summary>
    private List<RowChange> NetChanges()
    {
        var changes = new List<RowChange>(_changes.Count);
        for (var i = 0; i < _changes.Count; i++)
        {
            if (_changes.Row(i) is not { Table.Definition.Declaration.Placement: { } placement } row) continue;
            if (_isLeader ? placement.IsByCluster : placement.HasLocalConstraints)
                changes.Add(new RowChange(row.Table.Definition, row.Key, _rows.Before(row), _rows.Now(row)));
        }

        return changes;
    }

    /// <summary>A node that has not yet heard of a restart would count on under the former id.</summary>
    private bool HasEnded(string id) =>
        !_rows.Schema.HasSequenceWithId(id) && !TransactionLog.ReplicationSlot.IsKey(id);

    private EncodedRecord Draw(PendingRow row, EncodedRecord value)
    {
        if (SequenceAllocation.Evaluate(value, _rows.Now(row), Origin.Value, _group.Shapes) is { } evaluated)
        {
            Drawn = evaluated.Before;
            return evaluated.Row;
        }

        if (SequenceCounter.Asked(value) is not var (sequence, count)) return value;
        var before = SequenceAllocation.Of(sequence, _rows.Now(row));
        var after = before with { Counter = before.Counter.Following(sequence).Take(count).LastOrDefault(before.Counter) };
        Drawn = before.Counter;
        return after.ToRecord(sequence, _group.Shapes);
    }

    private (ChangeKind, EncodedRecord) Completed(TableDeclaration table, in LocalWrite write, PendingRow row, ChangeKind kind, EncodedRecord value)
    {
        var before = _rows.Now(row);

        // Constraints need the whole row, so a patch that finds none makes it.
        if (table.Placement.HasConstraints && before is null && kind == ChangeKind.Patch)
            (kind, value) = (ChangeKind.Put, WithKey(row, Counter.Begin(value)));
        if (kind == ChangeKind.Put && write.Source == WriteSource.Client && table.StagedAs is null)
        {
            RefuseUnfitKey(table, value);
            value = DefaultValues.Fill(value, table, _judge);
        }

        if (write.ExpiresAt is not null && _judge.Of(row.Table.Definition).Children is [var reference, ..])
            throw OperationError.Bad($"A row of '{table.Name}' cannot expire, because the foreign key '{reference.Key.Name}' refers to it: delete it instead");
        if (kind == ChangeKind.Put) value = MissingValues.WithNulls(table, value, _group.Shapes);
        if (table.HasGenerated) value = WithGenerated(table, write, value, before, kind == ChangeKind.Put ? null : before);
        if (!table.Placement.HasConstraints) CheckAlone(table, write.Source, kind, value);
        return (kind, value);
    }

    /// <summary>Nodes merge the rows of other tables attribute by attribute, so each written value must hold by itself.</summary>
    private void CheckAlone(TableDeclaration table, WriteSource source, ChangeKind kind, EncodedRecord value)
    {
        // A SQL session has checked the values that its increments give on this node.
        if (source == WriteSource.Complete && kind == ChangeKind.Patch) value = WithoutIncrements(value);
        foreach (var check in kind == ChangeKind.Put ? [] : table.Checks)
        {
            if (!check.Condition.Columns.Any(name => StoredValues.In(value, name) is { IsEmpty: false } given && Counter.TryReadAdd(given.Span, out _)))
                continue;
            throw OperationError.Bad($"The check '{check.Name}' of '{table.Name}' cannot judge an addition, because other nodes may add at the same time: "
                + "write the new value, or use an agreed table");
        }

        _judge.CheckRow(table, _rows.Patched(null, value), isWhole: kind == ChangeKind.Put);
    }

    private EncodedRecord WithoutIncrements(EncodedRecord patch) =>
        RecordBuilder.Only(patch, name => !Counter.TryReadAdd(StoredValues.In(patch, name).Span, out _), _group.Shapes);

    /// <summary>Gives a patch the form in which it merges with the concurrent writes of other nodes (ADR 67).</summary>
    private CommitResult.Rejected? PrepareForMerge(TableDeclaration table, PendingRow row, bool isOnPeer, ref ChangeKind kind, ref EncodedRecord value)
    {
        // The patch is folded into the transaction's own put.
        var earlier = _changes.Of(row);
        if (earlier is { Kind: not ChangeKind.Patch }) return null;
        var (stored, before) = (_rows.Before(row), _rows.Now(row));
        var isUpdate = stored is not null || isOnPeer || earlier?.Value.Shape.IndexOf(DeviceEdit.Attribute) >= 0;
        if (!isUpdate)
        {
            // No node is known to have the row, so the patch may become all of it.
            _judge.CheckRow(table, WithKey(row, _rows.Patched(before, value)));
            return null;
        }

        if (EventualUpdates.UnknownCounter(table, stored, value) is { } counter)
        {
            var message = $"This node lacks the value of the counter '{counter}', so nothing was written: try again";
            return new(CommitRejection.Overloaded, message) { Case = WriteCase.Replan };
        }

        if (stored is not null && !row.Current!.Alive)
        {
            RepairIfComplete(table, row.Current, _rows.Patched(before, value), ref kind, ref value);
            return null;
        }

        if (stored is not null) value = EventualUpdates.ChangedColumns(table, before!.Value, value, _group.Shapes);
        value = EventualUpdates.Marked(value, _group.Shapes);
        return null;
    }

    /// <summary>A row without a put, as an earlier release has left after a delete, would disappear with a marked patch.</summary>
    private void RepairIfComplete(TableDeclaration table, Row row, EncodedRecord after, ref ChangeKind kind, ref EncodedRecord value)
    {
        if (!EventualUpdates.CanReplace(table, row, after, _group.Positions.SettledTo)) return;
        var whole = RecordBuilder.Without(after, DeviceEdit.Attribute, _group.Shapes);
        (kind, value) = (ChangeKind.Put, MissingValues.WithNulls(table, whole, _group.Shapes));
    }

    private EncodedRecord WithKey(PendingRow row, EncodedRecord value)
    {
        var record = new RecordBuilder(_group.Shapes);
        record.Set(row.Table.Definition.PrimaryKey, RowSpace.ValueOf(row.Table.Definition, row.Key));
        record.AddAll(value);
        return record.Build();
    }

    /// <summary>A key from a URL or from the node's generator has passed no check of its column's type.</summary>
    private static void RefuseUnfitKey(TableDeclaration table, in EncodedRecord value)
    {
        if (table.Find(table.Key) is not { Type: var type } || StoredValues.In(value, table.Key) is not { IsEmpty: false } key) return;
        if (StoredValues.Fitted(type, key) is not { } fitted || !StoredValues.AreEqual(type, key, fitted))
            throw OperationError.Bad($"A new row of '{table.Name}' needs a value of type {type} in its key '{table.Key}'");
    }

    /// <summary>A client may write back a generated value that it has read, but no other.</summary>
    private EncodedRecord WithGenerated(TableDeclaration table, in LocalWrite write, EncodedRecord value, EncodedRecord? before, EncodedRecord? patched)
    {
        var generated = _judge.Generated(table, _rows.Patched(patched, value));
        foreach (var name in write.Source == WriteSource.Client && table.StagedAs is null ? generated.Shape.Names : [])
        {
            var (given, type) = (StoredValues.In(value, name), table.Find(name)!.Type);
            if (StoredValues.IsNull(given) || StoredValues.AreEqual(type, given, StoredValues.In(generated, name))) continue;
            if (!StoredValues.AreEqual(type, given, StoredValues.In(before ?? EncodedRecord.Empty, name)))
                throw OperationError.Bad($"Column '{name}' of '{table.Name}' is generated: leave it out");
        }

        return RecordBuilder.Overlay(value, generated, _group.Shapes);
    }
}
