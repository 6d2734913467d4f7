using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Architecture;

/// <summary>Specs that run at the same time never listen on the same address.</summary>
public sealed partial class LoopbackSpecs
{
    [Fact]
    public void No_spec_should_name_an_address_that_is_handed_out() => Assert.Empty(
        from file in Repository.Sources()
        where Repository.IsSpec(file) && Path.GetFileName(file) != "Loopback.cs"
        from address in HandedOut().Matches(File.ReadAllText(file))
        select $"{Repository.Relative(file)}: {address.Value}");

    [Fact]
    public void A_prefix_that_is_handed_out_should_be_closed_to_other_processes()
    {
        using var other = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        var claim = new IPEndPoint(IPAddress.Parse($"{Loopback.TakePrefix()}.254"), 9900);
        Assert.Equal(SocketError.AddressAlreadyInUse, Assert.Throws<SocketException>(() => other.Bind(claim)).SocketErrorCode);
    }

    [GeneratedRegex(@"\b127\.(?:0\.(?:1\d\d|2[0-4]\d)|1(?:[01]\d|2[0-7])\.\d+)\b")]
    private static partial Regex HandedOut();
}
