using System.Text;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.PlStatement;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses RAISE and GET DIAGNOSTICS.</summary>
internal sealed class PlMessageParser(PlSource source)
{
    private readonly PgTokens _tokens = source.Tokens;

    /// <summary>A known condition name, or a SQLSTATE.</summary>
    public string Condition()
    {
        if (_tokens.Take("sqlstate"))
            return _tokens.Text() is var state && PlConditions.IsState(state) ? state : throw PgError.Syntax("invalid SQLSTATE code");
        var name = _tokens.Label().Value;
        _ = PlConditions.StatesOf(name);
        return name;
    }

    public Raise Raise()
    {
        if (_tokens.Is(";")) return new Raise("exception", null, null, [], []);
        var level = _tokens.TakeAny("debug", "log", "info", "notice", "warning", "exception") ?? "exception";
        source.UsesSession |= level != "exception";
        var format = _tokens.Current.Kind == TokenKind.Text ? Pieces(_tokens.Text()) : null;
        var condition = format is not null || _tokens.Is("using") ? null : Condition();
        var arguments = format is not null && _tokens.Take(",") ? _tokens.List(() => source.Expression(",", "using", ";")) : [];
        if (format is not null && format.Count != arguments.Count + 1)
            throw PgError.Syntax($"too {(format.Count > arguments.Count ? "few" : "many")} parameters specified for RAISE");
        return new Raise(level, condition, format, arguments, _tokens.Take("using") ? _tokens.List(Option) : []);
    }

    public GetDiagnostics GetDiagnostics()
    {
        var isStacked = _tokens.TakeAny("current", "stacked") == "stacked";
        return new GetDiagnostics(isStacked, _tokens.Expect("diagnostics").List(Item));

        (PlTarget, string) Item()
        {
            var target = source.Target();
            if (!_tokens.Take("=")) _tokens.Expect(":=");
            var item = !isStacked ? _tokens.TakeAny("row_count", "pg_context") : _tokens.TakeAny(
                "returned_sqlstate", "message_text", "pg_exception_detail", "pg_exception_hint", "pg_exception_context", "pg_context",
                "schema_name", "table_name", "column_name", "pg_datatype_name", "constraint_name");
            source.UsesSession |= item is "pg_context" or "pg_exception_context";
            return (target, item ?? throw _tokens.Unexpected());
        }
    }

    private static List<string> Pieces(string format)
    {
        List<StringBuilder> pieces = [new()];
        for (var index = 0; index < format.Length; index++)
        {
            if (format[index] != '%') pieces[^1].Append(format[index]);
            else if (format.AsSpan(index) is ['%', '%', ..]) pieces[^1].Append(format[index++]);
            else pieces.Add(new StringBuilder());
        }

        return pieces.ConvertAll(piece => piece.ToString());
    }

    private (string, PlSql) Option()
    {
        var name = _tokens.TakeAny("errcode", "message", "detail", "hint", "schema", "table", "column", "datatype", "constraint")
            ?? throw _tokens.Unexpected();
        if (!_tokens.Take("=")) _tokens.Expect(":=");
        return (name, source.Expression(",", ";"));
    }
}
