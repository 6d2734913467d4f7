using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Harper.Actors.Transport;
using Harper.Core.Wire.Control;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Certificates;

/// <summary>
/// Everything that a stranger may show, one by one, against the real listener: nobody gets in, and each is told why (R-SEC-02..06, R-IP-06, R-REV-01, R-P2P-05, the TLS matrix of hostile
/// peers); and those who never finish a handshake.
/// </summary>
[Slow]
public sealed class TlsMatrixSpecs : IAsyncLifetime
{
    private const string Member = "node-b";
    private static readonly TestAuthority Ours = new();
    private ClusterNode _node = null!;

    public async ValueTask InitializeAsync()
    {
        _node = await ClusterNode.StartAsync(new ClusterNodeOptions("127.0.33.1") { Secure = new TestCertificates() });
        await _node.CallAsync(new { operation = "add_certificate", name = "theirs", certificate = Ours.Pem, is_authority = true });
        await _node.WriteNodeRecordAsync($$"""{"name":"{{Member}}","url":"wss://127.0.33.2:9933","replicates":true,"revoked_certificates":["0102030405060708"]}""");
        // Its address is known too, which must not help anybody on a secure socket.
        await _node.WriteNodeRecordAsync("""{"name":"127.0.33.2","url":"wss://127.0.33.2:9933","replicates":true}""");
        await Wait.UntilAsync(() => _node.Members.Length == 2, "the members are known");
    }

    [Fact]
    public async Task The_right_certificate_should_be_let_in()
    {
        Assert.Equal("", await RefusalAsync(Ours.Issue(Member)));
        Assert.Equal("", await RefusalAsync(Ours.Issue("other", new Issuing { Names = ["localhost", Member] })));
        Assert.Equal("", await RefusalAsync(Ours.Issue(Member, new Issuing { Names = [], RsaBits = 2048 })));
    }

    [Fact]
    public async Task Nobody_else_should_be_let_in_and_each_be_told_why()
    {
        var middle = Enumerable.Range(0, 20).Aggregate(Ours, (parent, i) => new TestAuthority($"Middle {i}", parent));
        (string What, IssuedCertificate? Shown, string Reason)[] matrix =
        [
            ("no certificate", null, "no client certificate"),
            ("self-signed with the right name", Ours.Issue(Member, new Issuing { SelfSigned = true }), "self-signed certificate"),
            ("another authority", new TestAuthority("Foreign").Issue(Member), "unable to get local issuer certificate"),
            ("another authority of the same name", new TestAuthority().Issue(Member), ""),
            ("the right authority, an unknown name", Ours.Issue("stranger"), "no hdb_nodes entry for stranger"),
            ("only the names that everybody has", Ours.Issue("localhost", new Issuing { Names = ["localhost", "127.0.0.1"] }), "no hdb_nodes entry"),
            ("expired", Ours.Issue(Member, new Issuing { To = DateTimeOffset.UtcNow.AddHours(-1) }), "expired"),
            ("not yet valid", Ours.Issue(Member, new Issuing { From = DateTimeOffset.UtcNow.AddHours(1) }), "not yet valid"),
            ("revoked", Ours.Issue(Member, new Issuing { Serial = [1, 2, 3, 4, 5, 6, 7, 8] }), "certificate revoked"),
            ("an authority's", Ours.Issue(Member, new Issuing { IsAuthority = true }), "of an authority"),
            ("for servers only", Ours.Issue(Member, new Issuing { Usages = [Issuing.Server] }), "not meant for clients"),
            ("a weak key", Ours.Issue(Member, new Issuing { RsaBits = 1024 }), ""),
            ("an unknown critical extension", Ours.Issue(Member, new Issuing { UnknownCritical = true }), "critical extension"),
            ("twenty authorities deep", middle.Issue(Member), ""),
            ("a certificate of 60 KB", Ours.Issue(Member, new Issuing { Padding = 60_000 }), "too large"),
        ];
        foreach (var (what, shown, reason) in Enumerable.Repeat(matrix, LongRun.Amount(1, 50)).SelectMany(all => all))
        {
            var refusal = await RefusalAsync(shown);
            Assert.True(refusal.Length > 0, $"{what} was let in");
            Assert.True(refusal.Contains(reason, StringComparison.Ordinal), $"{what}: {refusal}");
        }
        // Credentials do not help a revoked certificate, and wrong ones help nobody.
        var revoked = Ours.Issue(Member, new Issuing { Serial = [1, 2, 3, 4, 5, 6, 7, 8] });
        Assert.Contains("certificate revoked", await RefusalAsync(revoked, ClusterNode.Password), StringComparison.Ordinal);
        Assert.NotEqual("", await RefusalAsync(Ours.Issue("stranger"), "wrong"));
        Assert.Equal("", await RefusalAsync(Ours.Issue("stranger"), ClusterNode.Password));
    }

