using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses a DECLARE section.</summary>
internal sealed class PlDeclarationParser(PlSource source)
{
    private readonly PgTokens _tokens = source.Tokens;

    /// <summary>Declares the variables that a body has without declaring them, and returns FOUND.</summary>
    public PlVariable DeclareImplicit(RoutineDeclaration routine)
    {
        foreach (var (index, parameter) in routine.Parameters.Index())
        {
            if (source.Scope.Names.ContainsKey(parameter.Name))
                throw PgError.Of("42P13", $"parameter name \"{parameter.Name}\" used more than once");
            var number = $"${index + 1}";
            source.Scope.Names[number] = source.Declare(parameter.Name is "" ? number : parameter.Name, Supplied(parameter.Type));
        }

        var found = source.Declare("found", PgType.Bool);

        // The DO blocks of earlier releases had no variables.
        found.YieldsToColumns = routine.Id is "";
        if (routine.ReturnsTrigger)
        {
            foreach (var (name, type) in PlTriggerVariables.All) source.Declare(name, type);
        }
        else if (IsPolymorphic(routine.Result))
        {
            source.Declare("$0", Supplied(routine.Result));
        }

        return found;
    }

    public List<PlVariable> Section()
    {
        List<PlVariable> variables = [];
        while (!_tokens.Is("begin"))
        {
            if (_tokens.Take("declare")) continue;
            var (line, name) = (source.Line, NewName());
            if (_tokens.Take("alias", "for"))
            {
                var path = source.Path();
                source.Scope.Names[name] = Whole(path) ?? throw PgError.Of("42704", $"variable \"{string.Join('.', path)}\" does not exist");
            }
            else
            {
                variables.Add(_tokens.IsAny("cursor", "scroll", "no") ? Cursor(name) : Variable(name));
                variables[^1].Line = line;
            }

            _tokens.Expect(";");
        }

        return variables;
    }

    private static bool IsPolymorphic(RoutineType type) => !type.IsUserDefined && type.Name.StartsWith("any", StringComparison.Ordinal);

    private static PlTypeName.Supplied Supplied(RoutineType type) =>
        new(type.IsArray ? false : type.IsUserDefined || IsPolymorphic(type) ? null : type.Name == PgType.Record.Name);

    private PlVariable? Whole(PgName[] path) => source.Scope.Find(path) is var (variable, length) && length == path.Length ? variable : null;

    private string NewName()
    {
        var name = _tokens.Label().Value;
        return source.Scope.Names.ContainsKey(name) ? throw PgError.Syntax($"duplicate declaration at or near \"{name}\"") : name;
    }

    private PlVariable Variable(string name)
    {
        var (isConstant, type) = (_tokens.Take("constant"), Type());
        _tokens.Refuse("collate", "write COLLATE where the variable is used", "COLLATE in a declaration");
        var isNotNull = _tokens.Take("not", "null");
        var value = _tokens.TakeAny(":=", "=", "default") is null ? null : source.Expression(";");
        if (isNotNull && value is null)
            throw PgError.Of("22004", $"variable \"{name}\" must have a default value, since it's declared NOT NULL");
        var variable = source.Declare(name, type);
        (variable.IsConstant, variable.IsNotNull, variable.Default) = (isConstant, isNotNull, value);
        return variable;
    }

    private PlTypeName Type()
    {
        var (start, path) = (_tokens.Place, source.Path());
        if (_tokens.Take("%", "rowtype")) return new PlTypeName.OfRow(path);
        if (_tokens.Take("%", "type"))
        {
            if (Whole(path) is { } variable) return new PlTypeName.OfVariable(variable);
            return path.Length > 1 ? new PlTypeName.OfColumn(path) : throw PgError.Syntax($"invalid type name \"{path[0]}%TYPE\"");
        }

        _tokens.Place = start;
        var cast = PgTypeParser.CastOf(new PgTerm.Default(0), _tokens);
        return new PlTypeName.Named(cast.Type, cast.Sizes);
    }

    private PlVariable Cursor(string name)
    {
        var isForwardOnly = !_tokens.Take("scroll") && _tokens.Take("no", "scroll");
        _tokens.Expect("cursor");
        var outer = source.Scope;
        source.Scope = new PlScope(outer, name);
        var parameters = _tokens.Is("(") ? _tokens.Enclosed(() => source.Declare(NewName(), Type())) : [];
        if (!_tokens.Take("is")) _tokens.Expect("for");
        var query = source.StatementOf(source.Until(";"));
        source.Scope = outer;
        var variable = source.Declare(name, PgType.Refcursor);
        variable.Cursor = new PlCursorQuery(parameters, query, isForwardOnly);
        return variable;
    }
}
