using System.Collections.Immutable;
using System.Net;
using Harper.Core.Configuration;
using Harper.Core.Outside;
using Harper.Host.Configuration;

namespace Harper.Host.JavaScript;

/// <summary>The bounds of one application's code: the section <c>javascript</c> of the configuration.</summary>
internal sealed record ScriptSettings(int MaxIsolates, long MaxMemory, TimeSpan MaxRunTime, TimeSpan Timeout, AllowedHosts Hosts)
{
    /// <summary>The longest body, file or fetched answer. It must fit into an isolate several times: as bytes, as text and parsed.</summary>
    public long MaxBodyBytes => MaxMemory / 8;

    public static ScriptSettings Of(HarperConfig config) => new(
        (int)config.Get<long>(ConfigCatalogue.ScriptIsolates), config.Get<long>(ConfigCatalogue.ScriptMemory),
        config.Get<TimeSpan>(ConfigCatalogue.ScriptRunTime), config.Get<TimeSpan>(ConfigCatalogue.ScriptTimeout),
        new AllowedHosts(
            config.Get<ImmutableArray<string>?>(ConfigCatalogue.ScriptHosts) ?? [], ConfigCatalogue.ScriptHosts.Path,
            new OutboundPolicy(config.Get<ImmutableArray<IPNetwork>?>(ConfigCatalogue.ScriptNetworks) ?? [], ConfigCatalogue.ScriptNetworks.Path)));
}
