using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Schema;

namespace Harper.Core.Constraints;

/// <summary>A constraint that stored rows violate.</summary>
/// <param name="Constraint">Null for NOT NULL and for the range of a type.</param>
/// <param name="Rows">They are read on demand, from the snapshot in which the violation was found.</param>
internal sealed record ConstraintViolation(string Type, string? Constraint, ImmutableArray<string> Columns, string Detail, IEnumerable<KeyedRow> Rows)
{
    public bool IsDuplicate { get; init; }

    /// <summary>Set for a foreign key.</summary>
    public Reference? Reference { get; init; }
}

/// <summary>Finds the valid constraints that a stored row violates. Rows may predate a constraint that is NOT VALID.</summary>
internal sealed class ViolationFinder(RowSpace rows, TableDefinition table, ReplicationPositions positions)
{
    private readonly TableDeclaration _declared = table.Declaration!;

    /// <summary>The foreign keys for which this node receives all parents.</summary>
    public List<Reference> References => field ??=
    [
        .. from key in _declared.ForeignKeys
           let parent = rows.Table(key.Table)
           where key.IsValid && parent?.Declaration is { } declared && key.ParentColumns.All(name => declared.Find(name) is not null)
           where ReceivesAllRows(parent)
           select new Reference(key, table, parent),
    ];

    public IEnumerable<ConstraintViolation> Find(KeyedRow row)
    {
        foreach (var column in _declared.Columns)
            if ((OfGenerated(column, row) ?? OfColumn(column, row)) is { } violation) yield return violation;
        foreach (var check in _declared.Checks)
            if (check.IsValid && OfCheck(check, row) is { } violation) yield return violation;
        foreach (var key in TableConstraints.KeysOf(table))
            if (key is { IsOfRows: false, Index.IsValid: true } && OfKey(key, row) is { } violation) yield return violation;
        foreach (var reference in References)
            if (OfReference(reference, row) is { } violation) yield return violation;
    }

    /// <summary>The rows that refer to these values of a parent, if no parent has them.</summary>
    public IEnumerable<KeyedRow> OrphansOf(string foreignKey, ReadOnlyMemory<byte>[] values)
    {
        var reference = References.Find(one => one.Key.Name == foreignKey && one.Key.Columns.Length == values.Length);
        if (reference?.InChild.Taking(reference.InParent, values) is not { } sought) return [];
        return rows.Find(reference.Parent, reference.InParent, values).Any() ? [] : rows.Find(table, reference.InChild, sought);
    }

    private static ConstraintViolation? OfColumn(ColumnDeclaration column, KeyedRow row)
    {
        var value = StoredValues.In(row.Record, column.Name);
        if (StoredValues.IsNull(value)) return column.IsRequired ? new("NOT NULL", null, [column.Name], "The column is null", [row]) : null;

        var overflows = ViolationFilter.MayOverflow(column.Type, value.Span) && StoredValues.Fitted(column.Type, value) is null;
        return overflows ? new("RANGE", null, [column.Name], $"The value is out of range for type {column.Type}", [row]) : null;
    }

    private ConstraintViolation? OfGenerated(ColumnDeclaration column, KeyedRow row)
    {
        if (column.Generated is not { } expression || !StoredValues.IsNull(StoredValues.In(row.Record, column.Name))) return null;
        try
        {
            rows.Expressions.WithBudget(RoutinePrecheck.WriteSeconds).Compute(_declared, expression.Text, column.Type, row.Record);
            return null;
        }
        catch (OperationError error)
        {
            return new("GENERATED", null, [column.Name, .. expression.Columns], $"The column is null, because its expression fails: {error.Message}", [row]);
        }
    }

    private ConstraintViolation? OfCheck(CheckDeclaration check, KeyedRow row)
    {
        try
        {
            return rows.Expressions.Holds(_declared, check.Condition, row.Record) == false ? Violated("The condition is false") : null;
        }
        catch (OperationError error)
        {
            return Violated($"The condition fails: {error.Message}");
        }

        ConstraintViolation Violated(string detail) => new("CHECK", check.Name is "" ? check.Domain : check.Name, check.Condition.Columns, detail, [row]);
    }

    private ConstraintViolation? OfKey(UniqueKey key, KeyedRow row)
    {
        try
        {
            if (key.ValuesOf(row.Record, rows.Expressions) is not { } values) return null;
            if (!rows.Find(table, key.Lookup, values, except: row.Key).Any(IsCovered)) return null;
            return Violated("The rows have the same key", rows.Find(table, key.Lookup, values).Where(IsCovered)) with { IsDuplicate = true };
        }
        catch (OperationError error) when (!IndexNotReady.Is(error))
        {
            return Violated($"The key cannot be computed: {error.Message}", [row]);
        }

        bool IsCovered(KeyedRow other) => key.CoversStored(other.Record, rows.Expressions);

        ConstraintViolation Violated(string detail, IEnumerable<KeyedRow> all)
        {
            var type = key.Index.Role == IndexRole.PrimaryKey ? "PRIMARY KEY" : "UNIQUE";
            return new(type, key.Index.Name, [.. (key.Index with { Included = [] }).Reads.Distinct()], detail, all);
        }
    }

    private ConstraintViolation? OfReference(Reference reference, KeyedRow row)
    {
        var values = reference.InChild.ValuesOf(row.Record, rows.Expressions);
        var nulls = values.Count(StoredValues.IsNull);
        if (nulls == values.Length || (nulls > 0 && !reference.Key.MatchesFully)) return null;

        var sought = nulls == 0 ? reference.InParent.Taking(reference.InChild, values) : null;
        if (sought is not null && rows.Find(reference.Parent, reference.InParent, sought).Any()) return null;
        var detail = $"The key is not present in table \"{reference.Key.Table}\"";
        return new("FOREIGN KEY", reference.Key.Name, reference.Key.Columns, detail, [row]) { Reference = reference };
    }

    /// <summary>Raft's commits come from the core nodes, so their coverage shows which tables this node subscribes to.</summary>
    private bool ReceivesAllRows(TableDefinition parent) =>
        !positions.HasOnlySomeRows(parent.Name) && positions.Covers.All(origin => !AgreedOrigin.Is(origin.Key) || origin.Value.Allows(parent.Name));
}
