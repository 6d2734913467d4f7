using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses the arguments of a function, and the clauses after them.</summary>
internal sealed class PgCallParser(PgTokens tokens, PgTermParser terms)
{
    public PgTerm.Function Parse(int at, PgName[] path)
    {
        var name = path is [_] or [{ Value: "pg_catalog" or "information_schema" }, _] ? path[^1].Value : string.Join('.', path);
        if (path is [var schema, var own] && Schema.RoutineReferences.IdOf(schema.Value) is null && PgExtensionParser.HasFunction(own.Value))
            name = own.Value;
        if (path is [{ Value: PgCatalog.PublicName }, var shared] && CitextFunctions.Overloads(shared.Value)) name = shared.Value;
        tokens.Expect("(");
        switch (path.Length == 1 ? name : null)
        {
            case "extract":
                return new(at, name, [new PgTerm.Constant(at, tokens.Before("from", tokens.Take().Value), PgType.Text), .. terms.Until(")")]);
            case "position":
                var sought = tokens.Before("in", terms.Operand());
                return new(at, name, [.. terms.Until(")"), sought]);
            case "trim":
                name = tokens.TakeAny("both", "leading", "trailing") switch { "leading" => "ltrim", "trailing" => "rtrim", _ => "btrim" };
                var first = tokens.Is("from") ? [] : tokens.List(terms.Parse);
                return tokens.Before(")", new PgTerm.Function(at, name, terms.After("from") is { } text ? [text, .. first] : [.. first]));
            case "make_interval" when tokens[1].Is("=>") || tokens[1].Is(":="):
                return new(at, name, Named("years", "months", "weeks", "days", "hours", "mins", "secs"));
            case "normalize" or "rollup" or "cube" or "grouping":
                throw PgError.NotServed(name.ToUpperInvariant(), at: at);
            default:
                tokens.Calls.Add(Plain(at, name) with { Path = tokens.IsStored && RoutineLookup.IsBuiltIn(name) ? null : path });
                return tokens.Calls[^1];
        }
    }

    public List<PgOrder> Order() => !tokens.Take("order", "by") ? [] : tokens.List(() =>
    {
        var (value, isDescending) = (terms.Parse(), tokens.TakeAny("asc", "desc") == "desc");
        tokens.Refuse("using", "write ASC or DESC", "ORDER BY with USING");
        return new PgOrder(value, new Direction(isDescending, tokens.Take("nulls", "last") || (!tokens.Take("nulls", "first") && !isDescending)));
    });

    public PgWindow Window()
    {
        if (!tokens.Take("(")) return new PgWindow(tokens.Name().Value, [], [], null);
        var name = tokens.IsAtName && !tokens.IsAny("partition", "rows", "range", "groups") ? tokens.Name().Value : null;
        var window = new PgWindow(name, tokens.Take("partition", "by") ? tokens.List(terms.Parse) : [], Order(), null);
        if (tokens.TakeAny("rows", "range", "groups") is { } word && Enum.Parse<FrameUnit>(word, ignoreCase: true) is var unit)
            window = window with { Frame = tokens.Take("between") ? (unit, tokens.Before("and", Edge()), Edge()) : (unit, Edge(), new PgEdge(0, null)) };
        tokens.Refuse("exclude", name: "a window frame with EXCLUDE");
        return tokens.Before(")", window);
    }

    /// <summary>Arguments such as <c>days => 2</c>, in the order of the parameters. One that is left out is 0.</summary>
    private PgTerm[] Named(params string[] parameters)
    {
        var arguments = new PgTerm?[parameters.Length];
        do
        {
            var place = Array.IndexOf(parameters, tokens.Current.Value);
            if (place < 0 || arguments[place] is not null) throw tokens.Unexpected();
            tokens.Take();
            if (!tokens.Take(":=")) tokens.Expect("=>");
            arguments[place] = terms.Parse();
        }
        while (tokens.Take(","));
        return tokens.Before(")", Array.ConvertAll(arguments, argument => argument ?? new PgTerm.Constant(tokens.At, 0d, PgType.Int4)));
    }

    private PgEdge Edge()
    {
        if (tokens.Take("current", "row")) return new PgEdge(0, null);
        var distance = tokens.Take("unbounded") ? null : terms.Operand();
        return new PgEdge(tokens.Take("preceding") ? -1 : tokens.Before("following", 1), distance);
    }

    private PgTerm.Function Plain(int at, string name)
    {
        var (names, isVariadic) = (new List<string>(), false);
        var (isDistinct, arguments) = (tokens.TakeAny("distinct", "all") == "distinct", tokens.Is(")") ? [] : tokens.List(Argument));
        if (name == "substring" && terms.After("similar") is { } pattern) arguments.AddRange(tokens.Before("escape", pattern), terms.Parse());
        if (name == "overlay" && terms.After("placing") is { } placed) arguments.Add(placed);
        if (name is "substring" or "overlay" && tokens.IsAny("from", "for"))
        {
            arguments.Add(terms.After("from") ?? new PgTerm.Constant(at, 1d, PgType.Int4));
            if (terms.After("for") is { } length) arguments.Add(length);
        }

        var (order, isWithin) = (tokens.Before(")", Order()), tokens.Take("within", "group", "("));
        if (isWithin && order is not []) throw PgError.Syntax("cannot use multiple ORDER BY clauses with WITHIN GROUP", at);
        tokens.UsesSequences |= SequenceFunctions.Has(name);
        return new PgTerm.Function(at, name, [.. arguments])
        {
            IsDistinct = isDistinct,
            IsWithinGroup = isWithin,
            Order = isWithin ? tokens.Before(")", Order()) : order,
            Filter = tokens.Take("filter", "(", "where") ? tokens.Before(")", terms.Parse()) : null,
            Over = tokens.Take("over") ? Window() : null,
            ArgumentNames = names,
            IsVariadic = isVariadic,
        };

        PgTerm Argument()
        {
            isVariadic = isVariadic ? throw tokens.Unexpected() : tokens.Take("variadic");
            if (!tokens[1].Is("=>") && !tokens[1].Is(":="))
                return names is [] ? terms.Parse() : throw PgError.Syntax("positional argument cannot follow named argument", tokens.At);
            var label = tokens.Label().Value;
            names.Add(names.Contains(label) ? throw PgError.Syntax($"argument name \"{label}\" used more than once", tokens.At) : label);
            tokens.Take();
            return terms.Parse();
        }
    }
}
