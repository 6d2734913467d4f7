using System.Text;
using Xunit;

namespace Harper.Tests.Rest;

/// <summary>Proves R-DAT-07 between paths and operations: what one of them names, the other finds.</summary>
public sealed class RestKeySpecs
{
    private const string Schema = """
        type KAny @table @export { id: Any @primaryKey v: Int }
        type KID @table @export { id: ID @primaryKey v: Int }
        type KInt @table @export { id: Int @primaryKey v: Int }
        type KBigInt @table @export { id: BigInt @primaryKey v: Int }
        type KDate @table @export { id: Date @primaryKey v: Int }
        """;

    [Fact]
    public async Task A_key_should_be_the_same_in_a_path_and_in_an_operation()
    {
        await using var node = await RestNode.StartAsync("127.0.50.2", Schema);
        foreach (var (table, path, sent, shown) in ((string, string, string, string)[])
        [
            ("KAny", "2", "2", "2"), ("KAny", "a/b", "\"a/b\"", "\"a/b\""), ("KID", "2", "2", "\"2\""), ("KInt", "2", "2", "2"),
            ("KBigInt", "12345678901234567", "12345678901234567", "12345678901234567"), ("KBigInt", "12345678901234568", "12345678901234568", "12345678901234568"),
            ("KDate", "2024-03-10T02:30:00Z", "\"2024-03-10T02:30:00.000Z\"", "\"2024-03-10T02:30:00.000Z\""),
        ])
        {
            await node.DoAsync("PUT", $"/{table}/{path}", """{"v":1}""");
            await CallAsync(node, $$"""{"operation":"update","table":"{{table}}","records":[{"id":{{sent}},"v":2}]}""");
            Assert.Equal($$"""{"id":{{shown}},"v":2}""", await node.ReadAsync($"/{table}/{path}"));
            Assert.Equal($$"""[{"id":{{shown}}}]""", await CallAsync(node, $$"""{"operation":"search_by_id","table":"{{table}}","ids":[{{sent}}],"get_attributes":["id"]}"""));
        }

        // A neighbour that is gone is not answered for by the one that is there.
        await node.DoAsync("DELETE", "/KBigInt/12345678901234567");
        Assert.Equal(404, (await node.SendAsync("GET", "/KBigInt/12345678901234567")).Status);
        Assert.Equal("""{"id":12345678901234568,"v":2}""", await node.ReadAsync("/KBigInt/12345678901234568"));
    }

    private static async Task<string> CallAsync(RestNode node, string operation) =>
        Encoding.UTF8.GetString(await node.Server.CallAsync(Encoding.UTF8.GetBytes(operation), "application/json"));
}
