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
    [InlineData(12_345, "0,x", "22P02")]
    [InlineData(12_345, ",1", "23502")]
    [InlineData(11_998, "2,2\n0,x", "23505")]
    public async Task A_bad_row_should_name_its_line(int rows, string bad, string state)
    {
        using var probe = await LogInAsync(kennel.Node.Address);
        await probe.AskAsync("CREATE TABLE IF NOT EXISTS copied (id int PRIMARY KEY, n int CHECK (n > 0))");
        var lines = Enumerable.Range(1, rows).Select(id => $"{id},1\n");
        var data = Message('d', System.Text.Encoding.UTF8.GetBytes($"id,n\n{string.Concat(lines)}{bad}\n-1,1\n"));
        Assert.Equal($"error {state}; ready I", await probe.SendAsync(Message('Q', "COPY copied FROM STDIN CSV HEADER"), data, Message('c')));
        Assert.Contains($"(COPY, line {rows + 2})", probe.Complaint, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(14_000)]
    [InlineData(14_001)]
    public async Task Rows_that_are_parsed_ahead_should_all_be_stored(int rows)
    {
        using var probe = await LogInAsync(kennel.Node.Address);
        await probe.AskAsync($"CREATE TABLE ahead{rows} (n int)");
        var lines = Enumerable.Range(1, rows).Select(number => Message('d', System.Text.Encoding.UTF8.GetBytes($"{number}\n")));
        await probe.SendAsync([Message('Q', $"COPY ahead{rows} FROM STDIN"), .. lines, Message('c')]);

        var expected = await probe.AskAsync($"SELECT count(*), sum(n) FROM generate_series(1, {rows}) n");
        Assert.Equal(expected, await probe.AskAsync($"SELECT count(*), sum(n) FROM ahead{rows}"));
    }
}
