using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>What binding and DDL need of the languages of routines.</summary>
internal interface IRoutineLanguages
{
    /// <summary>Raises the errors that CREATE FUNCTION reports for a body.</summary>
    void Validate(RoutineDeclaration routine, PgContext context);

    /// <summary>All statements and expressions of a body. Null if it needs a session whatever these are.</summary>
    IReadOnlyList<PgStatement>? StatementsOf(RoutineDeclaration routine);

    /// <summary>Runs a self-contained function on the calling thread. A set is returned as a list.</summary>
    object? CallInline(BoundRoutine routine, object?[] arguments, PgContext context);
}
