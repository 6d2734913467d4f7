using System.Text.Json;
using static Harper.Core.Sql.Postgres.PgFunction;
using static Harper.Core.Sql.Postgres.PgJson;

namespace Harper.Core.Sql.Postgres;

/// <summary>Functions and operators of json and jsonb.</summary>
internal static class PgJsonFunctions
{
    public static IEnumerable<PgFunction> All =>
    [
        .. OfBoth("jsonb", text => Normal(Parse(text))), .. OfBoth("json", text => text), .. PgJsonPaths.All,
        Strict("row_to_json array_to_json", "any bool? > json", a => Of(a[0], a.Types[0], a.Context, a[1] is true ? ",\n " : ",")),
        Strict("[]", "jsonb any > jsonb", a => At(a.Json(0), [a.Shown(1)])?.GetRawText()),
        Strict("@> jsonb_contains", "jsonb jsonb > bool", a => Contains(a.Json(0), a.Json(1), a.Run, isTop: true)),
        Strict("<@ jsonb_contained", "jsonb jsonb > bool", a => Contains(a.Json(1), a.Json(0), a.Run, isTop: true)),
        Strict("? jsonb_exists", "jsonb text > bool", a => NamesOf(a.Json(0)).Contains(a.Text(1))),
        Strict("?| jsonb_exists_any", "jsonb _text > bool", a => a.List(1).OfType<string>().Any(NamesOf(a.Json(0)).Contains)),
        Strict("?& jsonb_exists_all", "jsonb _text > bool", a => a.List(1).OfType<string>().All(NamesOf(a.Json(0)).Contains)),
        Strict("||", "jsonb jsonb > jsonb", a => (a.Text(0)[0], a.Text(1)[0]) == ('{', '{') ? ObjectOf(Texts(a.Json(0)).Concat(Texts(a.Json(1))))
            : ArrayOf(AsItems(a.Json(0)).Concat(AsItems(a.Json(1))).Select(item => item.GetRawText()))),
        Strict("-", "jsonb text > jsonb", a => WithoutNames(a.Json(0), [a[1]])),
        Strict("-", "jsonb _text > jsonb", a => WithoutNames(a.Json(0), a.List(1))),
        Strict("-", "jsonb int4 > jsonb", a => a.Text(0)[0] == '[' ? Without(a.Json(0), a.Shown(1)!)
            : throw PgError.BadArgument("cannot delete from a scalar or an object by an integer index")),
        Strict("#-", "jsonb _text > jsonb", a => Edited(a, Without)),
        Strict("jsonb_insert", "jsonb _text jsonb bool? > jsonb", a => Edited(a, (parent, step) => Inserted(parent, step, a.Text(2), isAfter: a[3] is true))),
        Strict("jsonb_strip_nulls", "jsonb > jsonb", a => WithoutNulls(a.Json(0))),
        Strict("jsonb_set", "jsonb _text jsonb bool? > jsonb", a => a.Text(0)[0] is not ('{' or '[') ? throw PgError.BadArgument("cannot set path in scalar")
            : a.List(1) is [] ? a[0] : With(a.Json(0), a.List(1), a.Text(2), creates: a[3] is not false)),
    ];

