using System.Collections.Immutable;
using System.Net;
using System.Text;
using Harper.Actors.Certificates;
using Harper.Actors.Platforms;
using Harper.Core.Configuration;
using Harper.Core.Membership;
using static Harper.Core.Configuration.ConfigCatalogue;

namespace Harper.Host.Configuration;

/// <summary>Builds the configuration's records from the effective values. Only this class decides derived names, addresses and paths.</summary>
internal static class HarperConfigBuilder
{
    public const int DefaultReplicationPort = 9933;

    /// <summary>Longest path of a Unix domain socket on Linux, without its closing zero.</summary>
    private static int MaxSocketPathBytes => Platform.Current.MaxLocalPathBytes;

    public static HarperConfig Build(ConfigValues values, ConfigPaths paths, string filePath, List<string> errors, List<string> warnings)
    {
        var hostname = values.Get<string>(NodeHostname) ?? values.Get<string>(Hostname);
        var certificates = TlsSection.Read(values, paths, errors);
        var name = hostname ?? TlsSection.CommonNameOf(certificates) ?? values.Given<ListenAddress>(OperationsPort)?.Host ?? "127.0.0.1";
        // With another replication port, 2.localhost is an ordinary name, as in earlier versions.
        var isNumbered = NumberedNodes.Includes(hostname) && SecurePort(values, hostname) == new ListenAddress(NumberedNodes.Address, UsualPortOf(name));
        var listensAs = isNumbered || !NumberedNodes.Includes(hostname) ? hostname : null;
        ListenAddress? Listen(ConfigKey key) => values.Given<ListenAddress>(key)?.ForNode(listensAs);

        return new HarperConfig
        {
            Values = values,
            RootPath = paths.Root,
            FilePath = filePath,
            NodeName = name,
            IsNumbered = isNumbered,
            ComponentsRoot = values.Get<string>(ConfigCatalogue.ComponentsRoot)!,
            LoadNetworks = values.Get<ImmutableArray<IPNetwork>?>(ConfigCatalogue.LoadNetworks) ?? [],
            Replication = Replication(values, name, Listen(ReplicationPort), SecurePort(values, listensAs)) with
            {
                Revocation = MtlsSection.OfPeers(values, errors, warnings),
                Hubs = HubsOf(values, name, errors),
                PrivateUrls = PrivateUrlsSection.Read(values, SecurePort(values, hostname) is not null, errors),
                Network = PrivateUrlsSection.NetworkOf(values, warnings),
            },
            Certificates = certificates,
            OperationsApi = OperationsApi(values, paths.Root, Listen(OperationsPort), Listen(OperationsSecurePort), errors, warnings),
            Http = Http(values, Listen(HttpPort), Listen(HttpSecurePort), errors, warnings),
            Postgres = (Listen(PostgresPort), Listen(PostgresSecurePort)),
            Mqtt = MqttConfig.Read(values, Listen(MqttPort), Listen(MqttSecurePort), errors, warnings),
            Authentication = Authentication(values) with { Oidc = OidcConfig.Read(values, errors) },
            Logging = Logging(values),
            Storage = new StorageConfig
            {
                Path = values.Get<string>(StoragePath)!,
                BackupPath = values.Get<string>(BackupPath)!,
                Synced = values.IsGiven(Durability) ? values.Get<string>(Durability) == "sync" : values.Get<bool?>(WriteAsync) is not true,
                DatabasePaths = values.Named(DatabasePath).ToImmutableDictionary(entry => entry.Name, entry => (string)entry.Value),
            },
        };
    }

    /// <summary>
    /// If no replication port is configured, the secure one listens on 9933. If only a plain port is, there is no secure one (R-CFG-16, 18, 49).
    /// </summary>
    private static ListenAddress? SecurePort(ConfigValues values, string? hostname) =>
        values.IsGiven(ReplicationSecurePort) || values.Given<ListenAddress>(ReplicationPort) is not null
            ? values.Given<ListenAddress>(ReplicationSecurePort)?.ForNode(hostname)
            : new ListenAddress(null, DefaultReplicationPort).ForNode(hostname);

