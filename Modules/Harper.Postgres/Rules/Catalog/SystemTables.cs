using static Harper.Core.Sql.Postgres.PgCatalog;

namespace Harper.Core.Sql.Postgres;

/// <summary>The tables of <c>pg_catalog</c> that drivers and tools read.</summary>
internal static class SystemTables
{
    public const string Settings = "pg_settings";

    private const int Heap = 2, Tree = 403, Collation = 100, OperatorClass = 10_000;

    public static IEnumerable<CatalogTable> All => [.. OfRelations, .. OfTypes, .. OfNode, .. Empty];

    private static CatalogTable[] OfRelations =>
    [
        new("pg_namespace", "*oid *nspname:name nspowner:oid=10 nspacl:_text", all => all.Schemas.Select(schema => Row(OidOf(schema), schema))) { Oid = 2615 },
        new("pg_class", "*oid *relname:name *relnamespace reltype reloftype relowner:oid=10 *relam relfilenode reltablespace relpages:int4 *reltuples:float4 "
            + "relallvisible:int4 reltoastrelid *relhasindex:bool relisshared:bool relpersistence:char=p *relkind:char *relnatts:int2 relchecks:int2 "
            + "relhasrules:bool relhastriggers:bool relhassubclass:bool relrowsecurity:bool relforcerowsecurity:bool relispopulated:bool=t "
            + "relreplident:char=d relispartition:bool relrewrite relacl:_text reloptions:_text relpartbound:text",
            all => all.Relations.Select(one => Row(
                one.Oid, one.Name, OidOf(one.Schema), one is PgIndex ? Tree : Heap, (one as PgTable)?.Records ?? -1, one is PgTable,
                one is PgIndex ? "i" : one.Schema == Standard ? "v"
                    : "r", (one as PgTable)?.Columns.Count ?? (one as PgIndex)?.Columns.Length ?? one.Shape.Count())))
        { Oid = 1259 },
        new("pg_attribute", "*attrelid *attname:name *atttypid attstattarget:int4=-1 *attlen:int2 *attnum:int2 attndims:int4 attcacheoff:int4=-1 "
            + "atttypmod:int4=-1 *attbyval:bool attalign:char=i *attstorage:char attcompression:char *attnotnull:bool atthasdef:bool atthasmissing:bool "
            + "attidentity:char attgenerated:char attisdropped:bool attislocal:bool=t attinhcount:int4 *attcollation attacl:_text attoptions:_text "
            + "attfdwoptions:_text attmissingval:_text",
            all => all.Relations.SelectMany(one => one.Shape.Select((column, place) => Row(
                one.Oid, column.Name, column.Type.Oid, column.Type.Length, place + 1, IsByValue(column.Type), StorageOf(column.Type), column.IsRequired,
                CollationOf(column.Type)))))
        { Oid = 1249, NeedsSamples = true },
        new("pg_index", "*indexrelid *indrelid *indnatts:int2 *indnkeyatts:int2 *indisunique:bool indnullsnotdistinct:bool *indisprimary:bool "
            + "indisexclusion:bool indimmediate:bool=t indisclustered:bool indisvalid:bool=t indcheckxmin:bool indisready:bool=t indislive:bool=t "
            + "indisreplident:bool *indkey:int2vector *indcollation:oidvector *indclass:oidvector *indoption:int2vector indexprs:text indpred:text",
            all => all.Indexes.Select(one => Row(
                one.Oid, one.Table.Oid, one.Columns.Length, one.Columns.Length, one.IsUnique, one.IsPrimary, PlacesOf(one), new int[one.Columns.Length],
                one.Columns.Select(_ => OperatorClass), new int[one.Columns.Length]))),
        new("pg_constraint", "*oid *conname:name *connamespace *contype:char condeferrable:bool condeferred:bool convalidated:bool=t *conrelid contypid "
            + "*conindid conparentid confrelid confupdtype:char confdeltype:char confmatchtype:char conislocal:bool=t coninhcount:int4 connoinherit:bool=t "
            + "*conkey:_int2 confkey:_int2 conpfeqop:_oid conexclop:_oid conbin:text",
            all => all.Indexes.Where(one => one.IsUnique)
                .Select(one => Row(one.Oid, one.Name, OidOf(one.Schema), one.IsPrimary ? "p" : "u", one.Table.Oid, one.Oid, PlacesOf(one)))),
        new("pg_tables", "*schemaname:name *tablename:name *tableowner:name tablespace:name hasindexes:bool=t hasrules:bool hastriggers:bool rowsecurity:bool",
            all => all.Tables.Select(one => Row(one.Schema, one.Name, all.Settings.User))),
        new("pg_indexes", "*schemaname:name *tablename:name *indexname:name tablespace:name *indexdef:text",
            all => all.Indexes.Select(one => Row(one.Schema, one.Table.Name, one.Name, one.Definition(all.NameOf(one.Table, isShort: false))))),
        new("pg_stat_user_tables", "*relid *schemaname:name *relname:name *n_live_tup:int8",
            all => all.Tables.Select(one => Row(one.Oid, one.Schema, one.Name, one.Records))),
        new("pg_statio_all_tables", "*relid *schemaname:name *relname:name heap_blks_read:int8? heap_blks_hit:int8? idx_blks_read:int8? idx_blks_hit:int8?",
            all => all.Tables.Select(one => Row(one.Oid, one.Schema, one.Name))),
        new("pg_am", "*oid *amname:name amhandler:regproc *amtype:char", _ => [[Heap, "heap", "t"], [Tree, "btree", "i"]]),
        new("pg_opclass", "*oid *opcmethod opcname:name=any_ops opcnamespace:oid=11 opcintype opcdefault:bool=t", _ => [[OperatorClass, Tree]]),
    ];

