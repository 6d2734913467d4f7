using System.Net.Sockets;
using System.Text;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>Odd requests that version 0.1.0 answered rightly, and that its programs still send.</summary>
[Collection(nameof(WritingNode))]
public sealed class EarlierRequestSpecs(WritingNode node)
{
    [Fact]
    public async Task An_index_of_a_type_that_is_none_of_vectors_should_be_an_ordinary_one()
    {
        Assert.StartsWith("200", await node.CallAsync("""
            {"operation":"create_table","table":"Ranked","primary_key":"id",
             "attributes":[{"name":"age","indexed":{"type":"BTREE"}},{"name":"name","type":"String","indexed":{"type":"HNSW"}}]}
            """));
        await node.Node.DoAsync(WritingNode.Declaring("""type Hashed @table { id: ID @primaryKey  age: Int @indexed(type: "hash") }""").Deployment("hashed"));
        foreach (var (table, names) in new[] { ("Ranked", "age name"), ("Hashed", "age") })
        {
            var attributes = (await node.Node.DoAsync(new { operation = "describe_table", table }))["attributes"]!.AsArray();
            Assert.Equal(names, string.Join(' ', attributes.Where(one => one!["indexed"]?.ToJsonString() == "true").Select(one => one!["attribute"])));
        }
    }

    [Theory]
    [InlineData("""{"operation":"set_status","id":"primary","status":"on","replicated":true}""")]
    [InlineData("""{"operation":"list_users","replicated":true}""")]
    public async Task A_node_that_is_alone_should_be_all_nodes_to_the_flag_replicated(string operation) =>
        Assert.StartsWith("200", await node.CallAsync(operation));

    [Theory]
    [InlineData("Sec-WebSocket-Version: 8\r\n")]
    [InlineData("")]
    public async Task A_socket_of_an_older_draft_should_get_its_events(string version)
    {
        await node.AskAsync("PUT", "/Note/draft", """{"text":"heard"}""");
        using var client = new TcpClient();
        await client.ConnectAsync(node.Node.Address, 9926, TestContext.Current.CancellationToken);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(
            $"GET /Note/draft HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n{version}"
            + $"Authorization: {TestNode.Basic("admin", SecuredNode.Password)}\r\n\r\n"));
        using var answer = new StreamReader(client.GetStream(), Encoding.Latin1);
        using var late = new CancellationTokenSource(Wait.Deadline);
        Assert.StartsWith("HTTP/1.1 101", await answer.ReadLineAsync(late.Token));
        var (letters, heard) = (new char[1024], "");
        while (!heard.Contains("heard", StringComparison.Ordinal) && await answer.ReadAsync(letters, late.Token) is var count and > 0)
            heard += new string(letters, 0, count);
        Assert.Contains("\"text\":\"heard\"", heard, StringComparison.Ordinal);
    }
}
