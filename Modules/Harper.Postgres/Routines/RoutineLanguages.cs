using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>The languages of routines, and the calls that need no session.</summary>
internal sealed class RoutineLanguages : IRoutineLanguages
{
    public static readonly RoutineLanguages Instance = new();

    /// <summary>Such calls stay on one stack, and must succeed or fail alike on every node.</summary>
    private const int MaxInlineDepth = 32;

    public static IRoutineLanguage Of(RoutineDeclaration routine) => routine.Language switch
    {
        "sql" => SqlLanguage.Instance,
        "plpgsql" => PlPgSqlLanguage.Instance,
        _ => throw PgError.NotServed($"the language {routine.Language}", "use sql or plpgsql"),
    };

    public void Validate(RoutineDeclaration routine, PgContext context) => Of(routine).Validate(routine, context);

    public IReadOnlyList<PgStatement>? StatementsOf(RoutineDeclaration routine)
    {
        try
        {
            return Of(routine).StatementsOf(routine);
        }
        catch (OperationError)
        {
            // A body that was not checked fails only when it is called.
            return null;
        }
    }

    public object? CallInline(BoundRoutine routine, object?[] arguments, PgContext context)
    {
        routine.RequireOwnDatabase(context.Settings);
        if (routine.IsSkippedFor(arguments)) return null;
        if (context.InlineDepth == MaxInlineDepth)
            throw PgError.Of("54001", $"stack depth limit exceeded: calls can be nested {MaxInlineDepth} deep in this place");
        StatementState.CheckStack();
        var (declared, host) = (routine.Declaration, context.Host as InlineHost ?? new InlineHost(context.Host));
        host.CheckDeadline();
        var inner = new PgContext(host, CallGraph.SettingsIn(declared, context.Settings), context.Began) { InlineDepth = context.InlineDepth + 1 };
        using var rows = declared.ReturnsSet ? new ResultSet(MemoryBudget.Unbounded) : null;
        var call = new RoutineCall(routine, [.. arguments], inner, CancellationToken.None) { ReturnNext = rows is null ? null : rows.Add };
        var running = Of(declared).RunAsync(call, session: null);
        var result = running.IsCompleted ? running.Result : throw new InvalidOperationException($"{declared.Name} has waited without a session.");

        // The function may have caught the error of an exceeded limit.
        host.CheckDeadline();
        return rows?.ToArray() ?? result;
    }
}
