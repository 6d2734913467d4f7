using Harper.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Microsoft.Extensions.Hosting;

public static class HarperClientHosting
{
    /// <summary>Adds the client and its health check for a connection string of the configuration, such as Aspire gives for a referenced cluster.</summary>
    /// <param name="configure">It runs after the connection string was read.</param>
    public static IHostApplicationBuilder AddHarperClient(
        this IHostApplicationBuilder builder, string connectionName, Action<HarperClientOptions>? configure = null)
    {
        builder.Services.AddHealthChecks().AddHarper(connectionName);
        builder.Services.AddHarperClient(options =>
        {
            var text = builder.Configuration.GetConnectionString(connectionName) ?? throw new InvalidOperationException(
                $"ConnectionStrings:{connectionName} is missing: set it to Urls=http://localhost:9925;Username=admin;Password=..., or call WithReference");
            ConnectionString.Apply(text, options);
            configure?.Invoke(options);
        });
        return builder;
    }
}
