using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses queries with their tables.</summary>
internal sealed class PgQueryParser
{
    private readonly PgTokens _tokens;
    private readonly PgCallParser _calls;

    public PgQueryParser(PgTokens tokens)
    {
        (_tokens, Terms) = (tokens, new PgTermParser(tokens, this));
        _calls = new PgCallParser(tokens, Terms);
    }

    public PgTermParser Terms { get; }

    /// <summary>Whether a parenthesis opens that holds a query, and not a value or a join that begins with one.</summary>
    public bool IsAtEnclosed()
    {
        var open = 0;
        while (_tokens[open].Is("(")) open++;
        if (open == 0 || !(IsAt(open, "select", "with", "table") || (IsAt(open, "values") && IsAt(open + 1, "(")))) return false;
        for (int ahead = open, depth = open; open > 1 && _tokens[ahead].Kind != TokenKind.End; ahead++)
        {
            if ((depth += IsAt(ahead, "(") ? 1 : IsAt(ahead, ")") ? -1 : 0) >= open) continue;
            if (!IsAt(ahead + 1, ")", "union", "except", "intersect", "order", "limit", "offset", "fetch", "for")) return false;
            open = depth;
        }

        return true;

        bool IsAt(int ahead, params ReadOnlySpan<string> words) =>
            _tokens[ahead] is { Kind: TokenKind.Word or TokenKind.Symbol } token && words.Contains(token.Value);
    }

    public PgQuery Enclosed() => _tokens.Expect("(").Before(")", _tokens.Nested(Parse));

    public PgQuery Parse() => Parse(With());

    public PgQuery Parse(List<PgCommon> with)
    {
        _tokens.Refuse("merge", "use INSERT with ON CONFLICT");
        var query = Combined(() => Combined(Part, "intersect"), "union", "except");
        if (with.Count > 0 || _tokens.IsAny("order", "limit", "offset", "fetch"))
            query = Paged((query.IsBare ? query : PgQuery.Select.AllOf(new PgFrom.Nested(query.At, query))) with { With = with, Order = _calls.Order() });
        return _tokens.Is("for") ? Paged(query with { Locking = [.. query.Locking, .. PgLockParser.Clauses(_tokens)] }) : query;
    }

    /// <param name="topLevel">Parses a query or a write. Only the WITH of a whole statement may have writes.</param>
    public List<PgCommon> With(Func<PgStatement>? topLevel = null)
    {
        if (!_tokens.Take("with")) return [];
        var mayRecur = _tokens.Take("recursive");
        return _tokens.List(() =>
        {
            var (at, name, columns) = (_tokens.At, _tokens.Name().Value, _tokens.Before("as", _tokens.Names()));
            _tokens.CommonNames.Add(name);
            var isMaterialized = _tokens.Take("materialized");
            if (!isMaterialized) _tokens.Take("not", "materialized");
            if (topLevel is null && _tokens[1].Value is "insert" or "update" or "delete")
                throw PgError.NotServed("a write within this WITH", "put it at the top level of a SELECT, INSERT, UPDATE or DELETE", at);
            var (tables, inner) = (_tokens.Tables.Count, _tokens.CommonNames.Count);
            var body = topLevel is null ? new PgStatement.Read(Enclosed()) : _tokens.Expect("(").Before(")", _tokens.Nested(topLevel));
            var query = body is PgStatement.Read read ? read.Query : new PgQuery.Values(at, []);
            var reads = _tokens.Tables.Skip(tables).Where(path => path.Length == 1).Select(path => path[0].Value);
            var common = new PgCommon(at, name, columns, query, mayRecur) { Reads = [.. reads.Except(_tokens.CommonNames.Skip(inner))] };
            return _tokens.IsAny("search", "cycle") ? throw PgError.NotServed("SEARCH or CYCLE", at: _tokens.At)
                : common with { IsMaterialized = isMaterialized, Write = body as PgStatement.Write };
        });
    }

    public List<PgItem> Items() =>
        _tokens.List(() => new PgItem(Terms.Parse(), _tokens.Take("as") || _tokens.IsAtName || IsAtLastWord() ? _tokens.Label().Value : null));

    public PgFrom From() => _tokens.List(Joined).Aggregate((left, right) => new PgFrom.Join(right.At, left, right));

    public PgFrom.Table Table()
    {
        _tokens.Take("only");
        var table = _tokens.IsAtName ? new PgFrom.Table(_tokens.At, _tokens.Path()) : throw _tokens.Unexpected();
        _tokens.Tables.Add(table.Path);
        return table;
    }

    /// <summary>Most reserved words can name a column without AS.</summary>
    private bool IsAtLastWord() => _tokens.Current.Kind == TokenKind.Word && (_tokens[1].Is(",") || _tokens[1].Is("from")) && !_tokens.Is("from");

    private PgQuery Paged(PgQuery query)
    {
        while (true)
        {
            if (query.Limit is null && _tokens.Take("limit")) query = query with { Limit = _tokens.Take("all") ? null : Terms.Parse() };
            else if (query.Offset is null && _tokens.Take("offset")) query = query with { Offset = Terms.Parse() };
            else if (query.Limit is null && (_tokens.Take("fetch", "first") || _tokens.Take("fetch", "next")))
                query = query with { Limit = _tokens.IsAny("row", "rows") ? new PgTerm.Constant(_tokens.At, 1d, PgType.Int4) : Terms.Parse() };
            else return query;
            if (_tokens.TakeAny("row", "rows") is not null) _tokens.Take("only");
            _tokens.Refuse("with ties", "compare rank() in an outer SELECT");
        }
    }

