using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Finds the routines that a call may reach, and whether they are self-contained: they use nothing of a session (ADR 53).</summary>
internal sealed class CallGraph
{
    private const int MaxDepth = 16;

    private readonly Dictionary<string, RoutineDeclaration> _reached = [];
    private readonly HashSet<string> _open = [];

    public CallGraph(PgRoutine routine, PgCatalog catalog) => IsSelfContained = Visit(routine, catalog);

    public bool IsSelfContained { get; }

    public bool IsRecursive { get; private set; }

    /// <summary>It calls a built-in function such as <c>now</c> or <c>random</c>.</summary>
    public bool IsChanging { get; private set; }

    /// <summary>Complete only if <see cref="IsSelfContained"/>.</summary>
    public IEnumerable<RoutineDeclaration> Reached => _reached.Values;

    /// <summary>The settings within a routine.</summary>
    public static PgSettings SettingsIn(RoutineDeclaration routine, PgSettings outer) =>
        routine.Settings.Aggregate(outer, (settings, one) => settings.With(one.Name, one.Value));

    private bool Visit(PgRoutine routine, PgCatalog catalog)
    {
        var declared = routine.Declared;
        IsRecursive |= _open.Contains(declared.Id);
        if (!_reached.TryAdd(declared.Id, declared)) return true;
        if (declared.IsProcedure || _open.Count == MaxDepth || catalog.Settings.Languages.StatementsOf(declared) is not { } statements) return false;
        if (!statements.All(ReadsNothing)) return false;
        if (declared.Settings is not []) catalog = new PgCatalog(catalog.Host, SettingsIn(declared, catalog.Settings));
        _open.Add(declared.Id);
        foreach (var call in statements.SelectMany(statement => statement.Calls))
        {
            if (TableTerms.NeedsSession(call.Name) && call.Name != "pg_typeof") return false;
            IsChanging |= TableTerms.IsChanging(call.Name);
            if (call.Path is not null && !RoutineLookup.Named(catalog, call.Path).TrueForAll(callee => Visit(callee, catalog))) return false;
        }

        return _open.Remove(declared.Id);
    }

    private static bool ReadsNothing(PgStatement statement) => statement is PgStatement.Read { IsCall: false }
        && statement.Tables.TrueForAll(path => (path is [var name] && statement.CommonNames.Contains(name.Value))
            || statement.Calls.Exists(call => ReferenceEquals(call.Path, path)));
}
