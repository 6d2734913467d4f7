using System.Reflection;
using System.Runtime.Loader;

namespace Harper.Host.Components.DotNet;

/// <summary>The libraries of one version of an application. It may bring other versions of libraries than the node has, except those whose types both use.</summary>
/// <param name="files">The libraries with the resources.</param>
internal sealed class ApplicationAssemblies(string name, IReadOnlyList<string> files) : AssemblyLoadContext(name, isCollectible: true)
{
    private static readonly AssemblyLoadContext Node = GetLoadContext(typeof(ApplicationAssemblies).Assembly)!;

    private readonly AssemblyDependencyResolver[] _resolvers = [.. files.Select(file => new AssemblyDependencyResolver(file))];

    public Assembly LoadFile(string file) => OfNode(AssemblyName.GetAssemblyName(file)) ?? LoadFromAssemblyPath(file);

    protected override Assembly? Load(AssemblyName wanted) =>
        OfNode(wanted) ?? (Find(resolver => resolver.ResolveAssemblyToPath(wanted)) is { } path ? LoadFromAssemblyPath(path) : null);

    protected override nint LoadUnmanagedDll(string wanted) => Find(resolver => resolver.ResolveUnmanagedDllToPath(wanted)) is { } path ? LoadUnmanagedDllFromPath(path) : 0;

    private static Assembly? OfNode(AssemblyName wanted)
    {
        if (wanted.Name is not { } name || (name != "Harper.Client" && !name.StartsWith("Microsoft.Extensions.", StringComparison.Ordinal))) return null;
        try
        {
            return Node.LoadFromAssemblyName(new AssemblyName(name));
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    private string? Find(Func<AssemblyDependencyResolver, string?> resolve) => _resolvers.Select(resolve).FirstOrDefault(path => path is not null);
}
