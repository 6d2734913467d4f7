using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Constraints;

/// <summary>Tells cheaply which changes of a table cannot violate a constraint. It reads no other row, and evaluates no expression.</summary>
internal sealed class ViolationFilter(TableDeclaration table, DatabaseSchema schema)
{
    private readonly int _required = table.Columns.Count(ExpectsValue);
    private Shape? _shape;
    private ColumnDeclaration?[] _columns = [];

    /// <summary>The columns of its checks, unique keys and foreign keys. The key under which rows are stored is always unique.</summary>
    public string[] Constrained { get; } =
    [
        .. table.Indexes.Where(index => index.IsUnique && !new UniqueKey(table, index).IsOfRows).SelectMany(index => index.Reads.DefaultIfEmpty(table.Key))
            .Union(table.Checks.SelectMany(check => check.Condition.Columns.DefaultIfEmpty(table.Key)))
            .Union(table.ForeignKeys.SelectMany(key => key.Columns)),
    ];

    public (TableDeclaration Child, ForeignKeyDeclaration Key)[] Children { get; } = [.. schema.ReferencesTo(table.Name)];

    public static bool Differ(ReadOnlySpan<string> columns, EncodedRecord? before, EncodedRecord? after)
    {
        if (before is not { } old || after is not { } now) return !columns.IsEmpty;
        foreach (var name in columns)
            if (!StoredValues.In(old, name).Span.SequenceEqual(StoredValues.In(now, name).Span)) return true;
        return false;
    }

    /// <summary>False if a value that is not null certainly fits its type. Only a sum of increments can exceed it.</summary>
    public static bool MayOverflow(ColumnType type, ReadOnlySpan<byte> value)
    {
        double? limit = type switch
        {
            { IsArray: true } => null,
            { Family: TypeFamily.SmallInt } => short.MaxValue,
            { Family: TypeFamily.Integer } => int.MaxValue,
            { Family: TypeFamily.BigInt } => long.MaxValue,
            { Family: TypeFamily.Numeric, Size: { } precision } => Math.Pow(10, precision - type.Scale),
            _ => null,
        };
        if (limit is null) return false;

        var reader = new ValueReader(value);
        if (reader.Kind == ValueKind.Number) return Math.Abs(reader.ReadNumber()) >= limit;
        return reader.Kind != ValueKind.Text || value.Length > type.Size - type.Scale;
    }

    /// <summary>Whether a row may lack a required value, or have one beyond its type.</summary>
    public bool MayHaveInvalidValue(in EncodedRecord row)
    {
        if (!ReferenceEquals(row.Shape, _shape)) (_shape, _columns) = (row.Shape, [.. row.Shape.Names.Select(table.Find)]);

        var (index, present) = (0, 0);
        for (var reader = new RecordReader(row); reader.MoveNext(); index++)
        {
            if (_columns[index] is not { } column || new ValueReader(reader.Value).Kind is ValueKind.Null or ValueKind.Undefined) continue;
            if (MayOverflow(column.Type, reader.Value)) return true;
            if (ExpectsValue(column)) present++;
        }

        return present < _required;
    }

    /// <summary>A generated column is null if its expression fails for a merged row.</summary>
    private static bool ExpectsValue(ColumnDeclaration column) => column.IsRequired || column.Generated is not null;
}
