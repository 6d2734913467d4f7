using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>The log of a node that has joined, and cannot know yet whether it is outside of a strict place.</summary>
public sealed class NewcomerLogSpecs
{
    [Fact]
    public async Task A_member_should_log_no_request_before_it_knows_a_table()
    {
        await using var nodes = new LinkedNodes<LocalNode>((address, settings) => new LocalNode(address, settings));
        var newcomer = nodes.Start(("LOGGING_LEVEL", "info"));
        nodes.Start();
        await nodes.JoinAllAsync();

        var (status, _) = await newcomer.RunAsync(new { operation = "upsert", table = "patient", records = new[] { new { id = "SECRET" } } });
        await newcomer.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });

        await Wait.UntilAsync(
            async () =>
            {
                await newcomer.CallAsync(new { operation = "upsert", table = "dog", records = new[] { new { id = "ORDINARY" } } });
                return Traces.InFiles(newcomer.Root, "ORDINARY").Exists(file => file.Contains("hdb.log"));
            },
            "later requests are logged");
        Assert.NotEqual(200, status);
        Assert.Empty(Traces.InFiles(newcomer.Root, "SECRET"));
    }
}