    [Fact]
    public async Task A_version_of_TLS_before_1_2_and_plain_text_should_get_nowhere()
    {
#pragma warning disable CS0618, CA5397, SYSLIB0039 // That is what is being refused.
        Assert.NotEqual("", await RefusalAsync(Ours.Issue(Member), protocols: SslProtocols.Tls11));
        Assert.NotEqual("", await RefusalAsync(Ours.Issue(Member), protocols: SslProtocols.Tls));
#pragma warning restore CS0618, CA5397, SYSLIB0039
        using var plain = new WebSocketTransport();
        await Assert.ThrowsAsync<PeerTransportException>(() => plain.DialAsync(Dial("ws", null), TestContext.Current.CancellationToken));
    }

    [Fact, StartsProcesses]
    public async Task A_session_should_not_be_resumed_by_whoever_was_let_in_once()
    {
        var start = new ProcessStartInfo("openssl", ["s_client", "-connect", $"{_node.Name}:9933", "-tls1_2", "-reconnect"])
        {
            RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
        };
        using var client = Processes.Start(start);
        client.StandardInput.Close();
        var said = await client.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        Assert.Contains("New, TLSv1.2", said, StringComparison.Ordinal);
        Assert.DoesNotContain("Reused", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_thousand_handshakes_that_never_end_should_not_be_felt_by_others_and_be_cut()
    {
        var before = await LatencyAsync();
        var slow = new List<Socket>();
        try
        {
            for (var i = 0; i < 2000; i++)
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                socket.Bind(new IPEndPoint(IPAddress.Parse($"127.0.33.{10 + (i % 4)}"), 0));
                await socket.ConnectAsync(IPAddress.Parse(_node.Name), 9933, TestContext.Current.CancellationToken);
                // The beginning of a hello that never goes on; every other says nothing at all.
                if (i % 2 == 0) await socket.SendAsync(new byte[] { 0x16, 0x03, 0x01, 0x02, 0x00, 0x01 }, TestContext.Current.CancellationToken);
                slow.Add(socket);
            }
            // The quickest of five: what else runs on the machine is not to be measured.
            var (during, bearable) = (TimeSpan.MaxValue, (before * 2) + TimeSpan.FromMilliseconds(500));
            for (var attempt = 0; attempt < 5 && during > bearable; attempt++) during = TimeSpan.FromTicks(Math.Min(during.Ticks, (await LatencyAsync()).Ticks));
            Assert.True(during <= bearable, $"a real peer waited {during.TotalMilliseconds:0} ms instead of {before.TotalMilliseconds:0}");
            await Wait.UntilAsync(() => slow.All(IsClosed), "all of them are cut");
        }
        finally
        {
            foreach (var socket in slow) socket.Dispose();
        }
    }

    private static bool IsClosed(Socket socket)
    {
        try
        {
            return socket.Poll(0, SelectMode.SelectRead) && socket.Receive(new byte[256]) == 0;
        }
        catch (SocketException)
        {
            return true;
        }
    }

    private async Task<TimeSpan> LatencyAsync()
    {
        var watch = Stopwatch.StartNew();
        for (var i = 0; i < 3; i++) Assert.Equal("", await RefusalAsync(Ours.Issue(Member)));
        return watch.Elapsed / 3;
    }

    /// <summary>Empty: let in.</summary>
    private async Task<string> RefusalAsync(IssuedCertificate? shown, string? password = null, SslProtocols protocols = SslProtocols.None)
    {
        string? refusal = null;
        await Wait.UntilAsync(async () => (refusal = await TryAsync(shown, password, protocols)) is not null, "the node judges the handshake");
        return refusal!;
    }

    /// <summary>Null: the node may have hung up at its handshake deadline of 5 s, which says nothing about the certificate.</summary>
    private async Task<string?> TryAsync(IssuedCertificate? shown, string? password, SslProtocols protocols)
    {
        using var transport = new WebSocketTransport(new ShowingTls(shown, protocols));
        var watch = Stopwatch.StartNew();
        try
        {
            await using var socket = await transport.DialAsync(Dial("wss", password), TestContext.Current.CancellationToken);
            // Whoever is let in is said goodbye to; everybody else is told on the first message what is missing.
            await socket.SendAsync(ControlFrameCodec.Encode(ControlFrame.Disconnect.Instance), TestContext.Current.CancellationToken);
            while (await socket.ReceiveAsync(TestContext.Current.CancellationToken) is not null) continue;
            var close = await socket.Ended;
            return close.Code == PeerClose.Normal ? "" : $"{close.Code} {close.Reason}";
        }
        catch (PeerTransportException failure)
        {
            return watch.Elapsed < TimeSpan.FromSeconds(4) ? failure.Message : null;
        }
    }

    private PeerDial Dial(string scheme, string? password) => new(
        new Uri($"{scheme}://{_node.Name}:9933"), IPAddress.Parse("127.0.33.2"),
        password is null ? [] : [new("Authorization", "Basic " + Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes($"{ClusterNode.Administrator}:{password}")))],
        Wait.Deadline, new PeerSocketSettings());

    public ValueTask DisposeAsync() => _node.DisposeAsync();
}
