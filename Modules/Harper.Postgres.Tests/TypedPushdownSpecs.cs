using Harper.Core.Identity;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Replicas evaluate typed expressions, and the results equal those of a table that one node has in full (ADR 49).</summary>
[Slow]
public sealed class TypedPushdownSpecs(TypedPushdownSpecs.Sales sales) : IClassFixture<TypedPushdownSpecs.Sales>
{
    private const string Grouped = "grouped on the replicas", Filtered = "filtered on the replicas", Cut = "cut to the first rows on the replicas";
    private const string ByMonth = "SELECT date_trunc('month', at), sum(price * qty) FROM @ GROUP BY 1 ORDER BY 1";

    /// <summary>The first is scanned in blocks, and the second row by row.</summary>
    private static readonly (string Name, int Rows)[] Tables = [("many", 6000), ("few", 150)];

    [Theory]
    [InlineData(ByMonth, Grouped)]
    [InlineData("SELECT sum(big), avg(big), sum(price), avg(price), avg(qty), sum(exact), sum(took), avg(took), stddev(price) FROM @", Grouped)]
    [InlineData("SELECT sum(price), avg(big) FROM @ WHERE qty * 2 < 0", Grouped)]
    [InlineData("SELECT state, min(exact + 1), max(took), sum(price) FILTER (WHERE qty % 2 = 0) FROM @ GROUP BY 1 ORDER BY 1", Grouped)]
    [InlineData("SELECT doc ->> 'tag', sum((doc -> 'n')::int), max(at::text), max(took::text) FROM @ GROUP BY 1 ORDER BY 1", Grouped)]
    [InlineData("SELECT extract(dow FROM at), (price / 100)::numeric(4), count(*) FROM @ GROUP BY 1, 2 ORDER BY 1, 2", Grouped)]
    [InlineData("SELECT count(*) FROM @ WHERE at + took < now() AND state > 'new' AND greatest(price, exact) > 10.5", Grouped)]
    [InlineData("SELECT id FROM @ WHERE at::date = '2024-02-01' OR big + 1 = 9007199254741000 ORDER BY id", Filtered)]
    [InlineData("""SELECT id FROM @ WHERE doc @> '{"n": 7}' AND doc ->> 'tag' LIKE 't_' ORDER BY id""", Filtered)]
    [InlineData("SELECT id, price * qty FROM @ ORDER BY 2 DESC NULLS LAST, id LIMIT 5", Cut)]
    [InlineData("SELECT id FROM @ WHERE current_setting('app.n' || qty, true) = 'yes' AND qty IS NOT NULL ORDER BY id", "here")]
    [InlineData("SELECT id FROM @ WHERE qty + random() < 1 ORDER BY id", "filter: each joined row")]
    public async Task A_statement_should_run_where_it_can_and_give_the_result_of_one_node(string sql, string step)
    {
        using var session = await sales.LogInAsync();
        await session.AskAsync("SET app.n3 = yes");
        await CompareAsync(session, sql, step);
        Assert.DoesNotContain("error", await session.AskAsync("SET TimeZone = 'Pacific/Auckland'; SET IntervalStyle = iso_8601"));
        await CompareAsync(session, sql, step);
    }

    [Fact]
    public async Task Replicas_should_join_and_sum_exactly()
    {
        const string Sql = "SELECT r.name, sum(s.price * r.rate) FROM @ s JOIN rate r ON r.id = s.qty + 1 GROUP BY 1 ORDER BY 1";
        using var session = await sales.LogInAsync();
        await CompareAsync(session, Sql, "many", "each with its share");
    }

    [Theory]
    [InlineData("SELECT sum(price / qty) FROM @", "22012")]
    [InlineData("SELECT id FROM @ WHERE big * big > 0", "22003")]
    [InlineData("SELECT id FROM @ ORDER BY (doc ->> 'tag')::int LIMIT 1", "22P02")]
    public async Task An_error_on_a_replica_should_reach_the_client_with_its_code(string sql, string code)
    {
        using var session = await sales.LogInAsync();
        foreach (var (table, _) in Tables) Assert.Contains($"error {code}", await session.AskAsync(On(table, sql)));
    }

