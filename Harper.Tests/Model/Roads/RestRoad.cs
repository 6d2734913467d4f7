using System.Net;
using System.Text.Json;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;

namespace Harper.Tests.Model.Roads;

/// <summary>The exported tables on the data port. Queries are spelt as different clients spell them.</summary>
internal sealed class RestRoad(RealNode node, long start) : Road(node, start), ICountingRoad
{
    public override bool SortsMissingFirst => false;

    public static string PathOf(Table table, string? key) => $"/{table}/{string.Join('/', (key ?? "").Split('/').Select(Uri.EscapeDataString))}";

    public static string PathOf(Query query)
    {
        string?[] parts =
        [
            query.Filter is null ? null : Spell(query.Filter, query.Spelling),
            query.SortBy is null ? null : $"sort({(query.Descending ? "-" : "")}{query.SortBy})",
            query.Limit is null ? null : $"limit({query.Limit})",
        ];
        return $"/{query.Table}/?{string.Join('&', parts.OfType<string>())}".TrimEnd('?');
    }

    public override bool Reaches(Table table) => table.IsDeclared;

    public override bool Expresses(Write[] writes) => writes is [{ Verb: not Verb.Update, Expires: null } and not { Verb: Verb.Upsert, Key: null }];

    public override async Task<string> WriteAsync(Write[] writes)
    {
        var write = writes[0];
        if (write.Verb == Verb.Insert) return JsonElement.Parse(await Node.RestAsync("POST", PathOf(write.Table, null), Sent(write))).ToString();
        var body = write.Verb == Verb.Delete ? null : BodyOf(write);
        await Node.RestAsync(write.Verb switch { Verb.Put => "PUT", Verb.Upsert => "PATCH", _ => "DELETE" }, PathOf(write.Table, write.Key), body);
        return write.Key!;
    }

    public override async Task<JsonElement> GetAsync(Table table, string key) =>
        await FindAsync(PathOf(table, key)) is { } record ? JsonElement.Parse(record) : Json.Null;

    /// <returns>The content of the record's photo as a text; null: it has none.</returns>
    public async Task<JsonElement> DownloadAsync(Table table, string key) =>
        await FindAsync($"{PathOf(table, key)}.{Shop.Photo.Name}?download") is { } content ? Json.Of(content) : Json.Null;

    public override async Task<JsonElement> SearchAsync(Query query) => JsonElement.Parse(await (query.Spelling % 5 == 4 || query.Target is not null
        ? Node.RestAsync("QUERY", PathOf(query.Table, null), JsonQuery(query))
        : Node.RestAsync("GET", PathOf(query))));

    public Task<int> CountAsync(Query query) => Node.CountAsync(PathOf(query));

    public override Task DeleteAsync(Query query) => Node.RestAsync("DELETE", PathOf(query));

    public override async Task<Verb?> WriteBackAsync(Table table, string key)
    {
        await Node.RestAsync("PUT", PathOf(table, key), await GetAsync(table, key));
        return Verb.Put;
    }

    /// <summary>A write as a device queues it.</summary>
    /// <param name="seen">Null: the device showed no such record.</param>
    public object ChangeOfDevice(Write write, RecordValues? seen) => new
    {
        table = write.Table.Name,
        kind = write.Verb switch { Verb.Insert => "insert", Verb.Put => "put", Verb.Delete => "delete", _ => "patch" },
        key = write.Table.Key(write.Key!),
        value = Sent(write, withKey: false),
        seen = seen is null ? null : Sent(write with { Values = seen.Remove(Shop.Photo.Name) }, withKey: false),
    };

    private async Task<string?> FindAsync(string path)
    {
        try
        {
            return await Node.RestAsync("GET", path);
        }
        catch (Refusal missing) when (missing.Status == 404)
        {
            return null;
        }
    }

    private object BodyOf(Write write)
    {
        var record = Sent(write, withKey: false);
        if (!write.IsUpload || write.Values.Member(Shop.Photo.Name).GetString() is not { } content) return record;
        return new MultipartFormDataContent
        {
            { new StringContent(Json.Text(record.Remove(Shop.Photo.Name))), "@record" },
            { new StringContent(content) { Headers = { ContentType = new("image/png") } }, Shop.Photo.Name, "photo.png" },
        };
    }

    private static string Spell(Filter filter, int spelling) => filter switch
    {
        Filter.Pair pair => $"({Spell(pair.Left, spelling)}{(pair.IsAnd ? '&' : '|')}{Spell(pair.Right, spelling)})",
        Filter.Comparison { Comparator: "eq" } one => $"{one.Path}={Spell(one.Value, spelling)}",
        Filter.Comparison { Comparator: "ne" } one => $"{one.Path}!={Spell(one.Value, spelling)}",
        Filter.Comparison one => $"{one.Path}={one.Comparator}={Spell(one.Value, spelling)}",
        _ => throw new ArgumentOutOfRangeException(nameof(filter)),
    };

    /// <summary>Forms write a space as <c>+</c> and leave brackets alone, and Python writes <c>True</c>.</summary>
    private static string Spell(JsonElement value, int spelling) => (value.ValueKind, IsPlain: spelling % 2 == 0) switch
    {
        (JsonValueKind.String, true) => Uri.EscapeDataString(value.GetString()!),
        (JsonValueKind.String, false) => WebUtility.UrlEncode(value.GetString()!),
        (JsonValueKind.True or JsonValueKind.False, false) => value.ToString(),
        _ => value.GetRawText(),
    };
}
