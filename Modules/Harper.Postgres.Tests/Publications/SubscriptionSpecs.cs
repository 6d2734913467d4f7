using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>PostgreSQL's own subscriber and tools, and npm's client.</summary>
[Slow, StartsProcesses]
public sealed class SubscriptionSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Schema = """
        CREATE SCHEMA shop;
        CREATE TYPE mood AS ENUM ('sad', 'ok');
        CREATE TYPE shop.size AS (width int, unit text);
        CREATE DOMAIN positive AS int CHECK (VALUE > 0);
        CREATE TABLE typed (
            id int PRIMARY KEY, a bool, b int2, c int8, d float4, e float8, f numeric(30, 4), g char(3), h varchar(9), i bytea, j date, k time, l timetz,
            m timestamp, n timestamptz, o interval, p uuid, q json, r jsonb, s inet, t tsvector, u tsquery, v int[], w text[], x mood, y shop.size,
            z positive, large text, twice int GENERATED ALWAYS AS (2 * b) STORED);
        CREATE TABLE shop.line (a int, b text, u int UNIQUE, PRIMARY KEY (a, b));
        CREATE TABLE keyless (n int, v text);
        CREATE TABLE many (id int PRIMARY KEY, n int)
        """;

    private const string Values = """
        true, -3, 9007199254740993, 0.1, 1e-300, 12345678901234567890.5, 'a', 'é🐕', '\x00ff', '2020-02-29', '23:59:59.999999', '10:00+02',
        '1969-12-31 23:59:59.000001', '2024-01-01 00:00+05', '1 mon -2 days 3 s', gen_random_uuid(), '{"b":  1}', '{"a": [1.50, null]}', '10.0.0.1/8',
        'a:1 b', 'a & !b', '{{1,2},{3,NULL}}', '{"x,y",""}', 'ok', (1, 'c m'), 5, repeat('long ', 50000)
        """;

    [Theory]
    [InlineData("as_text", false, 12_000)]
    [InlineData("as_binary", true, 1500)]
    public async Task A_subscription_should_copy_under_writes_and_then_follow(string name, bool isBinary, int rows)
    {
        var pair = await DatabasePair.CreateAsync(kennel, name);
        using PgProbe source = await PgProbe.LogInToAsync(pair.Ours, name), target = await PgProbe.LogInToAsync(pair.Real, name);
        await BothAsync(Schema);
        await Sites.RunAsync(source, $"INSERT INTO typed VALUES (1, {Values})", "CREATE PUBLICATION everything FOR ALL TABLES");
        await Sites.RunAsync(target, $"""
            CREATE SUBSCRIPTION {name} CONNECTION 'host={pair.Ours} port=5432 dbname={name} user=admin password={SecuredNode.Password}'
            PUBLICATION everything WITH (binary = {isBinary})
            """);
        await Wait.UntilAsync(async () =>
        {
            for (var i = 0; i < 20; i++) await Sites.RunAsync(source, $"INSERT INTO keyless VALUES ({i}, 'x')");
            return await target.RowsAsync("SELECT count(*) FROM pg_subscription_rel WHERE srsubstate = 'r'") == "4";
        }, "all tables are copied");

        await ChangeAsync(
            $"INSERT INTO typed VALUES (2, {Values}); INSERT INTO typed (id, r) VALUES (3, 'null')", "UPDATE typed SET b = 4", "UPDATE typed SET id = -id",
            "INSERT INTO shop.line VALUES (1, 'a', 1), (2, 'a', 2), (3, 'a', 3)", "UPDATE shop.line SET b = 'b' WHERE a = 3",
            "UPDATE shop.line SET u = -u; UPDATE shop.line SET u = 4 + u", "DELETE FROM shop.line WHERE a = 1; INSERT INTO shop.line VALUES (1, 'a', 9)",
            "UPDATE keyless SET v = NULL WHERE n < 2", "DELETE FROM keyless WHERE n = 1");
        await ChangeAsync($"INSERT INTO many SELECT generate_series(1, {rows}), 0; DELETE FROM many WHERE id % 7 = 0; TRUNCATE keyless");
        await BothAsync("ALTER TABLE many ADD extra text DEFAULT 'new'; ALTER TABLE many RENAME n TO m; ALTER TABLE shop.line ALTER u TYPE int8");
        await ChangeAsync("UPDATE many SET m = 1 WHERE id < 10", "UPDATE shop.line SET u = u + 10; ALTER TABLE shop.line ALTER u SET NOT NULL");

        var end = await source.RowsAsync("SELECT pg_current_wal_lsn()");
        var slots = $"FROM pg_replication_slots WHERE database = '{name}'";
        await Sites.ExpectAsync(kennel.Node, $"SELECT pg_wal_lsn_diff(confirmed_flush_lsn, '{end}') >= 0 {slots}", "t");
        Assert.Equal("0", await target.RowsAsync("SELECT sum(apply_error_count + sync_error_count) FROM pg_stat_subscription_stats"));
        await Sites.RunAsync(target, $"DROP SUBSCRIPTION {name}");
        Assert.Equal("0", await source.RowsAsync($"SELECT count(*) {slots}"));

        Task BothAsync(string sql) => Task.WhenAll(Sites.RunAsync(source, sql), Sites.RunAsync(target, sql));

        async Task ChangeAsync(params string[] transactions)
        {
            await Sites.RunAsync(source, transactions);
            foreach (var table in (string[])["typed", "shop.line", "keyless", "many"])
            {
                var query = $"SELECT * FROM {table} ORDER BY 1, 2";
                var expected = await source.RowsAsync(query);
                await Wait.UntilAsync(async () => await target.RowsAsync(query) == expected, $"{table} is equal after {transactions[0]}");
            }
        }
    }

    [Fact]
    public async Task Publications_should_be_dumped_and_described_as_by_PostgreSQL()
    {
        var pair = await DatabasePair.CreateAsync(kennel, "dumped");
        DatabasePair.AssertSame(await DescribeAsync(pair.Real), await DescribeAsync(pair.Ours));

        async Task<string> DescribeAsync(string host)
        {
            using var probe = await PgProbe.LogInToAsync(host, pair.Name);
            await Sites.RunAsync(
                probe, Schema, "CREATE PUBLICATION a FOR ALL TABLES WITH (publish = 'insert, update, delete')",
                "CREATE PUBLICATION b FOR TABLE many, typed (id, c)",
                "CREATE PUBLICATION x FOR TABLES IN SCHEMA shop, TABLE keyless", "ALTER PUBLICATION x RENAME TO c", "ALTER PUBLICATION c OWNER TO admin",
                "COMMENT ON PUBLICATION b IS 'some'", "ALTER TABLE keyless REPLICA IDENTITY FULL", "ALTER TABLE keyless RENAME TO kept", "DROP TABLE many");
            var dump = (await pair.RunAsync(host, "pg_dump", "--schema-only")).Split('\n');
            var lines = dump.Where(line => line.Contains("PUBLICATION") || line.Contains("REPLICA") || line.Contains("pg_dump:"));
            const string Tables = "-cSELECT * FROM pg_publication_tables WHERE pubname > 'a' ORDER BY 1, 2, 3";
            return string.Join('\n', lines) + await pair.RunAsync(host, "psql", "-X", @"-c\dRp+", @"-c\d kept", Tables);
        }
    }

    [Fact]
    public async Task Pg_recvlogical_should_create_read_and_drop_a_slot()
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await Sites.RunAsync(probe, "CREATE TABLE received (v text); CREATE PUBLICATION received FOR TABLE received");
        Assert.Equal("", await RunAsync("--create-slot", "--plugin=pgoutput"));
        foreach (var (value, other) in new[] { ("first row", "second row"), ("second row", "first row") })
        {
            await Sites.RunAsync(probe, $"INSERT INTO received VALUES ('{value}')");
            var end = await probe.RowsAsync("SELECT pg_current_wal_lsn()");
            var output = await RunAsync("--start", "--no-loop", "--file=-", $"--endpos={end}", "-oproto_version=1", "-opublication_names=received");
            Assert.True(output.Contains(value) && !output.Contains(other) && !output.Contains("error"), output);
        }

        Assert.Equal("", await RunAsync("--drop-slot"));

        Task<string> RunAsync(params string[] arguments) => Kennel.RunAsync(kennel.Node.Address, "pg_recvlogical", ["-ddata", "-Sreceived", .. arguments]);
    }

    [Fact]
    public async Task The_npm_client_should_follow_and_resume()
    {
        using var client = new InstalledApplication("pg-logical-replication");
        await client.CreateDatabaseAsync(kennel.Node.Address);
        await client.RunAsync(kennel.Node.Address, "follow");
    }
}
