using System.Text.Json;
using System.Text.RegularExpressions;
using Harper.Host.Components.Parts;

namespace Harper.Host.CommandLine;

/// <summary>The words that the SQL shell completes: tables after FROM, else the attributes of the tables that the statement names, and keywords.</summary>
/// <param name="databases">The answer of <c>describe_all</c>.</param>
internal sealed partial class SqlWords(JsonElement databases)
{
    public static readonly string[] Keywords =
    [
        "SELECT", "FROM", "WHERE", "GROUP BY", "ORDER BY", "HAVING", "LIMIT", "OFFSET", "JOIN", "LEFT JOIN", "ON", "AS", "AND", "OR", "NOT", "IN", "LIKE",
        "BETWEEN", "IS", "NULL", "DISTINCT", "DESC", "ASC", "UNION", "WITH", "CASE", "WHEN", "THEN", "ELSE", "END", "EXISTS", "INSERT INTO", "VALUES", "UPDATE",
        "SET", "DELETE FROM", "EXPLAIN", "COUNT", "SUM", "AVG", "MIN", "MAX", "ROUND", "LOWER", "UPPER", "COALESCE", "OVER", "PARTITION BY",
    ];

    /// <summary>Each table under the name by which a statement calls it.</summary>
    public List<(string Name, JsonElement Description)> Tables { get; } =
    [
        .. from database in databases.EnumerateObject()
           from table in database.Value.EnumerateObject()
           select ((database.Name == "data" ? "" : Quoted(database.Name) + ".") + Quoted(table.Name), table.Value),
    ];

    public static IEnumerable<JsonElement> AttributesOf(JsonElement table) =>
        table.Member("attributes") is { ValueKind: JsonValueKind.Array } list ? list.EnumerateArray() : [];

    /// <summary>The beginning of the word before the caret, and the words that it may become.</summary>
    public (string Begun, List<string> Words) Matching(string text, int caret)
    {
        var start = caret;
        while (start > 0 && (char.IsLetterOrDigit(text[start - 1]) || text[start - 1] == '_')) start--;
        var begun = text[start..caret];
        return (begun, [.. At(text, start).Where(word => word.TrimStart('`').StartsWith(begun, StringComparison.OrdinalIgnoreCase))]);
    }

    private IEnumerable<string> At(string text, int start)
    {
        if (BeforeTable().Match(text[..start]) is { Success: true } place)
        {
            var database = place.Groups["database"].Value;
            return database is "" or "data." ? Tables.Select(table => table.Name).Where(IsSafe)
                : Tables.Where(table => table.Name.StartsWith(database, StringComparison.Ordinal)).Select(table => table.Name[database.Length..]).Where(IsSafe);
        }
        var named = Tables.Where(table => text.Contains(table.Name, StringComparison.Ordinal)).ToList();
        var attributes = (named.Count > 0 ? named : Tables).SelectMany(table => AttributesOf(table.Description))
            .Select(attribute => Quoted(attribute.Member("attribute").ToString())).Where(IsSafe);
        return (start > 0 && text[start - 1] == '.' ? attributes : attributes.Concat(Keywords)).Distinct();
    }

    private static bool IsSafe(string name) => Terminal.Printable(name) == name;

    private static string Quoted(string name) =>
        PlainName().IsMatch(name) && !Keywords.Any(words => words.Split(' ').Contains(name, StringComparer.OrdinalIgnoreCase)) ? name : $"`{name}`";

    [GeneratedRegex(@"(\b(from|join|into|update)|^\\d)\s+(?<database>\w+\.)?$", RegexOptions.IgnoreCase)]
    private static partial Regex BeforeTable();

    [GeneratedRegex(@"^[\p{L}_]\w*$")]
    private static partial Regex PlainName();
}
