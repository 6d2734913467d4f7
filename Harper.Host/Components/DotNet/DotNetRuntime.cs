using System.Reflection;
using System.Reflection.Metadata;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Harper.Actors.Components;
using Harper.Actors.Operations;
using Harper.Actors.Resources;
using Harper.Client;
using Harper.Core.Operations;

namespace Harper.Host.Components.DotNet;

/// <summary>Runs applications that are class libraries, each version with libraries and services of its own.</summary>
/// <param name="connect">Gives the way to this node's operations for a caller.</param>
/// <param name="deadline">How long a request may take.</param>
internal sealed class DotNetRuntime(Func<Caller, IHarperConnection> connect, TimeSpan deadline, ILoggerFactory loggers) : IApplicationRuntime
{
    public Task<IRunningApplication> LoadAsync(ApplicationSource source, CancellationToken cancellation) => Task.Run(() => Load(source), cancellation).WaitAsync(cancellation);

    private IRunningApplication Load(ApplicationSource source)
    {
        var files = source.Files.Select(file => Path.GetFullPath(Path.Combine(source.Folder, file))).ToList();
        ApplicationAssemblies? assemblies = null;
        try
        {
            assemblies = new ApplicationAssemblies(source.Component, files);
            var types = files.Select(assemblies.LoadFile).Distinct().SelectMany(assembly => assembly.GetTypes()).Where(type => !type.IsAbstract).ToList();
            var classes = types.FindAll(type => type.IsDefined(typeof(ResourceAttribute)));
            if (classes.Count == 0) throw new InvalidOperationException("no class has the attribute [Resource]");
            // Settings with a resolver of their own share no cache with the node's, which would keep every version in memory.
            var json = new JsonSerializerOptions(JsonSerializerDefaults.Web) { TypeInfoResolver = new DefaultJsonTypeInfoResolver() };
            var log = Logging.WithholdingLoggers.Serve(loggers, source.Component);
            var options = new HarperClientOptions { Json = json, OnNotice = Notices.To(log) };
            var services = ServicesOf(new ApplicationInfo(source.Component, source.Folder, source.Environment), types, classes, options);
            var resources = classes.ConvertAll(type => new ClassResource(type, services, json, deadline, log));
            if (resources.CountBy(resource => resource.Path).FirstOrDefault(path => path.Value > 1).Key is { } twice) throw new InvalidOperationException($"two classes have the path /{twice}");
            return new Application(resources, services, assemblies);
        }
        catch (Exception failure)
        {
            assemblies?.Unload();
            var cause = failure.GetBaseException();
            throw OperationError.Bad($"{string.Join(", ", source.Files)}: {cause.Message}{ClassResource.PlaceOf(cause)}");
        }
    }

    /// <summary>A constructor that asks for something unknown fails here, at the deployment, and not at its first request.</summary>
    private ServiceProvider ServicesOf(ApplicationInfo application, List<Type> types, List<Type> classes, HarperClientOptions options)
    {
        var services = new ServiceCollection()
            .AddSingleton(application).AddSingleton(TimeProvider.System).AddSingleton(loggers).AddSingleton(typeof(ILogger<>), typeof(Logger<>))
            .AddScoped<CallScope>()
            .AddScoped(scope => scope.GetRequiredService<CallScope>().Call)
            .AddScoped(scope => new HarperClient(connect(scope.GetRequiredService<CallScope>().Caller), options))
            .AddScoped(typeof(ITable<>), typeof(Table<>));
        foreach (var type in classes) services.AddScoped(type);
        foreach (var setup in types.Where(typeof(IApplicationSetup).IsAssignableFrom)) ((IApplicationSetup)Activator.CreateInstance(setup)!).Configure(services, application);
        return services.BuildServiceProvider(new ServiceProviderOptions { ValidateOnBuild = true, ValidateScopes = true });
    }

    private sealed record Application(IReadOnlyList<IResource> Resources, ServiceProvider Services, ApplicationAssemblies Assemblies) : IRunningApplication
    {
        public async ValueTask DisposeAsync()
        {
            await Services.DisposeAsync().ConfigureAwait(false);
            // The serializer keeps the accessors of all types for the whole process, and has only the hook of hot reload to forget them.
            foreach (var hook in typeof(JsonSerializer).Assembly.GetCustomAttributes<MetadataUpdateHandlerAttribute>()) hook.HandlerType.GetMethod("ClearCache")?.Invoke(null, [null]);
            Assemblies.Unload();
        }
    }
}

/// <summary>For whom the services of a scope work. A scope that the application opens by itself, for work in the background, has all rights.</summary>
internal sealed class CallScope
{
    public Caller Caller { get; set; } = new(null, SuperUser: true);

    public ResourceCall Call
    {
        get => field ?? throw new InvalidOperationException("This scope belongs to no request");
        set;
    }
}
