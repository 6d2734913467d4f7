using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Runs functions, procedures and DO blocks that are written in PL/pgSQL (ADR 54).</summary>
internal sealed class PlPgSqlLanguage : IRoutineLanguage
{
    public static readonly PlPgSqlLanguage Instance = new();

    public static async ValueTask<string> RunBlockAsync(DoStatement block, PgSession session, CancellationToken cancellation)
    {
        var (transaction, bytes) = (session.Transaction, (long)block.Code.Length * PgParser.CostOfChar);
        session.PlPgSql.Hold(bytes);
        try
        {
            var routine = new BoundRoutine(transaction.Settings.Database, PlRoutine.Inline(block.Code), [], PgType.Void);

            // Declarations and simple expressions name types and functions without a statement that would catch up for them.
            await transaction.Locks.TryFindNamesAsync(cancellation).ConfigureAwait(false);
            using (var host = session.HostOf(block, cancellation)) Instance.Validate(routine.Declaration, transaction.ContextOf(host));
            var context = new PgContext(host: null, transaction.Settings, transaction.Began);
            await session.Routines.CallAsync(new RoutineCall(routine, [], context, cancellation)).ConfigureAwait(false);
            return "DO";
        }
        finally
        {
            session.PlPgSql.Hold(-bytes);
        }
    }

    public void Validate(RoutineDeclaration routine, PgContext context)
    {
        foreach (var variable in PlRoutine.Of(routine).Program.Variables)
            if (variable.Type is not (PlTypeName.Supplied or PlTypeName.OfVariable)) _ = PlType.Resolve(variable, context.Catalog);
    }

    public IReadOnlyList<PgStatement>? StatementsOf(RoutineDeclaration routine)
    {
        var program = PlRoutine.Of(routine).Program;
        var needsSession = program.UsesSession || program.Variables.Exists(variable => variable.Type is PlTypeName.OfColumn or PlTypeName.OfRow);
        return needsSession ? null : [.. program.Fragments.Where(sql => sql.Refusal is null).Select(sql => sql.Statement)];
    }

    public async ValueTask<object?> RunAsync(RoutineCall call, PgSession? session)
    {
        RefuseSettings(call.Context.Settings);
        var routine = PlRoutine.Of(call.Declaration);
        using var host = session is null ? null : new SessionPlHost(session, call);
        using var interpreter = new PlInterpreter(routine, call, (IPlHost?)host ?? new SelfContainedPlHost(call.Context));
        session?.PlPgSql.Enter(interpreter);
        try
        {
            return await interpreter.RunAsync().ConfigureAwait(false);
        }
        finally
        {
            session?.PlPgSql.Calls.Pop();
        }
    }

    /// <summary>Sessions share a parsed body, so their settings cannot change what it means.</summary>
    private static void RefuseSettings(PgSettings settings)
    {
        if (settings.Find("plpgsql.extra_errors") is not (null or "" or "none")) throw PgError.NotServed("plpgsql.extra_errors", "reset it");
        if (settings.Find("plpgsql.variable_conflict") is not (null or "" or "error"))
            throw PgError.NotServed("the setting plpgsql.variable_conflict", "reset it, and write #variable_conflict in the function");
    }
}
