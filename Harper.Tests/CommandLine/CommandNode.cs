using System.Text.Json;
using Harper.Host.CommandLine;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.CommandLine;

/// <summary>One node in this process, which the commands of a class call over HTTP.</summary>
public sealed class CommandNode : IAsyncLifetime
{
    private readonly string _address = Loopback.TakePrefix() + ".2";

    internal SecuredNode Node { get; private set; } = null!;

    internal TemporaryFolder Folder { get; } = new();

    public string Target => TargetOf("admin");

    public async ValueTask InitializeAsync() => Node = await SecuredNode.StartAsync(_address);

    public async ValueTask DisposeAsync()
    {
        await Node.DisposeAsync();
        Folder.Dispose();
    }

    public string TargetOf(string user) => $"http://{user}:{SecuredNode.Password}@{_address}:9925";

    /// <returns>The path of the new file.</returns>
    public string Write(string name, string text)
    {
        File.WriteAllText(Folder.Below(name), text);
        return Folder.Below(name);
    }

    /// <returns>The records as JSON.</returns>
    public async Task<string> SelectAsync(string sql) => (await Node.DoAsync(JsonSerializer.Serialize(new { operation = "sql", sql }))).ToJsonString();

    /// <summary>Adds a user with a role of the same name.</summary>
    public async Task AddUserAsync(string name, string permission)
    {
        await Node.DoAsync($$"""{"operation": "add_role", "role": "{{name}}", "permission": {{permission}}}""");
        await Node.DoAsync(
            $$"""{"operation": "add_user", "role": "{{name}}", "username": "{{name}}", "password": "{{SecuredNode.Password}}", "active": true}""");
    }

    /// <returns>The exit code, and all that the command wrote.</returns>
    internal async Task<(int Code, string Said)> RunAsync(Func<NodeClient, TextWriter, Task<int>> command, string user = "admin")
    {
        using var node = NodeClient.Connect(TargetOf(user));
        using var said = new StringWriter();
        return (await CommandFailure.GuardAsync(() => command(node, said), said), said.ToString());
    }
}
