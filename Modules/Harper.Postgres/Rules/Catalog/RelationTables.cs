using Harper.Core.Schema;
using static Harper.Core.Sql.Postgres.CatalogTable;
using static Harper.Core.Sql.Postgres.PgCatalog;
using static Harper.Core.Sql.Postgres.SystemTables;

namespace Harper.Core.Sql.Postgres;

/// <summary>The tables of <c>pg_catalog</c> that tell of schemas, of tables, and of what belongs to these.</summary>
internal static class RelationTables
{
    private const int Heap = 2;

    /// <summary>The class of each index of a table that SQL has not declared. Naming another would need the types of its columns, and so a sample.</summary>
    private const string AnyClass = "any_ops";

    private static readonly Dictionary<string, int> Methods =
        new() { ["btree"] = 403, ["hash"] = 405, ["gist"] = 783, ["gin"] = 2742, ["brin"] = 3580, ["spgist"] = 4000 };

    public static IEnumerable<CatalogTable> All => [.. OfRelations, .. OfIndexes, .. OfParts, .. Overviews];

    private static CatalogTable[] OfRelations =>
    [
        new("pg_namespace", "*oid *nspname:name nspowner:oid=10 *nspacl:_text", all => all.Catalog.Schemas.Select(schema => Row(
            OidOf(schema), schema, all.Catalog.ListedName(schema) == PublicName ? RightsOnPublic(all.Settings.User) : null)))
        { Oid = Dependencies.Schemas },
        new("pg_class", "*oid *relname:name *relnamespace *reltype reloftype *relowner *relam relfilenode reltablespace relpages:int4 "
            + "*reltuples:float4 relallvisible:int4 reltoastrelid *relhasindex:bool relisshared:bool *relpersistence:char *relkind:char "
            + "*relnatts:int2 *relchecks:int2 *relhasrules:bool *relhastriggers:bool relhassubclass:bool *relrowsecurity:bool *relforcerowsecurity:bool "
            + "*relispopulated:bool *relreplident:char relispartition:bool relrewrite relfrozenxid relminmxid relacl:_text reloptions:_text "
            + "relpartbound:text",
            all => Classes(all.Catalog))
        { Oid = Dependencies.Relations },
        new("pg_attribute", "*attrelid *attname:name *atttypid attstattarget:int4=-1 *attlen:int2 *attnum:int2 *attndims:int4 attcacheoff:int4=-1 "
            + "*atttypmod:int4 *attbyval:bool attalign:char=i *attstorage:char attcompression:char *attnotnull:bool *atthasdef:bool atthasmissing:bool "
            + "*attidentity:char *attgenerated:char attisdropped:bool attislocal:bool=t attinhcount:int4 *attcollation attacl:_text attoptions:_text "
            + "attfdwoptions:_text attmissingval:_text",
            all => all.Catalog.Relations.SelectMany(one => one.Shape.Select((column, place) => Row(
                one.Oid, column.Name, column.DeclaredTypeIn(one).Oid, column.Type.Length, place + 1, column.Type.Element is null ? 0 : 1,
                column.Sized is { HasDomain: true } ? -1 : PgColumnTypes.ModifierOf(column.Sized),
                IsByValue(column.Type), StorageOf(column.Type), column.IsRequired,
                PgDefault.ExpressionOf(column.Declared) is not null,
                column.Declared?.Identity switch { IdentityKind.Always => "a", IdentityKind.ByDefault => "d", _ => "" },
                column.Declared?.Generated is null ? "" : "s", CollationOf(column.Type, column.Declared?.Collation)))))
        { Oid = 1249, NeedsSamples = true },
        new("pg_sequence", "*seqrelid *seqtypid *seqstart:int8 *seqincrement:int8 *seqmax:int8 *seqmin:int8 *seqcache:int8 *seqcycle:bool", all =>
            from one in all.Catalog.Relations.OfType<PgSequence>()
            let options = one.Declared
            select Row(one.Oid, one.Type.Oid, options.Start, options.Increment, options.Most, options.Least, options.Cache, options.Cycles)),
        new("pg_rewrite", "*oid rulename:name=_RETURN *ev_class ev_type:char=1 ev_enabled:char=O is_instead:bool=t",
            all => all.Catalog.Relations.Where(HasRule).Select(view => Row(view.Oid, view.Oid)))
        { Oid = Dependencies.Rules },
    ];

