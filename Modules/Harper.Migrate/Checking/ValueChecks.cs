using Npgsql;

namespace Harper.Migrate;

/// <summary>Scans a source table for values that a node cannot store, which would otherwise fail late in the copy.</summary>
internal static class ValueChecks
{
    private const int MaxValueBytes = 15 << 20, MaxKeyBytes = 1976;

    public static async Task<IEnumerable<Finding>> RunAsync(Session source, Table table)
    {
        var checks = table.AllColumns.SelectMany(column => ChecksOf(table, column), (column, check) => (column.Name, check.Problem, check.Condition)).ToList();
        if (checks.Count == 0) return [];
        try
        {
            var found = await source.QueryAsync($"SELECT {string.Join(", ", checks.Select(check => $"bool_or({check.Condition})"))} FROM {table.Name}");
            return checks.Where((_, index) => found[0][index] == "t").Select(check => Finding.Error(
                $"column {table.Name}.{check.Name}", $"the target cannot store {check.Problem}", $"Change the rows WHERE {check.Condition}."));
        }
        catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            // SourceChecks reports the missing privilege.
            return [];
        }
    }

    private static IEnumerable<(string Problem, string Condition)> ChecksOf(Table table, Column column)
    {
        if (column.IsArray) yield return ("an array whose lower bound is not 1", $@"array_dims({column.Sql}) ~ '\[(?!1:)'");
        switch (column.BaseType)
        {
            case "float4" or "float8" or "numeric":
                yield return ("NaN or Infinity", $"{column.Sql}::text ~ 'NaN|Infinity'");
                break;
            case "date" or "timestamp" or "timestamptz":
                yield return ("a year outside 1 to 9999", $"{column.Sql}::text ~ 'BC|[0-9]{{5}}-'");
                break;
            case "jsonb" when column.IsArray:
                yield return ("a multidimensional jsonb array", $"array_ndims({column.Sql}) > 1");
                break;
            case "text" or "varchar" or "bytea" or "json" or "jsonb" when !column.IsArray:
                var limit = column.IsKey && table.Key.Length == 1 ? MaxKeyBytes : MaxValueBytes;
                var value = column.BaseType == "bytea" ? column.Sql : column.Sql + "::text";
                yield return ($"more than {limit:n0} bytes in it", $"octet_length({value}) > {limit}");
                break;
        }
    }
}
