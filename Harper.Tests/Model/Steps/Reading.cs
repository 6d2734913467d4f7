using System.Text.Json;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Roads;

namespace Harper.Tests.Model.Steps;

/// <summary>Reads a record on every road.</summary>
internal sealed record Read(char Node, Table Table, string Key) : StepAt(Node)
{
    public override async Task RunAsync(World world)
    {
        var expected = world.Expected.Search(Node, new Query(Table)).Where(record => record.Key == Key).ToDictionary();
        foreach (var via in Vias.That(road => road.Reaches(Table)))
        {
            var (road, answer) = (world.By(via, Node), Json.Null);
            if (!await World.DemandAsync(async () => answer = await road.GetAsync(Table, Key), Table)) continue;
            if (World.Compare(road, expected, answer.IsNull() ? [] : [answer]) is { } difference)
                throw new Difference(Law.RoadsAgree, $"by {via}: {difference}");
        }
    }

    public override string ToString() => $"{Node}: Read {Table}/{Key}";
}

/// <summary>Searches on every road that can express the query.</summary>
internal sealed record Search(char Node, Query Query) : StepAt(Node)
{
    public override async Task RunAsync(World world)
    {
        var found = world.Expected.Search(Node, Query).Where(record => Query.Target is null || !record.Value.Member(Query.SortBy!).IsNull()).ToDictionary();
        foreach (var via in Vias.That(road => road.Reaches(Query.Table) && road.Expresses(Query)))
        {
            var (road, answer) = (world.By(via, Node), Json.Null);
            if (!await World.DemandAsync(async () => answer = await road.SearchAsync(Query), Query.Table)) continue;

            // A limit may cut between records that sort alike, so the values say whether the right ones came.
            var keys = answer.EnumerateArray().Select(record => record.Member("id").ToString());
            var expected = Query.Limit is null ? found : found.Where(record => keys.Contains(record.Key)).ToDictionary();
            if ((World.Compare(road, expected, answer.EnumerateArray()) ?? CompareOrder(road, found.Values, answer)) is { } difference)
                throw new Difference(Law.RoadsAgree, $"by {via}: {difference}");
        }
    }

    public override IEnumerable<Step> Simpler() => Query.Simpler().Select(query => this with { Query = query });

    public override string ToString() => $"{Node}: Search {Query}";

    private string? CompareOrder(Road road, IEnumerable<RecordValues> found, JsonElement answer)
    {
        if (Query.SortBy is not { } name) return null;
        var values = found.Select(record => Query.RankOf(record.Member(name))).ToLookup(value => value.IsNull());
        var sorted = values[false].Order(Comparer<JsonElement>.Create((one, other) => Query.Descending ? Json.Compare(other, one) : Json.Compare(one, other)));
        var all = road.SortsMissingFirst && !Query.Descending ? values[true].Concat(sorted) : sorted.Concat(values[true]);
        var expected = Json.Of(all.Take(Query.Limit ?? int.MaxValue));
        var seen = Json.Of(answer.EnumerateArray().Select(record => Query.RankOf(road.Seen(record).Member(name))));
        return JsonElement.DeepEquals(expected, seen) ? null : $"expected the order {expected}, but saw {seen}";
    }
}
