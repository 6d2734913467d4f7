using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>Rules 10 and 34 on whole nodes.</summary>
[Slow]
public sealed class ExpiryClusterSpecs : ClusterSpecBase
{
    private static readonly TableName Dog = new("dog");

    private readonly string _prefix = Loopback.TakePrefix();

    [Fact]
    public async Task Records_with_a_time_of_their_own_should_leave_the_count_of_any_table()
    {
        var node = await StartAsync(1);
        await node.InsertAsync("dog", 1, "stays");
        await node.CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 2 } }, expiresAt = 1e12 });
        await Wait.UntilAsync(() => node.Databases.Find(DatabaseName.Data)!.Engine.Counts.Rows[Dog] == 1, "the expired record is evicted", seconds: 30);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_comparison_should_heal_times_that_differ_and_half_records(bool byTheDamaged)
    {
        var (a, b) = (await StartAsync(1), await StartAsync(2));
        await b.CallAsync(new { operation = "add_node", url = a.Url, authorization = Credentials });
        await a.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", expiration = 3600 });
        await a.InsertAsync("dog", 1, "Rex");
        await Wait.UntilAsync(() => b.Has("dog", 1), "the table is on both");
        await UntilCopiesEndedAsync();
        var first = Read(a, KeyCodec.FromNumber(1)).Base;
        var (put, evicted, renewed) = (Before(3), Before(2), Before(1));

        await MergeAsync(a, new CopiedChange(Records.Put("timed") with { ExpiresAt = 4e12 }, put));
        await MergeAsync(b, new CopiedChange(Records.Put("timed") with { ExpiresAt = 3e12 }, put));
        Assert.Equal("healed", await VerifyAsync(byTheDamaged ? b : a));
        Assert.Equal(4e12, Read(b, KeyCodec.FromText("timed")).ExpiresAt);

        var renewal = new CopiedChange(Records.Patch("half", ("seen", 2)), renewed);
        await MergeAsync(a, new CopiedChange(Records.Put("half", ("user", "ann")), put), renewal);
        await MergeAsync(b, new CopiedChange(Records.Remove("half"), evicted), renewal);
        Assert.Equal("healed", await VerifyAsync(byTheDamaged ? b : a));
        Assert.All(Nodes, node => Assert.Equal("id=half seen=2 user=ann", Records.Text(Read(node, KeyCodec.FromText("half")).Value)));
        Assert.Equal("equal", await VerifyAsync(a));

        Stamp Before(int ms) => first with { Version = first.Version - ms };
    }

    private static Row Read(ClusterNode node, RecordKey key)
    {
        using var view = node.Databases.Find(DatabaseName.Data)!.OpenView();
        return view.ReadRow(view.Catalog.Find(Dog)!, key)!;
    }

    private static Task<CommitResult> MergeAsync(ClusterNode node, params CopiedChange[] changes) => node.Databases.Find(DatabaseName.Data)!.CommitAsync(
        new CommitRequest.MergeRows([.. changes.Select(copied => copied with { Change = copied.Change with { Table = Dog } })], new NodeName("older")));

    private static async Task<string?> VerifyAsync(ClusterNode node) =>
        (await node.CallAsync(new { operation = "verify_database", database = "data" })).GetProperty("tables")[0].GetProperty("state").GetString();

    private Task<ClusterNode> StartAsync(int number) => StartAsync(new ClusterNodeOptions($"{_prefix}.{number}") { Network = Network });
}
