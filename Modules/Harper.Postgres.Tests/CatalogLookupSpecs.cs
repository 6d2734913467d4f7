using Harper.Actors.Operations;
using Harper.Actors.Operations.Sql;
using Harper.Core.Sql.Postgres;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>A catalog query about one table builds only that table's rows, and returns what a scan of the whole catalog would.</summary>
[Slow]
public sealed class CatalogLookupSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private static readonly string[] Lookups =
    [
        "SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 't1'::regclass",
        "SELECT column_name, column_default FROM information_schema.columns WHERE table_schema = 'public' AND table_name = 't1'",
        $"SELECT attname FROM unnest('{{{PgCatalog.OidOf("data/t1")},7}}'::oid[]) AS src(tbloid) JOIN pg_attribute a ON src.tbloid = a.attrelid",
        "SELECT conname, confrelid, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'public.t1'::regclass",
        "SELECT relname, pg_get_indexdef(indexrelid) FROM pg_class c, pg_index WHERE c.oid = indexrelid AND indrelid = to_regclass('t1')",
        """
        SELECT attname, typname, relhastriggers, pg_get_expr(adbin, adrelid) FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid
        JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = c.oid AND adnum = attnum WHERE relname = 't0'
        """,
        "SELECT attname, (SELECT count(*) FROM pg_attrdef d WHERE d.adrelid = a.attrelid) FROM pg_attribute a WHERE a.attrelid = 't1'::regclass",
    ];

    private static readonly string[] Others =
    [
        "SELECT relname, indisunique FROM pg_class c LEFT JOIN pg_index ON indrelid = c.oid AND relname = 't1'",
        "SELECT relname, indisunique FROM pg_class c LEFT JOIN pg_index ON indrelid = c.oid AND indrelid = 't1'::regclass",
        "SELECT relname FROM pg_index RIGHT JOIN pg_class c ON indrelid = c.oid AND relname = 't1'",
        "SELECT relname FROM pg_class WHERE relname = 't1' OR relname = 't0'",
        "SELECT relname FROM pg_constraint JOIN pg_class p ON p.oid = confrelid WHERE conrelid = 't1'::regclass",
        "SELECT relkind FROM pg_class WHERE relname = 't1_id_seq'",
        "SELECT attname FROM pg_attribute WHERE attrelid = 'pg_class'::regclass",
        "SELECT attname FROM pg_attribute WHERE attrelid = 't1_pkey'::regclass",
    ];

    [Fact]
    public async Task A_lookup_should_equal_a_scan_and_allocate_no_more_among_many_tables()
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await CreateAsync(probe, 0, 2);
        foreach (var sql in Lookups.Concat(Others))
        {
            var scanned = await probe.RowsAsync(sql.Replace(" = ", " IS NOT DISTINCT FROM ", StringComparison.Ordinal));
            Assert.NotEmpty(scanned);
            Assert.Equal(scanned.Split("; ").Order(), (await probe.RowsAsync(sql)).Split("; ").Order());
        }

        List<long> few = [];
        foreach (var sql in Lookups) few.Add(await AllocatedAsync(sql));
        await CreateAsync(probe, 2, 150);
        foreach (var (sql, before) in Lookups.Zip(few))
        {
            var after = await AllocatedAsync(sql);
            Assert.True(after < 1.5 * before, $"{before} bytes have become {after}: {sql}");
        }
    }

    [Fact]
    public async Task Tables_whose_names_hash_alike_should_keep_their_own_columns()
    {
        var (names, number) = (new Dictionary<long, string>(), 0);
        while (names.TryAdd(PgCatalog.OidOf($"data/c{number}"), $"c{number}")) number++;
        string[] twins = [names[PgCatalog.OidOf($"data/c{number}")], $"c{number}"];
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        foreach (var name in twins) await probe.AskAsync($"CREATE TABLE {name} (of_{name} int); SELECT '{name}'::regclass");
        foreach (var name in twins.Concat(twins))
            Assert.Equal($"of_{name}", await probe.RowsAsync($"SELECT attname FROM pg_attribute WHERE attrelid = '{name}'::regclass"));

        Array.Sort(twins, StringComparer.Ordinal);
        await probe.AskAsync($"DROP TABLE {twins[0]}");
        Assert.Equal($"{PgCatalog.OidOf($"data/{twins[1]}")}", await probe.RowsAsync($"SELECT '{twins[1]}'::regclass::oid"));
    }

    [Fact]
    public async Task Lookups_by_name_should_follow_every_change_of_the_schema()
    {
        string[] steps =
        [
            "CREATE TABLE p (id serial PRIMARY KEY)", "CREATE TABLE q (p int REFERENCES p)", "CREATE INDEX r ON q (p)", "BEGIN; DROP TABLE q",
            "CREATE VIEW r AS TABLE p", "ROLLBACK", "ALTER TABLE p RENAME TO s", "ALTER INDEX r RENAME TO p", "DROP TABLE s CASCADE",
        ];
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        foreach (var step in steps)
        {
            Assert.DoesNotContain("error", await probe.AskAsync(step), StringComparison.Ordinal);
            foreach (var name in (string[])["p", "q", "r", "s", "p_pkey", "p_id_seq"])
            {
                const string HasKeys = "EXISTS (SELECT FROM pg_constraint WHERE contype = 'f' AND c.oid IN (conrelid, confrelid))";
                Assert.Equal(
                    await probe.RowsAsync($"SELECT oid, relname, {HasKeys} FROM pg_class c WHERE relname LIKE '{name}'"),
                    await probe.RowsAsync($"SELECT to_regclass('{name}')::oid, oid::regclass, relhastriggers FROM pg_class WHERE relname = '{name}'"));
            }
        }
    }

    private static async Task CreateAsync(PgProbe probe, int first, int count)
    {
        var tables = Enumerable.Range(first, count).Select(n => $"CREATE TABLE t{n} (id serial PRIMARY KEY, up int {(n == 0 ? "" : "REFERENCES t0")})");
        Assert.EndsWith("CREATE TABLE; ready I", await probe.AskAsync(string.Join(';', tables)));
    }

    /// <summary>The least of some runs that have stayed on one thread, since other specs allocate beside this one.</summary>
    private async Task<long> AllocatedAsync(string sql)
    {
        var settings = new OperationSettings { ReadSlice = TimeSpan.FromHours(1) };
        var (data, statement, runs) = (kennel.Node.Running.Data!.With(settings), (PgStatement.Read)PgParser.Parse(sql)[0], new List<long>());
        for (var run = 0; run < 5; run++)
        {
            using var host = SqlHost.Of(sql, null, data, new Caller("admin", true), new SqlSettings(settings, kennel.Node.Root, null!, TimeProvider.System));
            var (thread, before) = (Environment.CurrentManagedThreadId, GC.GetAllocatedBytesForCurrentThread());
            var lowering = await PgLowering.OfAsync(statement, new PgContext(host, new PgSettings("admin", "data"), DateTimeOffset.UnixEpoch), [], []);
            Assert.NotEqual(0, await lowering.Rows(lowering.Query(statement.Query).Query).CountAsync());
            if (thread == Environment.CurrentManagedThreadId) runs.Add(GC.GetAllocatedBytesForCurrentThread() - before);
        }

        return runs.Min();
    }
}
