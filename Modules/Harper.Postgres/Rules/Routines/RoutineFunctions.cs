using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>The catalog functions about routines, and the types <c>regproc</c> and <c>regprocedure</c>.</summary>
internal static class RoutineFunctions
{
    public static IEnumerable<PgFunction> All =>
    [
        Printing("pg_get_functiondef", printer => printer.Definition()),
        Printing("pg_get_function_result", printer => printer.Result),
        Printing("pg_get_function_arguments", printer => printer.Arguments(hasDefaults: true)),
        Printing("pg_get_function_identity_arguments", printer => printer.Arguments(hasDefaults: false)),
        Printing("pg_get_function_sqlbody", printer => printer.StandardBody),
        Strict("pg_function_is_visible", "oid > bool", a => RoutineOf(a) is not { } routine || RoutinePrinter.IsVisible(routine, a.Context.Catalog)),
        Strict("to_regproc", "text > regproc", a => a.Context.Catalog.FindOid(a.Text(0), PgType.Regproc)),
        Strict("to_regprocedure", "text > regprocedure", a => a.Context.Catalog.FindOid(a.Text(0), PgType.Regprocedure)),
        Strict("has_function_privilege", "regprocedure text > bool", a => HasPrivilege(a, a.Context.Settings.CurrentUser)),
        Strict("has_function_privilege", "name regprocedure text > bool", a => HasPrivilege(a, a.Text(0))),
        Strict("oidvectortypes", "oidvector > text", a =>
            string.Join(", ", a.List(0).Select(oid => a.Context.Catalog.NameOf(PgValue.Long(oid!), PgType.Regtype)))),
    ];

    /// <summary>Null unless the text names exactly one user-defined routine.</summary>
    public static long? FindOid(string text, PgCatalog catalog)
    {
        try
        {
            return RoutineLookup.Matching(catalog, Parse(text)) is [var only] ? OidOf(only, catalog) : null;
        }
        catch (Operations.OperationError error) when (error.Sql is { State: "42601" })
        {
            return null;
        }
    }

    /// <summary>The oid in <c>pg_proc</c>, which differs from the hashed one after a collision.</summary>
    public static long OidOf(PgRoutine routine, PgCatalog catalog)
    {
        var oid = routine.HashedOid;
        while (catalog.Routines.TryGetValue(oid, out var listed) && listed.Declared.Id != routine.Declared.Id) oid++;
        return oid;
    }

    /// <summary>Null if the name is that of a built-in function, since <c>pg_proc</c> lists only few of those.</summary>
    public static Operations.OperationError? Missing(string text, PgCatalog catalog)
    {
        var name = Parse(text);
        if (RoutineLookup.Matching(catalog, name).Count > 1) return PgError.Of("42725", $"more than one function named \"{text}\"");
        return RoutineLookup.IsBuiltIn(name.Path[^1].Value) || PostgresFunctionNames.Has(name.Path[^1].Value) ? null
            : PgError.Of("42883", $"function \"{text}\" does not exist");
    }

    private static bool HasPrivilege(PgArguments a, string user)
    {
        var (settings, catalog) = (a.Context.Settings, a.Context.Catalog);
        var wanted = a.Text(a.Count - 1).ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries);
        if (Array.Find(wanted, word => word is not ("execute" or "execute with grant option")) is { } unknown)
            throw PgError.BadArgument($"unrecognized privilege type: \"{unknown}\"");

        var isSuperUser = user == settings.CurrentUser ? catalog.Sight.SuperUser
            : user == PgCatalog.PublicName ? false
            : settings.IsSuperUser(user);
        if (isSuperUser ?? throw PgError.Of("42704", $"role \"{user}\" does not exist")) return true;
        var routine = catalog.Routines.GetValueOrDefault(a.Whole(a.Count - 2))?.Declared;
        return wanted.Contains("execute") ? routine?.MayBeCalledBy(user) != false : routine?.Owner == user;
    }

    private static RoutineName Parse(string text)
    {
        var tokens = new PgTokens(text);
        return new RoutineParser(tokens, new PgQueryParser(tokens).Terms).Name();
    }

    private static PgRoutine? RoutineOf(PgArguments a) => a.Context.Catalog.Routines.GetValueOrDefault(a.Whole(0));

    private static PgFunction Printing(string name, Func<RoutinePrinter, string?> print) =>
        Strict(name, "oid > text", a => RoutineOf(a) is { } routine ? print(new RoutinePrinter(routine, a.Context)) : null);
}
