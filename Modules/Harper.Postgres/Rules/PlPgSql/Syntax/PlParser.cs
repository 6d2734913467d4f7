using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.PlStatement;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses the blocks and control structures of PL/pgSQL, and resolves its variables and labels.</summary>
internal sealed class PlParser(PlSource source, RoutineDeclaration routine)
{
    private readonly PgTokens _tokens = source.Tokens;
    private readonly PlCursorParser _cursors = new(source);
    private readonly PlMessageParser _messages = new(source);

    /// <param name="name">The routine's name without its schema, which qualifies its parameters.</param>
    public static PlProgram Parse(RoutineDeclaration routine, string name)
    {
        PlSource? source = null;
        try
        {
            source = new PlSource(routine.Body, new PlScope(null, name));
            return new PlParser(source, routine).Program();
        }
        catch (OperationError error)
        {
            throw PgDiagnostics.WithContext(error, $"compilation of PL/pgSQL function \"{name}\" near line {source?.Line ?? 1}");
        }
    }

    private PlProgram Program()
    {
        var found = new PlDeclarationParser(source).DeclareImplicit(routine);
        while (_tokens.Take("#")) Option();
        var (label, line) = (Label(), source.Line);
        var body = Block(label) with { Line = line };
        _tokens.Take(";");
        if (_tokens.Current.Kind != TokenKind.End) throw _tokens.Unexpected();
        return new PlProgram(body, source.Variables, source.Fragments) { Found = found, UsesSession = source.UsesSession };
    }

    /// <summary>The other two options only add debugging output.</summary>
    private void Option()
    {
        if (_tokens.Take("option", "dump") || _tokens.Take("print_strict_params", "on") || _tokens.Take("print_strict_params", "off")) return;
        source.Conflict = _tokens.Expect("variable_conflict").TakeAny("error", "use_variable", "use_column") switch
        {
            "error" => VariableConflict.Error,
            "use_variable" => VariableConflict.UseVariable,
            "use_column" => VariableConflict.UseColumn,
            _ => throw _tokens.Unexpected(),
        };
    }

    private string? Label() => _tokens.Take("<<") ? _tokens.Before(">>", _tokens.Label().Value) : null;

    private void EndScope()
    {
        var label = source.Scope.Label;
        source.Scope = source.Scope.Outer!;
        if (!_tokens.IsAtName && (label is null || !source.IsAtName)) return;
        var end = _tokens.Label().Value;
        if (label is null) throw PgError.Syntax($"end label \"{end}\" specified for unlabeled block");
        if (label != end) throw PgError.Syntax($"end label \"{end}\" differs from block's label \"{label}\"");
    }

    private Block Block(string? label)
    {
        var scope = source.Scope = new PlScope(source.Scope, label);
        var variables = _tokens.Is("declare") ? new PlDeclarationParser(source).Section() : [];
        _tokens.Expect("begin");
        var block = new Block(scope, variables, Statements(), _tokens.Take("exception") ? Handlers() : null);
        _tokens.Expect("end");
        EndScope();
        return block;
    }

    private PlHandlers Handlers()
    {
        var handlers = new PlHandlers(source.Declare("sqlstate", PgType.Text), source.Declare("sqlerrm", PgType.Text), []);
        handlers.State.IsConstant = handlers.Message.IsConstant = true;
        do
        {
            _tokens.Expect("when");
            List<string> conditions = [];
            do conditions.AddRange(_tokens.Take(PlConditions.Others) ? [PlConditions.Others] : PlConditions.StatesOf(_messages.Condition()));
            while (_tokens.Take("or"));
            handlers.All.Add(new PlHandler(_tokens.Before("then", conditions), Statements()));
        }
        while (_tokens.Is("when"));
        return handlers;
    }

    private List<PlStatement> Statements() => _tokens.Nested(() =>
    {
        List<PlStatement> statements = [];
        while (IsAtAssignment() || !_tokens.IsAny("end", "exception", "when", "else", "elsif", "elseif"))
        {
            if (_tokens.Take("null", ";")) continue;
            var (label, line) = (Label(), source.Line);
            statements.Add(_tokens.Before(";", Statement(label) with { Line = line }));
        }

        return statements;
    });

