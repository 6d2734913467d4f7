using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;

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
            && (attribute is null || (attribute is { Type: null, IsPrimaryKey: false } && HasNoValues(view, table, attribute)));
    }

    /// <param name="table">The table before the edits.</param>
    public static IEnumerable<string> Notes(IEnumerable<SchemaEdit.WidenType> edits, TableDefinition table) =>
        from edit in edits
        let before = table.Find(edit.Attribute)?.Unchecked.Name()
        where before is not null
        select $"Column '{edit.Attribute}' widens from {before} to {edit.Type.Name()}, so that the values of this file fit"
            + (edit.Type == UncheckedType.String ? ". All its values are then compared and sorted as texts, so quote the constants of its rules by row" : "");

    /// <summary>False also where it would take a scan, or other nodes, to know.</summary>
    private static bool HasNoValues(IReadView view, TableDefinition table, AttributeDefinition attribute)
    {
        if (!attribute.Indexed || !table.Allows(TableFeature.IndexAlone)) return false;
        using var records = view.ScanIndex(table, attribute, NotNull);
        return !records.MoveNext();
    }
}
