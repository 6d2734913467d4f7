using Harper.Core.Operations;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Prints the query of a view as its author wrote it, but so that it means the same in the session that asks: a table or an enum that its search path does not
/// find gets its schema, and the columns get the names that the view gives them.
/// </summary>
internal static class ViewPrinter
{
    /// <summary>Null: the caller cannot read the view.</summary>
    public static string? Print(PgView view, PgContext context)
    {
        var (catalog, text, uses) = (context.Catalog, new StoredText(view.Declared.Query), new List<RelationUse>());
        if (Lower(view, context, uses) is not { } rows) return null;
        var relations =
            from use in uses
            let relation = catalog.Find([new(use.Database), new(use.Name)])!
            select (use.Written.At, text.EndOfPath(use.Written.At), catalog.NameOf(relation, isShort: true));
        var types =
            from cast in text.Casts
            let type = cast.Path is [var name] ? catalog.FindType(view.Home.Database, name.Value) : null
            where type is not null
            select (cast.At, cast.Last.End, catalog.NameOf(type, modifier: null));
        var (query, names) = (text.Replaced(relations.Concat(types)), view.Declared.Columns.Select(column => column.Name).ToList());
        query = RoutinePrinter.WithNames(query, catalog);
        return rows.Columns.Select(column => column.Name).SequenceEqual(names) ? $" {query};"
            : $" SELECT * FROM ({query}) AS {PgNames.Quoted(view.Name)} {PgNames.Listed(names)};";
    }

    /// <summary>The stored names of the tables whose primary key lets the view select columns that are not in GROUP BY.</summary>
    public static IEnumerable<string> TablesGroupedByKey(PgView view, PgContext context)
    {
        if (!view.Declared.Query.Contains("group", StringComparison.OrdinalIgnoreCase)) return [];
        List<RelationUse> uses = [];
        try
        {
            Lower(view, context, uses);
        }
        catch (OperationError error) when (error.Sql is { State: PgError.NotServedState or "55000" })
        {
            // A view that cannot be read must not make pg_depend unreadable.
            return [];
        }

        return uses.Where(use => use.NeedsPrimaryKey).Select(use => use.Name).Distinct();
    }

    /// <summary>Only lowering tells a table from a name of WITH. It gets a catalog of its own, since it takes no samples of the tables.</summary>
    private static Lowered? Lower(PgView view, PgContext context, List<RelationUse> uses)
    {
        var apart = new PgContext(context.Host, context.Settings, context.Began) { Counters = context.Counters };
        var statement = new PgLowering(apart, new SqlRun(context.Host, new SqlText(view.Declared.Query), 0) { IsTyped = true }, [], values: null);
        var queries = new QueryLowering(new PgScope(statement) { Uses = uses });
        try
        {
            return apart.Catalog.AtHome(view.Home.Database, () => queries.Lower(ViewLowering.StatementOf(view.Declared).Query));
        }
        catch (OperationError error) when (error.Status == 403 || error.Sql is { State: ['4', '2', ..] })
        {
            return null;
        }
    }
}
