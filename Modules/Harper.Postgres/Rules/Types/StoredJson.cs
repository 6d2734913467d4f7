using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Stores a jsonb as the plain objects and lists that every road can search. A part that would not come back so keeps its text instead, as in
/// <c>{"__json__": "1.50"}</c>: a number that no float spells, the null that is a whole document, and what a write would take for something else.
/// </summary>
internal static class StoredJson
{
    private const string Mark = Schema.JsonbEquality.TextMember, Increment = "__op__";

    /// <summary>A record is nested at most 64 deep, with the request around it.</summary>
    private const int MaxDepth = 48;

    private const int LongestWhole = Schema.JsonbEquality.MaxNumberLength;

    public static object Of(JsonElement document) => Of(document, 0) ?? Marked(document);

    /// <summary>The text of the jsonb.</summary>
    public static string TextOf(object? stored) => TextOfScalar(stored) ?? stored switch
    {
        object?[] items => PgJson.ArrayOf(items.Select(TextOf)),
        SqlObject members => KeptText(members) ?? PgJson.ObjectOf(members.Select(member => (member.Key, TextOf(member.Value)))),
        _ => PgJson.Normal(PgJson.Parse(Encoding.UTF8.GetString(SqlCodec.ToJson(stored).Span))),
    };

    /// <summary>Returns null unless the value is a scalar that JSON and jsonb print alike.</summary>
    public static string? TextOfScalar(object? stored) => stored switch
    {
        null => "null",
        bool truth => truth ? "true" : "false",
        string text => PgJson.Quoted(text),
        0d => "0",
        double number when Math.Abs(number) is >= 1e-4 and < 1e15 => SqlValue.Text(number),
        _ => null,
    };

    private static object? Of(JsonElement value, int depth) => value.ValueKind switch
    {
        JsonValueKind.Null => null,
        JsonValueKind.True or JsonValueKind.False => value.GetBoolean(),
        JsonValueKind.String => PgJson.TextOf(value),
        JsonValueKind.Number => NumberOf(PgJson.Normal(value)) ?? Marked(value),
        _ when depth == MaxDepth => Marked(value),
        JsonValueKind.Array => value.EnumerateArray().Select(item => Of(item, depth + 1)).ToArray(),
        _ when value.TryGetProperty(Mark, out _) || value.TryGetProperty(Increment, out _) => Marked(value),
        _ => ObjectOf(value, depth),
    };

    private static SqlObject ObjectOf(JsonElement value, int depth)
    {
        var members = new SqlObject();
        foreach (var member in value.EnumerateObject()) members[member.Name] = Of(member.Value, depth + 1);
        return members;
    }

    /// <summary>Null: no plain number has these digits.</summary>
    private static object? NumberOf(string digits)
    {
        if (digits.Length > LongestWhole) return null;
        if (!digits.Contains('.', StringComparison.Ordinal)) return SqlValue.Whole(BigInteger.Parse(digits, CultureInfo.InvariantCulture));
        var number = double.Parse(digits, CultureInfo.InvariantCulture);
        return TextOf(number) == digits ? number : null;
    }

    private static SqlObject Marked(JsonElement value) => new() { [Mark] = PgJson.Normal(value) };

    /// <summary>Null: the object stands for itself, also if another road has written a mark without a document.</summary>
    private static string? KeptText(SqlObject members)
    {
        if (members.Count != 1 || members.GetValueOrDefault(Mark) is not string text) return null;
        try
        {
            return PgJson.Normal(PgJson.Parse(text));
        }
        catch (OperationError)
        {
            return null;
        }
    }
}
