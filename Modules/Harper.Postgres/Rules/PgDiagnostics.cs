using Harper.Core.Keys;
using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>Reads and extends the optional fields of an error.</summary>
internal static class PgDiagnostics
{
    private const int MaxContextChars = 16 << 10;

    public static SqlDiagnostics Of(OperationError error)
    {
        var fields = error.Diagnostics ?? SqlDiagnostics.None;
        return error.Violation is not { } violation ? fields : fields with
        {
            Detail = violation.Detail,
            Schema = violation.Database,
            Table = violation.Table,
            Column = violation.Column,
            Constraint = violation.Constraint,
        };
    }

    /// <summary>Returns null for a failure that is not an error of the statement.</summary>
    public static OperationError? Translate(Exception failure) => failure switch
    {
        OperationError known => known,
        OverflowException => PgError.Of("22003", "value out of range"),
        FormatException or KeyFormatException => PgError.BadArgument(failure.Message),
        _ => null,
    };

    public static OperationError Error(string state, string message, SqlDiagnostics fields) =>
        new(400, message) { Sql = (state, null), Diagnostics = fields };

    /// <summary>Adds a caller to the CONTEXT of an error, and drops its position, which is not one in the client's statement.</summary>
    public static OperationError WithContext(OperationError error, string caller)
    {
        var fields = error.Diagnostics ?? SqlDiagnostics.None;
        var context = fields.Context is null ? caller : $"{fields.Context}\n{caller}";
        return error.WithDiagnostics(fields with { Context = context.Length > MaxContextChars ? context[..MaxContextChars] : context });
    }
}
