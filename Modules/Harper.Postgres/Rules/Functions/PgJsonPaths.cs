using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>The functions that take a JSON path of members and subscripts, such as <c>$.lines[*].price</c>. What is missing gives nothing.</summary>
internal static partial class PgJsonPaths
{
    public static IEnumerable<PgFunction> All =>
    [
        Rows("jsonb_path_query", "jsonb text > jsonb", Found),
        Strict("jsonb_path_query_first", "jsonb text > jsonb", a => Found(a).FirstOrDefault()),
        Strict("jsonb_path_query_array", "jsonb text > jsonb", a => PgJson.ArrayOf(Found(a))),
        Strict("jsonb_path_exists @?", "jsonb text > bool", a => Found(a).Count > 0),
    ];

    private static List<string> Found(PgArguments a)
    {
        var path = Path().Match(a.Text(1));
        if (!path.Success) throw PgError.NotServed($"the JSON path {SqlText.Short(a.Text(1))}", "use only members and subscripts, as in $.a[0].b or $.a[*]");
        List<JsonElement> values = [a.Json(0)];
        foreach (Capture step in path.Groups["step"].Captures) values = [.. values.SelectMany(value => Follow(value, step.Value))];
        return values.ConvertAll(value => value.GetRawText());
    }

    private static IEnumerable<JsonElement> Follow(JsonElement value, string step)
    {
        // A lax path takes any other value for an array of one item, and looks for a member in each item of an array.
        JsonElement[] items = value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [value];
        var members = items.Where(item => item.ValueKind == JsonValueKind.Object).SelectMany(item => item.EnumerateObject());
        return step switch
        {
            "[*]" => items,
            "[last]" => items.TakeLast(1),
            ['[', .. var place, ']'] => items.Skip(int.Parse(place, CultureInfo.InvariantCulture)).Take(1),
            ".*" => members.Select(member => member.Value),
            _ => members.Where(member => member.Name == step[1..].Trim('"')).Select(member => member.Value),
        };
    }

    [GeneratedRegex("""^\s*(lax\s+)?\$(?<step>\.\*|\.[\p{L}_]\w*|\."[^"\\]*"|\[(\*|last|[0-9]{1,9})\])*\s*$""", RegexOptions.ExplicitCapture)]
    private static partial Regex Path();
}
