using Harper.Core.Identity;

namespace Harper.Core.Sql.Syntax;

/// <summary>Parses one statement in the dialect of the original.</summary>
internal sealed class StatementParser(SqlTokens tokens, object? parameters)
{
    private const int MaxTables = 32;
    private const int MaxTerms = 100;
    private const int MaxColumns = 10_000;

    private readonly ExpressionParser _expressions = new(tokens, parameters);

    public Statement Parse()
    {
        var at = tokens.Current.At;
        Statement statement = tokens.TakeAny("SELECT", "INSERT", "UPDATE", "DELETE", "CREATE", "DROP", "ALTER", "TRUNCATE", "SHOW", "DESCRIBE") switch
        {
            "SELECT" => Select(),
            "INSERT" => Insert(),
            "UPDATE" => Update(),
            "DELETE" => Delete(),
            null => throw tokens.Expected("SELECT, INSERT, UPDATE or DELETE"),
            var other => throw tokens.Source.Invalid(at, $"{other} is not supported: use operations such as create_table, drop_table and describe_all"),
        };
        at = tokens.Current.At;
        if (tokens.TakeAny("UNION", "INTERSECT", "EXCEPT") is { } word) throw tokens.Source.Invalid(at, $"{word} is not supported: send each SELECT by itself");
        var ended = tokens.Take(";");
        if (tokens.Current.Kind != TokenKind.End)
            throw ended ? tokens.Source.Invalid(tokens.Current.At, "a request holds one statement: send this one by itself") : tokens.Expected("the end of the statement");
        _expressions.CheckParametersUsed();
        return statement;
    }

    private SelectStatement Select()
    {
        var distinct = _expressions.Quantifier();
        long? top = (tokens.Next.Kind == TokenKind.Number || tokens.Next.Is("(")) && tokens.Take("TOP") ? _expressions.Count() : null;
        var select = Paged(new SelectStatement(tokens.List(Item, MaxColumns), tokens.Take("FROM") ? From() : [], Clause("WHERE"))
        {
            Distinct = distinct, GroupBy = By("GROUP", _expressions.Parse), Having = Clause("HAVING"), OrderBy = By("ORDER", Order), Limit = top,
            Quantifiers = _expressions.Quantifiers,
        });
        // The original reads LIMIT 0 as no paging at all, and feathers-harperdb counts its rows that way.
        return select.Limit == 0 ? select with { Limit = null, Offset = 0 } : select;
    }

    private SelectStatement Paged(SelectStatement select)
    {
        if (Limit() is { } first)
        {
            if (tokens.Take(",")) return select with { Offset = first, Limit = _expressions.Count() };
            select = select with { Limit = first };
        }
        if (tokens.Take("OFFSET"))
        {
            select = select with { Offset = _expressions.Count() };
            tokens.TakeAny("ROWS", "ROW");
        }
        if (select.Limit is not null || tokens.TakeAny("FETCH", "LIMIT") is null) return select;
        tokens.TakeAny("NEXT", "FIRST");
        select = select with { Limit = _expressions.Count() };
        tokens.TakeAny("ROWS", "ROW");
        tokens.Take("ONLY");
        return select;
    }

    private Expression? Clause(string word) => tokens.Take(word) ? _expressions.Parse() : null;

    private List<T> By<T>(string word, Func<T> term)
    {
        if (!tokens.Take(word)) return [];
        tokens.Expect("BY");
        return tokens.List(term, MaxTerms);
    }

    private OrderTerm Order()
    {
        var value = _expressions.Parse();
        var descending = tokens.TakeAny("ASC", "DESC") == "DESC";
        var nullsLast = tokens.Take("NULLS") ? (tokens.TakeAny("FIRST", "LAST") ?? throw tokens.Expected("FIRST or LAST")) == "LAST" : descending;
        return new OrderTerm(value, new Direction(descending, nullsLast));
    }

    private SelectItem Item()
    {
        var start = tokens.Current.At;
        var value = _expressions.Parse();
        var written = tokens.Source.Value[start..tokens.TakenEnd];
        var isFunction = value is Call call && written.StartsWith(call.Name, StringComparison.OrdinalIgnoreCase);
        return new SelectItem(value, (value is Column { Name: null } ? "*" : Alias()) ?? (value as Column)?.Name ?? (isFunction ? NameOf(value) : null) ?? written);
    }

