using Harper.Core.Constraints;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>Selects from a table's changes what its unique keys and foreign keys have to check.</summary>
internal sealed class ConstrainedColumns
{
    /// <summary>Leaving columns out of a shorter record saves less than it costs.</summary>
    private const int ShortRecordBytes = 128;

    private readonly ShapeCache _shapes;
    private readonly HashSet<string> _columns;
    private readonly bool _checksInserts, _checksDeletes;

    public ConstrainedColumns(TableConstraints table, ShapeCache shapes)
    {
        _shapes = shapes;
        _checksInserts = table.Keys.Any(key => !key.IsOfRows) || table.Parents is not [];
        _checksDeletes = table.Children is not [];

        // Foreign keys reference unique keys, so these have the referenced columns too.
        _columns = [.. table.Keys.SelectMany(key => key.Index.Reads), .. table.Parents.SelectMany(reference => reference.Key.Columns)];
    }

    /// <returns>The change with at least the constrained columns, or null if it cannot violate such a constraint.</returns>
    public RowChange? Reduce(RowChange change)
    {
        var isConstrained = change switch
        {
            { Before: { } before, After: { } after } => (_checksInserts || _checksDeletes) && Differ(before, after),
            { Before: null } => _checksInserts,
            _ => _checksDeletes,
        };
        return isConstrained ? change with { Before = Reduce(change.Before), After = Reduce(change.After) } : null;
    }

    private EncodedRecord? Reduce(EncodedRecord? record) =>
        record is { Values.Length: > ShortRecordBytes } whole ? RecordBuilder.Only(whole, _columns.Contains, _shapes) : record;

    private bool Differ(EncodedRecord before, EncodedRecord after)
    {
        foreach (var column in _columns)
            if (!StoredValues.In(before, column).Span.SequenceEqual(StoredValues.In(after, column).Span)) return true;
        return false;
    }
}
