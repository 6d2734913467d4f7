using System.Text.Json;
using Harper.Core.Membership;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>What concurrent writes to an eventually consistent table give after a partition (ADR 67). All specs read the result of one partition.</summary>
[Slow]
public sealed class EventualMergeSpecs(EventualMergeSpecs.Partition partition) : IClassFixture<EventualMergeSpecs.Partition>
{
    [Theory]
    [InlineData("SELECT name, price, stock FROM item WHERE id = 1", "tea|10.00|98")]
    [InlineData("SELECT price, stock FROM item WHERE id = 2", "10.60|94")]
    [InlineData("SELECT stock FROM item WHERE id = 3", "110")]
    [InlineData("SELECT small, big, wide, exact, n FROM number WHERE id = 1", "3|27021597764222979|300000000000000000003|0.300000000000000000003|2")]
    [InlineData("SELECT price, stock FROM spread WHERE id = 1", "10.20|98")]
    public Task Increments_should_all_count(string query, string rows) => partition.ExpectAsync(query, rows);

    [Theory]
    [InlineData("SELECT sold, paid FROM tally WHERE id = 1", "5|0.30")]
    [InlineData("SELECT sold FROM tally WHERE id = 2", "12")]
    public Task A_counter_should_add_up_the_computed_values_of_every_API(string query, string rows) => partition.ExpectAsync(query, rows);

    [Fact]
    public Task An_assignment_that_is_not_a_plain_increment_should_overwrite() =>
        partition.ExpectAsync("SELECT stock FROM item WHERE id IN (10, 11, 12) ORDER BY id", "200; 8; 0");

    [Fact]
    public Task A_version_column_should_get_a_value_that_neither_side_has_seen() => partition.ExpectAsync("SELECT stock FROM item WHERE id = 13", "102");

    [Theory]
    [InlineData("SELECT name, price, stock FROM item WHERE id IN (4, 5) ORDER BY id", "tea|12.00|99; tea|12.00|99")]
    [InlineData("SELECT name, price, stock FROM spread WHERE id = 2", "tea|12.00|99")]
    public Task Writing_back_unchanged_columns_should_revert_nothing(string query, string rows) => partition.ExpectAsync(query, rows);

