using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Routing;

/// <summary>What a filter on rows does differently in a spread table.</summary>
internal static class SpreadFilter
{
    /// <summary>The hub may lack the row. So it borrows the rows that its edge writes, and tells the edge of rows instead of changes.</summary>
    public static bool Applies(TableDefinition table) => table.Residency is not null;

    /// <summary>The tables of which a node may still have a share. As an edge it must hand that over before a copy removes it.</summary>
    public static ImmutableHashSet<TableName> Shared(DatabaseCatalog catalog) =>
        !catalog.HasRoutedTables ? [] : [.. catalog.Tables.Values.Where(table => table.IsRouted).Select(table => table.Name)];
}
