namespace Harper.Core.Sql.Syntax;

/// <summary>Names the parts of other dialects that are missing here, so that a writer does not search for a slip of the pen.</summary>
internal static class Unsupported
{
    public const string SubSelect = "a SELECT within a statement is not supported: use a join";

    public const string Interval = "INTERVAL is not supported: use DATE_ADD or DATE_SUB(time, 7, 'days')";

    /// <summary>Why the parser cannot go on at a token; null: no missing part is known to begin there.</summary>
    /// <param name="taken">The token before it, which may have passed for an alias or a column.</param>
    public static string? At(SqlToken taken, SqlToken current, SqlToken next)
    {
        if (current.Is("(") && next.Is("SELECT")) return SubSelect;
        if (current.Is("DISTINCT") && next.Is("FROM")) return "IS DISTINCT FROM is not supported: compare with <> and IS NULL";
        if (taken.Is("DISTINCT") && current.Is("ON")) return "DISTINCT ON is not supported: use GROUP BY with FIRST";
        if (current.Is("ON") && (next.Is("CONFLICT") || next.Is("DUPLICATE"))) return $"ON {next.Value} is not supported: use the operation upsert";
        if (current.Is(":") && next.Is(":")) return ":: is not supported: use CAST";
        return Of(current) ?? Of(taken);
    }

    private static string? Of(SqlToken token) => token.Kind != TokenKind.Word ? null : token.Value.ToUpperInvariant() switch
    {
        "OVER" or "WINDOW" => "OVER is not supported: there are no window functions",
        "FILTER" => "FILTER is not supported: put a CASE into the aggregate",
        "WITHIN" => "WITHIN GROUP is not supported",
        "USING" => "USING is not supported: join with ON",
        "NATURAL" => "NATURAL JOIN is not supported: join with ON",
        "WITH" => "WITH is not supported: use a join",
        "RETURNING" => "RETURNING is not supported: the answer has the keys",
        "COLLATE" => "COLLATE is not supported: compare LOWER of both sides",
        "SIMILAR" or "GLOB" => $"{token.Value.ToUpperInvariant()} is not supported: use LIKE or REGEXP",
        "INTERVAL" => Interval,
        _ => null,
    };
}