    /// <summary>One list can serve all nodes, because it makes no leaf of a node that it names.</summary>
    private static ImmutableArray<string> HubsOf(ConfigValues values, string self, List<string> errors)
    {
        ImmutableArray<string> hubs = [.. (values.Get<ImmutableArray<string>?>(Hubs) ?? []).Distinct()];
        if (hubs.FirstOrDefault(hub => !PeerAddress.IsNodeName(hub)) is { } wrong)
            errors.Add($"{Hubs.Path} has '{wrong}' ({values.SourceOf(Hubs)}); allowed are names of nodes. URLs and ports belong into {Routes.Path}");
        if (hubs.Length > Tree.MaxHubs)
            errors.Add($"{Hubs.Path} names {hubs.Length} nodes ({values.SourceOf(Hubs)}); allowed are {Tree.MaxHubs} at most");
        return hubs.Contains(self) ? [] : hubs;
    }

    private static ReplicationConfig Replication(ConfigValues values, string name, ListenAddress? port, ListenAddress? securePort)
    {
        var interval = values.Get<TimeSpan>(PingInterval);
        return new ReplicationConfig
        {
            Port = port,
            SecurePort = securePort,
            EnableRootCas = values.Get<bool>(EnableRootCas),
            Url = values.Get<string>(NodeUrl) ?? values.Get<string>(ReplicationUrl) ?? DefaultUrl(name, securePort, port),
            Routes = [.. (values.Given<ImmutableArray<ConfigNode>?>(Routes) ?? []).Select(ConfigJson.ToElement)],
            Databases = values.Given<ImmutableArray<ReplicatedDatabase>?>(ConfigCatalogue.ReplicatedDatabases),
            Shard = (int?)values.Given<long?>(Shard),
            ReplicateTo = (int?)values.Given<long?>(ReplicateTo),
            FailOver = values.Get<bool>(FailOver),
            PingInterval = interval,
            PingTimeout = values.Get<TimeSpan?>(PingTimeout) ?? 2 * interval,
            CompareInterval = values.Get<TimeSpan>(CompareInterval),
            CopyTimeout = values.Get<TimeSpan>(CopyTimeout),
            UsesSnapshots = values.Get<bool>(SnapshotCopies),
            BlobTimeout = values.Get<TimeSpan>(BlobTimeout),
            MaxPayloadBytes = values.Get<long>(MaxPayload),
            RecordConcurrency = (int?)values.Given<long?>(RecordConcurrency),
            DefaultRoutePort = securePort?.Port ?? port?.Port ?? UsualPortOf(name),
        };
    }

    private static OperationsApiConfig OperationsApi(ConfigValues values, string rootPath, ListenAddress? port, ListenAddress? securePort, List<string> errors, List<string> warnings) => new()
    {
        Port = port,
        SecurePort = securePort,
        Mtls = MtlsSection.OfClients(values, OperationsMtls, securePort is not null, errors, warnings),
        Cors = new CorsConfig(values.Get<bool>(OperationsCors), values.Get<ImmutableArray<string>?>(OperationsCorsList) ?? ["*"]),
        HeadersTimeout = values.Get<TimeSpan>(OperationsHeadersTimeout),
        KeepAliveTimeout = values.Get<TimeSpan>(OperationsKeepAlive),
        Timeout = values.Get<TimeSpan>(OperationsTimeout),
        DomainSocket = SocketPath(values, rootPath, errors, warnings),
    };

