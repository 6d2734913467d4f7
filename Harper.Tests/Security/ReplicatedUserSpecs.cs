using System.Text;
using System.Text.Json;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Security;

/// <summary><c>replicated: true</c> on users and roles, between two nodes that allow it and one that does not.</summary>
[Slow]
public sealed class ReplicatedUserSpecs : IAsyncLifetime
{
    private const string First = "first-clear-password", Second = "second-clear-password";

    private readonly LinkedNodes<LocalNode> _nodes = new((address, settings) => new LocalNode(address, [.. settings, ("LOGGING_LEVEL", "info")]));
    private LocalNode _a = null!, _b = null!, _closed = null!;

    public async ValueTask InitializeAsync()
    {
        var allows = ("REPLICATION_USERSFROMPEERS", "true");
        (_a, _b, _closed) = (_nodes.Start(allows), _nodes.Start(allows), _nodes.Start());
        await _nodes.JoinAllAsync();
    }

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();

    [Fact]
    public async Task Users_and_roles_should_reach_each_node_that_allows_it_also_one_that_was_away()
    {
        await _a.CallAsync(AddRole("old"));
        var added = await _a.CallAsync(AddUser("ann", "old"));
        Assert.Equal((200, 401), (await LogInAsync(_b, "ann", First), await LogInAsync(_closed, "ann", First)));
        Assert.StartsWith($"Done on 2 of 3 nodes. Not on {_closed.Address}", added.GetProperty("incomplete").GetString());
        Assert.Contains("replication.usersFromPeers", added.GetProperty("incomplete").GetString());
        await _a.CallAsync(AddUser("bob", "old"));
        await _a.CallAsync(AddUser("local", "super_user", replicated: false));

        await _b.StopAsync();
        await _a.CallAsync(AddRole("new"));
        await _a.CallAsync(new { operation = "alter_user", username = "ann", role = "new", password = Second, replicated = true });
        await _a.CallAsync(new { operation = "drop_user", username = "bob", replicated = true });
        var dropped = await _a.CallAsync(new { operation = "drop_role", id = "old", replicated = true });
        Assert.True(Of(dropped, _b).GetProperty("pending").GetBoolean());
        Assert.Contains($"{_b.Address} did not take role 'old'", await StatusAsync(_a));
        await _a.StopAsync();
        await Task.WhenAll(_a.StartAgainAsync(), _b.StartAgainAsync());
        await Wait.UntilAsync(async () => await NamesAsync(_b, "list_roles", "id") == "cluster_user new super_user", "the node that was away has the roles");
        Assert.Equal(("admin ann", "admin"), (await NamesAsync(_b, "list_users", "username"), await NamesAsync(_closed, "list_users", "username")));
        Assert.Equal((200, 401), (await LogInAsync(_b, "ann", Second), await LogInAsync(_b, "ann", First)));

        await OwnAccountsShouldBeGuardedAsync();
        await NoPasswordShouldShowAsync();
    }

    private async Task OwnAccountsShouldBeGuardedAsync()
    {
        await _b.CallAsync(new { operation = "add_user", username = "twin", role = "new", password = Second, active = true });
        Assert.Contains("has a user 'twin' of its own", Of(await _a.CallAsync(AddUser("twin", "super_user")), _b).GetProperty("reason").GetString());
        var last = await _a.RunAsync(new { operation = "drop_user", username = "admin", replicated = true });
        Assert.Contains("no active user with a 'super_user' role would be left", Of(last.Body, _b).GetProperty("reason").GetString());
        Assert.Equal(200, await LogInAsync(_b, "twin", Second));
        Assert.Equal(404, (await _b.RunAsync(new { operation = "alter_user", username = "nobody", active = false, replicated = true })).Status);
    }

    private async Task NoPasswordShouldShowAsync()
    {
        var (_, rows) = await _b.RunAsync(new { operation = "sql", sql = "SELECT * FROM system.hdb_shared_account" });
        Assert.DoesNotContain("pbkdf2", rows.GetRawText());
        Assert.Equal(403, (await _b.RunAsync(new { operation = "read_audit_log", database = "system", table = "hdb_shared_account" })).Status);
        foreach (var node in _nodes.All)
        {
            await node.StopAsync();
            var files = Directory.EnumerateFiles(node.Root, "*", SearchOption.AllDirectories).Where(file => new FileInfo(file).Length > 0);
            Assert.All(files, file => Assert.DoesNotContain("clear-password", File.ReadAllText(file, Encoding.Latin1), StringComparison.Ordinal));
            Assert.DoesNotContain("pbkdf2", node.Output, StringComparison.Ordinal);
        }
    }

    private static object AddRole(string role) => new { operation = "add_role", role, permission = new { super_user = false }, replicated = true };

    private static object AddUser(string username, string role, bool replicated = true) =>
        new { operation = "add_user", username, role, password = First, active = true, replicated };

    private static JsonElement Of(JsonElement answer, TestNode node) =>
        answer.GetProperty("replicated").EnumerateArray().Single(result => result.GetProperty("node").GetString() == node.Address);

    private static async Task<int> LogInAsync(TestNode node, string user, string password) =>
        (await node.RunAsync(new { operation = "user_info" }, user, password)).Status;

    private static async Task<string> StatusAsync(TestNode node) =>
        string.Join('\n', (await node.CallAsync(new { operation = "cluster_status" })).GetProperty("alarms").EnumerateArray());

    private static async Task<string> NamesAsync(TestNode node, string operation, string name) =>
        string.Join(' ', (await node.CallAsync(new { operation })).EnumerateArray().Select(one => one.GetProperty(name).GetString())
            .Order(StringComparer.Ordinal));
}
