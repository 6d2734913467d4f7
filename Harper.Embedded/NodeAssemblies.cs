using System.Reflection;
using System.Runtime.Loader;
using Harper.Client;
using Microsoft.Extensions.Logging;

namespace Harper.Embedded;

/// <summary>Loads the node and its libraries from a folder of their own, so that the program may use other versions of the same libraries.</summary>
internal sealed class NodeAssemblies(string path) : AssemblyLoadContext("harper")
{
    /// <summary>The assemblies whose types pass between the program and the node.</summary>
    private static readonly Assembly[] Shared = [typeof(IHarperConnection).Assembly, typeof(ILogger).Assembly];

    private static readonly Lazy<StartNode> Entry = new(FindEntry);

    private readonly AssemblyDependencyResolver _files = new(path);

    /// <returns>The connection, which is also the <see cref="IAsyncDisposable"/> that stops the node.</returns>
    public delegate Task<IHarperConnection> StartNode(string rootPath, IDictionary<string, string?> settings, ILogger? log, CancellationToken cancellation);

    public static StartNode StartAsync => Entry.Value;

    protected override Assembly? Load(AssemblyName name) =>
        Array.Find(Shared, shared => shared.GetName().Name == name.Name) ?? (_files.ResolveAssemblyToPath(name) is { } file ? LoadFromAssemblyPath(file) : null);

    protected override nint LoadUnmanagedDll(string name) => _files.ResolveUnmanagedDllToPath(name) is { } file ? LoadUnmanagedDllFromPath(file) : 0;

    private static StartNode FindEntry()
    {
        var file = Path.Combine(AppContext.BaseDirectory, "harper-node", "harper.dll");
        if (!File.Exists(file)) throw new InvalidOperationException($"{file} is missing: ship the folder harper-node, which the build puts beside the program");
        var node = new NodeAssemblies(file).LoadFromAssemblyPath(file).GetType("Harper.Host.Embedding.EmbeddedNode", throwOnError: true)!;
        return node.GetMethod(nameof(StartAsync))!.CreateDelegate<StartNode>();
    }
}