    [Fact]
    public async Task Beside_a_replica_without_the_capability_only_untyped_expressions_should_be_pushed_down()
    {
        using var session = await sales.LogInAsync();
        var (peers, other) = (sales.Nodes[0].Running.Data!.Writes.Spread!.Peers, new NodeName(sales.Nodes[1].Address));
        Announce(WireCapabilities.All.Remove(WireCapabilities.TypedPushdown));
        try
        {
            await CompareAsync(session, ByMonth, "sent by the replicas");
            await CompareAsync(session, "SELECT sum(big) FROM @", "sent by the replicas");
            await CompareAsync(session, "SELECT qty, count(*) FROM @ GROUP BY 1 ORDER BY 1", Grouped);
        }
        finally
        {
            Announce(WireCapabilities.All);
        }

        void Announce(System.Collections.Immutable.ImmutableArray<string> capabilities) => peers.Met(
            other, new ControlFrame.PeerName(other, DatabaseName.Data, [], null, new PeerAnnouncement(capabilities, Guid.NewGuid(), Guid.NewGuid(), 1)));
    }

    private static string On(string table, string sql) => sql.Replace("FROM @", $"FROM {table}", StringComparison.Ordinal);

    private static async Task CompareAsync(PgProbe session, string sql, string step)
    {
        foreach (var (table, _) in Tables) await CompareAsync(session, sql, table, step);
    }

    private static async Task CompareAsync(PgProbe session, string sql, string table, string step)
    {
        var expected = await session.RowsAsync(On($"{table}_whole", sql));
        Assert.NotEmpty(expected);

        // Replicas decline while the table is rebalancing.
        await Wait.UntilAsync(
            async () => (await session.RowsAsync(On(table, $"EXPLAIN ANALYZE {sql}"))).Contains(step, StringComparison.Ordinal),
            $"'{step}' is in {await session.RowsAsync(On(table, $"EXPLAIN ANALYZE {sql}"))}");
        Assert.Equal(expected, await session.RowsAsync(On(table, sql)));
    }

    public sealed class Sales : IAsyncLifetime
    {
        private const string Columns =
            "id int PRIMARY KEY, at timestamptz, price numeric(10,2), qty int, big bigint, exact numeric, took interval, state state, doc jsonb";

        private readonly Voters _voters = new();

        internal List<LocalNode> Nodes => _voters.Nodes;

        internal Task<PgProbe> LogInAsync() => PgProbe.LogInAsync(Nodes[0].Address);

        public async ValueTask InitializeAsync()
        {
            await _voters.InitializeAsync();
            using var session = await LogInAsync();
            await RunAsync("CREATE TYPE state AS ENUM ('new', 'paid', 'closed')");
            await RunAsync("CREATE TABLE rate (id int PRIMARY KEY, name text, rate numeric) WITH (consistency = eventual)");
            await RunAsync("INSERT INTO rate SELECT n, 'r' || n % 3, n * 0.125 FROM generate_series(1, 9) n");
            foreach (var (table, rows) in Tables)
            {
                await RunAsync($$"""CREATE TABLE {{table}} ({{Columns}}) WITH (residency = '{"replicateTo": 1}')""");
                await RunAsync($"CREATE TABLE {table}_whole ({Columns}) WITH (consistency = eventual)");
                await Wait.UntilAsync(() => Nodes.TrueForAll(node => IsSharded(node, table)), "the table is sharded");
                await RunAsync($"""
                    INSERT INTO {table}_whole SELECT n, timestamptz '2024-01-20Z' + n % 1500 * interval '3:01', nullif(n * 7919 % 30000, 7919) * 0.01,
                        n % 9, 9007199254740990 + n, round(n / 7.0, n % 25), n * interval '1 day 1.5 s', (ARRAY['new', 'paid', 'closed'])[n % 3 + 1]::state,
                        jsonb_build_object('n', n % 50, 'tag', 't' || n % 4)
                    FROM generate_series(1, {rows}) n
                    """);
                await RunAsync($"INSERT INTO {table} SELECT * FROM {table}_whole");
            }

            async Task RunAsync(string sql) => Assert.False((await session.AskAsync(sql)).Contains("error", StringComparison.Ordinal), session.Complaint);
        }

        public ValueTask DisposeAsync() => _voters.DisposeAsync();

        private static bool IsSharded(LocalNode node, string table) =>
            node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Find(new(table))?.Routing is { Filters: true, Relied: [{ Nodes.Length: 3 }] };
    }
}
