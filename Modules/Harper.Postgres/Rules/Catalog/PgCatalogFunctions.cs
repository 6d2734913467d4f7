using Harper.Core.Permissions;
using Harper.Core.Sql.Functions;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>The functions that tell of the session and of the catalog.</summary>
internal static class PgCatalogFunctions
{
    public static IEnumerable<PgFunction> All =>
        from function in (PgFunction[])[.. OfSession, .. OfObjects, .. OfDefinitions, .. Privileges("text"), .. Privileges("oid")]
        select function with { Volatility = function.Volatility ?? Volatility.Stable, IsLocal = true };

    private static IEnumerable<PgFunction> OfSession =>
    [
        Strict("version", "> text", _ => $"PostgreSQL {PgSettings.Version} (Harper for .NET)"),
        Strict("current_user current_role user", "> name", a => a.Context.Settings.CurrentUser) with { ReadsSession = true },
        Strict("session_user", "> name", a => a.Context.Settings.User) with { ReadsSession = true },
        Strict("current_database current_catalog", "> name", a => a.Context.Settings.Database),
        Strict("current_schema", "> name", a => a.Context.Catalog.NamesOfPath.FirstOrDefault()),
        Strict("current_schemas", "bool > _name", a =>
            a[0] is true ? ImplicitSchemas(a.Context.Catalog).Union(a.Context.Catalog.NamesOfPath) : a.Context.Catalog.NamesOfPath),
        Strict("current_setting", "text bool? > text", a => a[1] is true ? a.Context.Settings.Find(a.Text(0)) : a.Context.Settings[a.Text(0)]) with
        { ReadsSession = true },
        Lax("set_config", "text text bool > text", a => a.Context.Set!(a.Text(0), a[1] as string, a[2] is true)) with { Volatility = Volatility.Volatile },
        .. NotificationFunctions.All,
        Strict("pg_trigger_depth", "> int4", a => a.Context.Trigger.Depth),
        Strict("pg_backend_pid", "> int4", a => a.Context.Settings.ProcessId),
        Strict("pg_is_in_recovery pg_is_wal_replay_paused", "> bool", _ => false),
        Strict("pg_my_temp_schema", "> oid", a => a.Context.Catalog.HasTemporary ? PgCatalog.OidOf(TemporaryObjects.SchemaName) : 0),
        Strict("pg_is_other_temp_schema", "oid > bool", _ => false),
        Strict("pg_advisory_unlock_all", "> void", _ => ""),
        Strict("pg_client_encoding getdatabaseencoding", "> name", _ => "UTF8"),
        Strict("pg_encoding_to_char", "int4 > name", a => a.Whole(0) == 6 ? "UTF8" : throw PgError.NotServed("an encoding other than UTF8")),
        Rows("pg_get_keywords", "> word:text catcode:char", _ => PgNames.Reserved.Order(StringComparer.Ordinal).Select(word => new object?[] { word, "R" })),
    ];

