using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>Copies rows from an earlier declaration of a table to a later one. Columns match by number, so renamed ones keep their values.</summary>
internal sealed class ColumnMapping(TableDeclaration earlier, TableDeclaration later)
{
    private readonly RecordBuilder _builder = new(new ShapeCache());

    private readonly (string From, string To)[] _names =
    [
        .. later.Key == TableDeclaration.HiddenKey ? new[] { (later.Key, later.Key) } : [],
        .. from column in later.Columns
           join source in earlier.Columns on column.Number equals source.Number
           select (source.Name, column.Name),
    ];

    /// <returns>A builder that is valid until the next call.</returns>
    public RecordBuilder Copy(in EncodedRecord row)
    {
        _builder.Clear();
        foreach (var (from, to) in _names)
            if (RecordReader.TryFind(row, from, out var value)) _builder.Set(to, value);
        return _builder;
    }
}
