using Harper.Client;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

public static class HarperClientServices
{
    private static readonly TimeSpan HealthDeadline = TimeSpan.FromSeconds(15);

    /// <summary>Lets constructors ask for the <see cref="HarperClient"/>, and for an <see cref="ITable{T}"/> of any type of records.</summary>
    public static IServiceCollection AddHarperClient(this IServiceCollection services, Action<HarperClientOptions> configure)
    {
        services.Configure(configure);
        services.TryAddSingleton(provider =>
        {
            var options = provider.GetRequiredService<IOptions<HarperClientOptions>>().Value;
            if (provider.GetService<ILoggerFactory>() is { } logs) options.OnNotice ??= Notices.To(logs.CreateLogger<HarperClient>());
            return new HarperClient(options);
        });
        services.TryAddSingleton(typeof(ITable<>), typeof(Table<>));
        return services;
    }

    /// <summary>Checks that a node answers the registered client and lets it in.</summary>
    public static IHealthChecksBuilder AddHarper(
        this IHealthChecksBuilder checks, string name = "harper", HealthStatus? failureStatus = null, IEnumerable<string>? tags = null) =>
        checks.Add(new HealthCheckRegistration(name, provider => new HarperHealthCheck(provider.GetRequiredService<HarperClient>()), failureStatus, tags, HealthDeadline));
}
