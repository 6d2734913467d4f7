using Harper.Core.Schema;

namespace Harper.Core.Reading;

/// <summary>Names a kept column by numbers that are never given twice. So it tells nothing of its table, and means nothing after a drop.</summary>
/// <param name="Table">The incarnation of the table.</param>
internal readonly record struct ColumnName(Guid Table, int Attribute)
{
    /// <summary>Stands for <see cref="ColumnScan.Keys"/>. Attributes are numbered from 1.</summary>
    private const int Keys = 0;

    /// <summary>Null: the table does not list the attribute.</summary>
    public static ColumnName? Of(TableDefinition table, string attribute) =>
        (attribute == ColumnScan.Keys ? Keys : table.Find(attribute)?.Id) is { } id ? new(table.Incarnation, id) : null;

    /// <summary>Null: the line is none of <see cref="ToString"/>.</summary>
    public static ColumnName? Parse(string line) =>
        line.Split(' ') is [var first, var second] && Guid.TryParse(first, out var table) && int.TryParse(second, out var id) ? new(table, id) : null;

    /// <summary>The attributes of a table that are among some names.</summary>
    public static string[] Among(IReadOnlySet<ColumnName> names, TableDefinition table) =>
        [.. table.Attributes.Select(attribute => attribute.Name).Append(ColumnScan.Keys).Where(name => names.Contains(Of(table, name)!.Value))];

    public override string ToString() => $"{Table} {Attribute}";
}
