using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>Declared types hold at every depth, on every road.</summary>
[Collection(nameof(WritingNode))]
public sealed class NestedTypeSpecs(WritingNode node)
{
    [Theory]
    [InlineData("""{"home":{"city":"Oslo","zip":"abc"}}""", "in property home.zip must be an integer")]
    [InlineData("""{"home":{"city":"Oslo","geo":{"lat":true}}}""", "in property home.geo.lat must be a number")]
    [InlineData("""{"home":{"zip":1}}""", "Property home.city is required")]
    [InlineData("""{"home":{"city":null}}""", "Property home.city is required")]
    [InlineData("""{"home":{"city":"Oslo","floor":2}}""", "Property home.floor is not allowed")]
    [InlineData("""{"home":"Oslo"}""", "in property home must be an object")]
    [InlineData("""{"boss":{"__op__":"add","value":1}}""", "in property boss must be an object")]
    [InlineData("""{"past":[{"city":"Oslo"},{"city":5}]}""", "in property past[*].city must be a string")]
    [InlineData("""{"past":[null]}""", "Property past[*] is required")]
    [InlineData("""{"grid":[[1],[2,"x"]]}""", "in property grid[*][*] must be an integer")]
    [InlineData("""{"grid":[1]}""", "in property grid[*] must be an Array")]
    [InlineData("""{"mood":"ODD"}""", "in property mood must be one of GLAD, SAD")]
    [InlineData("""{"boss":{"next":{"next":{"rank":1.5}}}}""", "in property boss.next.next.rank must be an integer")]
    public async Task A_wrong_value_at_any_depth_should_be_refused_with_its_place(string record, string problem)
    {
        string[] answers =
        [
            await node.AskAsync("PUT", "/Person/wrong", record),
            await node.AskAsync("PATCH", "/Person/wrong", record),
            await node.CallAsync($$"""{"operation":"upsert","table":"Person","records":[{"id":"wrong",{{record[1..]}}]}"""),
            await node.RunAsync($"await tables.Person.put('wrong', {record})"),
        ];
        Assert.All(answers, answer => Assert.Matches($"^400 .*{Regex.Escape(problem)}", answer));
        Assert.StartsWith("404", await node.AskAsync("GET", "/Person/wrong"));
    }

    [Fact]
    public async Task Values_at_any_depth_should_become_their_types()
    {
        const string address = """{"city":"Oslo","zip":100,"since":"2024-03-10","key":"AQI=","geo":{"lat":1.5,"more":true}}""";
        Assert.Equal("204", await node.AskAsync("PUT", "/Person/right", $$"""{"past":[{{address}},{{address}}],"days":[5,null],"mood":"SAD","home":null}"""));
        Assert.Equal("200 \"Date,Buffer,Date\"", await node.RunAsync(
            "const { past, days } = await tables.Person.get('right'); return [past[1].since, past[1].key, days[0]].map((v) => v.constructor.name).join()"));
        var read = await node.ReadAsync("/Person/right");
        Assert.Equal("2024-03-10T00:00:00.000Z", (string?)JsonNode.Parse(read)!["past"]![0]!["since"]);
        Assert.Equal("204", await node.AskAsync("PUT", "/Person/right", read));
        Assert.Equal(read, await node.ReadAsync("/Person/right"));
    }
}
