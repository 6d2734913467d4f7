using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Host.Composition;
using Harper.Host.Configuration;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Mqtt;

/// <summary>One node with MQTT for all specs of a class, on a clock that they move.</summary>
public sealed class BrokerNode : IAsyncLifetime
{
    private const string Schema = """
        type Topic @table @export(name: "") { id: ID @primaryKey }
        type Sensor @table @export { id: ID @primaryKey, temp: Float, secret: String }
        type Quiet @table @export(mqtt: false) { id: ID @primaryKey }
        type Day @table @export { id: Date @primaryKey }
        type Aged @table @export { id: ID @primaryKey, made: Float @createdTime }
        type Line @table(database: "plant") @export(name: "plant/line") @sealed { id: Int @primaryKey, speed: Int }
        """;

    private readonly TestAuthority _authority = new();
    private HarperHost _host = null!;

    public BrokerNode() => Node = new LocalNode(Address);

    public string Address { get; } = $"{Loopback.TakePrefix()}.1";

    /// <summary>The folder and the client of the node.</summary>
    internal TestNode Node { get; }

    internal MovedClock Clock { get; } = new();

    internal IDatabaseHandle Data => _host.Databases!.Find(DatabaseName.Data)!;

    internal static void GiveSchema(TestNode node, string schema = Schema) =>
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(node.Root, "components", "app")).FullName, "schema.graphql"), schema);

    public async ValueTask InitializeAsync()
    {
        GiveSchema(Node);
        Node.GiveKey();
        var environment = HostProcess.EnvironmentOf(Node,
        [
            ("MQTT_NETWORK_PORT", "1883"), ("MQTT_NETWORK_SECUREPORT", "8883"), ("MQTT_NETWORK_MTLS", "true"), ("MQTT_MAXPACKETSIZE", "2M"),
            ("MQTT_MAXSUBSCRIPTIONS", "8"), ("LOGGING_STDSTREAMS", ""),
        ]);
        _host = await HarperHost.StartAsync(new HarperConfigLoader(environment, []) { Clock = Clock }, TextWriter.Null, TextWriter.Null, default);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        await Node.DisposeAsync();
    }

    /// <summary>Adds a user with a role of its name, which has these rights on the table Sensor.</summary>
    internal async Task AddUserAsync(string name, bool read = true, bool write = false, bool insert = false, string[]? attributes = null)
    {
        var listed = (attributes ?? []).Select(attribute => new { attribute_name = attribute, read, insert, update = write });
        var sensor = new { read, insert, update = write, delete = false, attribute_permissions = listed };
        await Node.CallAsync(new { operation = "add_role", role = name, permission = new { data = new { tables = new { Sensor = sensor } } } });
        await Node.CallAsync(new { operation = "add_user", username = name, password = SecuredNode.Password, role = name, active = true });
    }

    internal async Task<string> AlarmsAsync() =>
        (await Node.CallAsync(new { operation = "cluster_status" })).TryGetProperty("alarms", out var all) ? string.Join('\n', all.EnumerateArray()) : "";

    /// <summary>A certificate for a user, from an authority by which the node believes clients.</summary>
    internal async Task<IssuedCertificate> CertifyAsync(string user)
    {
        string[] uses = ["mqtt"];
        await Node.CallAsync(new { operation = "add_certificate", name = "devices", certificate = _authority.Pem, is_authority = true, uses });
        return _authority.Issue(user);
    }
}
