using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Core.Permissions;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Tests.RowRules;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>What a join of spread tables asks of the other nodes, in questions and in bytes.</summary>
[Slow]
public sealed class JoinTrafficSpecs(JoinTrafficSpecs.Trade trade) : IClassFixture<JoinTrafficSpecs.Trade>
{
    private const int Bills = 2100, Lines = 2 * Bills, Kinds = 20;
    private const string ByKind = "SELECT k.shelf, SUM(l.n * k.price) AS worth FROM line l JOIN kind k ON k.id = l.kind GROUP BY 1 ORDER BY 1";
    private const string ByBill = "SELECT b.town, SUM(l.n) AS n FROM bill b JOIN line l ON l.bill = b.id GROUP BY 1";

    private RoutedCluster Cluster => trade.Cluster;

    [Theory]
    [InlineData("SELECT SUM(b.town) AS n FROM kind k JOIN bill b ON b.id = k.price * 7 + 1 WHERE k.id < 10", 10)]
    [InlineData("SELECT SUM(b.town) AS n FROM kind k JOIN bill b ON b.buyer = k.id WHERE k.id < 10", 10)]
    [InlineData("SELECT SUM((SELECT MAX(b.town) FROM bill b WHERE b.buyer = k.id)) AS n FROM kind k", 20)]
    [InlineData("SELECT SUM(town) AS n FROM bill WHERE buyer IN (1, 2, 3, 4, 5, 6, 7, 8, 9, 0)", 10)]
    public async Task Keys_should_travel_in_one_question_and_only_their_rows_should_come_back(string sql, int keys)
    {
        var answer = await WithinAsync(sql, questions: 2, bytes: 1000 + (100 * keys));
        Assert.True(answer[0].GetProperty("n").GetInt32() > 0);
    }

    [Theory]
    [InlineData("SELECT SUM(town) AS n FROM bill WHERE buyer * 86400000 < DATE '1970-01-06'", "filtered and grouped on the replicas")]
    [InlineData("SELECT town + 7 AS n FROM bill WHERE CAST(buyer AS TEXT) = '2' ORDER BY 1 DESC LIMIT 1", "filtered and cut to the first rows on the replicas")]
    [InlineData("SELECT SUM(town) AS n FROM bill WHERE CAST(buyer AS INT) < 5 AND town NOT IN (SELECT id + 5 FROM kind)", "filtered on the replicas and here")]
    public async Task Days_and_casts_should_be_computed_on_the_replicas(string sql, string words)
    {
        var answer = await WithinAsync(sql, questions: 2, bytes: 1000);
        Assert.Equal(9, answer[0].GetProperty("n").GetInt32());
        await UntilPlanAsync(sql, words);
    }

