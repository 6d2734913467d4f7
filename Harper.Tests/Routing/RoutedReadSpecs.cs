using Harper.Actors.Callers;
using Harper.Actors.Operations;
using Harper.Core.Callers;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Search;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Routing.RoutedKennel;

namespace Harper.Tests.Routing;

/// <summary>A node that has only its share of a table answers as one that has all of it.</summary>
public sealed class RoutedReadSpecs(RoutedKennel kennel) : IClassFixture<RoutedKennel>
{
    private static readonly string[] Tables = ["dog", "cat"];

    /// <summary>Requests whose answers are short beside the table.</summary>
    private static readonly string[] Narrow =
    [
        Search("""  "conditions":[{"attribute":"story","comparator":"contains","value":"BBB"}] """),
        Search("""  "conditions":[{"attribute":["about","rank"],"comparator":"less_than","value":5}] """),
        Search("""  "conditions":[{"attribute":"id","comparator":"greater_than","value":-1}],"sort":{"attribute":["about","rank"]},"offset":2,"limit":3 """),
        Search("""  "conditions":[{"attribute":"id","comparator":"greater_than","value":-1}],"sort":{"attribute":"v","target":[3,1,4]},"limit":3 """),
        Statement("SELECT COUNT(*) AS n FROM data.TABLE"),
        Statement("SELECT COUNT(*) AS n FROM data.TABLE WHERE age > 3"),
        Statement("SELECT COUNT(*) AS n FROM data.TABLE WHERE tags = 't1'"),
        Statement("SELECT COUNT(age) AS n, SUM(weight) AS s, AVG(age) AS a, MIN(name) AS l, MAX(weight) AS h FROM data.TABLE"),
        Statement("SELECT SUM(weight) AS s, MAX(age) AS h, COUNT(*) AS n FROM data.TABLE WHERE age > 100"),
        Statement("SELECT age, MAX(name) AS m, COUNT(*) AS n, SUM(weight * 2) AS s FROM data.TABLE GROUP BY age"),
        Statement("SELECT region, AVG(weight) AS a FROM data.TABLE WHERE age BETWEEN 2 AND 9 AND name LIKE '%rex%' GROUP BY region"),
        Statement("SELECT UPPER(region) AS r, COUNT(*) AS n FROM data.TABLE WHERE age <> 1 GROUP BY UPPER(region) HAVING COUNT(*) > 80 ORDER BY n DESC, r"),
        Statement("SELECT region, RANK() OVER (ORDER BY SUM(age)) AS r FROM data.TABLE GROUP BY region"),
        Statement("SELECT EXTRACT(DAY FROM MAX(TO_TIMESTAMP(id * 9000) - TO_TIMESTAMP(age))) AS d FROM data.TABLE WHERE TO_TIMESTAMP(id) - NOW() < '1 day'"),
        Statement("SELECT MAX(TO_TIMESTAMP(id * 9000)::date + 7) - MIN(TO_TIMESTAMP(age * 9000)::date) AS d FROM data.TABLE"),
        Statement("SELECT MAX(LENGTH(story)) AS n FROM data.TABLE WHERE region IN ('north', 'west')"),
        Statement("SELECT COUNT(*) AS n FROM data.TABLE WHERE age = 2 OR region = 'south'"),
        Statement("SELECT COUNT(DISTINCT age) AS n FROM data.TABLE WHERE id < 100"),
        Statement("SELECT id FROM data.TABLE WHERE name LIKE '%x 100'"),

        // The story is what makes a record long, so each of these reads it.
        Statement("SELECT DISTINCT region FROM data.TABLE WHERE LENGTH(story) > 1"),
        Statement("SELECT COUNT(DISTINCT region) AS n, SUM(LENGTH(story)) AS s, AVG(age) AS a FROM data.TABLE"),
        Statement("SELECT DISTINCT ON (region) id, story FROM data.TABLE ORDER BY region, weight DESC"),
        Statement("SELECT * FROM (SELECT story, ROW_NUMBER() OVER (PARTITION BY region ORDER BY age DESC) AS place FROM data.TABLE) t WHERE place <= 2"),
        Statement("SELECT w.age, COUNT(*) AS n, MAX(t.story) > 'a' AS m, AVG(t.weight) AS a FROM whole w JOIN data.TABLE t ON t.region = w.region GROUP BY 1"),
        Statement("SELECT w.id, t.story FROM whole w LEFT JOIN data.TABLE t ON t.name = w.name WHERE w.id < 6"),
        Statement("SELECT id FROM whole w WHERE id < 20 AND EXISTS (SELECT 1 FROM data.TABLE t WHERE t.id = w.age AND t.story > w.story)"),
        Statement("SELECT id, weight FROM data.TABLE ORDER BY weight * -1, name DESC LIMIT 3 OFFSET 1"),
        """{"operation":"search_by_id","table":"TABLE","ids":[7,"8",9999,3,305,7],"get_attributes":["id","age"]}""",
    ];

