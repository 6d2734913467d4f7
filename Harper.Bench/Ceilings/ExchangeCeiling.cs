using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Harper.Bench.Results;

namespace Harper.Bench.Ceilings;

/// <summary>
/// Measures what every request costs before a server does anything: two sends and two receives on loopback. One thread plays both ends of a connection, so
/// nothing is parsed and nobody is woken. An empty endpoint of Kestrel is no such limit, because prepared requests pass Kestrel by.
/// </summary>
internal static class ExchangeCeiling
{
    public const string Title = "sockets alone";

    private const int Exchanges = 500;
    private const int Rounds = 300;

    private static readonly Lazy<double> OfOneCore = new(Measure);

    /// <summary>One connection has one request under way at a time. Several can keep every core busy.</summary>
    public static readonly int[] Connections = [1, int.MaxValue];

    public static string NameFor(int connections) => connections == 1 ? "exchange-one" : "exchange-many";

    public static void Record(RunRecorder recorder)
    {
        foreach (var connections in Connections) recorder.Limit(NameFor(connections), () => Run(connections));
    }

    /// <summary>Exchanges per second, if no core slows another down.</summary>
    public static double Run(int connections) => OfOneCore.Value * (connections == 1 ? 1 : Environment.ProcessorCount);

    /// <summary>The best of many short rounds counts, since whatever else the machine does can only lower a figure.</summary>
    private static double Measure()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        client.Connect(listener.LocalEndpoint);
        using var server = listener.AcceptSocket();
        server.NoDelay = true;
        var message = new byte[100];
        return Enumerable.Range(0, Rounds).Max(_ =>
        {
            var watch = Stopwatch.StartNew();
            for (var i = 0; i < Exchanges; i++)
            {
                Pass(client, server);
                Pass(server, client);
            }

            return Exchanges / watch.Elapsed.TotalSeconds;
        });

        void Pass(Socket from, Socket to)
        {
            if (from.Send(message) != to.Receive(message)) throw new BenchFailure("a message on loopback came in pieces");
        }
    }
}
