using System.Net.WebSockets;
using System.Text;
using Harper.Core.Mqtt;
using Harper.Tests.Host;
using Harper.Tests.Mqtt;
using Harper.Tests.Support;
using MQTTnet.Packets;
using Npgsql;
using Xunit;

namespace Harper.Tests.SignIn;

/// <summary>One connection of each kind that outlasts a request, all with one token. Each must show the parcel as the customers' role sees it.</summary>
internal sealed class OpenRoads(SignInCluster cluster, TestNode node, string token) : IDisposable
{
    private readonly List<IDisposable> _open = [];
    private readonly List<Func<Task>> _ends = [];

    public static MqttConnectPacket Hello(string token) =>
        new() { ClientId = "", Username = "anybody", Password = Encoding.UTF8.GetBytes(token), CleanSession = true };

    public static void AssertShown(string? text) => Assert.True(text is not null && text.Contains("fragile") && !text.Contains("cost"), text);

    public async Task OpenAsync()
    {
        await EventsAsync("9926/Parcel/p", null);
        await EventsAsync("9925/", new { operation = "search_by_value", table = "Parcel", attribute = "id", value = "p", get_attributes = (string[])["*"] });
        await SocketAsync();
        await MqttAsync();
        await PostgresAsync();
        await ShortWayAsync(9926, $"GET /Depot/p HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {token}\r\n\r\n", 404);
        await ShortWayAsync(9925, RawClient.Request("""{"operation":"search_by_id","table":"Depot","get_attributes":["*"],"ids":["p"]}""", $"Bearer {token}"), 200);
    }

    public async Task AssertEndedAsync()
    {
        foreach (var end in _ends) await end().WaitAsync(Wait.Deadline);
    }

    public void Dispose() => _open.ForEach(one => one.Dispose());

    private async Task EventsAsync(string place, object? posted)
    {
        var answer = Keep(await cluster.SendAsync(node, token, place, "text/event-stream", posted));
        var lines = Keep(new StreamReader(await answer.EnsureSuccessStatusCode().Content.ReadAsStreamAsync()));
        var line = "";
        while (line?.StartsWith("data:", StringComparison.Ordinal) == false) line = await lines.ReadLineAsync().WaitAsync(Wait.Deadline);
        AssertShown(line);
        _ends.Add(async () => Assert.Contains("no longer holds", await lines.ReadToEndAsync()));
    }

    private async Task SocketAsync()
    {
        var (socket, buffer) = (Keep(new ClientWebSocket()), new byte[4096]);
        socket.Options.AddSubProtocol($"harper.bearer.{token}");
        socket.Options.AddSubProtocol("harper");
        await socket.ConnectAsync(new Uri($"ws://{node.Address}:9926/Parcel/p"), default);
        Assert.Equal("harper", socket.SubProtocol);
        AssertShown(Encoding.UTF8.GetString(buffer, 0, (await socket.ReceiveAsync(buffer, default).WaitAsync(Wait.Deadline)).Count));
        _ends.Add(async () =>
        {
            while (socket.CloseStatus is null) await socket.ReceiveAsync(buffer, default);
            Assert.Contains("no longer holds", socket.CloseStatusDescription);
        });
    }

    private async Task MqttAsync()
    {
        var client = Keep(await MqttProbe.ConnectAsync(node.Address, Hello(token)));
        await client.SubscribeAsync("Parcel/p");
        AssertShown(MqttProbe.TextOf(await client.HearAsync()));
        _ends.Add(async () => Assert.Equal(MqttReason.NotAuthorized, await client.EndAsync()));
    }

    private async Task PostgresAsync()
    {
        var connection = Keep(new NpgsqlConnection(
            $"Host={node.Address};Database=data;Username=admin;Password={token};Pooling=false;Timeout=60;Gss Encryption Mode=Disable"));
        await connection.OpenAsync();
        var read = Keep(new NpgsqlCommand("SELECT note FROM \"Parcel\" WHERE id = 'p' AND current_user <> 'admin'", connection));
        AssertShown((string?)await read.ExecuteScalarAsync());
        _ends.Add(async () => Assert.Equal("28000", (await Assert.ThrowsAsync<PostgresException>(read.ExecuteScalarAsync)).SqlState));
    }

    /// <summary>The short way serves only roles that see whole records, so it asks for a key of another table.</summary>
    private async Task ShortWayAsync(int port, string request, int status)
    {
        var client = Keep(await RawClient.ConnectAsync(node.Address, port));
        Assert.Equal(status, (await client.PrepareAsync(request)).Status);
        _ends.Add(async () => Assert.Equal(401, (await client.AskAsync(request)).Status));
    }

    private T Keep<T>(T opened)
        where T : IDisposable
    {
        _open.Add(opened);
        return opened;
    }
}