    private PgQuery Combined(Func<PgQuery> part, params string[] operators)
    {
        List<(string Operator, bool All, PgQuery Query)> parts = [("UNION", true, part())];
        while (_tokens.TakeAny(operators) is { } word) parts.Add((word.ToUpperInvariant(), _tokens.TakeAny("all", "distinct") == "all", part()));
        return parts is [var only] ? only.Query : new PgQuery.Combined(parts[0].Query.At, parts);
    }

    private PgQuery Part()
    {
        var at = _tokens.At;
        if (_tokens.Is("(")) return Enclosed();
        if (_tokens.Take("values")) return new PgQuery.Values(at, _tokens.List(() => _tokens.Enclosed(Terms.Parse)));
        if (_tokens.Take("table")) return PgQuery.Select.AllOf(Table());
        var distinct = _tokens.Expect("select").TakeAny("distinct", "all") != "distinct" ? null : _tokens.Take("on") ? _tokens.Enclosed(Terms.Parse) : [];
        var items = _tokens.IsAny("from", "where", "union", "intersect", "except", ")") || _tokens.IsAtEnd ? [] : Items();
        _tokens.Refuse("into", "use CREATE TABLE AS", "SELECT INTO");
        var (from, where) = (_tokens.Take("from") ? From() : null, Terms.After("where"));
        if (from is not null) _tokens.Sources.Add((from, where));
        return new PgQuery.Select(at, items, from, where)
        {
            Distinct = distinct,
            Groups = _tokens.Take("group", "by") ? _tokens.List(Group) : [],
            Having = Terms.After("having"),
            Windows = _tokens.Take("window") ? _tokens.List(() => (_tokens.Before("as", _tokens.Name().Value), _calls.Window())) : [],
        };
    }

    private PgTerm Group() =>
        _tokens.Is("grouping", "sets") || _tokens.Is("(", ")") ? throw PgError.NotServed("GROUPING SETS", "use UNION ALL", _tokens.At) : Terms.Parse();

    private PgFrom Joined()
    {
        var left = Source();
        while (IsAtJoin())
        {
            var (at, isNatural, word) = (_tokens.At, _tokens.Take("natural"), _tokens.TakeAny("cross", "inner", "left", "right", "full"));
            var kind = word switch { "left" => JoinKind.Left, "right" => JoinKind.Right, "full" => JoinKind.Full, _ => JoinKind.Inner };
            if (kind != JoinKind.Inner) _tokens.Take("outer");
            _tokens.Expect("join");
            var join = new PgFrom.Join(at, left, isNatural || word == "cross" ? Source() : _tokens.Nested(Joined), kind);
            left = word == "cross" ? join : isNatural ? join with { Using = [] } : _tokens.Take("using") ? join with { Using = _tokens.Enclosed(_tokens.Name) }
                : join with { On = Terms.After("on") ?? throw _tokens.Unexpected() };
            if (left is PgFrom.Join { Using: [_, ..] } merged && _tokens.Take("as")) left = merged with { UsingAlias = _tokens.Name().Value };
        }

        return left;

        bool IsAtJoin() => _tokens.IsAny("join", "natural", "cross", "inner", "left", "right", "full");
    }

    /// <summary>A table or a function.</summary>
    private PgFrom Named(int at)
    {
        _tokens.Refuse("collation for");
        _tokens.Refuse("cast (", "write FROM (SELECT CAST(...)) t", "CAST in FROM");
        if (Terms.ReservedCall() is { } reserved) return Called(reserved);
        var table = Table();
        return _tokens.Is("(") ? Called(_calls.Parse(at, table.Path)) : table;

        // In PostgreSQL, pg_settings is a view of this function.
        PgFrom Called(PgTerm.Function call) => call is { Name: "pg_show_all_settings", Arguments: [] }
            ? new PgFrom.Table(at, [new(PgCatalog.Own), new(SystemTables.Settings)]) { Alias = call.Name }
            : new PgFrom.Function(at, call, _tokens.Take("with", "ordinality"));
    }

    private PgFrom Source()
    {
        _tokens.Refuse("rows from");
        var (at, isLateral) = (_tokens.At, _tokens.Take("lateral"));
        var source = IsAtEnclosed() ? new PgFrom.Nested(at, Enclosed(), isLateral)
            : _tokens.Take("(") ? _tokens.Before(")", _tokens.Nested(Joined)) : Named(at);
        if (_tokens.Take("as") || _tokens.IsAtName)
        {
            if (source is not PgFrom.Function || !_tokens.Is("(")) source = source with { Alias = _tokens.Name().Value };
            source = source is PgFrom.Function call && _tokens.Is("(") && _tokens[2].Kind != TokenKind.Symbol
                ? call with { Definitions = _tokens.Enclosed(() => (_tokens.Name().Value, PgTypeParser.CastOf(new PgTerm.Default(_tokens.At), _tokens))) }
                : source with { Columns = _tokens.Names() };
        }

        _tokens.Refuse("tablesample", "use WHERE random() < 0.1");
        return source;
    }
}