    /// <summary>Most keywords can name a variable.</summary>
    private bool IsAtAssignment() => source.IsAtName && _tokens[1] is { Kind: TokenKind.Symbol, Value: ":=" or "=" or "[" or "." };

    private PlStatement Statement(string? label)
    {
        if (_tokens.IsAny("declare", "begin")) return Block(label);
        if (_tokens.IsAny("loop", "while", "for", "foreach")) return Loop(label);
        if (label is not null || _tokens.IsAtEnd) throw _tokens.Unexpected();
        if (IsAtAssignment()) return Assignment();
        if (_tokens.IsAny("call", "do")) return new Invoke(_tokens.Current.Value.ToUpperInvariant(), source.StatementOf(source.Until(";")));
        var word = _tokens.TakeAny(
            "if", "case", "exit", "continue", "return", "raise", "assert", "perform", "execute", "get", "open", "fetch", "move", "close",
            "commit", "rollback");
        source.UsesSession |= word is "execute" or "commit" or "rollback";
        return word switch
        {
            "if" => If(),
            "case" => Case(),
            "exit" or "continue" => Exit(isContinue: word == "continue"),
            "return" => Return(),
            "raise" => _messages.Raise(),
            "assert" => new Assert(source.Expression(",", ";"), source.ExpressionAfter(",", ";")),
            "perform" => new Perform(source.StatementOf("SELECT " + (_tokens.Is(";") ? "" : source.Until(";")))),
            "execute" => Execute(),
            "get" => _messages.GetDiagnostics(),
            "open" => _cursors.Open(),
            "fetch" or "move" => _cursors.Fetch(isMove: word == "move"),
            "close" => new Close(_cursors.Variable()),
            "commit" or "rollback" => new EndTransaction(word == "commit", !_tokens.Take("and", "no", "chain") && _tokens.Take("and", "chain")),
            _ => source.StatementWithInto(),
        };
    }

    private Assign Assignment()
    {
        var target = source.Target(hasSubscripts: true);
        if (!_tokens.Take("=")) _tokens.Expect(":=");
        return new Assign(target, source.Expression(";"));
    }

    private Conditional If()
    {
        List<(PlSql, List<PlStatement>)> branches = [];
        do branches.Add((_tokens.Before("then", source.Expression("then")), Statements()));
        while (_tokens.TakeAny("elsif", "elseif") is not null);
        var statement = new Conditional("IF", branches, _tokens.Take("else") ? Statements() : []);
        _tokens.Expect("end", "if");
        return statement;
    }

    private Conditional Case()
    {
        var name = $"case {source.Variables.Count}";
        var subject = _tokens.Is("when") ? null
            : new Assign(new PlTarget(source.Declare(name, new PlTypeName.Supplied(IsRow: false))), source.Expression("when"));
        List<(PlSql, List<PlStatement>)> branches = [];
        while (_tokens.Take("when"))
        {
            var test = _tokens.Before("then", source.Until("then"));
            branches.Add((source.ExpressionOf(subject is null ? test : $"\"{name}\" IN ({test})"), Statements()));
        }

        var statement = new Conditional("CASE", branches, _tokens.Take("else") ? Statements() : null) { Subject = subject };
        _tokens.Expect("end", "case");
        return statement;
    }

    private Loop Loop(string? label)
    {
        var scope = source.Scope = new PlScope(source.Scope, label, isLoop: true);
        var head = _tokens.Take("for") ? For() : _tokens.Take("foreach") ? ForEach() : new While(source.ExpressionAfter("while", "loop"));
        _tokens.Expect("loop");
        var loop = head with { Scope = scope, Body = Statements() };
        _tokens.Expect("end", "loop");
        EndScope();
        return loop;
    }