    private static CatalogTable[] OfIndexes =>
    [
        new("pg_index", "*indexrelid *indrelid *indnatts:int2 *indnkeyatts:int2 *indisunique:bool *indnullsnotdistinct:bool *indisprimary:bool "
            + "indisexclusion:bool *indimmediate:bool indisclustered:bool *indisvalid:bool indcheckxmin:bool indisready:bool=t indislive:bool=t "
            + "indisreplident:bool *indkey:int2vector *indcollation:oidvector *indclass:oidvector *indoption:int2vector *indexprs:text *indpred:text", all =>
            from one in all.Catalog.Indexes
            let keys = one.Declared.Parts
            select Row(
                one.Oid, one.Table.Oid, one.Parts.Length, keys.Length, one.IsUnique, one.Declared.AreNullsEqual, one.IsPrimary,
                one.Declared.Deferral == Deferral.NotDeferrable, one.Declared.IsValid,
                one.Parts.Select(part => one.Table.NumberOf(part.Column)), new int[keys.Length],
                keys.Select(part => ClassOf(one, part, all).Oid), keys.Select(part => (part.IsDescending ? 1 : 0) + (part.AreNullsFirst ? 2 : 0)),
                keys.Any(part => part.Column is null) ? ExpressionTree.OfParts(one) : null, one.Declared.Where is null ? null : ExpressionTree.Of(one))),
        new("pg_am", "*oid *amname:name amhandler:regproc *amtype:char",
            _ => Methods.Select(method => Row(method.Value, method.Key, "i")).Prepend([Heap, "heap", "t"])),
        new("pg_opclass", "*oid *opcmethod *opcname:name opcnamespace:oid=11 opcowner:oid=10 opcfamily opcintype *opcdefault:bool", all =>
            all.Catalog.Indexes.SelectMany(one => one.Declared.Parts.Select(part => ClassOf(one, part, all))).DistinctBy(one => one.Oid)
                .Select(one => Row(one.Oid, one.Method, one.Name, one.IsDefault))),
    ];

    private static CatalogTable[] OfParts =>
    [
        new("pg_constraint", "*oid *conname:name *connamespace *contype:char *condeferrable:bool *condeferred:bool *convalidated:bool *conrelid *contypid "
            + "*conindid conparentid *confrelid *confupdtype:char *confdeltype:char *confmatchtype:char conislocal:bool=t coninhcount:int4 *connoinherit:bool "
            + "*conkey:_int2 *confkey:_int2 conpfeqop:_oid conexclop:_oid confdelsetcols:_int2 *conbin:text",
            all => all.Catalog.Constraints.Select(RowOf).Concat(UserTypeTables.Constraints(all)))
        { Oid = Dependencies.Constraints },
        new("pg_attrdef", "*oid *adrelid *adnum:int2 *adbin:text",
            all => all.Catalog.Objects.OfType<PgDefault>().Select(one => Row(one.Oid, one.Table.Oid, one.Number, ExpressionTree.Of(one))))
        { Oid = Dependencies.Defaults },
        new("pg_depend", "*classid *objid *objsubid:int4 *refclassid *refobjid *refobjsubid:int4 *deptype:char",
            all => new Dependencies(all.Catalog, all).Rows),
        new("pg_description", "*objoid *classoid *objsubid:int4 *description:text",
            all => Comments(all.Catalog).Concat(PublicationTables.Comments(all)).Where(row => row[^1] is not null)),
    ];

