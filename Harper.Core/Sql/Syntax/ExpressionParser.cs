using Harper.Core.Operations;

namespace Harper.Core.Sql.Syntax;

/// <summary>Parses expressions, with a method for each level of precedence. Parameters become values here, so they are never read as SQL.</summary>
/// <param name="parameters">A list, an object or null.</param>
internal sealed class ExpressionParser(SqlTokens tokens, object? parameters)
{
    /// <summary>Parsing and evaluation are recursive, and an overflow of the stack would end the process.</summary>
    private const int MaxDepth = 100;

    /// <summary>A short statement can name one long list many times.</summary>
    private const int MaxListed = 100_000;

    private int _listed;
    private int _depth;
    private int _questionMarks;

    /// <inheritdoc cref="SelectStatement.Quantifiers"/>
    public List<SqlToken> Quantifiers { get; } = [];

    /// <summary>Takes DISTINCT or ALL, and returns whether it was DISTINCT. ALL is not reserved, so it is a column where no value follows.</summary>
    public bool Quantifier()
    {
        if (tokens.Take("DISTINCT")) return true;
        var next = tokens.Next;
        var beginsValue = next.Kind == TokenKind.Symbol ? next.Value is "(" or "+" or "-" or "*" or "?" or "$" or ":" or "{" or "@["
            : next.Kind != TokenKind.End && !((string[])["FROM", "AS", "IS", "IN", "LIKE", "BETWEEN", "AND", "OR"]).Any(next.Is);
        if (tokens.Current.Is("ALL") && beginsValue) Quantifiers.Add(tokens.Take());
        return false;
    }

    public Expression Parse() => Nested(() => Chain("OR", () => Chain("AND", Negation)));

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

    private Expression Nested(Func<Expression> parse)
    {
        if (++_depth > MaxDepth) throw TooDeep(tokens.Current.At);
        var parsed = parse();
        _depth--;
        return parsed;
    }

    private Call Make(int at, string name, params Expression[] arguments) => new Call(at, name, arguments) is { Depth: <= MaxDepth } call ? call : throw TooDeep(at);

    private OperationError TooDeep(int at) => tokens.Source.Invalid(at, $"expressions may be nested at most {MaxDepth} deep");

    private Expression Chain(string word, Func<Expression> part)
    {
        var first = part();
        if (!tokens.Current.Is(word)) return first;
        List<Expression> parts = [first];
        while (tokens.Take(word)) parts.Add(part());
        return Make(first.At, word, [.. parts]);
    }

    private Expression Negation() => tokens.Current.Is("NOT") ? Make(tokens.Take().At, "NOT", Nested(Negation)) : Comparison();

    private Expression Comparison()
    {
        var left = Sum();
        var at = tokens.Current.At;
        if (tokens.TakeAny("=", "==", "<>", "!=", "<", "<=", ">", ">=") is { } sign) return Make(at, sign switch { "==" => "=", "!=" => "<>", _ => sign }, left, Sum());
        var isTest = tokens.Take("IS");
        var negated = tokens.Take("NOT");
        var test = isTest ? Make(at, "IS", left, Keyword() ?? throw tokens.Expected("NULL, TRUE or FALSE")) : Predicate(at, left);
        return negated ? Make(at, "NOT", test ?? throw tokens.Expected("BETWEEN, IN, LIKE or REGEXP")) : test ?? left;
    }

    private Call? Predicate(int at, Expression left)
    {
        switch (tokens.TakeAny("BETWEEN", "IN", "LIKE", "ILIKE", "REGEXP"))
        {
            case "BETWEEN":
                var low = Sum();
                tokens.Expect("AND");
                return Make(at, "BETWEEN", left, low, Sum());
            case "IN":
                tokens.Expect("(");
                var items = Until(")");
                if (items is not [Literal { Value: object?[] list }]) return Make(at, "IN", [left, .. items]);
                if ((_listed += list.Length) > MaxListed) throw tokens.Source.Invalid(at, $"the lists of IN may take at most {MaxListed} values from parameters");
                return Make(at, "IN", [left, .. list.Select(item => new Literal(at, item))]);
            case "LIKE" or "ILIKE":
                var pattern = Sum();
                return tokens.Take("ESCAPE") ? Make(at, "LIKE", left, pattern, Sum()) : Make(at, "LIKE", left, pattern);
            case "REGEXP":
                return Make(at, "REGEXP_LIKE", left, Sum());
            default:
                return null;
        }
    }

