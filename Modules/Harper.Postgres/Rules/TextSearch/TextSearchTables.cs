using Harper.Core.TextSearch;

namespace Harper.Core.Sql.Postgres;

/// <summary>The catalog's rows for text search configurations and citext.</summary>
internal static class TextSearchTables
{
    public static CatalogTable[] All =>
    [
        new("pg_ts_config", "*oid *cfgname:name cfgnamespace:oid=11 cfgowner:oid=10 cfgparser:oid=3722",
            _ => SearchConfiguration.All.Select(one => CatalogTable.Row(one.Oid, one.Name)))
        { Oid = 3602 },

        // A dump restores with an empty search_path. In any other schema than pg_catalog, its views would get the operators of text.
        new("pg_extension", "*oid extname:name=citext extowner:oid=10 extnamespace:oid=11 extrelocatable:bool=t extversion:text=1.6 "
            + "extconfig:_oid extcondition:_text", context => UsesCitext(context.Catalog) ? [[PgCatalog.OidOf("/extension/citext")]] : [])
        { Oid = 3079 },
    ];

    /// <summary>The body of a function may name the type too, so any mention counts.</summary>
    private static bool UsesCitext(PgCatalog catalog) => catalog.Databases.SelectMany(name => catalog.SchemaOf(name).Declared.Values)
        .Any(declaration => declaration.ToText().Contains(PgType.Citext.Name, StringComparison.OrdinalIgnoreCase));
}