    private static CatalogTable[] Overviews =>
    [
        new("pg_tables", "*schemaname:name *tablename:name *tableowner:name tablespace:name *hasindexes:bool hasrules:bool *hastriggers:bool *rowsecurity:bool",
            all => all.Catalog.Tables.Where(one => !one.IsMaterializedView).Select(one => Row(one.Schema, one.Name, all.Settings.User, one.Indexes.Count > 0,
                PgTrigger.AllOf(one).Any(), PgPolicy.SecurityOf(one) is { IsEnabled: true }))),
        new("pg_indexes", "*schemaname:name *tablename:name *indexname:name tablespace:name *indexdef:text",
            all => all.Catalog.Indexes.Select(one => Row(one.Schema, one.Table.Name, one.Name, one.Definition(all)))),
        new("pg_views", "*schemaname:name *viewname:name *viewowner:name *definition:text",
            all => all.Catalog.Relations.OfType<PgView>().Select(one => Row(one.Schema, one.Name, all.Settings.User, ViewPrinter.Print(one, all)))),
        new("pg_sequences", "*schemaname:name *sequencename:name *sequenceowner:name *data_type:regtype *start_value:int8 *min_value:int8 *max_value:int8 "
            + "*increment_by:int8 *cycle:bool *cache_size:int8 *last_value:int8", all =>
            from one in all.Catalog.Relations.OfType<PgSequence>()
            let options = one.Declared
            select Row(
                one.Schema, one.Name, all.Settings.User, one.Type.Oid, options.Start, options.Least, options.Most, options.Increment, options.Cycles,
                options.Cache, one.CounterFor(all) is { IsGiven: true } counter ? counter.Last : null)),
        new("pg_stat_user_tables", "*relid *schemaname:name *relname:name seq_scan:int8? seq_tup_read:int8? idx_scan:int8? "
            + "idx_tup_fetch:int8? n_tup_ins:int8? n_tup_upd:int8? n_tup_del:int8? n_tup_hot_upd:int8? *n_live_tup:int8 "
            + "n_dead_tup:int8? n_mod_since_analyze:int8? n_ins_since_vacuum:int8? last_vacuum:timestamptz? "
            + "last_autovacuum:timestamptz? last_analyze:timestamptz? last_autoanalyze:timestamptz? vacuum_count:int8? "
            + "autovacuum_count:int8? analyze_count:int8? autoanalyze_count:int8?",
            all => all.Catalog.Tables.Select(one => Row(one.Oid, one.Schema, one.Name, one.Records))),
        new("pg_stat_user_indexes", "*relid *indexrelid *schemaname:name *relname:name *indexrelname:name idx_scan:int8? "
            + "idx_tup_read:int8? idx_tup_fetch:int8?",
            all => all.Catalog.Indexes.Select(one => Row(one.Table.Oid, one.Oid, one.Schema, one.Table.Name, one.Name))),
        new("pg_stat_progress_create_index", "*pid:int4 *datid *datname:name *relid *index_relid *command:text *phase:text lockers_total:int8 "
            + "lockers_done:int8 current_locker_pid:int8 blocks_total:int8 blocks_done:int8 *tuples_total:int8 *tuples_done:int8 "
            + "partitions_total:int8 partitions_done:int8", all =>
            from table in all.Catalog.Tables
            from build in table.Definition.Builds.DistinctBy(build => table.Indexes.FindLast(one => one.IsServedBy(build)) ?? (object)build)
            let index = table.Indexes.FindLast(one => one.IsServedBy(build))
            let done = table.Records is { } total ? Math.Min(build.RowsDone, total) : default(long?)
            let command = build.Owner is { IsConcurrent: true } ? "CREATE INDEX CONCURRENTLY" : "CREATE INDEX"
            let database = table.Database.Value
            select Row(build.Owner?.ProcessId, OidOf(database), database, table.Oid, index?.Oid ?? 0, command, "building index", table.Records, done)),
        new("pg_statio_all_tables", "*relid *schemaname:name *relname:name heap_blks_read:int8? heap_blks_hit:int8? idx_blks_read:int8? idx_blks_hit:int8?",
            all => all.Catalog.Tables.Select(one => Row(one.Oid, one.Schema, one.Name))),
    ];

    public static int MethodOf(string name) => Methods.GetValueOrDefault(name);

    /// <summary>What <c>acldefault</c> gives for a kind of object. Roles are not translated into such rights.</summary>
    public static object?[] DefaultRights(string kind, string owner)
    {
        var (ofOwner, ofAll) = kind switch
        {
            "r" => ("arwdDxt", ""),
            "s" => ("rwU", ""),
            "n" => ("UC", ""),
            "d" => ("CTc", "Tc"),
            "f" => ("X", "X"),
            "T" or "l" => ("U", "U"),
            _ => ("U", ""),
        };
        return ofAll is "" ? [Right(owner, ofOwner, owner)] : [Right("", ofAll, owner), Right(owner, ofOwner, owner)];
    }

    /// <summary>Those that <c>public</c> has in a new database. With any other, a dump would revoke them.</summary>
    private static object?[] RightsOnPublic(string owner) => [Right(owner, "UC", owner), Right("", "U", owner)];

    private static string Right(string holder, string letters, string owner) =>
        $"{(holder is "" ? "" : PgNames.Quoted(holder))}={letters}/{PgNames.Quoted(owner)}";

