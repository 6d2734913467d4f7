using System.Text.Json;
using Xunit;

namespace Harper.Tests.Sql;

/// <summary>A bound on ROW_NUMBER drops rows before their window. A bound that is hidden in a sum drops none, and must give the same.</summary>
public sealed class LeadingRowSpecs
{
    [Fact]
    public async Task The_first_rows_of_each_partition_should_be_those_that_numbering_all_rows_gives()
    {
        using var sql = new SqlNode();
        var dice = new Random(1);
        await sql.DeclareAsync("type t @table { id: Int @primaryKey few: Int many: Int score: Int word: String }");
        await sql.FillAsync("t", JsonSerializer.Serialize(Enumerable.Range(0, 2100).Select(id =>
            new { id, few = Maybe(5), many = Maybe(1500), score = Maybe(60), word = $"w{dice.Next(9)}" })));
        foreach (var window in (string[])
        [
            "PARTITION BY few ORDER BY score DESC", "PARTITION BY many ORDER BY score", "PARTITION BY word, few ORDER BY score NULLS LAST, id DESC",
            "ORDER BY word DESC, score", "PARTITION BY score % 3",
        ])
        {
            var rows = $"SELECT id, place FROM (SELECT id, ROW_NUMBER() OVER ({window}) AS place FROM t) ranked WHERE";
            foreach (var bound in (string[])["= 1", "<= 3", "BETWEEN 2 AND 4"])
            {
                var expected = await sql.RunAsync($"{rows} place + 0 {bound}");
                Assert.Matches(@"^\d+,\d", expected);
                Assert.Equal((window, bound, expected), (window, bound, await sql.RunAsync($"{rows} place {bound}")));
            }
        }

        int? Maybe(int values) => dice.Next(values) is > 0 and var value ? value : null;
    }
}
