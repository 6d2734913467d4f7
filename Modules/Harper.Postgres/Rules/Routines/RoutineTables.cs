using Harper.Core.Schema;
using static Harper.Core.Sql.Postgres.CatalogTable;

namespace Harper.Core.Sql.Postgres;

/// <summary>The rows that describe routines in <c>pg_catalog</c> and <c>information_schema</c>.</summary>
internal static class RoutineTables
{
    public const int ClassOid = 1255;
    public const double DefaultCost = 100, DefaultRows = 1000;

    private const int InternalOid = 12, SqlOid = 14, PlPgSqlOid = 13_000;

    public static IEnumerable<CatalogTable> All =>
    [
        new("pg_proc", "*oid *proname:name *pronamespace *proowner *prolang *procost:float4 *prorows:float4 *provariadic prosupport:regproc "
            + "*prokind:char *prosecdef:bool *proleakproof:bool *proisstrict:bool *proretset:bool *provolatile:char *proparallel:char "
            + "*pronargs:int2 *pronargdefaults:int2 *prorettype *proargtypes:oidvector *proallargtypes:_oid *proargmodes:_char *proargnames:_text "
            + "*proargdefaults:text protrftypes:_oid *prosrc:text probin:text *prosqlbody:text *proconfig:_text *proacl:_text",
            all => PgProcedure.All.Select(RowOf).Concat(all.Catalog.Routines.Values.Select(one => RowOf(one, all))))
        { Oid = ClassOid },
        new("pg_language", "*oid *lanname:name lanowner:oid=10 *lanispl:bool *lanpltrusted:bool lanplcallfoid laninline lanvalidator lanacl:_text",
            _ => [[InternalOid, "internal", false, false], [SqlOid, "sql", false, true], [PlPgSqlOid, "plpgsql", true, true]]),
        new("routines", "*specific_catalog:name *specific_schema:name *specific_name:name *routine_catalog:name *routine_schema:name "
            + "*routine_name:name *routine_type:varchar *data_type:varchar *type_udt_name:name *routine_body:varchar *routine_definition:varchar "
            + "*external_language:varchar *is_deterministic:varchar *is_null_call:varchar *security_type:varchar",
            all => all.Catalog.Routines.Values.Select(one => StandardRowOf(one, all))),
        new("parameters", "*specific_catalog:name *specific_schema:name *specific_name:name *ordinal_position:int4 *parameter_mode:varchar "
            + "*parameter_name:name *data_type:varchar character_maximum_length:int4? numeric_precision:int4? numeric_scale:int4? *udt_name:name "
            + "*parameter_default:varchar", all => all.Catalog.Routines.Values.SelectMany(one => ParametersOf(one, all))),
    ];

    /// <summary>The other users who own SECURITY DEFINER routines. A dump must name them, or a restore would change whose rights apply.</summary>
    public static IEnumerable<string> OtherOwners(PgCatalog catalog) =>
        catalog.Routines.Values.Select(one => OwnerOf(one.Declared, catalog)).Except([catalog.Settings.User]);

    public static long OidOfUser(string name, PgCatalog catalog) => name == catalog.Settings.User ? PgCatalog.UserOid : PgCatalog.OidOf($"user/{name}");

    /// <summary>The rows of <c>pg_depend</c> from and to routines.</summary>
    public static IEnumerable<object?[]> DependenciesIn(PgCatalog catalog)
    {
        var byId = catalog.Routines.Values.ToLookup(one => (one.Home.Database, one.Declared.Id));
        if (byId.Count == 0) return [];
        var calls =
            from listed in catalog.Objects.Concat(catalog.Routines.Values)
            let one = listed is PgTable { IsMaterializedView: true } table ? MaterializedViews.ViewOf(table, catalog)! : listed
            from called in CalledBy(one).Distinct().SelectMany(id => byId[(one.Home.Database, id)])
            let kind = one switch { PgView => Dependencies.Rules, PgRoutine => ClassOid, _ => Dependencies.ClassOf(one) }
            select Row(kind, one.Oid, 0, ClassOid, called.Oid, 0, "n");
        return calls.Concat(
            from routine in catalog.Routines.Values
            from used in UsedBy(routine, catalog)
            select Row(ClassOid, routine.Oid, 0, used.Class, used.Oid, 0, "n"));
    }

    private static IEnumerable<string> CalledBy(PgObject one) => one switch
    {
        PgRoutine routine => routine.Declared.RequiredRoutines,
        PgTrigger trigger => trigger.Declared.RequiredRoutines,
        PgUserType { Declared: DomainDeclaration domain } => RoutineReferences.IdsIn(domain.Default),
        PgUserType.Check check => RoutineReferences.IdsIn(check.Declared.Condition.Text),
        PgView view => view.Declared.RequiredRoutines,
        PgDefault value => RoutineReferences.IdsIn(value.Column.Generated?.Text ?? value.Column.Default),
        PgIndex index => (index.Declared.Routines ?? []).Select(routine => routine.Id),
        PgConstraint constraint => RoutineReferences.IdsIn(
            constraint.Table.Definition.Declaration?.OwnChecks.FirstOrDefault(check => check.Name == constraint.Name)?.Condition.Text),
        _ => [],
    };

