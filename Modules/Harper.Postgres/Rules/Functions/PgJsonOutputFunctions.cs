using System.Text.Json;
using static Harper.Core.Sql.Postgres.PgFunction;
using static Harper.Core.Sql.Postgres.PgJson;

namespace Harper.Core.Sql.Postgres;

/// <summary>The JSON functions that have a layout of their own.</summary>
internal static class PgJsonOutputFunctions
{
    public static IEnumerable<PgFunction> All =>
    [
        Strict("jsonb_pretty", "jsonb > text", a => Pretty(a.Json(0), "\n")),
        Strict("json_strip_nulls", "json > json", a => WithoutNulls(a.Json(0))),
        Strict("json_object", "_text _text? > json", a => "{" + PgText.Join(", ", Pairs(a).Select(pair => $"{Quoted(pair.Key)} : {pair.Value}")) + "}"),
        Strict("jsonb_object", "_text _text? > jsonb", a => ObjectOf(Pairs(a))),
    ];

    private static string Pretty(JsonElement value, string newline)
    {
        var inner = newline + "    ";
        return value.ValueKind switch
        {
            JsonValueKind.Object => "{" + Lines(value.EnumerateObject().Select(member => $"{Quoted(member.Name)}: {Pretty(member.Value, inner)}")) + "}",
            JsonValueKind.Array => "[" + Lines(value.EnumerateArray().Select(item => Pretty(item, inner))) + "]",
            _ => value.GetRawText(),
        };

        string Lines(IEnumerable<string> items) => PgText.Join(",", items.Select(item => inner + item)) + newline;
    }

    private static string WithoutNulls(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => "{" + PgText.Join(",", KnownMembers(value)) + "}",
        JsonValueKind.Array => "[" + PgText.Join(",", value.EnumerateArray().Select(WithoutNulls)) + "]",
        JsonValueKind.String => Quoted(TextOf(value)!),
        _ => value.GetRawText(),
    };

    private static IEnumerable<string> KnownMembers(JsonElement value) => value.EnumerateObject()
        .Where(member => member.Value.ValueKind != JsonValueKind.Null).Select(member => $"{Quoted(member.Name)}:{WithoutNulls(member.Value)}");

    private static IEnumerable<(string Key, string Value)> Pairs(PgArguments a)
    {
        if (a.Count == 1 ? a.List(0).Length % 2 != 0 : a.List(0).Length != a.List(1).Length) throw PgError.Of("2202E", "each key needs one value");
        foreach (var (key, value) in a.Count == 1 ? a.List(0).Chunk(2).Select(pair => (pair[0], pair[1])) : a.List(0).Zip(a.List(1)))
            yield return (key as string ?? throw PgError.Of("22004", "null value not allowed for object key"), value is string text ? Quoted(text) : "null");
    }
}
