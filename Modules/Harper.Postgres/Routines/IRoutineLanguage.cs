using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Runs the bodies of routines. The caller handles STRICT, rights, SET clauses, volatility and the depth of calls.</summary>
internal interface IRoutineLanguage
{
    /// <summary>Raises the errors that CREATE FUNCTION reports for a body.</summary>
    void Validate(RoutineDeclaration routine, PgContext context);

    /// <summary>
    /// All statements and expressions of a body, from which the caller decides whether it needs a session.
    /// Null if it needs one anyway, as for dynamic SQL or cursors.
    /// </summary>
    IReadOnlyList<PgStatement>? StatementsOf(RoutineDeclaration routine);

    /// <param name="session">Null for a self-contained function, which must complete synchronously.</param>
    /// <returns>A value of <see cref="BoundRoutine.Result"/>. It is ignored for sets.</returns>
    ValueTask<object?> RunAsync(RoutineCall call, PgSession? session);
}
