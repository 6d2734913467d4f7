using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Records;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>Two nodes increment one counter during a partition that outlasts their logs (rule 4).</summary>
[Slow]
public sealed class SeparatedCounterSpecs
{
    private const int Increments = Counter.MaxAdds + 76;

    [Fact]
    public async Task The_full_copies_should_bring_every_increment()
    {
        await using var nodes = new LinkedNodes<LocalNode>((address, settings) =>
        {
            var node = new LocalNode(address, settings);
            node.GiveKey();
            return node;
        });
        var (one, other) = (nodes.Start(), nodes.Start());
        await nodes.JoinAllAsync();
        await Wait.UntilAsync(() => nodes.All.All(node => node.Running.Data!.ClusterRuns(ClusterVersion.V050)), "both nodes know the cluster version");
        await one.CallAsync(new { operation = "create_table", table = "page", primary_key = "id" });
        await one.CallAsync(new { operation = "insert", table = "page", records = new[] { new { id = 1, views = 0 } } });
        await UntilViewsAsync(other, 0);
        await nodes.UntilInStepAsync();

        nodes.CutOff(other);
        var increment = new { operation = "update", table = "page", records = new[] { new { id = 1, views = new { __op__ = "add", value = 1 } } } };
        foreach (var node in nodes.All)
        {
            await Parallel.ForAsync(0, Increments, async (_, _) => await node.CallAsync(increment));
            var history = await node.CallAsync(new { operation = "read_audit_log", database = "data", table = "page" });
            Assert.DoesNotContain("__total__", $"{history}", StringComparison.Ordinal);
            var database = node.Databases.Find(DatabaseName.Data)!;
            await database.CommitAsync(new CommitRequest.TrimLog(database.Engine.Positions.Head));
        }

        nodes.MendAll();

        foreach (var node in nodes.All) await UntilViewsAsync(node, 2 * Increments);
    }

    private static Task UntilViewsAsync(TestNode node, int views)
    {
        var (query, seen) = (new { operation = "sql", sql = "SELECT views FROM data.page" }, "");
        return Wait.UntilAsync(
            async () => (seen = $"{(await node.RunAsync(query)).Body}") == $$"""[{"views":{{views}}}]""",
            $"{node.Address} has {views} views",
            seen: () => seen);
    }
}
