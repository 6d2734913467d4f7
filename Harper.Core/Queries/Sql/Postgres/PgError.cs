using Harper.Core.Operations;
using Harper.Core.Sql.Syntax;
using Harper.Core.Transactions;

namespace Harper.Core.Sql.Postgres;

/// <summary>The errors of PostgreSQL's dialect, each with its SQLSTATE.</summary>
internal static class PgError
{
    public const string NotServedState = "0A000";
    public const string AdviceForLargeWrites = "commit in parts, split the rows of a COPY over several, or load the file with harper import";

    private const string Ungrouped = " has many values in a group";

    /// <param name="at">The offset in the statement; null: the error has no place.</param>
    public static OperationError Of(string state, string message, int? at = null) => new(400, message) { Sql = (state, at) };

    public static OperationError NotServed(string what, string? remedy = null, int? at = null) =>
        Of(NotServedState, $"{what} is not supported{(remedy is null ? "" : ": " + remedy)}", at);

    public static OperationError Syntax(string message, int? at = null) => Of("42601", message, at);

    public static OperationError Mismatch(string message, int? at = null) => Of("42804", message, at);

    public static OperationError Protocol(string message) => Of("08P01", message);

    public static OperationError BadArgument(string message) => Of("22023", message);

    public static OperationError BadText(PgType type, string text) =>
        Of(type.Category is 'D' or 'T' ? "22007" : "22P02", $"invalid input syntax for type {type}: \"{SqlText.Short(text)}\"");

    public static OperationError OutOfRange(PgType type) => Of(type.Category is 'D' or 'T' ? "22008" : "22003", $"{type} out of range");

    public static OperationError DivisionByZero() => Of("22012", "division by zero");

    public static OperationError TooComplex(string limit) => Of("54001", $"the statement is too complex: {limit}");

    /// <summary>Whether a value has caused the error, as in a division by zero or a failed cast.</summary>
    public static bool IsDataException(OperationError error) => error.Sql is { State: ['2', '2', ..] };

    /// <summary>The SQLSTATE of any error. Most of those that all APIs share have only a status and words.</summary>
    public static string StateOf(OperationError error) => error.Sql?.State ?? error.Status switch
    {
        400 when Says(error, "gives several rows") => "21000",
        400 when Says(error, Ungrouped) => "42803",
        400 when Says(error, "needs a whole number") => "22023",
        400 when Says(error, "is required (") => "23502",
        400 when Says(error, "Invalid SQL") || Says(error, "One transaction cannot") => NotServedState,
        400 => "22000",
        401 => "28P01",
        403 => "42501",
        404 => "42P01",
        409 when Says(error, "cancel_query") => "57014",
        409 => "23505",
        412 => "40001",
        413 => "54000",
        429 => "53300",
        408 or 504 => "57014",
        502 or 503 => "57P03",
        507 => "53100",
        _ => "XX000",
    };

    /// <summary>The words of any error, without the advice that only the other dialect can follow.</summary>
    public static string MessageOf(OperationError error) => error.Sql is null && error.Message.Split(Ungrouped) is [var before, _]
        ? $"column \"{before.Split(": ", 2)[^1]}\" must appear in the GROUP BY clause or be used in an aggregate function"
        : error.Message.Replace(TransactionBounds.Advice, AdviceForLargeWrites, StringComparison.Ordinal);

    private static bool Says(OperationError error, string words) => error.Message.Contains(words, StringComparison.Ordinal);

    public static void RefuseEndless(string text)
    {
        if (text.AsSpan().Trim().Length < 12 && text.Trim().TrimStart('+', '-').ToLowerInvariant() is "nan" or "inf" or "infinity") throw Endless();
    }

    public static OperationError Endless() => PgError.NotServed("NaN or Infinity in this place", "use NULL");
}