    /// <summary>A loop's own variable is declared last, because its bounds or arguments may use an outer one of the same name.</summary>
    private Loop For()
    {
        var names = _tokens.Before("in", _tokens.List(source.Path));
        if (_tokens.Is("execute")) return new ForRows(names.ConvertAll(source.TargetOf), source.Query("loop"));
        if (_cursors.IsAtVariable())
        {
            var opening = _cursors.OpenBound(_cursors.Variable());
            return new ForCursor(source.Declare(OnlyName(), PgType.Record), opening);
        }

        var (isReverse, first) = (_tokens.Take("reverse"), source.Until("..", "loop"));
        if (!_tokens.Take(".."))
        {
            if (isReverse) throw PgError.Syntax("cannot specify REVERSE in query FOR loop");
            if (names is [var only] && source.Scope.Find(only) is null)
                throw PgError.Syntax("loop variable of loop over rows must be a record variable or list of scalar variables");
            return new ForRows(names.ConvertAll(source.TargetOf), new PlQuery(source.StatementOf(first)));
        }

        var (from, to, step) = (source.ExpressionOf(first), source.Expression("by", "loop"), source.ExpressionAfter("by", "loop"));
        return new ForRange(source.Declare(OnlyName(), PgType.Int4), from, to, step, isReverse);

        string OnlyName() => names is [[var name]] ? name.Value : throw PgError.Syntax("this FOR loop must have only one target variable");
    }

    private ForEach ForEach()
    {
        var (targets, slice) = (source.Targets(), _tokens.Take("slice") ? _tokens.Count() : 0);
        _tokens.Expect("in", "array");
        return new ForEach(targets, slice, source.Expression("loop"));
    }

    private Exit Exit(bool isContinue)
    {
        var label = _tokens.IsAny("when", ";") ? null : _tokens.Label().Value;
        var target = source.Scope;
        while (target is not null && !(label is null ? target.IsLoop : target.Label == label)) target = target.Outer;
        if (target is null && label is not null)
            throw PgError.Syntax($"there is no label \"{label}\" attached to any block or loop enclosing this statement");
        if (target is null) throw PgError.Syntax($"{(isContinue ? "CONTINUE" : "EXIT")} cannot be used outside a loop");
        if (isContinue && !target.IsLoop) throw PgError.Syntax($"block label \"{label}\" cannot be used in CONTINUE");
        return new Exit(target, isContinue, source.ExpressionAfter("when", ";"));
    }

    private PlStatement Return()
    {
        var isVariable = source.IsAtName && source.Scope.Find(new PgName(_tokens.Current.Value)) is not null;
        var word = isVariable && !routine.ReturnsSet ? null : _tokens.TakeAny("next", "query");
        if (word is not null && !routine.ReturnsSet)
            throw PgError.Mismatch($"cannot use RETURN {word.ToUpperInvariant()} in a non-SETOF function");
        if (word == "query") return new ReturnQuery(source.Query(";"));
        if (routine is { IsProcedure: true, Id: not "" } && !_tokens.Is(";"))
            throw PgError.Syntax("RETURN cannot have a parameter in a procedure");
        var reason = routine.ReturnsSet && word is null ? "returning set"
            : routine.Outputs.Any() ? "with OUT parameters"
            : word is null && routine.Result is { Name: "void", IsUserDefined: false } ? "returning void" : null;
        if (reason is not null && !_tokens.Is(";"))
            throw PgError.Mismatch($"RETURN{(word is null ? "" : " NEXT")} cannot have a parameter in function {reason}");
        var value = reason is null ? source.Expression(";") : null;
        return word is null ? new Return(value) : new ReturnNext(value);
    }

    private Execute Execute()
    {
        var text = source.Expression("into", "using", ";");
        var into = _tokens.Take("into") ? source.Into() : null;
        var arguments = _tokens.Take("using") ? _tokens.List(() => source.Expression(",", "into", ";")) : [];
        return new Execute(new PlQuery(text, arguments), into ?? (_tokens.Take("into") ? source.Into() : null));
    }
}
