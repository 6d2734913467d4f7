using static Harper.Core.Sql.Postgres.SystemTables;

namespace Harper.Core.Sql.Postgres;

/// <summary>The tables of <c>information_schema</c>.</summary>
internal static class StandardTables
{
    private const string Table = "*table_catalog:name *table_schema:name *table_name:name";
    private const string Constraint = "*constraint_catalog:name *constraint_schema:name *constraint_name:name";

    public static CatalogTable[] All =>
    [
        new("schemata", "*catalog_name:name *schema_name:name *schema_owner:name default_character_set_name:name sql_path:varchar",
            all => all.Schemas.Select(schema => Row(all.Settings.Database, schema, all.Settings.User))),
        new("tables", $"{Table} *table_type:varchar self_referencing_column_name:name reference_generation:varchar user_defined_type_catalog:name "
            + "user_defined_type_schema:name user_defined_type_name:name is_insertable_into:varchar=YES is_typed:varchar=NO commit_action:varchar",
            all => all.Tables.Select(table => Row([.. NameOf(all, table), "BASE TABLE"]))),
        new("columns", $"{Table} *column_name:name *ordinal_position:int4 column_default:varchar *is_nullable:varchar *data_type:varchar "
            + "character_maximum_length:int4? character_octet_length:int4? *numeric_precision:int4 *numeric_precision_radix:int4 *numeric_scale:int4 "
            + "*datetime_precision:int4 interval_type:varchar interval_precision:int4? character_set_catalog:name character_set_schema:name "
            + "character_set_name:name collation_catalog:name collation_schema:name collation_name:name domain_catalog:name domain_schema:name "
            + "domain_name:name *udt_catalog:name udt_schema:name=pg_catalog *udt_name:name is_identity:varchar=NO identity_generation:varchar "
            + "*is_generated:varchar generation_expression:varchar is_updatable:varchar=YES",
            all => all.Tables.SelectMany(table => table.Columns.Select((column, place) => Row(
            [
                .. NameOf(all, table), column.Name, place + 1, column.IsRequired ? "NO" : "YES", column.Type.ToString(), .. PrecisionOf(column.Type),
                all.Settings.Database, column.Type.Name, column.IsGenerated ? "ALWAYS" : "NEVER",
            ]))))
        { NeedsSamples = true },
        new("table_constraints", $"{Constraint} {Table} *constraint_type:varchar is_deferrable:varchar=NO initially_deferred:varchar=NO enforced:varchar=YES",
            all => Keys(all).Select(key => Row([.. NameOf(all, key), .. NameOf(all, key.Table), key.Constraint]))),
        new("key_column_usage", $"{Constraint} {Table} *column_name:name ordinal_position:int4=1 position_in_unique_constraint:int4?",
            all => Keys(all).Select(key => Row([.. NameOf(all, key), .. NameOf(all, key.Table), key.Columns[0].Name]))),
        new("constraint_column_usage", $"{Table} *column_name:name {Constraint}",
            all => Keys(all).Select(key => Row([.. NameOf(all, key.Table), key.Columns[0].Name, .. NameOf(all, key)]))),
        new("character_sets", "character_set_catalog:name character_set_schema:name character_set_name:name=UTF8", _ => [[]]),
        new("referential_constraints", $"{Constraint} unique_constraint_catalog:name unique_constraint_schema:name unique_constraint_name:name "
            + "match_option:varchar update_rule:varchar delete_rule:varchar"),
        new("check_constraints", $"{Constraint} check_clause:varchar"),
        new("views", $"{Table} view_definition:varchar check_option:varchar is_updatable:varchar"),
        new("routines", "specific_name:name routine_catalog:name routine_schema:name routine_name:name routine_type:varchar data_type:varchar"),
        new("sequences", "sequence_catalog:name sequence_schema:name sequence_name:name data_type:varchar"),
    ];

    private static IEnumerable<PgIndex> Keys(PgCatalog all) => all.Indexes.Where(index => index.IsUnique);

    private static object?[] NameOf(PgCatalog all, PgRelation relation) => [all.Settings.Database, relation.Schema, relation.Name];

    private static object?[] PrecisionOf(PgType type) => type.Form switch
    {
        PgForm.Whole => [8 * type.Length, 2, 0, null],
        PgForm.Float => [53, 2, null, null],
        PgForm.Numeric => [null, 10, null, null],
        _ => [null, null, null, type.Form == PgForm.Time ? 3 : null],
    };
}