    /// <summary>The original's name for a function of columns, such as <c>ROUND(weight,1)</c>; null: it has none.</summary>
    private string? NameOf(Expression expression) => expression switch
    {
        Column column => column.ToString(),
        Literal { Value: string text } when tokens.Source.Value[expression.At] is '\'' or '"' => $"'{text}'",
        Literal { Value: double number } => SqlValue.Text(number),
        Call { Name: not ("CASE" or "NOT") } call when char.IsLetter(call.Name[0]) && Array.ConvertAll(call.Arguments, NameOf) is var names && Array.IndexOf(names, null) < 0 =>
            $"{(call.Name is ['G', 'E', 'O', ..] ? tokens.Source.Value.Substring(call.At, call.Name.Length) : call.Name)}({string.Join(',', names)})",
        _ => null,
    };

    private string? Alias() => tokens.Take("AS") || tokens.IsAtName || tokens.Current.Kind == TokenKind.Text ? tokens.Name("an alias") : null;

    private List<TableSource> From()
    {
        List<TableSource> tables = [Aliased()];
        while (tokens.TakeAny(",", "JOIN", "CROSS", "INNER", "LEFT", "RIGHT", "FULL", "OUTER") is { } word)
        {
            var kind = word switch { "LEFT" => JoinKind.Left, "RIGHT" => JoinKind.Right, "FULL" or "OUTER" => JoinKind.Full, _ => JoinKind.Inner };
            if (kind != JoinKind.Inner) tokens.Take("OUTER");
            if (word is not ("," or "JOIN")) tokens.Expect("JOIN");
            if (tables.Count == MaxTables) throw tokens.Source.Invalid(tokens.Current.At, $"a statement may join at most {MaxTables} tables");
            tables.Add(Aliased() with { Join = kind, On = word is "," or "CROSS" ? null : Clause("ON") ?? throw tokens.Expected("ON") });
        }
        return tables;
    }

    private TableSource Aliased() => Table() with { Alias = Alias() };

    private TableSource Table()
    {
        var (at, first) = (tokens.Current.At, tokens.Name("a table"));
        return tokens.Take(".") ? new TableSource(at, new DatabaseName(first), new TableName(tokens.Name("a table"))) : new TableSource(at, DatabaseName.Data, new TableName(first));
    }

    private InsertStatement Insert()
    {
        tokens.Take("INTO");
        var table = Table();
        if (!tokens.Take("(")) throw tokens.Expected("the columns in parentheses");
        HashSet<string> seen = [];
        var columns = tokens.List(() => Written(table, seen), MaxColumns);
        tokens.Expect(")");
        return (tokens.TakeAny("VALUES", "VALUE", "SELECT") ?? throw tokens.Expected("VALUES or SELECT")) == "SELECT"
            ? new InsertStatement(table, columns, [], Select())
            : new InsertStatement(table, columns, tokens.List(() => Row(columns.Count)), null);
    }

    private List<Expression> Row(int columns)
    {
        var at = tokens.Current.At;
        tokens.Expect("(");
        var values = tokens.List(_expressions.Parse);
        tokens.Expect(")");
        return values.Count == columns ? values : throw tokens.Source.Invalid(at, $"expected {columns} values, one for each column, but found {values.Count}");
    }

    private ChangeStatement Update()
    {
        var table = Aliased();
        tokens.Expect("SET");
        HashSet<string> seen = [];
        var set = tokens.List(() => (Column: Written(table, seen), Value: Clause("=") ?? throw tokens.Expected("'='")), MaxColumns);
        return new ChangeStatement(table, set.ConvertAll(one => one.Column), set.ConvertAll(one => one.Value), Clause("WHERE"), Limit());
    }

    private ChangeStatement Delete()
    {
        tokens.Expect("FROM");
        var table = Aliased();
        // "DELETE FROM dog rex" is more likely a forgotten WHERE than a wish to delete everything.
        return new ChangeStatement(table, [], [], Clause("WHERE") ?? (table.Alias is null ? null : throw tokens.Expected("WHERE")), Limit());
    }

    private long? Limit() => tokens.Take("LIMIT") ? _expressions.Count() : null;

    private string Written(TableSource table, HashSet<string> seen)
    {
        var (at, name) = (tokens.Current.At, tokens.Name("a column"));
        if (name == (table.Alias ?? table.Table.Value) && tokens.Take(".")) name = tokens.Name("a column");
        return seen.Add(name) ? name : throw tokens.Source.Invalid(at, $"the column {name} is written twice");
    }
}
