using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>The built-in functions that read the session and may be used in a default. Only INSERT and UPDATE compute such a default.</summary>
internal static class SessionDefaults
{
    private static readonly string[] Functions = ["user", "current_user", "session_user", "current_role", "current_setting", "txid_current"];

    public static bool Allows(string function) => Functions.Contains(function);

    /// <summary>The first of these functions that a stored expression calls, or null.</summary>
    public static string? FunctionIn(string? expression)
    {
        if (expression is null || !Array.Exists(Functions, name => expression.Contains(name, StringComparison.OrdinalIgnoreCase))) return null;
        return TableTerms.PartsOf(RowExpressions.Parse(expression)).OfType<PgTerm.Function>().Select(call => call.Name).FirstOrDefault(Allows);
    }

    public static OperationError Unavailable(string function) => PgError.NotServed(
        $"computing a default that calls {function} outside INSERT and UPDATE", "it needs a SQL session, so supply the column's value, or use INSERT");
}
