using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class CopyErrorSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    [Theory]
    [InlineData(3, "0,-1", "23514")]
    [InlineData(3, "2,2", "23505")]
    [InlineData(12_345, "0,-1", "23514")]
    [InlineData(12_345, "2,2", "23505")]
    public async Task A_row_that_violates_a_check_or_the_primary_key_should_name_its_line(int rows, string bad, string state)
    {
        using var probe = await LogInAsync(kennel.Node.Address);
        await probe.AskAsync("CREATE TABLE IF NOT EXISTS copied (id int PRIMARY KEY, n int CHECK (n > 0))");
        var lines = Enumerable.Range(1, rows).Select(id => $"{id},1\n");
        var data = Message('d', System.Text.Encoding.UTF8.GetBytes($"id,n\n{string.Concat(lines)}{bad}\n-1,1\n"));
        Assert.Equal($"error {state}; ready I", await probe.SendAsync(Message('Q', "COPY copied FROM STDIN CSV HEADER"), data, Message('c')));
        Assert.Contains($"(COPY, line {rows + 2})", probe.Complaint, StringComparison.Ordinal);
    }
}
