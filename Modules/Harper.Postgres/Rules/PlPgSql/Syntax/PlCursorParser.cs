using static Harper.Core.Sql.Postgres.PlStatement;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses OPEN, FETCH and MOVE.</summary>
internal sealed class PlCursorParser(PlSource source)
{
    private readonly PgTokens _tokens = source.Tokens;

    public bool IsAtVariable() => source.IsAtName
        && source.Scope.Find(new PgName(_tokens.Current.Value))?.Variable.Type is PlTypeName.Named named && named.Type == PgType.Refcursor;

    public PlVariable Variable()
    {
        source.UsesSession = true;
        var path = source.Path();
        var (variable, length) = source.Scope.Find(path) ?? throw PgError.Syntax($"\"{string.Join('.', path)}\" is not a known variable");
        return length < path.Length || (variable.Type is PlTypeName.Named named && named.Type != PgType.Refcursor)
            ? throw PgError.Mismatch($"variable \"{variable.Name}\" must be of type cursor or refcursor") : variable;
    }

    public Open Open()
    {
        var cursor = Variable();
        if (cursor.Cursor is not null) return OpenBound(cursor);
        var isForwardOnly = !_tokens.Take("scroll") && _tokens.Take("no", "scroll");
        _tokens.Expect("for");
        return new Open(cursor, [], source.Query(";"), isForwardOnly);
    }

    public Open OpenBound(PlVariable cursor)
    {
        var (parameters, query, isForwardOnly) = cursor.Cursor ?? throw PgError.Syntax("cursor FOR loop must use a bound cursor variable");
        var position = 0;
        var arguments = _tokens.Is("(") ? _tokens.Enclosed(Argument) : [];
        if (arguments.Count != parameters.Count || arguments.DistinctBy(argument => argument.Target.Variable).Count() != parameters.Count)
            throw PgError.Syntax($"cursor \"{cursor.Name}\" needs one value for each of its {parameters.Count} arguments");
        return new Open(cursor, arguments, new PlQuery(query), isForwardOnly);

        Assign Argument()
        {
            var name = _tokens[1].Is(":=") ? _tokens.Before(":=", _tokens.Label().Value) : null;
            var parameter = (name is null ? parameters.ElementAtOrDefault(position) : parameters.Find(one => one.Name == name))
                ?? throw PgError.Syntax($"cursor \"{cursor.Name}\" has no argument {name ?? $"{position + 1}"}");
            position++;
            return new Assign(new PlTarget(parameter), source.Expression(",", ")"));
        }
    }

    public Fetch Fetch(bool isMove)
    {
        var word = IsAtCursor() ? null : _tokens.TakeAny("next", "prior", "first", "last", "absolute", "relative", "forward", "backward");
        var direction = word switch
        {
            "first" or "last" or "absolute" => FetchDirection.Absolute,
            "prior" or "backward" => FetchDirection.Backward,
            "relative" => FetchDirection.Relative,
            _ => FetchDirection.Forward,
        };
        var isMultiple = word is null or "forward" or "backward" && !_tokens.IsAny("from", "in") && !IsAtCursor();
        var count = word == "last" ? "-1" : "1";
        if (isMultiple || word is "absolute" or "relative") count = _tokens.Take("all") ? $"{int.MaxValue}" : source.Until("from", "in");
        _tokens.TakeAny("from", "in");
        var cursor = Variable();
        if (isMove) return new Fetch(cursor, direction, source.ExpressionOf(count), null);
        if (isMultiple) throw PgError.Of(PgError.NotServedState, "FETCH statement cannot return multiple rows");
        _tokens.Expect("into");
        return new Fetch(cursor, direction, source.ExpressionOf(count), source.Targets());
    }

    private bool IsAtCursor() => _tokens[_tokens[1].Is(".") ? 3 : 1] is var next && (next.Is("into") || next.Is(";"));
}
