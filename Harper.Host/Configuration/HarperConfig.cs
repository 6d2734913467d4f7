using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using Harper.Core.Certificates.Revocation;
using Harper.Core.Configuration;
using Harper.Actors.Certificates;

namespace Harper.Host.Configuration;

/// <summary>The configuration of this node, read from file, environment and command line. It does not change while the process runs.</summary>
public sealed record HarperConfig
{
    public required string RootPath { get; init; }

    /// <summary>The file that was read, or that a first start writes.</summary>
    public required string FilePath { get; init; }

    /// <summary>This node's name in the cluster (R-CFG-04).</summary>
    public required string NodeName { get; init; }

    /// <summary>The node shares 127.0.0.1 with others, and its ports are raised by its number.</summary>
    internal bool IsNumbered { get; init; }

    public required string ComponentsRoot { get; init; }

    /// <summary><c>bulkLoad.allowedNetworks</c>: the networks from which <c>csv_url_load</c> may fetch, besides public addresses.</summary>
    public required ImmutableArray<IPNetwork> LoadNetworks { get; init; }

    public required ReplicationConfig Replication { get; init; }

    public required OperationsApiConfig OperationsApi { get; init; }

    public required HttpConfig Http { get; init; }

    public required AuthenticationConfig Authentication { get; init; }

    public required LoggingConfig Logging { get; init; }

    public required StorageConfig Storage { get; init; }

    /// <summary><c>tls</c> and <c>operationsApi.tls</c>: certificates that the operator provides.</summary>
    public required ImmutableArray<ConfiguredCertificate> Certificates { get; init; }

    internal MqttConfig Mqtt { get; init; } = new(null, null, null);

    internal (ListenAddress? Port, ListenAddress? SecurePort) Postgres { get; init; }

    /// <summary>Whether any listener uses TLS.</summary>
    public bool IsSecure => Replication.SecurePort is not null || OperationsApi.SecurePort is not null || Http.SecurePort is not null || Mqtt.SecurePort is not null
        || Postgres.SecurePort is not null;

    internal ConfigValues? Values { get; init; }

    /// <summary>The value of a key that has no property above, so that a new key needs none. Gives the default if the value is null.</summary>
    public T? Get<T>(ConfigKey key) => Values is { } values ? values.Get<T>(key) : throw new InvalidOperationException("this configuration was not read from its sources");

    /// <summary>Every address that the node listens on, with the key that sets it.</summary>
    internal ImmutableArray<(string Name, string Key, ListenAddress Address)> Listeners =>
    [
        .. from listener in ((string Name, ConfigKey Key, ListenAddress? Address)[])
           [
               ("operations", ConfigCatalogue.OperationsPort, OperationsApi.Port), ("REST", ConfigCatalogue.HttpPort, Http.Port), ("replication", ConfigCatalogue.ReplicationPort, Replication.Port),
               ("secure replication", ConfigCatalogue.ReplicationSecurePort, Replication.SecurePort), ("secure operations", ConfigCatalogue.OperationsSecurePort, OperationsApi.SecurePort),
               ("secure REST", ConfigCatalogue.HttpSecurePort, Http.SecurePort), ("MQTT", ConfigCatalogue.MqttPort, Mqtt.Port),
               ("secure MQTT", ConfigCatalogue.MqttSecurePort, Mqtt.SecurePort), ("PostgreSQL", ConfigCatalogue.PostgresPort, Postgres.Port),
               ("secure PostgreSQL", ConfigCatalogue.PostgresSecurePort, Postgres.SecurePort),
           ]
           where listener.Address is not null
           where Replication.Hubs.IsEmpty || (listener.Key != ConfigCatalogue.ReplicationPort && listener.Key != ConfigCatalogue.ReplicationSecurePort)
           select (listener.Name, listener.Key.Path, listener.Address!),
    ];
}

/// <summary>The section <c>replication</c>.</summary>
public sealed record ReplicationConfig
{
    /// <summary>The plain WebSocket listener; null if there is none, and then no peer can connect over a plain socket.</summary>
    public required ListenAddress? Port { get; init; }

    /// <summary>The TLS WebSocket listener; null if there is none. If neither port is configured, this one listens on 9933 (R-CFG-16).</summary>
    public required ListenAddress? SecurePort { get; init; }

    /// <summary><c>replication.mtls.certificateVerification</c>: whether authorities are asked for revoked certificates.</summary>
    public RevocationSettings Revocation { get; init; } = RevocationSettings.Automatic;

    /// <summary><c>replication.enableRootCAs</c>: whether certificates of public authorities are trusted.</summary>
    public required bool EnableRootCas { get; init; }

    /// <summary>URL under which others reach this node.</summary>
    public required string Url { get; init; }

    /// <summary>Each route as JSON, as written; revoked serial numbers are always texts (R-CFG-32).</summary>
    public required ImmutableArray<JsonElement> Routes { get; init; }

    /// <summary>Databases that replicate; null: every one.</summary>
    public required ImmutableArray<ReplicatedDatabase>? Databases { get; init; }

    public required int? Shard { get; init; }

    public required int? ReplicateTo { get; init; }

    public required bool FailOver { get; init; }

    /// <summary>Not empty: the node is a leaf. It does not listen on its ports, which then only say whether it speaks TLS.</summary>
    internal ImmutableArray<string> Hubs { get; init; } = [];

    internal ImmutableArray<Core.Membership.PrivateUrl> PrivateUrls { get; init; } = [];

    /// <inheritdoc cref="Core.Membership.MembershipSettings.Network"/>
    internal string? Network { get; init; }

    public required TimeSpan PingInterval { get; init; }

    public required TimeSpan PingTimeout { get; init; }

