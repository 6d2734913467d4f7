using System.Text.Json;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Roads;

namespace Harper.Tests.Model.Steps;

/// <summary>Counts the records of a query, which a node does by other plans than finding them.</summary>
internal sealed record Count(char Node, Query Query) : Question(Node, Query.Table)
{
    public override Via[] Roads => Vias.That(road => road is ICountingRoad && road.Reaches(Table) && road.Expresses(Query));

    public override Judge Expect(ExpectedCluster expected)
    {
        var count = expected.Search(Node, Query).Count;
        return (_, answer) => answer.GetInt32() == count ? null : $"expected {count}, but saw {answer}";
    }

    public override async Task<JsonElement> AskAsync(Road road) => Json.Of(await ((ICountingRoad)road).CountAsync(Query));

    public override IEnumerable<Step> Simpler() => Query.Simpler().Select(query => this with { Query = query });

    public override string ToString() => $"{Node}: Count {Query}";
}

internal enum Summary { Groups, Distinct, Extremes, Ranks, Pairs, PairsOrAlone }

/// <summary>A statement of SQL that groups, ranks or joins the records of a query by one attribute.</summary>
internal sealed record Summarize(char Node, Query Query, Summary Kind, string By) : Question(Node, Query.Table)
{
    public override Via[] Roads => [Via.Sql];

    public override Judge Expect(ExpectedCluster expected)
    {
        var wanted = Lines(Rows(expected.Search(Node, Query), expected.Search(Node, new Query(Table))).Select(row => row.Select(Json.Of)));
        return (_, answer) => Lines(answer.EnumerateArray().Select(row => row.EnumerateObject().Select(column => column.Value))) is var seen && seen != wanted
            ? $"expected {wanted}, but saw {seen}"
            : null;
    }

    public override Task<JsonElement> AskAsync(Road road) => ((SqlRoad)road).RunAsync(Query, from => Kind switch
    {
        Summary.Groups => $"SELECT `{By}` AS v, COUNT(*) AS n, COALESCE(SUM(`count`), 0) AS sum, COUNT(DISTINCT name) AS names {from} GROUP BY `{By}`",
        Summary.Distinct => $"SELECT DISTINCT `{By}` AS v {from}",
        Summary.Extremes => $"SELECT MIN(`{By}`) AS least, MAX(`{By}`) AS greatest {from}",
        Summary.Ranks => $"SELECT id, COUNT(*) OVER (PARTITION BY `{By}`) AS n {from}",
        _ => $"SELECT x.id AS l, y.id AS r FROM `{Table}` x {(Kind == Summary.Pairs ? "" : "LEFT ")}JOIN `{Table}` y ON x.`{By}` = y.`{By}` "
            + $"WHERE x.id IN (SELECT id {from})",
    });

    public override IEnumerable<Step> Simpler() => Query.Simpler().Select(query => this with { Query = query });

    public override string ToString() => $"{Node}: {Kind} by {By} of {Query}";

    private static string Lines(IEnumerable<IEnumerable<JsonElement>> rows) =>
        string.Join(' ', rows.Select(row => Json.Text(row)).Order(StringComparer.Ordinal));

    private IEnumerable<object?[]> Rows(Dictionary<string, RecordValues> found, Dictionary<string, RecordValues> all)
    {
        var groups = found.GroupBy(record => record.Value.Member(By).GetRawText(), record => record.Value).ToList();
        var values = found.Values.Select(record => record.Member(By)).Where(value => !value.IsNull()).Order(Comparer<JsonElement>.Create(Json.Compare));
        return Kind switch
        {
            Summary.Groups => groups.Select(group => new object?[]
            {
                group.First().Member(By), group.Count(), Present(group, Shop.Count).Sum(count => count.GetInt32()),
                Present(group, Shop.Name).DistinctBy(name => name.GetString()).Count(),
            }),
            Summary.Distinct => groups.Select(group => new object?[] { group.First().Member(By) }),
            Summary.Extremes => [[values.FirstOrDefault(Json.Null), values.LastOrDefault(Json.Null)]],
            Summary.Ranks => found.Select(record => new object?[] { Table.Key(record.Key), found.Values.Count(other => IsAlike(record.Value, other)) }),
            _ => from left in found
                 let partners = all.Where(right => !left.Value.Member(By).IsNull() && IsAlike(left.Value, right.Value)).Select(right => Table.Key(right.Key))
                 from right in Kind == Summary.Pairs ? partners : partners.DefaultIfEmpty(Json.Null)
                 select new object?[] { Table.Key(left.Key), right },
        };

        bool IsAlike(RecordValues one, RecordValues other) => JsonElement.DeepEquals(one.Member(By), other.Member(By));

        static IEnumerable<JsonElement> Present(IEnumerable<RecordValues> records, Field field) =>
            records.Select(record => record.Member(field.Name)).Where(value => !value.IsNull());
    }
}
