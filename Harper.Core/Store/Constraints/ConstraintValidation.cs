using Harper.Core.Keys;
using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Core.Constraints;

/// <summary>Judges the rows that a table has by the constraints that it gains.</summary>
internal sealed class ConstraintValidation(ConstraintJudge judge)
{
    private const int MaxKnownParents = 10_000, MaxKnownParentBytes = 64;

    private readonly RowSpace _rows = judge.Rows;

    /// <summary>Tables whose foreign keys are not validated, because their rows were written without those checks.</summary>
    public IReadOnlyList<string> UncheckedTables { get; init; } = [];

    /// <summary>The foreign keys that need no scan. Each one that passes is added.</summary>
    public HashSet<(string Table, string Constraint)> ValidKeys { get; init; } = [];

    /// <param name="before">The table as it was declared; null: none of its rows was judged yet.</param>
    /// <returns>False: it gains none.</returns>
    public bool Validate(TableDeclaration? before, TableDefinition table)
    {
        var (now, constraints) = (table.Declaration!, judge.Of(table));
        var required = now.Columns.Where(column => column.IsRequired && column.Name != now.Key
            && !(column.MissingValue is not null && column.Number > before?.LastColumn)
            && before?.Columns.Any(old => old.Number == column.Number && old.IsRequired) != true).ToList();
        var checks = now.Checks.Where(check => check.IsValid && before?.Checks.Any(old => old.IsValid && old.Condition.Text == check.Condition.Text) != true)
            .ToList();
        var keys = constraints.Keys.Where(key => key is { IsOfRows: false, Index.IsValid: true } && before?.Indexes.Any(old => Implies(old, key.Index)) != true)
            .ToList();
        var references = constraints.Parents.FindAll(one => NewForeignKeys(before, now).Contains(one.Key));
        ValidateRows(table, required, checks);
        foreach (var key in keys) ValidateKey(table, key);
        foreach (var reference in references) ValidateReference(reference);
        return required.Count + checks.Count + keys.Count + references.Count > 0;
    }

    public static IEnumerable<ForeignKeyDeclaration> NewForeignKeys(TableDeclaration? before, TableDeclaration now) =>
        now.ForeignKeys.Where(key => key.IsValid && before?.ForeignKeys.Any(old => Implies(old, key)) != true);

    /// <summary>For a table whose rows were all replaced, so that those of other tables may have lost their parents.</summary>
    public void ValidateChildren(TableDefinition table)
    {
        if (UncheckedTables.Contains(table.Name.Value)) return;
        foreach (var reference in judge.Of(table).Children.Where(one => one.Key.IsValid && one.Child.Name != table.Name)) ValidateReference(reference);
    }

    private static bool Implies(IndexDeclaration old, IndexDeclaration index) =>
        old.IsUnique && old.IsValid && old.Where?.Text == index.Where?.Text && old.AreNullsEqual == index.AreNullsEqual
        && old.Parts.Select(part => (part.Column, part.Expression?.Text)).SequenceEqual(index.Parts.Select(part => (part.Column, part.Expression?.Text)));

    private static bool Implies(ForeignKeyDeclaration old, ForeignKeyDeclaration key) =>
        old.IsValid && (old.Table, old.MatchesFully, old.TrimmedColumns) == (key.Table, key.MatchesFully, key.TrimmedColumns)
        && old.Columns.SequenceEqual(key.Columns) && old.ParentColumns.SequenceEqual(key.ParentColumns);

    private void ValidateRows(TableDefinition table, List<ColumnDeclaration> required, List<CheckDeclaration> checks)
    {
        if (required is [] && checks is []) return;
        var declared = table.Declaration!;
        var names = required.Select(column => column.Name).Concat(checks.Select(check => check.Name));
        foreach (var (_, row) in _rows.All(table, _rows.ScanOf(table, $"rows {string.Join(' ', names)}")))
        {
            foreach (var column in required)
                if (StoredValues.IsNull(StoredValues.In(row, column.Name))) throw judge.Breaches.StoredNull(declared, column.Name);
            foreach (var check in checks)
                if (_rows.Expressions.Holds(declared, check.Condition, row) == false) throw judge.Breaches.StoredCheck(declared, check);
        }
    }

    /// <summary>Keeps only a hash of each row. A second pass compares the values of those whose hashes collide.</summary>
    private void ValidateKey(TableDefinition table, UniqueKey key)
    {
        var first = _rows.ScanOf(table, $"hashes {key.Index.Name}");
        foreach (var (identity, _) in Identities(first)) first.AddHash(StableHash.Of(identity.Span));
        if (!first.TryFindCollisions()) throw IndexNotReady.Validating(table);
        if (first.Collisions.Count == 0) return;
        var second = _rows.ScanOf(table, $"values {key.Index.Name}");
        foreach (var (identity, values) in Identities(second))
        {
            if (first.Collisions.Contains(StableHash.Of(identity.Span)) && !second.Values.Add(identity))
                throw judge.Breaches.StoredTwice(table.Declaration!, key.Index, values);
        }

        IEnumerable<(RecordKey Identity, ReadOnlyMemory<byte>[] Values)> Identities(ConstraintScan scan) => _rows.All(table, scan)
            .Select(row => key.ValuesOf(row.Record, _rows.Expressions)).OfType<ReadOnlyMemory<byte>[]>()
            .Select(values => (key.Lookup.IdentityOf(values), values));
    }

    private void ValidateReference(Reference reference)
    {
        var name = (reference.Child.Name.Value, reference.Key.Name);
        if (UncheckedTables.Contains(reference.Child.Name.Value) || ValidKeys.Contains(name)) return;
        var scan = _rows.ScanOf(reference.Child, $"parents {reference.Key.Name}", reference.Parent);

        // Many children share a parent, and looking it up costs several times as much as reading them.
        HashSet<RecordKey> known = [];
        foreach (var (_, row) in _rows.All(reference.Child, scan))
        {
            var value = reference.Key.Columns is [var column] ? StoredValues.In(row, column) : default;
            if (known.Contains(new RecordKey(value))) continue;
            judge.CheckParent(reference, row);
            if (known.Count == MaxKnownParents) known.Clear();
            if (value.Length is > 0 and <= MaxKnownParentBytes) known.Add(new RecordKey(value.ToArray()));
        }

        ValidKeys.Add(name);
    }
}
