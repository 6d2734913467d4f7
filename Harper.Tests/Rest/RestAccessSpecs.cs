using Xunit;

namespace Harper.Tests.Rest;

/// <summary>What roles may do on the data port, and what log-ins hold there.</summary>
public sealed class RestAccessSpecs
{
    [Fact]
    public async Task A_role_should_change_and_see_only_what_it_may()
    {
        await using var node = await RestNode.StartAsync("127.0.50.31", "type Dog @table @export { id: ID @primaryKey name: String @indexed age: Int secret: String }");
        await node.DoAsync("PUT", "/Dog/1", """{"name":"Rex","age":3,"secret":"x"}""");
        await node.Server.CallAsync("""
            {"operation":"add_role","role":"keeper","permission":{"data":{"tables":{"Dog":{"read":true,"insert":false,"update":true,"delete":false,"attribute_permissions":[
              {"attribute_name":"name","read":true,"insert":false,"update":true},{"attribute_name":"age","read":true,"insert":false,"update":true}]}}}}}
            """);
        await node.Server.CallAsync("""{"operation":"add_user","role":"keeper","username":"kim","password":"Abc1234!","active":true}""");

        // A record is replaced as far as the role may write it.
        Assert.Equal(204, (await node.SendAsync("PUT", "/Dog/1", """{"name":"Max"}""", "kim:Abc1234!")).Status);
        Assert.Equal("""{"id":"1","name":"Max","secret":"x"}""", Sorted(await node.ReadAsync("/Dog/1?select(id,name,age,secret)")));
        Assert.DoesNotContain("secret", (await node.SendAsync("GET", "/Dog/1", null, "kim:Abc1234!")).Text, StringComparison.Ordinal);
        foreach (var (method, path, body) in ((string, string, string?)[])
            [("PUT", "/Dog/2", """{"name":"new"}"""), ("PATCH", "/Dog/1", """{"secret":"y"}"""), ("POST", "/Dog/", "{}"), ("DELETE", "/Dog/1", null), ("GET", "/Dog/?secret=x", null), ("GET", "/Dog/?sort(secret)", null)])
            Assert.Equal((path, 403), (path, (await node.SendAsync(method, path, body, "kim:Abc1234!")).Status));

        // Of two writers who read the same record, one is told.
        var tag = (await node.SendAsync("GET", "/Dog/1")).Header("ETag")!;
        var writers = await Task.WhenAll(Enumerable.Range(0, 8).Select(age => node.SendAsync("PATCH", "/Dog/1", $"{{\"age\":{age}}}", "admin:Abc1234!", "application/json", ("If-Match", tag))));
        Assert.Equal(1, writers.Count(answer => answer.Status == 204));
        Assert.Equal(7, writers.Count(answer => answer.Status == 412));
        Assert.Equal(304, (await node.SendAsync("GET", "/Dog/1", (string?)null, "admin:Abc1234!", "application/json", ("If-None-Match", $"\"zz\", {(await node.SendAsync("GET", "/Dog/1")).Header("ETag")}"))).Status);
    }

    [Fact]
    public async Task A_search_should_say_how_it_found_its_records()
    {
        await using var node = await RestNode.StartAsync("127.0.50.32", "type Dog @table @export { id: ID @primaryKey name: String @indexed age: Int }");
        foreach (var id in (int[])[1, 2, 3]) await node.DoAsync("PUT", $"/Dog/{id}", $$"""{"age":{{id}},"name":"Rex"}""");
        foreach (var (query, said) in ((string, string)[])
            [("name=Rex", "index name, 3 records read"), ("age=2", "whole table, 3 records read"), ("name=Rex&limit(1)", "index name, 1 records read"), ("sort(-age)", "whole table, sorted in memory, 3 records read")])
            Assert.EndsWith($", search;desc=\"{said}\"", (await node.DoAsync("GET", $"/Dog/?{query}")).Header("Server-Timing")!, StringComparison.Ordinal);
    }

    private static string Sorted(string json) => System.Text.Json.Nodes.JsonNode.Parse(json)!.ToJsonString();
}
