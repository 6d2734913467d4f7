using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>An anonymous block, whose code is parsed when it runs.</summary>
internal sealed record DoStatement(string Code) : PgStatement
{
    /// <summary>What follows DO.</summary>
    public static DoStatement Parse(PgTokens tokens)
    {
        Language();
        var statement = new DoStatement(tokens.Text());
        Language();
        return statement;

        void Language()
        {
            if (tokens.Take("language") && tokens.Take().Value is not "plpgsql" and var other)
                throw PgError.NotServed($"the language {SqlText.Short(other)}");
        }
    }
}
