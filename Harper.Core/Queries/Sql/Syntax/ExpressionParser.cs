using Harper.Core.Operations;
using Harper.Core.Sql.Functions;

namespace Harper.Core.Sql.Syntax;

/// <summary>Parses expressions, with a method for each level of precedence. Parameters become values here, so they are never read as SQL.</summary>
/// <param name="parameters">A list, an object or null.</param>
internal sealed class ExpressionParser(SqlTokens tokens, object? parameters)
{
    /// <summary>Parsing and evaluation are recursive, and an overflow of the stack would end the process.</summary>
    private const int MaxDepth = 100;

    private QueryParser? _queries;
    private ComparisonParser? _comparisons;
    private int _depth;
    private int _questionMarks;

    /// <inheritdoc cref="SelectStatement.Quantifiers"/>
    public List<SqlToken> Quantifiers { get; set; } = [];

    public QueryParser Queries => _queries ??= new QueryParser(tokens, this);

    /// <summary>Takes DISTINCT or ALL, and returns whether it was DISTINCT. ALL is not reserved, so it is a column where no value follows.</summary>
    public bool Quantifier()
    {
        if (tokens.Take("DISTINCT")) return true;
        var next = tokens.Next;
        var beginsValue = next.Kind == TokenKind.Symbol ? next.Value is "(" or "+" or "-" or "*" or "?" or "$" or ":" or "{" or "@["
            : next.Kind != TokenKind.End && !((string[])["FROM", "AS", "IS", "IN", "LIKE", "BETWEEN", "AND", "OR"]).Any(next.Is);
        if (tokens.Current.Is("ALL") && beginsValue && !tokens.AllIsName) Quantifiers.Add(tokens.Take());
        return false;
    }

    public Expression Parse() => Nested(() => Chain("OR", () => Chain("AND", Negation)));

    /// <summary>The expression after a word; null: that word is not next.</summary>
    public Expression? After(string word) => tokens.Take(word) ? Parse() : null;

    /// <summary>What follows an opening parenthesis, up to the closing one: a sub-select, or one or more values.</summary>
    public List<Expression> Enclosed()
    {
        var at = tokens.Current.At;
        if (Queries.IsAtQuery) return [new SubQuery(Queries.Closed(), SubQueryKind.Value).Of(at)];
        var values = tokens.List(Parse);
        return values is [Call { Detail: SubQuery { Kind: SubQueryKind.Value } first } call] && Queries.IsAtMore
            ? [call with { Detail = first with { Query = Queries.Closed(first.Query) } }] : tokens.Before(")", values);
    }

    /// <summary>A number of rows, written out or as a parameter.</summary>
    public long Count()
    {
        var at = tokens.Current.At;
        return Nested(Signed) is Literal { Value: double count and >= 0 and < 1e16 } && double.IsInteger(count)
            ? (long)count : throw tokens.Source.Invalid(at, "expected a whole number of rows, 0 or more");
    }

    /// <summary>A value too many most often means that all values after some place went to the wrong column.</summary>
    public void CheckParametersUsed()
    {
        if (_questionMarks > 0 && parameters is object?[] given && given.Length > _questionMarks)
            throw OperationError.Bad($"'parameters' has {given.Length} values, but the statement takes {_questionMarks}");
    }

    public T Nested<T>(Func<T> parse)
    {
        if (++_depth > MaxDepth) throw TooDeep(tokens.Current.At);
        var parsed = parse();
        _depth--;
        return parsed;
    }

    public Call Make(int at, string name, params Expression[] arguments) => Checked(new Call(at, name, arguments));

    private Call Checked(Call call) => call.Depth <= MaxDepth ? call : throw TooDeep(call.At);

    private OperationError TooDeep(int at) => tokens.Source.Invalid(at, $"expressions may be nested at most {MaxDepth} deep");

    private Expression Chain(string word, Func<Expression> part)
    {
        var first = part();
        if (!tokens.Current.Is(word)) return first;
        List<Expression> parts = [first];
        while (tokens.Take(word)) parts.Add(part());
        return Make(first.At, word, [.. parts]);
    }

