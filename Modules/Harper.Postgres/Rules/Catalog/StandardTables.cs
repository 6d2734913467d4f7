using System.Globalization;
using Harper.Core.Schema;
using static Harper.Core.Sql.Postgres.CatalogTable;

namespace Harper.Core.Sql.Postgres;

/// <summary>The tables of <c>information_schema</c>.</summary>
internal static class StandardTables
{
    private const string Table = "*table_catalog:name *table_schema:name *table_name:name";
    private const string Constraint = "*constraint_catalog:name *constraint_schema:name *constraint_name:name";
    private const int MostBytesOfText = 1 << 30, MostBytesOfLetter = 4, DigitsOfSecond = 6;

    public static IEnumerable<CatalogTable> All => [.. OfRelations, .. OfConstraints];

    private static CatalogTable[] OfRelations =>
    [
        new("schemata", "*catalog_name:name *schema_name:name *schema_owner:name default_character_set_name:name sql_path:varchar",
            all => all.Catalog.Schemas.Select(schema => Row(all.Settings.Database, schema, all.Settings.User))),
        new("tables", $"{Table} *table_type:varchar self_referencing_column_name:name reference_generation:varchar user_defined_type_catalog:name "
            + "user_defined_type_schema:name user_defined_type_name:name *is_insertable_into:varchar is_typed:varchar=NO commit_action:varchar",
            all => TablesAndViews(all).Select(one => Row([.. NameOf(all, one), TableTypeOf(one), Word(one is PgTable)]))),
        new("columns", $"{Table} *column_name:name *ordinal_position:int4 *column_default:varchar *is_nullable:varchar *data_type:varchar "
            + "*character_maximum_length:int4 *character_octet_length:int4 *numeric_precision:int4 *numeric_precision_radix:int4 *numeric_scale:int4 "
            + "*datetime_precision:int4 interval_type:varchar interval_precision:int4? character_set_catalog:name character_set_schema:name "
            + "character_set_name:name *collation_catalog:name *collation_schema:name *collation_name:name *domain_catalog:name *domain_schema:name "
            + "*domain_name:name *udt_catalog:name *udt_schema:name *udt_name:name *is_identity:varchar *identity_generation:varchar *identity_start:varchar "
            + "*identity_increment:varchar *identity_maximum:varchar *identity_minimum:varchar *identity_cycle:varchar *is_generated:varchar "
            + "*generation_expression:varchar *is_updatable:varchar",
            all => TablesAndViews(all).SelectMany(one => one.Shape.Select((column, place) => RowOf(all, one, column, place + 1))))
        { NeedsSamples = true },
        new("views", $"{Table} *view_definition:varchar check_option:varchar=NONE is_updatable:varchar=NO is_insertable_into:varchar=NO",
            all => all.Catalog.Relations.OfType<PgView>().Select(view => Row([.. NameOf(all, view), ViewPrinter.Print(view, all)]))),
        new("sequences", "*sequence_catalog:name *sequence_schema:name *sequence_name:name *data_type:varchar *numeric_precision:int4 "
            + "numeric_precision_radix:int4=2 numeric_scale:int4 *start_value:varchar *minimum_value:varchar *maximum_value:varchar *increment:varchar "
            + "*cycle_option:varchar", all =>
            from one in all.Catalog.Relations.OfType<PgSequence>()
            where !IsOfIdentity(one, all.Catalog)
            let options = OptionsOf(one.Declared)
            select Row([.. NameOf(all, one), one.Type.ToString(), 8 * one.Type.Length, options[0], options[3], options[2], options[1], options[4]])),
        new("character_sets", "character_set_catalog:name character_set_schema:name character_set_name:name=UTF8", _ => [[]]),
        .. UserTypeTables.Standard,
        TriggerTables.Standard,
    ];

    private static CatalogTable[] OfConstraints =>
    [
        new("table_constraints", $"{Constraint} {Table} *constraint_type:varchar *is_deferrable:varchar *initially_deferred:varchar enforced:varchar=YES",
            all => all.Catalog.Constraints.Where(one => one.Kind != "t").Select(one => Row(
            [
                .. NameOf(all, one), .. NameOf(all, one.Table), one.Title, Word(one.Deferral != Deferral.NotDeferrable),
                Word(one.Deferral == Deferral.InitiallyDeferred),
            ]))),
        new("key_column_usage", $"{Constraint} {Table} *column_name:name *ordinal_position:int4 *position_in_unique_constraint:int4", all =>
            from one in all.Catalog.Constraints
            where one is not PgConstraint.Check
            from column in one.Columns.Index()
            select Row([.. NameOf(all, one), .. NameOf(all, one.Table), column.Item, column.Index + 1, PlaceInParent(one, column.Index)])),
        new("constraint_column_usage", $"{Table} *column_name:name {Constraint}", all =>
            from one in all.Catalog.Constraints
            let key = one as PgConstraint.ForeignKey
            from column in key?.Declared.ParentColumns ?? one.Columns
            select Row([.. NameOf(all, key?.Parent ?? one.Table), column, .. NameOf(all, one)])),
        new("referential_constraints", $"{Constraint} *unique_constraint_catalog:name *unique_constraint_schema:name *unique_constraint_name:name "
            + "*match_option:varchar *update_rule:varchar *delete_rule:varchar",
            all => all.Catalog.Constraints.OfType<PgConstraint.ForeignKey>().Select(key => Row(
            [
                .. NameOf(all, key), all.Settings.Database, all.Catalog.ListedName(key.Parent.Schema),
                key.Index is { IsConstraint: true } parent ? parent.Name : null, key.Declared.MatchesFully ? "FULL" : "NONE",
                PgConstraint.ForeignKey.Describe(key.Declared.OnUpdate).Words, PgConstraint.ForeignKey.Describe(key.Declared.OnDelete).Words,
            ]))),
        new("check_constraints", $"{Constraint} *check_clause:varchar", all => all.Catalog.Constraints.OfType<PgConstraint.Check>()
            .Select(check => Row([.. NameOf(all, check), check.Definition(all, isPretty: false)["CHECK ".Length..]]))
            .Concat(UserTypeTables.Checks(all).Select(check =>
                Row(all.Settings.Database, check.Schema, check.Declared.Name, $"({check.Condition(all, isPretty: false)})")))),
    ];

