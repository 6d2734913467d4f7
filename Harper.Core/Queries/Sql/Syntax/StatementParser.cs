namespace Harper.Core.Sql.Syntax;

/// <summary>Parses one statement in the dialect of the original.</summary>
internal sealed class StatementParser(SqlTokens tokens, object? parameters)
{
    private readonly ExpressionParser _expressions = new(tokens, parameters);

    private QueryParser Queries => _expressions.Queries;

    public Statement Parse()
    {
        var with = Queries.With();
        var at = tokens.Current.At;
        Statement statement = tokens.TakeAny("INSERT", "UPDATE", "DELETE", "REPLACE", "MERGE", "CREATE", "DROP", "ALTER", "TRUNCATE", "SHOW", "DESCRIBE") switch
        {
            "INSERT" => Insert(hasWith: with.Count > 0),
            "UPDATE" => Update(),
            "DELETE" => Delete(),
            null when tokens.Current.Is("(") || (Queries.IsAtQuery && !tokens.Current.Is("WITH")) => Select(),
            null => throw tokens.Expected("SELECT, INSERT, UPDATE or DELETE"),
            var other and ("REPLACE" or "MERGE") => throw tokens.Source.Invalid(at, $"{other} is not supported: use the operation upsert"),
            var other => throw tokens.Source.Invalid(at, $"{other} is not supported: use operations such as create_table, drop_table and describe_all"),
        };
        var ended = tokens.Take(";");
        if (tokens.Current.Kind != TokenKind.End)
            throw ended ? tokens.Source.Invalid(tokens.Current.At, "a request holds one statement: send this one by itself") : tokens.Expected("the end of the statement");
        _expressions.CheckParametersUsed();
        return with.Count == 0 ? statement : statement with { With = with };
    }

    /// <summary>The original reads LIMIT 0 as no paging at all, and feathers-harperdb counts its rows that way.</summary>
    private SelectStatement Select()
    {
        var select = Queries.Parse();
        return select.Limit == 0 ? select with { Limit = null, Offset = 0 } : select;
    }

    /// <summary>LIMIT 0 inserts nothing, and only a sub-select can have no rows.</summary>
    private SelectStatement Inserted()
    {
        var (at, select) = (tokens.Current.At, Queries.Parse());
        return select.Limit == 0 ? QueryParser.AllOf(at, new Derived(select)) : select;
    }

    private TableSource Table() => new FromParser(tokens, _expressions).Table();

    private TableSource Aliased() => Table() with { Alias = tokens.Alias(), HasDatabase = true };

    private InsertStatement Insert(bool hasWith)
    {
        if (tokens.Current.Is("OR") || (tokens.Current.Is("IGNORE") && tokens.Next.Is("INTO")))
            throw tokens.Source.Invalid(tokens.Current.At, $"INSERT {tokens.Current.Value} is not supported: use the operation upsert, or allow_skips");
        tokens.Take("INTO");
        var table = Table();
        if (!tokens.Take("(")) throw tokens.Expected("the columns in parentheses");
        HashSet<string> seen = [];
        var columns = tokens.Before(")", tokens.List(() => Written(table, seen), QueryParser.MaxColumns));
        var (at, selects) = (tokens.Current.At, Queries.Count);
        if (tokens.TakeAny("VALUES", "VALUE") is null)
            return new InsertStatement(table, columns, [], Queries.IsAtQuery || tokens.Current.Is("(") ? Inserted() : throw tokens.Expected("VALUES or SELECT"));
        var rows = Queries.Rows(columns.Count);
        return Queries.Count == selects && !hasWith ? new InsertStatement(table, columns, rows, null)
            : new InsertStatement(table, columns, [], QueryParser.AllOf(at, new ValuesList(rows)));
    }

    private ChangeStatement Update()
    {
        var table = Aliased();
        RefuseJoin("UPDATE");
        tokens.Expect("SET");
        HashSet<string> seen = [];
        var set = tokens.List(() => (Column: Written(table, seen), Value: _expressions.After("=") ?? throw tokens.Expected("'='")), QueryParser.MaxColumns);
        RefuseJoin("UPDATE");
        return new ChangeStatement(table, set.ConvertAll(one => one.Column), set.ConvertAll(one => one.Value), _expressions.After("WHERE"), Limit());
    }

    private ChangeStatement Delete()
    {
        tokens.Expect("FROM");
        var table = Aliased();
        RefuseJoin("DELETE");
        // "DELETE FROM dog rex" is more likely a forgotten WHERE than a wish to delete everything.
        return new ChangeStatement(table, [], [], _expressions.After("WHERE") ?? (table.Alias is null ? null : throw tokens.Expected("WHERE")), Limit());
    }

    private void RefuseJoin(string verb)
    {
        var at = tokens.Current.At;
        if (tokens.TakeAny("FROM", "USING", "JOIN", "INNER", "LEFT") is { } word)
            throw tokens.Source.Invalid(at, $"{verb} with {word} is not supported: read the other table in a sub-select");
    }

    private long? Limit() => tokens.Take("LIMIT") ? _expressions.Count()
        : !tokens.Current.Is("ORDER") ? null
        : throw tokens.Source.Invalid(tokens.Current.At, "ORDER BY is not supported in a write: use WHERE id IN (SELECT id ... ORDER BY ... LIMIT n)");

    private string Written(TableSource table, HashSet<string> seen)
    {
        var (at, name) = (tokens.Current.At, tokens.Name("a column"));
        if (name == (table.Alias ?? table.Table.Value) && tokens.Take(".")) name = tokens.Name("a column");
        return seen.Add(name) ? name : throw tokens.Source.Invalid(at, $"the column {name} is written twice");
    }
}