    private Expression Negation() =>
        tokens.Current.Is("NOT") ? Make(tokens.Take().At, "NOT", Nested(Negation)) : (_comparisons ??= new ComparisonParser(tokens, this)).Parse();

    public Expression Sum()
    {
        var left = Product();
        while (tokens.TakeAny("+", "-", "||") is { } sign) left = Apply(left.At, sign, left, Product());
        return left;
    }

    private Expression Product()
    {
        var left = Signed();
        while ((tokens.TakeAny("*", "/", "%") ?? (BeginsOperand(tokens.Next) ? tokens.TakeAny("DIV") : null)) is { } sign) left = Apply(left.At, sign, left, Signed());
        return left;
    }

    /// <summary>Decides whether a word that is not reserved is an operator here, or a name.</summary>
    private static bool BeginsOperand(SqlToken next) =>
        next.Kind == TokenKind.Number || SqlTokens.IsName(next) || ((string[])["(", "-", "+", "?", "$", ":", "CASE"]).Any(next.Is);

    private Call Apply(int at, string sign, Expression left, Expression right) => Checked(Intervals.Apply(sign, left, right) ?? new Call(at, sign, [left, right]));

    private Expression Signed()
    {
        var at = tokens.Current.At;
        if (tokens.Take("-")) return Apply(at, "*", new Literal(at, -1d), Nested(Signed));
        if (tokens.Take("+")) return Make(at, "+x", Nested(Signed));
        var value = Primary();
        while (true)
        {
            if (tokens.Take("->")) value = tokens.Take(">") ? Make(at, "CAST", Within(value), new Literal(at, new object?[] { "TEXT" })) : Within(value);
            else if (tokens.Next.Is(":") && tokens.Take(":") && tokens.Take(":")) value = new CallParser(tokens, this).Cast(at, value);
            else return value;
        }
    }

    private Call Within(Expression whole)
    {
        var name = tokens.Current.Kind is TokenKind.Number or TokenKind.Symbol ? Primary() : new Literal(whole.At, tokens.Name("a name or a place"));
        return Make(whole.At, name is Literal { Value: string and ['$', '.' or '[', ..] } ? "JSON_EXTRACT" : "->", whole, name);
    }

    /// <summary>A value that begins with its type, such as <c>DATE '2020-01-05'</c>; null: the word is a name.</summary>
    private Expression? Typed()
    {
        var (at, next) = (tokens.Current.At, tokens.Next);
        if (next.Is("[") && tokens.Take("ARRAY")) return Primary();
        if (next is { Kind: TokenKind.Text, Value: [>= '0' and <= '9', _, _, _, '-', ..] } && tokens.TakeAny("DATE", "TIMESTAMP") is { } type)
            return DateFunctions.TimeOf(tokens.Take().Value) is null ? throw tokens.Source.Invalid(next.At, "expected a time in ISO 8601")
                : Make(at, "CAST", new Literal(next.At, next.Value), new Literal(at, new object?[] { type }));
        if (!tokens.Current.Is("INTERVAL")) return null;
        // A column may have this name, and be followed by an operator or its alias.
        var isInterval = next.Is("-") || SqlTokens.IsName(next) ? Intervals.IsCounted(tokens.Source.Value.AsSpan(next.At))
            : next.Kind == TokenKind.Text || (BeginsOperand(next) && !next.Is("+"));
        return isInterval && tokens.Take("INTERVAL") ? Checked(Intervals.Parse(at, Nested(Signed), tokens)) : null;
    }

