using Harper.Core.Constraints;
using Harper.Core.Schema;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>A database's writer evaluates checks, index expressions and generated columns, so other writes wait for them.</summary>
public sealed class StoredExpressionLimitSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Backtracking = @"(repeat('a', n) ~ '^(a*)(a*)(a*)(a*)\1\2\3\4$')", Large = "length(repeat('a', n * 300000))";

    [Theory]
    [InlineData("partial", $"CREATE INDEX ON # (id) WHERE {Backtracking}", "57014")]
    [InlineData("checked", $"ALTER TABLE # ADD CHECK ({Backtracking} IS NOT NULL)", "57014")]
    [InlineData("computed", $"ALTER TABLE # ADD b bool GENERATED ALWAYS AS {Backtracking} STORED", "57014")]
    [InlineData("large", $"CREATE INDEX ON # ({Large})", "54000")]
    public async Task An_expensive_row_should_be_rejected_by_every_API_and_by_DDL(string table, string ddl, string state)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await Ask("CREATE TABLE # (id int PRIMARY KEY, n int); INSERT INTO # VALUES (1, 1), (2, 81)");
        Assert.Equal($"error {state}; ready I", await Ask(ddl));
        await Ask("DELETE FROM # WHERE id = 2");
        Assert.DoesNotContain("error", await Ask(ddl), StringComparison.Ordinal);
        Assert.Equal($"error {state}; ready I", await Ask("INSERT INTO # VALUES (2, 81)"));
        await kennel.Node.RunAsync($$"""{"operation": "insert", "table": "{{table}}", "records": [{"id": 3, "n": 2}]}""");
        await kennel.Node.RunAsync($$"""{"operation": "insert", "table": "{{table}}", "records": [{"id": 4, "n": 81}]}""");
        Assert.Equal("1; 3", await probe.RowsAsync($"SELECT id FROM {table} ORDER BY id"));

        Task<string> Ask(string sql) => probe.AskAsync(sql.Replace("#", table));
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
