using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>Compares each form of ALTER with PostgreSQL, on objects that hold committed data.</summary>
[StartsProcesses]
public sealed class PopulatedAlterSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Setup = """
        CREATE SCHEMA annex; CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE SEQUENCE s; SELECT nextval('s');
        CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1), (2);
        CREATE TABLE t (id int PRIMARY KEY, name text, n int, mood mood, parent int); CREATE VIEW v AS SELECT name FROM t;
        INSERT INTO t VALUES (1, 'a', 10, 'sad', 1), (2, 'b', 20, 'glad', 2), (3, 'c', 30, NULL, NULL)
        """;

    [Fact]
    public Task Every_form_of_ALTER_should_leave_the_same_rows() => CompareAsync(
        "altered", [.. File.ReadLines(Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "alterations.sql")).Skip(1)]);

    [Fact]
    public Task What_the_reference_lists_as_without_effect_should_change_no_row_in_PostgreSQL_either() => CompareAsync(
        "unaffected",
        [
            .. File.ReadLines(Path.Combine(Repository.Root, "docs", "reference", "postgres.md"))
                .SkipWhile(line => line != "## Accepted without effect").SkipWhile(line => line != "```sql").Skip(1).TakeWhile(line => line != "```"),
        ]);

    private async Task CompareAsync(string database, string[] lines)
    {
        Assert.NotEmpty(lines);
        var pair = await DatabasePair.CreateAsync(kennel, database);
        using PgProbe real = await LogInToAsync(pair.Real, database), ours = await LogInToAsync(pair.Ours, database);
        foreach (var line in lines.Prepend(Setup))
        {
            var (expected, actual) = (await RunAsync(real, line), await RunAsync(ours, line));
            Assert.True(line.StartsWith('!') == expected.Contains("error ", StringComparison.Ordinal), $"{line}: {real.Complaint}");
            Assert.True(expected == actual, $"{line}\n{expected}\n{actual}\n{ours.Complaint}");
        }

        static async Task<string> RunAsync(PgProbe probe, string line) =>
            $"{await probe.AskAsync(line.TrimStart('!'))} {await probe.RowsAsync("SELECT * FROM t ORDER BY id")}";
    }
}
