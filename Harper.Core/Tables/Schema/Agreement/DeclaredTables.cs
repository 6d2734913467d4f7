using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Residency;

namespace Harper.Core.Schema;

/// <summary>Derives from a declaration the table that stores its rows.</summary>
internal static class DeclaredTables
{
    /// <summary>A declared table is agreed from its first row on, so any time before all versions serves.</summary>
    public const double AgreedFromStart = 1;

    /// <summary>The columns of each index of stored values that a table needs.</summary>
    public static List<ImmutableArray<string>> IndexedColumns(TableDeclaration table)
    {
        // Without an index of the referring columns, the leader would read the whole table for each parent that is deleted.
        var referring = table.ForeignKeys.Select(key => key.Columns.Distinct().Take(DeclaredIndex.MaxAttributes).ToImmutableArray());
        var ofValues = table.Indexes.Where(index => !IsOfLexemes(table, index));
        return ofValues.Select(LeadingColumns).Concat(referring).Where(columns => columns.Length > 0)
            .DistinctBy(columns => string.Join('\0', columns)).ToList();
    }

    public static TableSpec SpecOf(TableDeclaration table)
    {
        var indexes = IndexedColumns(table);
        var attributes = table.Columns.Select(column => new AttributeDefinition(
            0, column.Name, IsPrimaryKey: column.Name == table.Key, Nullable: !column.IsRequired,
            Indexed: column.Name != table.Key && indexes.Exists(columns => columns[0] == column.Name)).As(column.Type));
        if (table.Key == TableDeclaration.HiddenKey) attributes = attributes.Prepend(new AttributeDefinition(0, table.Key, "String", IsPrimaryKey: true));
        var composite = IndexDeclarations.AddTo(null, indexes.FindAll(columns => columns.Length > 1));
        return new TableSpec(new TableName(table.StagedAs ?? table.Name), table.Key, [.. attributes])
        {
            SchemaDefined = true,
            Sealed = true,
            Exported = table.IsExported,
            NestedTypes = RowSecurity.AddTo(MissingValues.AddTo(FormerNames.AddTo(composite, table.Life.Former), table), table),
            Residency = table.Placement.Residency is { } rule ? new TableResidency(ResidencyRule.Parse(rule), 0, IsFromSchema: true) : null,
        };
    }

    /// <summary>The definition by which a transaction reads and writes a table that it has changed. It has only the indexes that are built.</summary>
    /// <param name="stored">The table that has the rows; null: there are none yet.</param>
    public static TableDefinition Pending(TableDeclaration table, TableDefinition? stored)
    {
        var spec = SpecOf(table);
        var built = (
            from attribute in stored?.Attributes ?? []
            let name = table.Life.Former.GetValueOrDefault(attribute.Name, attribute.Name)
            where attribute.Indexed && name is not null
            select (name, attribute.Id)).ToDictionary(StringComparer.Ordinal);
        var last = stored?.Attributes.Max(attribute => attribute.Id) ?? 0;
        ImmutableArray<AttributeDefinition> attributes =
        [
            .. spec.Attributes.Select(attribute => attribute.Indexed && built.TryGetValue(attribute.Name, out var id)
                ? attribute with { Id = id, Indexed = true }
                : attribute with { Id = ++last, Indexed = false }),
        ];
        var empty = new TableDefinition { Id = 0, Name = spec.Name, PrimaryKey = spec.PrimaryKey, Incarnation = Guid.Empty, Attributes = [] };
        return (stored ?? empty) with
        {
            Name = spec.Name,
            PrimaryKey = spec.PrimaryKey,
            Attributes = attributes,
            SchemaDefined = true,
            Sealed = true,
            NestedTypes = spec.NestedTypes,
            Indexes = [],
            Builds = [],
            AgreedSince = table.Placement.IsByCluster && !table.IsTemporary ? AgreedFromStart : 0,
            Declaration = table,
            IsPending = true,
        };
    }

    /// <summary>Nobody searches a tsvector by its whole text, so its inverted index needs no index of stored values.</summary>
    private static bool IsOfLexemes(TableDeclaration table, IndexDeclaration index) =>
        index is { Method: "gin" or "gist", Parts: [{ Column: { } column }] } && table.Find(column)?.Type.Family == TypeFamily.TsVector;

    /// <summary>An index serves for its columns up to the first expression. It has all rows, also where it was declared for some.</summary>
    private static ImmutableArray<string> LeadingColumns(IndexDeclaration index) =>
        [.. index.Parts.TakeWhile(part => part.Column is not null).Select(part => part.Column!).Distinct().Take(DeclaredIndex.MaxAttributes)];
}
