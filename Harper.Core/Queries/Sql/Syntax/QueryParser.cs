using Harper.Core.Identity;

namespace Harper.Core.Sql.Syntax;

/// <summary>Parses a query: WITH, the SELECTs that are combined, their order and their page. Whatever is no single SELECT becomes one that reads it.</summary>
internal sealed class QueryParser(SqlTokens tokens, ExpressionParser expressions)
{
    public const int MaxColumns = 10_000;

    private const int MaxTerms = 100;
    private const int MaxSelects = 1000;
    private const int MaxDepth = 32;

    private int _depth;

    /// <summary>How many SELECTs were parsed so far.</summary>
    public int Count { get; private set; }

    /// <summary>WITH and VALUES are not reserved, so what follows them decides.</summary>
    public bool IsAtQuery => tokens.Current.Is("SELECT") || (tokens.Current.Is("VALUES") && tokens.Next.Is("("))
        || (tokens.Current.Is("WITH") && SqlTokens.IsName(tokens.Next) && !tokens.Next.Is("ILIKE"));

    /// <summary>A query in parentheses has ended, and is the first part of a larger one.</summary>
    public bool IsAtMore => ((string[])["UNION", "EXCEPT", "INTERSECT", "ORDER", "LIMIT"]).Any(tokens.Current.Is);

    public static SelectStatement AllOf(int at, Relation rows) =>
        new([new SelectItem(new Column(at, [], null), "*")], [SourceOf(at, rows)], null);

    public static TableSource SourceOf(int at, Relation rows) =>
        new(at, DatabaseName.Data, new TableName(rows switch { Compound => "(combined)", Derived => "(select)", _ => "(values)" })) { Rows = rows };

    /// <param name="first">The first part, if it was in parentheses and is parsed already.</param>
    public SelectStatement Parse(SelectStatement? first = null)
    {
        var at = tokens.Current.At;
        if (++_depth > MaxDepth) throw tokens.Source.Invalid(at, $"SELECTs may be nested at most {MaxDepth} deep");
        var with = first is null ? With() : [];
        var quantifiers = expressions.Quantifiers;
        var query = Combined(() => Combined(() => Part(ref first), "INTERSECT"), "UNION", "EXCEPT");
        var order = By("ORDER", Order);
        query = Paged(order.Count == 0 ? query : query with { OrderBy = order });
        (expressions.Quantifiers, _depth) = (quantifiers, _depth - 1);
        return with.Count == 0 ? query : query with { With = with };
    }

    /// <summary>A query and the parenthesis that closes it.</summary>
    public SelectStatement Closed(SelectStatement? first = null) => tokens.Before(")", Parse(first));

    public List<CommonTable> With()
    {
        if (!tokens.Take("WITH")) return [];
        var mayRecur = SqlTokens.IsName(tokens.Next) && tokens.Take("RECURSIVE");
        HashSet<string> seen = [];
        return tokens.List(() =>
        {
            var (at, name) = (tokens.Current.At, tokens.Name("a name"));
            if (!seen.Add(name)) throw tokens.Source.Invalid(at, $"WITH gives the name {name} twice");
            var columns = Names();
            tokens.Expect("AS");
            if (tokens.Take("NOT")) tokens.Expect("MATERIALIZED");
            else tokens.Take("MATERIALIZED");
            tokens.Expect("(");
            return new CommonTable(at, name, columns, Closed(), mayRecur);
        });
    }

    /// <summary>Different names in parentheses, or none.</summary>
    public List<string> Names()
    {
        var at = tokens.Current.At;
        var names = tokens.Take("(") ? tokens.Before(")", tokens.List(() => tokens.Name("a column"), MaxColumns)) : [];
        return names.Distinct().Count() == names.Count ? names : throw tokens.Source.Invalid(at, "this list names a column twice");
    }

    /// <param name="columns">Null: as many as the first row has.</param>
    public List<List<Expression>> Rows(int? columns) => tokens.List(() =>
    {
        var at = tokens.Current.At;
        tokens.Expect("(");
        var values = tokens.Before(")", tokens.List(expressions.Parse, MaxColumns));
        return values.Count == (columns ??= values.Count) ? values
            : throw tokens.Source.Invalid(at, $"expected {columns} values, one for each column, but found {values.Count}");
    });

