using Harper.Core.Operations;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>What the parsers of one body share: its tokens and its scope. It cuts out the embedded SQL and has that parsed.</summary>
internal sealed class PlSource(string text, PlScope outermost) : IVariableResolver
{
    private const int MaxSelectors = 100;

    private readonly OrderedDictionary<PlReference, int> _references = [];
    private int _line = 1, _counted;

    public PgTokens Tokens { get; } = new(text);

    public PlScope Scope { get; set; } = outermost;

    public List<PlVariable> Variables { get; } = [];

    public List<PlSql> Fragments { get; } = [];

    public VariableConflict Conflict { get; set; }

    public bool UsesSession { get; set; }

    public int Line
    {
        get
        {
            _line += text.AsSpan(_counted, Tokens.At - _counted).Count('\n');
            _counted = Tokens.At;
            return _line;
        }
    }

    public bool IsAtName => Tokens.Current is { Kind: TokenKind.Word or TokenKind.QuotedName } or { Kind: TokenKind.Symbol, Value: ['$', ..] };

    public PlVariable Declare(string name, PlTypeName type)
    {
        Variables.Add(new PlVariable(name, Variables.Count, type));
        return Scope.Names[name] = Variables[^1];
    }

    public PlVariable Declare(string name, PgType type) => Declare(name, new PlTypeName.Named(type));

    /// <summary>A dotted name, which may begin with <c>$1</c>.</summary>
    public PgName[] Path()
    {
        if (Tokens.Current.Kind != TokenKind.Symbol || !IsAtName) return Tokens.Path();
        return [new PgName(Tokens.Take().Value), .. Tokens.Take(".") ? Tokens.Path() : []];
    }

    public PlTarget Target(bool hasSubscripts = false)
    {
        var target = TargetOf(Path());
        var path = target.Path.ToList();
        while (hasSubscripts && Tokens.TakeAny("[", ".") is { } sign)
        {
            if (sign == ".") path.Add(new PlSelector(Tokens.Label()));
            else if (!Tokens.Is(":")) path.Add(new PlSelector(default, Expression("]", ":")));
            Tokens.Refuse(":", "assign the whole array", "assigning to a slice");
            if (sign == "[") Tokens.Expect("]");
        }

        return path.Count <= MaxSelectors ? target with { Path = [.. path] }
            : throw PgError.TooComplex($"an assignment has at most {MaxSelectors} subscripts");
    }

    public PlTarget TargetOf(PgName[] path)
    {
        var (variable, length) = Scope.Find(path) ?? throw PgError.Syntax($"\"{string.Join('.', path)}\" is not a known variable");
        if (variable.IsConstant) throw Constant(variable);
        return new PlTarget(variable, Array.ConvertAll(path[length..], field => new PlSelector(field)));
    }

    public static OperationError Constant(PlVariable variable) => PgError.Of("22005", $"variable \"{variable.Name}\" is declared CONSTANT");

    public List<PlTarget> Targets() => Tokens.List(() => Target());

    /// <summary>What follows INTO.</summary>
    public PlInto Into()
    {
        var (isStrict, targets) = (Tokens.Take("strict"), Targets());
        return targets.Count > 1 && targets.Exists(target => target is { Path: [], Variable.Type.IsRow: true })
            ? throw PgError.Syntax("record variable cannot be part of multiple-item INTO list") : new PlInto(targets, isStrict);
    }

    /// <summary>Takes the text up to one of these words outside of parentheses, and leaves that word.</summary>
    public string Until(params ReadOnlySpan<string> ends)
    {
        var start = Tokens.At;
        for (var depth = 0; depth > 0 || !Tokens.IsAny(ends); Tokens.Take())
        {
            depth += Nesting();
            if (depth < 0 || Tokens.IsAtEnd) throw Tokens.Unexpected();
        }

        return Tokens.At == start ? throw Tokens.Unexpected() : Tokens.TextFrom(start);
    }

    public PlSql Expression(params ReadOnlySpan<string> ends) => ExpressionOf(Until(ends));

    public PlSql? ExpressionAfter(string word, params ReadOnlySpan<string> ends) => Tokens.Take(word) ? Expression(ends) : null;

    public PlSql ExpressionOf(string expression) => Parse(expression, isExpression: true);

    public PlSql StatementOf(string statement) => Parse(statement, isExpression: false);

