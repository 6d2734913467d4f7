using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Moving.ThreeNodes;

namespace Harper.Tests.Moving;

/// <summary>A node that was removed is not asked about a repeat, although its writes have stayed.</summary>
public sealed class RemovedWriterSpecs(ThreeNodes nodes) : IClassFixture<ThreeNodes>
{
    [Fact]
    public async Task A_repeat_should_neither_add_again_nor_undo_later_writes_after_its_node_was_removed()
    {
        var (key, name) = (NewKey(), "");
        var addition = Upsert(key, new { __op__ = "add", value = 1 });
        await Wait.UntilAsync(async () => (await AskAsync(nodes.C, addition, name: name = NewName())).Status == 200, "the write is taken");
        await nodes.UntilAllHaveAsync(key, 1);
        var (began, kept, changed, deleted, fresh) = (NewName(), NewKey(), NewKey(), NewKey(), NewKey());
        await Wait.UntilAsync(() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() > long.Parse(began.Split('-')[0], provider: null), "the next moment");
        foreach (var (id, count) in new[] { (kept, 5), (changed, 6), (deleted, 5) }) await AskAsync(nodes.B, Upsert(id, count));
        await AskAsync(nodes.B, Delete(deleted));
        await nodes.A.CallAsync(new { operation = "remove_node", hostname = nodes.C.Address });
        foreach (var node in nodes.All[..2])
        {
            await Wait.UntilAsync(
                async () => (await node.CallAsync(new { operation = "cluster_members" })).GetProperty("members").GetArrayLength() == 2, "the node has left");

            // That list omits a node as soon as it begins to drain, but repeats ask it until its record is deleted.
            await Wait.UntilAsync(() => node.Running.Life.Parts.Others.All.Count == 1, "its record is deleted");
        }

        var repeat = await AskAsync(nodes.B, addition, name: name, path: ":9925/repeat");
        Assert.Equal((502, "unknown", """[{"count":1}]"""), (repeat.Status, repeat.Outcome, (await AskAsync(nodes.B, Read(key))).Body));
        foreach (var (write, outcome) in new[]
        {
            (Upsert(changed, 5), "unknown"), (Delete(changed), "unknown"), (Upsert(deleted, 5), "unknown"), (Upsert(kept, 5), null), (Upsert(fresh, 5), null),
        })
        {
            var plain = await AskAsync(nodes.B, write, name: began, path: ":9925/repeat");
            Assert.Equal(outcome is null ? (200, false) : (502, true), (plain.Status, plain.Outcome == "unknown"));
        }

        Assert.Equal(("""[{"count":6}]""", "[]"), ((await AskAsync(nodes.B, Read(changed))).Body, (await AskAsync(nodes.B, Read(deleted))).Body));
        await Wait.UntilAsync(
            async () => (await AskAsync(nodes.B, addition, name: NewName(), path: ":9925/repeat")).Status == 200, "later writes can be repeated");
    }

    private static object Delete(string key) => new { operation = "delete", table = "Tally", ids = new[] { key } };

    private static string NewName() => $"{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()}-{NewKey()}";
}
