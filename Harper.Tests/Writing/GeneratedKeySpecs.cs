using System.Globalization;
using System.Text.Json.Nodes;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations.Writes;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>A generated key is free when it is committed, and is never given again.</summary>
[Collection(nameof(WritingNode))]
public sealed class GeneratedKeySpecs(WritingNode node)
{
    [Theory]
    [InlineData("insert")]
    [InlineData("upsert")]
    [InlineData("rest")]
    [InlineData("sql")]
    [InlineData("code")]
    public async Task A_generated_key_should_pass_over_records_that_were_loaded_meanwhile(string road)
    {
        var first = await GenerateAsync(road);
        var loaded = Enumerable.Range(1, 5).Select(step => new { id = first + step, v = "loaded" }).ToList();
        await node.Node.DoAsync(new { operation = "insert", table = "Order", records = loaded });
        var next = await GenerateAsync(road);
        Assert.Equal(first + 6, next);
        Assert.Equal($$"""{"id":{{next}},"v":"new"}""", await node.ReadAsync($"/Order/{next}?select(id,v)"));
        foreach (var record in loaded) Assert.Equal("\"loaded\"", await node.ReadAsync($"/Order/{record.id}.v"));
    }

    [Fact]
    public async Task A_generated_key_should_not_be_one_that_its_request_names()
    {
        var first = await GenerateAsync("insert");
        var answer = await node.Node.DoAsync(
            new { operation = "upsert", table = "Order", records = (object[])[new { v = "new" }, new { id = first + 1 }, new { id = first + 2 }] });
        Assert.Equal($"[{first + 3},{first + 1},{first + 2}]", answer["upserted_hashes"]!.ToJsonString());
    }

    [Fact]
    public async Task A_key_should_not_be_given_again_after_a_restart_nor_a_record_at_the_top_use_up_the_range()
    {
        await using var own = await new ComponentNode(Loopback.TakePrefix() + ".2").StartAsync();
        await own.DoAsync(WritingNode.Declaring("type Order @table @export { id: Int @primaryKey }").Deployment("orders"));
        await own.AskAsync("/Order/", "POST", "{}");
        var last = NumberOf(await own.AskAsync("/Order/", "POST", "{}"));
        await own.AskAsync($"/Order/{last}", "DELETE");
        await own.AskAsync($"/Order/{(long)KeyRange.ForInt(new NodeName(own.Address), []).Last}", "PUT", "{}");
        await own.StartAsync();
        Assert.Equal($"201 {last + 1}", await own.AskAsync("/Order/", "POST", "{}"));
    }

    [Fact]
    public async Task A_key_should_not_be_given_again_when_its_tombstone_has_gone()
    {
        using var own = new OperationNode();
        await own.DoAsync("""{"operation":"create_table","table":"t","primary_key":"id"}""");
        var key = (long)(await own.DoAsync("""{"operation":"insert","table":"t","records":[{}]}"""))["inserted_hashes"]![0]!;
        await own.DoAsync($$"""{"operation":"delete","table":"t","ids":[{{key}}]}""");
        var database = own.Databases.Find(DatabaseName.Data)!;
        await database.CommitAsync(new CommitRequest.Settle(database.Engine.Positions.Head));
        var keys = new Harper.Actors.Operations.Data.GeneratedKeys(own.Databases, new NodeName("127.0.0.2"));
        Assert.Equal(Harper.Core.Keys.KeyCodec.FromNumber(key + 1), keys.For(database, database.Engine.Catalog.Find(new TableName("t"))!).Next());
    }

    private static long NumberOf(string answer) => long.Parse(answer[4..], CultureInfo.InvariantCulture);

    private async Task<long> GenerateAsync(string road)
    {
        if (road == "rest") return NumberOf(await node.AskAsync("POST", "/Order/", """{"v":"new"}"""));
        if (road == "code") return NumberOf(await node.RunAsync("return (await tables.Order.create({ v: 'new' })).id"));
        var answer = await node.CallAsync(road == "sql"
            ? """{"operation":"sql","sql":"INSERT INTO data.[Order] (v) VALUES ('new')"}"""
            : $$"""{"operation":"{{road}}","table":"Order","records":[{"v":"new"}]}""");
        return (long)JsonNode.Parse(answer[4..])![road == "upsert" ? "upserted_hashes" : "inserted_hashes"]![0]!;
    }
}
