using System.Collections.Immutable;
using System.Net;
using Harper.Core.Configuration;
using Harper.Core.Membership;

namespace Harper.Host.Configuration;

/// <summary>Checks rules between keys, which no single value can break. Each rule is one small method that adds everything it finds.</summary>
internal static class ConfigRules
{
    public const string NoReplicationPort =
        "replication.port and replication.securePort are null: no other node can connect to this one; set replication.securePort: 9933 to take part in a cluster";

    private static readonly ImmutableArray<(ConfigKey Plain, ConfigKey Secure)> PortPairs =
    [
        (ConfigCatalogue.HttpPort, ConfigCatalogue.HttpSecurePort), (ConfigCatalogue.OperationsPort, ConfigCatalogue.OperationsSecurePort),
        (ConfigCatalogue.ReplicationPort, ConfigCatalogue.ReplicationSecurePort),
    ];

    public static void Check(ConfigValues values, List<string> errors, List<string> warnings)
    {
        PortPairsDiffer(values, errors);
        MonitoringKeys.Check(values, errors, warnings);
        UrlFitsTheListener(values, errors, warnings);
        ReplicationHasAPort(values, warnings);
        DurabilityIsClear(values, errors);
        EngineIsOurs(values, warnings);
        RotationIsMeant(values, warnings);
        CachesAreUsable(values, warnings);
        NotServedYet(values, warnings);
    }

    /// <summary>Reports listeners that share an address (R-CFG-20) and hosts that cannot be resolved. Runs once the addresses are known.</summary>
    public static void ListenersDiffer(HarperConfig config, List<string> errors)
    {
        var listeners = config.Listeners;
        for (var i = 0; i < listeners.Length; i++)
            for (var j = i + 1; j < listeners.Length; j++)
                if (listeners[i].Address is var left && listeners[j].Address is var right && left.Port == right.Port
                    && (left.Host == right.Host || left.Host is null || right.Host is null))
                    errors.Add($"{listeners[i].Key} and {listeners[j].Key} cannot both listen on {right}; give each a port of its own");
        foreach (var (_, key, address) in listeners)
            if (address.Port > IPEndPoint.MaxPort)
                errors.Add($"{key} comes to {address.Port} on {config.NodeName}, whose ports are raised by its number; write a lower one, or 'host:port'");
            else if (address.TryResolve() is null)
                errors.Add($"{key} is '{address}'; its host is not an address of this machine that can be resolved");
    }

    /// <summary>Warns of a name such as <c>0.localhost</c>, with which a node gets no ports of its own.</summary>
    public static void NumberIsValid(HarperConfig config, List<string> warnings)
    {
        if (NumberedNodes.IsMisnumbered(config.NodeName))
            warnings.Add($"{config.NodeName} is an ordinary name; numbered nodes are 1.localhost to {NumberedNodes.NameOf(NumberedNodes.Last)}");
    }

    /// <summary>Warns of routes that membership will ignore, and of unknown keys in routes.</summary>
    public static void RoutesLeadSomewhere(HarperConfig config, ConfigValues values, List<string> warnings)
    {
        var settings = ConfiguredMembership.Of(config);
        warnings.AddRange(RouteWarnings.Of(settings, settings.CreateRouteParser().Parse(settings.Routes)).Select(warning => $"{warning} ({values.SourceOf(ConfigCatalogue.Routes)})"));
        foreach (var route in values.Given<ImmutableArray<ConfigNode>?>(ConfigCatalogue.Routes) ?? [])
            foreach (var (name, value) in (route as ConfigNode.Map)?.Entries ?? [])
                if (!FlatReplicationSection.RouteKeys.Contains(name))
                    warnings.Add($"{name} in a route{(value.Line > 0 ? $" (line {value.Line})" : "")} is not known and has no effect{(NearestName.Find(name, FlatReplicationSection.RouteKeys) is { } near ? $"; did you mean {near}?" : "")}");
    }

    private static void PortPairsDiffer(ConfigValues values, List<string> errors)
    {
        foreach (var (plainKey, secureKey) in PortPairs)
        {
            if (values.Given<ListenAddress>(plainKey) is not { } plain || values.Given<ListenAddress>(secureKey) is not { } secure) continue;
            if (plain.Port == secure.Port && (plain.Host == secure.Host || plain.Host is null || secure.Host is null))
                errors.Add($"{plainKey.Path} and {secureKey.Path} cannot be the same value");
        }
    }

