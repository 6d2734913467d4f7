using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>The rows as the writer has them: the stored ones, under the changes of its group, under those of the transaction that it resolves.</summary>
internal sealed class WriterRows(CommitGroup group) : RowSpace
{
    private const long MaxComputedBytes = 256L << 20;

    private readonly VisibleRecords _visible = new(group.Now);

    /// <summary>Only for the tables in which a check has searched.</summary>
    private Dictionary<TableDefinition, (List<RowForm> Forms, RecentRows Index)>? _written;

    /// <summary>Few rows expire, so a parent is read a second time only after one of them was met.</summary>
    private bool _hasMetExpiry;

    private IExpressions? _opened, _budgeted;

    /// <summary>The transaction whose changes are not applied yet; null: there is none.</summary>
    public TransactionChanges? Changes { get; set => (field, _budgeted) = (value, null); }

    /// <summary>Only the leader can move the counter of a sequence.</summary>
    public bool IsLeader { get; set; }

    /// <inheritdoc cref="SequenceDefaults.Open"/>
    public Dictionary<string, Queue<long>>? DrawnValues { get; set; }

    /// <summary>The time for which it computes defaults.</summary>
    public double Moment { get; } = group.Now;

    public override DatabaseName Database => group.State.Name;

    public override DatabaseSchema Schema { get; } = group.State.Schema;

    /// <summary>Only the node that accepts a transaction evaluates these, so replicas cannot disagree about its budget.</summary>
    public override IExpressions Expressions =>
        _budgeted ??= (_opened ??= group.State.ExpressionsAt(Moment)).WithBudget(NewBudget());

    public int MostWrites => group.State.Settings.MaxRecordsPerTransaction;

    public override TableDefinition? Table(string name) => group.State.Tables.GetValueOrDefault(new TableName(name))?.Definition;

    public override EncodedRecord? Read(TableDefinition table, RecordKey key)
    {
        var state = group.State.Tables[table.Name];
        return group.HasUsed(state, key) ? Now(group.Find(state, key)) : Seen(table, key, group.ReadStored(state, key));
    }

    public override EncodedRecord? Committed(TableDefinition table, RecordKey key) => Before(group.Find(group.State.Tables[table.Name], key));

    public override bool Expires(TableDefinition table, RecordKey key)
    {
        if (!_hasMetExpiry) return false;
        var row = group.Find(group.State.Tables[table.Name], key);
        return (Changes?.Of(row) is { } change ? change.ExpiresAt : row.Current?.ExpiresAt) is not null;
    }

    /// <summary>The row before the transaction.</summary>
    public EncodedRecord? Before(PendingRow row) => Seen(row.Table.Definition, row.Key, row.Current);

    public EncodedRecord? Now(PendingRow row) => Changes?.Of(row) switch
    {
        null => Before(row),
        { Kind: ChangeKind.Delete } => null,
        { Kind: ChangeKind.Put } put => Patched(null, put.Value),
        { } patch => Patched(Before(row), patch.Value),
    };

    /// <summary>A record after a patch, with the sums of its additions.</summary>
    public EncodedRecord Patched(EncodedRecord? record, in EncodedRecord patch)
    {
        RecordBuilder? sums = null;
        for (var reader = new RecordReader(patch); reader.MoveNext();)
        {
            if (!Increment.TryRead(reader.Value, out var amount)) continue;
            (sums ??= new(group.Shapes)).Set(reader.Name, amount.AddTo(StoredValues.In(record ?? EncodedRecord.Empty, reader.Name).Span));
        }

        var values = sums is null ? patch : RecordBuilder.Overlay(patch, sums.Build(), group.Shapes);
        return record is { } under ? RecordBuilder.Overlay(under, values, group.Shapes) : values;
    }

    /// <summary>Comes after each change of a row, so that lookups find it.</summary>
    public void Note(TableDefinition table, RecordKey key, EncodedRecord? record)
    {
        if (_written?.TryGetValue(table, out var known) == true) known.Forms.Add(new RowForm(key, record));
    }

    /// <summary>Adds to the transaction what the action of a foreign key does to a row.</summary>
    public void Write(RowChange change, EncodedRecord patch)
    {
        var table = group.State.Tables[change.Table.Name];
        TriggerGuard.Refuse(change.Table.Declaration!, change.After is null ? TriggerEvents.Delete : TriggerEvents.Update, "The action of a foreign key");
        if (change.MovedFrom is { } former) Add(group.Find(table, former), ChangeKind.Delete, EncodedRecord.Empty);
        var row = group.Find(table, change.Key);
        if (change.After is not { } after) Add(row, ChangeKind.Delete, EncodedRecord.Empty);
        else if (change.MovedFrom is null) Add(row, ChangeKind.Patch, IsMerged(row) ? EventualUpdates.Marked(patch, group.Shapes) : patch);
        else Add(row, ChangeKind.Put, after);
    }

