namespace Harper.Core.Sql.Postgres;

/// <summary>The code of a DO. Migrations use it to make a statement conditional, so that is the part of PL/pgSQL that is served.</summary>
internal sealed record PgBlock(List<PgStatement> Steps, List<PgBlock.Handler> Handlers) : PgStatement
{
    /// <param name="Test">Gives a row if the condition holds.</param>
    public sealed record Choice(PgStatement Test, List<PgStatement> Then, List<PgStatement> Otherwise) : PgStatement;

    /// <param name="States">The beginnings of the SQLSTATEs that it takes.</param>
    public sealed record Handler(List<string> States, List<PgStatement> Steps)
    {
        public bool Takes(string state) => state != "57014" && States.Exists(taken => state.StartsWith(taken, StringComparison.Ordinal));
    }
}
