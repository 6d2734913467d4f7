using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>A transaction is written whole or not at all, and the conditions of a request hold whichever way its code writes.</summary>
[Collection(nameof(WritingNode))]
public sealed class WholeWriteSpecs(WritingNode node)
{
    [Theory]
    [InlineData("i", """{"operation":"insert","table":"Account","records":[{"id":"i","owner":"Bo"}]}""", "has a record with the key")]
    [InlineData("u", """{"operation":"update","table":"Account","records":[{"id":"u"},{"id":"nobody","sum":5}]}""", "has no record with the key")]
    [InlineData("d", """{"operation":"delete","table":"Account","ids":["nobody"]}""", "has no record with the key")]
    public async Task A_step_that_cannot_be_done_should_abort_its_transaction_unless_it_may_skip(string id, string step, string reason)
    {
        await node.AskAsync("PUT", $"/Account/{id}", """{"sum":10,"owner":"Ann"}""");
        var debit = $$$"""{"operation":"update","table":"Account","records":[{"id":"{{{id}}}","sum":{"__op__":"add","value":-5}}]}""";
        var refused = await node.CallAsync($$"""{"operation":"transaction","operations":[{{debit}},{{step}}]}""");
        Assert.Matches($"^409 .*operations\\[1\\]: .*{reason}.*allow_skips", refused);
        Assert.Equal("10", await node.ReadAsync($"/Account/{id}.sum"));

        Assert.StartsWith("200", await node.CallAsync($$"""{"operation":"transaction","operations":[{{debit}},{{step[..^1]}},"allow_skips":true}]}"""));
        Assert.StartsWith("200", await node.CallAsync($$"""{"operation":"transaction","allow_skips":true,"operations":[{{debit}},{{step}}]}"""));
        Assert.Equal("0", await node.ReadAsync($"/Account/{id}.sum"));
    }

    [Fact]
    public async Task Of_many_transactions_for_one_key_only_one_should_be_charged()
    {
        await node.AskAsync("PUT", "/Account/shop", """{"sum":0,"owner":"Ann"}""");
        var answers = await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => node.CallAsync("""
            {"operation":"transaction","operations":[
              {"operation":"update","table":"Account","records":[{"id":"shop","sum":{"__op__":"add","value":1}}]},
              {"operation":"insert","table":"Note","records":[{"id":"receipt"}]}]}
            """)));
        Assert.Single(answers, answer => answer.StartsWith("200", StringComparison.Ordinal));
        Assert.Equal("1", await node.ReadAsync("/Account/shop.sum"));
    }

    [Fact]
    public async Task An_INSERT_should_write_all_of_its_rows_or_none()
    {
        await node.AskAsync("PUT", "/Note/s1", "{}");
        const string insert = """{"operation":"sql","sql":"INSERT INTO data.Note (id) VALUES ('s1'), ('s2')" """;
        Assert.StartsWith("409", await node.CallAsync(insert + "}"));
        Assert.StartsWith("404", await node.AskAsync("GET", "/Note/s2"));
        Assert.Contains("inserted 1 of 2", await node.CallAsync(insert + ""","allow_skips":true}"""));
    }

    [Fact]
    public async Task Required_attributes_should_be_judged_by_the_steps_before()
    {
        const string partial = """{"operation":"upsert","table":"Account","records":[{"id":"r","sum":1}]}""";
        Assert.StartsWith("200", await node.CallAsync($$"""
            {"operation":"transaction","operations":[{"operation":"insert","table":"Account","records":[{"id":"r","owner":"Ann"}]},{{partial}}]}
            """));
        Assert.Matches("^400 .*owner is required", await node.CallAsync($$"""
            {"operation":"transaction","operations":[{"operation":"delete","table":"Account","ids":["r"]},{{partial}}]}
            """));
        Assert.Equal("200 2", await node.RunAsync("await tables.Account.put('r2', { owner: 'Bo' }); await tables.Account.patch('r2', { sum: 2 }); return 2"));
    }

    [Fact]
    public async Task A_refused_write_should_not_be_committed_when_the_code_goes_on()
    {
        Assert.Equal("200 400", await node.RunAsync("try { await tables.Account.patch('half', { sum: 2 }); } catch (error) { return error.statusCode; }"));
        Assert.StartsWith("404", await node.AskAsync("GET", "/Account/half"));
    }

    [Theory]
    [InlineData("PUT", "OwnNote")]
    [InlineData("PATCH", "OwnNote")]
    [InlineData("DELETE", "OwnNote")]
    [InlineData("PUT", "PlainNote")]
    public async Task A_class_that_writes_through_its_table_should_keep_the_conditions_of_the_request(string method, string resource)
    {
        var (id, body) = (method + resource, method == "DELETE" ? null : """{"text":"new"}""");
        await node.AskAsync("PUT", $"/Note/{id}", """{"text":"old"}""");
        Assert.StartsWith("412", await node.AskAsync(method, $"/{resource}/{id}", body, ("If-Match", "\"wrong\"")));
        Assert.StartsWith("412", await node.AskAsync(method, $"/{resource}/{id}", body, ("If-None-Match", "*")));
        using var read = await node.Node.SendAsync("GET", $"/Note/{id}");
        Assert.Contains("old", await read.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
        Assert.StartsWith("20", await node.AskAsync(method, $"/{resource}/{id}", body, ("If-Match", read.Headers.ETag!.Tag)));
        Assert.DoesNotContain("old", await node.AskAsync("GET", $"/Note/{id}"));
    }

    [Fact]
    public async Task A_class_that_reads_the_conditions_should_judge_them_itself()
    {
        Assert.Equal("204", await node.AskAsync("PATCH", "/PlainNote/own", """{"text":"new"}""", ("If-Match", "\"mine\"")));
        Assert.Equal("\"new\"", await node.ReadAsync("/Note/own.text"));
    }

    [Fact, Slow]
    public async Task A_class_in_CSharp_that_cannot_see_conditions_should_refuse_them()
    {
        await node.Node.DoAsync(Application.InCSharp("""
            using Harper.Client;
            [Resource] public class Blind { public void Put(string id) { } }
            [Resource] public class Seeing(ResourceCall call) { public string? Put(string id) => call.Header("If-Match"); }
            """).Deployment("conditions"));
        Assert.StartsWith("412", await node.AskAsync("PUT", "/Blind/a", "{}", ("If-Match", "\"a\"")));
        Assert.StartsWith("200", await node.AskAsync("PUT", "/Seeing/a", "{}", ("If-Match", "\"a\"")));
    }
}
