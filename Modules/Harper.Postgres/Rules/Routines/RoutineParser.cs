using System.Globalization;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.RoutineDefinition;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses the statements about functions and procedures.</summary>
internal sealed class RoutineParser(PgTokens tokens, PgTermParser terms)
{
    private readonly HashSet<string> _clauses = [];

    public static bool IsAt(PgTokens tokens) => tokens.Current.Kind == TokenKind.Word && tokens.Current.Value switch
    {
        "call" => true,
        "create" => tokens[tokens[1].Is("or") ? 3 : 1] is var kind && IsKind(kind) && !kind.Is("routine"),
        "alter" or "drop" => IsKind(tokens[1]),
        "comment" => IsKind(tokens[2]),
        "grant" or "revoke" => (tokens[2].Is("privileges") ? 4 : 3) is var at
            && (IsKind(tokens[at]) || (tokens[at].Is("all") && tokens[at + 1].Value is "functions" or "procedures" or "routines")),
        _ => false,
    };

    public PgStatement Parse() => tokens.Take().Value switch
    {
        "call" => Call(tokens.At),
        "create" => Creation(tokens.Take("or", "replace"), tokens.Take().Value),
        "alter" => Alteration(tokens.Take().Value, Name()),
        "drop" => Dropping(tokens.Take().Value, tokens.Take("if", "exists")),
        "comment" => Commenting(tokens.Expect("on").Take().Value, Name()),
        var verb => Privilege(verb == "grant"),
    };

    public RoutineName Name() => new(tokens.Path(), !tokens.Is("(") ? null : tokens.Take("(", ")") ? [] : tokens.Enclosed(Parameter));

    private static bool IsKind(SqlToken token) => token is { Kind: TokenKind.Word, Value: "function" or "procedure" or "routine" };

    private PgStatement.Read Call(int at)
    {
        var path = tokens.ObjectPath();
        var call = new PgCallParser(tokens, terms).Parse(at, path) with { IsProcedure = true, Path = path };
        return new(new PgQuery.Select(at, [new PgItem(new PgTerm.Star(at, []))], new PgFrom.Function(at, call, IsNumbered: false))) { IsCall = true };
    }

    private CreateRoutine Creation(bool replaces, string kind)
    {
        var name = Name();
        if (name.Parameters is null) throw tokens.Unexpected();
        var (result, returnsSet) = (default(WrittenType), false);
        if (kind == "function" && !tokens.Is("returns", "null") && tokens.Take("returns"))
        {
            returnsSet = tokens.Is("table") || tokens.Take("setof");
            if (!tokens.Take("table")) result = Type();
            else name.Parameters.AddRange(tokens.Enclosed(() => new WrittenParameter(tokens.Label().Value, Type(), ParameterMode.Table)));
        }

        List<RoutineOption> options = [(routine, _) => routine with { ReturnsSet = returnsSet }];
        while (!tokens.IsAtEnd) options.Add(BodyOption() ?? Option());
        if (!_clauses.Contains("language") && !_clauses.Contains("standard")) throw PgError.Of("42P13", "no language specified");
        if (_clauses.Contains("as") == _clauses.Contains("standard"))
            throw PgError.Of("42P13", $"{(_clauses.Contains("as") ? "duplicate" : "no")} function body specified");
        return new CreateRoutine(kind, name, result, options, replaces);
    }

    private RoutineOption? BodyOption()
    {
        if (tokens.Take("language"))
            return Once("language", tokens.Current.Kind == TokenKind.Text ? tokens.Text() : tokens.Label().Value, (one, name) => one with { Language = name });
        if (tokens.Take("as")) return Once("as", tokens.List(tokens.Text)[0], (one, body) => one with { Body = body });
        if (!tokens.Is("return") && !tokens.Is("begin", "atomic")) return null;

        // The body is parsed later, since its parameters and tables are not those of this statement.
        var (at, isAtomic) = (tokens.At, tokens.Take().Is("begin"));
        while (isAtomic ? !(tokens.Is("end") && (tokens[-1].Is(";") || tokens[-1].Is("atomic"))) : !tokens.IsAtEnd)
            if (tokens.Take().Kind == TokenKind.End) throw tokens.Unexpected();
        if (isAtomic) tokens.Take();
        return Once("standard", tokens.TextFrom(at), (one, body) => one with { Body = body, HasStandardBody = true });
    }

