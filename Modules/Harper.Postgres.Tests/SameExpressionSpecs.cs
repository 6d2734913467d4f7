using Harper.Core.Sql.Postgres;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Sends each line of the scripts in <c>Expressions</c> to a node and to a real PostgreSQL.</summary>
[StartsProcesses]
public sealed class SameExpressionSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private static readonly string Folder = Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "Expressions");

    public static TheoryData<string> Scripts => [.. Directory.GetFiles(Folder).Select(path => Path.GetFileNameWithoutExtension(path))];

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task A_script_should_give_the_same_results(string script)
    {
        var pair = await DatabasePair.CreateAsync(kennel, script);
        using var real = await PgProbe.LogInToAsync(pair.Real, pair.Name);
        using var ours = await PgProbe.LogInToAsync(pair.Ours, pair.Name);
        List<string> differences = [];
        foreach (var sql in File.ReadLines(Path.Combine(Folder, script + ".sql")))
        {
            if (sql.StartsWith("--", StringComparison.Ordinal)) continue;
            var (expected, actual) = (await real.AskAsync(sql), await ours.AskAsync(sql));
            var error = actual.Contains("error ", StringComparison.Ordinal) ? ours.Complaint : "";
            if (expected != actual) differences.Add($"{sql}\n  {expected}\n  {actual} {error}");
        }
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    [Theory]
    [InlineData("SELECT concat_ws(',', VARIADIC ARRAY['a'])", "VARIADIC")]
    [InlineData("WITH s AS (SELECT 1) MERGE INTO dog USING s ON true WHEN MATCHED THEN DELETE", "MERGE")]
    [InlineData("SELECT ROW(1, 2) < ANY (ARRAY[ROW(1, 2)])", "ordering values")]
    [InlineData("SELECT * FROM json_populate_recordset(NULL::dog, '[]')", "row type of dog")]
    [InlineData("SELECT 'a' COLLATE \"de_DE\"", "de_DE")]
    [InlineData("SELECT trim_array(ARRAY[[1], [2]], 1)", "several dimensions")]
    [InlineData("SELECT greatest(ARRAY[1, NULL], ARRAY[1, 2])", "arrays with nulls")]
    [InlineData("SELECT DISTINCT ON (age) generate_series(1, 2) FROM dog ORDER BY age", "DISTINCT ON")]
    [InlineData("SET ROLE somebody", "connect as that user")]
    [InlineData("CREATE TABLE w (k int); CREATE VIEW wide AS SELECT *, to_jsonb(w) FROM w; ALTER TABLE w ADD m int", "whole rows")]
    [InlineData("SELECT normalize('a', NFKC)", "NORMALIZE")]
    [InlineData("CREATE TYPE span AS RANGE (subtype = int4)", "range")]
    [InlineData("CREATE DATABASE pg_jobs", "prefix pg_")]
    [InlineData("SELECT age FROM dog d GROUP BY age HAVING EXISTS (SELECT FROM breed b WHERE b.id = min(d.id))", "outer columns")]
    [InlineData("CREATE TABLE w (k int); CREATE VIEW wide AS SELECT *, to_jsonb(w) FROM w; ALTER TABLE w RENAME k TO m", "whole rows")]
    public async Task Valid_SQL_that_is_not_supported_should_be_refused_by_name(string sql, string feature)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        Assert.EndsWith("error 0A000; ready I", await probe.AskAsync(sql), StringComparison.Ordinal);
        Assert.Contains(feature, probe.Complaint, StringComparison.Ordinal);
    }

    [Fact]
    public void A_collation_that_an_earlier_release_stored_should_stay_ignored()
    {
        const string released = "name COLLATE pg_catalog.\"C\"";
        Assert.IsType<PgTerm.Named>(StoredText.Parse(released));
        Assert.IsType<PgTerm.Operator>(StoredText.Parse(new StoredText(released).WithQualifiedCollations()));
    }

    [Fact]
    public async Task Changing_a_collation_should_rebuild_the_indexes_that_depend_on_it()
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await probe.AskAsync("CREATE TABLE word (w text); CREATE UNIQUE INDEX ON word (lower(w)); INSERT INTO word VALUES ('É')");
        await probe.AskAsync("ALTER TABLE word ALTER w TYPE text COLLATE \"C\"");
        Assert.Equal("INSERT 0 1; ready I", await probe.AskAsync("INSERT INTO word VALUES ('é')"));
        Assert.Equal("É", await probe.RowsAsync("SELECT w FROM word WHERE lower(w) = 'É'"));
        Assert.Equal("2", await probe.RowsAsync("SELECT count(*) FROM word WHERE lower(w COLLATE \"default\") = 'é'"));
        Assert.Contains("error 23505", await probe.AskAsync("ALTER TABLE word ALTER w TYPE text"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_string_constant_should_continue_after_a_line_break()
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        Assert.Equal("ab'xc|d\t", await probe.RowsAsync("SELECT 'a'\n 'b''x' -- it's\n''\n'c', E'd'\n'\\t'"));
        Assert.Equal("error 42601; ready I", await probe.AskAsync("SELECT 'a' 'b'"));
    }
}
