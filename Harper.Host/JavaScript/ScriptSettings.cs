using System.Collections.Immutable;
using System.Net;
using Harper.Core.Configuration;
using Harper.Core.Memory;
using Harper.Core.Outside;
using Harper.Host.Composition;
using Harper.Host.Configuration;
using Harper.Host.JavaScript.Engine;

namespace Harper.Host.JavaScript;

/// <summary>The bounds of one application's code: the section <c>javascript</c> of the configuration.</summary>
internal sealed record ScriptSettings(int MaxIsolates, long MaxMemory, TimeSpan MaxRunTime, TimeSpan Timeout, AllowedHosts Hosts)
{
    /// <summary>The longest body, file or fetched answer. It must fit into an isolate several times: as bytes, as text and parsed.</summary>
    public long MaxBodyBytes => MaxMemory / 8;

    /// <summary>All applications of a node share it.</summary>
    public IsolateRoom Room { get; private init; } = new(int.MaxValue);

    public static ScriptSettings Of(HarperConfig config) => Of(config, ProcessMemory.Plan);

    public static ScriptSettings Of(HarperConfig config, MemoryPlan memory)
    {
        var values = config.Values!;
        var each = values.Fitted(ConfigCatalogue.ScriptMemory, memory.IsolateBytes);
        var together = values.IsSet(ConfigCatalogue.ScriptIsolates) ? int.MaxValue : memory.IsolatesOf(each);
        return Of(config, (int)values.Fitted(ConfigCatalogue.ScriptIsolates, together), each) with { Room = new IsolateRoom(together) };
    }

    private static ScriptSettings Of(HarperConfig config, int isolates, long memory) => new(
        isolates, memory,
        config.Get<TimeSpan>(ConfigCatalogue.ScriptRunTime), config.Get<TimeSpan>(ConfigCatalogue.ScriptTimeout),
        new AllowedHosts(
            config.Get<ImmutableArray<string>?>(ConfigCatalogue.ScriptHosts) ?? [], ConfigCatalogue.ScriptHosts.Path,
            new OutboundPolicy(config.Get<ImmutableArray<IPNetwork>?>(ConfigCatalogue.ScriptNetworks) ?? [], ConfigCatalogue.ScriptNetworks.Path)));
}
