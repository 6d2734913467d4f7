using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.PgTerm;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses expressions by the precedence of their operators.</summary>
internal sealed class PgTermParser(PgTokens tokens, PgQueryParser queries)
{
    private enum Level { None, Or, And, Not, Is, Comparison, Pattern, Other, Sum, Product, Power, Zone, Sign }

    private bool _endsAtCollate;

    public PgTerm Parse() => Delimited(Level.None, endsAtCollate: false);

    /// <summary>A COLLATE after the default of a column belongs to the column.</summary>
    public PgTerm ColumnDefault() => Delimited(Level.Pattern, endsAtCollate: true);

    /// <summary>An expression without IN and its kin.</summary>
    public PgTerm Operand() => Above(Level.Pattern);

    public PgTerm? After(string word) => tokens.Take(word) ? Parse() : null;

    public PgTerm[] Until(string end) => [.. tokens.Before(end, tokens.Is(end) ? [] : tokens.List(Parse))];

    /// <summary>A function whose name is a reserved word, such as <c>current_schema</c> or <c>left(...)</c>; null: something else comes next.</summary>
    public Function? ReservedCall()
    {
        var needsNoArguments = tokens.IsAny(
            "user", "session_user", "localtime", "localtimestamp", "current_catalog", "current_date", "current_role", "current_schema", "current_time",
            "current_timestamp", "current_user");
        if (!needsNoArguments && !tokens.Is("left", "(") && !tokens.Is("right", "(")) return null;
        var (at, name) = (tokens.At, tokens.Label());
        if (tokens.Is("(")) return new PgCallParser(tokens, this).Parse(at, [name]);
        tokens.Calls.Add(new Function(at, name.Value));
        return tokens.Calls[^1];
    }

    public static Constant Number(int at, string digits) => !long.TryParse(digits, out var whole) ? new(at, PgNumeric.Parse(digits), PgType.Numeric)
        : new(at, PgValue.Whole(whole, PgType.Int8), whole == (int)whole ? PgType.Int4 : PgType.Int8);

    private static PgTerm Parenthesized(PgTerm term) => term is Operator { Sign: "[]" or "[:]" } slice ? slice with { IsParenthesized = true } : term;

    private static PgTerm Negated(PgTerm test, bool isNegated) => isNegated ? new Operator(test.At, "not", test) : test;

    private PgTerm Delimited(Level least, bool endsAtCollate)
    {
        (var outer, _endsAtCollate) = (_endsAtCollate, endsAtCollate);
        var term = Above(least);
        _endsAtCollate = outer;
        return term;
    }

    private PgTerm Above(Level least) => tokens.Nested(() =>
    {
        var left = Prefixed();
        for (var level = Next(); level > least; level = Next()) left = Infix(left, level, tokens.At);
        return left;
    });

    private Level Next() => tokens.Current.Kind is not (TokenKind.Word or TokenKind.Symbol) ? Level.None : tokens.Current.Value switch
    {
        "or" => Level.Or,
        "and" => Level.And,
        "is" or "isnull" or "notnull" => Level.Is,
        "=" or "<>" or "<" or "<=" or ">" or ">=" => Level.Comparison,
        "between" or "in" or "like" or "ilike" or "not" or "overlaps" => Level.Pattern,
        "similar" when tokens.Is("similar", "to") => Level.Pattern,
        "+" or "-" => Level.Sum,
        "*" or "/" or "%" => Level.Product,
        "^" => Level.Power,
        "collate" when !_endsAtCollate => Level.Zone,
        "at" when tokens.Is("at", "time") => Level.Zone,
        "=>" or ":=" => throw PgError.NotServed("a named argument", at: tokens.At),
        var other => PgLexer.IsSign(other[0]) || tokens.Is("operator", "(") ? Level.Other : Level.None,
    };

