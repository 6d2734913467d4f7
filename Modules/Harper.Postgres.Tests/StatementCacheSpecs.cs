using System.Globalization;
using System.Text.RegularExpressions;
using Harper.Actors.Postgres;
using Harper.Core.Sql.Postgres;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>A cached statement is bound once, and gives the answers of one that is bound for each execution.</summary>
[StartsProcesses]
public sealed partial class StatementCacheSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Tables = """
        CREATE TABLE shop (id int8 PRIMARY KEY, name text UNIQUE);
        CREATE TABLE stock (shop int, item int, qty int DEFAULT 7, price numeric(8, 2), at timestamp, code char(4), PRIMARY KEY (shop, item));
        CREATE VIEW cheap AS SELECT * FROM stock WHERE price < 9;
        CREATE FUNCTION items_of(int) RETURNS SETOF int LANGUAGE sql AS 'SELECT item FROM stock, unnest(ARRAY[$1]) s WHERE shop = s';
        CREATE FUNCTION twice(int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 2 * $1; END';
        INSERT INTO shop VALUES (0, 's0'), (1, 's1'), (2, 's2'), (9007199254740993, 'large');
        INSERT INTO stock SELECT n % 4, n, n, n * 1.5, date '2020-01-01' + n, 'c' || n FROM generate_series(0, 40) n
        """;

    private static readonly string[] Statements =
    [
        "SELECT name, now() > '2020-01-01' FROM shop WHERE id = $1",
        "SELECT name FROM shop WHERE id = 9007199254740990 + $1",
        "SELECT id FROM shop WHERE name = 's' || $1 LIMIT $1",
        "SELECT * FROM stock WHERE item = $1 AND shop = $1 % 4 FOR UPDATE",
        "SELECT name, qty FROM shop JOIN stock ON shop = id WHERE item = $1 AND id = 1",
        "SELECT name, qty FROM stock LEFT JOIN shop ON shop = id AND name <> 's1' WHERE item = $1 AND shop = $1 % 4",
        "SELECT item FROM cheap WHERE price >= $1 ORDER BY item LIMIT $1 OFFSET $1 - $1 / 2",
        "SELECT item FROM stock WHERE at = date '2020-01-01' + $1 OR price = $1 OR code LIKE 'c3' || $1 || '%' ORDER BY 1",
        "SELECT qty / ($1 + 9), count(*) FROM stock WHERE item = ANY (ARRAY[$1, 20]) GROUP BY qty / ($1 + 9) ORDER BY 1",
        "WITH t AS (SELECT generate_series(1, $1) n) SELECT n, lag(n, $1 / 2) OVER (ORDER BY n), (SELECT $1 + n) FROM t ORDER BY n",
        "SELECT n, name FROM unnest(ARRAY[$1, 1]) WITH ORDINALITY u (id, n) JOIN shop USING (id) ORDER BY n",
        "SELECT a, b FROM generate_series(1, $1) a, generate_series(a, $1) b ORDER BY a, b",
        "SELECT * FROM jsonb_to_record(jsonb_build_object('a', $1)) AS r (a int)",
        "SELECT * FROM twice($1)",
        "INSERT INTO stock VALUES (7, $1, DEFAULT), (8, $1, $1) ON CONFLICT (shop, item) DO UPDATE SET qty = stock.qty + 1 RETURNING qty",
        "UPDATE stock SET qty = qty + $1, price = price + 0.5 WHERE shop = 7 AND item = $1 RETURNING qty",
        "UPDATE stock SET item = item + 100 WHERE shop = 8 AND item = $1",
        "UPDATE stock SET code = name FROM shop WHERE id = shop AND item = $1 AND shop = 2 RETURNING code, id",
        "DELETE FROM stock WHERE shop = 8 AND item >= $1 + 103 RETURNING item",
        "DELETE FROM stock WHERE shop = 8 AND item = $1 + 100",
    ];

    [Fact]
    public async Task A_thousand_executions_should_bind_once()
    {
        using var probe = await CreateAsync("counted", Tables);
        foreach (var (index, sql) in Statements.Index())
        {
            await probe.SendAsync(Message('P', $"s{index}", sql, (short)1, 23), Message('S'));
            var before = await BindsAsync();
            for (var turn = 0; turn < (index == 0 ? 1000 : 6); turn++) Assert.DoesNotContain("error", await ExecuteAsync(probe, $"s{index}", turn));
            Assert.Equal((sql, 1), (sql, await BindsAsync() - before));
        }

        var beforePlain = await BindsAsync();
        for (var item = 0; item < 20; item++)
            Assert.Equal($"{item}", await probe.RowsAsync($"SELECT qty FROM stock WHERE item = {item} AND at > '19{10 + item}-01-01' AND qty > -1"));
        Assert.Equal(2, await BindsAsync() - beforePlain);
    }

    [Fact]
    public async Task Repeated_statements_should_answer_as_PostgreSQL_does()
    {
        var pair = await DatabasePair.CreateAsync(kennel, "compared");
        using PgProbe ours = await LogInToAsync(pair.Ours, pair.Name), real = await LogInToAsync(pair.Real, pair.Name);
        string[] statements =
        [
            .. Statements,
            "SELECT $1 * 1.0, $1 * 1.00, ($1 * interval '1 day')::text, ($1 * interval '24 hours')::text",
            "SELECT * FROM items_of($1) a LEFT JOIN twice(a + $1) b ON true ORDER BY a",
            "SELECT count(*) FROM generate_series($1::int8, 9, $1 + 1), now() t WHERE t = now()",
            "SELECT 6 / ($1 - 2) FROM shop WHERE id = 1",
            "SELECT string_agg(name, $1::text ORDER BY id) FROM (SELECT * FROM shop ORDER BY id LIMIT $1) s",
            "SELECT name FROM shop WHERE name LIKE ANY (ARRAY['%' || $1]) OR id = $1 / 2::float8 ORDER BY id",
        ];
        await CompareAsync(Tables, probe => probe.AskAsync(Tables));
        foreach (var (index, sql) in statements.Index())
            await CompareAsync(sql, probe => probe.SendAsync(Message('P', $"s{index}", sql, (short)1, 23), Message('S')));
        foreach (var mode in (string[])["SELECT 1", "BEGIN", "COMMIT; BEGIN ISOLATION LEVEL SERIALIZABLE"])
        {
            await CompareAsync(mode, probe => probe.AskAsync(mode));
            foreach (var value in mode == "SELECT 1" ? [1, 2, 0, 3] : new[] { 3, 1, 5 })
            {
                foreach (var (index, sql) in statements.Index())
                {
                    await CompareAsync(sql, probe => ExecuteAsync(probe, $"s{index}", value));
                    await CompareAsync(sql, probe => probe.AskAsync(sql.Replace("$1", $"{value}")));
                }
            }
        }

        async Task CompareAsync(string sql, Func<PgProbe, Task<string>> ask)
        {
            var (expected, actual) = (await ask(real), await ask(ours));
            Assert.True(expected == actual, $"{sql}\n{expected}\n{actual}\n{ours.Complaint}");
        }
    }

    [Fact]
    public async Task Written_and_generated_queries_should_answer_alike_when_they_are_cached()
    {
        using var probe = await CreateAsync("generated", $"""
            CREATE TABLE dog (id int PRIMARY KEY, name text, age int, weight float8, born timestamptz, good bool, breed int, chip int8, tags jsonb);
            CREATE INDEX ON dog (age); CREATE TABLE breed (id int PRIMARY KEY, name text NOT NULL);
            {Kennel.Records} INSERT INTO breed VALUES (1, 'collie'), (2, 'pug'), (3, 'akita')
            """);
        var (typed, relations) = (new TypedDice(seed: 2), new RelationDice(seed: 2));
        var generated = Enumerable.Range(0, LongRun.Scale(100, 2000)).SelectMany(_ => new[] { typed.Next(), relations.Next() });
        var written = Kennel.Statements.Where(sql => LiteralExtractor.Extract(sql) is not null && !Write().IsMatch(sql));
        foreach (var sql in written.Concat(generated))
        {
            List<string> answers = [await probe.AskAsync(sql), await probe.AskAsync(sql), await probe.AskAsync(sql)];
            Assert.True(answers.Distinct().Count() == 1, $"{sql}\n{string.Join('\n', answers)}\n{probe.Complaint}");
        }
    }

    [Fact]
    public async Task A_cached_statement_should_follow_settings_the_clock_and_transactional_DDL()
    {
        using var probe = await CreateAsync("changing", """
            CREATE TABLE t (id int PRIMARY KEY, at timestamp); INSERT INTO t VALUES (1, '2020-01-01');
            CREATE SCHEMA other; CREATE TABLE other.t (id int PRIMARY KEY, at timestamp); INSERT INTO other.t VALUES (1, '2021-01-01');
            PREPARE q(int) AS SELECT at::timestamptz, current_setting('app.x', true) FROM t WHERE id = $1 AND now() = 'now'
            """);
        await ExpectAsync("SET app.x = a", "2020-01-01 00:00:00+00|a");
        await ExpectAsync("SET app.x = b; SELECT pg_sleep(0.01)", "2020-01-01 00:00:00+00|b");
        await ExpectAsync("SET TimeZone = 'Asia/Tokyo'", "2020-01-01 00:00:00+09|b");
        await ExpectAsync("SET search_path = other, public", "2021-01-01 00:00:00+09|b");
        await ExpectAsync("BEGIN; DROP TABLE other.t", "2020-01-01 00:00:00+09|b");
        await ExpectAsync("ROLLBACK", "2021-01-01 00:00:00+09|b");
        await ExpectAsync("ALTER TABLE other.t RENAME TO u", "2020-01-01 00:00:00+09|b");

        async Task ExpectAsync(string change, string rows)
        {
            Assert.DoesNotContain("error", await probe.AskAsync(change));
            for (var turn = 0; turn < 2; turn++) Assert.Equal(rows, await probe.RowsAsync("EXECUTE q(1)"));
        }
    }

    [Fact]
    public async Task A_frame_offset_should_tell_a_month_from_thirty_days()
    {
        using var probe = await CreateAsync("frames", "CREATE TABLE t (at timestamp); INSERT INTO t VALUES ('2020-01-01'), ('2020-02-01')");
        await probe.AskAsync("PREPARE q(interval) AS SELECT count(*) OVER (ORDER BY at RANGE $1 PRECEDING) FROM t ORDER BY at DESC LIMIT 1");
        for (var turn = 0; turn < 2; turn++)
        {
            Assert.Equal("2", await probe.RowsAsync("EXECUTE q('1 month')"));
            Assert.Equal("1", await probe.RowsAsync("EXECUTE q('30 days')"));
        }
    }

    [Fact]
    public async Task Each_transaction_should_keep_an_ID_of_its_own()
    {
        using var one = await CreateAsync("txids", "CREATE TABLE t (id int8 PRIMARY KEY CHECK (id > 0))");
        using var other = await LogInToAsync(kennel.Node.Address, "txids");
        foreach (var probe in new[] { one, other, one, other })
        {
            await probe.AskAsync("BEGIN");
            var id = await probe.RowsAsync("SELECT txid_current()");
            Assert.Equal(id, await probe.RowsAsync("INSERT INTO t VALUES (txid_current()) RETURNING id"));
            await probe.AskAsync("COMMIT");
        }

        Assert.Equal("4|t", await one.RowsAsync("SELECT count(*), max(id) < txid_current() FROM t"));
    }

    [Fact]
    public async Task A_cascade_should_tell_keys_apart_by_trailing_spaces()
    {
        using var probe = await CreateAsync("padded", """
            CREATE TABLE p (id varchar(4) PRIMARY KEY); CREATE TABLE c (id char(4) PRIMARY KEY REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE);
            CREATE TABLE g (id text REFERENCES c ON DELETE CASCADE);
            INSERT INTO p VALUES ('a'), ('a '); INSERT INTO c VALUES ('a'); INSERT INTO g VALUES ('a')
            """);
        Assert.Contains("DELETE 1", await probe.AskAsync("DELETE FROM p WHERE id = 'a '"));
        Assert.Contains("23503", await probe.AskAsync("UPDATE p SET id = 'a '"));
        Assert.Equal("1", await probe.RowsAsync("SELECT count(*) FROM g"));
        await probe.AskAsync("DELETE FROM p");
        Assert.Equal("0", await probe.RowsAsync("SELECT count(*) FROM g"));
    }

    [Fact]
    public async Task A_compiled_default_should_follow_its_transaction_and_session()
    {
        using var probe = await CreateAsync("defaults", """
            CREATE TABLE t (at timestamptz DEFAULT now(), here timestamp DEFAULT now())
            """);
        for (var turn = 0; turn < 40; turn++)
        {
            await probe.AskAsync($"SET TimeZone = '{(turn % 2 == 0 ? "UTC" : "Asia/Tokyo")}'");
            Assert.Equal("t|t", await probe.RowsAsync("INSERT INTO t DEFAULT VALUES RETURNING at = now(), here = localtimestamp"));
        }
    }

    [Fact]
    public async Task A_prepared_statement_should_take_a_label_that_its_enum_has_gained()
    {
        using var probe = await CreateAsync("labels", "CREATE TYPE size AS ENUM ('1', '3'); CREATE TABLE t (size size); INSERT INTO t VALUES ('1'), ('3')");
        await probe.SendAsync(Message('P', "q", "SELECT size FROM t WHERE size >= $1", (short)0), Message('S'));
        Assert.EndsWith("; 3; SELECT 1; ready I", await ExecuteAsync(probe, "q", 3));
        await probe.AskAsync("ALTER TYPE size ADD VALUE '2' BEFORE '3'");
        Assert.EndsWith("; 3; SELECT 1; ready I", await ExecuteAsync(probe, "q", 2));
    }

    [Fact]
    public async Task Nested_statements_should_share_the_timeout_of_their_block()
    {
        using var probe = await LogInAsync(kennel.Node.Address);
        await probe.AskAsync("SET statement_timeout = 300");
        var steps = string.Concat(Enumerable.Repeat("PERFORM pg_sleep(0.1); ", 600));
        Assert.Equal("error 57014; ready I", await probe.AskAsync($"DO $$ BEGIN {steps} END $$"));
    }

    [Fact]
    public async Task A_lookup_by_unique_key_should_follow_a_value_to_another_row()
    {
        using var probe = await CreateAsync("moved", Tables + "; PREPARE q(text) AS SELECT id FROM shop WHERE name = $1");
        (string Change, string Rows)[] steps =
        [
            ("BEGIN", "1"), ("UPDATE shop SET name = 'old' WHERE name = 's1'", ""), ("UPDATE shop SET name = 's1' WHERE id = 2", "2"),
            ("COMMIT", "2"), ("DELETE FROM shop WHERE name = 's1'", ""), ("INSERT INTO shop VALUES (5, 's1')", "5"),
        ];
        foreach (var (change, rows) in steps)
        {
            await probe.AskAsync(change);
            for (var turn = 0; turn < 2; turn++) Assert.Equal(rows, await probe.RowsAsync("EXECUTE q('s1')"));
        }
    }

    [Fact]
    public async Task Two_open_portals_of_one_statement_should_keep_their_own_values()
    {
        using var probe = await CreateAsync("portals", Tables + "; COMMIT; BEGIN");
        await probe.SendAsync(Message('P', "q", "SELECT id + $1 FROM shop WHERE id < 3 ORDER BY id", (short)0), Message('S'));
        await ExecuteAsync(probe, "q", 0);
        var answer = await probe.SendAsync(
            Bind("a", "q", 10), Message('E', "a", 1), Bind("b", "q", 20), Message('E', "b", 1), Message('E', "a", 0), Message('E', "b", 0), Message('S'));
        Assert.Equal(["10", "20", "11", "12", "21", "22"], answer.Split("; ").Where(part => part.Length == 2));
    }

    [Fact]
    public void A_full_cache_should_evict_the_statements_that_are_not_used()
    {
        var cache = new StatementCache(kennel.Node.Databases, maxBytes: 20_000);
        for (var number = 0; number < 1000; number++)
        {
            cache.Add($"SELECT {number}", PgParser.Parse($"SELECT {number}")[0]);
            Assert.NotNull(cache.Find("SELECT 0"));
        }

        Assert.InRange(cache.Bytes, 19_000, 21_000);
        Assert.Null(cache.Find("SELECT 1"));
    }

    [Theory]
    [InlineData("SELECT 1 FROM t WHERE a = -5 AND b IN ('x''y', 2.5) ORDER BY 1, 2", "SELECT 1 FROM t WHERE a = $1 AND b IN ( $2, $3) ORDER BY 1, 2")]
    [InlineData("UPDATE t SET a = a -1, b = round(b, 2), c = -3::text /* 4 */", "UPDATE t SET a = a - $1, b = round(b, 2), c = -3::text /* 4 */")]
    [InlineData("INSERT INTO t VALUES (1) ON CONFLICT (a) WHERE b > 2 DO NOTHING", "INSERT INTO t VALUES ( $1) ON CONFLICT (a) WHERE b > 2 DO NOTHING")]
    [InlineData("SELECT DISTINCT ON (1) \"a = 1\" FROM t WHERE d > date '2020-1-1'", "SELECT DISTINCT ON (1) \"a = 1\" FROM t WHERE d > date '2020-1-1'")]
    [InlineData("SELECT 1 WHERE a = E'\\' = 1'", null)]
    [InlineData("SELECT 1 WHERE a = 1; SELECT 2", null)]
    [InlineData("SELECT 1 WHERE a = $1", null)]
    [InlineData("SELECT * FROM t ORDER BY set, 2", "SELECT * FROM t ORDER BY set, 2")]
    [InlineData("SET a = 1", null)]
    public void Only_literals_that_are_values_should_become_parameters(string sql, string? expected) =>
        Assert.Equal(expected, LiteralExtractor.Extract(sql)?.Text.Replace("  ", " "));

    [GeneratedRegex("INSERT|UPDATE|DELETE|set_config")]
    private static partial Regex Write();

    private static byte[] Bind(string portal, string statement, int value) =>
        Message('B', portal, statement, (short)0, (short)1, $"{value}".Length, System.Text.Encoding.ASCII.GetBytes($"{value}"), (short)0);

    private static Task<string> ExecuteAsync(PgProbe probe, string statement, int value) =>
        probe.SendAsync(Bind("", statement, value), Message('D', "P"), Message('E', "", 0), Message('S'));

    private async Task<PgProbe> CreateAsync(string database, string tables)
    {
        using (var first = await LogInAsync(kennel.Node.Address)) await first.AskAsync($"CREATE DATABASE {database}");
        var probe = await LogInToAsync(kennel.Node.Address, database);
        Assert.False((await probe.AskAsync(tables)).Contains("error"), probe.Complaint);
        return probe;
    }

    private async Task<int> BindsAsync()
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        client.DefaultRequestHeaders.Authorization = TestNode.Basic("admin", SecuredNode.Password);
        var metrics = await client.GetStringAsync($"http://{kennel.Node.Address}:9925/metrics", TestContext.Current.CancellationToken);
        var line = metrics.Split('\n').Single(one => one.StartsWith("harper_postgres_binds_total", StringComparison.Ordinal));
        return int.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
    }
}
