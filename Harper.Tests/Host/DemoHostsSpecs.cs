using System.Net;
using System.Net.Sockets;
using Harper.Core.Membership;
using Harper.Host.Demo;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>Where the demonstration puts its nodes.</summary>
public sealed class DemoHostsSpecs
{
    [Fact]
    public void A_node_should_be_passed_over_if_a_port_is_taken_or_another_demonstration_has_it()
    {
        var first = Loopback.TakeNumbers();
        using var stranger = new TcpListener(IPAddress.Loopback, DemoPorts.Of(NumberedNodes.NameOf(first + 1)).Rest);
        stranger.Start();
        using var other = new UdpClient(new IPEndPoint(IPAddress.Loopback, DemoPorts.Of(NumberedNodes.NameOf(first + 2)).Operations));

        using var hosts = DemoHosts.Choose(first);

        Assert.Equal([$"{first}.localhost", $"{first + 3}.localhost", $"{first + 4}.localhost"], hosts.Names);
    }

    [Fact]
    public void A_network_that_was_asked_for_should_be_refused_if_a_port_is_taken()
    {
        var network = Loopback.TakePrefix();
        using var stranger = new TcpListener(IPAddress.Parse($"{network}.3"), 9933);
        stranger.Start();
        Assert.StartsWith($"{network}.3:9933 is in use", Assert.Throws<DemoFailure>(() => DemoHosts.InNetwork(network)).Message, StringComparison.Ordinal);
    }

    [Fact, StartsProcesses]
    public async Task The_demonstration_should_pass_its_checks_in_a_network()
    {
        using var folder = new TemporaryFolder();
        var (code, output, error) = await HarperCommand.RunAsync(
            TimeSpan.FromMinutes(4), folder.Path, "demo", "--exit", "--network", Loopback.TakePrefix());
        Assert.True(code == 0, output + error);
    }
}