    private static IEnumerable<PgFunction> OfBoth(string type, Func<string, string> finish) =>
    [
        .. Finding("->", "->>", type, "text", a => a.Json(0) is { ValueKind: JsonValueKind.Object } whole ? At(whole, [a[1]]) : null),
        .. Finding("->", "->>", type, "int4", a => a.Json(0) is { ValueKind: JsonValueKind.Array } whole ? At(whole, [a.Shown(1)])
            : type == "jsonb" && a.Text(0)[0] != '{' && a.Whole(1) is 0 or -1 ? a.Json(0) : null),
        .. Finding("#>", "#>>", type, "_text", a => At(a.Json(0), a.List(1))),
        .. Finding($"{type}_extract_path", $"{type}_extract_path_text", type, "...", a => At(a.Json(0), a.Values[1..])),
        Strict($"to_{type}", $"any > {type}", a => finish(Of(a[0], a.Types[0], a.Context))),
        Lax($"{type}_build_array", $"... > {type}", a => finish(ArrayOf(a.From(0).Select(place => Counted(a, place))))),
        Lax($"{type}_build_object", $"... > {type}", a => finish("{" + string.Join(", ", a.From(0).Chunk(2).Select(pair =>
            pair is [var name, var value] && KeyOf(a, name) is { } key ? $"{Quoted(key)} : {Counted(a, value)}"
                : throw PgError.BadArgument("an object needs pairs of a name that is not null and a value"))) + "}")),
        Strict($"{type}_typeof", $"{type} > text", a =>
            a.Json(0).ValueKind is var kind && kind is JsonValueKind.True or JsonValueKind.False ? "boolean" : kind.ToString().ToLowerInvariant()),
        Strict($"{type}_array_length", $"{type} > int4", a => Items(a.Json(0)).Count()),
        Rows($"{type}_array_elements", $"{type} > {type}", a => Items(a.Json(0)).Select(item => item.GetRawText())),
        Rows($"{type}_array_elements_text", $"{type} > text", a => Items(a.Json(0)).Select(item => TextOf(item))),
        Rows($"{type}_object_keys", $"{type} > text", a => Members(a.Json(0)).Select(member => member.Name)),
        Rows($"{type}_each", $"{type} > key:text value:{type}", a => Texts(a.Json(0)).Select(member => new object?[] { member.Name, member.Value })),
        Rows($"{type}_each_text", $"{type} > key:text value:text", a =>
            Members(a.Json(0)).Select(member => new object?[] { member.Name, TextOf(member.Value) })),
    ];

    private static IEnumerable<PgFunction> Finding(string name, string ofText, string type, string by, Func<PgArguments, JsonElement?> find) =>
        [Strict(name, $"{type} {by} > {type}", a => find(a)?.GetRawText()), Strict(ofText, $"{type} {by} > text", a => TextOf(find(a)))];

    private static string? KeyOf(PgArguments a, int place) => a.Types[place].Form switch
    {
        PgForm.List or PgForm.Record or PgForm.Json => throw PgError.BadArgument("key value must be scalar, not array, composite, or json"),
        PgForm.Truth or PgForm.Time when a[place] is not null => Of(a[place], a.Types[place], a.Context).Trim('"'),
        _ => a.Shown(place),
    };

    private static string Counted(PgArguments a, int place)
    {
        a.Run.Make(SqlValue.Size(a[place]));
        return Of(a[place], a.Types[place], a.Context);
    }

    private static IEnumerable<JsonElement> Items(JsonElement list) =>
        list.ValueKind == JsonValueKind.Array ? list.EnumerateArray() : throw PgError.BadArgument("this JSON value is not an array");

    private static IEnumerable<JsonElement> AsItems(JsonElement value) => value.ValueKind == JsonValueKind.Array ? Items(value) : [value];

    private static IEnumerable<JsonProperty> Members(JsonElement whole) =>
        whole.ValueKind == JsonValueKind.Object ? whole.EnumerateObject() : throw PgError.BadArgument("this JSON value is not an object");

    private static IEnumerable<(string Name, string Value)> Texts(JsonElement whole) =>
        Members(whole).Select(member => (member.Name, member.Value.GetRawText()));

    private static HashSet<string> NamesOf(JsonElement whole) => whole.ValueKind == JsonValueKind.Object ? [.. Members(whole).Select(member => member.Name)]
        : [.. AsItems(whole).Where(item => item.ValueKind == JsonValueKind.String).Select(item => item.GetString()!)];

    private static JsonElement? At(JsonElement whole, object?[] path) => path.Aggregate((JsonElement?)whole, (value, step) => (value?.ValueKind, step) switch
    {
        (JsonValueKind.Object, string name) when value!.Value.TryGetProperty(name, out var member) => member,
        (JsonValueKind.Array, string name) when int.TryParse(name, out var place) && value!.Value.GetArrayLength() is var count && place >= -count
            && place < count =>
            value.Value[place < 0 ? count + place : place],
        _ => null,
    });

