using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>A put replaces its record, so an addition in it can begin a counter, but has nothing to add to.</summary>
[Collection(nameof(WritingNode))]
public sealed class PutAdditionSpecs(WritingNode node)
{
    private const string Addition = """{"v":{"__op__":"add","value":2}}""";

    [Fact]
    public async Task An_addition_in_a_put_should_begin_a_counter_and_be_refused_for_a_stored_one_whoever_sends_it()
    {
        object[] attributes = [new { attribute_name = "v", read = true, insert = true, update = true }];
        var rights = new { read = true, insert = true, update = true, delete = false, attribute_permissions = attributes };
        await node.Node.DoAsync(new { operation = "add_role", role = "counter", permission = new { data = new { tables = new { Loose = rights } } } });
        await node.Node.DoAsync(new { operation = "add_user", role = "counter", username = "counter", password = SecuredNode.Password, active = true });
        foreach (var user in (string[])["admin", "counter"])
        {
            Assert.Equal("204", await node.Node.AskAsync($"/Loose/of-{user}", "PUT", Addition, user));
            await node.Node.AskAsync($"/Loose/of-{user}", "PATCH", Addition, user);
            Assert.Matches("^400 .*cannot add to 'v'.*patch", await node.Node.AskAsync($"/Loose/of-{user}", "PUT", Addition, user));
            Assert.Equal("4", await node.ReadAsync($"/Loose/of-{user}.v"));
        }
    }

    [Fact]
    public async Task A_put_of_code_should_not_add_to_what_its_own_transaction_has_written() => Assert.Matches(
        "^400 .*cannot add to 'v'", await node.RunAsync($"await tables.Loose.put('twice', {{ v: 5 }}); await tables.Loose.put('twice', {Addition})"));
}
