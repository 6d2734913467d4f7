using System.Collections.Immutable;
using System.Net;
using Akka.Configuration;
using Harper.Actors.Certificates;
using Harper.Actors.Cluster;
using Harper.Actors.Membership;
using Harper.Core.Certificates.Revocation;
using Harper.Core.Identity;
using Harper.Host.Configuration;
using Harper.Host.Revocation;
using Harper.Host.Security;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Composition;

/// <summary>
/// Holds what the listeners and the node share: the list of members and the certificates. Created before either starts, and filled once the databases are open.
/// </summary>
internal sealed class SecurityComposition : IDisposable
{
    private readonly List<RevocationCheck> _checks = [];
    private readonly Func<RevocationSettings, RevocationCheck> _createCheck;

    /// <exception cref="HostStartException">harper.hocon names a file of public authorities or a network that cannot be used.</exception>
    public SecurityComposition(HarperConfig config, ILoggerFactory loggers)
    {
        var replication = config.Replication;
        Membership = new MembershipView(ConfiguredMembership.Of(config));
        (string Use, bool IsSecure)[] listeners =
        [
            ("operations", config.OperationsApi.SecurePort is not null), ("https", config.Http.SecurePort is not null),
            ("postgres", config.Postgres.SecurePort is not null), ("mqtt", config.Mqtt.SecurePort is not null),
        ];
        var settings = new CertificateSettings
        {
            Self = new NodeName(config.NodeName),
            Url = replication.Url,
            IsSecure = config.IsSecure,
            IsReachedSecurely = replication.SecurePort is not null,
            ClientUses = [.. listeners.Where(listener => listener.IsSecure).Select(listener => listener.Use)],
            Configured = config.Certificates,
            EnableRootCas = replication.EnableRootCas,
            Timings = CertificateTimings.Create(Hocon = HoconOverlay.Create(config)),
        };
        try
        {
            ImmutableArray<IPNetwork> allowed =
                [.. settings.Timings.AllowedNetworks.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(text => IPNetwork.Parse(text))];
            _createCheck = asked => new RevocationCheck(asked, allowed, Now, loggers.CreateLogger<RevocationCheck>());
        }
        catch (FormatException failure)
        {
            throw new HostStartException($"harper.certificates.allowed-networks in harper.hocon: {failure.Message}", HostStartException.BadConfiguration);
        }
        try
        {
            var keys = new KeyFolder(RootFolder.KeysOf(config));
            Retained = new RetainedCredentials(keys);
            Certificates = new CertificateFeature(settings, keys, Membership, Now, Check(replication.Revocation));
        }
        catch (Exception failure) when (failure is InvalidOperationException or IOException or UnauthorizedAccessException)
        {
            throw new HostStartException($"harper.certificates.public-roots in harper.hocon: {failure.Message}", HostStartException.BadConfiguration);
        }
        OperationsClients = Clients(config.OperationsApi.Mtls, "operations", loggers);
        RestClients = Clients(config.Http.Mtls, "https", loggers);
        MqttClients = Clients(config.Mqtt.Mtls, "mqtt", loggers);
    }

    /// <summary>harper.hocon with the operator's values written over it, parsed once.</summary>
    public Config Hocon { get; }

    public MembershipView Membership { get; }

    public RetainedCredentials Retained { get; }

    public CertificateFeature Certificates { get; }

    /// <summary>Checks the certificates of clients of the operations API; null if clients are not asked for any.</summary>
    public ClientCertificates? OperationsClients { get; }

    /// <summary>Checks the certificates of REST clients; null if clients are not asked for any.</summary>
    public ClientCertificates? RestClients { get; }

    /// <summary>Checks the certificates of MQTT clients; null if clients are not asked for any.</summary>
    public ClientCertificates? MqttClients { get; }

    public void Dispose()
    {
        foreach (var check in _checks) check.Dispose();
    }

    /// <summary>Each listener has its own settings for revocation.</summary>
    private RevocationCheck Check(RevocationSettings asked)
    {
        var check = _createCheck(asked);
        _checks.Add(check);
        return check;
    }

    private ClientCertificates? Clients(ClientCertificateConfig? asked, string use, ILoggerFactory loggers) => asked is null
        ? null
        : new ClientCertificates(asked, use, Certificates.Tls, Certificates.View, Check(asked.Revocation), Now, loggers.CreateLogger<ClientCertificates>());

    private static DateTimeOffset Now() => DateTimeOffset.UtcNow;
}