    /// <summary>A query, or EXECUTE with its USING.</summary>
    public PlQuery Query(string end)
    {
        if (!Tokens.Take("execute")) return new PlQuery(StatementOf(Until(end)));
        UsesSession = true;
        return new PlQuery(Expression("using", end), Tokens.Take("using") ? Tokens.List(() => Expression(",", end)) : []);
    }

    /// <summary>A SQL statement, whose INTO clause can be anywhere.</summary>
    public PlStatement.Execute StatementWithInto()
    {
        var (start, before) = (Tokens.At, "");
        PlInto? into = null;
        for (var depth = 0; depth > 0 || !Tokens.Is(";");)
        {
            if (Tokens.Current.Kind == TokenKind.End) throw Tokens.Unexpected();
            depth += Tokens.Is("begin", "atomic") ? 1 : Nesting();
            if (Tokens.Take("insert", "into") || Tokens.Take("merge", "into") || Tokens.Take(".", "into")) continue;
            var token = Tokens.Take();
            if (!token.Is("into")) continue;
            into = into is null ? Into() : throw PgError.Syntax("INTO specified more than once");
            before = text[start..token.At].PadRight(Tokens.At - start);
            start = Tokens.At;
        }

        return new PlStatement.Execute(new PlQuery(StatementOf((before + text[start..Tokens.At]).TrimEnd())), into);
    }

    PgTerm? IVariableResolver.Find(int at, PgName[] path, bool isRow)
    {
        if (Scope.Find(isRow ? [.. path, new PgName("*")] : path) is not var (variable, length)) return null;
        if (path.Length > length + (isRow ? 0 : 1)) return null;
        PgName? field = path.Length > length ? path[^1] : null;

        // If the variable turns out to be no row, the name is that of a table.
        var isUncertain = Conflict == VariableConflict.Error
            && (variable.YieldsToColumns || (variable.Type.IsRow is null && (isRow || field is not null)));
        var parameter = new PgTerm.Parameter(at, NumberOf(new(variable, field, isUncertain || Conflict == VariableConflict.UseColumn)));
        return isUncertain ? new PgTerm.Named(at, path) { Variable = parameter, MayBeAmbiguous = !variable.YieldsToColumns } : parameter;
    }

    int IVariableResolver.Renumber(int at, int argument) => Scope.Find(new PgName($"${argument}")) is var (variable, _)
        ? NumberOf(new PlReference(variable)) : throw PgError.Of("42P02", $"there is no parameter ${argument}");

    /// <summary>Utility statements have no variables, except in the query of CREATE TABLE AS.</summary>
    private static bool HasVariables(PgTokens tokens)
    {
        if (tokens.IsAny("select", "insert", "update", "delete", "with", "values", "table", "(", "call", "explain")) return true;
        var isTable = false;
        for (int ahead = 1, depth = 0; tokens.Is("create") && tokens[ahead].Kind != TokenKind.End; ahead++)
        {
            isTable |= ahead <= 3 && tokens[ahead].Is("table");
            depth += tokens[ahead].Is("(") ? 1 : tokens[ahead].Is(")") ? -1 : 0;
            if (depth == 0 && tokens[ahead].Is("as")) return isTable;
        }

        return false;
    }

    private int Nesting()
    {
        if (Tokens.IsAny("case", "end") && (Tokens[-1].Is(".") || Tokens[-1].Is("as"))) return 0;
        return Tokens.IsAny("(", "[", "case") ? 1 : Tokens.IsAny(")", "]", "end") ? -1 : 0;
    }

    private int NumberOf(PlReference reference)
    {
        _references.TryAdd(reference, _references.Count + 1);
        return _references[reference];
    }

    private PlSql Parse(string written, bool isExpression)
    {
        var sql = isExpression ? "SELECT " + written : written;
        _references.Clear();
        try
        {
            var tokens = new PgTokens(sql);
            if (HasVariables(tokens)) tokens.Variables = this;
            var statement = new PgParser(tokens, sql).Next() with { Parameters = _references.Count };
            if (tokens.Current.Kind != TokenKind.End) throw tokens.Unexpected();
            Fragments.Add(new PlSql(Fragments.Count, written, statement, [.. _references.Keys]) { IsExpression = isExpression });
        }
        catch (OperationError error) when (error.Sql is { State: not ("42601" or "54001") })
        {
            Fragments.Add(new PlSql(Fragments.Count, written, null, []) { IsExpression = isExpression, Refusal = error });
        }

        return Fragments[^1];
    }
}
