using System.Net;
using Aspire.Hosting.ApplicationModel;
using Harper.Aspire.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Aspire.Hosting;

public static class HarperHosting
{
    private const int MostNodes = 32;

    /// <summary>Starts nodes as processes on loopback addresses. They replicate over TLS, and keep nothing when the app host ends.</summary>
    /// <param name="password">Null: one is generated, and kept in the app host's user secrets.</param>
    /// <param name="network">The first three numbers of the addresses, such as <c>127.0.1</c>; null: they follow from folder and name.</param>
    public static IResourceBuilder<HarperClusterResource> AddHarper(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int nodes = 3, IResourceBuilder<ParameterResource>? password = null,
        string? network = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(nodes, MostNodes);
        if (network is not null && (!IPAddress.TryParse($"{network}.1", out var first) || !IPAddress.IsLoopback(first) || first.ToString() != $"{network}.1"))
            throw new ArgumentException("A network is the first three numbers of a loopback address, such as 127.0.1", nameof(network));
        var secret = password?.Resource ?? ParameterResourceBuilderExtensions.CreateDefaultPasswordParameter(builder, $"{name}-password", special: false);
        var resource = new HarperClusterResource(name, secret) { Network = network };

        builder.Services.TryAddSingleton<TemporaryData>();
        builder.Services.AddHealthChecks().Add(new HealthCheckRegistration(
            $"{name}-nodes", services => new ClusterHealthCheck(resource, services.GetRequiredService<ResourceNotificationService>()), null, null));
        var cluster = builder.AddResource(resource).WithHealthCheck($"{name}-nodes").ExcludeFromManifest()
            .WithInitialState(new CustomResourceSnapshot { ResourceType = "Harper", Properties = [], State = KnownResourceStates.Running });
        for (var number = 1; number <= nodes; number++) AddNode(cluster, number);
        return WithHosts(cluster);
    }

    /// <summary>Keeps the data between runs. The nodes keep their ports and their first password too.</summary>
    /// <param name="path">A relative one begins in the app host's folder.</param>
    public static IResourceBuilder<HarperClusterResource> WithDataFolder(this IResourceBuilder<HarperClusterResource> cluster, string path)
    {
        cluster.Resource.DataFolder = Path.GetFullPath(path, cluster.ApplicationBuilder.AppHostDirectory);
        return WithHosts(cluster);
    }

    /// <summary>Sets a key of the configuration on every node, such as <c>logging.level</c>.</summary>
    public static IResourceBuilder<HarperClusterResource> WithSetting(this IResourceBuilder<HarperClusterResource> cluster, string key, string value)
    {
        foreach (var node in cluster.Resource.Nodes)
            cluster.ApplicationBuilder.CreateResourceBuilder(node).WithEnvironment(key.Replace('.', '_').ToUpperInvariant(), value);
        return cluster;
    }

    private static void AddNode(IResourceBuilder<HarperClusterResource> cluster, int number)
    {
        var (builder, resource) = (cluster.ApplicationBuilder, cluster.Resource);
        var (name, program) = ($"{resource.Name}-{number}", Path.Combine(AppContext.BaseDirectory, "harper-node", "harper.dll"));
        // An app host that references this project, and not its package, has no node beside it and takes the tool.
        var node = File.Exists(program)
            ? builder.AddExecutable(name, "dotnet", builder.AppHostDirectory, program, "run")
            : builder.AddExecutable(name, "harper", builder.AppHostDirectory, "run");
        node.WithHttpEndpoint(name: "operations", isProxied: false).WithHttpEndpoint(name: "rest", isProxied: false);

        // An app host exits without waiting for its nodes. One that waited for a load balancer would still have its folder at the next start.
        node.WithHttpHealthCheck("/ready?nodelay", endpointName: "operations");
        node.WithParentRelationship(cluster).ExcludeFromManifest().WithEnvironment(context =>
        {
            var (variables, services) = (context.EnvironmentVariables, context.ExecutionContext.Services);
            variables["ROOTPATH"] = Path.Combine(resource.DataFolder ?? services.GetRequiredService<TemporaryData>().Path, name);
            (variables["NODE_HOSTNAME"], variables["LOGGING_STDSTREAMS"]) = (resource.Hosts[number - 1].Name, "true");
            (variables["HDB_ADMIN_USERNAME"], variables["HDB_ADMIN_PASSWORD"]) = (HarperClusterResource.Username, resource.Password);
            (variables["REPLICATION_USERSFROMPEERS"], variables["REPLICATION_USERSTOPEERS"]) = ("true", "true");
            if (number == 1) return;
            variables["HDB_LEADER_URL"] = $"wss://{resource.Hosts[0].Name}:{resource.Hosts[0].ReplicationPort}";
            (variables["HDB_LEADER_USERNAME"], variables["HDB_LEADER_PASSWORD"]) = (HarperClusterResource.Username, resource.Password);
        });

        // No node waits for the first to be healthy: a new one tries again by itself, and the first may need the others to finish a copy.
        resource.Add(node.Resource);
    }

    private static IResourceBuilder<HarperClusterResource> WithHosts(IResourceBuilder<HarperClusterResource> cluster)
    {
        var (builder, resource) = (cluster.ApplicationBuilder, cluster.Resource);
        resource.Hosts = NodeHosts.Choose(builder, resource);
        foreach (var (node, host) in resource.Nodes.Zip(resource.Hosts))
        {
            foreach (var (name, port) in new[] { ("operations", host.OperationsPort), ("rest", host.RestPort) })
            {
                builder.CreateResourceBuilder(node)
                    .WithEndpoint(name, endpoint => (endpoint.TargetHost, endpoint.Port, endpoint.TargetPort) = (host.Address, port, port));
            }
        }

        return cluster;
    }
}
