using System.Text.Json;
using Harper.Client;
using Harper.Tests.Rest;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Messages;

/// <summary>A whole node in this process with tables and code to publish to. The user <c>narrow</c> may read and write only <c>text</c>.</summary>
public sealed class MessageNode : IAsyncLifetime
{
    private const string Schema = """
        type Chat @table @export { id: ID @primaryKey, text: String, level: Int, secret: String, changed: Float @updatedTime }
        type Topic @table @export(name: "") { id: ID @primaryKey }
        type Brief @table(database: "brief") @export { id: ID @primaryKey }
        """;

    private const string Code = """
        export class Say extends Resource {
          async post({ id, values, fails }) {
            for (const value of values) await tables.Chat.publish(id, value === 'bytes' ? Buffer.from([1, 2]) : value);
            if (fails) throw Object.assign(new Error('undone'), { statusCode: 400 });
          }
        }
        export class Last extends Resource {
          async post({ id, previousCount }) {
            const found = [];
            for await (const { type, value } of await tables.Chat.subscribe({ id, previousCount }))
              if (found.push(`${type} ${value.text}`) === previousCount) break;
            return found;
          }
        }
        export class Own extends tables.Chat {
          publish(...values) { return super.publish(...values); }
        }
        export class Guarded extends tables.Chat {
          allowUpdate(user, message) { return message.text !== 'rude'; }
        }
        """;

    internal RestNode Rest { get; } = new(new LocalNode($"{Loopback.TakePrefix()}.1"), Schema);

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(Rest.Server.Root, "components", "app", "resources.js"), Code);
        await Rest.StartAsync();
        var text = new { attribute_name = "text", read = true, insert = true, update = true };
        var chat = new { read = true, insert = true, update = true, delete = false, attribute_permissions = new[] { text } };
        await CallAsync(new { operation = "add_role", role = "narrow", permission = new { data = new { tables = new { Chat = chat } } } });
        await CallAsync(new { operation = "add_user", username = "narrow", password = SecuredNode.Password, role = "narrow", active = true });
    }

    public ValueTask DisposeAsync() => Rest.DisposeAsync();

    public HarperClient ClientOf(string user) => new($"http://{Rest.Server.Address}:9925", user, SecuredNode.Password);

    public Task<JsonElement> CallAsync(object operation) => Rest.Server.CallAsync(operation);

    /// <summary>Publishes to the table Brief, and trims the log of its database beyond that message.</summary>
    public async Task PublishAndTrimAsync(string id)
    {
        var place = (await CallAsync(new { operation = "read_messages", database = "brief", table = "Brief" })).GetProperty("place").GetString();
        await Rest.DoAsync("POST", $"/Brief/{id}?publish()", "0");
        var timestamp = DateTimeOffset.UtcNow.AddSeconds(1).ToUnixTimeMilliseconds();
        var job = (await CallAsync(new { operation = "delete_audit_logs_before", database = "brief", table = "Brief", timestamp })).GetProperty("job_id");
        await Wait.UntilAsync(
            async () => $"{await CallAsync(new { operation = "get_job", id = job })}".Contains("COMPLETE", StringComparison.Ordinal), "the log is trimmed");
        Assert.Equal(410, (await Rest.Server.RunAsync(new { operation = "read_messages", database = "brief", table = "Brief", after = place })).Status);
    }

    public Task<JsonElement> PublishAsync(string? id, params object[] values) =>
        CallAsync(new { operation = "publish", table = "Chat", messages = values.Select(value => new { id, value }) });
}