    private static string Word(bool truth) => truth ? "YES" : "NO";

    private static IEnumerable<PgRelation> TablesAndViews(PgContext all) =>
        all.Catalog.Relations.Where(one => one is PgTable { IsMaterializedView: false } or PgView);

    private static string TableTypeOf(PgRelation one) => one.IsInTemporarySchema ? "LOCAL TEMPORARY" : one is PgView ? "VIEW" : "BASE TABLE";

    private static object?[] NameOf(PgContext all, PgRelation relation) => [all.Settings.Database, relation.Schema, relation.Name];

    private static object?[] NameOf(PgContext all, PgConstraint constraint) => [all.Settings.Database, constraint.Schema, constraint.Name];

    private static bool IsOfIdentity(PgSequence sequence, PgCatalog catalog) => sequence.Declared.Owner is { } owner
        && catalog.SchemaOf(sequence.Home.Database).Table(owner.Table)?.Find(owner.Column) is { Identity: not IdentityKind.None };

    private static int? PlaceInParent(PgConstraint one, int place) => one is PgConstraint.ForeignKey { Index: { } parent } key
        ? Array.FindIndex(parent.Parts, part => part.Column == key.Declared.ParentColumns[place]) + 1 : null;

    private static object?[] OptionsOf(SequenceDeclaration? sequence) => sequence is null ? [null, null, null, null, "NO"] :
    [
        .. new[] { sequence.Start, sequence.Increment, sequence.Most, sequence.Least }.Select(number => number.ToString(CultureInfo.InvariantCulture)),
        Word(sequence.Cycles),
    ];

    private static object?[] RowOf(PgContext all, PgRelation relation, PgAttribute column, int number)
    {
        var (type, identity) = (column.Type, column.Declared?.Identity ?? IdentityKind.None);
        var domain = column.Sized?.Domain is { } stored ? all.Catalog.SchemaOf(relation.Home.Database).Domain(stored) : null;
        var declared = column.DeclaredTypeIn(relation);
        object?[] collation = column.Declared?.Collation is { } name ? [all.Settings.Database, PgCatalog.Own, name] : [null, null, null];
        var isComputed = column.Declared?.Generated is not null;
        var expression = PgDefault.ExpressionOf(column.Declared) is { } text
            ? new ExpressionPrinter((PgTable)relation, all, isPretty: false).Print(text, type) : null;
        return
        [
            .. NameOf(all, relation), column.Name, number, isComputed ? null : expression, Word(!column.IsRequired && domain is not { IsRequired: true }),
            type.Element is not null ? "ARRAY" : type.Database is not null ? "USER-DEFINED" : type.ToString(), .. SizesOf(column),
            .. collation, .. domain is null ? new object?[3] : UserTypeTables.NameOf(all, declared),
            .. UserTypeTables.NameOf(all, domain is null ? declared : type), Word(identity != IdentityKind.None),
            identity switch { IdentityKind.Always => "ALWAYS", IdentityKind.ByDefault => "BY DEFAULT", _ => null },
            .. OptionsOf(identity == IdentityKind.None ? null : all.Catalog.SchemaOf(relation.Home.Database).Sequence(column.Declared!.Sequence!)),
            isComputed || column.IsGenerated ? "ALWAYS" : "NEVER", isComputed ? expression : null, Word(relation is PgTable),
        ];
    }

    /// <summary>The most letters and bytes, the precision with its radix and scale, and the digits after the seconds.</summary>
    public static object?[] SizesOf(PgAttribute column) => (column.Type, column.Sized?.Size) switch
    {
        ({ Form: PgForm.Text }, var size) => [size, size * MostBytesOfLetter ?? MostBytesOfText, null, null, null, null],
        ({ Form: PgForm.Whole } type, _) => [null, null, 8 * type.Length, 2, 0, null],
        ({ Form: PgForm.Float } type, _) => [null, null, type == PgType.Float4 ? 24 : 53, 2, null, null],
        ({ Form: PgForm.Numeric }, var size) => [null, null, size, 10, size is null ? null : column.Sized!.Scale, null],

        // The type Date of an attribute has milliseconds.
        ({ Category: 'D' or 'T' } type, var size) =>
            [null, null, null, null, null, column.Sized is null ? 3 : type == PgType.Date ? 0 : size ?? DigitsOfSecond],
        _ => new object?[6],
    };
}