    private static bool HasRule(PgRelation relation) => relation is PgView or PgTable { IsMaterializedView: true };

    private static IEnumerable<object?[]> Classes(PgCatalog catalog)
    {
        var checks = catalog.Constraints.OfType<PgConstraint.Check>().ToLookup(PgRelation (check) => check.Table);

        // PostgreSQL keeps foreign keys by triggers, so tools look for them only in tables that have some.
        var related = catalog.Constraints.OfType<PgConstraint.ForeignKey>().Select(PgRelation (key) => key.Table).ToHashSet();
        related.UnionWith(catalog.Objects.OfType<PgTrigger>().Select(trigger => trigger.Table));
        return catalog.Relations.Select(one => Row(
            one.Oid, one.Name, OidOf(one.Schema), RowTypeOf(one), RoutineTables.OidOfUser(MaterializedViews.OwningUserOf(one, catalog), catalog),
            one is PgIndex index ? MethodOf(index.Declared.Method) : one.Kind is "r" or "m" ? Heap : 0,
            (one as PgTable)?.Records ?? -1, one is PgTable { Indexes.Count: > 0 }, one.IsInTemporarySchema ? "t" : "p", one.Kind,
            (one as PgTable)?.Columns.Count ?? (one as PgIndex)?.Parts.Length ?? one.Shape.Count(), checks[one].Count(), HasRule(one),
            related.Contains(one) || (one is PgTable table && catalog.Index.IsReferenced(table)),
            PgPolicy.SecurityOf(one) is { IsEnabled: true }, PgPolicy.SecurityOf(one) is { IsForced: true },
            one is not PgTable { IsPopulated: false }, PublicationTables.IdentityOf(one)));

        // Tools tell tables and views from indexes by this.
        static long RowTypeOf(PgRelation one) => one is PgIndex or PgSequence ? 0 : OidOf($"{one.Home.Database}/type/{one.StoredName}");
    }

    private static object?[] RowOf(PgConstraint one)
    {
        var key = one as PgConstraint.ForeignKey;
        return
        [
            one.Oid, one.Name, OidOf(one.Schema), one.Kind, one.Deferral != Deferral.NotDeferrable, one.Deferral == Deferral.InitiallyDeferred, one.IsValid,
            one.Table.Oid, 0, one.Index?.Oid ?? 0, key?.Parent.Oid ?? 0, LetterOf(key?.Declared.OnUpdate), LetterOf(key?.Declared.OnDelete),
            key is null ? " " : key.Declared.MatchesFully ? "f" : "s", one is not PgConstraint.Check, one.Columns.Select(one.Table.NumberOf),
            key?.Declared.ParentColumns.Select(key.Parent.NumberOf), one is PgConstraint.Check ? ExpressionTree.Of(one) : null,
        ];

        static string LetterOf(ReferentialAction? action) => action is { } given ? PgConstraint.ForeignKey.Describe(given).Letter : " ";
    }

    private static (long Oid, int Method, string Name, bool IsDefault) ClassOf(PgIndex index, IndexPart part, PgContext context)
    {
        var usual = index.Table.Definition.Declaration is null ? AnyClass
            : PgIndex.DefaultClassOf(new ExpressionPrinter(index.Table, context, isPretty: false).TypeOf(part));
        var name = part.OperatorClass ?? usual;
        return (OidOf($"{Own}/{index.Declared.Method}/{name}"), MethodOf(index.Declared.Method), name, name == usual);
    }

    private static IEnumerable<object?[]> Comments(PgCatalog catalog) =>
    [
        .. catalog.Routines.Values.Select(one => Row(one.Oid, RoutineTables.ClassOid, 0, one.Comment)),
        .. catalog.Schemas.Select(schema => Row(OidOf(schema), Dependencies.Schemas, 0, catalog.CommentOf(schema))),
        .. PgPolicy.Comments(catalog),
        .. catalog.Objects.Select(one => Row(
            one.Oid, Dependencies.ClassOf(one), 0, one is PgTable table && catalog.IsForDump ? DumpedOptions.Comment(table.Definition) : one.Comment)),
        .. catalog.Relations.SelectMany(one => one.DeclaredColumns.Select(its => Row(one.Oid, Dependencies.Relations, its.Number, its.Column.Comment))),
    ];
}
