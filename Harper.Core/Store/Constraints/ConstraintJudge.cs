using System.Numerics;
using System.Runtime.CompilerServices;
using Harper.Core.Agreement;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Constraints;

/// <summary>
/// Holds written rows to what their tables declare. A session asks at each statement, so that errors come when programs expect them. The leader asks again
/// for the whole transaction, and only its answer counts. A breach is thrown as an <see cref="OperationError"/>.
/// </summary>
internal sealed class ConstraintJudge(RowSpace rows)
{
    private static readonly ConditionalWeakTable<DatabaseSchema, ShapeCache> KnownShapes = [];

    private TableConstraints? _first;
    private Dictionary<TableDefinition, TableConstraints>? _others;
    private StrongBox<WantedLock>? _lastConflict;

    public RowSpace Rows => rows;

    public Breaches Breaches => field ??= new(rows.Database);

    public ShapeCache Shapes => field ??= ShapesOf(rows.Schema);

    private IExpressions OfWrittenRows => rows.BudgetedExpressions ?? rows.Expressions;

    /// <summary>Collects the locks that the checks depend on, if the caller takes any.</summary>
    public RequiredLocks? Locks { get; set; }

    /// <summary>Above READ COMMITTED a parent must be in the transaction's snapshot, while all other checks read the latest rows.</summary>
    public RowSpace? Snapshot { get; init; }

    /// <summary>The lock to wait for before the last violation is certain, for a caller with too many rows for <see cref="Locks"/>.</summary>
    public WantedLock? LastConflict => _lastConflict?.Value;

    public static ShapeCache ShapesOf(DatabaseSchema schema) => KnownShapes.GetValue(schema, static _ => new());

    public TableConstraints Of(TableDefinition table)
    {
        if (ReferenceEquals((_first ??= new(table, rows)).Table, table)) return _first;
        _others ??= new(ReferenceEqualityComparer.Instance);
        return _others.GetValueOrDefault(table) ?? (_others[table] = new TableConstraints(table, rows));
    }

    public ReadOnlyMemory<byte> DefaultOf(TableDeclaration table, ColumnDeclaration column)
    {
        if (column.Sequence is { } sequence)
            return StoredValues.Fitted(column.Type, SequenceCounter.Encode(new BigInteger(rows.Next(sequence)))) ?? throw Breaches.Unfit(column);
        return column.Default is not { } text ? StoredValues.Null
            : rows.Defaults.Compute(table, text, column.Type, EncodedRecord.Empty, table.Placement.HasConstraints ? rows.Next : null);
    }

    /// <summary>A patch with the generated values that the row has after it.</summary>
    public EncodedRecord WithGenerated(TableDeclaration table, in EncodedRecord before, in EncodedRecord patch) =>
        table.HasGenerated ? RecordBuilder.Overlay(patch, Generated(table, RecordBuilder.Overlay(before, patch, Shapes)), Shapes) : patch;

    /// <summary>The values that the generated columns have in a row.</summary>
    public EncodedRecord Generated(TableDeclaration table, in EncodedRecord row)
    {
        RecordBuilder? values = null;
        foreach (var column in table.Columns)
            if (column.Generated is { Text: var text }) (values ??= new(Shapes)).Set(column.Name, OfWrittenRows.Compute(table, text, column.Type, row).Span);
        return values?.Build() ?? EncodedRecord.Empty;
    }

    /// <summary>Judges what depends on the row alone.</summary>
    /// <param name="isWhole">False: it is a patch, and only the columns that it has are judged.</param>
    public void CheckRow(TableDeclaration table, EncodedRecord row, bool isWhole = true)
    {
        var key = table.Key;
        foreach (var column in table.Columns)
        {
            if ((column.IsRequired || column.Name == key) && (isWhole || Has(column.Name)) && StoredValues.IsNull(StoredValues.In(row, column.Name)))
                throw Breaches.Null(table, column.Name, row);
        }

        if (!table.Checks.IsEmpty) CheckConditions(table, row, isWhole);
        foreach (var index in table.Indexes)
        {
            var isLimited = index.Routines is not null || (RoutinePrecheck.Covers(index) && rows.BudgetedExpressions is not null);
            if (isLimited && (isWhole || HasAll(row.Shape, index.Reads))) RoutinePrecheck.OfIndex(OfWrittenRows, table, index, row);
        }

        bool Has(string column) => row.Shape.IndexOf(column) >= 0;

        static bool HasAll(Shape shape, IEnumerable<string> columns) => columns.All(column => shape.IndexOf(column) >= 0);
    }

    private void CheckConditions(TableDeclaration table, EncodedRecord row, bool isWhole)
    {
        // A stage gathers the rows that a table has already, for which NOT VALID is meant.
        var failed = table.Checks.Where(check => (check.IsValid || table.StagedAs is null) && (isWhole || check.Condition.Columns.All(Has)))
            .Where(check => OfWrittenRows.Holds(table, check.Condition, row) == false);
        if (failed.MinBy(check => check.Domain is null ? check.Name : "", StringComparer.Ordinal) is { } first) throw Breaches.Check(table, first, row);

        bool Has(string column) => row.Shape.IndexOf(column) >= 0;
    }