    /// <summary>Other nodes dial this URL, so it must fit a listener of this node, plain or secure, or lead to a proxy in front of it.</summary>
    private static void UrlFitsTheListener(ConfigValues values, List<string> errors, List<string> warnings)
    {
        var plain = values.Given<ListenAddress>(ConfigCatalogue.ReplicationPort) is not null;
        var secure = values.Given<ListenAddress>(ConfigCatalogue.ReplicationSecurePort) is not null || (!plain && !values.IsGiven(ConfigCatalogue.ReplicationSecurePort));
        foreach (var key in (ConfigKey[])[ConfigCatalogue.NodeUrl, ConfigCatalogue.ReplicationUrl])
        {
            if (values.Given<string>(key) is not { } url) continue;
            if (!url.StartsWith("ws://", StringComparison.OrdinalIgnoreCase) && !url.StartsWith("wss://", StringComparison.OrdinalIgnoreCase))
                errors.Add($"{key.Path} is '{url}' ({values.SourceOf(key)}); allowed is a ws:// or wss:// URL");
            else if (url.StartsWith("wss:", StringComparison.OrdinalIgnoreCase) ? plain && !secure : secure && !plain)
                warnings.Add($"{key.Path} is '{url}', but the only replication port of this node is {(plain ? "plain" : "secure")}: others reach it only through something that translates");
        }
    }

    private static void ReplicationHasAPort(ConfigValues values, List<string> warnings)
    {
        if (values.IsGiven(ConfigCatalogue.ReplicationSecurePort) && values.Given<ListenAddress>(ConfigCatalogue.ReplicationPort) is null
            && values.Given<ListenAddress>(ConfigCatalogue.ReplicationSecurePort) is null)
            warnings.Add(NoReplicationPort);
    }

    private static void DurabilityIsClear(ConfigValues values, List<string> errors)
    {
        if (values.IsGiven(ConfigCatalogue.Durability) && values.IsGiven(ConfigCatalogue.WriteAsync)
            && values.Get<string>(ConfigCatalogue.Durability) == "sync" && values.Get<bool?>(ConfigCatalogue.WriteAsync) is true)
            errors.Add("storage.durability is 'sync' and storage.writeAsync is 'true'; allowed is one of the two, or both saying the same");
    }

    private static void CachesAreUsable(ConfigValues values, List<string> warnings)
    {
        foreach (var key in (ConfigKey[])[ConfigCatalogue.BlockCacheSize, ConfigCatalogue.WriteBuffersSize])
        {
            if (values.Get<long?>(key) is > 0 and < ConfigCatalogue.MinCacheBytes and var bytes)
                warnings.Add($"{key.Path} is {bytes} bytes, so the default is used instead; give at least 1M, with its unit");
        }
    }

    private static void EngineIsOurs(ConfigValues values, List<string> warnings)
    {
        if (values.Get<string>(ConfigCatalogue.Engine) == "lmdb")
            warnings.Add("storage.engine: lmdb is not available; RocksDB is used (data files of the original are not read: join its cluster to copy the data)");
    }

    /// <summary>The original describes M as minutes, but its code reads it as months.</summary>
    private static void RotationIsMeant(ConfigValues values, List<string> warnings)
    {
        if (values.Given<TimeSpan?>(ConfigCatalogue.RotationInterval) is { TotalDays: >= 30 } interval && values.NodeOf(ConfigCatalogue.RotationInterval) is ConfigNode.Scalar text && text.Text.TrimEnd().EndsWith('M'))
            warnings.Add($"{ConfigCatalogue.RotationInterval.Path} is '{text.Text}', which is {interval.TotalDays:0} days; minutes are written with a small m");
    }

    /// <summary>What this node offers in the place of a key that it does not serve, as an addition to the warning.</summary>
    public static string InsteadOf(string path) =>
        path == "localStudio.enabled" ? $" (browsers get this node's own console on the operations port instead: see {ConfigCatalogue.WebConsole.Path})" : "";

    private static void NotServedYet(ConfigValues values, List<string> warnings)
    {
        var asked = values.Entries
            .Where(entry => entry.Key?.Service == ConfigService.NotYet && entry.Source != ConfigValues.DefaultSource && AsksForSomething(entry))
            .Select(entry => entry.Path + InsteadOf(entry.Path)).ToList();
        if (asked.Count > 0) warnings.Add($"known, but without effect in this version: {string.Join(", ", asked)}");
    }

    /// <summary>Null and the default do not ask for the missing feature. Neither does false, unless the default is true.</summary>
    private static bool AsksForSomething(ConfigEntry entry) =>
        entry.Node is { IsNullScalar: false } && !Equals(entry.Value, entry.Key!.Default == "true")
        && !(entry.Key.Default is { } standard && standard == entry.Node.Display());
}
