using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Harper.Bench.Measure;
using Harper.Bench.Systems;

namespace Harper.Bench.Mqtt;

/// <summary>The CPU of a broker's process in microseconds, and its memory in MB.</summary>
internal sealed record MqttFigures(double Message, double Retained, double Delivery, double Idle);

/// <summary>Starts one broker on loopback, and measures it.</summary>
internal static class MqttRun
{
    public const int Subscribers = 100, IdleClients = 10_000;

    private const string Address = "127.0.0.2";

    private static readonly IPEndPoint Broker = new(IPAddress.Parse(Address), 1883);
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    public static MqttFigures Of(SystemUnderTest system, string folder, int publishes)
    {
        using var node = new BenchNode(system, system.Id, Address, folder);
        node.AddApplication(
            "bench", ("schema.graphql", "type Sensor @table @export { id: ID @primaryKey, temp: Float, text: String }"),
            ("config.yaml", "rest: true\ngraphqlSchema:\n  files: schema.graphql\n"));
        node.Start();
        return Measure(node.ProcessId, publishes);
    }

    /// <summary>Null: Mosquitto is not installed.</summary>
    public static MqttFigures? OfMosquitto(string folder, int publishes)
    {
        const string program = "/usr/sbin/mosquitto";
        if (!File.Exists(program)) return null;
        var config = Path.Combine(Directory.CreateDirectory(folder).FullName, "mosquitto.conf");
        File.WriteAllLines(config,
            [$"listener {Broker.Port} {Address}", "allow_anonymous true", "max_queued_messages 0", "max_inflight_messages 0", "set_tcp_nodelay true",
                "log_dest none"]);
        if (Listens()) throw new BenchFailure($"something listens on {Broker} already: end it, or run this in a network namespace of its own (unshare -n)");
        using var process = Process.Start(program, ["-c", config]);
        RunningNodes.Add(process);
        var figures = Measure(process.Id, publishes);
        RunningNodes.Stop(process, "TERM");
        return figures;
    }

    private static bool Listens()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Connect(Broker);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static MqttFigures Measure(int process, int publishes)
    {
        Wait.Until("the broker listens", TimeSpan.FromMinutes(1), Listens);
        var idle = IdleAsync(process).WaitAsync(Deadline).GetAwaiter().GetResult();
        return new(Cost("m", 1, publishes, retain: false), Cost("r", 1, publishes, retain: true), Cost("d", Subscribers, publishes / 20, retain: false), idle);

        double Cost(string row, int subscribers, int count, bool retain) =>
            CostAsync(process, $"Sensor/{row}", subscribers, count, retain).WaitAsync(Deadline).GetAwaiter().GetResult();
    }

    /// <summary>The first round only warms the broker up.</summary>
    private static async Task<double> CostAsync(int process, string below, int subscribers, int count, bool retain)
    {
        List<MqttLoadClient> readers = [];
        while (readers.Count < subscribers) readers.Add(await MqttLoadClient.ConnectAsync(Broker, $"{below}/#"));
        using var writer = await MqttLoadClient.ConnectAsync(Broker, null);
        var before = 0d;
        foreach (var round in (int[])[1, 2])
        {
            before = ProcessUsage.Of(process).CpuSeconds;
            await Task.WhenAll([.. readers.Select(reader => reader.HearAsync(round * count)), writer.PublishAsync(below, count, retain)]);
        }
        var seconds = ProcessUsage.Of(process).CpuSeconds - before;
        readers.ForEach(reader => reader.Dispose());
        return seconds * 1e6 / count / subscribers;
    }

    private static async Task<double> IdleAsync(int process)
    {
        var before = ProcessUsage.Of(process).ResidentBytes;
        List<MqttLoadClient> clients = [await MqttLoadClient.ConnectAsync(Broker, "Sensor/first", bufferBytes: 64)];
        foreach (var chunk in Enumerable.Range(1, IdleClients - 1).Chunk(50))
            clients.AddRange(await Task.WhenAll(chunk.Select(number => MqttLoadClient.ConnectAsync(Broker, $"Sensor/idle{number}", bufferBytes: 64))));
        var grown = ProcessUsage.Of(process).ResidentBytes - before;
        clients.ForEach(client => client.Dispose());
        return grown / 1e6;
    }
}
