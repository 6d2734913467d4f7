using System.Globalization;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Prints a routine as PostgreSQL does, because dumps are built from these texts and migration tools compare them.</summary>
internal sealed class RoutinePrinter(PgRoutine routine, PgContext context)
{
    private readonly RoutineDeclaration _declared = routine.Declared;
    private readonly PgCatalog _catalog = context.Catalog;

    public string? Result => _declared.IsProcedure ? null
        : _declared.Outputs.Any(one => one.Mode == ParameterMode.Table) ? $"TABLE({string.Join(", ", _declared.Outputs.Select(Print))})"
        : (_declared.ReturnsSet ? "SETOF " : "") + Print(_declared.Result);

    public string? StandardBody => _declared.HasStandardBody ? WithNames(_declared.Body, _catalog) : null;

    public static bool IsVisible(PgRoutine routine, PgCatalog catalog) => RoutineLookup.Named(catalog, [new PgName(routine.Name)])
        .Find(other => other.Declared.Inputs.Select(one => one.Type).SequenceEqual(routine.Declared.Inputs.Select(one => one.Type)))?.Home == routine.Home;

    /// <summary>With its schema, unless the search path finds it.</summary>
    public static string NameOf(PgRoutine routine, PgCatalog catalog) =>
        IsVisible(routine, catalog) ? PgNames.Quoted(routine.Name) : QualifiedName(routine, catalog);

    public static string SignatureOf(PgRoutine routine, PgCatalog catalog)
    {
        var types = routine.Declared.Inputs.Select(one => catalog.NameOf(routine.TypeOf(one.Type, catalog), modifier: null));
        return $"{NameOf(routine, catalog)}({string.Join(',', types)})";
    }

    /// <summary>Replaces the <see cref="RoutineReferences"/> of a stored text with the present names.</summary>
    public static string WithNames(string stored, PgCatalog catalog)
    {
        var text = new StoredText(stored);
        return text.Replaced(
            from token in text.Tokens
            let called = token.Kind == TokenKind.QuotedName && RoutineReferences.IdOf(token.Value) is { } id ? RoutineLookup.WithId(catalog, id) : null
            where called is not null
            select (token.At, text.EndOfPath(token.At), NameOf(called, catalog)));
    }

    public string Arguments(bool hasDefaults) => string.Join(", ", _declared.Parameters.Where(one => one.Mode != ParameterMode.Table)
        .Select(one => hasDefaults && DefaultOf(one) is { } value ? $"{Print(one)} DEFAULT {value}" : Print(one)));

    public string? DefaultOf(RoutineParameter parameter)
    {
        if (parameter.Default is not { } stored) return null;
        var noColumns = new PgTable(new DatabaseName(routine.Home.Database), DeclaredTables.Pending(new TableDeclaration(routine.Name), null), _catalog);
        var type = parameter.Type.IsPolymorphic() ? null : routine.TypeOf(parameter.Type, _catalog);
        return new ExpressionPrinter(noColumns, context, isPretty: false).Print(stored, type);
    }

    public string Definition()
    {
        var quote = "$" + _declared.Kind;
        while (_declared.Body.Contains(quote, StringComparison.Ordinal)) quote += "x";
        string[] lines =
        [
            $"CREATE OR REPLACE {_declared.Kind.ToUpperInvariant()} {QualifiedName(routine, _catalog)}({Arguments(hasDefaults: true)})",
            Result is { } result ? $" RETURNS {result}" : "",
            $" LANGUAGE {_declared.Language}",
            string.Concat(Attributes().Select(attribute => " " + attribute)),
            .. _declared.Settings.Select(Print),
            StandardBody ?? $"AS {quote}${_declared.Body}{quote}$",
        ];
        return string.Join('\n', lines.Where(line => line is not "")) + "\n";
    }

    private static string QualifiedName(PgRoutine routine, PgCatalog catalog) =>
        $"{PgNames.Quoted(catalog.ListedName(routine.Schema))}.{PgNames.Quoted(routine.Name)}";

    private static string Print(RoutineSetting setting)
    {
        var values = setting.Name == "search_path" ? PgNames.Split(setting.Value, ',') : [setting.Value];
        return $" SET {PgNames.Quoted(setting.Name)} TO {string.Join(", ", values.Select(StoredText.Literal))}";
    }

    private IEnumerable<string> Attributes()
    {
        if (_declared.Volatility != RoutineVolatility.Volatile) yield return _declared.Volatility.ToString().ToUpperInvariant();
        if (_declared.Parallel != "unsafe") yield return $"PARALLEL {_declared.Parallel.ToUpperInvariant()}";
        if (_declared.SkipsNulls) yield return "STRICT";
        if (_declared.IsSecurityDefiner) yield return "SECURITY DEFINER";
        if (_declared.IsLeakproof) yield return "LEAKPROOF";
        if (_declared.Cost is { } cost and not RoutineTables.DefaultCost) yield return $"COST {cost.ToString(CultureInfo.InvariantCulture)}";
        if (_declared.Rows is { } rows and not RoutineTables.DefaultRows) yield return $"ROWS {rows.ToString(CultureInfo.InvariantCulture)}";
    }

    private string Print(RoutineType type) => _catalog.NameOf(routine.TypeOf(type, _catalog), modifier: null);

    private string Print(RoutineParameter parameter)
    {
        var hasMode = _declared.IsProcedure || parameter.Mode is not (ParameterMode.In or ParameterMode.Table);
        var mode = hasMode ? parameter.Mode.ToString().ToUpperInvariant() + " " : "";
        return mode + (parameter.Name is "" ? "" : PgNames.Quoted(parameter.Name) + " ") + Print(parameter.Type);
    }
}
