using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.BulkLoad;

/// <summary>Decides how the unchecked types of a table widen, so that each fits all that its column holds.</summary>
internal static class ColumnWidening
{
    /// <summary>The index has null before false, and all other values after it.</summary>
    private static readonly IndexRange NotNull = new(KeyCodec.FromValue([0xC2]).Bytes);

    public static bool AppliesTo(TableDefinition table) => table.Attributes.Any(static attribute => attribute.Unchecked != UncheckedType.None);

    /// <summary>The edits that must come before the records of a file. A column that has no values yet gets its first type from them.</summary>
    public static List<SchemaEdit.WidenType> For(FileColumns file, IReadView view, TableDefinition table)
    {
        var edits = new List<SchemaEdit.WidenType>();
        foreach (var name in file.Names)
        {
            var attribute = table.Find(name);
            var present = attribute?.Unchecked ?? UncheckedType.None;
            var next = present == UncheckedType.None ? file.FirstType(name) : present.Widened(file.NarrowestType(name));
            if (next != present && (present != UncheckedType.None || IsBlank(name, attribute))) edits.Add(new(table.Name, name, next));
        }

        return edits;

        bool IsBlank(string name, AttributeDefinition? attribute) =>
            !table.SchemaDefined && table.Derived.Find(name) is null && !name.StartsWith("__", StringComparison.Ordinal)
            && (attribute is null || (attribute is { Type: null, IsPrimaryKey: false } && EndsOf(view, table, attribute) is []));
    }

    /// <summary>The edits for a table into which an earlier version has loaded files without widening, such as texts into a column of numbers.</summary>
    public static List<SchemaEdit.WidenType> ForStored(IReadView view, TableDefinition table) =>
    [
        .. from attribute in table.Attributes
           where attribute.Unchecked is not (UncheckedType.None or UncheckedType.String or UncheckedType.Date)
           where EndsOf(view, table, attribute)?.Exists(kind => !Fits(kind, attribute.Unchecked)) == true
           select new SchemaEdit.WidenType(table.Name, attribute.Name, UncheckedType.String),
    ];

    /// <param name="table">The table before the edits.</param>
    public static IEnumerable<string> Notes(IEnumerable<SchemaEdit.WidenType> edits, TableDefinition table) =>
        from edit in edits
        let before = table.Find(edit.Attribute)?.Unchecked.Name()
        where before is not null
        select $"Column '{edit.Attribute}' widens from {before} to {edit.Type.Name()}, so that the values of this file fit"
            + (edit.Type == UncheckedType.String ? ". All its values are then compared and sorted as texts" : "");

    private static bool Fits(ValueKind kind, UncheckedType type) =>
        type == UncheckedType.Boolean ? kind == ValueKind.Boolean : kind is ValueKind.Number or ValueKind.BigInteger;

    /// <summary>
    /// The kinds of the least and the greatest value, which show a mixture because keys and indexes order values by their kinds. Null: it would take a scan, or
    /// other nodes.
    /// </summary>
    private static List<ValueKind>? EndsOf(IReadView view, TableDefinition table, AttributeDefinition attribute)
    {
        if (attribute is { Indexed: false, IsPrimaryKey: false } || !table.Allows(TableFeature.IndexAlone)) return null;
        var kinds = new List<ValueKind>();
        foreach (var descending in (bool[])[false, true])
        {
            using var records = attribute.IsPrimaryKey ? view.Scan(table, null, descending) : view.ScanIndex(table, attribute, NotNull, descending);
            if (records.MoveNext() && RecordReader.TryFind(records.Current.Record, attribute.Name, out var value)) kinds.Add(new ValueReader(value).Kind);
        }

        return kinds;
    }
}
