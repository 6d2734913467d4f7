using Harper.Tests.Interop;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Smoke;

/// <summary>The least that must work with real processes. <c>./test.sh --slow</c> has the thorough specs of each.</summary>
[Smoke]
public sealed class SmokeSpecs
{
    [Fact]
    public async Task The_demonstration_should_pass_its_checks()
    {
        using var folder = new TemporaryFolder();
        // The demo starts seven processes, beside the other specs.
        var (code, output, error) = await HarperCommand.RunAsync(TimeSpan.FromMinutes(4), folder.Path, "demo", "--exit");
        Assert.True(code == 0, output + error);
        Assert.Contains("Every check held", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_acknowledged_write_should_outlast_a_kill()
    {
        await using var node = await new HostProcess($"{Loopback.TakePrefix()}.2").StartAndWaitAsync();
        await node.CallAsync(new { operation = "create_table", database = "data", table = "dog", primary_key = "id" });
        for (var id = 0; id < 20; id++) await node.CallAsync(new { operation = "insert", database = "data", table = "dog", records = new[] { new { id } } });

        await node.KillAsync();
        await node.StartAgainAsync();

        Assert.Equal(20, (await MixedPair.ReadAsync(node, "dog")).Count);
    }

    [Fact]
    public async Task A_node_and_an_original_should_get_each_others_writes()
    {
        await using var pair = new MixedPair();
        await pair.InitializeAsync();
        var table = await pair.CreateTableAsync(pair.Ours, "dog");

        await MixedPair.WriteAsync(pair.Ours, "insert", table, [new() { ["id"] = "ours", ["name"] = "Penny" }]);
        await MixedPair.WriteAsync(pair.Original, "insert", table, [new() { ["id"] = "theirs", ["name"] = "Harper" }]);

        Assert.Equal(2, await pair.AssertEqualAsync(table, atLeast: 2));
    }
}
