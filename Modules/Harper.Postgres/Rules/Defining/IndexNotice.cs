using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Tells the creator of an index which queries cannot use it.</summary>
internal static class IndexNotice
{
    /// <returns>What follows the name of the index in the notice; null: queries use it.</returns>
    public static string? For(IndexDeclaration index, TableDeclaration table, SchemaDraft draft)
    {
        if (TypedIndex.For(table, index) is not { IsOfNulls: false } typed) return ForPlain(index, table);
        if (ObstacleTo(typed, draft) is not { } obstacle) return null;
        return !typed.IsInverted && index.Parts[0].Column is { } first && table.Find(first)!.Type.HasKeyOrder
            ? $"serves only as a plain index on its leading columns: {obstacle}"
            : $"{(index.IsUnique ? "enforces uniqueness" : "is kept in the catalog")}, but makes no query faster: {obstacle}";
    }

    private static string? ForPlain(IndexDeclaration index, TableDeclaration table)
    {
        var composites = CompositesOf(table with { Indexes = table.Indexes.Add(index) });
        if (composites > DeclaredIndex.MaxOfTable && composites > CompositesOf(table))
            return $"serves only its first column: queries use at most {DeclaredIndex.MaxOfTable} multicolumn indexes of a table, so drop another";
        return index.Parts.Length > DeclaredIndex.MaxAttributes ? $"serves only its first {DeclaredIndex.MaxAttributes} columns" : null;

        static int CompositesOf(TableDeclaration table) => DeclaredTables.IndexedColumns(table).Count(columns => columns.Length > 1);
    }

    private static string? ObstacleTo(TypedIndex index, SchemaDraft draft)
    {
        if (!index.Table.Placement.HasAllRowsOnEachNode) return "a sharded table uses only plain indexes on columns";
        if (IndexBinder.Bind(new DatabaseName(draft.Database), index, draft.Lowering) is not { } bound)
            return "its expressions depend on the session's settings, or on an enum that none of its columns has. "
                + "For a timestamptz, add AT TIME ZONE 'UTC' to the index and to your queries";
        return index.IsInverted && Array.TrueForAll(bound.Columns, column => column.Extractor is null) ? "GIN serves only jsonb, tsvector and arrays" : null;
    }
}
