using System.Text.Json;
using Harper.Core.Operations;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>The functions and operators that take an SQL/JSON path. Unlike in PostgreSQL, the path may also be a text.</summary>
internal static class PgJsonPaths
{
    private static readonly JsonElement NoVariables = PgJson.Parse("{}");

    /// <summary>They are local because a path can take a long time for one row.</summary>
    public static IEnumerable<PgFunction> All => Taking("text").Concat(Taking("jsonpath")).Select(function => function with { IsLocal = true });

    private static PgFunction[] Taking(string path) =>
    [
        Rows("jsonb_path_query", $"jsonb {path} jsonb? bool? > jsonb", a => Query(a)),
        Strict("jsonb_path_query_first", $"jsonb {path} jsonb? bool? > jsonb", a => Query(a).FirstOrDefault()),
        Strict("jsonb_path_query_array", $"jsonb {path} jsonb? bool? > jsonb", a => PgJson.ArrayOf(Query(a))),
        Strict("jsonb_path_exists", $"jsonb {path} jsonb? bool? > bool", a => Exists(a, isOperator: false)),
        Strict("jsonb_path_match", $"jsonb {path} jsonb? bool? > bool", a => Match(a, isOperator: false)),
        Strict("@?", $"jsonb {path} > bool", a => Exists(a, isOperator: true)),
        Strict("@@", $"jsonb {path} > bool", a => Match(a, isOperator: true)),
    ];

    private static SqlJsonPathRun Begin(PgArguments a, bool isOperator)
    {
        var variables = a.Count > 2 ? a.Json(2) : NoVariables;
        if (variables.ValueKind != JsonValueKind.Object) throw PgError.BadArgument("\"vars\" argument is not an object");
        var path = a.Run.Compiled("jsonpath", a.Text(1), (_, text) => SqlJsonPathParser.Parse(text));
        return new SqlJsonPathRun(path, a.Json(0), isOperator ? null : variables, a.Run);
    }

    private static bool IsSilent(PgArguments a, bool isOperator) => isOperator || a[3] is true;

    private static List<string> Query(PgArguments a, bool isOperator = false)
    {
        var (run, found) = (Begin(a, isOperator), new List<string>());
        try
        {
            foreach (var item in run.Items)
            {
                found.Add(item.GetRawText());
                a.Run.Make(SqlValue.Size(found[^1]));
            }
        }
        catch (OperationError error) when (IsSilent(a, isOperator) && PgError.IsDataException(error))
        {
            // PostgreSQL keeps the items before the error.
        }

        return found;
    }

    private static bool? Exists(PgArguments a, bool isOperator)
    {
        var run = Begin(a, isOperator);
        try
        {
            return run.Exists(run.Items);
        }
        catch (OperationError error) when (IsSilent(a, isOperator) && PgError.IsDataException(error))
        {
            return null;
        }
    }

    private static bool? Match(PgArguments a, bool isOperator) => Query(a, isOperator) switch
    {
        ["true"] => true,
        ["false"] => false,
        ["null"] => null,
        _ => IsSilent(a, isOperator) ? null : throw PgError.Of("22038", "single boolean result is expected"),
    };
}