    private static CatalogTable[] OfTypes =>
    [
        new("pg_type", "*oid *typname:name typnamespace:oid=11 typowner:oid=10 *typlen:int2 *typbyval:bool *typtype:char *typcategory:char "
            + "*typispreferred:bool typisdefined:bool=t typdelim:char=, typrelid typsubscript:regproc *typelem *typarray *typinput:regproc *typoutput:regproc "
            + "*typreceive:regproc *typsend:regproc typmodin:regproc typmodout:regproc typanalyze:regproc typalign:char=i *typstorage:char typnotnull:bool "
            + "typbasetype typtypmod:int4=-1 typndims:int4 *typcollation typdefaultbin:text typdefault:text typacl:_text",
            _ => PgType.All.Select(type => Row(
            [
                type.Oid, type.Name, type.Length, IsByValue(type), type.Category is 'P' or 'X' ? "p" : "b", $"{type.Category}", type.IsPreferred,
                type.Element?.Oid ?? 0, type.ArrayOrNone?.Oid ?? 0, .. PgProcedure.Of(type).Select(one => (object)one.Oid), StorageOf(type), CollationOf(type),
            ])))
        { Oid = 1247 },
        new("pg_proc", "*oid *proname:name pronamespace:oid=11 proowner:oid=10 prolang provariadic prokind:char=f prosecdef:bool proisstrict:bool=t "
            + "proretset:bool provolatile:char=s *pronargs:int2 *prorettype proargtypes:oidvector proallargtypes:_oid proargmodes:_char proargnames:_text "
            + "proargdefaults:text *prosrc:text proacl:_text",
            _ => PgProcedure.All.Select(known => Row(known.Oid, known.Name, known.Arguments.Split(',').Length, known.Result, known.Name)))
        { Oid = 1255 },
        new("pg_collation", "*oid collname:name=default collnamespace:oid=11 collowner:oid=10 collprovider:char=d collisdeterministic:bool=t "
            + "collencoding:int4=-1 collcollate:text collctype:text", _ => [[Collation]]),
    ];

    private static CatalogTable[] OfNode =>
    [
        new("pg_database", "*oid *datname:name datdba:oid=10 encoding:int4=6 datlocprovider:char=c datistemplate:bool datallowconn:bool=t "
            + "datconnlimit:int4=-1 dattablespace:oid=1663 datcollate:text=C datctype:text=C.UTF-8 daticulocale:text datcollversion:text datacl:_text",
            all => all.Databases.Union([all.Settings.Database]).Select(name => Row(OidOf(name), name))),
        new("pg_tablespace", "oid:oid=1663 spcname:name=pg_default spcowner:oid=10 spcacl:_text spcoptions:_text", _ => [[]]),
        new("pg_roles", "*rolname:name *rolsuper:bool rolinherit:bool=t rolcreaterole:bool rolcreatedb:bool rolcanlogin:bool=t rolreplication:bool "
            + "rolconnlimit:int4=-1 rolpassword:text rolvaliduntil:timestamptz rolbypassrls:bool rolconfig:_text oid:oid=10",
            all => [[all.Settings.User, all.Sight.SuperUser]]),
        new("pg_user", "*usename:name usesysid:oid=10 usecreatedb:bool *usesuper:bool userepl:bool usebypassrls:bool passwd:text valuntil:timestamptz",
            all => [[all.Settings.User, all.Sight.SuperUser]]),
        new(Settings, "*name:text *setting:text unit:text category:text short_desc:text extra_desc:text context:text vartype:text source:text "
            + "min_val:text max_val:text enumvals:_text boot_val:text reset_val:text sourcefile:text sourceline:int4? pending_restart:bool",
            all => all.Settings.All.Select(one => Row(one.Name, one.Value))),
        new("pg_stat_gssapi", "*pid:int4 gss_authenticated:bool principal:text encrypted:bool", all => [[all.Settings.ProcessId]]),
    ];

