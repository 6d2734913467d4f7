using Xunit;

namespace Harper.Tests.Sql;

public sealed class TextPatternSpecs
{
    [Theory]
    [InlineData("'Maria Fernanda Gonzalez Rodriguez de la Pena Jr.' REGEXP '^([A-Za-z]+ ?)*$'", "false")]
    [InlineData("REPEAT('ab', 1000000) REGEXP '^((a)|b)*$'", "true")]
    [InlineData(@"REPEAT('ab', 1000) REGEXP '^(?=.{2000})(ab)\1{999}$'", "true")]
    public async Task A_pattern_with_nested_quantifiers_or_large_counts_should_be_answered(string condition, string expected)
    {
        using var sql = new SqlNode();
        Assert.Equal(expected, await sql.RunAsync($"SELECT {condition}"));
    }

    [Theory]
    [InlineData("(?=a)(){20000000}")]
    [InlineData("(?=a)(((a?){255}[)]?){255}){255}")]
    [InlineData("(?x)(?=a)((){5000}#(\n){5000}")]
    public async Task A_pattern_that_would_fill_the_memory_should_be_refused(string pattern)
    {
        using var sql = new SqlNode();
        Assert.Equal(400, (await sql.CallAsync($"SELECT 'a' REGEXP '{pattern}'")).Status);
    }
}
