using static Harper.Core.Sql.Postgres.CatalogTable;
using static Harper.Core.Sql.Postgres.PgCatalog;

namespace Harper.Core.Sql.Postgres;

/// <summary>The tables of <c>pg_catalog</c> that tell of types and of the node, and those of things that a node does not have.</summary>
internal static class SystemTables
{
    public const string Settings = "pg_settings";


    public static IEnumerable<CatalogTable> All =>
        [.. OfTypes, .. OfNode, .. PgPolicy.Tables, .. TextSearchTables.All, .. RoutineTables.All, .. Empty, .. OnlyDumped];

    private static CatalogTable[] OfTypes =>
    [
        new("pg_type", "*oid *typname:name *typnamespace typowner:oid=10 *typlen:int2 *typbyval:bool *typtype:char *typcategory:char "
            + "*typispreferred:bool typisdefined:bool=t typdelim:char=, *typrelid typsubscript:regproc *typelem *typarray *typinput:regproc *typoutput:regproc "
            + "*typreceive:regproc *typsend:regproc typmodin:regproc typmodout:regproc typanalyze:regproc typalign:char=i *typstorage:char *typnotnull:bool "
            + "*typbasetype *typtypmod:int4 typndims:int4 *typcollation *typdefaultbin:text *typdefault:text typacl:_text",
            all => PgType.All.Select(type => RowOf(type, Own, type.Name))
                .Concat(all.Catalog.ListedEnums
                    .SelectMany(one => new[] { RowOf(one.Type, one.Schema, one.Name), RowOf(one.Type.Array, one.Schema, "_" + one.Name) }))
                .Concat(UserTypeTables.Types(all)))
        { Oid = Dependencies.Types },
        new("pg_enum", "*oid *enumtypid *enumsortorder:float4 *enumlabel:name", all =>
            from one in all.Catalog.ListedEnums
            from label in one.Declared.Labels.Index()
            select Row(OidOf($"{one.Oid}/{label.Item}"), one.Oid, label.Index + 1, label.Item)),
        new("pg_collation", "*oid *collname:name collnamespace:oid=11 collowner:oid=10 *collprovider:char collisdeterministic:bool=t "
            + "collencoding:int4=-1 *collcollate:text *collctype:text", _ =>
            from one in Collation.All
            let locale = one.Name switch { Collation.Default => null, "POSIX" => "POSIX", _ => "C" }
            select new object?[] { one.Oid, one.Name, locale is null ? "d" : "c", locale, locale }),
    ];

    private static CatalogTable[] OfNode =>
    [
        new("pg_database", "*oid *datname:name datdba:oid=10 encoding:int4=6 datlocprovider:char=c datistemplate:bool datallowconn:bool=t datfrozenxid "
            + "datminmxid datconnlimit:int4=-1 dattablespace:oid=1663 datcollate:text=C datctype:text=C.UTF-8 daticulocale:text datcollversion:text "
            + "datacl:_text",
            all => all.Catalog.WholeDatabases.Select(name => Row(OidOf(name), name))),
        new("pg_tablespace", "oid:oid=1663 spcname:name=pg_default spcowner:oid=10 spcacl:_text spcoptions:_text", _ => [[]]),
        new("pg_roles", "*rolname:name *rolsuper:bool rolinherit:bool=t rolcreaterole:bool rolcreatedb:bool rolcanlogin:bool=t *rolreplication:bool "
            + "rolconnlimit:int4=-1 rolpassword:text rolvaliduntil:timestamptz rolbypassrls:bool rolconfig:_text *oid",
            all => RoutineTables.OtherOwners(all.Catalog).Union(PgPolicy.OtherRoles(all.Catalog)).Union(MaterializedViews.OtherOwners(all.Catalog))
                .Select(name => Row(name, null, null, RoutineTables.OidOfUser(name, all.Catalog)))
                .Prepend([all.Settings.User, all.Catalog.Sight.SuperUser, all.Catalog.Sight is { SuperUser: true } or { MayReplicate: true }, UserOid])),
        new("pg_user", "*usename:name usesysid:oid=10 usecreatedb:bool *usesuper:bool userepl:bool usebypassrls:bool passwd:text valuntil:timestamptz",
            all => [[all.Settings.User, all.Catalog.Sight.SuperUser]]),
        new(Settings, "*name:text *setting:text *unit:text category:text short_desc:text extra_desc:text context:text vartype:text source:text "
            + "min_val:text max_val:text enumvals:_text boot_val:text reset_val:text sourcefile:text sourceline:int4? pending_restart:bool",
            all => all.Settings.All.Select(one => Row(one.Name, one.Value, one.Unit))),
        new("pg_cursors", "*name:text is_binary:bool is_scrollable:bool", all => [.. all.Cursors.Where(name => name != "").Select(name => Row(name))]),
        new("pg_stat_gssapi", "*pid:int4 gss_authenticated:bool principal:text encrypted:bool", all => [[all.Settings.ProcessId]]),
    ];