    private static CatalogTable[] Empty =>
    [
        new("pg_attrdef", "oid adrelid adnum:int2 adbin:text"),
        new("pg_auth_members", "roleid member grantor admin_option:bool"),
        new("pg_depend", "classid objid objsubid:int4 refclassid refobjid refobjsubid:int4 deptype:char"),
        new("pg_description", "objoid classoid objsubid:int4 description:text"),
        new("pg_shdescription", "objoid classoid description:text"),
        new("pg_enum", "oid enumtypid enumsortorder:float4 enumlabel:name"),
        new("pg_event_trigger", "oid evtname:name evtevent:name evtowner evtfoid evtenabled:char evttags:_text"),
        new("pg_language", "oid lanname:name lanowner lanispl:bool lanpltrusted:bool lanplcallfoid laninline lanvalidator lanacl:_text"),
        new("pg_extension", "oid extname:name extowner extnamespace extrelocatable:bool extversion:text extconfig:_oid extcondition:_text"),
        new("pg_foreign_table", "ftrelid ftserver ftoptions:_text"),
        new("pg_inherits", "inhrelid inhparent inhseqno:int4 inhdetachpending:bool"),
        new("pg_matviews", "schemaname:name matviewname:name matviewowner:name tablespace:name hasindexes:bool ispopulated:bool definition:text"),
        new("pg_partitioned_table", "partrelid partstrat:char partnatts:int2 partattrs:int2vector"),
        new("pg_policies", "schemaname:name tablename:name policyname:name permissive:text roles:_name cmd:text qual:text with_check:text"),
        new("pg_policy", "oid polname:name polrelid polcmd:char polpermissive:bool polroles:_oid polqual:text polwithcheck:text"),
        new("pg_publication", "oid pubname:name pubowner puballtables:bool"),
        new("pg_publication_namespace", "oid pnpubid pnnspid"),
        new("pg_publication_rel", "oid prpubid prrelid prqual:text prattrs:int2vector"),
        new("pg_range", "rngtypid rngsubtype rngmultitypid rngcollation"),
        new("pg_replication_slots", "slot_name:name plugin:name slot_type:text datoid database:name temporary:bool active:bool active_pid:int4"),
        new("pg_rewrite", "oid rulename:name ev_class ev_type:char ev_enabled:char is_instead:bool"),
        new("pg_sequence", "seqrelid seqtypid seqstart:int8 seqincrement:int8 seqmax:int8 seqmin:int8 seqcache:int8 seqcycle:bool"),
        new("pg_sequences", "schemaname:name sequencename:name sequenceowner:name data_type:regtype start_value:int8 min_value:int8 max_value:int8 "
            + "increment_by:int8 cycle:bool cache_size:int8 last_value:int8"),
        new("pg_statistic_ext", "oid stxrelid stxname:name stxnamespace stxowner stxstattarget:int4 stxkeys:int2vector stxkind:_char"),
        new("pg_trigger", "oid tgrelid tgparentid tgname:name tgfoid tgtype:int2 tgenabled:char tgisinternal:bool tgconstraint"),
        new("pg_views", "schemaname:name viewname:name viewowner:name definition:text"),
    ];

    public static object?[] Row(params object?[] values) => values;

    private static IEnumerable<int> PlacesOf(PgIndex index) => index.Columns.Select(column => index.Table.Columns.IndexOf(column) + 1);

    private static bool IsByValue(PgType type) => type.Length is > 0 and <= 8;

    private static string StorageOf(PgType type) => type.Length != -1 ? "p" : type == PgType.Numeric ? "m" : "x";

    private static int CollationOf(PgType type) => type.Category == 'S' ? Collation : 0;
}