    /// <summary>A row other than that of <paramref name="own"/> which has these values in a unique key.</summary>
    public KeyedRow? Owner(TableDefinition table, UniqueKey key, ReadOnlyMemory<byte>[] values, RecordKey? own)
    {
        foreach (var row in rows.Find(table, key.Lookup, values, except: own))
            if (key.CoversStored(row.Record, rows.Expressions)) return row;
        return null;
    }

    /// <summary>Requires the lock on a row that is updated or deleted.</summary>
    public void LockChanged(RowChange change, LockPurpose purpose)
    {
        if (Locks is null || change.Before is not { } before) return;
        var keepsKeys = change.After is { } after && !Of(change.Table).ChangesKey(before, after);
        Locks.AddRow(change.Table, change.MovedFrom ?? change.Key, keepsKeys ? LockMode.ForNoKeyUpdate : LockMode.ForUpdate, purpose);
        if (change.MovedFrom is not null) Locks.AddRow(change.Table, change.Key, LockMode.ForUpdate, LockPurpose.Insert);
    }

    /// <summary>Requires the lock on a unique value that no other row has.</summary>
    public void LockValue(TableDefinition table, UniqueKey key, ReadOnlyMemory<byte>[] values) =>
        Locks?.AddValue(table, key.Index.Name, key.Lookup.IdentityOf(values), RowSearch.Of(table, key.Lookup, values));

    /// <summary>The violation for a value that the row under <paramref name="owner"/> has.</summary>
    public OperationError Taken(TableDefinition table, IndexDeclaration index, ReadOnlyMemory<byte>[] values, RecordKey owner)
    {
        Locks?.AddConflict(table, owner);
        _lastConflict = new(RowLock(table, owner).WriteIntent(LockMode.Share));
        return Breaches.Taken(table.Declaration!, index, values);
    }

    /// <summary>Fails if there is any of these children.</summary>
    public void RefuseChildren(Reference reference, ReadOnlyMemory<byte>[] left, IEnumerable<KeyedRow> children)
    {
        foreach (var child in children)
        {
            Locks?.AddRow(reference.Child, child.Key, LockMode.ForKeyShare, LockPurpose.Child);
            _lastConflict = new(RowLock(reference.Child, child.Key));
            throw Breaches.HasChildren(reference, left);
        }
    }

    /// <summary>Fails if rows reference values that no parent has any more.</summary>
    public void RefuseOrphans(Reference reference, ReadOnlyMemory<byte>[] left) => RefuseChildren(
        reference, left, ChildrenOf(reference, left).Take(1).Where(_ => !rows.Find(reference.Parent, reference.InParent, left).Any()));

    /// <summary>Judges the unique keys of a written row, as the row is now.</summary>
    /// <param name="isDue">Takes the table, the name and the deferral of a constraint.</param>
    /// <param name="isLatest">Nothing has changed the row since.</param>
    public void CheckKeys(RowChange change, Func<TableDefinition, string, Deferral, bool> isDue, bool isLatest = false)
    {
        if (change.After is null) return;
        foreach (var key in TableConstraints.KeysOf(change.Table))
        {
            if (change.MovedFrom is null && key.Index.Where is null && key.Lookup.IsUnchanged(change.Before, change.After)) continue;
            if (key.IsOfRows || key.ValuesOf(change.After, rows.Expressions) is not { } written) continue;
            if (change.MovedFrom is null && key.StoredIdentityOf(change.Before, rows.Expressions) is { } held
                && held == key.Lookup.IdentityOf(written))
                continue;
            if (!isDue(change.Table, key.Index.Name, key.Index.Deferral)) continue;
            if ((isLatest ? written : key.ValuesOf(rows.Read(change.Table, change.Key), rows.Expressions)) is not { } values) continue;
            var isReserved = isLatest && HasNewParent(change.Table, key, change.After.Value);
            var found = isReserved ? rows.FindWritten(change.Table, key.Lookup, values, change.Key) : Owner(change.Table, key, values, change.Key);
            if (found is { } owner) throw Taken(change.Table, key.Index, values, owner.Key);
            if (!isReserved) LockValue(change.Table, key, values);
        }
    }

    /// <summary>Judges that a written row has left no children behind, and that it has its parents.</summary>
    public void CheckReferences(RowChange change, Func<Reference, bool> isDue)
    {
        if (change.Table.Declaration!.ForeignKeys.IsEmpty && !TableConstraints.MayRemoveKey(change)) return;
        foreach (var reference in Of(change.Table).ChildrenAffectedBy(change))
        {
            if (LeftBy(change, reference) is { } left && isDue(reference)) RefuseOrphans(reference, left);
        }

        if (change.After is not { } after) return;
        foreach (var reference in Of(change.Table).Parents)
        {
            if (change.MovedFrom is null && reference.InChild.IsUnchanged(change.Before, after)) continue;
            if (change is { Before: { } old, MovedFrom: null }
                && AreSame(reference.InChild, reference.InChild.ValuesOf(old, rows.Expressions), reference.InChild.ValuesOf(after, rows.Expressions))) continue;
            if (isDue(reference) && rows.Read(change.Table, change.Key) is { } row) CheckParent(reference, row);
        }
    }

