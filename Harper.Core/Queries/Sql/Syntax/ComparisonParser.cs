namespace Harper.Core.Sql.Syntax;

/// <summary>Parses comparisons and predicates. Those of rows such as <c>(a, b)</c> become comparisons of their values.</summary>
internal sealed class ComparisonParser(SqlTokens tokens, ExpressionParser expressions)
{
    /// <summary>The name of a call whose arguments are values in parentheses.</summary>
    public const string RowName = "(row)";

    /// <summary>A short statement can name one long list many times.</summary>
    private const int MaxListed = 100_000;

    private int _listed;

    public Expression Parse()
    {
        var value = Predicate(expressions.Sum());
        for (var at = tokens.Current.At; tokens.Take("IS"); at = tokens.Current.At)
        {
            var negated = tokens.Take("NOT");
            var test = tokens.Take("DISTINCT") ? Make(at, "NOT", Same(at, tokens.Before("FROM", value), expressions.Sum()))
                : Make(at, "IS", value, tokens.Take("UNKNOWN") ? new Literal(at, null)
                    : expressions.Keyword() ?? throw tokens.Expected("NULL, TRUE, FALSE or DISTINCT FROM"));
            value = negated ? Make(at, "NOT", test) : test;
        }
        return value;
    }

    private static Expression[] ValuesOf(Expression value) => value is Call { Name: RowName } row ? row.Arguments : [value];

    private Call Make(int at, string name, params Expression[] arguments) => expressions.Make(at, name, arguments);

    private Expression Predicate(Expression left)
    {
        var at = tokens.Current.At;
        if (tokens.TakeAny("=", "==", "<>", "!=", "<", "<=", ">", ">=") is { } written)
        {
            var sign = written switch { "==" => "=", "!=" => "<>", _ => written };
            if (sign == "<=" && tokens.Take(">")) return Same(at, left, expressions.Sum());
            return tokens.Next.Is("(") && tokens.TakeAny("ANY", "SOME", "ALL") is { } word
                ? Quantified(at, left, sign, word == "ALL") : Compare(at, sign, left, expressions.Sum());
        }
        var negated = tokens.Take("NOT") || (tokens.Next.Is("~") && tokens.Take("!"));
        var test = Test(at, left);
        return negated ? Make(at, "NOT", test ?? throw tokens.Expected("BETWEEN, IN, LIKE or REGEXP")) : test ?? left;
    }

    private Call? Test(int at, Expression left)
    {
        switch (tokens.TakeAny("BETWEEN", "IN", "LIKE", "ILIKE", "REGEXP", "~"))
        {
            case "BETWEEN":
                return Make(at, "BETWEEN", left, tokens.Before("AND", expressions.Sum()), expressions.Sum());
            case "IN":
                tokens.Expect("(");
                return In(at, left, tokens.Take(")") ? [] : expressions.Enclosed());
            case "LIKE" or "ILIKE":
                var pattern = expressions.Sum();
                return tokens.Take("ESCAPE") ? Make(at, "LIKE", left, pattern, expressions.Sum()) : Make(at, "LIKE", left, pattern);
            case "~" when tokens.Take("*"):
                return Make(at, "REGEXP_LIKE", left, expressions.Sum(), new Literal(at, "i"));
            case "REGEXP" or "~":
                return Make(at, "REGEXP_LIKE", left, expressions.Sum());
            default:
                return null;
        }
    }

    private Call In(int at, Expression left, List<Expression> items)
    {
        if (items is [Call { Detail: SubQuery { Kind: SubQueryKind.Value } rows }]) return Any(at, left, "=", rows);
        if (left is Call { Name: RowName }) return Make(at, "OR", [.. items.Select(item => Compare(at, "=", left, item))]);
        if (items is not [Literal { Value: object?[] list }]) return Make(at, "IN", [left, .. items]);
        if ((_listed += list.Length) > MaxListed) throw tokens.Source.Invalid(at, $"the lists of IN may take at most {MaxListed} values from parameters");
        return Make(at, "IN", [left, .. list.Select(item => new Literal(at, item))]);
    }

    /// <summary>A comparison holds for ALL if its opposite holds for none.</summary>
    private Call Quantified(int at, Expression left, string sign, bool isAll)
    {
        if (isAll) sign = sign switch { "=" => "<>", "<>" => "=", "<" => ">=", "<=" => ">", ">" => "<=", _ => "<" };
        tokens.Expect("(");
        var any = expressions.Enclosed() switch
        {
            [Call { Detail: SubQuery { Kind: SubQueryKind.Value } rows }] => Any(at, left, sign, rows),
            [Call { Name: "[]" } list] when sign == "=" => Make(at, "IN", [left, .. list.Arguments]),
            [Call { Name: "[]", Arguments: [_, ..] items }] when left is Column => Make(at, "OR", [.. items.Select(item => Make(at, sign, left, item))]),
            [Literal { Value: object?[] }] and var list when sign == "=" => In(at, left, list),
            [not Literal { Value: string } and var list] => Make(at, "(any)", left, list, new Literal(at, sign)),
            _ => throw tokens.Source.Invalid(at, "ANY and ALL take a SELECT or one list, such as ARRAY[1, 2]"),
        };
        return isAll ? Make(at, "NOT", any) : any;
    }

    private Call Any(int at, Expression left, string sign, SubQuery rows) => sign != "=" && left is Call { Name: RowName }
        ? throw tokens.Source.Invalid(at, "several values are compared with a SELECT only by IN and NOT IN")
        : Make(at, SubQuery.Name, ValuesOf(left)) with { Detail = rows with { Kind = SubQueryKind.Any, Sign = sign } };

    private Call Compare(int at, string sign, Expression left, Expression right)
    {
        if (left is not Call { Name: RowName }) return Make(at, sign, left, right);
        var pairs = Pairs(at, left, right);
        if (sign is "=" or "<>") return Make(at, sign == "=" ? "AND" : "OR", [.. pairs.Select(pair => Make(at, sign, pair.Left, pair.Right))]);
        return pairs.SkipLast(1).Reverse().Aggregate(Make(at, sign, pairs[^1].Left, pairs[^1].Right), (later, pair) =>
            Make(at, "OR", Make(at, sign[..1], pair.Left, pair.Right), Make(at, "AND", Make(at, "=", pair.Left, pair.Right), later)));
    }

    /// <summary>Equality in which null is a value like any other.</summary>
    private Call Same(int at, Expression left, Expression right) => Make(at, "AND", [.. Pairs(at, left, right).Select(pair => Make(
        at, "COALESCE", Make(at, "=", pair.Left, pair.Right),
        Make(at, "AND", Make(at, "IS", pair.Left, new Literal(at, null)), Make(at, "IS", pair.Right, new Literal(at, null)))))]);

    private (Expression Left, Expression Right)[] Pairs(int at, Expression left, Expression right) =>
        ValuesOf(left).Length == ValuesOf(right).Length ? [.. ValuesOf(left).Zip(ValuesOf(right))]
        : throw tokens.Source.Invalid(at, $"expected {ValuesOf(left).Length} values on both sides: compare several values with a SELECT by IN");
}
