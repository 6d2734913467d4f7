using System.Text;
using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Mqtt;
using Harper.Tests.Components;
using Harper.Tests.Mqtt;
using Harper.Tests.Postgres;
using Harper.Tests.Support;
using MQTTnet.Packets;
using Xunit;

namespace Harper.Tests.Replicas;

/// <summary>Every API tells its client to try again when a replica cannot answer, and never reports rows or tables as absent.</summary>
[Slow]
public sealed class EveryApiSpecs : IAsyncDisposable
{
    private const string Select = "SELECT note FROM data.dog", Busy = nameof(MqttReason.ServerBusy);

    private static readonly object Sql = new { operation = "sql", sql = Select };

    private readonly LinkedNodes<LocalNode> _nodes = new((address, settings) => new LocalNode(address, settings));
    private readonly List<string> _wrong = [];

    private LocalNode Node => _nodes[0];

    private NodeAt Api => new(Node.Address);

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();

    [Fact]
    public async Task An_incomplete_replica_should_refuse_on_every_API()
    {
        using var postgres = await StartAsync();
        var peer = _nodes.Start();
        await _nodes.JoinAllAsync();
        await peer.StopAsync();
        await Wait.UntilAsync(async () => (await SyncAsync()).Contains("\"taken\"", StringComparison.Ordinal), "the node serves");
        foreach (var name in (DatabaseName[])[DatabaseName.Data, DatabaseName.Mqtt])
            await Node.Databases.Find(name)!.CommitAsync(new CommitRequest.Positions([new PositionUpdate.RowsLost()]));

        await ReadEverywhereAsync(postgres, "is incomplete");
        foreach (var sql in (string[])["SELECT * FROM unseen", "INSERT INTO data.unseen VALUES (1)"]) Expect(sql, await postgres.AskAsync(sql), "57P03");
        foreach (var operation in (string[])["insert", "upsert", "update"])
            Expect(operation, await Api.TryAsync(new { operation, table = "unseen", records = (object[])[new { id = 1 }] }), "503", "is incomplete");
        Expect("delete", await Api.TryAsync(new { operation = "delete", table = "unseen", ids = (int[])[1] }), "503", "is incomplete");
        foreach (var operation in (string[])["describe_table", "drop_table"])
            Expect(operation, await Api.TryAsync(new { operation, table = "unseen" }), "503", "is incomplete");
        Expect("a complete database", await Api.TryAsync(new { operation = "delete", database = "other", table = "unseen", ids = (int[])[1] }), "404");
        Expect("a name in a complete database", await postgres.AskAsync("SELECT * FROM other.unseen"), "42P01");
        Expect("add_role", await Api.TryAsync(RoleFor("add_role", "data")), "503", "is incomplete");
        Expect("alter_role", await Api.TryAsync(RoleFor("alter_role", "data")), "503", "is incomplete");
        Expect("a role for a complete database", await Api.TryAsync(RoleFor("add_role", "other")), "400", "does not exist");
        var application = new Application { ["config.yaml"] = "roles: {files: roles.yaml}", ["roles.yaml"] = "vet: {data: {unseen: {read: true}}}" };
        Expect("roles.yaml", await Api.TryAsync(application.Deployment("clinic")), "503", "is incomplete");
        Expect("offline sync", await SyncAsync(), "503");
        Expect("stored session", await ResumeAsync(), Busy);
        Expect("shared subscription", await SubscribeAsync("$share/all/dog/#"), Busy);
        Assert.True(_wrong.Count == 0, string.Join('\n', _wrong));

        // A subscriber waits for its retained message.
        using var subscriber = await MqttProbe.ConnectAsync(Node.Address);
        await subscriber.SubscribeAsync("dog/100");
        await subscriber.SendAsync(MqttPingReqPacket.Instance);
        Assert.IsType<MqttPingRespPacket>(await subscriber.ReadAsync());
        foreach (var database in (string[])["data", DatabaseName.Mqtt.Value]) await Node.CallAsync(new { operation = "accept_data_loss", database });
        Assert.Equal("dog/100", (await subscriber.HearAsync()).Topic);
        Assert.Equal("Success True", await ResumeAsync());
    }

