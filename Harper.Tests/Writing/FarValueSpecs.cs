using System.Text.Json;
using Harper.Tests.Components;
using MessagePack;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>Values at the ends of their types come back as they were written.</summary>
[Collection(nameof(WritingNode))]
public sealed class FarValueSpecs(WritingNode writing)
{
    [Theory]
    [InlineData("0001-01-01T00:00:00.001Z")]
    [InlineData("9999-12-31T23:59:59.250Z")]
    public async Task MessagePack_should_have_far_dates(string day)
    {
        await writing.AskAsync("PUT", "/Asset/far", JsonSerializer.Serialize(new { day }));
        using var answer = await writing.Node.SendAsync("GET", "/Asset/far.day", headers: ("Accept", "application/x-msgpack"));
        var cancellation = TestContext.Current.CancellationToken;
        var read = MessagePackSerializer.Deserialize<DateTime>(await answer.Content.ReadAsByteArrayAsync(cancellation));
        Assert.Equal(JsonSerializer.Deserialize<DateTime>($"\"{day}\""), read);
    }

    [Fact]
    public async Task A_day_without_a_year_should_be_no_Date_but_have_its_parts_in_SQL()
    {
        Assert.StartsWith("400", await writing.Node.AskAsync("/Asset/yearless", "PUT", """{"day":"3-Feb"}"""), StringComparison.Ordinal);
        var parts = await writing.Node.TryAsync(new { operation = "sql", sql = "SELECT HOUR('10:30:00') AS h, MONTH('12/25') AS m" });
        Assert.Equal("""200 [{"h":10,"m":12}]""", parts);
    }

    [Fact]
    public async Task SQL_should_keep_the_digits_of_a_whole_number_that_it_rounds()
    {
        var sql = "SELECT 9007199254740993 DIV 1 AS d, FLOOR(9007199254740993) AS f, CEIL(-9007199254740993) AS c, 9007199254740993 DIV 0 AS z";
        Assert.Equal(
            """200 [{"d":9007199254740993,"f":9007199254740993,"c":-9007199254740993,"z":null}]""", await writing.Node.TryAsync(new { operation = "sql", sql }));
    }

    [Fact]
    public async Task GraphQL_should_keep_the_digits_of_a_variable_and_name_a_number_that_is_no_Float()
    {
        var schema = "type Huge @table @export { id: ID @primaryKey  big: BigInt  ratio: Float }";
        var config = "graphql: true\ngraphqlSchema:\n  files: schema.graphql\n";
        await writing.Node.DoAsync(new Application { ["config.yaml"] = config, ["schema.graphql"] = schema }.Deployment("huge"));
        await writing.AskAsync("PUT", "/Huge/a", """{"big":18446744073709551615,"ratio":1e400}""");
        var answer = await writing.Node.AskAsync("/graphql", "POST", """
            {"query":"query($b:BigInt,$all:[BigInt!]){Huge(big:$b,where:{big:{in:$all}}){id ratio}}",
             "variables":{"b":18446744073709551615,"all":[18446744073709551615]}}
            """);
        Assert.Matches("""^200 (?=.*is no Float).*"id":"a","ratio":null""", answer);
    }
}
