using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// A materialized view is a table and a hidden view with its query. So it is stored and indexed like a table, and follows renames and
/// prevents drops like a view (ADR 57).
/// </summary>
internal static class MaterializedViews
{
    /// <summary>No name that a user gives has a slash.</summary>
    private const string QuerySuffix = ViewDeclaration.QuerySuffix;

    public static CatalogTable Overview => new(
        "pg_matviews", "*schemaname:name *matviewname:name *matviewowner:name tablespace:name *hasindexes:bool *ispopulated:bool *definition:text", all =>
        from table in all.Catalog.Tables
        where table.IsMaterializedView
        select CatalogTable.Row(
            table.Schema, table.Name, OwningUserOf(table, all.Catalog), table.Indexes.Count > 0, table.IsPopulated,
            ViewPrinter.Print(ViewOf(table, all.Catalog)!, all)));

    /// <summary>A relation without a stored owner is shown as the session user's.</summary>
    public static string OwningUserOf(PgRelation relation, PgCatalog catalog) =>
        relation is PgTable { Definition.Declaration.Creator: { Length: > 0 } owner } ? owner : catalog.Settings.User;

    public static IEnumerable<string> OtherOwners(PgCatalog catalog) =>
        catalog.Tables.Select(table => OwningUserOf(table, catalog)).Except([catalog.Settings.User]);

    public static string QueryNameOf(string table) => table + QuerySuffix;

    /// <summary>The materialized view whose query has this name, or null.</summary>
    public static string? OwnerOf(string view) => view.EndsWith(QuerySuffix, StringComparison.Ordinal) ? view[..^QuerySuffix.Length] : null;

    /// <summary>A view itself, or the query of a materialized view under its name and OID. Null for any other relation.</summary>
    public static PgView? ViewOf(PgRelation? relation, PgCatalog catalog)
    {
        if (relation is not PgTable { IsMaterializedView: true, Definition.Declaration: { } declared } table) return relation as PgView;
        var query = catalog.SchemaOf(table.Home.Database).View(QueryNameOf(declared.Name))!;
        return new PgView(table.Home, query with { Name = declared.Name, Columns = declared.Columns }) { Oid = table.Oid };
    }

    public static string Describe(ViewDeclaration view) => OwnerOf(view.Name) is { } owner ? $"materialized view {owner}" : $"view {view.Name}";
}
