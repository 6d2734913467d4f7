using System.Collections.Frozen;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Schema;

namespace Harper.Core.Sessions;

/// <summary>
/// Tables that never leave or enter a node, whatever a peer sends or asks for. In <c>system</c> these are all tables but the node records (R-NRP-06..08,
/// R-NRP-11, D33), in other databases the tables that are declared <c>replicate: false</c> (R-SEL-04).
/// </summary>
public static class LocalTables
{
    private static readonly TableName NodeRecords = new("hdb_nodes");

    /// <summary>The tables of <c>system</c> that originals know. A request excludes them by name, because an original would send them otherwise.</summary>
    public static readonly FrozenSet<TableName> OfSystem = new[]
    {
        "hdb_analytics", "hdb_certificate", "hdb_dataloader_hash", "hdb_deployment", "hdb_durable_session", "hdb_info", "hdb_job", "hdb_license",
        "hdb_raw_analytics", "hdb_role", "hdb_session", "hdb_session_will", "hdb_shared_account", "hdb_status", "hdb_temp", "hdb_user",
    }.Select(name => new TableName(name)).ToFrozenSet();

    /// <summary>In <c>system</c>, only the table that is known to be harmless passes. So a table that a later original adds stays out.</summary>
    public static bool IsLocal(DatabaseName database, TableName table) => database.IsSystem && table != NodeRecords;

    /// <summary>Whether rows of a table may pass a connection that has this filter.</summary>
    public static bool MayPass(DatabaseCatalog catalog, TableName table, TableFilter filter) =>
        !IsLocal(catalog.Database, table) && filter.Allows(table) && catalog.FindInLog(table)?.Replicate != false;

    /// <summary>The filter as a request states it: the local tables are among the excluded ones.</summary>
    public static TableFilter Stated(DatabaseCatalog catalog, TableFilter filter)
    {
        var local = Declared(catalog).Tables;
        return filter.And(TableFilter.AllBut(catalog.Database.IsSystem ? local.Concat(OfSystem) : local));
    }

    /// <summary>
    /// The tables that are declared <c>replicate: false</c>. A request excludes them besides its filter, so a table is not filled in when it is declared to
    /// replicate again (R-SEL-07).
    /// </summary>
    public static TableFilter Declared(DatabaseCatalog catalog) => TableFilter.Only(catalog.Tables.Values.Where(table => table.Replicate == false).Select(table => table.Name));
}
