using System.Text.Json;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;

namespace Harper.Tests.Model.Roads;

/// <summary>The operations API. Its connection stays open, so repeated writes and reads take the short way too.</summary>
internal sealed class OperationsRoad(RealNode node, long start) : Road(node, start)
{
    private static readonly string[] Everything = ["*"];

    public static Dictionary<string, object?> Search(Query query)
    {
        var all = new Filter.Comparison("id", "ne", Json.Null);
        return new(JsonQuery(query with { Filter = query.Filter ?? all }))
        {
            ["operation"] = "search_by_conditions",
            ["table"] = query.Table.Name,
            ["get_attributes"] = Everything,
        };
    }

    public override bool Expresses(Write[] writes) => writes.All(write => write.Verb != Verb.Put);

    public override async Task<string> WriteAsync(Write[] writes)
    {
        if (writes is [var only]) return KeyOf(only, await Node.DoAsync(Operation(only)));
        await Node.DoAsync(new { operation = "transaction", operations = writes.Select(Operation) });
        return writes[0].Key!;
    }

    public override async Task<JsonElement> GetAsync(Table table, string key) =>
        (await Node.DoAsync(new { operation = "search_by_id", table = table.Name, ids = new[] { table.Key(key) }, get_attributes = Everything }))
        .EnumerateArray().SingleOrDefault(Json.Null);

    public override Task<JsonElement> SearchAsync(Query query) => Node.DoAsync(Search(query));

    public override async Task<Verb?> WriteBackAsync(Table table, string key)
    {
        await Node.DoAsync(new { operation = "update", table = table.Name, records = new[] { await GetAsync(table, key) } });
        return Verb.Update;
    }

    private static string NameOf(Write write) => write.Verb.ToString().ToLowerInvariant();

    public object Operation(Write write) => write switch
    {
        { Verb: Verb.Delete } => new { operation = "delete", table = write.Table.Name, ids = new[] { write.Table.Key(write.Key!) } },
        { Expires: null } => new { operation = NameOf(write), table = write.Table.Name, records = new[] { Sent(write) } },
        _ => new { operation = NameOf(write), table = write.Table.Name, records = new[] { Sent(write) }, expiresAt = TimeOf(write.Expires) },
    };
}
