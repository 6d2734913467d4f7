using Harper.Actors.Certificates;
using Harper.Actors.Mqtt;
using Harper.Actors.Mqtt.Stored;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Status;
using Harper.Core.Configuration;
using Harper.Core.Identity;
using Harper.Core.Mqtt;
using Harper.Core.Permissions;
using Harper.Host.Composition;
using Harper.Host.Configuration;
using Harper.Host.Http;
using Harper.Host.Modules;
using Harper.Host.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Mqtt;

/// <summary>Plugs in the ports of MQTT. The broker is made when the first client comes.</summary>
internal sealed class MqttModule(HarperConfig config) : INodeModule
{
    /// <summary>Early connections wait for it. Null: the start has failed.</summary>
    private readonly TaskCompletionSource<Lazy<MqttEndpoint>?> _endpoint = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Null until the first client comes.</summary>
    private volatile MqttBroker? _broker;

    public IEnumerable<HttpListenerOptions> Listeners(SecurityComposition security, ILoggerFactory loggers)
    {
        var tls = new TlsListenerOptions(security.Certificates.Tls, "mqtt", security.MqttClients?.Demand ?? ClientCertificateDemand.None);
        if (config.Mqtt.Port is { } plain) yield return Listener(ConfigCatalogue.MqttPort, plain);
        if (config.Mqtt.SecurePort is { } secure) yield return Listener(ConfigCatalogue.MqttSecurePort, secure) with { Tls = tls };
    }

    public void Register(ModuleContext node)
    {
        if (config.Mqtt.Port is not null || config.Mqtt.SecurePort is not null) node.Status.Add(() => [new PartStatus("mqtt")]);
        node.Cluster.AddAlarms(() => _broker?.Alarms() ?? []);
        node.Monitoring.AddMetrics(reading => _broker?.Meter.AddTo(reading));
        if (config.Get<bool>(ConfigCatalogue.MqttWebSocket)) node.Middleware.Add(WithWebSockets);
    }

    public void Serve(ModuleContext node)
    {
        var startedAt = Environment.TickCount64;
        var endpoint = new Lazy<MqttEndpoint>(() => CreateEndpoint(node, startedAt));
        _endpoint.SetResult(endpoint);
        if (node.Running.Services.Databases.Find(DatabaseName.Mqtt) is not null) endpoint.Value.RecoverSessions();
    }

    /// <summary>Loads the module's assembly, which a node without MQTT clients does not need.</summary>
    private MqttEndpoint CreateEndpoint(ModuleContext node, long startedAt)
    {
        var (services, others, authentication) = (node.Running.Services, node.Cluster.Others, node.Authentication);
        var (isOpen, role) = (!config.Get<bool>(ConfigCatalogue.MqttRequiresLogIn), config.Get<string>(ConfigCatalogue.MqttAnonymousRole));
        var broker = new Lazy<MqttBroker>(() => _broker = new MqttBroker(new MqttParts
        {
            Self = services.Self,
            StartedAt = startedAt,
            Clock = services.Clock,
            Limits = MqttSettings.LimitsOf(config),
            Databases = services.Databases,
            Data = node.Data,
            Resources = node.Components.Resources,
            Members = services.Members,
            Confirmations = node.Cluster.Confirmations,
            ConnectedPeers = ConnectedPeers,
            CallerOf = CallerOf,
            WhyNoClients = () => node.Cluster.Life.WhyNoClients,
            Adopt = node.Running.AdoptAsync,
            Log = node.Loggers.CreateLogger<MqttBroker>(),
        }));
        return new MqttEndpoint(broker, authentication, isOpen ? Anonymous : null, node.Security.MqttClients, node.DataPort);

        int ConnectedPeers(DatabaseName database) =>
            services.Members.Of(database)?.Count(peer => peer.AwaySinceMs is null && !others.IsOriginal(peer.Name)) ?? 0;

        RolePermission AnonymousRights() => (role is null ? null : node.Users.FindRole(role)?.Allows) ?? node.Data.PublicRights;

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

    public Task MoveClientsAsync(bool isLeaving) => _broker?.MoveClientsAsync(isLeaving) ?? Task.CompletedTask;

    public ValueTask DisconnectAsync()
    {
        _endpoint.TrySetResult(null);
        return _broker?.DisposeAsync() ?? default;
    }

    /// <summary>Takes the WebSockets of MQTT out of the requests to the data port.</summary>
    private RequestDelegate WithWebSockets(RequestDelegate rest) =>
        context => MqttEndpoint.IsAskedFor(context.Request) ? _endpoint.Task.Result!.Value.ServeAsync(context) : rest(context);

    private HttpListenerOptions Listener(ConfigKey key, ListenAddress address) =>
        new(key.Path, address) { Protocol = ServeAsync, MaxConnections = MqttSettings.ConnectionsOf(config), OwnThreads = 0, UnreadBytes = 64 << 10 };

    private async Task ServeAsync(ConnectionContext connection)
    {
        if (await _endpoint.Task.ConfigureAwait(false) is { } endpoint) await endpoint.Value.ServeAsync(connection).ConfigureAwait(false);
    }
}
