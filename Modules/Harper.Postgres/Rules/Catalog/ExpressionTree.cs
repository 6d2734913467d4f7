using System.Globalization;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// The values of <c>adbin</c>, <c>conbin</c>, <c>indexprs</c> and <c>indpred</c>. In PostgreSQL they are parsed trees that only <c>pg_get_expr</c> reads.
/// Here they name the object that has the expression, so no client can hand in a text of its own.
/// </summary>
internal static class ExpressionTree
{
    private const string Parts = "parts", Condition = "expression";

    public static string Of(PgObject owner) => Named(Condition, owner);

    public static string OfParts(PgIndex index) => Named(Parts, index);

    /// <summary>Null: the tree names nothing that the caller sees.</summary>
    public static string? Print(string tree, PgContext context, bool isPretty)
    {
        if (tree.Split(' ') is not [var kind, var number] || !long.TryParse(number, CultureInfo.InvariantCulture, out var oid)) return null;
        return context.Catalog.ObjectOf(oid) switch
        {
            PgDefault value => PrinterOf(value.Table).Print(value.Expression, value.Table.Columns[value.Number - 1].Type),
            PgUserType domain => domain.PrintDefault(context, isPretty),
            PgUserType.Check check => check.Condition(context, isPretty),
            PgConstraint.Check check => PrinterOf(check.Table).Print(check.Condition),
            PgIndex index when kind == Parts =>
                string.Join(", ", index.Parts.Where(part => part.Column is null).Select(part => PrinterOf(index.Table).Print(part.Expression!.Text))),
            PgIndex { Declared.Where: { } rows } index => PrinterOf(index.Table).Print(rows.Text),
            PgTable table when PgPolicy.ConditionOf(table, tree) is { } policy => PrinterOf(table).Print(policy.Sql),
            _ => null,
        };

        ExpressionPrinter PrinterOf(PgTable table) => new(table, context, isPretty);
    }

    private static string Named(string kind, PgObject owner) => string.Create(CultureInfo.InvariantCulture, $"{kind} {owner.Oid}");
}