    /// <summary>How often idle peers compare their tables (rule 28); zero turns this off.</summary>
    public required TimeSpan CompareInterval { get; init; }

    /// <summary>A copy that makes no progress for this long ends, and resumes where it stopped.</summary>
    public required TimeSpan CopyTimeout { get; init; }

    internal bool UsesSnapshots { get; init; } = true;

    /// <summary>How long a record waits for the content of its blobs, counted from the last piece that arrived.</summary>
    public TimeSpan BlobTimeout { get; init; } = TimeSpan.FromMinutes(2);

    public required long MaxPayloadBytes { get; init; }

    /// <summary>How many transactions of a peer may wait for the writer at once; null leaves the bound of harper.hocon.</summary>
    public required int? RecordConcurrency { get; init; }

    /// <summary>The port of a route that names none (R-CFG-14).</summary>
    public required int DefaultRoutePort { get; init; }
}

/// <summary>An entry of <c>replication.databases</c>.</summary>
public sealed record ReplicatedDatabase(string Name, bool Sharded = false, int? ReplicateTo = null);

/// <summary>The section <c>operationsApi.network</c>.</summary>
public sealed record OperationsApiConfig
{
    public required ListenAddress? Port { get; init; }

    /// <summary>The port for TLS; null if there is none.</summary>
    public required ListenAddress? SecurePort { get; init; }

    /// <summary>Null: clients are not asked for certificates.</summary>
    public ClientCertificateConfig? Mtls { get; init; }

    public required CorsConfig Cors { get; init; }

    public required TimeSpan HeadersTimeout { get; init; }

    public required TimeSpan KeepAliveTimeout { get; init; }

    public required TimeSpan Timeout { get; init; }

    /// <summary>Path of the Unix domain socket; null: none.</summary>
    public required string? DomainSocket { get; init; }
}

/// <summary>The section <c>http</c>: the port of the REST interface.</summary>
public sealed record HttpConfig
{
    public required ListenAddress? Port { get; init; }

    /// <summary>The port for TLS; null if there is none.</summary>
    public required ListenAddress? SecurePort { get; init; }

    /// <summary>The data port's URL for a client that reaches this node under a name.</summary>
    internal string UrlFor(string host) => Port is { } plain ? $"http://{host}:{plain.Port}" : $"https://{host}:{SecurePort?.Port}";

    /// <summary>Null: clients are not asked for certificates.</summary>
    public ClientCertificateConfig? Mtls { get; init; }

    public required CorsConfig Cors { get; init; }

    public required TimeSpan HeadersTimeout { get; init; }

    public required TimeSpan KeepAliveTimeout { get; init; }

    public required TimeSpan Timeout { get; init; }

    public required int MaxHeaderBytes { get; init; }
}

/// <param name="Origins">Pages of these origins may call; <c>*</c> allows all. If empty, no page of another origin may.</param>
public sealed record CorsConfig(bool Enabled, ImmutableArray<string> Origins)
{
    public bool Allows(string origin) => Enabled && (Origins.Contains("*") || Origins.Contains(origin));
}

/// <summary>The section <c>authentication</c>.</summary>
public sealed record AuthenticationConfig
{
    /// <summary>Loopback callers without credentials are super_user on the operations and REST ports, never on the replication port (D28).</summary>
    public required bool AuthorizeLocal { get; init; }

    public required TimeSpan CacheTtl { get; init; }

    public required bool LogFailed { get; init; }

    public required bool LogSuccessful { get; init; }

    public bool EnableSessions { get; init; } = true;

    public TimeSpan OperationTokenLife { get; init; } = TimeSpan.FromDays(1);

    public TimeSpan RefreshTokenLife { get; init; } = TimeSpan.FromDays(30);

    /// <summary>How long a session holds after its log-in.</summary>
    public TimeSpan SessionLife { get; init; } = TimeSpan.FromDays(30);

    /// <summary>Domains whose pages share a session's cookie.</summary>
    public ImmutableArray<string> CookieDomains { get; init; } = [];

    public bool HashWithArgon2 { get; init; }

    internal OidcConfig? Oidc { get; init; }
}

/// <summary>The section <c>logging</c>.</summary>
public sealed record LoggingConfig
{
    public required string Level { get; init; }

    public required bool File { get; init; }

    public required string Path { get; init; }

    public required bool StdStreams { get; init; }

    public required bool AuditLog { get; init; }

    public required TimeSpan AuditRetention { get; init; }

    /// <summary>Bytes that the transaction log of each database may take.</summary>
    public required long AuditMaxBytes { get; init; }

    public required long RotationBytes { get; init; }

    public required string RotationDirectory { get; init; }

    public required TimeSpan? RotationInterval { get; init; }

    /// <summary>How long rotated files are kept; null if files are not rotated.</summary>
    public TimeSpan? RotationRetention { get; init; } = TimeSpan.FromDays(30);

    /// <summary>Rotated files also stay within their share of the disk. False when the operator has said how long they are kept.</summary>
    internal bool RotationFollowsDisk { get; init; }

    /// <summary>Rotated files are packed with gzip.</summary>
    public bool RotationCompress { get; init; }
}

/// <summary>The sections <c>storage</c> and <c>databases</c>.</summary>
public sealed record StorageConfig
{
    /// <summary>Where databases lie unless <see cref="DatabasePaths"/> says otherwise.</summary>
    public required string Path { get; init; }

    public required string BackupPath { get; init; }

    /// <summary>True: an acknowledged write is on disk. False (<c>storage.durability: async</c>): a power cut may take the last moment's writes.</summary>
    public required bool Synced { get; init; }

    public required ImmutableDictionary<string, string> DatabasePaths { get; init; }
}
