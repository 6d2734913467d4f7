using System.Diagnostics;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>The original's command line beside a node of this system, and a node that is cloned by the original's variables.</summary>
[StartsProcesses]
public sealed class OriginalHabitsSpecs
{
    [Fact]
    public async Task The_originals_command_line_should_work_on_the_root_folder_and_over_the_network()
    {
        await using var node = await new LocalNode("127.0.40.31").StartAndWaitAsync();
        await node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        var file = Path.Combine(node.Root, "harperdb-config.yaml");
        var before = await File.ReadAllTextAsync(file);
        Assert.Contains("dog:", await RunAsync(node, "describe_all"), StringComparison.Ordinal);
        Assert.Equal(before, await File.ReadAllTextAsync(file));
        Assert.Contains("successfully set", await RunAsync(node, "set_configuration", "logging_level=info", "target=http://127.0.40.31:9925", "username=admin", "password=Abc1234!"), StringComparison.Ordinal);
        var after = await File.ReadAllTextAsync(file);
        Assert.Contains("level: info", after, StringComparison.Ordinal);
        Assert.DoesNotContain("Abc1234!", after, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_with_a_leader_should_become_its_clone()
    {
        await using var leader = await new LocalNode("127.0.40.32").StartAndWaitAsync();
        await leader.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        await leader.CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 1, name = "Penny" } } });
        (string, string)[] asked = [("HDB_ADMIN_USERNAME", ""), ("HDB_ADMIN_PASSWORD", ""), ("HDB_LEADER_URL", "http://127.0.40.32:9925"), ("HDB_LEADER_USERNAME", "admin")];
        await using var refused = new HostProcess("127.0.40.33", [.. asked, ("HDB_LEADER_PASSWORD", "wrong")]);
        refused.Start();
        Assert.Equal(69, await refused.EndAsync());
        Assert.Contains("this node cannot be cloned from 127.0.40.32", refused.Output, StringComparison.Ordinal);

        await using var clone = await new LocalNode("127.0.40.34", [.. asked, ("HDB_LEADER_PASSWORD", "Abc1234!")]).StartAndWaitAsync();
        await Wait.UntilAsync(
            async () => await clone.RunAsync(new { operation = "search_by_id", table = "dog", ids = new[] { 1 }, get_attributes = new[] { "name" } }) is (200, var rows) && rows.GetArrayLength() == 1,
            "the clone has the leader's row");
        await clone.StopAsync();
        await leader.StopAsync();
        // It is one for good: a leader that is away does not keep it from starting.
        await clone.StartAndWaitAsync();
    }

    private static async Task<string> RunAsync(LocalNode node, params string[] arguments)
    {
        var home = Directory.CreateTempSubdirectory("harper-home-");
        var start = new ProcessStartInfo("node", [Path.Combine(OriginalNode.Installation, "node_modules", "harperdb", "bin", "harperdb.js"), .. arguments])
        {
            RedirectStandardOutput = true, RedirectStandardError = true, Environment = { ["ROOTPATH"] = node.Root, ["HOME"] = home.FullName },
        };
        using var command = Processes.Start(start);
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(120));
        var errors = command.StandardError.ReadToEndAsync(deadline.Token);
        var output = await command.StandardOutput.ReadToEndAsync(deadline.Token);
        await command.WaitForExitAsync(deadline.Token);
        home.Delete(recursive: true);
        return output + await errors;
    }
}