    private PgTerm Infix(PgTerm left, Level level, int at)
    {
        switch (level)
        {
            case Level.Or or Level.And:
                var (word, parts) = (tokens.Current.Value, new List<PgTerm> { left });
                while (tokens.Take(word)) parts.Add(Above(level));
                return new Operator(at, word, [.. parts]);
            case Level.Is:
                return Test(left, at);
            case Level.Pattern:
                return Pattern(left, at, tokens.Take("not"));
            case Level.Zone when tokens.Take("collate"):
                var path = tokens.Path();
                if (tokens.IsStored && path[0].Value != Schema.DeclaredExpression.CollationSchema) return left;
                return new Operator(at, "collate", left, new Constant(at, Collation.NameOf(path, at), PgType.Text));
            case Level.Zone:
                tokens.Expect("at", "time", "zone");
                return new Function(at, "timezone", Above(level), left);
            default:
                var isWrapped = tokens.Take("operator", "(");

                // A dump qualifies the operators of an extension with its schema.
                if (isWrapped && tokens.IsAtName) (tokens.ExtensionSchemas ??= []).Add(tokens.Before(".", tokens.Name()));
                var sign = tokens.Current.Kind == TokenKind.Symbol && PgLexer.IsSign(tokens.Current.Value[0]) ? tokens.Take().Value : throw tokens.Unexpected();
                var applied = Applied(left, isWrapped ? tokens.Before(")", sign) : sign, level, at);
                return level == Level.Comparison && Next() == level && applied is Operator ? throw tokens.Unexpected() : applied;
        }
    }

    private PgTerm Applied(PgTerm left, string sign, Level level, int at) =>
        tokens.TakeAny("any", "some", "all") is { } word
            ? new Quantified(at, left, sign, word == "all", Enclosed() is [var only] ? only : throw tokens.Unexpected())
        : new Operator(at, sign, left, Above(level));

    private PgTerm Test(PgTerm left, int at)
    {
        if (tokens.Take().Value is not "is" and var word) return new Operator(at, word == "isnull" ? "null" : "notnull", left);
        var isNegated = tokens.Take("not");
        if (tokens.IsAny("normalized", "nfc", "nfd", "nfkc", "nfkd", "document")) throw PgError.NotServed("IS NORMALIZED or IS DOCUMENT", at: at);
        if (tokens.Take("distinct", "from")) return Negated(new Operator(at, "same", left, Above(Level.Is)), !isNegated);
        if (tokens.TakeAny("null", "unknown") is not null) return new Operator(at, isNegated ? "notnull" : "null", left);
        return Negated(new Operator(at, tokens.TakeAny("true", "false") ?? throw tokens.Unexpected(), left), isNegated);
    }

    private PgTerm Pattern(PgTerm left, int at, bool isNegated)
    {
        if (!isNegated && tokens.Take("overlaps"))
        {
            return (left, Operand()) is (Operator { Sign: "row", Sides: [_, _] first }, Operator { Sign: "row", Sides: [_, _] second })
                ? new Function(at, "overlaps", [.. first, .. second]) : throw PgError.Syntax("each side of OVERLAPS needs two values", at);
        }

        if (tokens.Take("in"))
        {
            var items = Enclosed();
            return Negated(items is [Nested { Kind: SubQueryKind.Value } rows] ? new Quantified(at, left, "=", false, rows)
                : new Operator(at, "in", [left, .. items]), isNegated);
        }

        if (tokens.Take("between"))
        {
            var (isSymmetric, low, high) = (tokens.TakeAny("symmetric", "asymmetric") == "symmetric", tokens.Before("and", Operand()), Operand());
            return Negated(isSymmetric ? new Operator(at, "or", Between(low, high), Between(high, low)) : Between(low, high), isNegated);
        }

        var sign = tokens.Take("like") ? "~~" : tokens.Take("ilike") ? "~~*" : tokens.Take("similar", "to") ? "similar" : throw tokens.Unexpected();
        var match = Applied(left, isNegated ? "!" + sign : sign, Level.Pattern, at);
        return match is Operator plain && tokens.Take("escape") ? plain with { Sides = [.. plain.Sides, Operand()] } : match;

        Operator Between(PgTerm low, PgTerm high) => new(at, "and", new Operator(at, ">=", left, low), new Operator(at, "<=", left, high));
    }

    private PgTerm Prefixed()
    {
        var at = tokens.At;
        if (tokens.Take("not")) return new Operator(at, "not", Above(Level.Not));
        if (tokens[1].Kind == TokenKind.Number && !tokens[2].Is("::") && tokens.Take("-")) return Number(at, "-" + tokens.Take().Value);
        if (tokens.TakeAny("-", "+", "~", "@", "|/", "||/", "!!") is { } sign)
            return new Operator(at, sign, Above(sign is "-" or "+" ? Level.Sign : Level.Other));
        for (var value = Primary(at); ;)
        {
            if (tokens.Take("::")) value = PgTypeParser.CastOf(value, tokens);
            else if (tokens.Take("[")) value = tokens.Before("]", Subscript(value));
            else if (tokens.Take(".", "*")) return new Member(at, value, new PgName("*")) { IsStar = true };
            else if (tokens.Take(".")) value = new Member(at, value, tokens.Label());
            else return value;
        }
    }

