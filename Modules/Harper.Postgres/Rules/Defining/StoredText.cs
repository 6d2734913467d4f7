using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>The text of an expression or of a view, in which names follow a rename. All else stays as its author wrote it.</summary>
internal sealed class StoredText
{
    private readonly string _text;
    private readonly List<SqlToken> _tokens = [];

    public StoredText(string text)
    {
        var lexer = new PgLexer(_text = text);
        for (var token = lexer.Read(); token.Kind != TokenKind.End; token = lexer.Read()) _tokens.Add(token);
    }

    public IReadOnlyList<SqlToken> Tokens => _tokens;

    public static PgTerm Parse(string expression) => new PgQueryParser(new PgTokens(expression) { IsStored = true }).Terms.Parse();

    public static string Literal(string value) => $"'{value.Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>Writes each column of an expression by the name that it gets, and without its table.</summary>
    public static string WithColumns(string expression, Func<PgName, string> nameOf)
    {
        var (tokens, text) = (new PgTokens(expression), new StoredText(expression));
        new PgQueryParser(tokens).Terms.Parse();
        return text.Replaced(tokens.Mentioned.Select(column => (column.At, text.EndOfPath(column.At), PgNames.Quoted(nameOf(column.Name)))));
    }

    /// <inheritdoc cref="Schema.DeclaredExpression.CollationSchema"/>
    public string WithQualifiedCollations() => Replaced(
        from index in Enumerable.Range(1, Math.Max(0, _tokens.Count - 1))
        where _tokens[index - 1].Is("collate") && IsName(_tokens[index])
        select (_tokens[index - 1].End, _tokens[LastOfPath(index)].At, $" {Schema.DeclaredExpression.CollationSchema}."));

    public bool HasLiteral(string value) => _tokens.Exists(token => token.Kind == TokenKind.Text && token.Value == value);

    /// <summary>The texts that name sequences, as in <c>'no. ' || nextval('invoice')</c>, each with the bare name.</summary>
    public IEnumerable<(SqlToken Token, string Name)> Sequences =>
        from place in Enumerable.Range(2, Math.Max(0, _tokens.Count - 2))
        where _tokens[place].Kind == TokenKind.Text && _tokens[place - 1].Is("(") && _tokens[place - 2].Is("nextval")
        select (_tokens[place], PgNames.Split(_tokens[place].Value, '.')[^1]);

    public string WithSequence(string sequence, string name) =>
        Replaced(Sequences.Where(one => one.Name == sequence).Select(one => (one.Token.At, one.Token.End, Literal(PgNames.Quoted(name)))));

    /// <summary>Each place at which it names a type.</summary>
    public IEnumerable<(int At, SqlToken Last, PgName[] Path)> Casts => FindCasts();

    public IEnumerable<SqlToken> CastsAt(string type) => Casts.Select(cast => cast.Last).Where(last => last.Value == type);

    public bool CastsTo(string type) => CastsAt(type).Any();

    public string WithType(string type, string name) => Replaced(CastsAt(type).Select(token => (token.At, token.End, PgNames.Quoted(name))));

    /// <summary>The end of a name such as <c>public.orders</c>, which begins here.</summary>
    public int EndOfPath(int at) => _tokens[LastOfPath(PlaceOf(at))].End;

    public SqlToken Before(int at) => _tokens.ElementAtOrDefault(PlaceOf(at) - 1);

    public string Replaced(IEnumerable<(int At, int End, string With)> parts) =>
        parts.DistinctBy(part => part.At).OrderByDescending(part => part.At).Aggregate(_text, (text, part) => text[..part.At] + part.With + text[part.End..]);

    private static bool IsName(SqlToken token) => token.Kind is TokenKind.Word or TokenKind.QuotedName;

    private int PlaceOf(int at) => _tokens.FindIndex(token => token.At == at);

    private int LastOfPath(int place)
    {
        while (place + 2 < _tokens.Count && _tokens[place + 1].Is(".") && IsName(_tokens[place + 2])) place += 2;
        return place;
    }

    /// <summary>A table may be named date or zone, but <c>x::date</c> and <c>AT TIME ZONE 'UTC'</c> do not mean its row type.</summary>
    private bool IsBuiltInType(int first, int last) => first < last ? _tokens[first].Value == PgCatalog.Own
        : PgType.Find(_tokens[first].Value) is not null || (first > 0 && _tokens[first - 1].Is("time"))
            || _tokens[first] is { Kind: TokenKind.Word, Value: "int" or "decimal" or "dec" or "double" or "float" or "between" or "escape" };

    /// <summary>A type stands after <c>::</c>, after the AS of a CAST, or before a literal.</summary>
    private IEnumerable<(int At, SqlToken Last, PgName[] Path)> FindCasts()
    {
        var open = new Stack<bool>();
        for (var place = 0; place < _tokens.Count; place++)
        {
            var before = place == 0 ? _tokens[0] : _tokens[place - 1];
            if (_tokens[place].Is("(")) open.Push(before.Is("cast"));
            else if (_tokens[place].Is(")")) open.TryPop(out _);
            if (!IsName(_tokens[place])) continue;
            (var first, place) = (place, LastOfPath(place));
            var isType = before.Is("::") || (before.Is("as") && open.TryPeek(out var isCast) && isCast)
                || (place + 1 < _tokens.Count && _tokens[place + 1].Kind == TokenKind.Text && !PgNames.Reserved.Contains(_tokens[place].Value));
            if (isType && !IsBuiltInType(first, place))
                yield return (_tokens[first].At, _tokens[place], [.. _tokens[first..(place + 1)].Where(IsName).Select(one => new PgName(one.Value))]);
        }
    }
}
