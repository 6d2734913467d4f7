using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Moving.ThreeNodes;

namespace Harper.Tests.Moving;

/// <summary>A node that was removed is not asked about a repeat, although its writes have stayed.</summary>
public sealed class RemovedWriterSpecs(ThreeNodes nodes) : IClassFixture<ThreeNodes>
{
    [Fact]
    public async Task An_addition_should_not_run_again_after_its_node_was_removed()
    {
        var (key, name) = (NewKey(), "");
        var addition = Upsert(key, new { __op__ = "add", value = 1 });
        await Wait.UntilAsync(async () => (await AskAsync(nodes.C, addition, name: name = NewName())).Status == 200, "the write is taken");
        await nodes.UntilAllHaveAsync(key, 1);
        await nodes.A.CallAsync(new { operation = "remove_node", hostname = nodes.C.Address });
        foreach (var node in nodes.All[..2])
        {
            await Wait.UntilAsync(
                async () => (await node.CallAsync(new { operation = "cluster_members" })).GetProperty("members").GetArrayLength() == 2, "the node has left");
        }

        var repeat = await AskAsync(nodes.B, addition, name: name, path: ":9925/repeat");
        Assert.Equal((502, "unknown", """[{"count":1}]"""), (repeat.Status, repeat.Outcome, (await AskAsync(nodes.B, Read(key))).Body));
        await Wait.UntilAsync(
            async () => (await AskAsync(nodes.B, addition, name: NewName(), path: ":9925/repeat")).Status == 200, "later writes can be repeated");
    }

    private static string NewName() => $"{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()}-{NewKey()}";
}
