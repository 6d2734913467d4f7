using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>The catalog tables and functions from which subscribers and pg_dump learn what is published.</summary>
internal static class PublicationTables
{
    public const int ClassOid = 6104;

    public static CatalogTable[] All =>
    [
        new("pg_publication",
            "*oid *pubname:name pubowner:oid=10 *puballtables:bool *pubinsert:bool *pubupdate:bool *pubdelete:bool *pubtruncate:bool pubviaroot:bool",
            all => SchemaOf(all).Publications.Select(one => CatalogTable.Row(
                OidOf(one), one.ShortName, one.HasAllTables, one.Operations.HasFlag(PublishedOperations.Insert),
                one.Operations.HasFlag(PublishedOperations.Update), one.Operations.HasFlag(PublishedOperations.Delete),
                one.Operations.HasFlag(PublishedOperations.Truncate))))
        { Oid = ClassOid },
        new("pg_publication_namespace", "*oid *pnpubid *pnnspid", all =>
            from one in SchemaOf(all).Publications
            from prefix in one.Schemas
            select CatalogTable.Row(OidOf(one, $"/{prefix}"), OidOf(one), PgCatalog.OidOf(new PgHome(all.Settings.Database, prefix).Schema))),
        new("pg_publication_rel", "*oid *prpubid *prrelid prqual:text *prattrs:int2vector", all =>
            from one in SchemaOf(all).Publications
            from table in TablesOf(one, all)
            where one.Tables.ContainsKey(table.StoredName)
            select CatalogTable.Row(OidOf(one, $"/{table.StoredName}"), OidOf(one), table.Oid, ColumnListOf(one, table))),
        new("pg_publication_tables", "*pubname:name *schemaname:name *tablename:name *attnames:_name rowfilter:text", all =>
            from one in SchemaOf(all).Publications
            from table in TablesOf(one, all)
            let names = one.ColumnsOf(table.Definition.Declaration!).Select(column => column.Name).Where(name => table.Find(name) is not null)
            select CatalogTable.Row(one.ShortName, table.Schema, table.Name, names.ToArray<object?>())),
        new("pg_replication_slots",
            "*slot_name:name plugin:name=pgoutput slot_type:text=logical *datoid *database:name *temporary:bool *active:bool *active_pid:int4 "
            + "xmin:int8? catalog_xmin:int8? *restart_lsn:text *confirmed_flush_lsn:text *wal_status:text safe_wal_size:int8? two_phase:bool "
            + "*invalidation_reason:text *node:text *lag_seconds:float8")
        { Fetch = SlotsAsync },
    ];

    public static IEnumerable<PgFunction> Functions =>
    [
        PgFunction.Rows("pg_get_publication_tables", "text > relid:oid attrs:int2vector qual:text", a =>
        {
            var publication = SchemaOf(a.Context).Publication(a.Text(0)) ?? throw PublicationEdits.Missing(a.Text(0));
            return TablesOf(publication, a.Context).Select(table => new object?[] { (double)table.Oid, ColumnListOf(publication, table), null });
        }),
        PgFunction.Strict("pg_get_replica_identity_index", "regclass > regclass", a =>
            a.Context.Catalog.Find(a.Whole(0)) is PgTable table && IdentityOf(table) == "d" ? table.Indexes.Find(index => index.IsPrimary)?.Oid : null),
        PgFunction.Strict("pg_relation_is_publishable", "oid > bool", a =>
            a.Context.Catalog.Find(a.Whole(0)) is PgTable { Definition: { Declaration: { } table } stored }
            && PublicationDeclaration.CanInclude(table) && stored.Allows(TableFeature.Publication)),
        PgFunction.Strict("pg_last_wal_receive_lsn pg_last_wal_replay_lsn", "> text", _ => null),
        PgFunction.Strict("pg_wal_lsn_diff", "text text > numeric", a =>
            PgNumeric.Of((System.Numerics.BigInteger)Lsn.Parse(a.Text(0)).Value - Lsn.Parse(a.Text(1)).Value)),
    ];

    /// <summary>The rows for <c>pg_description</c>.</summary>
    public static IEnumerable<object?[]> Comments(PgContext context) =>
        SchemaOf(context).Publications.Select(one => CatalogTable.Row(OidOf(one), ClassOid, 0, one.Comment));

    /// <summary>The letter of <c>relreplident</c>.</summary>
    public static string IdentityOf(PgRelation relation) =>
        relation is PgTable { Definition.Declaration.HasFullIdentity: true } ? "f" : relation.Kind is "r" or "m" ? "d" : "n";

    private static DatabaseSchema SchemaOf(PgContext context) => context.Catalog.SchemaOf(context.Settings.Database);

    private static long OidOf(PublicationDeclaration publication, string member = "") => PgCatalog.OidOf($"/{publication.Name}{member}");

    private static IEnumerable<PgTable> TablesOf(PublicationDeclaration publication, PgContext context) => context.Catalog.Tables.Where(table =>
        table.Database.Value == context.Settings.Database && table.Definition.Declaration is { } declared && publication.Includes(declared, SchemaOf(context)));

    private static object?[]? ColumnListOf(PublicationDeclaration publication, PgTable table) =>
        publication.Tables.GetValueOrDefault(table.StoredName, []).IsEmpty ? null
        : [.. publication.ColumnsOf(table.Definition.Declaration!).Select(column => (double)table.NumberOf(column.Name))];

    private static async Task<IEnumerable<object?[]>> SlotsAsync(PgContext context) =>
        from status in context.Sessions is { } sessions ? await sessions.Slots.ListAsync().ConfigureAwait(false) : []
        let slot = status.Slot
        select CatalogTable.Row(
            slot.Name, PgCatalog.OidOf(status.Database), status.Database, slot.IsTemporary, slot.Session is not null, slot.Session?.Pid,
            status.Gap is null ? Lsn.After(slot.Confirmed).ToString() : null, Lsn.After(slot.Confirmed).ToString(),
            status.Gap is not null ? "lost" : status.LagSeconds is null ? null : "reserved", status.Gap, slot.Node, status.LagSeconds);
}
