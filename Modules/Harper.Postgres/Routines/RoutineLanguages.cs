using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

internal static class RoutineLanguages
{
    public static IRoutineLanguage Of(RoutineDeclaration routine) => routine.Language switch
    {
        _ => throw PgError.NotServed($"the language {routine.Language}", "use sql or plpgsql"),
    };
}
