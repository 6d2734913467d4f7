using System.Net;
using System.Security.Cryptography;
using System.Text;
using Aspire.Hosting.ApplicationModel;
using Harper.Aspire.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Aspire.Hosting;

public static class HarperHosting
{
    private const int OperationsPort = 9925, RestPort = 9926, MostNodes = 32;

    /// <summary>Starts nodes as processes, each on a loopback address of its own. They replicate over TLS, and keep nothing when the app host ends.</summary>
    /// <param name="password">Null: one is generated, and kept in the app host's user secrets.</param>
    /// <param name="network">The first three numbers of the addresses, such as <c>127.0.1</c>; null: they follow from folder and name.</param>
    public static IResourceBuilder<HarperClusterResource> AddHarper(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int nodes = 3, IResourceBuilder<ParameterResource>? password = null,
        string? network = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(nodes, MostNodes);
        network ??= NetworkOf($"{builder.AppHostDirectory}/{name}");
        if (!IPAddress.TryParse($"{network}.1", out var first) || !IPAddress.IsLoopback(first) || first.ToString() != $"{network}.1")
            throw new ArgumentException("A network is the first three numbers of a loopback address, such as 127.0.1", nameof(network));
        var secret = password?.Resource ?? ParameterResourceBuilderExtensions.CreateDefaultPasswordParameter(builder, $"{name}-password", special: false);
        var resource = new HarperClusterResource(name, secret);

        builder.Services.TryAddSingleton<TemporaryData>();
        builder.Services.AddHealthChecks().Add(new HealthCheckRegistration(
            $"{name}-nodes", services => new ClusterHealthCheck(resource, services.GetRequiredService<ResourceNotificationService>()), null, null));
        var cluster = builder.AddResource(resource).WithHealthCheck($"{name}-nodes").ExcludeFromManifest()
            .WithInitialState(new CustomResourceSnapshot { ResourceType = "Harper", Properties = [], State = KnownResourceStates.Running });
        for (var number = 1; number <= nodes; number++) AddNode(cluster, network, number);
        return cluster;
    }

    /// <summary>Keeps the data between runs. The nodes keep their addresses and their first password too.</summary>
    /// <param name="path">A relative one begins in the app host's folder.</param>
    public static IResourceBuilder<HarperClusterResource> WithDataFolder(this IResourceBuilder<HarperClusterResource> cluster, string path)
    {
        cluster.Resource.DataFolder = Path.GetFullPath(path, cluster.ApplicationBuilder.AppHostDirectory);
        return cluster;
    }

    /// <summary>Sets a key of the configuration on every node, such as <c>logging.level</c>.</summary>
    public static IResourceBuilder<HarperClusterResource> WithSetting(this IResourceBuilder<HarperClusterResource> cluster, string key, string value)
    {
        foreach (var node in cluster.Resource.Nodes)
            cluster.ApplicationBuilder.CreateResourceBuilder(node).WithEnvironment(key.Replace('.', '_').ToUpperInvariant(), value);
        return cluster;
    }

    private static void AddNode(IResourceBuilder<HarperClusterResource> cluster, string network, int number)
    {
        var (builder, resource, address) = (cluster.ApplicationBuilder, cluster.Resource, $"{network}.{number}");
        var (name, program) = ($"{resource.Name}-{number}", Path.Combine(AppContext.BaseDirectory, "harper-node", "harper.dll"));
        // An app host that references this project, and not its package, has no node beside it and takes the tool.
        var node = File.Exists(program)
            ? builder.AddExecutable(name, "dotnet", builder.AppHostDirectory, program, "run")
            : builder.AddExecutable(name, "harper", builder.AppHostDirectory, "run");
        foreach (var (endpointName, port) in new[] { ("operations", OperationsPort), ("rest", RestPort) })
            node.WithHttpEndpoint(port, port, endpointName, isProxied: false).WithEndpoint(endpointName, endpoint => endpoint.TargetHost = address);
        node.WithParentRelationship(cluster).WithHttpHealthCheck("/ready", endpointName: "operations").ExcludeFromManifest().WithEnvironment(context =>
        {
            var (variables, services) = (context.EnvironmentVariables, context.ExecutionContext.Services);
            variables["ROOTPATH"] = Path.Combine(resource.DataFolder ?? services.GetRequiredService<TemporaryData>().Path, name);
            (variables["NODE_HOSTNAME"], variables["LOGGING_STDSTREAMS"]) = (address, "true");
            (variables["HDB_ADMIN_USERNAME"], variables["HDB_ADMIN_PASSWORD"]) = (HarperClusterResource.Username, resource.Password);
            (variables["REPLICATION_USERSFROMPEERS"], variables["REPLICATION_USERSTOPEERS"]) = ("true", "true");
            if (number == 1) return;
            variables["HDB_LEADER_URL"] = $"wss://{network}.1:9933";
            (variables["HDB_LEADER_USERNAME"], variables["HDB_LEADER_PASSWORD"]) = (HarperClusterResource.Username, resource.Password);
        });

        // No node waits for the first to be healthy: a new one tries again by itself, and the first may need the others to finish a copy.
        resource.Add(node.Resource);
    }

    /// <summary>A cluster has the same addresses at every start, and most likely others than a second one on the machine.</summary>
    private static string NetworkOf(string cluster)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(cluster));
        return $"127.{128 + (hash[0] % 127)}.{hash[1]}";
    }
}
