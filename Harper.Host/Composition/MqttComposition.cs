using Harper.Actors.Data;
using Harper.Actors.Mqtt;
using Harper.Actors.Mqtt.Stored;
using Harper.Actors.Operations;
using Harper.Actors.Resources;
using Harper.Core.Configuration;
using Harper.Core.Identity;
using Harper.Core.Mqtt;
using Harper.Core.Permissions;
using Harper.Host.Configuration;
using Harper.Host.Http;
using Harper.Host.Mqtt;
using Harper.Host.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Composition;

/// <summary>Builds the listeners of MQTT, and the broker when the first client comes.</summary>
internal sealed class MqttComposition(HarperConfig config)
{
    /// <summary>Early connections wait for it. Null: the start has failed.</summary>
    private readonly TaskCompletionSource<MqttEndpoint?> _endpoint = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Lazy<MqttBroker>? _broker;

    public IEnumerable<HttpListenerOptions> Listeners(TlsListenerOptions tls)
    {
        if (config.Mqtt.Port is { } plain) yield return Listener(ConfigCatalogue.MqttPort, plain);
        if (config.Mqtt.SecurePort is { } secure) yield return Listener(ConfigCatalogue.MqttSecurePort, secure) with { Tls = tls };
    }

    public void Start(
        NodeComposition node, DataAccess data, ResourceDirectory resources, Authentication authentication, UserStore users, ClientCertificates? certificates,
        RequestFront front, ILoggerFactory loggers)
    {
        var (services, others) = (node.Running.Services, node.Cluster.Others);
        var (isOpen, role) = (!config.Get<bool>(ConfigCatalogue.MqttRequiresLogIn), config.Get<string>(ConfigCatalogue.MqttAnonymousRole));
        var startedAt = Environment.TickCount64;
        _broker = new(() =>
        {
            var broker = new MqttBroker(new MqttParts
            {
                Self = services.Self,
                StartedAt = startedAt,
                Clock = services.Clock,
                Limits = MqttConfig.LimitsOf(config),
                Databases = services.Databases,
                Data = data,
                Resources = resources,
                Members = services.Members,
                Confirmations = node.Cluster.Confirmations,
                ConnectedPeers = ConnectedPeers,
                CallerOf = CallerOf,
                WhyNoClients = () => node.Cluster.Life.WhyNoClients,
                Adopt = node.Running.AdoptAsync,
                Log = loggers.CreateLogger<MqttBroker>(),
            });
            node.Monitoring.Mqtt = broker.Meter;
            return broker;
        });
        node.Cluster.AddAlarms(() => _broker.IsValueCreated ? _broker.Value.Alarms() : []);
        _endpoint.SetResult(new MqttEndpoint(_broker, authentication, isOpen ? Anonymous : null, certificates, front));
        if (services.Databases.Find(MqttTables.Name) is not null) _broker.Value.Recover();

        int ConnectedPeers(DatabaseName database) =>
            services.Members.Of(database)?.Count(peer => peer.AwaySinceMs is null && !others.IsOriginal(peer.Name)) ?? 0;

        RolePermission AnonymousRights() => (role is null ? null : users.FindRole(role)?.Allows) ?? RolePermission.None;

        MqttLogIn Anonymous()
        {
            var rights = AnonymousRights();
            return new(new Caller(null, rights.SuperUser) { Role = rights }, () => AnonymousRights() is var now
                && (now == rights || now.IsSameAs(rights)), null);
        }

        Caller? CallerOf(StoredSession session) =>
            session.Will?.Claims is { } claims ? authentication.Passes.FindAgain(session.User, claims)
            : session.User.Length > 0 ? authentication.Find(session.User)
            : session.IsLocal && config.Authentication.AuthorizeLocal ? Authentication.Local
            : isOpen ? Anonymous().Caller : null;
    }

    /// <summary>Takes the WebSockets of MQTT out of the requests to the data port.</summary>
    public RequestDelegate WithWebSockets(RequestDelegate rest) => !config.Get<bool>(ConfigCatalogue.MqttWebSocket) ? rest
        : context => MqttEndpoint.IsAskedFor(context.Request) ? _endpoint.Task.Result!.ServeAsync(context) : rest(context);

    public Task MoveClientsAsync(bool isLeaving) => _broker is { IsValueCreated: true } broker ? broker.Value.MoveClientsAsync(isLeaving) : Task.CompletedTask;

    public ValueTask StopAsync()
    {
        _endpoint.TrySetResult(null);
        return _broker is { IsValueCreated: true } broker ? broker.Value.DisposeAsync() : default;
    }

    private HttpListenerOptions Listener(ConfigKey key, ListenAddress address) =>
        new(key.Path, address) { Protocol = ServeAsync, MaxConnections = MqttConfig.ConnectionsOf(config), OwnThreads = 0, UnreadBytes = 64 << 10 };

    private async Task ServeAsync(ConnectionContext connection)
    {
        if (await _endpoint.Task.ConfigureAwait(false) is { } endpoint) await endpoint.ServeAsync(connection).ConfigureAwait(false);
    }
}
