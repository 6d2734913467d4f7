using Harper.Core.Operations;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Postgres;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// Carries an error from the subquery that evaluates a column to the place where the column is used. In between, the column is a list that sorts and
/// joins can spill: either the value alone, or the SQLSTATE and the message.
/// </summary>
internal static class DeferredErrors
{
    private static readonly SqlFunction Catching =
        SqlFunction.Of(new("catch", [PgType.Unknown], PgType.Record), (values, _) => values, takesNull: true) with { IsLocal = true };

    private static readonly SqlFunction Raising =
        SqlFunction.Of(new("raise", [PgType.Record], PgType.Unknown), (values, _) => ValueOf((object?[])values[0]!)) with { IsLocal = true };

    /// <summary>Only the values of a row may have caused it. A timeout or a missing permission ends the statement at once.</summary>
    public static bool CanDefer(OperationError error) => PgError.IsDataException(error) || PgError.StateOf(error) == "21000";

    public static Call Catch(Expression value) => new(value.At, Catching.Id, [value]) { Function = Catching, SqlType = PgType.Record };

    public static Call Raise(Expression caught, PgType type) =>
        new(caught.At, Raising.Id, [caught with { SqlType = PgType.Record }]) { Function = Raising, SqlType = type };

    public static bool IsCatch(Call call) => ReferenceEquals(call.Function, Catching);

    public static bool IsRaise(Call call) => ReferenceEquals(call.Function, Raising);

    public static Formula Caught(Formula value) => row =>
    {
        try
        {
            return new[] { value(row) };
        }
        catch (OperationError error) when (CanDefer(error))
        {
            return new object?[] { PgError.StateOf(error), error.Message };
        }
    };

    private static object? ValueOf(object?[] caught) => caught is [string state, string message] ? throw PgError.Of(state, message) : caught[0];
}
