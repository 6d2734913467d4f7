using Harper.Core.Identity;

namespace Harper.Core.Sql.Syntax;

/// <summary>Parses the tables of FROM with their joins, as one list from left to right.</summary>
internal sealed class FromParser(SqlTokens tokens, ExpressionParser expressions)
{
    private const int MaxTables = 64;

    public List<TableSource> Parse()
    {
        var tables = Joined();
        while (tokens.TakeAny(",", "JOIN", "CROSS", "INNER", "LEFT", "RIGHT", "FULL", "OUTER") is { } word)
        {
            var kind = word switch { "LEFT" => JoinKind.Left, "RIGHT" => JoinKind.Right, "FULL" or "OUTER" => JoinKind.Full, _ => JoinKind.Inner };
            if (kind != JoinKind.Inner) tokens.Take("OUTER");
            if (word is not ("," or "JOIN")) tokens.Expect("JOIN");
            var (at, right) = (tokens.Current.At, Joined());
            if (tables.Count + right.Count > MaxTables) throw tokens.Source.Invalid(at, $"a statement may join at most {MaxTables} tables");
            var isCross = word is "," or "CROSS";
            var shared = !isCross && tokens.Next.Is("(") && tokens.Take("USING") ? expressions.Queries.Names() : [];
            var on = isCross || shared.Count > 0 ? null : expressions.After("ON") ?? throw tokens.Expected("ON or USING");
            if (right is [var one]) tables.Add(one with { Join = kind, On = on, Using = shared });
            else if (kind == JoinKind.Inner && shared.Count == 0 && TryAppend(right, on)) tables.AddRange(right);
            else throw tokens.Source.Invalid(at, "joins in parentheses are not supported here: write them first, or as a SELECT in parentheses");
        }
        return tables;
    }

    public TableSource Table()
    {
        var (at, first) = (tokens.Current.At, tokens.Name("a table"));
        tokens.Tables.Add(tokens.Take(".") ? new TableSource(at, new DatabaseName(first), new TableName(tokens.Name("a table"))) { HasDatabase = true }
            : new TableSource(at, DatabaseName.Data, new TableName(first)));
        return tokens.Tables[^1];
    }

    /// <summary>Whether joins in parentheses mean the same without them. If so, the last takes the condition of the whole.</summary>
    private static bool TryAppend(List<TableSource> joined, Expression? on)
    {
        if (joined.Exists(table => table.Join.HasFlag(JoinKind.Right) || table.Using.Count > 0)) return false;
        if (on is null) return true;
        joined[^1] = joined[^1] with { On = joined[^1].On is { } own ? new Call(on.At, "AND", [own, on]) : on };
        return joined[^1].Join == JoinKind.Inner;
    }

    private List<TableSource> Joined()
    {
        var at = tokens.Current.At;
        if (!tokens.Take("(")) return [tokens.Current.Kind == TokenKind.Word && tokens.Next.Is("(") ? Function() : Table() with { Alias = tokens.Alias() }];
        if (expressions.Queries.IsAtQuery) return [Aliased(QueryParser.SourceOf(at, new Derived(expressions.Queries.Closed())))];
        var inner = expressions.Nested(Parse);
        if (inner is not [{ Rows: Derived first, Alias: null }]) return tokens.Before(")", inner);
        return [Aliased(QueryParser.SourceOf(at, new Derived(expressions.Queries.Closed(first.Query))))];
    }

    private TableSource Aliased(TableSource source) =>
        tokens.Alias() is { } alias ? source with { Alias = alias, Columns = expressions.Queries.Names() } : source;

    private TableSource Function()
    {
        var (at, name) = (tokens.Current.At, tokens.Take().Value.ToUpperInvariant());
        if (name != "GENERATE_SERIES")
            throw tokens.Source.Invalid(at, $"{SqlText.Short(name)} is not supported in FROM, which takes tables, SELECT, VALUES and GENERATE_SERIES");
        tokens.Expect("(");
        var source = Aliased(QueryParser.SourceOf(at, new Series(expressions.Until(")") switch
        {
            [var first, var last] => [first, last, new Literal(at, 1d)],
            [var first, var last, Call { Name: Intervals.Name } step] => [first, last, .. step.Arguments],
            { Count: 3 } arguments => arguments,
            _ => throw tokens.Source.Invalid(at, "GENERATE_SERIES takes 2 to 3 arguments"),
        })));
        return source.Columns.Count > 0 ? source : source with { Columns = [source.Alias ?? "value"] };
    }
}
