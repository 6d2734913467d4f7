using System.Net;
using Harper.Actors.Certificates;
using Harper.Core.Certificates;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Certificates;

/// <summary>Certificates in the layout of a Kubernetes secret, which is renewed by swapping the link <c>..data</c>.</summary>
[Slow]
public sealed class MountedSecretSpecs : ClusterSpecBase
{
    private const string Expired = "shows to its peers has expired";

    private readonly TemporaryFolder _folder = new();
    private readonly TestAuthority _authority = new("Cluster CA");
    private readonly string _prefix = Loopback.TakePrefix();

    [Theory]
    [InlineData("Next CA")]
    [InlineData("Cluster CA")]
    public async Task A_node_that_restarts_during_a_CA_rotation_should_stay_in_the_cluster(string nameOfNext)
    {
        var (a, b) = await StartPairAsync();
        var next = new TestAuthority(nameOfNext);
        await RenewAsync(a, _authority, _authority.Pem + next.Pem);
        await RenewAsync(b, next, _authority.Pem + next.Pem);
        await UntilConnectedAsync(a, b = await RestartAsync(b));

        await RenewAsync(a, next, next.Pem);
        await RenewAsync(b, next, next.Pem);
        await UntilConnectedAsync(await RestartAsync(a), b);
        Assert.Single(b.Certificates!.View.Current!.All, stored => stored.Facts.CommonName == nameOfNext);
    }

    [Fact]
    [RaisesAlarm("The certificate that this node shows to its peers has expired")]
    public async Task An_expired_certificate_should_raise_an_alarm_and_be_named_in_errors_until_it_is_renewed()
    {
        var (a, b) = await StartPairAsync();
        Mount(a.Name, _authority.Issue(a.Name, new Issuing { To = DateTimeOffset.UtcNow.AddHours(-1) }), _authority.Pem);
        await Wait.UntilAsync(() => HasAlarmAsync(a, "cluster_status"), "the alarm appears");
        Assert.True(await HasAlarmAsync(a, "cluster_overview"));
        b = await RestartAsync(b);
        await Wait.UntilAsync(() => BlamesExpiry(a) && BlamesExpiry(b), "both nodes give the reason");

        a = await RestartAsync(a);
        await Wait.UntilAsync(() => HasAlarmAsync(a, "cluster_status"), "the alarm survives a restart");
        await RenewAsync(a, _authority, _authority.Pem);
        await UntilConnectedAsync(a, b);
        Assert.False(await HasAlarmAsync(a, "cluster_status"));

        static bool BlamesExpiry(ClusterNode node) => node.Board.All.SelectMany(peer => peer.Databases.Values)
            .Any(link => link.LastError?.Reason.Contains("expired", StringComparison.Ordinal) == true);
    }

    [Fact]
    public async Task Two_secrets_with_the_same_file_names_should_keep_their_own_keys()
    {
        var name = _prefix + ".1";
        var own = Mount(name, _authority.Issue(name), _authority.Pem);
        var web = Mount("web", _authority.Issue("web"), _authority.Pem) with { Key = "tls[1]" };
        var node = await StartAsync(new ClusterNodeOptions(name) { Secure = new TestCertificates { Configured = [own, web] } });
        var snapshot = await node.Certificates!.View.WaitAsync(Wait.Deadline, TestContext.Current.CancellationToken);
        Assert.All(snapshot!.All.Where(stored => !stored.Row.IsAuthority), stored => Assert.True(stored.Candidate.HasKey));
    }

    [Fact]
    public async Task An_expired_certificate_should_fail_the_strict_probe()
    {
        var name = _prefix + ".2";
        var files = Mount(name, _authority.Issue(name, new Issuing { To = DateTimeOffset.UtcNow.AddHours(-1) }), _authority.Pem);
        await using var node = new LocalNode(name, ("REPLICATION_PORT", ""), ("TLS_CERTIFICATE", files.Certificate!), ("TLS_PRIVATEKEY", files.PrivateKey!));
        node.GiveKey();
        await node.StartAgainAsync();
        await Wait.UntilAsync(async () =>
        {
            using var probe = await node.Client.GetAsync(new Uri("/ready?strict", UriKind.Relative));
            var reason = await probe.Content.ReadAsStringAsync();
            return probe.StatusCode == HttpStatusCode.ServiceUnavailable && reason.Contains("expired", StringComparison.Ordinal);
        }, "the probe fails");
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _folder.Dispose();
    }

    private static async Task<bool> HasAlarmAsync(ClusterNode node, string operation) =>
        (await node.CallAsync(new { operation })).GetRawText().Contains(Expired, StringComparison.Ordinal);

    private static Task UntilConnectedAsync(ClusterNode a, ClusterNode b) =>
        Wait.UntilAsync(() => a.Connected.Contains(b.Name) && b.Connected.Contains(a.Name), "both are connected");

    private async Task<(ClusterNode, ClusterNode)> StartPairAsync()
    {
        foreach (var (name, peer) in new[] { (_prefix + ".1", _prefix + ".2"), (_prefix + ".2", _prefix + ".1") })
        {
            var secure = new TestCertificates { Configured = [Mount(name, _authority.Issue(name), _authority.Pem)] };
            await StartAsync(new ClusterNodeOptions(name) { Secure = secure, IsBrisk = true }.With(peer));
        }

        await UntilConnectedAsync(Nodes[0], Nodes[1]);
        return (Nodes[0], Nodes[1]);
    }

    private Task RenewAsync(ClusterNode node, TestAuthority issuer, string trusted)
    {
        var issued = issuer.Issue(node.Name, new Issuing { NamesIssuerKey = true });
        Mount(node.Name, issued, trusted);
        return Wait.UntilAsync(() => Shown()?.Certificate.SerialNumber == issued.Serial, "the certificate is reloaded");

        StoredCertificate? Shown() => node.Certificates!.View.Current?.Shown(CertificateRow.ReplicationUse, null, DateTimeOffset.UtcNow);
    }

    private ConfiguredCertificate Mount(string secret, IssuedCertificate issued, string trusted)
    {
        var version = Directory.CreateDirectory(PathOf($"..{Guid.NewGuid():N}"));
        var isFirst = !Directory.Exists(PathOf("..data"));
        foreach (var (file, text) in new[] { ("tls.crt", issued.Pem), ("tls.key", issued.KeyPem), ("ca.crt", trusted) })
        {
            File.WriteAllText(Path.Combine(version.FullName, file), text);
            if (isFirst) File.CreateSymbolicLink(PathOf(file), Path.Combine("..data", file));
        }

        if (!isFirst) Directory.Delete(PathOf("..data"));
        Directory.CreateSymbolicLink(PathOf("..data"), version.Name);
        return new ConfiguredCertificate("tls", PathOf("tls.crt"), PathOf("ca.crt"), PathOf("tls.key"));

        string PathOf(string file) => Path.Combine(_folder.Path, secret, file);
    }
}