    private static IEnumerable<(int Class, long Oid)> UsedBy(PgRoutine routine, PgCatalog catalog)
    {
        yield return (Dependencies.Schemas, PgCatalog.OidOf(routine.Schema));
        foreach (var type in routine.Declared.Parameters.Select(one => one.Type).Append(routine.Declared.Result).Distinct())
            if (type.IsUserDefined) yield return (Dependencies.Types, routine.TypeOf(type, catalog).Oid);
        foreach (var name in routine.Declared.Relations)
            if (catalog.Find([new(routine.Home.Database), new(name)]) is { } relation) yield return (Dependencies.Relations, relation.Oid);
    }

    private static string OwnerOf(RoutineDeclaration routine, PgCatalog catalog) => routine.IsSecurityDefiner ? routine.Owner : catalog.Settings.User;

    private static object?[] RowOf(PgProcedure known) =>
    [
        known.Oid, known.Name, PgCatalog.OwnOid, PgCatalog.UserOid, InternalOid, 1, 0, 0, "f", false, false, true, false, "s", "s",
        known.Arguments.Split(',').Length, 0, known.Result, null, null, null, null, null, known.Name, null, null, null,
    ];

    private static object?[] RowOf(PgRoutine routine, PgContext context)
    {
        var (declared, catalog, printer) = (routine.Declared, context.Catalog, new RoutinePrinter(routine, context));
        var (parameters, owner) = (declared.Parameters, OwnerOf(declared, catalog));
        var variadic = parameters.FirstOrDefault(one => one.Mode == ParameterMode.Variadic);
        var defaults = parameters.Select(printer.DefaultOf).OfType<string>().ToList();
        var hasModes = parameters.Any(one => one.Mode != ParameterMode.In);
        return
        [
            routine.Oid, routine.Name, PgCatalog.OidOf(routine.Schema), OidOfUser(owner, catalog), declared.Language == "sql" ? SqlOid : PlPgSqlOid,
            declared.Cost ?? DefaultCost, declared.ReturnsSet ? declared.Rows ?? DefaultRows : 0,
            variadic is null ? 0 : OidOf(RoutineTypes.ElementOf(variadic.Type)),
            declared.Kind[..1], declared.IsSecurityDefiner, declared.IsLeakproof, declared.SkipsNulls, declared.ReturnsSet,
            LetterOf(declared.Volatility), declared.Parallel[..1], declared.Inputs.Count(), defaults.Count, OidOf(declared.Result),
            declared.Inputs.Select(one => OidOf(one.Type)),
            hasModes ? parameters.Select(one => OidOf(one.Type)) : null,
            hasModes ? ListOf(parameters.Select(one => one.Mode == ParameterMode.InOut ? "b" : LetterOf(one.Mode))) : null,
            parameters.Any(one => one.Name is not "") ? ListOf(parameters.Select(one => one.Name)) : null,
            defaults is [] ? null : string.Join(", ", defaults),
            declared.HasStandardBody ? "" : declared.Body, printer.StandardBody,
            declared.Settings is [] ? null : ListOf(declared.Settings.Select(one => $"{one.Name}={one.Value}")),
            declared.Grantees is { } users ? ListOf(users.Prepend(owner).Distinct().OrderBy(user => user is not "").Select(Privilege)) : null,
        ];

        int OidOf(RoutineType type) => routine.TypeOf(type, catalog).Oid;

        string Privilege(string user) => $"{(user is "" ? "" : PgNames.Quoted(user))}=X/{PgNames.Quoted(owner)}";
    }

    private static object?[] ListOf(IEnumerable<string> items) => [.. items];

    private static string LetterOf(Enum value) => value.ToString()[..1].ToLowerInvariant();

    private static string DataTypeOf(PgType type) => type.Element is not null ? "ARRAY" : type.Database is null ? type.ToString() : "USER-DEFINED";

    private static object?[] StandardRowOf(PgRoutine routine, PgContext context)
    {
        var (declared, database) = (routine.Declared, context.Settings.Database);
        var result = declared.IsProcedure ? null : routine.TypeOf(declared.Result, context.Catalog);
        return
        [
            database, routine.Schema, $"{routine.Name}_{routine.Oid}", database, routine.Schema, routine.Name, declared.Kind.ToUpperInvariant(),
            result is null ? null : DataTypeOf(result), result?.Name, declared.Language == "sql" ? "SQL" : "EXTERNAL",
            declared.HasStandardBody ? "" : declared.Body, declared.Language.ToUpperInvariant(),
            declared.Volatility == RoutineVolatility.Immutable ? "YES" : "NO", declared.IsProcedure ? null : declared.SkipsNulls ? "YES" : "NO",
            declared.IsSecurityDefiner ? "DEFINER" : "INVOKER",
        ];
    }

    private static IEnumerable<object?[]> ParametersOf(PgRoutine routine, PgContext context) => routine.Declared.Parameters.Select((one, index) =>
    {
        var type = routine.TypeOf(one.Type, context.Catalog);
        return Row(
            context.Settings.Database, routine.Schema, $"{routine.Name}_{routine.Oid}", index + 1, (one.IsInput ? "IN" : "") + (one.IsOutput ? "OUT" : ""),
            one.Name is "" ? null : one.Name, DataTypeOf(type), type.Name, new RoutinePrinter(routine, context).DefaultOf(one));
    });
}