    /// <summary>The inner arrays of <c>ARRAY[[1, 2], [3, 4]]</c> need no keyword.</summary>
    private Operator ArrayItems(int at) => new(
        at, "array", tokens.Is("[") ? [.. tokens.Before("]", tokens.List(() => tokens.Nested(() => ArrayItems(tokens.Expect("[").At))))] : Until("]"));

    private Operator Subscript(PgTerm list)
    {
        var first = tokens.Is(":") ? Number(list.At, "0") : Parse();
        return tokens.Take(":") ? new(list.At, "[:]", list, first, tokens.Is("]") ? Number(list.At, $"{int.MaxValue}") : Parse())
            : new(list.At, "[]", list, first);
    }

    /// <summary>A query or some values, in parentheses.</summary>
    private PgTerm[] Enclosed() => queries.IsAtEnclosed() ? [new Nested(tokens.At, queries.Enclosed(), SubQueryKind.Value)] : [.. tokens.Enclosed(Parse)];

    private PgTerm Primary(int at)
    {
        if (tokens.Current.Kind == TokenKind.Number) return Number(at, tokens.Take().Value);
        if (tokens.Current.Kind == TokenKind.Text) return new Constant(at, tokens.Text(), PgType.Unknown);
        if (tokens.Current is { Kind: TokenKind.Symbol, Value: ['$', ..] })
        {
            if (!ushort.TryParse(tokens.Take().Value.AsSpan(1), out var number) || number == 0) throw PgError.Of("42P02", "parameters are $1 to $65535", at);
            tokens.Parameters = Math.Max(tokens.Parameters, number);
            return new Parameter(at, tokens.Variables?.Renumber(at, number) ?? number);
        }

        if (tokens.Is("(")) return Enclosed() is var values && values is [var only] ? Parenthesized(only) : new Operator(at, "row", values);
        if (tokens.Take("row", "(")) return new Operator(at, "row", Until(")"));
        if (tokens.Take("array", "[")) return ArrayItems(at);
        if (tokens[1].Is("(") && tokens.TakeAny("exists", "array") is { } word)
            return new Nested(at, queries.Enclosed(), word == "array" ? SubQueryKind.List : SubQueryKind.Exists);
        if (tokens.Take("cast", "(")) return tokens.Before(")", PgTypeParser.CastOf(tokens.Before("as", Parse()), tokens));
        return tokens.TakeAny("null", "true", "false", "default", "*", "case") switch
        {
            "null" => new Constant(at, null, PgType.Unknown),
            "default" => new Default(at),
            "*" => new Star(at, []),
            "case" => Case(at),
            { } truth => new Constant(at, truth == "true", PgType.Bool),
            null => PgTypeParser.Literal(tokens) ?? Name(at),
        };
    }

    private PgTerm Name(int at)
    {
        if (ReservedCall() is { } call) return call;
        tokens.Refuse("variadic");
        tokens.Refuse("collation for");
        var path = tokens.IsAtName ? tokens.Path() : throw tokens.Unexpected();
        if (tokens.Is("(")) return new PgCallParser(tokens, this).Parse(at, path);
        tokens.Mention(at, path[^1]);
        return tokens.Take(".", "*") ? new Star(at, path) { Variable = Variable(at, path, isRow: true) }
            : Variable(at, path, isRow: false) ?? new Named(at, path);
    }

    private PgTerm? Variable(int at, PgName[] path, bool isRow)
    {
        if (tokens.Variables?.Find(at, path, isRow) is not { } variable) return null;
        if (variable is Named) return variable;
        return tokens.Variables.Conflict == VariableConflict.UseColumn ? new Named(at, path) { Variable = variable }
            : (Parameter)variable with { Path = path, HidesColumns = tokens.Variables.Conflict == VariableConflict.UseVariable };
    }

    /// <summary>Its sides are pairs of a condition and a result, and then the result of ELSE.</summary>
    private Operator Case(int at)
    {
        var (subject, parts) = (tokens.Is("when") ? null : Parse(), new List<PgTerm>());
        while (After("when") is { } test) parts.AddRange(tokens.Before("then", subject is null ? test : new Operator(test.At, "=", subject, test)), Parse());
        if (parts.Count == 0) throw tokens.Unexpected();
        return tokens.Before("end", new Operator(at, "case", [.. parts, After("else") ?? new Constant(at, null, PgType.Unknown)]));
    }
}
