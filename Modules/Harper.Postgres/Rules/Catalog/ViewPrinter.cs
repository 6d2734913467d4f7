namespace Harper.Core.Sql.Postgres;

internal static class ViewPrinter
{
    public static string Print(PgView view, PgCatalog catalog) => $" {view.Declared.Query};";
}
