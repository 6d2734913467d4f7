using System.Text.Json;
using Harper.Actors.Certificates;
using Harper.Core.Certificates;
using Harper.Host.CommandLine;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Certificates;

/// <summary>A certificate that the operator provides for the client ports only, under the node's own name.</summary>
[Slow]
public sealed class ClientPortCertificateSpecs : ClusterSpecBase
{
    private const string Https = "https";
    private const string Expiring = "The certificate that this node shows to its clients expires soon";
    private const string Expired = "The certificate that this node shows to its clients has expired";

    private readonly TemporaryFolder _folder = new();
    private readonly TestAuthority _authority = new("Web CA");
    private readonly string _name = $"{Loopback.TakePrefix()}.1";

    [Fact]
    public async Task It_should_be_served_beside_the_nodes_own_after_a_start_a_renewal_and_a_restart()
    {
        var issued = _authority.Issue(_name);
        var node = await StartWithAsync(Write(issued));
        await AssertBothAreServedAsync(node, issued);
        await node.CallAsync(new { operation = "renew_certificates" });
        await AssertBothAreServedAsync(node, issued);
        await AssertBothAreServedAsync(await RestartAsync(node), issued);
    }

    [Fact]
    public async Task Adding_it_should_keep_the_certificate_for_the_peers()
    {
        var node = await StartWithAsync();
        var before = await ShownAsync(node, CertificateRow.ReplicationUse);
        var issued = _authority.Issue(_name);
        await AddAsync(node, _name, issued);
        await AssertBothAreServedAsync(node, issued);
        Assert.Equal(before.Facts.Serial, (await ShownAsync(node, CertificateRow.ReplicationUse)).Facts.Serial);
    }

    [Fact]
    [RaisesAlarm(Expiring, Expired)]
    public async Task Its_expiry_should_be_announced_and_reported_until_the_file_is_replaced()
    {
        var issued = _authority.Issue(_name);
        var files = Write(issued);
        var node = await StartWithAsync(files);
        await AssertBothAreServedAsync(node, issued);
        Assert.Empty(node.Certificates!.Expiring());
        string[] details = [$"{_name} ({files.Certificate})", CertificateText.Date(issued.Certificate.NotAfter), $"{_name}-self-signed", "Replace that file"];

        node.Keys.Ahead = TimeSpan.FromDays(80);
        foreach (var words in details.Prepend(Expiring)) await node.UntilRaisedAsync(words);

        node.Keys.Ahead = TimeSpan.FromDays(91);
        foreach (var words in details.Prepend(Expired)) await node.UntilRaisedAsync(words);
        Assert.Empty(node.Certificates!.Alarms());

        Write(_authority.Issue(_name, new Issuing { To = DateTimeOffset.UtcNow.AddDays(300) }));
        await node.UntilClearedAsync("shows to its clients");
    }

    [Fact]
    public async Task An_expired_one_should_raise_no_alarm_once_another_has_superseded_it()
    {
        var node = await StartWithAsync(Write(IssueExpired()));
        await node.UntilRaisedAsync(Expired);
        await AddAsync(node, "next", _authority.Issue(_name));
        await node.UntilClearedAsync(Expired);
    }

    [Fact]
    public async Task The_log_and_the_commands_should_name_it_and_say_why_its_substitute_is_rejected()
    {
        var files = Write(_authority.Issue(_name, new Issuing { From = DateTimeOffset.UtcNow.AddDays(-85), To = DateTimeOffset.UtcNow.AddDays(5) }));
        var tls = JsonSerializer.Serialize(new { tls = new { certificate = files.Certificate, privateKey = files.PrivateKey, uses = files.Uses } });
        await using var node = new LocalNode(_name, ("HTTP_SECUREPORT", "9927"), ("HARPER_CONFIG", tls));
        node.GiveKey();
        await node.StartAndWaitAsync();
        await node.UntilLoggedAsync($"{Expiring}: {_name} ({files.Certificate})");
        Write(IssueExpired());
        await node.UntilLoggedAsync($"{Expired}: {_name} ({files.Certificate})");

        using var said = new StringWriter();
        Assert.Equal(0, await CertificatesCommand.RenewAsync($"http://admin:{SecuredNode.Password}@{_name}:9925", said, said, default));
        Assert.Contains($"Not renewed: {_name} expired on", said.ToString(), StringComparison.Ordinal);

        using var client = NodeClient.Connect($"https://{_name}:9927");
        var failure = await Assert.ThrowsAsync<CommandFailure>(() => client.GetAsync("/", default));
        Assert.Contains("was rejected. It is the node's internal certificate", failure.Message, StringComparison.Ordinal);
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _folder.Dispose();
    }

    private static async Task AssertBothAreServedAsync(ClusterNode node, IssuedCertificate issued)
    {
        Assert.Equal(issued.Serial, (await ShownAsync(node, Https)).Certificate.SerialNumber);
        Assert.True((await ShownAsync(node, CertificateRow.ReplicationUse)).Row.IsSelfSigned);
    }

    private static async Task<StoredCertificate> ShownAsync(ClusterNode node, string use)
    {
        var snapshot = await node.Certificates!.View.WaitAsync(Wait.Deadline, TestContext.Current.CancellationToken);
        return snapshot!.Shown(use, null, DateTimeOffset.UtcNow)!;
    }

    private static async Task AddAsync(ClusterNode node, string name, IssuedCertificate issued)
    {
        string[] uses = [Https];
        await node.CallAsync(new { operation = "add_certificate", name, certificate = issued.Pem, private_key = issued.KeyPem, is_authority = false, uses });
    }

    private IssuedCertificate IssueExpired() => _authority.Issue(_name, new Issuing { To = DateTimeOffset.UtcNow.AddHours(-1) });

    private Task<ClusterNode> StartWithAsync(params ConfiguredCertificate[] configured) =>
        StartAsync(new ClusterNodeOptions(_name) { Secure = new TestCertificates { Configured = [.. configured], ClientUses = [Https] } });

    private ConfiguredCertificate Write(IssuedCertificate issued)
    {
        var (certificate, key) = (_folder.Below("web.pem"), _folder.Below("web.key"));
        File.WriteAllText(key, issued.KeyPem);
        File.WriteAllText(certificate, issued.Pem);
        return new ConfiguredCertificate("tls", certificate, null, key) { Uses = [Https] };
    }
}
