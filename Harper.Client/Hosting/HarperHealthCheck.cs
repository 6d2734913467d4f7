using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Harper.Client;

/// <summary>Fails when no node lets the client in. Reports parts of the node that are in trouble, such as a full disk or a lost peer, as degraded.</summary>
internal sealed class HarperHealthCheck(HarperClient client) : IHealthCheck
{
    private static readonly byte[] GetStatus = """{"operation":"get_status"}"""u8.ToArray();

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            var status = await client.RunAsync(GetStatus, isRepeatable: true, cancellationToken).ConfigureAwait(false);
            var troubles = status.GetProperty("componentStatus").EnumerateArray()
                .Where(part => !part.GetProperty("status").ValueEquals("healthy"))
                .Select(part => $"{part.GetProperty("name")}: {(part.TryGetProperty("message", out var message) ? message : part.GetProperty("status"))}")
                .ToList();
            return troubles.Count == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(string.Join("; ", troubles));
        }
        catch (HarperException refusal) when (refusal.Status == 403)
        {
            return HealthCheckResult.Healthy("The node answers. Its parts are not checked, because the role may not call get_status");
        }
        catch (HarperException failure)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, failure.Message, failure);
        }
    }
}