    private RoutineOption Option()
    {
        if (tokens.TakeAny("immutable", "stable", "volatile") is { } word)
            return Once("volatility", Enum.Parse<RoutineVolatility>(word, ignoreCase: true), (one, value) => one with { Volatility = value });
        var isStrict = tokens.Take("strict") || tokens.Take("returns", "null", "on", "null", "input");
        if (isStrict || tokens.Take("called", "on", "null", "input")) return Once("strict", isStrict, (one, value) => one with { SkipsNulls = value });
        if (tokens.Take("security") || tokens.Take("external", "security"))
            return Once("security", tokens.Take("definer") || tokens.Before("invoker", false), (one, value) => one with { IsSecurityDefiner = value });
        if (tokens.IsAny("not", "leakproof"))
            return Once("leakproof", tokens.Before("leakproof", !tokens.Take("not")), (one, value) => one with { IsLeakproof = value });
        if (tokens.Take("parallel"))
            return Once("parallel", tokens.TakeAny("safe", "restricted") ?? tokens.Before("unsafe", "unsafe"), (one, value) => one with { Parallel = value });
        if (tokens.Take("cost")) return Once("cost", Estimate(), (one, value) => one with { Cost = value });
        if (tokens.Take("rows")) return Once("rows", Estimate(), (one, value) => one with { Rows = value });
        if (tokens.IsAny("window", "support", "transform", "depends"))
            throw PgError.NotServed($"a function with {tokens.Current.Value.ToUpperInvariant()}", at: tokens.At);
        return tokens.IsAny("set", "reset") ? Setting() : throw tokens.Unexpected();
    }

    private RoutineOption Once<T>(string clause, T value, Func<RoutineDeclaration, T, RoutineDeclaration> apply) =>
        _clauses.Add(clause) ? (routine, _) => apply(routine, value) : throw PgError.Syntax("conflicting or redundant options", tokens.At);

    private double Estimate() => tokens.Current.Kind != TokenKind.Number ? throw tokens.Unexpected()
        : double.Parse(tokens.Take().Value, CultureInfo.InvariantCulture) is > 0 and < float.MaxValue and var number ? number
        : throw PgError.BadArgument("COST and ROWS must be positive");

    private RoutineOption Setting()
    {
        if (tokens.Take("reset", "all")) return (routine, _) => routine with { Settings = [] };
        if (new PgCommandParser(tokens).Parse() is not PgStatement.Set { Values: [var (written, given)] }) throw tokens.Unexpected();
        var (name, isCurrent) = (PgSettings.Spelled(written), tokens[-1].Is("from") && tokens.Take("current"));
        return (routine, session) =>
        {
            var others = routine.Settings.RemoveAll(setting => setting.Name == name);
            if ((isCurrent ? session[name] : given) is not { } value) return routine with { Settings = others };
            _ = session.With(name, value);
            return routine with { Settings = others.Add(new RoutineSetting(name, value)) };
        };
    }

    private WrittenParameter Parameter()
    {
        var mode = Mode();
        var name = IsAtParameterName() ? tokens.Label().Value : "";
        mode ??= Mode();
        return new(name, Type(), mode, tokens.Take("default") || tokens.Take("=") ? tokens.Expression(terms.Parse) : null);
    }

    private bool IsAtParameterName() => tokens[1].Kind == TokenKind.QuotedName
        || tokens[1] is { Kind: TokenKind.Word, Value: not ("default" or "precision" or "varying" or "with" or "without" or "array") };

    private ParameterMode? Mode() => tokens.Take("in", "out") ? ParameterMode.InOut
        : tokens.TakeAny("in", "out", "inout", "variadic") is { } word ? Enum.Parse<ParameterMode>(word, ignoreCase: true) : null;

    private WrittenType Type()
    {
        var (start, path) = (tokens.Place, tokens.Path());
        if (tokens.Take("%", "type")) return new(null, path);
        tokens.Place = start;
        return new(PgTypeParser.Type(tokens));
    }

    private RoutineDefinition Alteration(string kind, RoutineName name)
    {
        if (tokens.Take("owner", "to")) return new SetOwner(kind, name, tokens.Label());
        var isOfSchema = tokens.Take("set", "schema");
        if (isOfSchema || tokens.Take("rename", "to")) return new RenameRoutine(kind, name, new PgAlteration.Rename(tokens.Name().Value, isOfSchema));
        List<RoutineOption> options = [Option()];
        while (!tokens.Take("restrict") && !tokens.IsAtEnd) options.Add(Option());
        return new SetOptions($"ALTER {kind.ToUpperInvariant()}", kind, name, options);
    }

    private DropRoutines Dropping(string kind, bool isConditional) =>
        new(kind, tokens.List(Name), tokens.TakeAny("cascade", "restrict") == "cascade") { IsConditional = isConditional };

    private SetOptions Commenting(string kind, RoutineName name)
    {
        var words = tokens.Expect("is").Take("null") ? "" : tokens.Text();
        return new SetOptions("COMMENT", kind, name, [(routine, _) => routine with { Comment = words is "" ? null : words }]);
    }

    private SetPrivilege Privilege(bool isGrant)
    {
        if (!tokens.Take("execute")) tokens.Expect("all").Take("privileges");
        var (areSchemas, kind) = (tokens.Expect("on").Take("all"), tokens.Take().Value.TrimEnd('s'));
        var targets = areSchemas ? tokens.Expect("in", "schema").List(() => new RoutineName([tokens.Name(), new PgName("*")], null)) : tokens.List(Name);
        var users = tokens.Expect(isGrant ? "to" : "from").List(tokens.Label);
        tokens.Refuse("with grant option");
        tokens.TakeAny("cascade", "restrict");
        return new SetPrivilege(isGrant, kind, targets, areSchemas, users);
    }
}
