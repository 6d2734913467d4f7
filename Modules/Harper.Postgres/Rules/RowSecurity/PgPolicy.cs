using System.Globalization;
using Harper.Core.Schema;
using static Harper.Core.Sql.Postgres.CatalogTable;

namespace Harper.Core.Sql.Postgres;

/// <summary>A policy as the catalog shows it.</summary>
internal sealed record PgPolicy(PgTable Table, PolicyDeclaration Declared, int Number)
{
    private const int CatalogOid = 3256;

    /// <summary>The values of <c>polcmd</c>, in the order of <see cref="PolicyCommand"/>.</summary>
    private const string CommandLetters = "*rawd";

    public static CatalogTable[] Tables =>
    [
        new("pg_policies", "*schemaname:name *tablename:name *policyname:name *permissive:text *roles:_name *cmd:text *qual:text *with_check:text",
            context => AllIn(context.Catalog).Select(policy => policy.ViewRow(context))),
        new("pg_policy", "*oid *polname:name *polrelid *polcmd:char *polpermissive:bool *polroles:_oid *polqual:text *polwithcheck:text",
            context => AllIn(context.Catalog).Select(policy => policy.CatalogRow(context)))
        { Oid = CatalogOid },
    ];

    private long Oid => PgCatalog.OidOf($"{Table.Oid}/policy/{Declared.Name}");

    public static RowSecurity? SecurityOf(PgRelation relation) => (relation as PgTable)?.Definition.Declaration?.RowSecurity;

    public static IEnumerable<object?[]> Comments(PgCatalog catalog) =>
        AllIn(catalog).Select(policy => Row(policy.Oid, CatalogOid, 0, policy.Declared.Comment));

    /// <summary>Tools look the roles of policies up in <c>pg_roles</c>, which already has the session's user.</summary>
    public static IEnumerable<string> OtherRoles(PgCatalog catalog) =>
        AllIn(catalog).SelectMany(policy => policy.Declared.Roles).Where(role => role != catalog.Settings.User);

    /// <summary>The condition that a value of <c>polqual</c> or <c>polwithcheck</c> names: see <see cref="ExpressionTree"/>.</summary>
    public static PolicyCondition? ConditionOf(PgTable table, string tree) => (
        from policy in Of(table)
        from condition in new[] { policy.Declared.Using, policy.Declared.Check }
        where policy.TreeOf(condition) == tree
        select condition).FirstOrDefault();

    private static IEnumerable<PgPolicy> AllIn(PgCatalog catalog) => catalog.Tables.SelectMany(Of);

    private static IEnumerable<PgPolicy> Of(PgTable table) =>
        (SecurityOf(table)?.Policies ?? []).Select((policy, number) => new PgPolicy(table, policy, number));

    private string? TreeOf(PolicyCondition? condition) => condition is null ? null
        : string.Create(CultureInfo.InvariantCulture, $"{(condition == Declared.Using ? "using" : "check")}{Number} {Table.Oid}");

    private object?[] CatalogRow(PgContext context) =>
    [
        Oid, Declared.Name, Table.Oid, CommandLetters.Substring((int)Declared.Command, 1), !Declared.IsRestrictive,
        Declared.Roles.Select(role => RoutineTables.OidOfUser(role, context.Catalog)).DefaultIfEmpty(), TreeOf(Declared.Using), TreeOf(Declared.Check),
    ];

    private object?[] ViewRow(PgContext context)
    {
        var printer = new ExpressionPrinter(Table, context, isPretty: false);
        return
        [
            Table.Schema, Table.Name, Declared.Name, Declared.IsRestrictive ? "RESTRICTIVE" : "PERMISSIVE",
            Declared.Roles.DefaultIfEmpty("public").ToArray<object?>(), Declared.Command.ToString().ToUpperInvariant(),
            Declared.Using is null ? null : printer.Print(Declared.Using.Sql), Declared.Check is null ? null : printer.Print(Declared.Check.Sql),
        ];
    }
}
