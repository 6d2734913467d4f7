using Harper.Tests.Rest;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.JavaScript;

/// <summary>A node with applications of the folder <c>Applications</c>. Their <c>packages</c> become <c>node_modules</c>.</summary>
internal static class ScriptNode
{
    public static string Folder => Path.Combine(Repository.Root, "Harper.Tests", "JavaScript", "Applications");

    public static Task<RestNode> StartAsync(string address, string application, params (string Key, string Value)[] settings) =>
        StartAsync(new HostProcess(address, settings), application);

    public static async Task<RestNode> StartAsync(TestNode server, string application)
    {
        var node = new RestNode(server, "");
        var source = Path.Combine(Folder, application);
        foreach (var file in Directory.EnumerateFiles(source, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(node.Server.Root, "components", "app", Path.GetRelativePath(source, file).Replace("packages/", "node_modules/", StringComparison.Ordinal));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target, overwrite: true);
        }
        return await node.StartAsync();
    }
}

/// <summary>The application <c>shop</c> in one isolate, so that its variables are the same for all requests.</summary>
public sealed class Shop : IAsyncLifetime
{
    public const string Address = "127.12.1.1";

    internal RestNode Node { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Node = await ScriptNode.StartAsync(
        Address, "shop", ("JAVASCRIPT_MAXISOLATES", "1"), ("JAVASCRIPT_MAXMEMORY", "64M"), ("JAVASCRIPT_MAXRUNTIME", "50s"), ("JAVASCRIPT_ALLOWEDNETWORKS", $"[\"{Address}\"]"));

    public ValueTask DisposeAsync() => Node.DisposeAsync();
}
