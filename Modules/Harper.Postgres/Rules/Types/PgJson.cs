using System.Text;
using System.Text.Json;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>The texts of json and jsonb.</summary>
internal static class PgJson
{
    public static JsonElement Parse(string text)
    {
        try
        {
            return JsonElement.Parse(text, new JsonDocumentOptions { MaxDepth = 200 });
        }
        catch (JsonException)
        {
            throw PgError.BadText(PgType.Json, text);
        }
    }

    /// <summary>As jsonb prints a document: each name once, and shorter names first.</summary>
    public static string Normal(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object =>
            ObjectOf(value.EnumerateObject().Select(member => (Unescaped(() => member.Name), member.Value)), Normal),
        JsonValueKind.Array => ArrayOf(value.EnumerateArray().Select(Normal)),
        JsonValueKind.String => Quoted(TextOf(value)!),
        JsonValueKind.Number => PgNumeric.Parse(value.GetRawText()).ToString(),
        _ => value.GetRawText(),
    };

    /// <summary>A list that the engine orders as PostgreSQL orders jsonb: by kind, then by the number of items or members, and then by these.</summary>
    public static object?[] SortKey(string text) =>
        text == "[]" ? [] : [.. KeyOf(Parse(text))]; // PostgreSQL puts the empty array before all else, but only at the top.

    public static string ArrayOf(IEnumerable<string> items) => $"[{PgText.Join(", ", items)}]";

    public static string ObjectOf(IEnumerable<(string Name, string Value)> members) => ObjectOf(members, text => text);

    /// <summary>What <c>->></c> gives.</summary>
    public static string? TextOf(JsonElement? found) => found is not { ValueKind: not JsonValueKind.Null } value ? null
        : value.ValueKind == JsonValueKind.String ? Unescaped(() => value.GetString()!) : value.GetRawText();

    /// <summary>What <c>to_json</c> gives.</summary>
    /// <param name="separator">Between the outermost elements or members.</param>
    public static string Of(object? value, PgType type, PgContext context, string separator = ",") => value is null ? "null" : type.Form switch
    {
        _ when type.HasDomain => Of(value, type.Base, context, separator),
        PgForm.Truth => value is true ? "true" : "false",
        PgForm.Float or PgForm.Numeric when PgNonFinite.Of(value) is not null => Quoted(PgText.Of(value, type, context)),
        PgForm.Json or PgForm.Whole or PgForm.Float or PgForm.Numeric when !type.IsOid => PgText.Of(value, type, context),
        PgForm.Time => Quoted(PgTime.EndlessText(value) ?? PgTime.Text(PgTime.Of(value), type, context.Zone, isJson: true)),
        _ when value is PgMatrix matrix => $"[{string.Join(separator, matrix.Slices().Select(slice => Of(slice, type, context)))}]",
        PgForm.List => $"[{string.Join(separator, ((object?[])value).Select(item => Of(item, type.Element!, context)))}]",
        PgForm.Record =>
            $"{{{string.Join(separator, ((object?[])value).Zip(type.Fields, (item, field) => $"{Quoted(field.Name)}:{Of(item, field.Type, context)}"))}}}",
        _ => Quoted(PgText.Of(value, type, context)),
    };

    public static string Quoted(string text)
    {
        var quoted = new StringBuilder("\"", text.Length + 2);
        foreach (var letter in text)
        {
            if ("\"\\\b\f\n\r\t".IndexOf(letter) is >= 0 and var known) quoted.Append('\\').Append("\"\\bfnrt"[known]);
            else if (letter < ' ') quoted.Append($"\\u{(int)letter:x4}");
            else quoted.Append(letter);
        }

        return quoted.Append('"').ToString();
    }

    private static IEnumerable<object?> KeyOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => [0d],
        JsonValueKind.String => [1d, TextOf(value)],
        JsonValueKind.Number => [2d, PgNumeric.Parse(value.GetRawText())],
        JsonValueKind.Array => [4d, (double)value.GetArrayLength(), .. value.EnumerateArray().SelectMany(KeyOf)],
        JsonValueKind.Object =>
            [5d, (double)value.GetPropertyCount(), .. value.EnumerateObject().SelectMany(member => KeyOf(member.Value).Prepend(member.Name))],
        _ => [3d, value.GetBoolean()],
    };

    private static string ObjectOf<T>(IEnumerable<(string Name, T Value)> members, Func<T, string> textOf)
    {
        var sorted = members.Reverse().DistinctBy(member => member.Name)
            .OrderBy(member => Encoding.UTF8.GetByteCount(member.Name)).ThenBy(member => member.Name, StringComparer.Ordinal);
        return "{" + PgText.Join(", ", sorted.Select(member => $"{Quoted(member.Name)}: {textOf(member.Value)}")) + "}";
    }

    private static string Unescaped(Func<string> read)
    {
        try
        {
            return read();
        }
        catch (InvalidOperationException)
        {
            throw PgError.BadText(PgType.Json, "half of a surrogate pair");
        }
    }
}
