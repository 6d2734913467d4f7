using Harper.Client;
using Harper.Embedded;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.DependencyInjection;

public static class HarperNodeServices
{
    /// <summary>Runs a node for as long as the host, and lets constructors ask for its <see cref="HarperClient"/> and for any <see cref="ITable{T}"/>.</summary>
    public static IServiceCollection AddHarperNode(this IServiceCollection services, Action<HarperNodeOptions> configure)
    {
        services.AddLogging().AddOptions<HarperNodeOptions>().Configure(configure).PostConfigure<ILogger<HarperNode>>((options, log) =>
        {
            options.Logger ??= log;
            options.Client.OnNotice ??= Notices.To(log);
        });
        services.TryAddSingleton<HostedNode>();
        services.AddHostedService(provider => provider.GetRequiredService<HostedNode>());
        // The node replaces a client for the network, so that a program's tests can run on a node of their own.
        services.Replace(ServiceDescriptor.Singleton(provider => provider.GetRequiredService<HostedNode>().CreateClient()));
        services.TryAddSingleton(typeof(ITable<>), typeof(Table<>));
        return services;
    }
}