    private static IEnumerable<PgFunction> OfObjects =>
    [
        .. RoutineFunctions.All,
        .. PublicationTables.Functions,
        Lax("pg_typeof", "any > regtype", a => a.Types[0].Oid),
        Lax("format_type", "oid int4 > text", a => a[0] is null ? null
            : a.Context.Catalog.TypeOf(a.Whole(0)) is { } type ? a.Context.Catalog.NameOf(type, a[1] is null ? null : (int)a.Whole(1))
            : a.Whole(0) == 0 ? "-" : "???"),
        .. new[] { PgType.Regclass, PgType.Regtype, PgType.Regnamespace }
            .Select(type => Strict($"to_{type}", $"text > {type}", a => a.Context.Catalog.FindOid(a.Text(0), type))),
        Strict("pg_get_userbyid", "oid > name", a => a.Whole(0) == PgCatalog.UserOid ? a.Context.Settings.User
            : RoutineTables.OtherOwners(a.Context.Catalog).Concat(MaterializedViews.OtherOwners(a.Context.Catalog))
                .FirstOrDefault(name => RoutineTables.OidOfUser(name, a.Context.Catalog) == a.Whole(0))
                ?? $"unknown (OID={a.Whole(0)})"),
        Strict("pg_table_is_visible", "oid > bool", a => RelationOf(a, 0) is { } relation ? a.Context.Catalog.IsVisible(relation) : null),
        Strict("pg_type_is_visible", "oid > bool", a => a.Context.Catalog.TypeOf(a.Whole(0)) is not { } type || a.Context.Catalog.IsVisible(type)),
        Strict("pg_collation_is_visible pg_opclass_is_visible pg_opfamily_is_visible", "oid > bool", _ => true),
        Strict("pg_indexam_has_property", "oid text > bool", a => a.Text(1) == "can_order" ? a.Whole(0) == RelationTables.MethodOf("btree")
            : throw PgError.NotServed($"the property {a.Text(1)} of an index method")),
        Strict("obj_description", "oid name? > text", a => a.Context.Catalog.ObjectOf(a.Whole(0))?.Comment
            ?? a.Context.Catalog.Routines.GetValueOrDefault(a.Whole(0))?.Comment
            ?? a.Context.Catalog.Schemas.Where(name => PgCatalog.OidOf(name) == a.Whole(0)).Select(a.Context.Catalog.CommentOf).FirstOrDefault()),
        Strict("col_description", "oid int4 > text", a =>
            RelationOf(a, 0)?.DeclaredColumns.Where(one => one.Number == a.Whole(1)).Select(one => one.Column.Comment).FirstOrDefault()),
        Strict("shobj_description", "oid name > text", a => a.Context.Catalog.WholeDatabases.Where(name => PgCatalog.OidOf(name) == a.Whole(0))
            .Select(name => a.Context.Catalog.SchemaOf(name).Database.Comment).FirstOrDefault()),
        Strict("acldefault", "char oid > _text", a => RelationTables.DefaultRights(a.Text(0), a.Context.Settings.User)),
        Strict("[]", "name int4 > char", a => a.Whole(1) >= 0 && a.Whole(1) < a.Text(0).Length ? a.Text(0).Substring((int)a.Whole(1), 1) : ""),
        Rows("pg_options_to_table", "_text > option_name:text option_value:text", a =>
            a.List(0).OfType<string>().Select(option => option.Split('=', 2)).Select(pair => new object?[] { pair[0], pair.ElementAtOrDefault(1) })),
        Strict("pg_table_size pg_relation_size", "regclass > int8", a => SizeOf(RelationOf(a, 0))),
        Strict("pg_indexes_size", "regclass > int8", a => SizeOfIndexes(RelationOf(a, 0))),
        Strict("pg_total_relation_size", "regclass > int8", a => SizeOf(RelationOf(a, 0)) + SizeOfIndexes(RelationOf(a, 0))),
        Strict("pg_stat_get_numscans", "oid > int8", _ => null), // The scans of an index are not counted.
        Strict("pg_relation_size", "regclass text > int8", _ => throw PgError.NotServed("the size of a fork", "leave out the second argument")),
        Strict("pg_database_size", "any > int8", a =>
            a.Context.Catalog.Tables.Where(table => Names(a, 0, table.Home.Database)).Sum(table => table.Bytes + SizeOfIndexes(table))),
        Strict("pg_size_pretty", "numeric > text", a => Pretty(a.Exact(0).ToDouble())),

        // A node has no partitions or rules, so there is nothing to describe.
        Rows("pg_partition_ancestors", "regclass > regclass", _ => Array.Empty<object>()),
        Strict("pg_get_partkeydef pg_get_statisticsobjdef_columns pg_tablespace_location", "any ... > text", _ => null),
    ];

    /// <summary>These give back the SQL that would declare something.</summary>
    private static IEnumerable<PgFunction> OfDefinitions =>
    [
        Strict("pg_get_triggerdef", "oid bool? > text", a => (a.Context.Catalog.ObjectOf(a.Whole(0)) as PgTrigger)?.Definition(a.Context, a[1] is true)),
        Strict("pg_get_indexdef", "oid int4? bool? > text", a => RelationOf(a, 0) is not PgIndex index ? null
            : a.Whole(1) == 0 ? index.Definition(a.Context, isPretty: a[2] is true)
            : index.Parts.ElementAtOrDefault((int)a.Whole(1) - 1) is { } part ? new ExpressionPrinter(index.Table, a.Context, a[2] is true).Part(part) : ""),
        Strict("pg_get_constraintdef", "oid bool? > text", a =>
            (a.Context.Catalog.ObjectOf(a.Whole(0)) as PgConstraint)?.Definition(a.Context, isPretty: a[1] is true)
            ?? (a.Context.Catalog.ObjectOf(a.Whole(0)) as PgUserType.Check)?.Definition(a.Context, isPretty: a[1] is true)),
        Strict("pg_get_expr", "text oid bool? > text", a => ExpressionTree.Print(a.Text(0), a.Context, isPretty: a[2] is true)),
        Strict("pg_get_viewdef", "regclass any? > text", a =>
            MaterializedViews.ViewOf(RelationOf(a, 0), a.Context.Catalog) is { } view ? ViewPrinter.Print(view, a.Context) : null),
        Strict("pg_get_ruledef", "oid bool? > text", a => RelationOf(a, 0) is PgView view && ViewPrinter.Print(view, a.Context) is { } query
            ? $"CREATE RULE \"_RETURN\" AS\n    ON SELECT TO {a.Context.Catalog.NameOf(view, isShort: true)} DO INSTEAD {query}" : null),
        Strict("pg_get_serial_sequence", "text text > text", a => SerialOf(RelationOf(a, 0), a.Text(1), a.Context.Catalog)),
    ];

