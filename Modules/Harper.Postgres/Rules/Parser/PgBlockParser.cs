using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses the code of a DO: BEGIN with EXCEPTION, IF, PERFORM, NULL, and statements that give no rows.</summary>
internal sealed class PgBlockParser(PgTokens tokens, string text)
{
    private const string Served = "a DO block may have BEGIN, EXCEPTION, IF, PERFORM and statements of SQL";

    private static readonly Dictionary<string, string> States = new()
    {
        ["others"] = "",
        ["not_null_violation"] = "23502",
        ["foreign_key_violation"] = "23503",
        ["unique_violation"] = "23505",
        ["check_violation"] = "23514",
        ["dependent_objects_still_exist"] = "2BP01",
        ["insufficient_privilege"] = "42501",
        ["duplicate_column"] = "42701",
        ["undefined_column"] = "42703",
        ["undefined_object"] = "42704",
        ["duplicate_object"] = "42710",
        ["undefined_table"] = "42P01",
        ["duplicate_schema"] = "42P06",
        ["duplicate_table"] = "42P07",
        ["invalid_table_definition"] = "42P16",
    };

    private readonly PgParser _statements = new(tokens, text);

    /// <summary>What follows DO.</summary>
    public static PgBlock Parse(PgTokens outer)
    {
        if (outer.Take("language")) Language();

        // The blanks let the places of errors count from the beginning of the whole text.
        var (at, code) = (outer.At, outer.Text());
        var text = new string(' ', at + Math.Max(0, outer.TextFrom(at).IndexOf(code, StringComparison.Ordinal))) + code;
        if (outer.Take("language")) Language();
        var tokens = new PgTokens(text);
        tokens.Refuse("declare", Served, "DECLARE in a DO block");
        var block = new PgBlockParser(tokens, text).Block();
        tokens.Take(";");
        return tokens.Current.Kind == TokenKind.End ? block : throw tokens.Unexpected();

        void Language()
        {
            if (outer.Take().Value is not "plpgsql" and var other) throw PgError.NotServed($"the language {SqlText.Short(other)}");
        }
    }

    private PgBlock Block()
    {
        tokens.Expect("begin");
        var block = new PgBlock(Steps(), []);
        if (!tokens.Take("exception")) return tokens.Before("end", block);
        while (tokens.Take("when"))
        {
            List<string> states = [State()];
            while (tokens.Take("or")) states.Add(State());
            block.Handlers.Add(new PgBlock.Handler(tokens.Before("then", states), Steps()));
        }

        return tokens.Before("end", block);
    }

    private string State() => tokens.Take("sqlstate") ? tokens.Text()
        : States.GetValueOrDefault(tokens.Label().Value) ?? throw PgError.NotServed($"the condition {SqlText.Short(tokens[-1].Value)}", "name its SQLSTATE");

    private List<PgStatement> Steps() => tokens.Nested(() =>
    {
        List<PgStatement> steps = [];
        while (!tokens.IsAny("end", "exception", "when", "else", "elsif")) steps.Add(tokens.Before(";", Step()));
        return steps;
    });

    private PgStatement Step()
    {
        var at = tokens.At;
        if (tokens.Take("null")) return new PgStatement.Empty();
        if (tokens.Is("begin")) return Block();
        if (tokens.Take("if")) return tokens.Before("if", tokens.Before("end", Choice()));
        if (tokens.Take("perform")) return _statements.Query(queries => new PgQuery.Select(at, queries.Items(), tokens.Take("from") ? queries.From() : null));
        if (PgDefinitionParser.IsAt(tokens) || tokens.IsAny("insert", "update", "delete")) return _statements.Next();
        throw tokens.IsAtEnd ? tokens.Unexpected() : PgError.NotServed($"{SqlText.Short(tokens.Current.Value).ToUpperInvariant()} in a DO block", Served, at);
    }

    private PgBlock.Choice Choice()
    {
        var at = tokens.At;
        var test = _statements.Query(queries => new PgQuery.Select(at, [], null, queries.Terms.Parse()));
        return new PgBlock.Choice(
            tokens.Before("then", test), Steps(), tokens.Take("elsif") ? [tokens.Nested(Choice)] : tokens.Take("else") ? Steps() : []);
    }
}