    public void CheckParent(Reference reference, in EncodedRecord child)
    {
        var values = reference.InChild.ValuesOf(child, rows.Expressions);
        var nulls = values.Count(StoredValues.IsNull);
        if (nulls == values.Length || (nulls > 0 && !reference.Key.MatchesFully)) return;
        if (nulls > 0 || reference.InParent.Taking(reference.InChild, values) is not { } sought) throw Breaches.NoParent(reference, values);

        // No other transaction can see a new parent, so it needs no lock.
        if (IsNewParent(reference, sought)) return;
        var parents = Snapshot?.Table(reference.Parent.Name.Value) ?? reference.Parent;
        foreach (var parent in (Snapshot ?? rows).Find(parents, reference.InParent, sought, isParent: true))
        {
            if (rows.Expires(reference.Parent, parent.Key))
            {
                throw OperationError.Bad($"The foreign key '{reference.Key.Name}' cannot refer to a row of '{reference.Parent.Name}' that expires: "
                    + "write that row again without an expiry");
            }

            Locks?.AddRow(reference.Parent, parent.Key, LockMode.ForKeyShare, LockPurpose.Parent);
            return;
        }

        Locks?.Lookups.Add(RowSearch.Of(reference.Parent, reference.InParent, sought));
        if (rows.HasAll(reference.Parent)) throw Breaches.NoParent(reference, values);
    }

    /// <summary>The values by which children may refer to a row, and which the change has taken away; null: it has taken none.</summary>
    public ReadOnlyMemory<byte>[]? LeftBy(RowChange change, Reference reference)
    {
        if (change.Before is not { } before) return null;
        var values = reference.InParent.ValuesOf(before, rows.Expressions);
        var kept = change.After is { } after ? reference.InParent.ValuesOf(after, rows.Expressions) : null;
        if (Array.Exists(values, StoredValues.IsNull)) return null;
        return AreSame(reference.InParent, kept, values) && !ChangesForm(reference, kept!, values) ? null : values;
    }

    /// <summary>A citext key in another case, or a zero with another sign, still equals the old one, but takes the action of ON UPDATE.</summary>
    private static bool ChangesForm(Reference reference, ReadOnlyMemory<byte>[] after, ReadOnlyMemory<byte>[] before)
    {
        if (reference.Key.OnUpdate == ReferentialAction.NoAction) return false;
        for (var index = 0; index < before.Length; index++)
            if (reference.InParent.Types[index]?.Family is TypeFamily.Citext or TypeFamily.Real or TypeFamily.Double
                && !before[index].Span.SequenceEqual(after[index].Span)) return true;
        return false;
    }

    public IEnumerable<KeyedRow> ChildrenOf(Reference reference, ReadOnlyMemory<byte>[] ofParent)
    {
        if (reference.InChild.Taking(reference.InParent, ofParent) is not { } sought) return [];
        Locks?.Lookups.Add(RowSearch.Of(reference.Child, reference.InChild, sought));
        return rows.Find(reference.Child, reference.InChild, sought);
    }

    /// <summary>
    /// Whether a unique key includes the key of a parent that this transaction has inserted. No other transaction can then have or get that
    /// value, so it needs neither a lock nor a lookup in storage. The leader still checks it at the commit.
    /// </summary>
    private bool HasNewParent(TableDefinition table, UniqueKey key, in EncodedRecord row)
    {
        if (table.Declaration!.ForeignKeys.IsEmpty) return false;
        foreach (var reference in Of(table).Parents)
        {
            if (!rows.HasOnlyInserted(reference.Parent) || !reference.IsPartOf(key)) continue;
            var values = reference.InChild.ValuesOf(row, rows.Expressions);
            if (Array.Exists(values, StoredValues.IsNull)) continue;
            if (reference.InParent.Taking(reference.InChild, values) is { } sought && IsNewParent(reference, sought)) return true;
        }

        return false;
    }

    private bool IsNewParent(Reference reference, ReadOnlyMemory<byte>[] sought) =>
        rows.HasOnlyInserted(reference.Parent) && rows.FindWritten(reference.Parent, reference.InParent, sought) is not null;

    private WantedLock RowLock(TableDefinition table, RecordKey key) =>
        WantedLock.OfRow(rows.Database, table.Name, new RecordKey(key.Span.ToArray()), LockMode.ForKeyShare);

    private static bool AreSame(RowLookup lookup, ReadOnlyMemory<byte>[]? one, ReadOnlyMemory<byte>[] other) =>
        one is not null && lookup.IdentityOf(one) == lookup.IdentityOf(other);
}