    private static long? SizeOf(PgRelation? relation) =>
        relation is PgIndex index ? index.Table.BytesOfIndexes(index.IsServedBy) : (relation as PgTable)?.Bytes;

    private static long? SizeOfIndexes(PgRelation? relation) => relation is PgTable table ? table.BytesOfIndexes(_ => true) : relation is null ? null : 0;

    private static string? SerialOf(PgRelation? table, string column, PgCatalog catalog)
    {
        if (table is null) return null;
        if (table is PgTable stored && stored.Find(column) is null)
            throw PgError.Of("42703", $"column \"{column}\" of relation \"{table.Name}\" does not exist");
        var owned = catalog.SchemaOf(table.Home.Database).SequencesOwnedBy(table.StoredName).FirstOrDefault(one => one.Owner!.Column == column);
        return owned is null ? null : catalog.NameOf(new PgSequence(catalog.HomeOf(table.Home.Database, owned.Name), owned), isShort: false);
    }

    private static IEnumerable<PgFunction> Privileges(string key) => ((string[])["", "name"]).SelectMany(IEnumerable<PgFunction> (user) =>
    [
        Strict("has_table_privilege has_any_column_privilege", $"{user} {key} text > bool", a => Allows(a, Own(a, a.Count - 2), column: null)),
        Strict("has_column_privilege", $"{user} {key} any text > bool", a => Allows(a, Own(a, a.Count - 3), a[a.Count - 2])),
        Strict("has_schema_privilege has_database_privilege", $"{user} {key} text > bool", a =>
            a.Context.Catalog.Schemas.Any(schema => Names(a, Own(a, a.Count - 2), schema)
                && Wanted(a).Any(word => word is "usage" or "connect" || (word is "temp" or "temporary" && a.Context.Catalog.Sight.MayCreateTemporary)
                    || (word == "create" && MayCreateIn(schema, a.Context.Catalog))))),
    ]);

    private static string[] ImplicitSchemas(PgCatalog catalog) => catalog.HasTemporary ? [TemporaryObjects.SchemaName, PgCatalog.Own] : [PgCatalog.Own];

    private static bool MayCreateIn(string schema, PgCatalog catalog) => catalog.SchemasOf([new(schema), default]).Any(home =>
        home.Database is not (PgCatalog.Own or PgCatalog.Standard) && (catalog.Sight.SuperUser || catalog.Sight.MayStructure(new(home.Database))));

    private static int Own(PgArguments a, int place) =>
        place == 0 || a.Text(0) == a.Context.Settings.User ? place : throw PgError.NotServed("asking for the privileges of another user");

    private static bool Names(PgArguments a, int place, string schema) =>
        a[place] is string name ? (name == PgCatalog.PublicName ? a.Context.Catalog.Public : name) == schema : a.Whole(place) == PgCatalog.OidOf(schema);

    private static string[] Wanted(PgArguments a) => PgNames.Split(a.Text(a.Count - 1), ',');

    private static PgRelation? RelationOf(PgArguments a, int place) =>
        a.Context.Catalog.Find(a[place] is string name ? a.Context.Catalog.OidOf(name, PgType.Regclass) : a.Whole(place));

    private static bool? Allows(PgArguments a, int place, object? column)
    {
        if (RelationOf(a, place) is not { } relation) return null;
        var granted = (relation as PgTable)?.Permission.Granted ?? Grants.Read;
        if (column is not null && relation is PgTable table)
        {
            if ((column is string name ? table.Find(name) : table.Columns.ElementAtOrDefault((int)PgValue.Long(column) - 1)) is not { } found) return null;
            granted &= ~table.Permission.Missing(found.Name, found.Attribute.IsPrimaryKey, granted);
        }

        return Wanted(a).Any(word =>
            (granted & word switch { "select" => Grants.Read, "insert" => Grants.Insert, "update" => Grants.Update, "delete" => Grants.Delete, _ => 0 }) != 0);
    }

    private static string Pretty(double size)
    {
        var (units, unit) = ((string[])["bytes", "kB", "MB", "GB", "TB", "PB"], 0);
        for (; Math.Abs(size) >= 10_239.5 && unit < units.Length - 1; unit++) size /= 1024;
        return $"{Math.Round(size, MidpointRounding.AwayFromZero)} {units[unit]}";
    }
}