    [Fact]
    public async Task A_node_that_has_not_reached_its_cluster_yet_should_deny_no_table()
    {
        await _nodes.Start().WaitUntilAnsweringAsync();
        await Node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        await Node.StopAsync();
        var joining = _nodes.Start(
            ("POSTGRES_PORT", "5432"), ("MQTT_NETWORK_PORT", "1883"), ("HDB_LEADER_URL", CuttableLinks.UrlOf(Node.Address)),
            ("HDB_LEADER_USERNAME", "admin"), ("HDB_LEADER_PASSWORD", SecuredNode.Password));
        await joining.UntilLoggedAsync("Waiting for");

        var api = new NodeAt(joining.Address);
        using var postgres = await PgProbe.LogInAsync(joining.Address);
        foreach (var sql in (string[])[Select, "INSERT INTO dog VALUES (1)", "SELECT * FROM pg_tables"]) Expect(sql, await postgres.AskAsync(sql), "57P03");
        Task<string>[] requests =
        [
            api.TryAsync(Sql), api.TryAsync(new { operation = "describe_table", table = "dog" }), api.AskAsync("/dog/1"),
            api.TryAsync(RoleFor("add_role", "data")),
        ];
        foreach (var answer in await Task.WhenAll(requests)) Expect("HTTP", answer, "503");
        Expect("MQTT", await SubscribeAsync("dog/#", joining), Busy);

        await Node.StartAgainAsync();
        await joining.WaitUntilAnsweringAsync();
        Assert.True(_wrong.Count == 0, string.Join('\n', _wrong));
        await Wait.UntilAsync(async () => (await postgres.AskAsync("SELECT * FROM unseen")).Contains("42P01"), "the node knows all tables");
    }

    [Fact]
    [RaisesAlarm("is closed on this node")]
    public async Task A_closed_database_should_be_absent_on_no_API()
    {
        using var postgres = await StartAsync();
        var directory = (DatabaseDirectory)Node.Databases;
        directory.Close(DatabaseName.Data, "its files are being repaired");
        directory.Remove(DatabaseName.Data);

        await ReadEverywhereAsync(postgres, "closed");
        Expect("retained message", await SubscribeAsync("dog/100"), Busy, "closed");
        Expect("describe_all", await Api.TryAsync(new { operation = "describe_all" }), "503", "closed");
        Expect("drop_database", await Api.TryAsync(new { operation = "drop_database", database = "data" }), "503");
        var builder = new { operation = "add_role", role = "builder", permission = new { structure_user = (string[])["data"] } };
        Expect("structure_user", await Api.TryAsync(builder), "503", "closed");
        Expect("catalog", await postgres.AskAsync("SELECT count(*) FROM pg_class"), "57P03");
        Expect("offline sync", await SyncAsync(), "503");
        Expect("wildcard", await SubscribeAsync("#"), Busy);
        Expect("publish", await PublishAsync("dog/1"), Busy);
        Expect("publish elsewhere", await PublishAsync("cat/1"), "Success");
        using var other = await PgProbe.LogInToAsync(Node.Address, "other");
        Expect("tables of all databases", await other.AskAsync("SELECT * FROM information_schema.tables"), "57P03");
        await other.RowsAsync("SELECT nspname FROM pg_namespace");
        Expect("a catalog that drivers need", string.Concat(other.Notices), "WARNING", "'data' is closed");
        Expect("alarm", await Api.TryAsync(new { operation = "cluster_status" }), "is closed on this node");
        using var late = await PgProbe.ConnectAsync(Node.Address);
        Expect("login", await late.SendAsync(PgProbe.Greeting("admin", "data"), PgProbe.Message('p', SecuredNode.Password)), "57P03");
        Assert.True(_wrong.Count == 0, string.Join('\n', _wrong));
    }