    private Expression Primary()
    {
        var at = tokens.Current.At;
        if (tokens.Current.Kind == TokenKind.Number) return new Literal(at, SqlValue.Numeric(tokens.Take().Value) ?? throw tokens.Source.Invalid(at, "this number is too large"));
        if (tokens.Current.Kind == TokenKind.Text && !tokens.Next.Is(".")) return new Literal(at, tokens.Take().Value) { MayBeName = tokens.Source.Value[at] == '"' };
        if (tokens.Current.Is("SELECT")) throw tokens.Source.Invalid(at, "a SELECT within a statement needs parentheses of its own");
        if (tokens.Current.Kind == TokenKind.Word && Typed() is { } typed) return typed;
        if (Keyword() is { } keyword) return keyword;
        switch (tokens.TakeAny("(", "@[", "[", "{", "?", "$", ":", "CASE"))
        {
            case "(":
                var inner = Enclosed();
                return inner is [var only] ? only : Make(at, ComparisonParser.RowName, [.. inner]);
            case "@[" or "[":
                return Make(at, "[]", [.. Until("]")]);
            case "{":
                var members = tokens.Current.Is("}") ? [] : tokens.List(Member);
                tokens.Expect("}");
                return Make(at, "{}", [.. members.SelectMany(member => member)]);
            case "?":
                return Parameter(at, ++_questionMarks);
            case "$" or ":":
                return int.TryParse(tokens.Current.Value, out var place) ? Parameter(tokens.Take().At - 1, place) : Parameter(at, tokens.Name("the name of a parameter"));
            case "CASE":
                return Case(at);
        }
        if (tokens.Current.Kind == TokenKind.Word && tokens.Next.Is("(") && (tokens.IsAtName || tokens.Current.Is("LEFT") || tokens.Current.Is("RIGHT")))
            return new CallParser(tokens, this).Parse();
        return tokens.TakeAny("CURRENT_TIMESTAMP", "CURRENT_DATE", "CURRENT_TIME") is { } clock ? Make(at, clock) : ColumnName();
    }

    public Literal? Keyword()
    {
        var at = tokens.Current.At;
        return tokens.TakeAny("NULL", "UNDEFINED", "TRUE", "FALSE") is { } word ? new Literal(at, word is "NULL" or "UNDEFINED" ? null : word == "TRUE") : null;
    }

    private Expression[] Member()
    {
        var name = new Literal(tokens.Current.At, tokens.Name("the name of a member"));
        tokens.Expect(":");
        return [name, Parse()];
    }

    private Literal Parameter(int at, int place) => parameters is object?[] list && place >= 1 && place <= list.Length
        ? new Literal(at, list[place - 1]) : throw tokens.Source.Invalid(at, $"parameter {place} has no value: send a list as 'parameters'");

    private Literal Parameter(int at, string name) => parameters is SqlObject named && named.TryGetValue(name, out var value)
        ? new Literal(at, value) : throw tokens.Source.Invalid(at, $"parameter '{name}' has no value: send an object as 'parameters'");

    public List<Expression> Until(string end) => tokens.Before(end, tokens.Current.Is(end) ? [] : tokens.List(Parse));

    /// <summary>The arguments are pairs of a condition and its result, and then the result of ELSE.</summary>
    private Call Case(int at)
    {
        var subject = tokens.Current.Is("WHEN") ? null : Parse();
        List<Expression> parts = [];
        tokens.Expect("WHEN");
        do
        {
            parts.Add(subject is null ? Parse() : Make(at, "=", subject, Parse()));
            tokens.Expect("THEN");
            parts.Add(Parse());
        }
        while (tokens.Take("WHEN"));
        parts.Add(tokens.Take("ELSE") ? Parse() : new Literal(at, null));
        tokens.Expect("END");
        return Make(at, "CASE", [.. parts]);
    }

    private Column ColumnName()
    {
        var at = tokens.Current.At;
        if (!tokens.IsAtName && !tokens.Current.Is("*") && !tokens.Next.Is(".")) throw tokens.Expected("a value or a column");
        List<string> table = [];
        while (!tokens.Take("*"))
        {
            var name = tokens.Name("a column");
            if (table.Count == 2 || !tokens.Take(".")) return new Column(at, [.. table], name);
            table.Add(name);
        }
        return new Column(at, [.. table], null);
    }
}
