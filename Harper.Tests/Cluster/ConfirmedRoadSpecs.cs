using System.Text.Json;
using Harper.Core.Identity;
using Harper.Tests.Components;
using Harper.Tests.Host;
using Harper.Tests.Mqtt;
using Harper.Tests.Support;
using MQTTnet.Packets;
using MQTTnet.Protocol;
using Npgsql;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary><c>replication.confirmation</c> holds on every road, from a node's first start.</summary>
[Slow]
public sealed class ConfirmedRoadSpecs : IAsyncDisposable
{
    private const string TooFew = "Cannot confirm replication to more nodes (1) than replicate 'data.Parcel' (0)", Taken = "taken";

    private const string Schema = """
        type Parcel @table @export { id: ID @primaryKey  note: String }
        type Copy @table @export { id: ID @primaryKey }
        type Own @table(replicate: false) @export { id: ID @primaryKey }
        """;

    private const string Code = """
        const AsyncFunction = (async () => {}).constructor;
        tables.Copy.sourcedFrom({ get: (id) => ({ id }) });
        export class Run extends Resource {
          allowCreate() { return true; }
          async post(code) { await new AsyncFunction(code)(); return null; }
        }
        """;

    private readonly ComponentNode _node, _peer;

    public ConfirmedRoadSpecs()
    {
        var prefix = Loopback.TakePrefix();
        _node = new(prefix + ".1", "--REPLICATION_CONFIRMATION=1", "--MQTT_NETWORK_PORT=1883", "--POSTGRES_PORT=5432", "--JAVASCRIPT_MAXISOLATES=1");
        _peer = new(prefix + ".2", "--REPLICATION_CONFIRMATION=1");
    }

    /// <summary>Each writes to the table, and gives the answer in words.</summary>
    private (string Name, Func<Task<string>> Write)[] Roads =>
    [
        ("an operation", () => _node.TryAsync(Upsert("operation"))),
        ("a transaction", () => _node.TryAsync(new { operation = "transaction", operations = new[] { Upsert("transaction") } })),
        ("SQL", () => _node.TryAsync(new { operation = "sql", sql = "INSERT INTO Parcel (id) VALUES ('sql')" })),
        ("a message", () => _node.TryAsync(new { operation = "publish", table = "Parcel", messages = new[] { new { value = new { note = "hello" } } } })),
        ("REST", () => _node.AskAsync("/Parcel/rest", "PUT", "{}")),
        ("a user who asks for fewer", () => _node.AskAsync("/Parcel/ann", "PUT", "{}", "ann", headers: ("X-Replicate-To", "confirm=0"))),
        ("JavaScript", () => RunAsync("await tables.Parcel.put('script', {})")),
        ("code that asks for fewer for another write",
            () => RunAsync("await tables.Parcel.put('x', {}, { replicatedConfirmation: 0 }); await tables.Parcel.put('y', {})")),
        ("a load", () => _node.JobAsync(new { operation = "csv_data_load", table = "Parcel", data = "id,note\nload,x" })),
        ("PostgreSQL", PostgresAsync),
    ];

    public async ValueTask DisposeAsync() => await Task.WhenAll(_node.DisposeAsync().AsTask(), _peer.DisposeAsync().AsTask());

    [Fact]
    public async Task Writes_should_be_refused_until_the_cluster_has_formed_and_then_be_confirmed_before_their_answers()
    {
        await Task.WhenAll(_node.StartAsync(), _peer.StartAsync());
        await FurnishAsync();
        var furnished = OwnVersion();
        foreach (var (name, write) in Roads)
        {
            var answer = await write();
            Assert.True(answer.Contains(TooFew, StringComparison.Ordinal), $"{name}: {answer}");
        }

        Assert.Equal(MqttDisconnectReasonCode.ServerBusy, Assert.IsType<MqttDisconnectPacket>(await PublishAsync()).ReasonCode);
        Assert.Equal(furnished, OwnVersion());

        using var connection = await RawClient.ConnectAsync(_node.Address);
        await WhatNeedsNoPeerIsTakenAsync(connection);

        await _peer.JoinAsync(_node);
        await Task.WhenAll(_node.UntilInStepAsync(1), _peer.UntilInStepAsync(1));
        foreach (var (name, write) in Roads) await AssertConfirmedAsync(name, write);
        await AssertConfirmedAsync("MQTT", async () => $"{await PublishAsync()}");
        await AssertConfirmedAsync("the short way", async () => (await connection.PrepareAsync(Request(Upsert("short")))).Body);
        await _node.RefusesAsync(Upsert("more", confirmations: 2), 400, "more nodes (2)");
    }

