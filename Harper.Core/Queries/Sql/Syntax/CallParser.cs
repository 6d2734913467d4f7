namespace Harper.Core.Sql.Syntax;

/// <summary>Parses a function with its arguments and the clauses after them.</summary>
internal sealed class CallParser(SqlTokens tokens, ExpressionParser expressions)
{
    public Call Parse()
    {
        var (at, name) = (tokens.Current.At, tokens.Name("a function").ToUpperInvariant());
        tokens.Expect("(");
        switch (name)
        {
            case "EXISTS":
                return new SubQuery(expressions.Queries.Closed(), SubQueryKind.Exists).Of(at);
            case "ARRAY" when expressions.Queries.IsAtQuery:
                return new SubQuery(expressions.Queries.Closed(), SubQueryKind.List).Of(at);
            case "CAST":
                return tokens.Before(")", Cast(at, tokens.Before("AS", expressions.Parse())));
            case "CONVERT":
                var type = tokens.Before(",", TypeName());
                return tokens.Before(")", expressions.Make(at, "CAST", expressions.Parse(), type));
            case "EXTRACT" when tokens.Next.Is("FROM"):
                return expressions.Make(at, tokens.Before("FROM", tokens.Name("a part of a date").ToUpperInvariant()), [.. expressions.Until(")")]);
            case "POSITION":
                var sought = tokens.Before("IN", expressions.Nested(expressions.Sum));
                return tokens.Before(")", expressions.Make(at, "INSTR", expressions.Parse(), sought));
            case "TRIM":
                return tokens.Before(")", Trim(at));
            default:
                return Function(at, name);
        }
    }

    /// <summary>Takes the type that a value is converted to.</summary>
    public Call Cast(int at, Expression value) => !tokens.Take("INTERVAL") ? expressions.Make(at, "CAST", value, TypeName())
        : Intervals.Spelled(value) ?? throw tokens.Source.Invalid(at, Intervals.Forms);

    private Call Function(int at, string name)
    {
        var distinct = expressions.Quantifier();
        var arguments = tokens.Current.Is(")") ? [] : tokens.List(expressions.Parse);
        if (name == "SUBSTRING" && arguments.Count == 1 && (tokens.Current.Is("FROM") || tokens.Current.Is("FOR")))
        {
            arguments.Add(expressions.After("FROM") ?? new Literal(at, 1d));
            if (arguments[1] is Literal { Value: string })
                throw tokens.Source.Invalid(at, "SUBSTRING with a pattern is not supported: use SPLIT_PART or INSTR");
            if (expressions.After("FOR") is { } length) arguments.Add(length);
        }
        var order = expressions.Queries.By("ORDER", expressions.Queries.Order);
        if (expressions.After("SEPARATOR") is { } separator) arguments.Add(separator);
        tokens.Expect(")");
        var isWithin = order.Count == 0 && tokens.Next.Is("GROUP") && tokens.Take("WITHIN") && tokens.Take("GROUP");
        if (isWithin)
        {
            tokens.Expect("(");
            order = tokens.Before(")", expressions.Queries.By("ORDER", expressions.Queries.Order));
        }
        var filter = tokens.Next.Is("(") && tokens.Take("FILTER") && tokens.Take("(")
            ? tokens.Before(")", expressions.After("WHERE") ?? throw tokens.Expected("WHERE")) : null;
        var over = (tokens.Next.Is("(") || SqlTokens.IsName(tokens.Next)) && tokens.Take("OVER") ? new WindowParser(tokens, expressions).Parse() : null;
        var clauses = order.Count == 0 && filter is null && over is null ? null : new CallClauses(order, isWithin, filter, over);
        return expressions.Make(at, name, [.. arguments]) with { Distinct = distinct, Detail = clauses };
    }

    private Call Trim(int at)
    {
        var side = tokens.Next.Kind == TokenKind.Text || tokens.Next.Is("FROM") ? tokens.TakeAny("BOTH", "LEADING", "TRAILING") : null;
        var name = side switch { "LEADING" => "LTRIM", "TRAILING" => "RTRIM", _ => "TRIM" };
        var first = tokens.Current.Is("FROM") || tokens.Current.Is(")") ? [] : tokens.List(expressions.Parse);
        return expressions.Make(at, name, expressions.After("FROM") is { } text ? [text, .. first] : [.. first]);
    }

    /// <summary>A list of the type's name and the sizes after it.</summary>
    private Literal TypeName()
    {
        var (at, name) = (tokens.Current.At, tokens.Name("a type").ToUpperInvariant());
        if (name is "DOUBLE" or "CHARACTER" or "SIGNED" or "UNSIGNED") tokens.TakeAny("PRECISION", "VARYING", "INTEGER", "INT");
        List<object?> type =
        [
            name switch
            {
                "SIGNED" or "UNSIGNED" or "INT2" or "INT4" or "INT8" => "INT",
                "FLOAT4" or "FLOAT8" => "FLOAT",
                "CHARACTER" => "CHAR",
                "TIMESTAMPTZ" => "TIMESTAMP",
                "JSONB" => "JSON",
                _ => name,
            },
        ];
        if (tokens.Take("(")) type.AddRange(tokens.Before(")", tokens.List<object?>(() => (double)expressions.Count(), most: 2)));
        if (name == "UNSIGNED") type.Add(name);
        return new Literal(at, type.ToArray());
    }
}