    public override long Next(string sequence)
    {
        var declared = Schema.Sequence(sequence) ?? throw new OperationError(400, $"relation \"{sequence}\" does not exist") { Sql = ("42P01", null) };
        if (!IsLeader)
        {
            if (DrawnValues?.GetValueOrDefault(declared.Id)?.TryDequeue(out var drawn) == true) return drawn;

            // A row or a default has changed since the request counted its values.
            throw WriteResult.Replan($"A default needs an unforeseen value of sequence '{sequence}', so nothing was written: retry, or write through SQL");
        }

        var row = group.Find(group.State.Tables[HiddenTables.Sequences], SequenceCounter.KeyOf(declared));
        var stored = SequenceAllocation.Of(declared, Now(row));
        foreach (var next in stored.Counter.Following(declared))
        {
            Changes!.Add(row, new Change(row.Table.Name, row.Key, ChangeKind.Put, (stored with { Counter = next }).ToRecord(declared, group.Shapes)));
            return next.Last;
        }

        throw SequenceCounter.Exhausted(declared);
    }

    public override ConstraintScan ScanOf(TableDefinition table, string constraint, TableDefinition? parent = null)
    {
        // A change of the parent does not wait for the children's intents, but a scan would miss what those have inserted or deleted.
        foreach (var intents in parent is null ? [] : IntentDraft.TablesOn(group.State, table.Name))
            if (WriteIntents.StateOf(intents.Definition).IsCommitted) throw IntentConflict.Error(intents.Name);
        return group.Scans?.ScanOf(group, table, constraint, parent) ?? new();
    }

    protected override IntentTable[] IntentsOn(TableDefinition table) =>
        Schema.IntentTables.IsEmpty ? [] : [.. IntentDraft.TablesOn(group.State, table.Name).Select(one => new IntentTable(one.Definition, Blocks: true))];

    protected override TableDefinition WithCompleteIndexes(TableDefinition table) =>
        table.Hiding(group.State.Tables[table.Name].Builds.RemoveAll(static build => build.IsComplete));

    /// <summary>Nobody else builds an index that the transaction declares itself.</summary>
    protected override bool OnIncompleteIndex(TableDefinition table)
    {
        group.Scans?.BuildIndexes(group, group.State.Tables[table.Name]);
        return true;
    }

    protected override (IReadOnlyList<RowForm> Forms, RecentRows Index) Written(TableDefinition table) => FormsOf(table);

    protected override IEnumerable<KeyedRow> Stored(TableDefinition table) => StoredFrom(table, []);

    protected override IEnumerable<KeyedRow> StoredFrom(TableDefinition table, byte[] firstKey)
    {
        var (prefix, shapes) = (StoreKeys.Table(table.Id), group.State.Tables[table.Name].Shapes);
        using var cursor = group.State.Store.Cursor(Family.Rows);
        for (cursor.Seek([.. prefix, .. firstKey]); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            var key = new RecordKey(cursor.Key[StoreKeys.TablePrefix..].ToArray());
            if (Seen(table, key, RowCodec.Read(cursor.Value.ToArray(), shapes)) is { } record) yield return new KeyedRow(key, record);
        }
    }

    protected override IEnumerable<RecordKey> Indexed(TableDefinition table, AttributeDefinition attribute, ReadOnlyMemory<byte> value) =>
        Entries(table, PrefixOf(table, attribute, value));

    protected override IEnumerable<RecordKey> Entries(TableDefinition table, byte[] prefix) => KeysBehind(prefix, () => group.State.Store.Cursor(Family.Index));

    /// <summary>Without a transaction's changes, stored rows are being validated, which pauses instead of failing.</summary>
    private EvaluationBudget NewBudget() => Changes is null
        ? group.Scans?.Evaluation ?? EvaluationBudget.Unlimited()
        : new(RoutinePrecheck.WriterSeconds)
        {
            IsSingleCommit = true,
            MaxStoredBytes = Math.Max(MaxComputedBytes, group.State.Settings.MaxTransactionBytes),
        };

    /// <summary>Whether a patch of the row will merge with the writes of other nodes, and is not folded into an earlier change.</summary>
    private bool IsMerged(PendingRow row) => row.Table.Definition.HasLocalConstraints && Changes!.Of(row) is null;

    private void Add(PendingRow row, ChangeKind kind, EncodedRecord value)
    {
        Changes!.Add(row, new Change(row.Table.Name, row.Key, kind, value));
        Note(row.Table.Definition, row.Key, Now(row));
    }

    private (List<RowForm> Forms, RecentRows Index) FormsOf(TableDefinition table)
    {
        _written ??= new(ReferenceEqualityComparer.Instance);
        if (_written.TryGetValue(table, out var known)) return known;
        List<RowForm> forms = [];
        foreach (var row in group.Touched)
        {
            if (row.Table.Id != table.Id) continue;

            // The transaction may still be refused, which leaves the row as it was.
            if (row.Changed) forms.Add(new RowForm(row.Key, Before(row)));
            if (Changes?.Of(row) is not null) forms.Add(new RowForm(row.Key, Now(row)));
        }

        return _written[table] = (forms, new RecentRows());
    }

    private EncodedRecord? Seen(TableDefinition table, RecordKey key, Row? row)
    {
        if (row is null) return null;
        _hasMetExpiry |= row.ExpiresAt is not null;
        return _visible.TrySee(table, key, row, out var seen) ? seen.Record : null;
    }
}
