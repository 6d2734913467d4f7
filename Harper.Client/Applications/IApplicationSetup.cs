using Microsoft.Extensions.DependencyInjection;

namespace Harper.Client;

/// <summary>Adds an application's own services when a version of it loads. Singletons are disposed when the version ends.</summary>
public interface IApplicationSetup
{
    void Configure(IServiceCollection services, ApplicationInfo application);
}

/// <summary>A deployed application. A constructor may ask for it.</summary>
/// <param name="Folder">The files of the running version.</param>
/// <param name="Variables">What its <c>loadEnv</c> files set.</param>
public sealed record ApplicationInfo(string Name, string Folder, IReadOnlyDictionary<string, string> Variables);
