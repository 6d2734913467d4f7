using Harper.Host.Composition;
using Harper.Host.Configuration;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Components;

/// <summary>A node in this process. The spec stops and starts it, and so decides when a restart is over.</summary>
internal sealed class ComponentNode(string address, params string[] flags) : NodeAt(address), IAsyncDisposable
{
    private HarperHost? _host;

    public TemporaryFolder Folder { get; } = new();

    public HarperHost Host => _host!;

    public async Task<ComponentNode> StartAsync(params string[] more)
    {
        await StopAsync();
        var environment = new Dictionary<string, string>
        {
            ["ROOTPATH"] = Folder.Below("hdb"), ["HDB_ADMIN_USERNAME"] = "admin", ["HDB_ADMIN_PASSWORD"] = SecuredNode.Password, ["NODE_HOSTNAME"] = Address,
            ["OPERATIONSAPI_NETWORK_DOMAINSOCKET"] = "null", ["REPLICATION_PORT"] = "9933",
        };
        _host = await HarperHost.StartAsync(new HarperConfigLoader(environment, [.. flags, .. more]), TextWriter.Null, TextWriter.Null, default);
        return this;
    }

    public async Task StopAsync()
    {
        if (Interlocked.Exchange(ref _host, null) is { } host) await host.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Folder.Dispose();
    }
}

/// <summary>One node for all specs of a class.</summary>
public sealed class OneNode : IAsyncLifetime
{
    private static int _count;

    internal ComponentNode Node { get; } = new($"127.11.1.{Interlocked.Increment(ref _count)}");

    public async ValueTask InitializeAsync() => await Node.StartAsync();

    public ValueTask DisposeAsync() => Node.DisposeAsync();
}