    public List<T> By<T>(string word, Func<T> term)
    {
        if (!tokens.Take(word)) return [];
        tokens.Expect("BY");
        return tokens.List(term, MaxTerms);
    }

    public OrderTerm Order()
    {
        var value = expressions.Parse();
        var descending = tokens.TakeAny("ASC", "DESC") == "DESC";
        var statesNulls = tokens.Take("NULLS");
        var nullsLast = statesNulls ? (tokens.TakeAny("FIRST", "LAST") ?? throw tokens.Expected("FIRST or LAST")) == "LAST" : descending;
        return new OrderTerm(value, new Direction(descending, nullsLast)) { StatesNulls = statesNulls };
    }

    private SelectStatement Combined(Func<SelectStatement> part, params string[] operators)
    {
        List<CompoundPart> parts = [new(tokens.Current.At, "UNION", All: true, part())];
        for (var at = tokens.Current.At; tokens.TakeAny(operators) is { } word; at = tokens.Current.At)
            parts.Add(new CompoundPart(at, word, tokens.TakeAny("ALL", "DISTINCT") == "ALL", part()));
        return parts is [var only] ? only.Query : AllOf(parts[0].At, new Compound(parts));
    }

    private SelectStatement Part(ref SelectStatement? parsed)
    {
        var (at, first) = (tokens.Current.At, parsed);
        parsed = null;
        if (first is not null || tokens.Take("(")) return AllOf(at, new Derived(first ?? Closed())) with { IsInParentheses = true };
        if (++Count > MaxSelects) throw tokens.Source.Invalid(at, $"a statement has at most {MaxSelects} SELECTs");
        return (tokens.TakeAny("SELECT", "VALUES") ?? throw tokens.Expected("SELECT")) == "SELECT" ? Select() : AllOf(at, new ValuesList(Rows(null)));
    }

    private SelectStatement Select()
    {
        var quantifiers = expressions.Quantifiers = [];
        var distinct = expressions.Quantifier();
        var on = distinct && tokens.Next.Is("(") && tokens.Take("ON") && tokens.Take("(") ? tokens.Before(")", tokens.List(expressions.Parse, MaxTerms)) : [];
        long? top = (tokens.Next.Kind == TokenKind.Number || tokens.Next.Is("(")) && tokens.Take("TOP") ? expressions.Count() : null;
        var items = tokens.List(() => SelectItems.Parse(tokens, expressions), MaxColumns);
        return new SelectStatement(items, tokens.Take("FROM") ? new FromParser(tokens, expressions).Parse() : [], expressions.After("WHERE"))
        {
            Distinct = distinct && on.Count == 0,
            DistinctOn = on,
            GroupBy = By("GROUP", expressions.Parse),
            Having = expressions.After("HAVING"),
            Windows = tokens.Take("WINDOW") ? tokens.List(new WindowParser(tokens, expressions).Named, MaxTerms) : [],
            Limit = top,
            Quantifiers = quantifiers,
        };
    }

    private SelectStatement Paged(SelectStatement select)
    {
        if (tokens.Take("LIMIT") && !tokens.Take("ALL"))
        {
            var first = expressions.Count();
            if (tokens.Take(",")) return select with { Offset = first, Limit = expressions.Count() };
            select = select with { Limit = first };
        }
        if (tokens.Take("OFFSET"))
        {
            select = select with { Offset = expressions.Count() };
            tokens.TakeAny("ROWS", "ROW");
        }
        if (select.Limit is not null || tokens.TakeAny("FETCH", "LIMIT") is null) return select;
        tokens.TakeAny("NEXT", "FIRST");
        select = select with { Limit = tokens.Current.Is("ROW") ? 1 : expressions.Count() };
        tokens.TakeAny("ROWS", "ROW");
        tokens.Take("ONLY");
        return select;
    }
}
