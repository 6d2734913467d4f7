using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.RowRules;

/// <summary>On a node without rules by row, code works for all its callers alike.</summary>
public sealed class UnruledCodeSpecs
{
    private const string Code = """
        import { EventEmitter } from 'node:events';
        const bus = new EventEmitter();
        let written;
        export class Bus extends Resource {
          allowRead() { return true; }
          async *connect() {
            bus.on('note', (id) => (written = tables.Log.put(id, { id })));
            yield { type: 'note', id: 'listening' };
            await new Promise(() => {});
          }
          async post({ id, fails }) {
            bus.emit('note', id);
            await written;
            if (fails) throw new Error('undone');
          }
        }
        """;

    [Fact]
    public async Task A_listener_of_a_connection_should_write_in_the_transaction_of_the_request_that_emits()
    {
        await using var node = await new ComponentNode(Loopback.TakePrefix() + ".1", "--JAVASCRIPT_MAXISOLATES", "1").StartAsync();
        await node.DoAsync(new Application { ["schema.graphql"] = "type Log @table @export { id: ID @primaryKey }", ["resources.js"] = Code }.Deployment("bus"));
        await node.DoAsync(new { operation = "add_role", role = "guest", permission = RuledShop.Role("Log", null) });
        await node.DoAsync(new { operation = "add_user", username = "ann", password = SecuredNode.Password, role = "guest", active = true });
        using var events = await RuledSubscriberSpecs.Events.OpenAsync(node, "/Bus/");
        Assert.Equal("note listening", await events.NextAsync());

        Assert.StartsWith("500", await node.AskAsync("/Bus/", "POST", """{"id":"undone","fails":true}"""));
        Assert.StartsWith("20", await node.AskAsync("/Bus/", "POST", """{"id":"kept"}"""));
        Assert.Equal("""200 [{"id":"kept"}]""", await node.AskAsync("/Log/"));
    }
}
