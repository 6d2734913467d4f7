using Harper.Core.Constraints;
using Harper.Core.Schema;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>A database's writer evaluates checks, index expressions and generated columns, so other writes wait for them.</summary>
[Slow]
public sealed class StoredExpressionLimitSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Backtracking = @"(repeat('a', n) ~ '^(a*)(a*)(a*)(a*)\1\2\3\4$')";

    [Theory]
    [InlineData("partial", $"CREATE INDEX ON # (id) WHERE {Backtracking}")]
    [InlineData("checked", $"ALTER TABLE # ADD CHECK ({Backtracking} IS NOT NULL)")]
    [InlineData("computed", $"ALTER TABLE # ADD b bool GENERATED ALWAYS AS {Backtracking} STORED")]
    public async Task An_expensive_row_should_be_rejected_by_every_API(string table, string ddl)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await Ask("CREATE TABLE # (id int PRIMARY KEY, n int); INSERT INTO # VALUES (1, 1)");
        Assert.DoesNotContain("error", await Ask(ddl), StringComparison.Ordinal);
        Assert.Equal("error 57014; ready I", await Ask("INSERT INTO # VALUES (2, 501)"));
        await kennel.Node.RunAsync($$"""{"operation": "insert", "table": "{{table}}", "records": [{"id": 3, "n": 2}]}""");
        await kennel.Node.RunAsync($$"""{"operation": "insert", "table": "{{table}}", "records": [{"id": 4, "n": 501}]}""");
        Assert.Equal("1; 3", await probe.RowsAsync($"SELECT id FROM {table} ORDER BY id"));

        Task<string> Ask(string sql) => probe.AskAsync(sql.Replace("#", table));
    }

    [Theory]
    [InlineData("matched", Backtracking)]
    [InlineData("large", "length(repeat('a', n * 400000))")]
    public async Task A_moderately_expensive_row_should_be_indexed_and_written(string table, string expression)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await probe.AskAsync($"CREATE TABLE {table} (id int PRIMARY KEY, n int); INSERT INTO {table} VALUES (1, 49)");
        Assert.Equal("CREATE INDEX; ready I", await probe.AskAsync($"CREATE UNIQUE INDEX ON {table} ({expression})"));
        Assert.Equal("error 23505; ready I", await probe.AskAsync($"INSERT INTO {table} VALUES (2, 49)"));
    }

    [Fact]
    public async Task An_index_should_be_rejected_if_its_first_rows_would_stall_the_writer()
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await probe.AskAsync("CREATE TABLE padded (n int); INSERT INTO padded SELECT 200000 FROM generate_series(1, 200)");
        Assert.Equal("error 57014; ready I", await probe.AskAsync("CREATE INDEX ON padded (ascii(repeat(repeat('a', 100), n)))"));
    }

    [Theory]
    [InlineData("t !~* 'a'", true)]
    [InlineData("SUBSTRING(t FROM 'a|ab')", true)]
    [InlineData("regexp_replace(t, 'a', '')", true)]
    [InlineData("t SIMILAR TO 'a'", true)]
    [InlineData("j @? path", true)]
    [InlineData("lower(t) ~~ 'a%'", false)]
    public void An_index_should_be_rebuilt_only_if_it_may_use_a_regular_expression(string expression, bool isRebuilt)
    {
        var table = new TableDeclaration("t");
        var index = new IndexDeclaration("i", IndexRole.Plain, [new IndexPart(null, new DeclaredExpression(expression, []))]);
        foreach (var recipe in (string[])[new TypedIndex(table, index).Recipe, new RowLookup(table, index.Parts).Recipe])
            Assert.Equal(isRebuilt, recipe.EndsWith(ExpressionTraits.RegexRecipe, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Many_slow_rows_should_be_rejected_together()
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await probe.AskAsync("CREATE TABLE hashed (n int); CREATE INDEX ON hashed (md5(repeat('a', n)))");
        Assert.Equal("error 57014; ready I", await probe.AskAsync("INSERT INTO hashed SELECT 5000000 FROM generate_series(1, 900)"));
        Assert.Contains("fewer rows", probe.Complaint, StringComparison.Ordinal);
        Assert.Equal("INSERT 0 1; ready I", await probe.AskAsync("INSERT INTO hashed VALUES (5000000)"));
    }
}
