using System.Diagnostics;
using Harper.Tests.Components;
using Harper.Tests.Support;

namespace Harper.Tests.Life;

/// <summary>HAProxy in front of the ports for clients. It follows <c>/ready</c>, and repeats no request, so that every failure shows.</summary>
internal sealed class Balancer : IDisposable
{
    private const int StatisticsPort = 8404;

    private readonly TemporaryFolder _folder = new();
    private readonly Process _process;

    public Balancer(string address, string[] nodes)
    {
        Address = address;
        File.WriteAllText(_folder.Below("haproxy.cfg"), $"""
            global
              maxconn 200
              nbthread 1
            defaults
              mode http
              balance roundrobin
              retries 0
              timeout connect 10s
              timeout check 10s
              timeout client 5m
              timeout server 5m
            listen operations
              bind {address}:9925
              option httpchk GET /ready?strict
            {Servers(node => $"{node}:9925 check inter 1s")}
            listen rest
              bind {address}:9926
            {Servers(node => $"{node}:9926 track operations/{node}")}
            listen mqtt
              mode tcp
              bind {address}:1883
            {Servers(node => $"{node}:1883 track operations/{node}")}
            listen postgres
              mode tcp
              bind {address}:5432
            {Servers(node => $"{node}:5432 track operations/{node}")}
            listen statistics
              bind {address}:{StatisticsPort}
              stats uri /

            """);
        _process = Processes.Start("/usr/sbin/haproxy", ["-q", "-db", "-f", _folder.Below("haproxy.cfg")]);

        string Servers(Func<string, string> rest) => string.Join('\n', nodes.Select(node => $"  server {node} {rest(node)}"));
    }

    public string Address { get; }

    /// <param name="state"><c>UP</c>, or <c>DOWN</c> with no request left.</param>
    public Task UntilAsync(TestNode node, string state) => Wait.UntilAsync(
        async () => (await new NodeAt(Address).AskAsync("/;csv", user: null, port: StatisticsPort)).Split('\n').Select(line => line.Split(','))
            .Any(cells => cells is ["operations", var name, _, _, var running, ..] && name == node.Address && cells[17] == state
                && (state == "UP" || running == "0")),
        $"the balancer takes {node.Address} for {state}", 3 * Wait.Seconds);

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _folder.Dispose();
    }
}