    private static readonly string[] Others =
    [
        """{"operation":"search_by_value","table":"TABLE","attribute":"id","value":"*","get_attributes":["id","story"]}""",
        Statement("SELECT MIN(COALESCE(TO_TIMESTAMP(age), '1969-12-31')) AS t, MAX(DATE '2024-01-01' + age) AS d FROM data.TABLE"),
        """{"operation":"search_by_value","table":"TABLE","attribute":"name","value":"Rex*","get_attributes":["id"]}""",
        Search("""  "conditions":[{"attribute":"id","comparator":"between","value":[17,90]}],"sort":{"attribute":"id","descending":true} """),
        Search("""  "conditions":[{"attribute":"age","comparator":"greater_than","value":4}],"offset":70,"limit":50 """),
        Search("""  "conditions":[{"attribute":"age","comparator":"less_than","value":9}],"sort":{"attribute":"age","descending":true},"limit":90 """),
        Search("""  "conditions":[{"attribute":"tags","comparator":"greater_than","value":"t2"}] """),
        Search("""  "conditions":[{"attribute":"region","value":"north"},{"attribute":"age","value":20}] """),
        Search("""  "conditions":[{"attribute":"region","value":"west"}],"sort":{"attribute":"weight"} """),
        Search("""  "operator":"or","conditions":[{"attribute":"age","value":2},{"attribute":"id","value":5},{"attribute":"tags","value":"t8"}] """),
        Statement("SELECT id, region FROM data.TABLE ORDER BY region DESC LIMIT 5 OFFSET 3"),
        Statement("SELECT id, age FROM data.TABLE WHERE name LIKE '%1%' ORDER BY LENGTH(region) LIMIT 6"),
        Statement("SELECT id, age FROM data.TABLE WHERE id IN (4, 5, 6, 7, 200, 301, 7000)"),
        Statement("SELECT COUNT(DISTINCT name) AS n, MEDIAN(age) AS m FROM data.TABLE WHERE region = 'south'"),
        Statement("SELECT a.id, b.name FROM data.TABLE a JOIN data.TABLE b ON b.id = a.age WHERE a.weight > 15 ORDER BY a.id"),
        Statement("SELECT id FROM data.TABLE WHERE age = (SELECT MAX(age) FROM data.TABLE) ORDER BY name, id LIMIT 4"),
    ];

    internal static IEnumerable<string> Requests => Narrow.Concat(Others);

    private RoutedCluster Cluster => kennel.Cluster;

    [Fact]
    [Slow]
    public async Task Every_search_and_statement_should_answer_as_on_a_table_that_is_whole_everywhere()
    {
        await AllShouldAnswerAlikeAsync(Cluster[3]);
        Assert.All(Cluster.Nodes, node => Assert.Equal(0, node.Spread.BlockedReads));
        Assert.InRange(Enumerable.Range(0, Size).Count(id => RoutedCluster.Stored(Cluster[3], id) is null), Size / 4, Size * 3 / 4);
    }

    [Fact]
    [Slow]
    public async Task The_answers_should_be_the_same_while_a_holder_is_behind()
    {
        foreach (var table in Tables) RoutedCluster.Routed(Cluster[1], table).IsBehind = true;
        try
        {
            await AllShouldAnswerAlikeAsync(Cluster[2]);
        }
        finally
        {
            foreach (var table in Tables) RoutedCluster.Routed(Cluster[1], table).IsBehind = false;
        }
    }

    [Fact]
    [Slow]
    public async Task Only_results_should_travel()
    {
        foreach (var table in Tables)
        {
            // Polls travel too, and a node that is busy for a moment makes the others send records.
            var all = 0L;
            await Wait.UntilAsync(
                async () => (all = await BytesAsync(Others[0], table)) is >= Size * 100 and <= Size * 1000, "each record travels once", seen: () => $"{all}");
            foreach (var request in Narrow)
                await Wait.UntilAsync(async () => await BytesAsync(request, table) < all / 6, $"few bytes travel from {table} for {request}");
        }

        async Task<long> BytesAsync(string request, string table)
        {
            var before = kennel.ReceivedBy(Cluster[1]);
            await AnswerAsync(Cluster[1], request, table);
            return kennel.ReceivedBy(Cluster[1]) - before;
        }
    }