    [Theory]
    [InlineData("EXPLAIN")]
    [InlineData("EXPLAIN ANALYZE")]
    public async Task A_plan_should_not_name_the_replicas_for_work_that_a_search_of_few_records_leaves_here(string explain)
    {
        var plan = await Cluster[0].CallAsync(RoutedKennel.Statement($"{explain} SELECT SUM(town) FROM bill WHERE id < 9 AND CAST(buyer AS TEXT) = '2'"));
        Assert.EndsWith("filtered on the replicas and here", plan[0].GetProperty("how").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_plan_should_not_name_the_replicas_for_groups_that_were_too_large_to_use()
    {
        const string sql = "SELECT DISTINCT kind FROM line";
        await UntilPlanAsync(sql, "grouped on the replicas");
        var (plan, _) = await Sql.CountingHost.AnswerAsync(Cluster[0].Data, new Caller("admin", SuperUser: true), $"EXPLAIN ANALYZE {sql}", stepBytes: 1000);
        Assert.Contains("sent by the replicas", plan, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_sub_select_for_hundreds_of_rows_should_ask_for_them_in_one_batch()
    {
        var answer = await WithinAsync(
            "SELECT (SELECT b.id FROM bill b WHERE b.buyer = k.id * 20 + o.id ORDER BY b.town, b.id LIMIT 1) AS id FROM kind k CROSS JOIN kind o",
            questions: 1, bytes: 20_000);
        var expected = Enumerable.Range(0, Kinds * Kinds).Select(buyer => Enumerable.Range(2 * buyer, 2).MinBy(id => id % 3));
        Assert.Equal(expected, answer.EnumerateArray().Select(row => row.GetProperty("id").GetInt32()));
    }

    [Fact]
    public async Task A_partner_that_lies_here_should_cost_no_question()
    {
        var own = Enumerable.Range(0, Kinds).First(id => RoutedCluster.Stored(Cluster[0], id, "bill") is not null);
        var (answer, questions, _) = await trade.CountAsync($"SELECT b.town FROM kind k JOIN bill b ON b.id = k.price WHERE k.id = {own}");
        Assert.Equal((own % 3, 0), (Assert.Single(answer.EnumerateArray()).GetProperty("town").GetInt32(), questions));
    }

    [Fact]
    public async Task A_spread_table_should_be_joined_on_its_replicas_with_one_that_every_node_has()
    {
        Assert.Equal(Worth(), (await WithinAsync(ByKind, questions: 2, bytes: 1500)).GetRawText());
        await UntilPlanAsync(ByKind, "on the replicas, each with its own copy");
    }

    [Fact]
    public async Task Tables_that_are_placed_alike_should_be_joined_where_they_lie()
    {
        Assert.Equal(ByTown(), (await WithinAsync(ByBill, questions: 2, bytes: 4000)).GetRawText());
        await UntilPlanAsync(ByBill, "on the replicas, placed alike");
    }

    [Fact]
    public async Task A_replica_whose_copy_lags_should_not_join_it()
    {
        trade.StallOthers(() => true);
        await SetPriceAsync(1000, confirmed: 0);
        var (answer, _, _) = await trade.CountAsync(ByKind);
        trade.StallOthers(null);
        await Wait.UntilAsync(async () => await SetPriceAsync(3, confirmed: 2) == 200, "all have the former price");
        await Task.WhenAll(Cluster.UntilProvenAsync("bill"), Cluster.UntilProvenAsync("line"), RoutedKennel.UntilCalmAsync(Cluster));
        Assert.Equal(Worth(price: kind => kind == 3 ? 1000 : kind), answer.GetRawText());

        async Task<int> SetPriceAsync(int price, int confirmed) => (await Cluster[0].TryCallAsync(
            new { operation = "update", table = "kind", records = new[] { new { id = 3, price } }, replicatedConfirmation = confirmed })).Status;
    }

    [Fact]
    public async Task A_replica_that_cannot_join_should_send_its_rows()
    {
        var joiners = Cluster.Nodes.ConvertAll(node => node.Spread.Joiner);
        try
        {
            foreach (var node in Cluster.Nodes.Skip(1)) node.Spread.Joiner = null;
            Assert.Equal(ByTown(), (await trade.CountAsync(ByBill)).Answer.GetRawText());
        }
        finally
        {
            foreach (var (node, joiner) in Cluster.Nodes.Zip(joiners)) node.Spread.Joiner = joiner;
        }
    }

    [Fact]
    public async Task An_aggregate_that_cannot_be_merged_should_stay_here_also_beside_a_sub_select()
    {
        const string sql = "SELECT k.shelf FROM line l JOIN kind k ON k.id = l.kind GROUP BY 1 "
            + "HAVING COUNT(DISTINCT l.n) = (SELECT MAX(o.id) FROM kind o WHERE o.shelf = k.shelf AND o.id < 6)";
        Assert.Equal("""[{"shelf":1}]""", (await trade.CountAsync(sql)).Answer.GetRawText());
    }

    [Fact]
    public async Task Long_joins_should_leave_a_replica_room_for_other_questions()
    {
        var (joiners, begun, ending) = (Cluster.Nodes.ConvertAll(node => node.Spread.Joiner), new int[Cluster.Nodes.Count], new TaskCompletionSource());
        var blocked = 0;
        foreach (var (place, node) in Cluster.Nodes.Index().Skip(1))
        {
            node.Spread.Joiner = async (_, _, _, _) =>
            {
                // Only the first replica blocks. Two could each refuse a different statement, and then none would end.
                Interlocked.CompareExchange(ref blocked, place, 0);
                if (blocked != place) return null;
                Interlocked.Increment(ref begun[place]);
                await ending.Task;
                return null;
            };
        }

        var runs = Enumerable.Range(0, SpreadTables.MostJoins + 1).Select(_ => Cluster[0].CallAsync(RoutedKennel.Statement(ByKind))).ToList();
        await Task.WhenAny(runs);
        var most = begun.Max();
        foreach (var (node, joiner) in Cluster.Nodes.Zip(joiners)) node.Spread.Joiner = joiner;
        ending.SetResult();
        Assert.All(await Task.WhenAll(runs), answer => Assert.Equal(Worth(), answer.GetRawText()));
        Assert.InRange(most, 0, SpreadTables.MostJoins);
    }

    [Fact]
    public async Task A_value_that_places_no_record_should_still_find_its_partners()
    {
        const string sql = "SELECT COUNT(*) AS n FROM line one JOIN line other ON other.bill = one.bill";
        var ids = Enumerable.Range(Lines, 6).ToList();
        await Cluster[0].CallAsync(new { operation = "insert", table = "line", records = ids.Select(id => new { id, bill = new { lost = true } }) });
        await RoutedKennel.UntilCalmAsync(Cluster);
        var (answer, _, _) = await trade.CountAsync(sql);
        await Cluster[0].CallAsync(new { operation = "delete", table = "line", ids });
        await RoutedKennel.UntilCalmAsync(Cluster);
        Assert.Equal((4 * Bills) + 36, answer[0].GetProperty("n").GetInt32());
    }

    [Theory]
    [InlineData("line", "n < 3")]
    [InlineData("kind", "shelf = 1")]
    public async Task A_rule_by_row_should_hold_for_each_table_of_the_join(string ruled, string rule)
    {
        var tables = ((string[])["line", "kind"]).ToDictionary(table => table, table => RuledShop.Rights(table == ruled ? new { read = rule } : null));
        var clerk = new Caller("sue", SuperUser: false) { Role = RolePermissionReader.Read(JsonSerializer.SerializeToElement(new { data = new { tables } })) };
        var (_, answer) = await Cluster[0].TryCallAsync(RoutedKennel.Statement(ByKind), clerk);
        Assert.Equal(Worth(shows: line => ruled == "line" ? line % 5 < 3 : line % Kinds % 2 == 1), answer.GetRawText());
        var (status, plan) = await Cluster[0].TryCallAsync(RoutedKennel.Statement($"EXPLAIN {ByKind}"), clerk);
        Assert.Equal(200, status);
        Assert.DoesNotContain("merged here", plan.GetRawText(), StringComparison.Ordinal);
    }

    private static string Worth(Func<int, int>? price = null, Func<int, bool>? shows = null) => JsonSerializer.Serialize(
        Enumerable.Range(0, Lines).Where(shows ?? (_ => true)).GroupBy(line => line % Kinds % 2)
            .Select(lines => new { shelf = lines.Key, worth = lines.Sum(line => line % 5 * (price?.Invoke(line % Kinds) ?? (line % Kinds))) }));

    private static string ByTown() => JsonSerializer.Serialize(
        Enumerable.Range(0, Lines).GroupBy(line => line / 2 % 3).Select(lines => new { town = lines.Key, n = lines.Sum(line => line % 5) }));

    /// <summary>A node that is busy for a moment makes the asker take another way, so it asks until a run keeps within the bounds.</summary>
    private async Task<JsonElement> WithinAsync(string sql, int questions, int bytes)
    {
        (JsonElement Answer, int Questions, int Bytes) run = default;
        await Wait.UntilAsync(
            async () => (run = await trade.CountAsync(sql)).Questions > 0 && run.Questions <= questions && run.Bytes <= bytes, "little travels",
            seen: () => $"{run.Questions} questions, {run.Bytes} bytes");
        return run.Answer;
    }

    private Task UntilPlanAsync(string sql, string words) => Wait.UntilAsync(
        async () => (await Cluster[0].CallAsync(RoutedKennel.Statement($"EXPLAIN ANALYZE {sql}"))).GetRawText().Contains(words, StringComparison.Ordinal),
        $"the plan says '{words}'");

    /// <summary>Bills are spread by their keys, and their lines lie with them. Every node has the kinds.</summary>
    public sealed class Trade : IAsyncLifetime
    {
        private readonly Dictionary<string, TransportFaults> _faults = [];

        internal RoutedCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Cluster = await RoutedCluster.StartAsync(3, null, options: given => given with { Faults = _faults[given.Name] = new() });
            await Cluster.CreateAsync("bill", new { copies = 2 });
            await Cluster.CreateAsync("line", new { copies = 2, by = "bill" });
            await Cluster[0].CallAsync(new { operation = "create_table", table = "kind", primary_key = "id" });
            await InsertAsync("bill", Bills, id => new { id, town = id % 3, buyer = id / 2 });
            await InsertAsync("line", Lines, id => new { id, bill = id / 2, kind = id % Kinds, n = id % 5 });
            await InsertAsync("kind", Kinds, id => new { id, shelf = id % 2, price = id });
            await RoutedKennel.UntilCalmAsync(Cluster);
            await Wait.UntilAsync(
                () => RoutedCluster.Routed(Cluster[0], "bill").Reports.Values.Sum(report => report.Records) > Bills
                    && RoutedCluster.Routed(Cluster[0], "line").Reports.Values.Sum(report => report.Records) > Lines, "the first node knows the sizes");

            Task InsertAsync(string table, int count, Func<int, object> record) => Cluster[0].CallAsync(
                new { operation = "insert", table, records = Enumerable.Range(0, count).Select(record), replicatedConfirmation = table == "kind" ? 2 : 1 });
        }

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();

        /// <inheritdoc cref="TransportFaults.Stalls"/>
        internal void StallOthers(Func<bool>? stalls) => Cluster.Nodes[1..].ForEach(node => _faults[node.Name].Stalls = stalls);

        /// <summary>The questions of readers that the first node has sent to others, and the bytes of these with their answers.</summary>
        internal async Task<(JsonElement Answer, int Questions, int Bytes)> CountAsync(string sql)
        {
            var (faults, questions, bytes) = (_faults[Cluster[0].Name], 0, 0);
            faults.Answered = (question, length) =>
            {
                if (question.Topic is not (HolderTopic.Joined or HolderTopic.Watched)
                    && (question.Topic != HolderTopic.Routed || RoutedQuestion.Read(question.Body).Topic is not ((>= 40 and <= 49) or >= 70))) return;
                Interlocked.Add(ref bytes, length);
                if (question.Topic != HolderTopic.Routed || RoutedQuestion.Read(question.Body).Topic is not (ReadAnswers.Rest or ReadAnswers.TwinCheck))
                    Interlocked.Increment(ref questions);
            };
            var answer = await Cluster[0].CallAsync(RoutedKennel.Statement(sql));
            faults.Answered = null;
            return (answer, questions, bytes);
        }
    }
}
