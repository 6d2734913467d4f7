using Harper.Core.Schema;
using static Harper.Core.Sql.Postgres.CatalogTable;

namespace Harper.Core.Sql.Postgres;

/// <summary>The catalog rows of composite types, row types and domains.</summary>
internal static class UserTypeTables
{
    private const string DataType = "*data_type:varchar *character_maximum_length:int4 *character_octet_length:int4 *numeric_precision:int4 "
        + "*numeric_precision_radix:int4 *numeric_scale:int4 *datetime_precision:int4";

    private const string Domain = "*domain_catalog:name *domain_schema:name *domain_name:name";
    private const string Udt = "*udt_catalog:name *udt_schema:name *udt_name:name";

    public static IEnumerable<CatalogTable> Standard =>
    [
        new("domains", $"{Domain} {DataType} collation_name:name *domain_default:varchar {Udt}", all =>
            from one in all.Catalog.ListedTypes
            where one.Declared is DomainDeclaration
            let value = ((DomainDeclaration)one.Declared).BaseType
            let type = PgColumnTypes.DeclaredTypeOf(value, one.Home.Database)
            select Row([.. NameOf(all, one.Type), .. Describe(type, value, isArray: false), one.PrintDefault(all), .. NameOf(all, type)])),
        new("domain_constraints", $"*constraint_catalog:name *constraint_schema:name *constraint_name:name {Domain} "
            + "is_deferrable:varchar=NO initially_deferred:varchar=NO",
            all => Checks(all).Select(one => Row([all.Settings.Database, one.Schema, one.Declared.Name, .. NameOf(all, one.Owner.Type)]))),
        new("user_defined_types", "*user_defined_type_catalog:name *user_defined_type_schema:name *user_defined_type_name:name "
            + "user_defined_type_category:varchar=STRUCTURED",
            all => all.Catalog.ListedTypes.Where(one => one.Declared is CompositeDeclaration).Select(one => NameOf(all, one.Type))),
        new("attributes", $"{Udt} *attribute_name:name *ordinal_position:int4 attribute_default:varchar is_nullable:varchar=YES {DataType} "
            + "*attribute_udt_catalog:name *attribute_udt_schema:name *attribute_udt_name:name", all =>
            from one in all.Catalog.Relations.OfType<PgUserType.Relation>()
            from its in one.DeclaredColumns
            let type = PgColumnTypes.DeclaredTypeOf(its.Column.Type, one.Home.Database)
            let described = Describe(type, its.Column.Type, isArray: type.Column is null)
            select Row([.. NameOf(all, one.Owner.Type), its.Column.Name, its.Number, .. described, .. NameOf(all, type)])),
    ];

    public static IEnumerable<PgUserType.Check> Checks(PgContext all) => all.Catalog.Objects.OfType<PgUserType.Check>();

    /// <summary>The database, schema and name of a type.</summary>
    public static object?[] NameOf(PgContext all, PgType type)
    {
        if (type.Database is not { } database) return [all.Settings.Database, PgCatalog.Own, type.Name];
        var (prefix, stored) = type.Column is null ? ("_", type.Element!.Name) : ("", type.Name);
        var home = all.Catalog.HomeOf(database, stored);
        return [all.Settings.Database, all.Catalog.ListedName(home.Schema), prefix + stored[home.Prefix.Length..]];
    }

    /// <summary>The rows of <c>pg_type</c>.</summary>
    public static IEnumerable<object?[]> Types(PgContext all)
    {
        var catalog = all.Catalog;
        var rowTypes =
            from database in catalog.Databases
            let schema = catalog.SchemaOf(database)
            where !catalog.IsPartial || schema.HasExtendedFeatures
            from relation in schema.Tables.Concat<Declaration>(schema.Views)
            where MaterializedViews.OwnerOf(relation.Name) is null
            where !catalog.IsPartial || schema.MentioningType(relation.Name).Any()
            where catalog.Sight.SuperUser || catalog.Find(database, new PgName(relation.Name, true)) is not null
            from row in OfComposite(catalog, database, relation.Name)
            select row;
        return catalog.ListedTypes
            .SelectMany(one => one.Declared is DomainDeclaration domain
                ? OfDomain(all, one, domain) : OfComposite(catalog, one.Home.Database, one.Declared.Name))
            .Concat(rowTypes).DistinctBy(row => row[0]);
    }

    public static IEnumerable<object?[]> Constraints(PgContext all) => Checks(all).Select(one => Row(
        one.Oid, one.Declared.Name, PgCatalog.OidOf(one.Schema), "c", false, false, one.Declared.IsValid, 0, one.Owner.Oid, 0, 0, " ", " ", " ",
        false, null, null, ExpressionTree.Of(one)));

    private static object?[] Describe(PgType type, ColumnType column, bool isArray) =>
    [
        isArray ? "ARRAY" : type.Database is null ? type.ToString() : "USER-DEFINED",
        .. type.HasDomain ? new object?[6] : StandardTables.SizesOf(new PgAttribute("", type) { Sized = column }),
    ];

    /// <summary>A row of <c>pg_type</c> does not show the fields, so they are not resolved.</summary>
    private static object?[][] OfComposite(PgCatalog catalog, string database, string stored)
    {
        var home = catalog.HomeOf(database, stored);
        var name = stored[home.Prefix.Length..];
        var type = PgType.CompositeOf(
            ColumnType.OfComposite(stored, []), name, TypeLookup.OidOf(database, stored), TypeLookup.OidOf(database, stored + "[]"), database, []);
        var relation = catalog.Index.Renumbered.GetValueOrDefault(new(database, stored))?[0] ?? PgCatalog.OidOf($"{database}/{stored}");
        return [SystemTables.RowOf(type, home.Schema, name, relation), SystemTables.RowOf(type.Array, home.Schema, "_" + name)];
    }

    private static IEnumerable<object?[]> OfDomain(PgContext all, PgUserType one, DomainDeclaration domain)
    {
        var (type, value) = (one.Type, domain.BaseType);
        var (own, inherited) = (PgProcedure.OfDomain, PgProcedure.Of(type.Base));
        yield return
        [
            type.Oid, one.Name, PgCatalog.OidOf(one.Schema), type.Length, SystemTables.IsByValue(type), "d", $"{type.Category}", false, 0, 0,
            type.ArrayOrNone?.Oid ?? 0, own[0].Oid, inherited[1].Oid, own[1].Oid, inherited[3].Oid, SystemTables.StorageOf(type.Base),
            domain.IsRequired, PgColumnTypes.DeclaredTypeOf(value, one.Home.Database).Oid, PgColumnTypes.ModifierOf(value.HasDomain ? null : value),
            SystemTables.CollationOf(type), domain.Default is null ? null : ExpressionTree.Of(one), one.PrintDefault(all),
        ];
        if (type.ArrayOrNone is { } array) yield return SystemTables.RowOf(array, one.Schema, "_" + one.Name);
    }
}
