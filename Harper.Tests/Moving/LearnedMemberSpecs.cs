using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Harper.Client;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Moving;

public sealed class LearnedMemberSpecs
{
    private const string Members = """
        {"members": [{"name": "one", "urls": []}, {"name": "two", "urls": ["https://two:9924", "http://two:9925"]},
         {"name": "127.0.0.3", "urls": ["http://127.0.0.3:9925"]}, {"name": "localhost", "urls": ["http://localhost:9925"]}]}
        """;

    [Theory]
    [InlineData("one", "one two")]
    [InlineData("127.0.0.2", "127.0.0.2 127.0.0.3 localhost two")]
    public async Task A_client_should_learn_loopback_addresses_only_from_its_own_machine(string given, string dialled) =>
        Assert.Equal(dialled.Split(' '), await DialledAsync(new HarperClientOptions { Urls = [$"http://{given}:9925"] }, "http://two:9925"));

    [Theory]
    [InlineData("one", "", "one")]
    [InlineData("one", "two", "one two")]
    [InlineData("127.0.0.2", "", "127.0.0.2 127.0.0.3 localhost")]
    public async Task A_client_with_a_password_should_turn_only_to_members_that_its_program_trusts(string given, string trusted, string dialled)
    {
        var notices = new ConcurrentQueue<string>();
        var options = new HarperClientOptions { Urls = [$"http://{given}:9925"], Username = "ann", Password = "secret", OnNotice = notices.Enqueue };
        if (trusted != "") options.TrustedHosts = [trusted];
        Assert.Equal(dialled.Split(' '), await DialledAsync(options, trusted == "" ? "does not turn to two" : "http://two:9925"));
        await Wait.UntilAsync(() => notices.Count == (trusted == "" ? 1 : 0), "the program is told of members that are left out");
    }

    [Theory]
    [InlineData("two.db.test", "*.db.test", true)]
    [InlineData("twodb.test", "*.db.test", false)]
    [InlineData("192.0.2.7", "192.0.2.0/28", true)]
    [InlineData("192.0.2.17", "192.0.2.0/28", false)]
    [InlineData("two", "*", true)]
    public async Task A_member_should_be_trusted_by_its_domain_or_network(string member, string trusted, bool expected)
    {
        var options = new HarperClientOptions { Urls = ["http://one:9925"], Token = "secret", TrustedHosts = [trusted], OnNotice = _ => { } };
        Assert.Equal(expected, (await DialledAsync(options, member, Members.Replace("two", member, StringComparison.Ordinal))).Contains(member));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_authority_of_the_program_should_vouch_for_members_only_while_it_is_checked(bool isChecked)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=one", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var options = new HarperClientOptions { Urls = ["https://one:9924"], Username = "ann", CertificateAuthority = Path.GetTempFileName() };
        if (!isChecked) options.ConfigureHandler = handler => handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null;
        try
        {
            await File.WriteAllTextAsync(options.CertificateAuthority, certificate.ExportCertificatePem());
            Assert.Equal(isChecked, (await DialledAsync(options, "two", certificate: certificate)).Contains("two"));
        }
        finally
        {
            File.Delete(options.CertificateAuthority);
        }
    }

    [Fact]
    public void A_trusted_host_that_is_a_url_should_be_refused() =>
        Assert.Throws<ArgumentException>(() => new HarperClient(new HarperClientOptions { Urls = ["http://one:9925"], TrustedHosts = ["http://two:9925"] }));

    /// <summary>The hosts that a client asks for after its node has failed. Every connection leads to a listener of this spec.</summary>
    /// <param name="learned">Words of the failure which show that the client has heard of the members.</param>
    private static async Task<string[]> DialledAsync(
        HarperClientOptions options, string learned, string members = Members, X509Certificate2? certificate = null)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var (hosts, answered) = (new SortedSet<string>(StringComparer.Ordinal), 0);
        options.SilenceTimeout = Timeout.InfiniteTimeSpan;
        options.ConfigureHandler += handler => (handler.UseProxy, handler.ConnectCallback) = (false, (to, _) => ConnectAsync(to.DnsEndPoint.Host));
        using var client = new HarperClient(options);
        await client.RunAsync(new { operation = "describe_all" });
        await Wait.UntilAsync(() => Volatile.Read(ref answered) == 2, "the client asks for the members");
        await Wait.UntilAsync(
            async () => (await Assert.ThrowsAsync<HarperException>(() => client.RunAsync(new { operation = "describe_all" }))).Message
                .Contains(learned, StringComparison.Ordinal),
            "the client turns to the members");
        await Assert.ThrowsAsync<HarperException>(() => client.RunAsync(new { operation = "describe_all" }));
        lock (hosts) return [.. hosts];

        // The node answers the first operation and the question for its members, and then no node can be reached.
        async ValueTask<Stream> ConnectAsync(string host)
        {
            lock (hosts) hosts.Add(host);
            if (Volatile.Read(ref answered) == 2) throw new IOException("it is down");
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(listener.LocalEndpoint);
            _ = AnswerAsync(await listener.AcceptSocketAsync());
            return new NetworkStream(socket, ownsSocket: true);
        }

        async Task AnswerAsync(Socket socket)
        {
            await using Stream stream = certificate is null ? new NetworkStream(socket, true) : new SslStream(new NetworkStream(socket, true));
            if (stream is SslStream secure) await secure.AuthenticateAsServerAsync(certificate!);
            var piece = new byte[4096];
            while (await stream.ReadAsync(piece) is > 0 and var length && piece[length - 1] != '}') continue;
            Interlocked.Increment(ref answered);
            await stream.WriteAsync(Encoding.ASCII.GetBytes(
                $"HTTP/1.1 200 OK\r\nConnection: close\r\nX-Harper-Session: AQAAAAAAAAAA\r\nContent-Length: {members.Length}\r\n\r\n{members}"));
        }
    }
}
