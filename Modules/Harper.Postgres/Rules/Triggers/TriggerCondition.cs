using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>The stored text of a WHEN condition.</summary>
internal sealed class TriggerCondition(string condition)
{
    private readonly StoredText _text = new(condition);

    /// <summary>A query that takes OLD and NEW as its two parameters.</summary>
    public string Query => $"SELECT ({_text.Replaced(References.Select(AsParameter))}) IS TRUE";

    /// <summary>Each OLD or NEW, with the column or the asterisk that follows it.</summary>
    private IEnumerable<(SqlToken Row, SqlToken? Field)> References =>
        from place in Enumerable.Range(0, _text.Tokens.Count)
        let token = _text.Tokens[place]
        where token is { Kind: TokenKind.Word or TokenKind.QuotedName, Value: "old" or "new" } && (place == 0 || !_text.Tokens[place - 1].Is("."))
        select (token, place + 2 < _text.Tokens.Count && _text.Tokens[place + 1].Is(".") ? _text.Tokens[place + 2] : default(SqlToken?));

    public bool Reads(string column) => PlacesOf(column).Any();

    public string WithColumn(string column, string name) => _text.Replaced(PlacesOf(column).Select(token => (token.At, token.End, PgNames.Quoted(name))));

    private static (int At, int End, string With) AsParameter((SqlToken Row, SqlToken? Field) reference) =>
        (reference.Row.At, reference.Field is { } star && star.Is("*") ? star.End : reference.Row.End, reference.Row.Value == "old" ? "($1)" : "($2)");

    private IEnumerable<SqlToken> PlacesOf(string column) => References.Select(one => one.Field).OfType<SqlToken>().Where(token => token.Value == column);
}
