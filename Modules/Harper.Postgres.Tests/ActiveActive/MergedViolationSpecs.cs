using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Finding, querying and repairing rows that violate their constraints after a merge (ADR 72).</summary>
[Slow]
public sealed class MergedViolationSpecs(Sites sites) : IClassFixture<Sites>
{
    private static readonly Dictionary<string, string[]> Scripts =
        File.ReadAllText(Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "ActiveActive", "violations.sql")).Split("\n# ").Skip(1)
            .Select(script => script.Split('\n', StringSplitOptions.RemoveEmptyEntries)).ToDictionary(lines => lines[0], lines => lines[1..]);

    public static TheoryData<string> Titles => [.. Scripts.Keys];

    [Theory, MemberData(nameof(Titles))]
    public async Task Violations_should_be_listed_and_queried_until_SQL_repairs_them(string title)
    {
        var lines = Scripts[title];
        await sites.PrepareAsync(Marked("before"));
        await sites.PartitionedAsync(async () =>
        {
            await Sites.RunAsync(sites.Office, [.. Marked("office"), .. Marked("both")]);
            await Sites.RunAsync(sites.Shop, [.. Marked("shop"), .. Marked("both")]);
        });
        await Wait.UntilAsync(() => !sites.Nodes.All.SelectMany(node => node.Databases.All).Any(one => one.Engine.Catalog.HasIndexBuilds), "indexes are built");

        List<string> differences = [];
        foreach (var line in lines)
        {
            if (line.Split(' ', 3) is ["scan", var table, var query]) await CompareAsync(query, await ScanAsync(table, query));
            else if (line.Split(" => ") is [var sql, var expected]) await CompareAsync(sql[0] == '@' ? ViolationsOf(sql[1..]) : sql, expected);
        }

        Assert.True(differences is [], string.Join('\n', differences));

        string[] Marked(string mark) => [.. lines.Select(line => line.Split(' ', 2)).Where(words => words[0] == mark).Select(words => words[1])];

        async Task CompareAsync(string sql, string expected)
        {
            await sites.UntilReplicatedAsync();
            foreach (var node in sql.StartsWith("SELECT", StringComparison.Ordinal) ? sites.Nodes.All : [sites.Office])
            {
                var answer = await Sites.AskAsync(node, sql);
                var isError = expected.StartsWith("error", StringComparison.Ordinal);
                var isSame = isError ? answer.StartsWith(expected, StringComparison.Ordinal) : answer == expected;
                if (!isSame) differences.Add($"{sql} => {expected}\n    but {node.Address} gave: {answer}");
            }
        }
    }

    [Fact]
    public async Task The_view_should_agree_with_full_scans_after_random_writes_at_both_sites()
    {
        const string scanned = """
            SELECT (SELECT count(*) FROM (SELECT 1 FROM account GROUP BY code + 0 HAVING count(*) > 1) duplicates),
                (SELECT count(*) FROM entry WHERE code + 0 NOT IN (SELECT code FROM account)), (SELECT count(*) FROM account WHERE low >= high)
            """;
        const string listed = """
            SELECT count(*) FILTER (WHERE constraint_type = 'UNIQUE'), count(*) FILTER (WHERE constraint_type = 'FOREIGN KEY'),
                count(*) FILTER (WHERE constraint_type = 'CHECK') FROM harper_constraint_violations WHERE table_name IN ('account', 'entry')
            """;
        var (random, results) = (new Random(72), new HashSet<string>());
        await sites.PrepareAsync(
            "CREATE TABLE account (id int PRIMARY KEY, code int UNIQUE, low int DEFAULT 0, high int DEFAULT 9, CHECK (low < high))",
            "CREATE TABLE entry (code int REFERENCES account (code) ON DELETE CASCADE ON UPDATE CASCADE)");
        for (var round = 0; round < 20; round++)
        {
            await sites.PartitionedAsync(async () =>
            {
                foreach (var node in sites.Nodes.All) await WriteAsync(node);
            });
            var expected = await Sites.AskAsync(sites.Office, scanned);
            results.Add(expected);
            foreach (var node in sites.Nodes.All) Assert.Equal(expected, await Sites.AskAsync(node, listed));
        }

        Assert.True(results.Count > 5, string.Join('\n', results));

        async Task WriteAsync(LocalNode node)
        {
            using var probe = await PgProbe.LogInAsync(node.Address);
            for (var count = 0; count < 25; count++)
            {
                var (id, value) = (random.Next(10), random.Next(10));
                var sql = random.Next(9) switch
                {
                    < 3 => $"INSERT INTO account VALUES ({id}, {value})",
                    3 => $"UPDATE account SET code = {value} WHERE id = {id}",
                    4 => $"UPDATE account SET {(node == sites.Shop ? "low" : "high")} = {value} WHERE id = {id}",
                    5 => $"DELETE FROM account WHERE {(count % 2 == 0 ? "id" : "code")} = {id}",
                    6 => $"DELETE FROM entry WHERE code = {value}",
                    _ => $"INSERT INTO entry VALUES ({value})",
                };
                Assert.DoesNotMatch("error (?!23)", $"{sql}: {await probe.AskAsync(sql)}");
            }
        }
    }

    [Fact]
    public async Task A_lookup_by_a_composite_or_unique_key_should_read_only_its_row()
    {
        await sites.PrepareAsync(
            "CREATE TABLE cell (x int, y int, name text UNIQUE, PRIMARY KEY (x, y))", "INSERT INTO cell SELECT 1, i, i FROM generate_series(1, 500) i");
        var read = await RowsRead.CounterAsync(sites.Shop, "cell");
        var before = read();
        Assert.Equal("7; SELECT 1", await Sites.AskAsync(sites.Shop, "SELECT name FROM cell WHERE x = 1 AND y = 7"));
        Assert.Equal("8; SELECT 1", await Sites.AskAsync(sites.Shop, "SELECT y FROM cell WHERE name = '8'"));
        Assert.InRange(read() - before, 2, 4);
    }

    private static string ViolationsOf(string table) =>
        $"SELECT constraint_name, constraint_type, column_names, row_count FROM harper_constraint_violations WHERE table_name = '{table}' ORDER BY 1, 3";

    /// <summary>A temporary table hides the table of the same name.</summary>
    private async Task<string> ScanAsync(string table, string query)
    {
        using var probe = await PgProbe.LogInAsync(sites.Office.Address);
        await Sites.RunAsync(probe, $"CREATE TEMP TABLE {table} AS SELECT * FROM public.{table}", query);
        return await ConstraintSpecs.AnswerAsync(probe, query);
    }
}