    [Fact]
    public async Task A_delete_should_win_against_any_concurrent_update_which_is_then_listed()
    {
        await partition.ExpectAsync("SELECT count(*) FROM item WHERE id BETWEEN 6 AND 9", "0");
        await partition.ExpectAsync("SELECT count(*) FROM spread WHERE id = 3", "0");
        var listed = await partition.Office.CallAsync(new { operation = "get_conflicts", database = "data", table = "item" });
        var lost = listed.GetProperty("conflicts").EnumerateArray()
            .Where(conflict => conflict.GetProperty("won").GetProperty("operation").GetString() == "delete")
            .Select(conflict => $"{conflict.GetProperty("key")} {conflict.GetProperty("lost").GetProperty("value").GetRawText()}");
        Assert.Equal(
            ["""6 {"stock":99}""", """7 {"stock":99}""", """8 {"id":8,"stock":99}""", """9 {"price":{"__op__":"add","value":0.5}}"""],
            lost.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_sum_that_violates_a_check_should_be_kept_until_an_update_satisfies_the_check()
    {
        await partition.ExpectAsync("SELECT id, stock FROM bounded WHERE NOT (stock >= 0)", "1|-1");
        Assert.StartsWith("error 23514", await partition.Office.AskAsync("UPDATE bounded SET stock = stock - 1 WHERE id = 1"));
        Assert.Equal("UPDATE 1", await partition.Office.AskAsync("UPDATE bounded SET stock = stock + 5 WHERE id = 1"));
        await partition.ExpectAsync("SELECT stock FROM bounded WHERE id = 1", "4");
    }

    [Theory]
    [InlineData("SELECT small::int, big::numeric, price FROM overflow WHERE id = 1", "40000|10000000000000000000|120.00")]
    [InlineData("SELECT id FROM overflow WHERE small > 32767", "1")]
    [InlineData("SELECT id FROM overflow WHERE small = 40000", "1")]
    [InlineData("SELECT id FROM overflow WHERE big > 9223372036854775807", "1")]
    [InlineData("SELECT id FROM overflow WHERE big = 10000000000000000000", "1")]
    [InlineData("SELECT id FROM overflow WHERE abs(price) >= 100 AND big::numeric > 1e18", "1")]
    [InlineData("SELECT id FROM overflow ORDER BY small DESC LIMIT 1", "1")]
    [InlineData("SELECT id FROM overflow ORDER BY big DESC", "1; 2")]
    [InlineData("SELECT sum(small), sum(price) FROM overflow", "40001|121.00")]
    [InlineData("SELECT sum(big) FROM overflow", "10000000000000000001")]
    public Task Queries_should_use_a_sum_that_exceeds_its_type(string query, string rows) => partition.ExpectAsync(query, rows);

    [Fact]
    public async Task A_sum_that_exceeds_its_type_should_fail_a_dump_until_an_update_corrects_it()
    {
        await partition.ExpectAsync("SELECT small::int FROM corrected", "40000");
        Assert.Contains("40000 is not of type smallint", await partition.Office.AskAsync("COPY corrected TO STDOUT"), StringComparison.Ordinal);
        Assert.Equal("UPDATE 1", await partition.Office.AskAsync("UPDATE corrected SET small = small - 10000, big = 5, price = price - 30"));
        await partition.ExpectAsync("SELECT * FROM corrected", "1|30000|5|90.00");
    }

    [Theory]
    [InlineData("busy")]
    [InlineData("busy_spread")]
    public async Task Concurrent_sessions_on_the_same_and_on_other_nodes_should_lose_no_increment(string table)
    {
        await Task.WhenAll(partition.Nodes.All.Concat(partition.Nodes.All).Select(async node =>
        {
            using var probe = await PgProbe.LogInAsync(node.Address);
            for (var turn = 0; turn < 5; turn++) await Regions.RunAsync(probe, $"UPDATE {table} SET n = n + 1, amount = amount + 0.1");
        }));
        await partition.ExpectAsync($"SELECT n, amount FROM {table}", "30|3.0; 30|3.0; 30|3.0");
    }

    [Theory]
    [InlineData("CREATE TABLE t (id int PRIMARY KEY, n int) WITH (counters = 'n')", "error 0A000")]
    [InlineData("ALTER TABLE item SET (counters = 'name')", "error 22023")]
    [InlineData("ALTER TABLE item SET (counters = 'id')", "error 22023")]
    [InlineData("ALTER TABLE item SET (counters = 'stock, lacking')", "error 42703")]
    public async Task A_column_that_cannot_count_should_be_refused(string sql, string error) => Assert.StartsWith(error, await partition.Office.AskAsync(sql));

    public sealed class Partition : IAsyncLifetime
    {
        private const string Item = "(id int PRIMARY KEY, name text NOT NULL, price numeric(10,2) NOT NULL, stock int NOT NULL)";
        private const string Eventual = "WITH (consistency = eventual)";

        private const string Tables = $$"""
            CREATE TABLE item {{Item}} {{Eventual}};
            CREATE TABLE spread {{Item}} WITH (residency = '{"replicateTo": 2}');
            CREATE TABLE number (id int PRIMARY KEY, small smallint, big bigint, wide numeric(30), exact numeric, n int) {{Eventual}};
            CREATE TABLE tally (id int PRIMARY KEY, sold int, paid numeric(8,2)) WITH (consistency = eventual, counters = 'sold, paid');
            CREATE TABLE bounded (id int PRIMARY KEY, stock int CHECK (stock >= 0)) {{Eventual}};
            CREATE TABLE overflow (id int PRIMARY KEY, small smallint, big bigint, price numeric(4,2)) {{Eventual}};
            CREATE TABLE corrected (LIKE overflow) {{Eventual}};
            CREATE INDEX ON overflow (small); CREATE INDEX ON overflow (big DESC);
            CREATE TABLE busy (id int PRIMARY KEY, n int, amount numeric) {{Eventual}};
            CREATE TABLE busy_spread (id int PRIMARY KEY, n int, amount numeric) WITH (residency = '{"replicateTo": 1}')
            """;

        private static readonly string[] Rows =
        [
            "INSERT INTO item SELECT n, 'tea', 10, 100 FROM generate_series(1, 13) n",
            "INSERT INTO spread SELECT n, 'tea', 10, 100 FROM generate_series(1, 3) n",
            "INSERT INTO number VALUES (1, 1, 9007199254740993, 100000000000000000001, 0.100000000000000000001, NULL)",
            "INSERT INTO tally VALUES (1, 0, 0), (2, 10, 0)",
            "INSERT INTO bounded VALUES (1, 1)",
            "INSERT INTO overflow VALUES (1, 0, 0, 0), (2, 1, 1, 1)",
            "INSERT INTO corrected VALUES (1, 0, 0, 0)",
            "INSERT INTO busy SELECT n, 0, 0 FROM generate_series(1, 3) n",
            "INSERT INTO busy_spread SELECT n, 0, 0 FROM generate_series(1, 3) n",
        ];

        private static readonly string[] OnBothSides =
        [
            "UPDATE item SET stock = stock - 1 WHERE id = 1",
            "UPDATE spread SET stock = stock - 1, price = price + 0.1 WHERE id = 1",
            """
            BEGIN; UPDATE item SET stock = stock - 1, price = 0.1 + price WHERE id = 2; SELECT 1;
            UPDATE item i SET stock = i.stock - 2, price = (price + 0.2)::numeric(10,2) WHERE id = 2; COMMIT
            """,
            "INSERT INTO item VALUES (3, 'tea', 10, 5) ON CONFLICT (id) DO UPDATE SET stock = item.stock + excluded.stock",
            "PREPARE more AS UPDATE number SET small = small + $1, big = big + $2, wide = wide + $3, exact = exact + $4, n = coalesce(n, 0) + 1",
            "EXECUTE more (1, 9007199254740993, 100000000000000000001, 0.100000000000000000001)",
            "UPDATE item SET stock = stock + stock WHERE id = 10",
            "INSERT INTO item VALUES (11, 'tea', 10, 7) ON CONFLICT (id) DO UPDATE SET stock = excluded.stock + 1",
            "UPDATE item SET stock = stock - least(stock, 500) WHERE id = 12",
            "UPDATE item SET stock = stock + 1 WHERE id = 13 AND stock = 100",
            "UPDATE bounded SET stock = stock - 1",
            "UPDATE overflow SET small = small + 20000, big = big + 5000000000000000000, price = price + 60 WHERE id = 1",
            "UPDATE corrected SET small = small + 20000, big = big + 5000000000000000000, price = price + 60",
        ];

        internal LinkedNodes<LocalNode> Nodes { get; } = new((address, settings) =>
        {
            var node = new LocalNode(address, [("POSTGRES_PORT", "5432"), .. settings]);
            node.GiveKey();
            return node;
        });

        internal Site Office => new(Nodes[0]);

        private Site Shop => new(Nodes[2]);

        public async ValueTask InitializeAsync()
        {
            for (var count = 0; count < 3; count++) Nodes.Start();
            await Nodes.JoinAllAsync();
            await Wait.UntilAsync(() => Nodes.All.All(node => node.Running.Data!.ClusterRuns(ClusterVersion.V050)), "all nodes know the cluster version");
            await Office.RunAsync([Tables, .. Rows]);
            await ExpectAsync("SELECT (SELECT count(*) FROM item), (SELECT count(*) FROM spread), (SELECT count(*) FROM busy_spread)", "13|3|3");

            // Other nodes may have answered for the sharded tables. This is the last table that every node stores.
            await ExpectAsync("SELECT count(*) FROM busy", "3");

            Nodes.CutOff(Nodes[2]);
            await Shop.RunAsync("UPDATE item SET stock = 99 WHERE id = 7");
            await Office.RunAsync(
            [
                .. OnBothSides,
                "UPDATE item SET price = 12 WHERE id IN (4, 5)", "DELETE FROM item WHERE id BETWEEN 6 AND 9",
                "UPDATE spread SET price = 12 WHERE id = 2", "DELETE FROM spread WHERE id = 3",
                "UPDATE tally SET sold = 2, paid = 0.1 WHERE id = 1", "UPDATE tally SET sold = 11 WHERE id = 2",
            ]);
            await Shop.RunAsync(
            [
                .. OnBothSides,
                "UPDATE item SET name = 'tea', price = 10, stock = 99 WHERE id IN (4, 6)", "UPDATE item SET price = price + 0.5 WHERE id = 9",
                "UPDATE spread SET name = 'tea', price = 10, stock = 99 WHERE id IN (2, 3)",
                "UPDATE tally SET sold = 3, paid = 0.2 WHERE id = 1",
            ]);
            await Shop.CallAsync("""{"operation": "update", "table": "item", "records": [{"id": 5, "price": 10, "stock": 99}, {"id": 8, "stock": 99}]}""");
            await Shop.CallAsync("""{"operation": "upsert", "table": "tally", "records": [{"id": 2, "sold": 11}]}""");

            // The deleting node has recorded its conflicts once it has the shop's last write.
            Nodes.MendAll();
            await ExpectAsync("SELECT sold FROM tally WHERE id = 2", "12");
            await Nodes.UntilInStepAsync();
        }

        public ValueTask DisposeAsync() => Nodes.DisposeAsync();

        internal async Task ExpectAsync(string query, string rows)
        {
            foreach (var node in Nodes.All)
            {
                var answer = "";
                await Wait.UntilAsync(
                    async () => (answer = await new Site(node).AskAsync(query)).StartsWith($"{rows}; SELECT", StringComparison.Ordinal),
                    $"{query} gives {rows} on {node.Address}", seen: () => answer);
            }
        }
    }

    internal sealed class Site(LocalNode node)
    {
        public Task<JsonElement> CallAsync(object operation) => node.CallAsync(operation);

        public async Task<string> AskAsync(string sql)
        {
            using var probe = await PgProbe.LogInAsync(node.Address);
            return await ConstraintSpecs.AnswerAsync(probe, sql);
        }

        public async Task RunAsync(params string[] statements)
        {
            using var probe = await PgProbe.LogInAsync(node.Address);
            foreach (var statement in statements) await Regions.RunAsync(probe, statement);
        }
    }
}