    public static bool Contains(JsonElement whole, JsonElement part, SqlRun run, bool isTop = false)
    {
        run.Host.CheckDeadline();
        return (whole.ValueKind, part.ValueKind) switch
        {
            (JsonValueKind.Object, JsonValueKind.Object) =>
                Members(part).All(member => whole.TryGetProperty(member.Name, out var own) && Contains(own, member.Value, run)),
            (JsonValueKind.Array, not JsonValueKind.Object and var kind) when isTop || kind == JsonValueKind.Array =>
                AsItems(part).All(item => Items(whole).Any(own => Contains(own, item, run))),
            _ => JsonElement.DeepEquals(whole, part),
        };
    }

    private static string WithoutNames(JsonElement whole, object?[] names) => whole.ValueKind == JsonValueKind.Object
        ? ObjectOf(Texts(whole).Where(member => !names.Contains(member.Name)))
        : ArrayOf(Items(whole).Where(item => item.ValueKind != JsonValueKind.String || !names.Contains(item.GetString())).Select(item => item.GetRawText()));

    private static string WithoutNulls(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object =>
            ObjectOf(Members(value).Where(one => one.Value.ValueKind != JsonValueKind.Null).Select(one => (one.Name, WithoutNulls(one.Value)))),
        JsonValueKind.Array => ArrayOf(Items(value).Select(WithoutNulls)),
        _ => value.GetRawText(),
    };

    /// <summary>Changes the object or the array in which a path ends. A path that leads nowhere changes nothing.</summary>
    /// <param name="edit">Takes that one and the last step, and gives its new text.</param>
    private static string Edited(PgArguments a, Func<JsonElement, string, string> edit)
    {
        if (a.Text(0)[0] is not ('{' or '[')) throw PgError.BadArgument("cannot change a path in a scalar");
        if (a.List(1).Contains(null)) throw PgError.Of("22004", "a path element is null");
        return a.List(1) is [.. var way, string last] && At(a.Json(0), way) is { ValueKind: JsonValueKind.Object or JsonValueKind.Array } parent
            ? With(a.Json(0), way, edit(parent, last), creates: false) : a.Text(0);
    }

    private static string Without(JsonElement parent, string step) => parent.ValueKind == JsonValueKind.Object ? WithoutNames(parent, [step])
        : ArrayOf(Items(parent).Where((_, place) => place != PlaceOf(step, parent.GetArrayLength())).Select(item => item.GetRawText()));

    private static string Inserted(JsonElement parent, string step, string value, bool isAfter)
    {
        if (parent.ValueKind == JsonValueKind.Object)
            return At(parent, [step]) is null ? ObjectOf(Texts(parent).Append((step, value))) : throw PgError.BadArgument("cannot replace existing key");
        var items = Items(parent).Select(item => item.GetRawText()).ToList();
        items.Insert(Math.Clamp(PlaceOf(step, items.Count) + (isAfter ? 1 : 0), 0, items.Count), value);
        return ArrayOf(items);
    }

    /// <summary>A step below zero counts from the end.</summary>
    private static int PlaceOf(string step, int count) =>
        int.TryParse(step, out var given) ? Math.Min(given < 0 ? given + count : given, count) : throw PgError.BadText(PgType.Int4, step);

    private static string With(JsonElement whole, object?[] path, string value, bool creates)
    {
        if (path is not [var first, .. var rest]) return value;
        var step = first as string ?? throw PgError.Of("22004", "a path element is null");
        var inner = At(whole, [step]) is { } found ? With(found, rest, value, creates) : creates && rest is [] ? value : null;
        if (inner is null || whole.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array)) return whole.GetRawText();
        if (whole.ValueKind == JsonValueKind.Object) return ObjectOf(Texts(whole).Append((step, inner)));
        var items = Items(whole).Select(item => item.GetRawText()).ToList();
        var place = PlaceOf(step, items.Count);
        return ArrayOf([.. items.Take(place), inner, .. items.Skip(place + 1)]);
    }
}