    private static CatalogTable[] Empty =>
    [
        new("pg_available_extensions", "name:name default_version:text installed_version:text comment:text"),
        new("pg_prepared_xacts", "transaction gid:text prepared:timestamptz owner:name database:name"),
        new("pg_auth_members", "roleid member grantor admin_option:bool"),
        new("pg_shdescription", "objoid classoid description:text"),
        new("pg_event_trigger", "oid evtname:name evtevent:name evtowner evtfoid evtenabled:char evttags:_text"),
        new("pg_foreign_table", "ftrelid ftserver ftoptions:_text"),
        new("pg_inherits", "inhrelid inhparent inhseqno:int4 inhdetachpending:bool"),
        MaterializedViews.Overview,
        new("pg_partitioned_table", "partrelid partstrat:char partnatts:int2 partattrs:int2vector partclass:oidvector"),
        .. PublicationTables.All,
        new("pg_range", "rngtypid rngsubtype rngmultitypid rngcollation"),
        new("pg_statistic_ext", "oid stxrelid stxname:name stxnamespace stxowner stxstattarget:int4 stxkeys:int2vector stxkind:_char"),
        TriggerTables.Triggers,
    ];

    /// <summary>These have only the columns that <c>pg_dump</c> asks for.</summary>
    private static CatalogTable[] OnlyDumped =>
    [
        new("pg_amop", "oid amopfamily"),
        new("pg_amproc", "oid amprocfamily"),
        new("pg_cast", "oid castsource casttarget castfunc castcontext:char castmethod:char"),
        new("pg_conversion", "oid conname:name connamespace conowner"),
        new("pg_db_role_setting", "setdatabase setrole setconfig:_text"),
        new("pg_default_acl", "oid defaclrole defaclnamespace defaclobjtype:char defaclacl:_text"),
        new("pg_foreign_data_wrapper", "oid fdwname:name fdwowner fdwhandler fdwvalidator fdwacl:_text fdwoptions:_text"),
        new("pg_foreign_server", "oid srvname:name srvowner srvfdw srvtype:text srvversion:text srvacl:_text srvoptions:_text"),
        new("pg_init_privs", "objoid classoid objsubid:int4 privtype:char initprivs:_text"),
        new("pg_largeobject_metadata", "oid lomowner lomacl:_text"),
        new("pg_operator", "oid oprname:name oprnamespace oprowner oprkind:char oprleft oprright oprcode:regproc"),
        new("pg_opfamily", "oid opfmethod opfname:name opfnamespace opfowner"),
        new("pg_seclabels", "objoid classoid objsubid:int4 provider:text label:text"),
        new("pg_shseclabel", "objoid classoid provider:text label:text"),
        new("pg_subscription", "oid subdbid subname:name subowner subbinary:bool substream:bool subtwophasestate:char subdisableonerr:bool "
            + "subconninfo:text subslotname:name subsynccommit:text subpublications:_text"),
        new("pg_transform", "oid trftype trflang trffromsql:regproc trftosql:regproc"),
        new("pg_ts_dict", "oid dictname:name dictnamespace dictowner dicttemplate dictinitoption:text"),
        new("pg_ts_parser", "oid prsname:name prsnamespace prsstart:regproc prstoken:regproc prsend:regproc prsheadline:regproc prslextype:regproc"),
        new("pg_ts_template", "oid tmplname:name tmplnamespace tmplinit:regproc tmpllexize:regproc"),
    ];

    public static bool IsByValue(PgType type) => type.Length is > 0 and <= 8;

    public static string StorageOf(PgType type) =>
        type.Length != -1 || type == PgType.Tsquery ? "p" : type == PgType.Numeric || type == PgType.Inet ? "m" : "x";

    public static int CollationOf(PgType type, string? name = null) =>
        (type.Element ?? type).Category == 'S' ? Array.Find(Collation.All, one => one.Name == (name ?? Collation.Default)).Oid : 0;

    public static object?[] RowOf(PgType type, string schema, string name, long relation = 0) =>
    [
        type.Oid, name, OidOf(schema), type.Length, IsByValue(type), type.Category switch { 'P' or 'X' => "p", 'E' => "e", 'C' => "c", _ => "b" },
        $"{type.Category}", type.IsPreferred, relation, type.Element?.Oid ?? 0, type.ArrayOrNone?.Oid ?? 0,
        .. PgProcedure.Of(type).Select(one => (object)one.Oid), StorageOf(type), false, 0, -1, CollationOf(type), null, null,
    ];
}
