using System.Text.Json;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.RowRules;

/// <summary>Two nodes on which Ann and Bob have only their own rows: of <c>Doc</c> by their role, and of the other tables by the schema.</summary>
[CollectionDefinition(nameof(RuledShop))]
public sealed class RuledShop : IAsyncLifetime, ICollectionFixture<RuledShop>
{
    public const string Own = """@rows(read: "owner = $user")""", Fields = "id: ID @primaryKey  owner: String @indexed  n: Int";

    private const string Schema = $$"""
        type Doc @table @export { {{Fields}}  text: String  shelfId: ID @indexed }
        type Shelf @table @export { id: ID @primaryKey  docs: [Doc] @relationship(to: "shelfId") }
        type Live @table @export {{Own}} { {{Fields}} }
        type Far @table @export {{Own}} @residency(copies: 1) { {{Fields}} }
        type Bare @table { id: ID @primaryKey }
        type Copy @table {{Own}} { {{Fields}} }
        type Kept @table {{Own}} { {{Fields}} }
        """;

    private const string Code = """
        import { EventEmitter } from 'node:events';
        const AsyncFunction = (async () => {}).constructor;
        export class Run extends Resource {
          allowCreate() { return true; }
          async post(code) { return (await new AsyncFunction('Doc', code)(tables.Doc)) ?? null; }
        }
        export class Open extends tables.Live {
          allowRead() { return true; }
        }
        tables.Bare.sourcedFrom({ get: (id) => tables.Doc.get(id) });
        tables.Kept.sourcedFrom({ get: (id) => ({ owner: id }) });
        globalThis.bus = new EventEmitter();
        tables.Copy.sourcedFrom({ get: (id, context) => ((context.noCacheStore = id.startsWith('shy')), { owner: id.replace('shy ', '') }), put() {} });
        """;

    private static readonly string[] Tables = ["Doc", "Shelf", "Live", "Far", "Copy"];

    public RuledShop()
    {
        var prefix = Loopback.TakePrefix();
        string[] flags = ["--JAVASCRIPT_MAXISOLATES", "1", "--MQTT_NETWORK_PORT", "1883", "--POSTGRES_PORT", "5432"];
        (Node, Peer) = (new ComponentNode(prefix + ".1", flags), new ComponentNode(prefix + ".2", flags));
    }

    internal ComponentNode Node { get; }

    internal ComponentNode Peer { get; }

    public static object Rights(object? rows) =>
        new { read = true, insert = true, update = true, delete = true, attribute_permissions = Array.Empty<object>(), rows };

    public static object Role(string table, object? rows) => new { data = new { tables = new Dictionary<string, object> { [table] = Rights(rows) } } };

    public Task<string> AskAsync(object operation, string user = "ann") => Node.AskAsync("/", "POST", JsonSerializer.Serialize(operation), user, 9925);

    public Task PutAsync(string table, params object[] records) => Node.DoAsync(new { operation = "upsert", table, records });

    public Task DeleteAsync(string table, params string[] ids) => Node.DoAsync(new { operation = "delete", table, ids });

    public async ValueTask InitializeAsync()
    {
        await Task.WhenAll(Node.StartAsync(), Peer.StartAsync());
        await Node.DoAsync(new Application { ["schema.graphql"] = Schema, ["resources.js"] = Code }.Deployment("shop"));
        await Peer.DoAsync(new Application { ["schema.graphql"] = Schema }.Deployment("shop"));
        await Peer.JoinAsync(Node);
        await PutAsync("Shelf", new { id = "s" });

        // Enough rows for scans in blocks. Ann has three of them.
        await PutAsync("Doc", [.. Enumerable.Range(0, 6000).Select(n =>
            new { id = $"d{n}", owner = n % 2000 == 7 ? "ann" : "bob", n, text = n % 2000 == 7 ? "mine" : "secret", shelfId = n < 10 ? "s" : null })]);
        var tables = Tables.ToDictionary(table => table, table => Rights(table == "Doc" ? new { read = "owner = $user", write = "n < 4000" } : null));
        string[] operations = ["standard_user", "read_audit_log", "get_conflicts", "table_digest", "read_log", "csv_url_load", "delete_records_before"];
        foreach (var node in (NodeAt[])[Node, Peer])
        {
            await node.DoAsync(new { operation = "add_role", role = "customer", permission = new { operations, data = new { tables } } });
            foreach (var username in (string[])["ann", "bob"])
                await node.DoAsync(new { operation = "add_user", role = "customer", username, password = SecuredNode.Password, active = true });
            await node.UntilInStepAsync(1);
        }
        await Wait.UntilAsync(() => new[] { Node, Peer }.All(node => node.Host.Data!.RoutedOf(node.Host.Databases!.Find(new("data"))!, new("Far"))
            is { IsProven: true, Routing.Filters: true, Layout.Nodes.Length: 2 }), "both nodes route Far");
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(Node.DisposeAsync().AsTask(), Peer.DisposeAsync().AsTask());
}
