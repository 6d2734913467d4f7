using Xunit;

namespace Harper.Tests.Sql;

public sealed class WholeSumSpecs
{
    [Theory]
    [InlineData(3, "15000000000000003")]
    [InlineData(5001, "25005000000000005001")]
    public async Task A_sum_of_whole_numbers_should_keep_all_its_digits(int count, string sum)
    {
        using var node = new SqlNode();
        await node.FillAsync("t", $"[{string.Join(',', Enumerable.Range(0, count).Select(id => $$"""{"id":{{id}},"kind":1,"n":5000000000000001}"""))}]");
        foreach (var rest in (string[])["FROM data.t", "FROM data.t GROUP BY kind", "OVER () FROM data.t LIMIT 1"])
            Assert.Contains(sum, await node.RunAsync("SELECT SUM(n) " + rest));
    }
}
