using Xunit;

namespace Harper.Tests.Queries;

/// <summary>The first search of a table of a few thousand rows surveys it and plans again. It must answer as all later ones do.</summary>
public sealed class FirstAnswerSpecs
{
    private const int Rows = 5000;

    [Theory]
    [InlineData("SELECT COUNT(*) AS n FROM t WHERE state = 'open'", 3500)]
    [InlineData("SELECT COUNT(*) AS n FROM t WHERE state IN ('open', 'none')", 3500)]
    [InlineData("SELECT COUNT(*) AS n FROM t WHERE size >= 2", 4000)]
    [InlineData("SELECT (SELECT COUNT(*) FROM t WHERE size < 7) AS n", 3500)]
    public async Task The_first_count_should_be_right(string sql, int count)
    {
        using var node = new QueryNode();
        var records = Enumerable.Range(0, Rows).Select(id => $"{{'id':{id},'size':{id % 10},'state':'{(id % 10 < 7 ? "open" : "done")}'}}");
        await node.FillAsync("t", $"[{string.Join(',', records)}]");
        for (var asked = 0; asked < 2; asked++) Assert.Equal($"{count}", await node.Sql.RunAsync(sql));
    }
}
