using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Harper.Aspire.Hosting;

/// <summary>Sums up what the app host knows of the nodes.</summary>
internal sealed class ClusterHealthCheck(HarperClusterResource cluster, ResourceNotificationService states) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var missing = cluster.Nodes.Select(node => node.Name)
            .Where(name => !states.TryGetCurrentState(name, out var state) || state.Snapshot.HealthStatus != HealthStatus.Healthy).ToList();
        var status = missing.Count == 0 ? HealthStatus.Healthy : missing.Count < cluster.Nodes.Count ? HealthStatus.Degraded : HealthStatus.Unhealthy;
        return Task.FromResult(new HealthCheckResult(status, missing.Count == 0 ? null : $"Not ready: {string.Join(", ", missing)}"));
    }
}