    private static object Upsert(string id) => new { operation = "upsert", table = "Parcel", records = new[] { new { id } } };

    private static object Upsert(string id, int confirmations) =>
        new { operation = "upsert", table = "Parcel", replicatedConfirmation = confirmations, records = new[] { new { id } } };

    private static string Request(object operation) => RawClient.Request(JsonSerializer.Serialize(operation));

    /// <summary>Tables, users and the records of an application's files need no peer, or no cluster could be set up.</summary>
    private async Task FurnishAsync()
    {
        await _node.DoAsync(new Application
        {
            ["config.yaml"] = "rest: true\ngraphqlSchema:\n  files: schema.graphql\njsResource:\n  files: resources.js\ndataLoader:\n  files: seed.json\n",
            ["schema.graphql"] = Schema,
            ["resources.js"] = Code,
            ["seed.json"] = """{"table":"Parcel","records":[{"id":"seed"}]}""",
        }.Deployment("post"));
        Assert.StartsWith("200 ", await _node.AskAsync("/Parcel/seed"), StringComparison.Ordinal);
        var rights = new { read = true, insert = true, update = true, delete = true, attribute_permissions = Array.Empty<object>() };
        await _node.DoAsync(new { operation = "add_role", role = "clerk", permission = new { data = new { tables = new { Parcel = rights } } } });
        await _node.DoAsync(new { operation = "add_user", role = "clerk", username = "ann", password = SecuredNode.Password, active = true });
    }

    private async Task WhatNeedsNoPeerIsTakenAsync(RawClient connection)
    {
        Assert.Equal("204", await _node.AskAsync("/Own/local", "PUT", "{}"));
        Assert.Equal("""200 {"id":"cached"}""", await _node.AskAsync("/Copy/cached"));
        Assert.Equal("204", await _node.AskAsync("/Parcel/header", "PUT", "{}", headers: ("X-Replicate-To", "*;confirm=0")));
        Assert.Equal("204", await RunAsync("await tables.Parcel.put('code', {}, { replicatedConfirmation: 0 })"));
        Assert.Equal(200, (await connection.PrepareAsync(Request(Upsert("fewer", confirmations: 0)))).Status);
        Assert.Equal(400, (await connection.AskAsync(Request(Upsert("unsaid")))).Status);
    }

    private async Task AssertConfirmedAsync(string road, Func<Task<string>> write)
    {
        var (before, answer) = (OwnVersion(), await write());
        var confirmed = _node.Host.Databases!.Find(DatabaseName.Data)!.Streams!.ConfirmedBy(new NodeName(_peer.Address));
        Assert.True(OwnVersion() > before && confirmed >= OwnVersion(), $"{road}: {answer}");
    }

    private double OwnVersion() => _node.Host.Databases!.Find(DatabaseName.Data)!.Engine.Positions.Through[new NodeName(_node.Address)];

    private Task<string> RunAsync(string code) => _node.AskAsync("/Run/", "POST", JsonSerializer.Serialize(code));

    private async Task<MqttPacket?> PublishAsync()
    {
        using var client = await MqttProbe.ConnectAsync(_node.Address);
        var publish = MqttProbe.Message("Parcel/mqtt", "{}", retain: true);
        publish.PacketIdentifier = 1;
        await client.SendAsync(publish);
        return await client.ReadAsync();
    }

    private async Task<string> PostgresAsync()
    {
        await using var connection = new NpgsqlConnection(
            $"Host={_node.Address};Database=data;Username=admin;Password={SecuredNode.Password};Pooling=false;Timeout=60;Gss Encryption Mode=Disable");
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        await using var insert = new NpgsqlCommand("INSERT INTO \"Parcel\" (id) VALUES ('postgres')", connection);
        return (await Record.ExceptionAsync(() => insert.ExecuteNonQueryAsync(TestContext.Current.CancellationToken)))?.Message ?? Taken;
    }
}