    [Fact]
    public async Task A_description_should_count_the_records_of_all_nodes_once()
    {
        foreach (var table in Tables)
        {
            Assert.Equal(Size, await CountAsync(table, isExact: true));
            await Wait.UntilAsync(async () => await CountAsync(table, isExact: false) == Size, "the running count is right");
        }

        async Task<int> CountAsync(string table, bool isExact) =>
            (await Cluster[2].CallAsync(new { operation = "describe_table", table, exact_count = isExact })).GetProperty("record_count").GetInt32();
    }

    [Fact]
    public async Task A_description_should_have_the_time_of_the_last_write_on_every_node()
    {
        await Cluster.CreateAsync("dated", new { copies = 1 });
        await Cluster[0].CallAsync(new { operation = "insert", table = "dated", records = Enumerable.Range(0, 20).Select(id => new { id }) });
        var last = await Cluster[0].CallAsync(new { operation = "update", table = "dated", records = new[] { new { id = 3, n = 1 } } });
        foreach (var node in Cluster.Nodes)
        {
            await Wait.UntilAsync(
                async () => (await node.CallAsync(new { operation = "describe_table", table = "dated" })).TryGetProperty("last_updated_record", out var time)
                    && time.GetDouble() == last.GetProperty("txn_time").GetDouble(),
                $"{node.Name} knows the time");
        }
    }

    [Fact]
    public async Task A_search_that_fetches_nothing_should_give_the_share_of_its_node()
    {
        var here = await Cluster[1].CallAsync(
            new
            {
                operation = "search_by_value",
                table = "cat",
                attribute = "region",
                value = "*th",
                get_attributes = new[] { "region" },
                replicateFrom = false
            });
        Assert.Equal(Enumerable.Repeat("south", Size / 3), here.EnumerateArray().Select(record => record.GetProperty("region").GetString()));
    }

    [Fact]
    [Slow]
    public async Task A_session_should_learn_what_holders_have_shown_and_be_refused_by_those_that_lack_what_it_has_seen()
    {
        var (reader, origin) = (Cluster[1], new NodeName(Cluster[0].Name));
        var id = Enumerable.Range(100, 100).First(id => RoutedCluster.Stored(reader, id) is null);
        var seen = new SessionReads(null);
        using (var session = reader.Data.Open(OperationNode.Admin with { Seen = seen }))
        {
            var record = await session.FindAsync(session.Table(DatabaseName.Data, new TableName("dog"), Grants.Read), KeyCodec.FromNumber(id));
            Assert.Equal([new SessionMark(SessionMark.KeyOf(DatabaseName.Data, origin), record!.Value.Version)], seen.Marks((_, _) => true));
        }

        var ahead = new SessionToken(0, [new SessionMark(SessionMark.KeyOf(DatabaseName.Data, origin), 1e15)]);
        using var late = reader.Data.Open(OperationNode.Admin with { Seen = new SessionReads(ahead) });
        using var records = late.Search(late.Table(DatabaseName.Data, new TableName("dog"), Grants.Read), new SearchQuery(null));
        var refusal = await Assert.ThrowsAsync<OperationError>(async () => await records.MoveNextAsync());
        MissedDeadlineException.ThrowIfHolderWasLate(refusal.Message);
        Assert.Equal(503, refusal.Status);
    }

    /// <summary>Nodes are behind for some seconds whenever a peer has gone, and the C# client always has a session.</summary>
    [Fact]
    public async Task A_session_should_wait_for_holders_that_are_catching_up()
    {
        var (reader, dog) = (Cluster[1], new TableName("dog"));
        var token = new SessionToken(0, [new SessionMark(SessionMark.KeyOf(DatabaseName.Data, new NodeName(Cluster[0].Name)), 1)]);
        var holders = Enumerable.Range(0, 4).Select(node => RoutedCluster.Routed(Cluster[node], "dog")).ToList();
        using var session = reader.Data.Open(OperationNode.Admin with { Seen = new SessionReads(token) });
        using var records = session.Search(session.Table(DatabaseName.Data, dog, Grants.Read), new SearchQuery(null));
        holders.ForEach(holder => holder.IsBehind = true);
        var found = records.MoveNextAsync().AsTask();
        await Wait.PassAsync(TimeSpan.FromMilliseconds(300), found);
        holders.ForEach(holder => holder.IsBehind = false);
        Assert.True(await found);
    }

    private async Task AllShouldAnswerAlikeAsync(params ClusterNode[] nodes)
    {
        foreach (var request in Narrow.Concat(Others))
        {
            var expected = await AnswerAsync(nodes[0], request, "whole");
            foreach (var (node, table) in nodes.SelectMany(node => Tables.Select(table => (node, table))))
            {
                var answer = await AnswerAsync(node, request, table);
                Assert.True(expected == answer,
                    $"{table} on {node.Name}: {request}\n{expected[..Math.Min(600, expected.Length)]}\n{answer[..Math.Min(600, answer.Length)]}");
            }
        }
    }
}
