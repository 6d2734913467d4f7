using System.Numerics;
using static Harper.Core.Sql.SqlValue;

namespace Harper.Core.Sql.Functions;

/// <summary>Comparisons, and the functions that choose, build, take apart and convert values of any kind.</summary>
internal static class Operators
{
    public static IEnumerable<SqlFunction> All =>
    [
        new("NOT", 1, 1, (values, _) => Of(!Truth(values[0]))),
        new("IS", 2, 2, (values, _) => Of(Equals(values[0] is double && values[1] is bool ? Truth(values[0]) : values[0], values[1])), TakesNull: true),
        new("BETWEEN", 3, 3, (values, _) => Of(AtMost(values[1], values[0]) & AtMost(values[0], values[2])), TakesNull: true),
        new("COALESCE IFNULL ISNULL", 1, SqlFunction.Many, (values, _) => Array.Find(values, value => value is not null), TakesNull: true),
        new("NULLIF", 2, 2, (values, _) => SqlOrder.Compare(values[0], values[1]) == 0 ? null : values[0], TakesNull: true),
        new("GREATEST MAX", 1, SqlFunction.Many, (values, _) => values.Aggregate(Greater)),
        new("LEAST MIN", 1, SqlFunction.Many, (values, _) => values.Aggregate(Less)),
        new("CAST", 2, 2, (values, _) => Cast(values[0]!, (object?[])values[1]!)),
        new("[]", 0, int.MaxValue, (values, run) => Counted(values, run), TakesNull: true),
        new("{}", 0, int.MaxValue, (values, run) => ObjectOf(Counted(values, run)), TakesNull: true),
        new("->", 2, 2, (values, _) => Member(values[0], values[1])),
        new("DISTINCT_ARRAY", 1, 1, (values, _) => values[0] is object?[] list ? list.Distinct(SqlOrder.Equality).ToArray() : values[0]),
        new("SEARCH_JSON", 2, 2, (values, run) => JsonSearch.Find(Text(values[0])!, values[1], run)),
    ];

    public static Func<object?, object?, bool?> Comparison(string sign) => sign switch
    {
        "=" => Equal,
        "<>" => (left, right) => !Equal(left, right),
        "<=" => AtMost,
        ">=" => (left, right) => AtMost(right, left),
        "<" => (left, right) => !AtMost(right, left),
        _ => (left, right) => !AtMost(left, right),
    };

    public static object? Greater(object? one, object? other) => SqlOrder.Compare(one, other) < 0 ? other : one;

    public static object? Less(object? one, object? other) => SqlOrder.Compare(one, other) > 0 ? other : one;

    private static bool? Equal(object? left, object? right) => left is null || right is null ? null : SqlOrder.Compare(left, right) == 0;

    private static bool? AtMost(object? left, object? right) => SqlOrder.Between(left, right) is { } order ? order <= 0 : null;

    /// <summary>Counts item by item, because measuring a list that names one large value many times would itself take too long.</summary>
    private static object?[] Counted(object?[] values, SqlRun run)
    {
        foreach (var value in values) run.Make(Size(value));
        return values;
    }

    private static SqlObject ObjectOf(object?[] namesAndValues)
    {
        var members = new SqlObject();
        for (var index = 0; index < namesAndValues.Length; index += 2) members[(string)namesAndValues[index]!] = namesAndValues[index + 1];
        return members;
    }

    private static object? Member(object? whole, object? name) => (whole, name) switch
    {
        (SqlObject members, _) => members.GetValueOrDefault(Text(name)!),
        (object?[] list, double place) => list.ElementAtOrDefault((int)place),
        (object?[] list, "length") => (double)list.Length,
        (string text, "length") => (double)text.Length,
        _ => null,
    };

    private static object? Cast(object value, object?[] type) => type[0] switch
    {
        "STRING" or "TEXT" or "CHAR" or "VARCHAR" or "NCHAR" or "NVARCHAR" => type is [_, double most] ? TextFunctions.Part(Text(value)!, 0, most) : Text(value),
        "INT" when type is [.., "UNSIGNED"] && Number(value) <= -1 =>
            throw new FormatException("a negative number is out of range for UNSIGNED: cast it to SIGNED"),
        "INT" or "INTEGER" or "SMALLINT" or "BIGINT" or "LONG" => Numeric(value) is double number ? Of(Math.Truncate(number)) : Numeric(value) as BigInteger?,
        "DECIMAL" or "NUMERIC" when type is [_, _, var digits] => NumberFunctions.Round(value, digits),
        "DECIMAL" or "NUMERIC" when type is [_, _] => NumberFunctions.Round(value, 0d),
        "NUMBER" or "FLOAT" or "DOUBLE" or "REAL" or "DECIMAL" or "NUMERIC" => Of(Number(value)),
        "BOOLEAN" or "BOOL" => Of(value is string text && bool.TryParse(text, out var truth) ? truth : Truth(Numeric(value))),
        "DATE" => DateFunctions.TimeOf(value) is { } day ? DateFormat.Of(day, "YYYY-MM-DD") : null,
        "DATETIME" or "TIMESTAMP" => DateFunctions.TimeOf(value) is { } time ? new SqlDate(time.ToUnixTimeMilliseconds()) : null,
        "JSON" => SqlCodec.Parsed(value),
        _ => throw new FormatException($"there is no type {type[0]}: use STRING, INT, FLOAT, DECIMAL, BOOLEAN, DATE, TIMESTAMP or JSON"),
    };
}
