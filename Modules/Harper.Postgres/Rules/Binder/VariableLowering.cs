using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>Decides whether a name in a statement of a function is a variable or a column.</summary>
/// <param name="describe">Lowers the whole statement once more, without values.</param>
internal sealed class VariableLowering(Action<VariableLowering>? describe)
{
    private readonly HashSet<PgTerm> _variables = new(ReferenceEqualityComparer.Instance);
    private VariableLowering? _described;

    /// <summary>Whether the term is a variable whose name is also that of a column in scope, although that is an error.</summary>
    public static bool IsAmbiguous(PgTerm.Parameter parameter, PgScope scope) =>
        parameter is { Path: { } path, HidesColumns: false } && HasColumn(scope, path);

    public static OperationError Ambiguous(PgName[] path) => PgDiagnostics.Error(
        "42702", $"column reference \"{string.Join('.', path)}\" is ambiguous",
        new SqlDiagnostics { Detail = "The name belongs to both a variable and a column." });

    /// <summary>The row variable that <c>name.*</c> expands, or null if the name is that of a table.</summary>
    public static Typed? RowOf(PgTerm.Star star, PgScope scope)
    {
        if (star.Variable is null) return null;
        var isTable = HasTable(scope, star.Table[^1]);
        return star.Variable switch
        {
            PgTerm.Named { MayBeAmbiguous: true } named when isTable && scope.Lower(named.Variable!).Type.Form == PgForm.Record =>
                throw Ambiguous(named.Path),
            PgTerm.Named named => isTable ? null : scope.Lower(named.Variable!),
            PgTerm.Parameter { HidesColumns: false } parameter when isTable => throw Ambiguous(parameter.Path!),
            PgTerm.Parameter parameter => scope.Lower(parameter with { Path = null }),
            _ => null,
        };
    }

    /// <summary>Returns null if the name is a column. A field that its record lacks is passed as void, since it may never be used.</summary>
    public Typed? Find(PgTerm.Named named, PgScope scope)
    {
        if (named.MayBeAmbiguous && HasColumn(scope, named.Path) && scope.Lower(named.Variable!).Type != PgType.Void) throw Ambiguous(named.Path);
        if (scope.Statement.IsNarrowing ? !Described()._variables.Contains(named) : HasColumn(scope, named.Path)) return null;
        _variables.Add(named);
        var value = scope.Lower(named.Variable!);
        return value.Type == PgType.Void && named.Path is [.., var record, var field]
            ? throw PgError.Of("42703", $"record \"{record}\" has no field \"{field}\"", named.At) : value;
    }

    private static bool HasTable(PgScope? scope, PgName name) =>
        scope is not null && (name.Among(scope.Names.Tables, table => table.Name) is not [] || HasTable(scope.Outer, name));

    private static bool HasColumn(PgScope innermost, PgName[] path)
    {
        for (var scope = innermost; scope is not null; scope = scope.Outer)
        {
            var columns = path.Length == 1 ? scope.Names.Columns
                : path[^2].Among(scope.Names.Tables, table => table.Name).SelectMany(table => table.Columns);
            if (path[^1].Among(columns, column => column.Name) is not []) return true;
        }

        return path.Length == 1 && HasTable(innermost, path[0]);
    }

    /// <summary>While a condition is tried on some tables alone, only the whole statement can tell whether another table has the column.</summary>
    private VariableLowering Described()
    {
        if (_described is not null) return _described;
        _described = new VariableLowering(describe: null);
        describe?.Invoke(_described);
        return _described;
    }
}
