using System.Globalization;
using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Typical queries of applications, beside a real PostgreSQL.</summary>
[Slow, StartsProcesses]
public sealed class IndexedQuerySpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const int Rows = 6000, MaxRowsRead = 300;

    private const string Writes = """
        BEGIN;
        UPDATE users SET name = 'name 5', tags = '{t9}', balance = -1, created_at = '2030-01-01' WHERE id = 6;
        DELETE FROM users WHERE id = 77;
        INSERT INTO jobs (id, user_id, queue, priority, run_at, state) VALUES (0, 6, 'q1', 0, '2020-01-01', 'ready')
        """;

    [Fact]
    public async Task An_indexed_query_should_give_the_rows_of_PostgreSQL_and_read_few_others_also_after_uncommitted_writes()
    {
        using var ours = await PgProbe.LogInAsync(kennel.Node.Address);
        using var real = await PgProbe.LogInAsync(await kennel.PostgresAsync());
        foreach (var statement in Lines("schema.sql")) await RunAsync(statement.Replace("@rows", Rows.ToString(CultureInfo.InvariantCulture)));
        await Wait.UntilAsync(() => !kennel.Node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.HasIndexBuilds, "the indexes are built");

        var rowsRead = await RowsRead.CounterAsync(kennel.Node, "users", "jobs");
        List<string> problems = [];
        foreach (var setup in (string[])["SET timezone = 'Europe/Berlin'", Writes])
        {
            await RunAsync(setup);
            foreach (var query in Lines("queries.sql"))
            {
                var before = rowsRead();
                var (expected, actual) = (await RowsAsync(real, query), await RowsAsync(ours, query));
                if (expected != actual) problems.Add($"{query}: {actual} instead of {expected}");
                if (setup == Writes && query.EndsWith("cached columns", StringComparison.Ordinal)) continue;
                if (rowsRead() - before is > MaxRowsRead and var read) problems.Add($"{query}: {read} rows read after {setup[..5]}");
            }
        }

        Assert.True(problems.Count == 0, string.Join('\n', problems));
        Assert.Contains("index users_name", await ours.RowsAsync("EXPLAIN SELECT id FROM members WHERE upper(name) = 'X'"), StringComparison.Ordinal);
        var correlated = await ours.RowsAsync("EXPLAIN SELECT (SELECT id FROM jobs WHERE user_id = i.id ORDER BY run_at LIMIT 1) FROM invites i");
        Assert.Contains("index user_id, for each row", correlated, StringComparison.Ordinal);

        async Task RunAsync(string sql)
        {
            Assert.Equal(await real.AskAsync(sql), await ours.AskAsync(sql));
            Assert.Empty(ours.Notices);
        }
    }

    private static IEnumerable<string> Lines(string file) =>
        File.ReadLines(Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "Indexes", file))
            .Where(line => !line.StartsWith("--", StringComparison.Ordinal));

    private static async Task<string> RowsAsync(PgProbe probe, string query)
    {
        var rows = await probe.RowsAsync(query);
        return query.Contains("ORDER BY", StringComparison.Ordinal) ? rows : string.Join("; ", rows.Split("; ").Order(StringComparer.Ordinal));
    }
}