    [Fact]
    [RaisesAlarm("has corrupt files")]
    public async Task A_damaged_block_should_be_named_on_every_API()
    {
        using var postgres = await StartAsync();
        Node.Databases.Find(DatabaseName.Data)!.Engine.Compact();
        var files = new DirectoryInfo(Path.Combine(Node.Root, "database", "data")).GetFiles();
        foreach (var file in files.Where(file => file is { Extension: ".sst" or ".blob", Length: > 50_000 }))
        {
            using var handle = File.OpenHandle(file.FullName, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            RandomAccess.Write(handle, new byte[file.Length * 3 / 4], 0);
        }

        await ReadEverywhereAsync(postgres, "damaged");
        Expect("retained message", await SubscribeAsync("dog/100"), Busy, "damaged");
        await Wait.UntilAsync(
            async () => (await Api.TryAsync(new { operation = "cluster_status" })).Contains("has corrupt files", StringComparison.Ordinal),
            "the node raises an alarm");
        Assert.True(_wrong.Count == 0, string.Join('\n', _wrong));
    }

    [Fact]
    public async Task A_database_that_could_not_be_created_should_not_count_as_closed()
    {
        await _nodes.Start().WaitUntilAnsweringAsync();
        File.WriteAllText(Path.Combine(Node.Root, "database", "blocked"), "");

        await Api.RefusesAsync(new { operation = "create_database", database = "blocked" }, 500, "cannot be opened");
        await Api.DoAsync(new { operation = "create_database", database = "other" });

        Assert.Empty(Node.Databases.Closed);
    }

    private static string TextOf(MqttPacket? packet) => packet is MqttDisconnectPacket end ? $"{end.ReasonCode} {end.ReasonString}" : $"{packet}";

    private static object RoleFor(string operation, string database)
    {
        var unseen = new { read = true, insert = false, update = false, delete = false, attribute_permissions = Array.Empty<object>() };
        var permission = new Dictionary<string, object> { [database] = new { tables = new { unseen } } };
        return new { operation, id = "vet", role = "vet", permission };
    }

    private async Task ReadEverywhereAsync(PgProbe postgres, string cause)
    {
        object[] operations =
        [
            Sql,
            new { operation = "search_by_id", table = "dog", ids = (int[])[100], get_attributes = (string[])["*"] },
            new { operation = "export_records", format = "json", search_operation = Sql },
        ];
        foreach (var operation in operations) Expect($"{operation}", await Api.TryAsync(operation), "503", cause);
        foreach (var path in (string[])["/dog/100", "/dog/", "/Script/100"]) Expect(path, await Api.AskAsync(path), "503", cause);
        Expect("GraphQL", await Api.AskAsync("/graphql", "POST", """{"query":"{ dog { note } }"}"""), "503", "\"errors\"", cause);
        foreach (var sql in (string[])[Select, "COPY dog TO STDOUT"]) Expect(sql, await postgres.AskAsync(sql) + postgres.Complaint, "57P03", cause);

        var folder = Directory.CreateDirectory(Path.Combine(Node.Root, "exported")).FullName;
        Expect("export job", await Api.JobAsync(new { operation = "export_local", format = "json", path = folder, search_operation = Sql }), "ERROR", cause);
        Assert.Empty(Directory.GetFiles(folder));
    }

    private void Expect(string request, string answer, params string[] parts)
    {
        if (!parts.All(answer.Contains)) _wrong.Add($"{request}: {answer[..Math.Min(answer.Length, 200)]}");
    }

    private async Task<string> SubscribeAsync(string filter, LocalNode? node = null)
    {
        using var client = await MqttProbe.ConnectAsync((node ?? Node).Address);
        await client.SendAsync(new MqttSubscribePacket { PacketIdentifier = 1, TopicFilters = [new() { Topic = filter }] });
        var answer = await client.ReadAsync();
        var readsRecord = filter[^1] != '#' && answer is MqttSubAckPacket { ReasonCodes: [0] };
        return TextOf(readsRecord ? await client.ReadAsync() : answer);
    }

    private async Task<string> PublishAsync(string topic)
    {
        using var client = await MqttProbe.ConnectAsync(Node.Address);
        await client.SendAsync(MqttProbe.Message(topic, "{}", retain: true));
        return TextOf(await client.ReadAsync());
    }

    private async Task<string> ResumeAsync()
    {
        using var client = await MqttProbe.ConnectAsync(Node.Address, MqttProbe.Hello("durable", expiry: 600));
        if (client.Welcome.ReasonCode == 0) await client.LeaveAsync();
        return $"{client.Welcome.ReasonCode} {client.Welcome.IsSessionPresent}";
    }

    private async Task<string> SyncAsync()
    {
        var greeting = await PostAsync(new { tables = (string[])["dog"] });
        if (greeting[0] != '2') return greeting;
        var node = JsonElement.Parse(greeting[4..]).GetProperty("tables").GetProperty("dog").GetProperty("node");
        return await PostAsync(new { device = "phone", database = "data", node, round = 1, tag = "t", after = new { }, writes = Array.Empty<int>() });

        async Task<string> PostAsync(object body)
        {
            using var http = new HttpClient { DefaultRequestHeaders = { Authorization = NodeProcess.Basic("admin", SecuredNode.Password) } };
            using var content = new StringContent(JsonSerializer.Serialize(body), Encoding.UTF8, "application/vnd.harper.device");
            using var answer = await http.PostAsync($"http://{Node.Address}:9926/.well-known/harper-device", content);
            return $"{(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync()}";
        }
    }

    private async Task<PgProbe> StartAsync()
    {
        await _nodes.Start(("POSTGRES_PORT", "5432"), ("MQTT_NETWORK_PORT", "1883")).WaitUntilAnsweringAsync();
        await Api.DoAsync(new Application
        {
            ["config.yaml"] = "rest: true\ngraphql: true\ngraphqlSchema:\n  files: schema.graphql\njsResource:\n  files: resources.js\n",
            ["schema.graphql"] = """
                type cat @table(database: "other") @export { id: Int @primaryKey }
                type topic @table(database: "other") @export(name: "") { id: ID @primaryKey }
                type dog @table @export { id: Int @primaryKey note: String }
                """,
            ["resources.js"] = "export class Script extends Resource { get() { return Object.values(tables).find((one) => one.name === 'dog')?.get(100); } }",
        }.Deployment("dogs"));
        var records = Enumerable.Range(0, 400).Select(id => new { id, note = new Random(id).GetHexString(1000) });
        await Node.CallAsync(new { operation = "insert", table = "dog", records });
        await ResumeAsync();
        return await PgProbe.LogInAsync(Node.Address);
    }
}