    private Expression Sum()
    {
        var left = Product();
        while (tokens.TakeAny("+", "-", "||") is { } sign) left = Make(left.At, sign, left, Product());
        return left;
    }

    private Expression Product()
    {
        var left = Signed();
        while (tokens.TakeAny("*", "/", "%") is { } sign) left = Make(left.At, sign, left, Signed());
        return left;
    }

    private Expression Signed()
    {
        var at = tokens.Current.At;
        if (tokens.Take("-")) return Make(at, "*", new Literal(at, -1d), Nested(Signed));
        if (tokens.Take("+")) return Make(at, "+x", Nested(Signed));
        var value = Primary();
        while (tokens.Take("->"))
            value = Make(at, "->", value, tokens.Current.Kind is TokenKind.Number or TokenKind.Symbol ? Primary() : new Literal(at, tokens.Name("a name or a place")));
        return value;
    }

    private Expression Primary()
    {
        var at = tokens.Current.At;
        if (tokens.Current.Kind == TokenKind.Number) return new Literal(at, SqlValue.Numeric(tokens.Take().Value) ?? throw tokens.Source.Invalid(at, "this number is too large"));
        if (tokens.Current.Kind == TokenKind.Text && !tokens.Next.Is(".")) return new Literal(at, tokens.Take().Value) { MayBeName = tokens.Source.Value[at] == '"' };
        if (tokens.Current.Is("INTERVAL") && tokens.Next.Kind is TokenKind.Text or TokenKind.Number) throw tokens.Source.Invalid(at, Unsupported.Interval);
        if (tokens.Current.Is("SELECT")) throw tokens.Source.Invalid(at, Unsupported.SubSelect);
        if (Keyword() is { } keyword) return keyword;
        switch (tokens.TakeAny("(", "@[", "[", "{", "?", "$", ":", "CASE"))
        {
            case "(":
                var inner = Parse();
                tokens.Expect(")");
                return inner;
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
        if (tokens.Current.Kind == TokenKind.Word && tokens.Next.Is("(") && (tokens.IsAtName || tokens.Current.Is("LEFT") || tokens.Current.Is("RIGHT"))) return Function();
        return tokens.TakeAny("CURRENT_TIMESTAMP", "CURRENT_DATE", "CURRENT_TIME") is { } clock ? Make(at, clock) : ColumnName();
    }

    private Literal? Keyword()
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

    private List<Expression> Until(string end)
    {
        var items = tokens.Current.Is(end) ? [] : tokens.List(Parse);
        tokens.Expect(end);
        return items;
    }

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

    private Call Function()
    {
        var (at, name) = (tokens.Current.At, tokens.Name("a function").ToUpperInvariant());
        tokens.Expect("(");
        if (name is "CAST" or "CONVERT") return Cast(at, isTypeFirst: name == "CONVERT");
        if (name == "EXTRACT" && tokens.Next.Is("FROM"))
        {
            var unit = tokens.Name("a part of a date").ToUpperInvariant();
            tokens.Take();
            return Make(at, unit, [.. Until(")")]);
        }
        var distinct = Quantifier();
        return Make(at, name, [.. Until(")")]) with { Distinct = distinct };
    }

    private Call Cast(int at, bool isTypeFirst)
    {
        var first = isTypeFirst ? TypeName() : Parse();
        tokens.Expect(isTypeFirst ? "," : "AS");
        var cast = isTypeFirst ? Make(at, "CAST", Parse(), first) : Make(at, "CAST", first, TypeName());
        tokens.Expect(")");
        return cast;
    }

    /// <summary>A list of the type's name and the sizes after it.</summary>
    private Literal TypeName()
    {
        var at = tokens.Current.At;
        List<object?> type = [tokens.Name("a type").ToUpperInvariant()];
        if (tokens.Take("("))
        {
            type.AddRange(tokens.List<object?>(() => (double)Count(), most: 2));
            tokens.Expect(")");
        }
        return new Literal(at, type.ToArray());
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
