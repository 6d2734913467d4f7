using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Buckets;

/// <summary>Fits the rows of a past table to the columns that the table has now.</summary>
internal sealed class ColumnHistory
{
    private readonly TableDeclaration? _then, _now;
    private readonly Renaming _renaming;
    private readonly List<ColumnDeclaration> _added;
    private readonly ShapeCache _shapes = new();
    private readonly bool _isMadeAnew;

    /// <exception cref="OperationError">409: the columns cannot be matched.</exception>
    public ColumnHistory(TableDefinition then, TableDefinition now, bool isMadeAnew)
    {
        (_then, _now, _isMadeAnew) = (then.Declaration, now.Declaration, isMadeAnew);
        var names = isMadeAnew ? FormerNames.None : FormerNames.In(now.NestedTypes);
        _added = [];
        if (_then is not null && _now is not null)
        {
            names = FormerNames.None.AddRange(_then.Columns.Select(column => KeyValuePair.Create(column.Name, Match(column)?.Name)));
            _added = [.. _now.Columns.Where(column => !names.ContainsValue(column.Name))];
        }

        _renaming = new Renaming(names);
        var kept = then.Attributes.Where(attribute => _renaming.Present(attribute.Name) is not null);
        Table = then with
        {
            PrimaryKey = _renaming.Present(then.PrimaryKey) ?? "",
            Attributes = [.. kept.Select(attribute => attribute with { Name = _renaming.Present(attribute.Name)! }).DistinctBy(each => each.Name)],
        };
    }

    /// <summary>The past table with the current names of its columns.</summary>
    public TableDefinition Table { get; }

    /// <summary>Names the columns whose past values do not come back as they were.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>The row as a read would return it today, had nobody changed it.</summary>
    public EncodedRecord Read(EncodedRecord past) => WithAdded(past, MissingValueOf);

    /// <summary>For a row that still exists. A later column has no past value, so it keeps its current one.</summary>
    public EncodedRecord Revert(EncodedRecord past, EncodedRecord current) => WithAdded(past, column => StoredValues.In(current, column.Name));

    /// <summary>For a deleted row. A rewrite stores no missing value, so the column's default stands in for it.</summary>
    public EncodedRecord Restore(EncodedRecord past, IExpressions expressions) => WithAdded(past, column =>
    {
        var needsDefault = column is { MissingValue: null, HasDefault: true } && (_isMadeAnew || column.IsRequired);
        if (!needsDefault) return MissingValueOf(column);
        if (column.MayDraw) throw Refusal(column, "was added after that moment, and takes its values from a sequence");
        return expressions.Compute(_now!, column.Default!, column.Type, EncodedRecord.Empty);
    });

    private static ReadOnlyMemory<byte> MissingValueOf(ColumnDeclaration column) => Convert.FromBase64String(column.MissingValue ?? "");

    private static OperationError Refusal(ColumnDeclaration column, string reason) =>
        new(409, $"Column '{column.Name}' {reason}. Nothing was written: write into a new table with --into, and copy the rows with SQL");

    private static (TypeFamily, bool IsArray) StorageOf(ColumnType type) => (type.Family switch
    {
        >= TypeFamily.SmallInt and <= TypeFamily.Numeric => TypeFamily.Numeric,
        TypeFamily.Varchar or TypeFamily.Char or TypeFamily.Citext or TypeFamily.Enum or TypeFamily.Uuid => TypeFamily.Text,
        TypeFamily.TimestampTz => TypeFamily.Timestamp,
        var other => other,
    }, type.IsArray);

    private EncodedRecord WithAdded(EncodedRecord past, Func<ColumnDeclaration, ReadOnlyMemory<byte>> valueOf)
    {
        var renamed = _renaming.Apply(past);
        if (_added is []) return renamed;
        var record = new RecordBuilder(_shapes);
        record.AddAll(renamed);
        foreach (var column in _added)
            if (valueOf(column) is { IsEmpty: false } value) record.Set(column.Name, value.Span);
        return record.Build();
    }

    /// <summary>Null: the column was dropped.</summary>
    private ColumnDeclaration? Match(ColumnDeclaration past)
    {
        var byNumber = _now!.Columns.FirstOrDefault(column => column.Number == past.Number);
        var found = _isMadeAnew ? MatchInNewTable(past, byNumber) : byNumber;
        if (found is null)
            Notes.Add($"Column '{past.Name}' was dropped after that moment. To recover its values, add it again or use 'into'");
        else if (StorageOf(found.Type) != StorageOf(past.Type))
            throw Refusal(past, $"had the type {past.Type} at that moment, and now has {found.Type}");
        else if (found.Conversions is not null && found.Conversions != past.Conversions)
            throw Refusal(past, "was converted by ALTER COLUMN TYPE after that moment, and an undo cannot repeat the cast or USING expression");
        else if (found.Type.Family != past.Type.Family)
            Notes.Add($"Column '{found.Name}' has changed its type. Its past values do not pass through a USING expression");
        return found;
    }

    /// <summary>A rewrite keeps the numbers of the columns, while a table that was dropped and created again keeps only names.</summary>
    private ColumnDeclaration? MatchInNewTable(ColumnDeclaration past, ColumnDeclaration? byNumber)
    {
        var byName = _now!.Find(_now.Life.Former.GetValueOrDefault(past.Name) ?? past.Name);
        var isRewritten = _now.Life.Stage is { } stage && !HiddenTables.HoldsIntents(new TableName(stage));
        if (byName is not null && (!isRewritten || byNumber is null || byNumber == byName)) return byName;
        if (byName is null && byNumber is null && past.Number <= _now.LastColumn) return null;
        if (byName is null && byNumber is not null && isRewritten && _then!.Find(byNumber.Name) is null) return byNumber;
        throw Refusal(past, "of that moment cannot be matched with one column of the current table");
    }
}
