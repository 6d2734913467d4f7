using Harper.Tests.Releases;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.SignIn;

/// <summary>API keys in a cluster that is upgraded node by node.</summary>
[StartsProcesses]
public sealed class KeyUpgradeSpecs
{
    [LongRunFact]
    public async Task A_node_of_an_earlier_release_should_be_named_and_accept_the_key_once_it_is_upgraded()
    {
        var prefix = Loopback.TakePrefix();
        await using var newer = new LocalNode($"{prefix}.1");
        await using var older = new HostProcess($"{prefix}.2", ("REPLICATION_USERSFROMPEERS", "true")) { Program = await ReleasedNode.BuildAsync("355cc100") };
        await Task.WhenAll(newer.StartAgainAsync(), older.StartAgainAsync());
        var authorization = new { username = "admin", password = SecuredNode.Password };
        await newer.CallAsync(new { operation = "add_node", url = $"ws://{older.Address}:9933", authorization });

        var made = await newer.CallAsync(new { operation = "create_api_key", name = "early", role = "super_user" });
        var key = $"{made.GetProperty("key")}";
        Assert.Contains($"Not on {older.Address}: it runs an earlier version", $"{made}");
        Assert.Equal(401, (await older.RunAsync(new { operation = "login", username = "key:early", password = key })).Status);

        await older.StopAsync();
        older.Program = null;
        await older.StartAgainAsync();
        Assert.Equal(200, (await older.RunAsync(new { operation = "user_info" }, "anybody", key)).Status);
    }
}