    private static HttpConfig Http(ConfigValues values, ListenAddress? port, ListenAddress? securePort, List<string> errors, List<string> warnings) => new()
    {
        Port = port,
        SecurePort = securePort,
        Mtls = MtlsSection.OfClients(values, HttpMtls, securePort is not null, errors, warnings),
        Cors = new CorsConfig(values.Get<bool>(HttpCors), values.Get<ImmutableArray<string>?>(HttpCorsList) ?? ["*"]),
        HeadersTimeout = values.Get<TimeSpan>(HttpHeadersTimeout),
        KeepAliveTimeout = values.Get<TimeSpan>(HttpKeepAlive),
        Timeout = values.Get<TimeSpan>(HttpTimeout),
        MaxHeaderBytes = (int)values.Get<long>(MaxHeaderSize),
    };

    private static AuthenticationConfig Authentication(ConfigValues values) => new()
    {
        AuthorizeLocal = values.Get<bool>(AuthorizeLocal),
        CacheTtl = values.Get<TimeSpan>(CacheTtl),
        LogFailed = values.Get<bool>(LogFailed),
        LogSuccessful = values.Get<bool>(LogSuccessful),
        EnableSessions = values.Get<bool>(EnableSessions),
        OperationTokenLife = values.Get<TimeSpan>(OperationTokenTimeout),
        RefreshTokenLife = values.Get<TimeSpan>(RefreshTokenTimeout),
        SessionLife = values.Get<TimeSpan>(CookieExpires),
        CookieDomains = values.Get<ImmutableArray<string>?>(CookieDomains) ?? [],
        HashWithArgon2 = values.Get<string>(HashFunction) == "argon2id",
    };

    private static LoggingConfig Logging(ConfigValues values)
    {
        var directory = values.Get<string>(LogRoot)!;
        var rotates = values.Get<bool>(Rotates);
        return new LoggingConfig
        {
            Level = values.Get<string>(LoggingLevel)!,
            File = values.Get<bool>(LogToFile),
            Path = values.Get<string>(LogPath) ?? Path.Combine(directory, "hdb.log"),
            StdStreams = values.Get<bool>(LogToConsole),
            AuditLog = true,
            AuditRetention = values.Get<TimeSpan>(AuditRetention),
            AuditMaxBytes = values.Get<long>(AuditMaxSize),
            RotationBytes = rotates ? values.Get<long>(RotationMaxSize) : long.MaxValue,
            RotationInterval = rotates ? values.Get<TimeSpan?>(RotationInterval) : null,
            RotationRetention = rotates ? values.Get<TimeSpan?>(RotationRetention) : null,
            RotationFollowsDisk = !values.IsSet(RotationRetention),
            RotationCompress = values.Get<bool>(RotationCompress),
            RotationDirectory = values.Get<string>(RotationPath) ?? directory,
        };
    }

    private static string DefaultUrl(string name, ListenAddress? secure, ListenAddress? plain) =>
        $"{(secure is null && plain is not null ? "ws" : "wss")}://{new ListenAddress(name, secure?.Port ?? plain?.Port ?? UsualPortOf(name))}";

    private static int UsualPortOf(string name) => DefaultReplicationPort + NumberedNodes.PortShiftOf(name);

    private static string? SocketPath(ConfigValues values, string rootPath, List<string> errors, List<string> warnings)
    {
        if (values.IsGiven(DomainSocket) && values.Given<string>(DomainSocket) is null) return null;
        // The original's own default file has this value and means the default path.
        var path = values.NodeOf(DomainSocket) is ConfigNode.Scalar { Text: "hdb/operations-server" } ? Path.Combine(rootPath, "operations-server") : values.Get<string>(DomainSocket)!;
        if (Encoding.UTF8.GetByteCount(path) <= MaxSocketPathBytes) return path;
        var message = $"{DomainSocket.Path} is '{path}' ({values.SourceOf(DomainSocket)}); allowed is a path of at most {MaxSocketPathBytes} bytes";
        if (values.IsGiven(DomainSocket)) errors.Add(message);
        else warnings.Add(message + ": no domain socket is opened; set a shorter one, or null");
        return null;
    }
}
